"""The `test` command: run suites, compare the results with their baselines, and write a report."""

from __future__ import annotations

import fnmatch
import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Literal, TypeAlias, assert_never

from quorate.data.errors import Exit, NothingCheckedError, UsageError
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
from quorate_reports.cli.quantities import parse_count, parse_seconds
from quorate_reports.cli.save_trace import require_writable
from quorate_reports.commands.suite.answer import decide_answer
from quorate_reports.commands.suite.baseline import format_baseline, read_baseline, with_differences
from quorate_reports.commands.suite.config import Suite, SuiteEntry, find_suite, read_suite
from quorate_reports.commands.suite.outcome import BaselineCounts, EntryOutcome
from quorate_reports.commands.suite.progress import SuiteProgressTable
from quorate_reports.commands.suite.report import (
    SuiteReport,
    format_junit,
    format_markdown,
    format_summary,
    github_annotations,
    report_to_data,
)
from quorate_reports.commands.suite.runner import expand_sweeps, validate_highlights
from quorate_reports.commands.suite.scheduler import run_entries
from quorate_reports.commands.suite.shipped import resolve_suite
from quorate_reports.commands.suite.text import SuiteTextWriter
from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.wording import pluralize

BIG_SIZE = "big"
Baseline: TypeAlias = Mapping[str, BaselineCounts]
SuiteFormat: TypeAlias = Literal["text", "json", "junit", "github", "markdown"]


@dataclass(frozen=True)
class TestOptions:
    """Run suites of checks, and compare the results with the expected verdicts and with the baseline.

    The name of a shipped protocol selects its suite: quorate test raft paxos gossip

    Exit code: 0 if all is as expected; otherwise the worst finding: 12 safety, 13 liveness, 20 inconclusive, ...;
    10 if an expected violation was not found, or the baseline differs or is stale.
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


class TestCommand:
    """One invocation of `quorate test`. The report goes to `page`; progress and warnings go to `errors`."""

    def __init__(
        self, options: TestOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors = options, page, errors
        self.interrupted = interrupted or (lambda: False)

    def run(self) -> int:
        """Run the suites, and return the exit code of the worst finding."""
        start, options = time.perf_counter(), self.options
        workers = parse_count(options.workers, "--workers") if options.workers else default_workers()
        time_limit = parse_seconds(options.max_time, "--max-time") if options.max_time else None
        suites = self._load_suites()
        entries = [entry for suite in suites for entry in suite.entries]
        selected = [entry for entry in entries if self._is_selected(entry)]
        name = " ".join(suite.name for suite in suites)
        if not selected:
            hint = "give --only a pattern such as 'raft*', or add --all to run big checks"
            raise NothingCheckedError(f"{name} has no checks to run", hint=hint)
        skipped = sum(entry.size == BIG_SIZE for entry in entries) if not options.all and not options.only else 0
        if time_limit is not None:
            selected = [replace(entry, limits={"max_time": time_limit, **entry.limits}) for entry in selected]
        baselines = {suite.path: self._load_baseline(suite) for suite in suites if suite.protocol is None}
        compared = {} if options.update else baselines
        outcomes = self._run_checks(selected, compared, workers)
        keys = {_entry_key(entry) for entry in entries}
        stale = tuple(check for path, baseline in compared.items() for check in baseline if (path, check) not in keys)
        searched = [_entry_key(outcome.entry) for outcome in outcomes if outcome.counts is not None]
        new = tuple(check for path, check in searched if compared.get(path) and check not in compared[path])
        reproduce = shell_command("test", replace(options, update=False))
        answer = decide_answer(outcomes, has_stale_checks=bool(stale))
        report = SuiteReport(name, answer, stale, new, skipped, time.perf_counter() - start, reproduce)
        self._write_report(report, suites)
        for suite in suites if options.update else ():
            self._update_baseline(suite, baselines[suite.path], outcomes)
        return int(report.exit_code)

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
        suites = [replace(suite, entries=tuple(expand_sweeps(suite.entries))) for suite in suites]
        for suite in suites:
            validate_highlights(suite.entries)
        return suites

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
        table = None if self.options.quiet else SuiteProgressTable(self.errors, len(entries))
        outcomes: dict[tuple[Path, str], EntryOutcome] = {}
        try:
            for outcome in run_entries(entries, workers, self.interrupted, *([table.on_progress] if table else [])):
                if outcome.problems and outcome.exit_code == Exit.INCONCLUSIVE and self.interrupted():
                    outcome = replace(outcome, is_interrupted=True)
                recorded = baselines.get(outcome.entry.suite, {}).get(outcome.entry.name)
                outcome = with_differences(outcome, recorded)
                outcomes[_entry_key(outcome.entry)] = outcome
                if table is not None and not outcome.is_interrupted:
                    table.on_finished(outcome)
        finally:
            if table is not None:
                table.clear()
        return tuple(outcomes[_entry_key(entry)] for entry in entries)

    def _write_report(self, report: SuiteReport, suites: Sequence[Suite]) -> None:
        match self.options.format:
            case "json":
                self.page.verbatim(json.dumps(report_to_data(report), indent=2))
            case "junit":
                self.page.verbatim(format_junit(report))
            case "github":
                for line in github_annotations(report):
                    self.page.verbatim(line)
                self.page.verbatim(format_summary(report))
            case "markdown":
                self.page.verbatim(format_markdown(report))
            case "text":
                local = [suite for suite in suites if suite.protocol is None and not self.options.update]
                writer = SuiteTextWriter(self.page, self.errors, self.options.folder, self.options.quiet)
                writer.write(report, suites, missing=[suite for suite in local if not suite.lock.exists()])
            case _:
                assert_never(self.options.format)

    def _update_baseline(self, suite: Suite, baseline: Baseline, outcomes: Sequence[EntryOutcome]) -> None:
        """Rewrite the baseline. Failed and skipped checks keep their old records; removed checks are dropped."""
        names = {entry.name for entry in suite.entries}
        updated = {name: counts for name, counts in baseline.items() if name in names}
        for item in (item for item in outcomes if item.entry.suite == suite.path and not item.is_interrupted):
            if item.counts is not None and not (item.problems and item.entry.name in updated):
                updated[item.entry.name] = item.counts
        try:
            write_user_file(suite.lock, format_baseline(updated).encode())
        except OSError as error:
            raise UsageError(f"{suite.lock} cannot be written: {error.strerror}") from None
        if self.options.format == "text":
            self.page.line(f"wrote {suite.lock}: {pluralize(len(updated), 'check')}")


def _entry_key(entry: SuiteEntry) -> tuple[Path, str]:
    return entry.suite, entry.name


def run(options: TestOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Run `quorate test` and return its exit code."""
    return TestCommand(options, page, errors, interrupted).run()
