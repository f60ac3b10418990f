"""The text report of `quorate test`, and the counterexample files that it saves."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.data.reasons.advice import BaselineDiffers, BigLeftOut, NotInBaseline, Stale, in_words
from quorate.data.trace import Trace
from quorate_reports.cli.faults import find_faulty
from quorate_reports.cli.git_revisions import last_change
from quorate_reports.cli.save_trace import DEFAULT_FOLDER, default_folder, save_or_tell
from quorate_reports.cli.trace_model_lookup import source_of
from quorate_reports.commands.suite.config import Suite, SuiteEntry
from quorate_reports.commands.suite.report import SuiteReport, findings, summary
from quorate_reports.commands.suite.runner import Outcome
from quorate_reports.commands.suite.table import write_results, write_variants
from quorate_reports.formats.trace_file import file_name
from quorate_reports.text.console import BAD, GOOD, QUIET, WARN, TextPage
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable
from quorate_reports.text.wording import claim, count

MAX_FINDINGS = 8
"""How many findings of one check are printed. The other report formats list them all."""


@dataclass(frozen=True)
class TextReport:
    """A writer of suite results: violations first, then other failures, the tables and the summary.

    Counterexamples are saved below `folder`. `quiet` omits the tables.
    """

    page: TextPage
    errors: TextPage
    folder: Path | None
    quiet: bool

    def write(self, report: SuiteReport, suites: Sequence[Suite], missing: Sequence[Suite]) -> None:
        """Write the report, and save its counterexamples. `missing` are the suites that lack a baseline."""
        page = self.page
        # saved before any unexpected violation, since `quorate show` draws the newest trace
        variants = [] if self.quiet else self._save_variants(report.outcomes)
        finished = [outcome for outcome in report.outcomes if not outcome.is_interrupted]
        self._write_failures([outcome for outcome in finished if not outcome.is_good])
        others = [outcome for outcome in finished if _expected_violation(outcome) is None]
        if others and not self.quiet:
            write_results(page, others)
            page.blank()
        if variants:
            write_variants(page, variants)
            page.blank()
        locks = ", ".join(str(suite.lock) for suite in suites if suite.protocol is None)
        for name in report.stale:
            page.line(("stale: ", WARN), printable(in_words(Stale(name, locks))))
        for suite in missing:
            note = (
                f"there is no baseline {suite.lock}, so only verdicts were compared; `quorate test --update` writes it"
            )
            page.line(("note: ", WARN), note)
        if report.new:
            page.line(("note: ", WARN), in_words(NotInBaseline(len(report.new))))
        if any(outcome.differences for outcome in report.outcomes) and not any(o.problems for o in report.outcomes):
            page.line(("note: ", WARN), in_words(BaselineDiffers()))
        if report.left_out:
            page.line(("note: ", WARN), in_words(BigLeftOut(report.left_out)))
        page.line((summary(report), GOOD if not report.exit_code else BAD))
        if report.exit_code:
            page.verbatim(f"reproduce: {report.reproduce}")

    def _save_variants(self, outcomes: Sequence[Outcome]) -> list[tuple[str, Trace, Path | None]]:
        """Save each expected counterexample; return its label, the trace and the path of its diagram."""
        found = [(one.entry, trace) for one in outcomes if (trace := _expected_violation(one)) is not None]
        # a variant is named by its model alone, unless that is ambiguous
        uses = Counter(default_folder(entry.model) for entry, _ in found)
        variants = []
        for entry, trace in found:
            short = default_folder(entry.model)
            label, name = (entry.model, short.name) if uses[short] == 1 else (entry.name, file_name(entry.name))
            paths = self._save(entry, trace, name, with_graph=False)
            variants.append((label, trace, next((path for path in paths if path.suffix == ".svg"), None)))
        return variants

    def _write_failures(self, failures: Sequence[Outcome]) -> None:
        """Write the most important failure first. A model's further violations are listed without their traces."""
        shown: set[str] = set()
        for outcome in sorted(failures, key=_urgency):
            entry, trace = outcome.entry, outcome.counterexample if outcome.problems else None
            self._write_findings(outcome)
            if trace is not None and entry.model not in shown:
                shown.add(entry.model)
                if trace.loop is not None:
                    # the steps alone do not show how the run goes on
                    self.page.line(claim(trace), indent=4)
                self.page.blank()
                write_trace(self.page, trace)
                self.page.blank()
            if trace is not None and entry.engine != "replay":
                paths = self._save(entry, trace, file_name(entry.name), with_graph=True)
                for path in (path for path in paths if path.suffix != ".dot"):
                    self.page.verbatim(f"saved {path}", indent=4)
            diff = None if outcome.problems else _diff_command(entry)
            label = "what changed: " if diff else "again: "
            self.page.line((label, QUIET), diff or entry.command, indent=4, wraps=False)
            self.page.blank()

    def _write_findings(self, outcome: Outcome) -> None:
        page, lines = self.page, findings(outcome)
        page.line(("✗ ", BAD), printable(outcome.entry.name), wraps=False)
        for finding in lines[:MAX_FINDINGS]:
            page.line(printable(finding), indent=4)
        if len(lines) > MAX_FINDINGS:
            page.line(f"and {count(len(lines) - MAX_FINDINGS, 'more difference')}, listed by --format json", indent=4)
        details = [line for line in (outcome.error or "").splitlines() if line not in outcome.problems]
        page.verbatim("\n".join(map(printable, details)), indent=4)

    def _save(self, entry: SuiteEntry, trace: Trace, name: str, *, with_graph: bool) -> tuple[Path, ...]:
        folder = (self.folder or Path(DEFAULT_FOLDER)) / name
        model = find_faulty(entry.spec, entry.faults) if with_graph else None
        paths, failure = save_or_tell([trace], folder, entry.command, source_of(entry.model, entry.faults), model)
        if failure is not None:
            self.errors.line(("error: ", BAD), failure, wraps=False)
        return paths


def _expected_violation(outcome: Outcome) -> Trace | None:
    return outcome.counterexample if outcome.is_good and outcome.entry.verdict == "violated" else None


def _urgency(outcome: Outcome) -> tuple[int, int]:
    """Sort by: counterexamples to highlighted properties, other counterexamples, other problems, baseline changes."""
    trace = outcome.counterexample
    if outcome.problems and trace is not None:
        return (0 if trace.property in outcome.entry.highlight else 1), len(trace)
    return (2 if outcome.problems else 3), 0


def _diff_command(entry: SuiteEntry) -> str | None:
    """Build the command that compares a model with its version at the baseline; None if git does not know that."""
    revision = last_change(Suite(entry.suite, ()).lock)
    return None if revision is None else entry.compared_with(revision)
