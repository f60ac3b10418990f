"""The text report of `quorate test`, and the counterexample files that it saves."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.data.reasons.advice import (
    BaselineDiffers,
    BigChecksSkipped,
    ChecksNotInBaseline,
    StaleBaselineEntry,
    describe_note,
)
from quorate.data.trace import Trace
from quorate_reports.cli.faults import load_with_faults
from quorate_reports.cli.git_revisions import last_changed_revision
from quorate_reports.cli.save_trace import DEFAULT_OUT_FOLDER, default_out_folder, try_save_traces
from quorate_reports.cli.trace_model_lookup import trace_source
from quorate_reports.commands.suite.config import Suite, SuiteEntry
from quorate_reports.commands.suite.outcome import EntryOutcome
from quorate_reports.commands.suite.report import SuiteReport, format_summary, list_findings
from quorate_reports.commands.suite.table import write_results, write_variants
from quorate_reports.formats.trace_file import sanitize_file_name
from quorate_reports.text.console import BAD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable
from quorate_reports.text.wording import pluralize, trace_headline

MAX_FINDINGS = 8
"""The number of findings printed per check. The other report formats list all of them."""


@dataclass(frozen=True)
class SuiteTextWriter:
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
        # Save these before any unexpected violation, because `quorate show` opens the newest trace.
        variants = [] if self.quiet else self._save_expected_traces(report.outcomes)
        finished = [outcome for outcome in report.outcomes if not outcome.is_interrupted]
        self._write_failures([outcome for outcome in finished if not outcome.is_as_expected])
        others = [outcome for outcome in finished if _expected_violation(outcome) is None]
        if others and not self.quiet:
            write_results(page, others)
            page.blank()
        if variants:
            write_variants(page, variants)
            page.blank()
        baselines = ", ".join(str(suite.lock) for suite in suites if suite.protocol is None)
        for name in report.stale:
            page.line(("stale: ", WARN), printable(describe_note(StaleBaselineEntry(name, baselines))))
        for suite in missing:
            note = f"{suite.lock} is missing, so only verdicts were compared; `quorate test --update` creates it"
            page.line(("note: ", WARN), note)
        if report.new:
            page.line(("note: ", WARN), describe_note(ChecksNotInBaseline(len(report.new))))
        if any(outcome.differences for outcome in report.outcomes) and not any(o.problems for o in report.outcomes):
            page.line(("note: ", WARN), describe_note(BaselineDiffers()))
        if report.left_out:
            page.line(("note: ", WARN), describe_note(BigChecksSkipped(report.left_out)))
        page.line((format_summary(report), GOOD if not report.exit_code else BAD))
        if report.exit_code:
            page.verbatim(f"reproduce: {report.reproduce}")

    def _save_expected_traces(self, outcomes: Sequence[EntryOutcome]) -> list[tuple[str, Trace, Path | None]]:
        """Save each expected counterexample, and return its label, trace and diagram path."""
        expected = [(item.entry, trace) for item in outcomes if (trace := _expected_violation(item)) is not None]
        # A variant is labeled by its model alone, unless that is ambiguous.
        uses = Counter(default_out_folder(entry.model) for entry, _ in expected)
        variants = []
        for entry, trace in expected:
            out = default_out_folder(entry.model)
            label, name = (entry.model, out.name) if uses[out] == 1 else (entry.name, sanitize_file_name(entry.name))
            paths = self._save_trace(entry, trace, name, with_graph=False)
            variants.append((label, trace, next((path for path in paths if path.suffix == ".svg"), None)))
        return variants

    def _write_failures(self, failures: Sequence[EntryOutcome]) -> None:
        """Write the failures in order of importance, with a trace for only the first violation of each model."""
        shown: set[str] = set()
        for outcome in sorted(failures, key=_failure_sort_key):
            entry, trace = outcome.entry, outcome.counterexample if outcome.problems else None
            self._write_findings(outcome)
            if trace is not None and entry.model not in shown:
                shown.add(entry.model)
                if trace.loop is not None:
                    # The steps of a lasso do not show why repeating them violates the property.
                    self.page.line(trace_headline(trace), indent=4)
                self.page.blank()
                write_trace(self.page, trace)
                self.page.blank()
            if trace is not None and entry.engine != "replay":
                paths = self._save_trace(entry, trace, sanitize_file_name(entry.name), with_graph=True)
                for path in (path for path in paths if path.suffix != ".dot"):
                    self.page.verbatim(f"saved {path}", indent=4)
            diff = None if outcome.problems else _diff_command(entry)
            label = "what changed: " if diff else "reproduce: "
            self.page.line((label, DIM), diff or entry.command, indent=4, wraps=False)
            self.page.blank()

    def _write_findings(self, outcome: EntryOutcome) -> None:
        page, lines = self.page, list_findings(outcome)
        page.line(("✗ ", BAD), printable(outcome.entry.name), wraps=False)
        for finding in lines[:MAX_FINDINGS]:
            page.line(printable(finding), indent=4)
        if len(lines) > MAX_FINDINGS:
            page.line(
                f"and {pluralize(len(lines) - MAX_FINDINGS, 'more difference')}, listed by --format json", indent=4
            )
        details = [line for line in (outcome.error or "").splitlines() if line not in outcome.problems]
        page.verbatim("\n".join(map(printable, details)), indent=4)

    def _save_trace(self, entry: SuiteEntry, trace: Trace, name: str, *, with_graph: bool) -> tuple[Path, ...]:
        folder = (self.folder or Path(DEFAULT_OUT_FOLDER)) / name
        model = load_with_faults(entry.spec, entry.faults) if with_graph else None
        paths, failure = try_save_traces([trace], folder, entry.command, trace_source(entry.model, entry.faults), model)
        if failure is not None:
            self.errors.line(("error: ", BAD), failure, wraps=False)
        return paths


def _expected_violation(outcome: EntryOutcome) -> Trace | None:
    return outcome.counterexample if outcome.is_as_expected and outcome.entry.verdict == "violated" else None


def _failure_sort_key(outcome: EntryOutcome) -> tuple[int, int]:
    """Order failures: violations of highlighted properties, other violations, other problems, baseline changes."""
    trace = outcome.counterexample
    if outcome.problems and trace is not None:
        return (0 if trace.property in outcome.entry.highlight else 1), len(trace)
    return (2 if outcome.problems else 3), 0


def _diff_command(entry: SuiteEntry) -> str | None:
    """Return the command that diffs the model against the baseline's last commit, or None if there is none."""
    revision = last_changed_revision(Suite(entry.suite, ()).lock)
    return None if revision is None else entry.diff_command(revision)
