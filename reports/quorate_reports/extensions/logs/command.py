"""The `check-log` command, which checks that a program's log is a behavior of its model."""

import json
import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import Exit, UsageError, join_names
from quorate.data.nouns import pluralize
from quorate.data.quantities import parse_seconds
from quorate_reports.cli.options import (
    TextOrJson,
    argument,
    is_json,
    max_time_option,
    option,
    quiet_option,
    report_format,
    shell_command,
    variadic_argument,
)
from quorate_reports.extensions.logs.log_summary import log_summary_data, write_log_summary
from quorate_reports.extensions.logs.progress import LogProgress
from quorate_reports.extensions.logs.rejection import rejection_data, write_rejection
from quorate_reports.text.console import DIM, GOOD, WARN, TextPage
from quorate_reports.text.values import printable
from quorate_reports.text.wording import format_duration

if TYPE_CHECKING:
    from quorate.extensions.conformance.adapter import Adapter
    from quorate.extensions.conformance.event import Event
    from quorate.extensions.logs.log_check import LogResult, UndecidedLog
    from quorate.extensions.logs.trace_validation import ConformingLog, LogVerdict


@dataclass(frozen=True)
class CheckLogOptions:
    """Check whether a program's log is a behavior of the model; if not, show the first line that the model rejects.

    Exit code: 0 the log conforms, 12 it does not, 20 inconclusive, 2 the log cannot be read or is not in time order,
    150 the adapter or its model does not load, 151 a line uses actions, variables or values that the model does not
    have, 255 internal error.
    """

    adapter: str = argument(
        "ADAPTER", "The adapter that maps the log to a model: FILE.py, FILE.py:NAME or pkg.mod:NAME."
    )
    log: Path = argument("LOG", "The log file, which may be .gz, or - for standard input.", type=Path)
    more_logs: tuple[str, ...] = variadic_argument("MORE", "Further log files; all are merged by timestamp.")
    clock_skew: str | None = option(
        "--clock-skew",
        "Allow events of different files in either order if they are at most TIME apart (0, 50ms).  [default: 10ms]",
        metavar="TIME",
    )
    from_the_middle: bool = option(
        "--from-the-middle", "Allow the log to start in any reachable state of the model.", default=False
    )
    follow: bool = option("--follow", "Keep reading new lines until a violation or Ctrl-C.", default=False)
    max_time: str | None = max_time_option("Stop with an inconclusive verdict after TIME (90, 90s, 5m, 1h).")
    explain: bool = option(
        "--explain", "On a violation, infer the unlogged steps that would explain it.", default=False
    )
    format: TextOrJson = report_format()
    quiet: bool = quiet_option()

    @property
    def is_json(self) -> bool:
        return is_json(self.format)


class CheckLogCommand:
    """One run of `check-log`. The report goes to `page`, notes to `errors`; `reproduce` is the command to rerun it."""

    def __init__(
        self,
        options: CheckLogOptions,
        adapter: type[Adapter],
        reproduce: str,
        page: TextPage,
        errors: TextPage,
        interrupted: Callable[[], bool] | None = None,
    ) -> None:
        from quorate.extensions.logs.log_check import LogCheck
        from quorate.extensions.logs.step_statistics import LogStatsCollector
        from quorate.extensions.logs.timestamps import DEFAULT_CLOCK_SKEW

        self.options, self.reproduce, self.page, self.errors = options, reproduce, page, errors
        self.check = LogCheck(
            adapter,
            [options.log, *map(Path, options.more_logs)],
            DEFAULT_CLOCK_SKEW if options.clock_skew is None else _parse_skew(options.clock_skew),
            interrupted or (lambda: False),
            from_the_middle=options.from_the_middle,
            follow=options.follow,
            max_time=None if options.max_time is None else parse_seconds(options.max_time, "--max-time"),
        )
        self.model, self.mapper, self.stats = self.check.model, self.check.mapper, LogStatsCollector()
        self._state_count = 0

    def run(self) -> int:
        """Validate the log, write the report, and return the exit code."""
        from quorate.extensions.conformance.event import ConformanceFailure
        from quorate.extensions.logs.log_check import UndecidedLog

        verdict = self._run_check()
        result = self.check.result(verdict)
        self._write_notes()
        if self.options.is_json:
            data = {**self._report_data(verdict), "reproduce": self.reproduce}
            self.page.verbatim(json.dumps(data, indent=2, ensure_ascii=False))
            return int(result.exit_code)
        if isinstance(verdict, UndecidedLog):
            self._write_limit(verdict)
        else:
            if result.exit_code == Exit.INCONCLUSIVE:
                self._write_doubt(result, verdict)
            if isinstance(verdict, ConformanceFailure):
                write_rejection(self.page, self.check, verdict, self._ids_by_node(verdict))
            elif result:
                self._write_success(verdict)
            self._write_slicing_caveat(verdict)
        write_log_summary(self.page, self.check, conforms=bool(result))
        self.page.verbatim(f"reproduce: {self.reproduce}")
        return int(result.exit_code)

    def _run_check(self) -> LogVerdict | UndecidedLog:
        progress = LogProgress(self.check, self.errors)
        if not self.options.quiet:
            self.check.watch.on_tick = progress

        def on_event(event: Event, state_count: int) -> None:
            self.stats.record(event)
            self._state_count = state_count

        try:
            return self.check.run(explain=self.options.explain, on_event=on_event)
        finally:
            progress.status.clear()

    def _write_notes(self) -> None:
        if self.check.is_cut_short:
            text = "the check was stopped before it had explained the violation and verified the log's time order"
            self.errors.line(("note: ", WARN), text)

    def _write_limit(self, verdict: UndecidedLog) -> None:
        self.page.line(("inconclusive: ", WARN), printable(verdict.reason))
        self.page.line(f"no violation was found in {pluralize(verdict.event_count, 'event')}")
        advice = [verdict.hint] if verdict.hint else []
        if self.check.watch.has_timed_out:
            advice.append("raise --max-time")
            if len(self.check.readers) > 1 and self.check.merged is None and self.check.clock_skew:
                advice.append("lower --clock-skew if the clocks allow it")
        for text in advice:
            self.page.line(("hint: ", DIM), text)

    def _write_doubt(self, result: LogResult, verdict: LogVerdict) -> None:
        from quorate.extensions.logs.trace_validation import ConformingLog

        self.page.line(("inconclusive: ", WARN), printable(str(result.reason)))
        if isinstance(verdict, ConformingLog):
            self.page.line(f"the other lines are a behavior of the model: {pluralize(verdict.event_count, 'event')}")
        merged = self.check.merged
        if merged is not None and merged.gave_up:
            self.page.line(("hint: ", DIM), "lower --clock-skew if the clocks allow it, or check a shorter log")
        else:
            self.page.line(("hint: ", DIM), "repair or remove the line, or make observe translate it or return None")

    def _report_data(self, verdict: LogVerdict | UndecidedLog) -> dict[str, Any]:
        from quorate.extensions.logs.log_check import UndecidedLog
        from quorate.extensions.logs.trace_validation import ConformingLog

        result = self.check.result(verdict)
        if isinstance(verdict, UndecidedLog):
            body = self._limit_data(verdict)
        elif isinstance(verdict, ConformingLog):
            body = self._success_data(verdict)
        else:
            body = rejection_data(self.check, verdict)
        doubt = result.reason if result.exit_code == Exit.INCONCLUSIVE else None
        model = type(self.model).__name__
        head = {"model": model, "log": str(self.options.log), "conforms": bool(result), "inconclusive": doubt}
        return {
            **head,
            **body,
            **log_summary_data(self.check),
            "names": self._ids_by_node(verdict),
            "seen": {name: {"count": s.count, "seconds": s.median} for name, s in self.stats.by_action.items()},
        }

    def _ids_by_node(self, verdict: LogVerdict | UndecidedLog) -> dict[str, str]:
        mapper, node = self.mapper, getattr(verdict, "node_id", None)
        return mapper.ids_by_node | ({} if mapper.per is None or node is None else {mapper.per.label(0): node})

    @staticmethod
    def _success_data(verdict: ConformingLog) -> dict[str, Any]:
        return {
            "events": verdict.event_count,
            "possible": verdict.final_states,
            "most_possible": verdict.peak_states,
            "never": list(verdict.unused_actions),
            "nodes": verdict.node_count,
        }

    def _limit_data(self, verdict: UndecidedLog) -> dict[str, Any]:
        return {
            "events": verdict.event_count,
            "file": verdict.file,
            "line": verdict.line,
            "possible": self._state_count,
            "steps_to_report": list(verdict.steps_to_report),
        }

    def _write_success(self, verdict: ConformingLog) -> None:
        self.page.line(("the log is a behavior of the model", GOOD), f": {pluralize(verdict.event_count, 'event')}")
        if verdict.has_backtracked:
            self.page.line("the log does not determine the state: too many states are possible to count them")
        elif verdict.peak_states > 1:
            counts = f"up to {verdict.peak_states:,} states are possible, {verdict.final_states:,} at the end"
            self.page.line(f"the log does not determine the state: {counts}")
        for name, s in self.stats.by_action.items():
            timing = "" if s.median is None else f", median {format_duration(s.median)}"
            self.page.line(printable(f"{name}: {s.count:,}{timing}"), indent=4)
        if verdict.unused_actions:
            self.page.line(("actions that never occur in the log: ", DIM), ", ".join(verdict.unused_actions))

    def _write_slicing_caveat(self, verdict: LogVerdict) -> None:
        """Report that each node was checked separately, and which shared variables were therefore not checked."""
        from quorate.extensions.logs.trace_slicing import shared_variables
        from quorate.extensions.logs.trace_validation import ConformingLog

        if self.mapper.per is not None:
            kind = self.mapper.per.describe()
            total = f" ({verdict.node_count:,} in total)" if isinstance(verdict, ConformingLog) else ""
            self.page.line(f"each {kind} was checked separately{total}")
            shared = shared_variables(self.model, self.mapper.per)
            if shared:
                self.page.line((f"not checked: interference between {kind} nodes through {join_names(shared)}", WARN))


def _parse_skew(text: str) -> float:
    """Parse a duration that, unlike a time limit, may be zero or given in milliseconds or microseconds."""
    match = re.fullmatch(r"(\d+\.?\d*|\.\d+) ?(us|ms|s|m|)", text.strip())
    if match is None:
        raise UsageError(f"--clock-skew cannot be {text}", hint="give a duration such as 0, 500us, 50ms or 2s")
    return float(match[1]) * {"us": 1e-6, "ms": 1e-3, "m": 60}.get(match[2], 1)


def run(options: CheckLogOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    from quorate.extensions.conformance.adapter import find_adapter

    adapter, reproduce = find_adapter(options.adapter), shell_command("check-log", options)
    return CheckLogCommand(options, adapter, reproduce, page, errors, interrupted).run()
