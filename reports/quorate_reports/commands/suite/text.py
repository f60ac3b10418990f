"""The text report of `quorate test`, and the files that it saves: counterexamples and the HTML report."""

import itertools
import os
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from quorate.analyses.suite.answer import SuiteAnswer
from quorate.analyses.suite.behavior import BehaviorChange
from quorate.analyses.suite.checks import ReplayCheck, SuiteCheck
from quorate.analyses.suite.outcome import CheckOutcome, RuleDeparture
from quorate.data.nouns import pluralize
from quorate.data.trace import Trace
from quorate.execution.trace_files.trace_file import sanitize_file_name
from quorate.execution.trace_files.trace_model_lookup import trace_source
from quorate.host.interrupt import AbortableStep, abort_if_overdue
from quorate.host.optional_step import OptionalStep
from quorate_reports.cli.save_trace import default_out_folder, try_save_report, try_save_traces
from quorate_reports.commands.prove.diagnosis import guard_advice
from quorate_reports.commands.suite.html import REPORT_FILENAME, render_suite_page
from quorate_reports.commands.suite.lost_proof import obligation_traces
from quorate_reports.commands.suite.report import SuiteReport, count_checks, list_findings
from quorate_reports.commands.suite.table import (
    SavedViolation,
    summary_width,
    write_results,
    write_summary_block,
    write_summary_rows,
    write_violations,
)
from quorate_reports.text.console import BAD, BOLD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.steps import step_to_text
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable
from quorate_reports.text.wording import VERDICT_MARKS, trace_headline

DIFF_STYLES = {"-": BAD, "+": GOOD}
MAX_ROWS_WHEN_BROKEN = 4
MAX_DIFFERENCES = 8
"""The number of baseline differences printed per check or model. The other report formats list all of them."""


@dataclass(frozen=True)
class SuiteTextWriter:
    """A writer of suite results: unexpected results, changes of behavior, and then the answer with its summary.

    Files are saved below `folder`, unless it is None. `verbose` adds the tables of all checks, and the counts that
    differ from the baseline.
    """

    page: TextPage
    errors: TextPage
    folder: Path | None
    verbose: bool
    _folder_owners: dict[str, SuiteCheck] = field(default_factory=dict)
    _written: list[CheckOutcome] = field(default_factory=list)
    _shown_files: list[Path] = field(default_factory=list)
    _cut_short: list[str] = field(default_factory=list)

    def write(self, report: SuiteReport) -> None:
        """Write the report, and save its counterexamples and its HTML version."""
        page = self.page
        for outcome in report.failures:
            self.write_failure(outcome)
        if self._written:
            page.blank()
        violations = self._save_expected_traces(report.outcomes)
        for path in self._shown_files:
            # `quorate show` opens the newest trace.
            with suppress(OSError):
                os.utime(path)
        self._write_claim_changes(report)
        for check, departure in report.result.departures:
            self._write_departure(check, departure, with_trace=not report.failures)
        for change in report.result.changes:
            self._write_change(change)
        if self.verbose:
            self._write_tables(report, violations)
        self._write_answer(report)
        for note in report.notes(verbose=self.verbose):
            page.line(("note: ", WARN), printable(note))
        with self._abortable("the HTML report"):
            self._save_page(report)
        for step in dict.fromkeys(self._cut_short):
            page.line(("note: ", WARN), f"{step} was cut short")
        if report.result.exit_code:
            page.verbatim(f"reproduce: {report.reproduce}")

    def _write_claim_changes(self, report: SuiteReport) -> None:
        for label, entries in report.claim_changes:
            for entry in entries:
                self.page.line((f"{label}: ", WARN), entry.line)
                for line in entry.details:
                    self.page.line((line, DIFF_STYLES.get(line[:1], "")), indent=4, wraps=False)
        if report.claim_changes:
            self.page.blank()

    def _abortable(self, step: str) -> AbortableStep:
        """Let Ctrl-C end a step that draws diagrams, of which a large suite has dozens."""
        return AbortableStep(lambda: True, lambda: self._cut_short.append(step))

    def _write_answer(self, report: SuiteReport) -> None:
        page = self.page
        style = report.style
        page.line((f"{VERDICT_MARKS[style]} {printable(report.headline)}", style), hang=2)
        page.line((count_checks(report), DIM), indent=2, hang=0)
        page.blank()
        # Next to a counterexample, what the other checks found is only noise.
        is_brief = report.result.answer is SuiteAnswer.BROKEN and not self.verbose
        is_brief = is_brief and len(report.summary.rows) > MAX_ROWS_WHEN_BROKEN
        summary = report.summary if self.verbose or is_brief else report.short_summary
        rows = [row for row in summary.rows if row.style == BAD or not is_brief]
        for number, block in enumerate(summary.blocks, 1):
            write_summary_block(page, block)
            if rows or number < len(summary.blocks):
                page.blank()
        if rows:
            write_summary_rows(page, rows)
            page.blank()
        limits = summary.limit_lines(None if self.verbose else page.width)
        for remark in () if is_brief else (*limits, *summary.remarks):
            page.line(remark, wraps=len(remark) > summary_width(page))

    def _write_tables(self, report: SuiteReport, violations: Sequence[SavedViolation]) -> None:
        others = [item for item in report.outcomes if item.has_run and not _is_unchanged_violation(item)]
        if others:
            write_results(self.page, others)
            self.page.blank()
        for heading, is_known in (("known violation", True), ("broken variant", False)):
            if rows := [violation for violation in violations if violation.is_known == is_known]:
                write_violations(self.page, heading, rows)
                self.page.blank()

    def write_failure(self, outcome: CheckOutcome) -> None:
        """Write an unexpected result once. After the first counterexample, or the same error, it gets only a line."""
        if any(outcome.check == other.check for other in self._written):
            return
        has_trace = any(other.is_unexpected_violation and other.counterexample for other in self._written)
        is_repeated = any(other.error == outcome.error for other in self._written)
        is_brief = is_repeated if outcome.error else has_trace and not outcome.is_lost_proof
        if is_brief and not self.verbose:
            self._write_failure_line(outcome)
        else:
            if self._written:
                self.page.blank()
            self._write_failure_block(outcome, with_trace=not has_trace)
        self._written.append(outcome)
        self.page.stream.flush()

    def _write_failure_line(self, outcome: CheckOutcome) -> None:
        saved = "".join(f"; saved {path}" for path in self._save_counterexample(outcome)[:1])
        self.page.line(
            ("✗ ", BAD), printable(f"{outcome.check.label}: {'; '.join(outcome.problems)}{saved}"), wraps=False
        )

    def _save_counterexample(self, outcome: CheckOutcome) -> tuple[Path, ...]:
        check = outcome.check
        if outcome.counterexample is None or isinstance(check, ReplayCheck):
            return ()
        return self._save_trace(outcome.last_check, outcome.counterexample, self._folder_name(check), with_graph=True)

    def _write_failure_block(self, outcome: CheckOutcome, *, with_trace: bool) -> None:
        page = self.page
        check = outcome.check
        trace = outcome.counterexample
        page.line(("? ", WARN) if outcome.is_lost_proof else ("✗ ", BAD), printable(check.label), wraps=False)
        edits = () if outcome.proof is None else guard_advice(outcome.proof)[1:]
        for finding in list_findings(outcome, with_differences=False):
            page.line(printable(finding), indent=4, wraps=finding not in edits)
        if trace is None:
            self._write_differences(outcome.differences if self.verbose else outcome.changes.facts, "baseline: ")
        details = [line for line in (outcome.error or "").splitlines() if line not in outcome.problems]
        page.verbatim("\n".join(map(printable, details)), indent=4)
        if trace is not None and with_trace:
            if trace.loop is not None:
                # The steps of a lasso do not show why repeating them violates the property.
                page.line(trace_headline(trace), indent=4)
            page.blank()
            write_trace(page, trace)
            page.blank()
        for cause in obligation_traces(outcome)[:1] if with_trace else ():
            page.blank()
            write_trace(page, cause)
            page.blank()
        if outcome.check_to_add is not None:
            page.line("The suite misses this bug. Add this check:", indent=4)
            page.verbatim("\n".join(map(printable, outcome.check_to_add.splitlines())), indent=8)
        page.stream.flush()
        paths = self._save_counterexample(outcome)
        if with_trace:
            self._shown_files[:] = paths
        for path in (path for path in paths if path.suffix != ".dot"):
            page.verbatim(f"saved {path}", indent=4)
        for cause in obligation_traces(outcome):
            paths = self._save_trace(
                check,
                cause,
                self._folder_name(check) if check.title else default_out_folder(check.model).name,
                with_graph=False,
            )
            if with_trace and not self._shown_files:
                self._shown_files[:] = paths
            for path in (path for path in paths if path.suffix == ".svg"):
                page.verbatim(f"saved {path}", indent=4)
        page.line(("reproduce: ", DIM), outcome.last_check.command, indent=4, wraps=False)

    def _write_departure(self, check: SuiteCheck, departure: RuleDeparture, *, with_trace: bool) -> None:
        page = self.page
        page.line(("departure: ", WARN), printable(f'"{departure.rule}", in {check.label}'), wraps=False)
        if with_trace:
            page.blank()
            write_trace(page, departure.trace)
            page.blank()
            folder = sanitize_file_name(f"departure-{departure.rule}")
            for path in self._save_trace(check, departure.trace, folder, with_graph=False):
                page.verbatim(f"saved {path}", indent=4)
            page.blank()

    def _write_change(self, change: BehaviorChange) -> None:
        page = self.page
        page.line(("behavior changed: ", WARN), printable(change.title), wraps=False)
        self._write_differences(change.lines)
        for heading, trace in change.executions:
            page.blank()
            page.line((f"{heading}:", BOLD), indent=2)
            if trace is change.lost and change.differs_only_in_last_step:
                last = len(trace.steps) - 1
                page.line((f"{'…':>4}  ", DIM), f"the same {pluralize(last - 1, 'step')}")
                page.line(step_to_text(trace, last), indent=4 - len(str(last)))
            else:
                write_trace(page, trace)
        if change.executions:
            page.blank()
        for check in change.checks if self.verbose else ():
            page.line(printable(check.check.label), indent=2, wraps=False)
            self._write_differences(check.differences, "baseline: ")
        if change.command is not None:
            page.line(("full comparison: ", DIM), change.command, indent=4, wraps=False)
        page.blank()

    def _write_differences(self, lines: Sequence[str], prefix: str = "") -> None:
        shown = lines if self.verbose else lines[:MAX_DIFFERENCES]
        for line in shown:
            self.page.line(prefix + printable(line), indent=4)
        if len(lines) > len(shown):
            self.page.line(f"and {pluralize(len(lines) - len(shown), 'more difference')}, listed by -v", indent=4)

    def _save_expected_traces(self, outcomes: Sequence[CheckOutcome]) -> list[SavedViolation]:
        """Save each expected counterexample with its diagram."""
        expected = [(item.check, item.counterexample) for item in outcomes if _is_unchanged_violation(item)]
        # A violation is labeled by its model alone, unless that is ambiguous.
        uses = Counter(default_out_folder(check.model) for check, _ in expected)
        violations = []
        for check, trace in expected:
            assert trace is not None
            out = default_out_folder(check.model)
            label, name = (
                (check.model, out.name)
                if uses[out] == 1 and not check.title
                else (check.label, self._folder_name(check))
            )
            paths: tuple[Path, ...] = ()
            with self._abortable("saving the expected counterexamples"):
                abort_if_overdue()
                paths = self._save_trace(check, trace, name, with_graph=False)
            diagram = next((path for path in paths if path.suffix == ".svg"), None)
            violations.append(SavedViolation(label, trace, diagram, check.is_known_violation))
        return violations

    def reserve_folders(self, checks: Sequence[SuiteCheck]) -> None:
        """Name the checks' folders in suite order, so that the names do not depend on which check fails first."""
        for check in checks:
            self._folder_name(check)

    def _folder_name(self, check: SuiteCheck) -> str:
        """Return a folder name that no other check has, even on a file system that ignores case."""
        stem = sanitize_file_name(check.label)
        names = (stem if number == 1 else f"{stem}-{number}" for number in itertools.count(1))
        return next(name for name in names if self._folder_owners.setdefault(name.casefold(), check) == check)

    def remove_old_report(self) -> None:
        """Delete the report of an earlier run, which must not outlive this one, however it ends."""
        if self.folder is None:
            return
        path = self.folder / REPORT_FILENAME
        with OptionalStep(f"the old report {path} cannot be removed", self.report_error):
            if path.is_file():
                path.unlink(missing_ok=True)

    def _save_trace(self, check: SuiteCheck, trace: Trace, name: str, *, with_graph: bool) -> tuple[Path, ...]:
        if self.folder is None:
            return ()
        folder = self.folder / name
        paths: tuple[Path, ...] = ()
        with OptionalStep(f"the trace cannot be saved in {folder}", self.report_error):
            model = check.load_class() if with_graph else None
            source = trace_source(check.model, check.faults)
            paths, failure = try_save_traces([trace], folder, check.command, source, model)
            if failure is not None:
                self.report_error(failure)
        return paths

    def _save_page(self, report: SuiteReport) -> None:
        if self.folder is None:
            return
        path = self.folder / REPORT_FILENAME
        if try_save_report(path, lambda: render_suite_page(report), self.report_error):
            self.page.verbatim(f"report: {path}")

    def report_error(self, message: str) -> None:
        """Print the error of an optional step. Scripts rely on the exit code, so it does not change."""
        self.errors.line(("error: ", BAD), printable(message), wraps=False)


def _is_unchanged_violation(outcome: CheckOutcome) -> bool:
    return outcome.is_expected_violation and outcome.is_as_expected
