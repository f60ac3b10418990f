"""Suite progress on standard error: a live table on a terminal, or otherwise lines on finished checks."""

import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from pathlib import Path

from rich.console import Console
from rich.live import Live
from rich.table import Table
from rich.text import Text

from quorate.analyses.suite.checks import ProofCheck, SearchCheck, SuiteCheck
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.run import SuiteObserver
from quorate.data.nouns import pluralize
from quorate.data.obligations import EarlyCounterexample
from quorate.data.search_statistics import Progress, ProofNotice
from quorate_reports.cli.progress import NewsFilter, StatusLine, topic_of
from quorate_reports.commands.suite.table import outcome_mark, outcome_style
from quorate_reports.commands.suite.text import SuiteTextWriter
from quorate_reports.text.console import DIM, TextPage
from quorate_reports.text.trace import write_trace
from quorate_reports.text.values import printable
from quorate_reports.text.wording import format_duration, format_rate

MAX_FAILED_ROWS = 8
MAX_PASSED_ROWS = 4
REFRESHES_PER_SECOND = 5
MAX_SILENT_SECONDS = 10.0
MIN_SECONDS_FOR_EARLY_ANSWER = 3.0
"""A shorter run gives only its final answer."""


class SuiteProgress(SuiteObserver):
    """The progress of a run on `page`, unless it is `quiet`: the table of checks, and then the status of the hunt.

    `failures` gets each unexpected result as soon as it is known.
    """

    def __init__(
        self, page: TextPage, *, verbose: bool, quiet: bool = False, failures: SuiteTextWriter | None = None
    ) -> None:
        self.page = page
        self.verbose = verbose
        self.quiet = quiet
        self.failures = failures
        self.table: SuiteProgressTable | None = None
        self.status: StatusLine | None = None
        self._searches = _EarlyAnswers(())

    def on_start(self, checks: Sequence[SuiteCheck]) -> None:
        if self.failures is not None:
            self.failures.reserve_folders(checks)
        if not self.quiet:
            self.table = SuiteProgressTable(self.page, len(checks), verbose=self.verbose)
            self._searches = _EarlyAnswers(checks)

    def on_progress(self, name: str, progress: Progress | str | None) -> None:
        if self.table is not None:
            self.table.on_progress(name, progress)

    def on_tick(self) -> None:
        if self.table is None or not self.table.news.is_in_owner:
            return
        if self._searches.lines and self.table.clock() - self.table.start_time > MIN_SECONDS_FOR_EARLY_ANSWER:
            with self.table.paused():
                for line in self._searches.take():
                    self.page.line(printable(line), wraps=False)
        if self.table.is_due:
            self.table.write_activity(before=self.close)

    def on_finished(self, outcome: CheckOutcome) -> None:
        self._searches.record(outcome)
        if self.table is not None:
            self.table.on_finished(outcome, is_reported=self.failures is not None)
        if self.failures is not None and outcome.problems:
            with nullcontext() if self.table is None else self.table.paused():
                self.failures.write_failure(outcome)

    def on_checks_done(self) -> None:
        if self.table is not None:
            self.table.clear()

    def on_hunt(self, activity: str) -> None:
        if not self.quiet:
            self.status = self.status or StatusLine(sys.stderr, width=self.page.width)
            self.status.show(activity)

    def close(self) -> None:
        if self.status is not None:
            self.status.clear()


class _EarlyAnswers:
    """The `lines` that say that all searches of a suite hold, for the suites whose proofs have not ended."""

    def __init__(self, checks: Sequence[SuiteCheck]) -> None:
        self.lines: dict[Path, str] = {}
        self._has_several_suites = len({check.origin.suite for check in checks}) > 1
        expected = [check for check in checks if check.expects_to_hold]
        self._searches = Counter(check.origin.suite for check in expected if isinstance(check, SearchCheck))
        # A correct model can have a known violation.
        correct = (check for check in checks if isinstance(check, SearchCheck) and not check.is_broken_variant)
        self._with_other_verdicts = {check.origin.suite for check in correct if not check.expects_to_hold}
        self._open_proofs = Counter(check.origin.suite for check in expected if isinstance(check, ProofCheck))
        self._passed = Counter[Path]()

    def record(self, outcome: CheckOutcome) -> None:
        check, suite = outcome.check, outcome.check.origin.suite
        if not check.expects_to_hold:
            return
        if isinstance(check, ProofCheck):
            self._open_proofs[suite] -= 1
        elif isinstance(check, SearchCheck) and not outcome.problems and not outcome.departures:
            self._passed[suite] += 1
            if (count := self._passed[suite]) == self._searches[suite]:
                name = suite if check.origin.has_baseline else suite.stem
                news = "the search holds" if count == 1 else f"all {count} searches hold"
                if suite in self._with_other_verdicts:
                    news = "the searches that must pass hold"
                self.lines[suite] = f"{name}: {news}" if self._has_several_suites else news
        if not self._open_proofs[suite]:
            self.lines.pop(suite, None)

    def take(self) -> list[str]:
        lines, self.lines = self.lines, {}
        return [f"{line}; other checks continue" for line in lines.values()]


class SuiteProgressTable:
    """A live display of the running checks and of the most recent failures and passes.

    Call `clear` before writing other output. `clock` returns seconds. Without a terminal, and unless `verbose`,
    passing checks are not listed.
    """

    def __init__(
        self, page: TextPage, total: int, *, verbose: bool = True, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self.page, self.total, self.clock = page, total, clock
        self.verbose = verbose
        self.start_time = clock()
        self.news = NewsFilter(clock)
        self.running: dict[str, tuple[float, Progress | str | None]] = {}
        self.passed: list[CheckOutcome] = []
        self.failed: list[CheckOutcome] = []
        self.live: Live | None = None
        self._start_live()

    def _start_live(self) -> None:
        page = self.page
        console = Console(file=page.stream, width=page.width, highlight=False, markup=False, emoji=False)  # type: ignore[arg-type]
        # With FORCE_COLOR set, Rich would treat a log file as a terminal.
        if page.stream.isatty() and not console.is_dumb_terminal:
            self.live = Live(
                console=console,
                get_renderable=self.table,
                refresh_per_second=REFRESHES_PER_SECOND,
                transient=True,
                redirect_stdout=False,
                redirect_stderr=False,
            )
            self.live.start()

    def on_progress(self, name: str, progress: Progress | str | None) -> None:
        """Record a check's progress, which is None when the check has just started."""
        start, _ = self.running.get(name, (self.clock(), None))
        is_false_lemma = isinstance(progress, EarlyCounterexample) and not progress.precedes_inference
        is_finding = is_false_lemma or isinstance(progress, ProofNotice)
        # A finding gets a line of its own, which the list of running checks must not repeat.
        self.running[name] = (start, None if is_finding else progress)
        if is_finding:
            with self.paused():
                self.page.line(printable(f"{name}: {progress}"), wraps=False)
                if isinstance(progress, EarlyCounterexample):
                    self.page.blank()
                    write_trace(self.page, progress.trace)
                    self.page.blank()

    @property
    def is_due(self) -> bool:
        """True if nothing has been shown for a long time."""
        return self.live is None and self.clock() - self.news.last_line_time > MAX_SILENT_SECONDS

    def write_activity(self, before: Callable[[], None] = lambda: None) -> None:
        """List the running checks if that is news, or if a sign of life is due. Call `before` ahead of the line."""
        stages = {name: status if isinstance(status, str) else "" for name, (_, status) in self.running.items()}
        if not self.news.admits(frozenset((name, topic_of(stage)) for name, stage in stages.items())):
            return
        before()
        running = [f"{name} ({stage})" if stage else name for name, stage in stages.items()]
        activity = f"running {', '.join(running)}" if running else "analyzing the results"
        self.page.line(printable(f"{self._heading()}: {activity}"), wraps=False)

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Hide the live display while other output is written."""
        was_live = self.live is not None
        self.clear()
        yield
        self.news.last_line_time = self.clock()
        if was_live:
            self._start_live()

    def on_finished(self, outcome: CheckOutcome, *, is_reported: bool = False) -> None:
        """Record a check's outcome. Without a live display, print a failure unless it `is_reported` elsewhere."""
        self.running.pop(outcome.check.label, None)
        (self.failed if outcome.problems else self.passed).append(outcome)
        if self.live is None and (self.verbose or (outcome.problems and not is_reported)):
            self.news.last_line_time = self.clock()
            summary = (
                f"{outcome_mark(outcome)} {outcome.check.label} ({outcome.label}, {format_duration(outcome.seconds)})"
            )
            self.page.line(f"{self._heading()}: {printable(summary)}", wraps=False)

    def clear(self) -> None:
        if self.live is not None:
            self.live.stop()
            self.live = None
            self.news.last_line_time = self.clock()

    def _heading(self) -> str:
        failures = f", {len(self.failed)} not as expected" if self.failed else ""
        return f"{len(self.passed) + len(self.failed)} of {pluralize(self.total, 'check')}{failures}"

    def table(self) -> Table:
        """Build the table for the current progress."""
        title = Text(f"{self._heading()}, {format_duration(self.clock() - self.start_time)}")
        table = Table(title=title, title_justify="left", title_style="bold", box=None, pad_edge=False, header_style=DIM)
        # Minimum widths keep the columns from jumping between refreshes.
        table.add_column("", width=1)
        table.add_column("time", justify="right", min_width=6)
        table.add_column("distinct", justify="right", min_width=10)
        table.add_column("rate", justify="right", min_width=9)
        table.add_column("depth", justify="right")
        table.add_column("verdict", min_width=8)
        table.add_column("check", no_wrap=True, overflow="ellipsis")
        for outcome in (*self.failed[-MAX_FAILED_ROWS:], *self.passed[-MAX_PASSED_ROWS:]):
            self._add_finished_row(table, outcome)
        for name, (start, progress) in list(self.running.items()):
            self._add_running_row(table, name, self.clock() - start, progress)
        return table

    @staticmethod
    def _add_finished_row(table: Table, outcome: CheckOutcome) -> None:
        counts = outcome.counts
        table.add_row(
            Text(outcome_mark(outcome), outcome_style(outcome)),
            format_duration(outcome.seconds),
            "" if counts is None else f"{counts.distinct:,}",
            "",
            "" if counts is None else f"{counts.depth:,}",
            Text(outcome.label),
            Text(printable(outcome.check.label)),
        )

    @staticmethod
    def _add_running_row(table: Table, name: str, seconds: float, progress: Progress | str | None) -> None:
        if isinstance(progress, str):
            name = f"{name}: {progress}"
            progress = None
        progress = progress and (progress.leader or progress)
        table.add_row(
            Text("·", DIM),
            format_duration(seconds),
            "" if progress is None else f"{progress.distinct:,}",
            "" if progress is None else f"{format_rate(progress.rate)}/s",
            "" if progress is None else f"{progress.depth:,}",
            Text("running", DIM),
            Text(printable(name)),
        )
