"""The `test` command: run suites, compare the results with their baselines, and write a report."""

from __future__ import annotations

import fnmatch
import json
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Literal, TypeAlias, assert_never

from quorate.data.errors import Exit, NothingCheckedError, UsageError
from quorate.data.optional_step import OptionalStep
from quorate.data.reasons.advice import BaselineDiffers, BigChecksSkipped, ChecksNotInBaseline, describe_note
from quorate.host.processes import default_workers
from quorate.host.user_files import write_user_file
from quorate_reports.cli.options import (
    folder_option,
    max_time_option,
    option,
    quiet_option,
    report_format,
    shell_command,
    variadic_argument,
)
from quorate_reports.cli.progress import StatusLine
from quorate_reports.cli.quantities import parse_count, parse_seconds
from quorate_reports.cli.save_trace import require_writable
from quorate_reports.commands.suite.answer import AnswerKind, SuiteAnswer, decide_answer
from quorate_reports.commands.suite.baseline import format_baseline, read_baseline, with_differences
from quorate_reports.commands.suite.behavior import describe_changes
from quorate_reports.commands.suite.config import Suite, SuiteEntry, find_suite, read_suite
from quorate_reports.commands.suite.hunt import BugHunter
from quorate_reports.commands.suite.outcome import BaselineCounts, EntryOutcome
from quorate_reports.commands.suite.progress import SuiteProgressTable
from quorate_reports.commands.suite.report import SuiteReport, format_junit, format_markdown, report_to_data
from quorate_reports.commands.suite.runner import prepare_suite
from quorate_reports.commands.suite.scheduler import run_entries
from quorate_reports.commands.suite.shipped import resolve_suite
from quorate_reports.commands.suite.summary import summarize
from quorate_reports.commands.suite.text import SuiteTextWriter
from quorate_reports.commands.suite.vacuity import VacuousInvariant, find_vacuous_invariants
from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.wording import pluralize

BIG_SIZE = "big"
Baseline: TypeAlias = Mapping[str, BaselineCounts]
SuiteFormat: TypeAlias = Literal["text", "json", "junit", "github", "markdown"]


@dataclass(frozen=True)
class TestOptions:
    """Run suites of checks, and report whether their models are verified, broken or undecided.

    The name of a shipped protocol selects its suite: quorate test raft paxos gossip

    Exit code: 0 verified; otherwise the worst finding: 12 safety, 13 liveness, 20 undecided, ...; 10 if the baseline
    differs or is stale, or an expected violation was not found.
    """

    suites: tuple[str, ...] = variadic_argument(
        "SUITE", "A file, its folder, or a shipped protocol.  [default: quorate.toml, or pyproject.toml]"
    )
    update: bool = option("--update", "Regenerate the baseline, quorate.lock.", default=False)
    all: bool = option("--all", 'Also run the checks with size = "big".', default=False)
    only: tuple[str, ...] = option(
        "--only", "Run only matching checks, as in 'raft*'; repeatable.", default=(), metavar="PATTERN"
    )
    workers: str | None = option(
        "--workers", "Checks to run in parallel.  [default: one per CPU]", metavar="N", rerun=False
    )
    max_time: str | None = max_time_option("Stop each search or proof after TIME (90, 90s, 5m, 1h).")
    folder: Path | None = folder_option()
    format: SuiteFormat = report_format(SuiteFormat)
    quiet: bool = quiet_option()
    verbose: bool = option(
        "-v --verbose",
        "Also list every check, and the counts that differ from the baseline.",
        default=False,
        rerun=False,
    )


class TestCommand:
    """One invocation of `quorate test`. The report goes to `page`; progress and warnings go to `errors`."""

    def __init__(
        self, options: TestOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors = options, page, errors
        self.interrupted = interrupted or (lambda: False)

    def run(self) -> int:
        """Run the suites, and return the exit code of the worst finding."""
        start = time.perf_counter()
        options = self.options
        workers = parse_count(options.workers, "--workers") if options.workers else default_workers()
        suites = self._load_suites()
        selected = self._select_checks(suites)
        baselines = {suite.path: self._load_baseline(suite) for suite in suites if suite.protocol is None}
        compared = {} if options.update else baselines
        outcomes = self._run_checks(selected, compared, workers)
        report = self._build_report(suites, outcomes, compared, start)
        self._write_report(report)
        for suite in suites if options.update else ():
            self._update_baseline(suite, baselines[suite.path], outcomes, report.answer)
        return int(report.exit_code)

    def _select_checks(self, suites: Sequence[Suite]) -> list[SuiteEntry]:
        """Return the checks to run, with the limit of --max-time. Raises NothingCheckedError if there are none."""
        limits = {"max_time": parse_seconds(self.options.max_time, "--max-time")} if self.options.max_time else {}
        selected = [entry for suite in suites for entry in suite.entries if self._is_selected(entry)]
        if not selected:
            hint = "give --only a pattern such as 'raft*', or add --all to run big checks"
            raise NothingCheckedError(f"{_run_name(suites)} has no checks to run", hint=hint)
        return [replace(entry, limits={**limits, **entry.limits}) for entry in selected]

    def _build_report(
        self,
        suites: Sequence[Suite],
        outcomes: Sequence[EntryOutcome],
        baselines: Mapping[Path, Baseline],
        start: float,
    ) -> SuiteReport:
        options = self.options
        entries = [entry for suite in suites for entry in suite.entries]
        keys = {_entry_key(entry) for entry in entries}
        stale = tuple(name for path, baseline in baselines.items() for name in baseline if (path, name) not in keys)
        searched = [_entry_key(outcome.entry) for outcome in outcomes if outcome.counts is not None]
        new = tuple(name for path, name in searched if baselines.get(path) and name not in baselines[path])
        big = sum(entry.size == BIG_SIZE for entry in entries) if not options.all and not options.only else 0
        answer, hunt_notes = self._decide(outcomes, has_stale_checks=bool(stale))
        # Next to a counterexample, changes of behavior are only noise. JSON and JUnit list the counts instead.
        shows_changes = answer.kind is not AnswerKind.BROKEN and options.format not in ("json", "junit")
        changes = describe_changes(outcomes, self.interrupted) if shows_changes else ()
        notes = [outcome.warning for outcome in outcomes if outcome.warning is not None]
        notes += hunt_notes
        notes += self._baseline_advice(suites, answer, new, stale)
        if big:
            notes.append(describe_note(BigChecksSkipped(big)))
        if options.only and len(outcomes) < len(entries):
            notes.append(f"the answer covers only the {len(outcomes)} of {len(entries)} checks that --only selects")
        vacuous = None
        with OptionalStep("the search for invariants that cannot fail did not finish", notes.append):
            vacuous = self._find_vacuous(suites, answer)
        return SuiteReport(
            suite=_run_name(suites),
            answer=answer,
            stale=stale,
            new=new,
            left_out=big,
            seconds=time.perf_counter() - start,
            reproduce=shell_command("test", replace(options, update=False)),
            summary=summarize(suites, answer.outcomes, vacuous or ()),
            vacuous=vacuous,
            changes=changes,
            notes=tuple(notes),
        )

    def _find_vacuous(self, suites: Sequence[Suite], answer: SuiteAnswer) -> tuple[VacuousInvariant, ...] | None:
        return None if self.options.only else find_vacuous_invariants(suites, answer.outcomes, self.interrupted)

    def _decide(self, outcomes: Sequence[EntryOutcome], *, has_stale_checks: bool) -> tuple[SuiteAnswer, list[str]]:
        """Return the answer, after a hunt for the bug behind each lost proof, and notes on the hunts that failed."""
        status = StatusLine(sys.stderr, width=self.errors.width)

        def show(activity: str) -> None:
            if not self.options.quiet:
                status.show(f"hunting for a bug: {activity}")

        hunter = BugHunter(outcomes, self.interrupted, show)
        try:
            return decide_answer(outcomes, has_stale_checks=has_stale_checks, hunt=hunter.hunt), hunter.notes
        finally:
            status.clear()

    def _baseline_advice(
        self, suites: Sequence[Suite], answer: SuiteAnswer, new: Sequence[str], stale: Sequence[str]
    ) -> Iterator[str]:
        """Yield the reasons to run --update. Only a verified run has any."""
        if self.options.update or not answer.is_verified:
            return
        for suite in suites:
            if suite.protocol is None and not suite.lock.exists():
                yield f"{suite.lock} is missing, so only verdicts were compared; `quorate test --update` creates it"
        if new:
            yield describe_note(ChecksNotInBaseline(len(new)))
        # A check that --only left out, such as the proof, might reject the change.
        if stale or any(outcome.differences for outcome in answer.outcomes):
            yield (
                "run the whole suite before you accept the change"
                if self.options.only
                else describe_note(BaselineDiffers())
            )

    def _load_suites(self) -> list[Suite]:
        """Read the requested suites, drop duplicates and expand parameter sweeps."""
        requested = [resolve_suite(argument) for argument in self.options.suites] or [read_suite(find_suite(None))]
        suites = list({suite.protocol or suite.path.resolve(): suite for suite in requested}.values())
        for suite in suites:
            if not suite.entries:
                raise NothingCheckedError(f"{suite.path} has no checks", hint='add a [[check]] with model = "..."')
            if self.options.update and suite.protocol is not None:
                hint = f"run `quorate new mine --like {suite.protocol}` for a copy with a baseline"
                raise UsageError(f"the shipped suite {suite.protocol} has no baseline to update", hint=hint)
            if self.options.update:
                require_writable(suite.lock.parent, "--update in")
        return [prepare_suite(suite) for suite in suites]

    def _load_baseline(self, suite: Suite) -> Baseline:
        """Read a suite's baseline. With --update, a damaged one is treated as empty and a note is printed."""
        try:
            return read_baseline(suite.lock)
        except UsageError as error:
            if not self.options.update:
                raise
            self.errors.line(("note: ", WARN), f"{error.message}; regenerating the whole baseline")
            return {}

    def _is_selected(self, entry: SuiteEntry) -> bool:
        if self.options.only:
            return any(fnmatch.fnmatchcase(entry.name, pattern) for pattern in self.options.only)
        return self.options.all or entry.size != BIG_SIZE

    def _run_checks(
        self, entries: Sequence[SuiteEntry], baselines: Mapping[Path, Baseline], workers: int
    ) -> tuple[EntryOutcome, ...]:
        """Run the checks with a progress display, and return their outcomes in suite order."""
        options = self.options
        table = None if options.quiet else SuiteProgressTable(self.errors, len(entries), verbose=options.verbose)
        outcomes: dict[tuple[Path, str], EntryOutcome] = {}
        try:
            for outcome in run_entries(entries, workers, self.interrupted, *([table.on_progress] if table else [])):
                if (
                    outcome.problems
                    and outcome.exit_code == Exit.INCONCLUSIVE
                    and outcome.has_run
                    and self.interrupted()
                ):
                    outcome = replace(outcome, is_interrupted=True)
                recorded = baselines.get(outcome.entry.suite, {}).get(outcome.entry.name)
                outcome = with_differences(outcome, recorded)
                outcomes[_entry_key(outcome.entry)] = outcome
                if table is not None and outcome.has_run:
                    table.on_finished(outcome)
        finally:
            if table is not None:
                table.clear()
        return tuple(outcomes[_entry_key(entry)] for entry in entries)

    def _write_report(self, report: SuiteReport) -> None:
        text = SuiteTextWriter(self.page, self.errors, self.options.folder, self.options.verbose)
        match self.options.format:
            case "json":
                self.page.verbatim(json.dumps(report_to_data(report), indent=2))
            case "junit":
                self.page.verbatim(format_junit(report))
            case "github":
                from quorate_reports.commands.suite.github import write_for_github

                write_for_github(report, text)
            case "markdown":
                self.page.verbatim(format_markdown(report))
            case "text":
                text.write(report)
            case _:
                assert_never(self.options.format)

    def _update_baseline(
        self, suite: Suite, baseline: Baseline, outcomes: Sequence[EntryOutcome], answer: SuiteAnswer
    ) -> None:
        """Rewrite the baseline. Failed and skipped checks keep their old records; removed checks are dropped.

        A broken or undecided run only adds records, so that the baseline keeps describing the last accepted version.
        """
        is_rejected = answer.kind in (AnswerKind.BROKEN, AnswerKind.UNDECIDED)
        names = {entry.name for entry in suite.entries}
        updated = {name: counts for name, counts in baseline.items() if name in names or is_rejected}
        for item in (item for item in outcomes if item.entry.suite == suite.path and not item.is_interrupted):
            if item.counts is not None and not ((item.problems or is_rejected) and item.entry.name in updated):
                updated[item.entry.name] = item.counts
        if is_rejected and baseline:
            self.errors.line(
                ("note: ", WARN), f"{suite.lock} keeps its records, because the run is {answer.kind.value}"
            )
            if updated == baseline:
                return
        try:
            write_user_file(suite.lock, format_baseline(updated).encode())
        except OSError as error:
            raise UsageError(f"{suite.lock} cannot be written: {error.strerror}") from None
        if self.options.format == "text":
            self.page.line(f"wrote {suite.lock}: {pluralize(len(updated), 'check')}")


def _run_name(suites: Sequence[Suite]) -> str:
    return " ".join(suite.name for suite in suites)


class BaselineRecording(TestCommand):
    """A run that only records a baseline. It omits proofs and simulations, of which a baseline has no record."""

    def _is_selected(self, entry: SuiteEntry) -> bool:
        return entry.engine not in ("prove", "simulate") and super()._is_selected(entry)

    def _find_vacuous(self, suites: Sequence[Suite], answer: SuiteAnswer) -> None:
        return None


def _entry_key(entry: SuiteEntry) -> tuple[Path, str]:
    return entry.suite, entry.name


def run(options: TestOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Run `quorate test` and return its exit code."""
    return TestCommand(options, page, errors, interrupted).run()
