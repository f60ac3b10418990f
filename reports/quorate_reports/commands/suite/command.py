"""The command `test`: run a suite, compare with its baseline, report."""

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
from quorate_reports.cli.options import arguments, command_line, folder, max_time, option, quiet, report_format
from quorate_reports.cli.quantities import parse_count, parse_seconds
from quorate_reports.cli.save_trace import refuse_unwritable, write_file
from quorate_reports.commands.suite.baseline import baseline_text, differences, read_baseline
from quorate_reports.commands.suite.config import Suite, SuiteEntry, find_suite, read_suite
from quorate_reports.commands.suite.progress import LiveTable
from quorate_reports.commands.suite.report import SuiteReport, github, junit, markdown, report_to_data, summary
from quorate_reports.commands.suite.runner import (
    BaselineCounts,
    Outcome,
    points,
    refuse_unknown_highlights,
    run_entries,
)
from quorate_reports.commands.suite.shipped import resolve_suite
from quorate_reports.commands.suite.text import TextReport
from quorate_reports.text.console import WARN, TextPage
from quorate_reports.text.wording import count

BIG = "big"
Baseline: TypeAlias = Mapping[str, BaselineCounts]
SuiteFormat: TypeAlias = Literal["text", "json", "junit", "github", "markdown"]


@dataclass(frozen=True)
class TestOptions:
    """Run suites of checks, and compare the results with the expected verdicts and with the baseline.

    The name of a shipped protocol stands for its suite: quorate test raft paxos gossip

    Exit code: 0 all is as expected; otherwise that of the worst finding: 12 safety, 13 liveness, 20 inconclusive, ...;
    10 an expected violation was not found, or the baseline differs or is stale.
    """

    suites: tuple[str, ...] = arguments(
        "SUITE", "A file, its folder, or a shipped protocol.  [default: quorate.toml, or pyproject.toml]"
    )
    update: bool = option("--update", "Write the baseline, quorate.lock, anew.", default=False)
    all: bool = option("--all", "Run the big checks too.", default=False)
    only: tuple[str, ...] = option("--only", "Run those named like 'raft*'; repeatable.", default=(), metavar="PATTERN")
    workers: str | None = option(
        "--workers", "Checks at a time.  [default: one per processor]", metavar="N", again=False
    )
    max_time: str | None = max_time("Stop each search or proof after TIME (90, 90s, 5m, 1h).")
    folder: Path | None = folder()
    format: SuiteFormat = report_format(SuiteFormat)
    quiet: bool = quiet()


class TestCommand:
    """Runs a suite as asked for. The report goes to `page`, progress and complaints to `errors`."""

    def __init__(
        self, options: TestOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None = None
    ) -> None:
        self.options, self.page, self.errors = options, page, errors
        self.interrupted = interrupted or (lambda: False)

    def run(self) -> int:
        """Run the suites, and return the exit code of the worst finding."""
        began, options = time.perf_counter(), self.options
        workers = parse_count(options.workers, "--workers") if options.workers else default_workers()
        seconds = parse_seconds(options.max_time, "--max-time") if options.max_time else None
        suites = self._suites()
        everything = [entry for suite in suites for entry in suite.entries]
        chosen = [entry for entry in everything if self._is_chosen(entry)]
        name = " ".join(suite.name for suite in suites)
        if not chosen:
            hint = "--only takes patterns such as 'raft*'; big checks run with --all"
            raise NothingCheckedError(f"{name} has no check to run", hint=hint)
        left_out = sum(entry.size == BIG for entry in everything) if not options.all and not options.only else 0
        if seconds is not None:
            chosen = [replace(entry, limits={"max_time": seconds, **entry.limits}) for entry in chosen]
        baselines = {suite.path: self._baseline(suite) for suite in suites if suite.protocol is None}
        compared = {} if options.update else baselines
        outcomes = self._outcomes(chosen, compared, min(workers, len(chosen)))
        keys = {_key(entry) for entry in everything}
        stale = tuple(check for path, baseline in compared.items() for check in baseline if (path, check) not in keys)
        searched = [_key(outcome.entry) for outcome in outcomes if outcome.facts is not None]
        new = tuple(check for path, check in searched if compared.get(path) and check not in compared[path])
        reproduce = command_line("test", replace(options, update=False))
        report = SuiteReport(name, outcomes, stale, new, left_out, time.perf_counter() - began, reproduce)
        self._write(report, suites)
        for suite in suites if options.update else ():
            self._update(suite, baselines[suite.path], outcomes)
        return int(report.exit_code)

    def _suites(self) -> list[Suite]:
        """Read the suites, each once, with their parameter sweeps expanded."""
        named = [resolve_suite(argument) for argument in self.options.suites] or [read_suite(find_suite(None))]
        suites = list({suite.protocol or suite.path.resolve(): suite for suite in named}.values())
        for suite in suites:
            if not suite.entries:
                raise NothingCheckedError(
                    f"{suite.path} has no check", hint='write a [[check]] with model = "..." in it'
                )
            if self.options.update and suite.protocol is not None:
                hint = f"quorate new mine --like {suite.protocol} writes a copy with a baseline"
                raise UsageError(f"the shipped suite {suite.protocol} has no baseline to update", hint=hint)
            if self.options.update:
                refuse_unwritable(suite.lock.parent, "--update in")
        suites = [replace(suite, entries=tuple(points(suite.entries))) for suite in suites]
        for suite in suites:
            refuse_unknown_highlights(suite.entries)
        return suites

    def _baseline(self, suite: Suite) -> Baseline:
        """Read the baseline of a suite. With --update a damaged one is replaced, and a note says so."""
        try:
            return read_baseline(suite.lock)
        except UsageError as error:
            if not self.options.update:
                raise
            self.errors.line(("note: ", WARN), f"{error.message}; all of it is written anew")
            return {}

    def _is_chosen(self, entry: SuiteEntry) -> bool:
        if self.options.only:
            return any(fnmatch.fnmatchcase(entry.name, pattern) for pattern in self.options.only)
        return self.options.all or entry.size != BIG

    def _outcomes(
        self, chosen: Sequence[SuiteEntry], baselines: Mapping[Path, Baseline], workers: int
    ) -> tuple[Outcome, ...]:
        """Run the checks while showing progress; return their outcomes in the order of the suites."""
        table = None if self.options.quiet else LiveTable(self.errors, len(chosen))
        found: dict[tuple[Path, str], Outcome] = {}
        try:
            for outcome in run_entries(chosen, workers, self.interrupted, *([table.told] if table else [])):
                if outcome.problems and outcome.exit_code == Exit.INCONCLUSIVE and self.interrupted():
                    outcome = replace(outcome, is_interrupted=True)
                known = baselines.get(outcome.entry.suite, {}).get(outcome.entry.name)
                if outcome.facts is not None and known is not None:
                    outcome = replace(outcome, differences=differences(known, outcome.facts))
                found[_key(outcome.entry)] = outcome
                if table is not None and not outcome.is_interrupted:
                    table.ended(outcome)
        finally:
            if table is not None:
                table.clear()
        return tuple(found[_key(entry)] for entry in chosen)

    def _write(self, report: SuiteReport, suites: Sequence[Suite]) -> None:
        match self.options.format:
            case "json":
                self.page.verbatim(json.dumps(report_to_data(report), indent=2))
            case "junit":
                self.page.verbatim(junit(report))
            case "github":
                for line in github(report):
                    self.page.verbatim(line)
                self.page.verbatim(summary(report))
            case "markdown":
                self.page.verbatim(markdown(report))
            case "text":
                own = [suite for suite in suites if suite.protocol is None and not self.options.update]
                writer = TextReport(self.page, self.errors, self.options.folder, self.options.quiet)
                writer.write(report, suites, missing=[suite for suite in own if not suite.lock.exists()])
            case _:
                assert_never(self.options.format)

    def _update(self, suite: Suite, baseline: Baseline, outcomes: Sequence[Outcome]) -> None:
        """Rewrite the baseline. A check that failed or did not run keeps its record; one that is gone loses it."""
        names = {entry.name for entry in suite.entries}
        found = {name: facts for name, facts in baseline.items() if name in names}
        for one in (one for one in outcomes if one.entry.suite == suite.path and not one.is_interrupted):
            if one.facts is not None and not (one.problems and one.entry.name in found):
                found[one.entry.name] = one.facts
        try:
            write_file(suite.lock, baseline_text(found).encode())
        except OSError as error:
            raise UsageError(f"{suite.lock} cannot be written: {error.strerror}") from None
        if self.options.format == "text":
            self.page.line(f"wrote {suite.lock}: {count(len(found), 'check')}")


def _key(entry: SuiteEntry) -> tuple[Path, str]:
    return entry.suite, entry.name


def run(options: TestOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    """Run the suite; the exit code."""
    return TestCommand(options, page, errors, interrupted).run()
