"""The `check-log` command, which checks that a program's log is a behavior of its model."""

from __future__ import annotations

import json
import re
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import Exit, UsageError, join_names
from quorate.data.reasons.conformance import describe_rejection
from quorate.host.files import portable_path
from quorate.language.state import value_to_data
from quorate_reports.cli.options import (
    TextOrJson,
    argument,
    is_json,
    option,
    quiet_option,
    report_format,
    shell_command,
    variadic_argument,
)
from quorate_reports.cli.progress import LIVE_INTERVAL, PLAIN_INTERVAL, StatusLine
from quorate_reports.commands.conformance.log_summary import log_summary_data, write_log_summary
from quorate_reports.text.console import BAD, DIM, GOOD, WARN, TextPage
from quorate_reports.text.values import format_call, format_value, printable, variable_lines
from quorate_reports.text.wording import format_duration, pluralize

if TYPE_CHECKING:
    from quorate.analyses.conformance.adapter import Adapter
    from quorate.analyses.conformance.event import ConformanceFailure, Event
    from quorate.analyses.conformance.inferred_steps import LogExplanation
    from quorate.analyses.conformance.logs.log_check import LogResult
    from quorate.analyses.conformance.logs.trace_validation import ConformingLog, LogVerdict
    from quorate.language.state import Transition

MAX_LINE_CHARS = 200
"""Longer log lines are truncated in the report."""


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
        from quorate.analyses.conformance.logs.log_check import LogCheck
        from quorate.analyses.conformance.logs.step_statistics import LogStatsCollector
        from quorate.analyses.conformance.logs.timestamps import DEFAULT_CLOCK_SKEW

        self.options, self.reproduce, self.page, self.errors = options, reproduce, page, errors
        self.check = LogCheck(
            adapter,
            [options.log, *map(Path, options.more_logs)],
            DEFAULT_CLOCK_SKEW if options.clock_skew is None else _parse_skew(options.clock_skew),
            interrupted or (lambda: False),
            from_the_middle=options.from_the_middle,
            follow=options.follow,
        )
        self.model, self.mapper, self.stats = self.check.model, self.check.mapper, LogStatsCollector()

    def run(self) -> int:
        """Validate the log, write the report, and return the exit code."""
        from quorate.analyses.conformance.logs.trace_validation import ConformingLog

        options = self.options
        live_line = StatusLine(sys.stderr, width=self.errors.width)
        progress = None if options.quiet else LogProgress(live_line)

        def on_event(event: Event, state_count: int) -> None:
            self.stats.record(event)
            self.on_event_accepted(state_count)
            if progress is not None:
                progress(event)

        try:
            verdict = self.check.run(explain=options.explain, on_event=on_event)
        finally:
            live_line.clear()
        result = self.check.result(verdict)
        for file in self.check.files:
            if file.fallback_line is not None:
                name = file.path if options.more_logs else "the log"
                text = f"line {file.fallback_line} of {name} is not UTF-8 and was read as Windows-1252"
                self.errors.line(("note: ", WARN), text)
        if options.is_json:
            data = {**self.to_data(type(self.model).__name__, verdict), "reproduce": self.reproduce}
            self.page.verbatim(json.dumps(data, indent=2, ensure_ascii=False))
            return int(result.exit_code)
        if result.exit_code == Exit.INCONCLUSIVE:
            self._write_doubt(result, verdict)
        if not isinstance(verdict, ConformingLog):
            self._write_failure(verdict)
        elif result:
            self._write_success(verdict)
        self._write_slicing_caveat(verdict)
        write_log_summary(self.page, self.check, conforms=bool(result))
        self.page.verbatim(f"reproduce: {self.reproduce}")
        return int(result.exit_code)

    def _write_doubt(self, result: LogResult, verdict: LogVerdict) -> None:
        from quorate.analyses.conformance.logs.trace_validation import ConformingLog

        self.page.line(("inconclusive: ", WARN), printable(str(result.reason)))
        if isinstance(verdict, ConformingLog):
            self.page.line(f"the other lines are a behavior of the model: {pluralize(verdict.event_count, 'event')}")
        merged = self.check.merged
        if merged is not None and merged.gave_up:
            self.page.line(("hint: ", DIM), "lower --clock-skew if the clocks allow it, or check a shorter log")
        else:
            self.page.line(("hint: ", DIM), "repair or remove the line, or make observe translate it or return None")

    def on_event_accepted(self, state_count: int) -> None:
        """Let a subclass record the number of possible states after each accepted event."""

    def to_data(self, model: str, verdict: LogVerdict) -> dict[str, Any]:
        """Return the JSON report for a verdict; `model` is the model's name."""
        from quorate.analyses.conformance.logs.trace_validation import ConformingLog

        result = self.check.result(verdict)
        body = self._success_data(verdict) if isinstance(verdict, ConformingLog) else self._failure_data(verdict)
        doubt = result.reason if result.exit_code == Exit.INCONCLUSIVE else None
        head = {"model": model, "log": str(self.options.log), "conforms": bool(result), "inconclusive": doubt}
        return {
            **head,
            **body,
            **log_summary_data(self.check),
            "names": self._ids_by_node(verdict),
            "seen": {name: {"count": s.count, "seconds": s.median} for name, s in self.stats.by_action.items()},
        }

    def _ids_by_node(self, verdict: LogVerdict) -> dict[str, str]:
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

    def _failure_data(self, verdict: ConformanceFailure) -> dict[str, Any]:
        step = verdict.closest
        return {
            "events": verdict.event_count,
            "file": self.check.reader_of(verdict.event.line).name,
            "line": verdict.event.line,
            "event": verdict.event.text,
            "action": verdict.event.action,
            "possible": verdict.state_count,
            "states": [dict(state) for state in verdict.samples],
            "enabled": list(verdict.enabled),
            "nearest": None if step is None else str(step),
            "blocked": None if step is None or step.blocked is None else step.blocked.line(),
            "place": None if step is None or step.span is None else f"{portable_path(step.span.path)}:{step.span.line}",
            "unlike": list(verdict.mismatched),
            "own": verdict.node_id,
            "story": None if verdict.explanation is None else _explanation_to_data(verdict.explanation),
        }

    def _write_success(self, verdict: ConformingLog) -> None:
        self.page.line(("the log is a behavior of the model", GOOD), f": {pluralize(verdict.event_count, 'event')}")
        if verdict.has_backtracked:
            self.page.line("many steps overlap: at least one order of them fits the model")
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
        from quorate.analyses.conformance.logs.trace_slicing import shared_variables
        from quorate.analyses.conformance.logs.trace_validation import ConformingLog

        if self.mapper.per is not None:
            kind = self.mapper.per.describe()
            total = f" ({verdict.node_count:,} in total)" if isinstance(verdict, ConformingLog) else ""
            self.page.line(f"each {kind} was checked separately{total}")
            shared = shared_variables(self.model, self.mapper.per)
            if shared:
                self.page.line((f"not checked: interference between {kind} nodes through {join_names(shared)}", WARN))

    def _write_failure(self, verdict: ConformanceFailure) -> None:
        page, event, node = self.page, verdict.event, verdict.node_id
        unit = self.check.reader_of(event.line).unit
        after = f", after {pluralize(verdict.event_count, 'event')}"
        page.line(
            (f"{unit} {event.line} is not a step of the model", BAD), after if node is None else f" for {node}{after}"
        )
        page.verbatim(printable(event.text[:MAX_LINE_CHARS]), indent=4)
        self._write_closest_step(verdict)
        shown = f" ({len(verdict.samples)} shown)" if verdict.state_count > len(verdict.samples) else ""
        page.blank()
        page.line(f"{pluralize(verdict.state_count, 'possible state')} before this {unit}{shown}:")
        for state in verdict.samples:
            for name, value in state.items():
                for line in variable_lines(name, value, page.width - 4):
                    page.verbatim(line, indent=4)
            page.blank()
        label = "enabled steps: " if verdict.state_count == 1 else "enabled in the first state: "
        page.line((label, DIM), ", ".join(map(printable, verdict.enabled)) or "none")
        ids = self._ids_by_node(verdict)
        if ids:
            page.line(
                ("ids in the log: ", DIM), printable(", ".join(f"{node} is {name}" for node, name in ids.items()))
            )
        if verdict.explanation is not None:
            self._write_explanation(verdict.explanation, unit)
        if not verdict.event_count and not self.options.from_the_middle:
            page.line("if the log starts in the middle of a run, add --from-the-middle")
        page.blank()

    def _write_explanation(self, explanation: LogExplanation, unit: str) -> None:
        page = self.page
        page.blank()
        if explanation.unexplained_line is None:
            page.line(("The log conforms if these unlogged steps happened:", GOOD))
        else:
            lead_in = " These unlogged steps would explain the log up to there:" if explanation.steps else ""
            page.line((f"No unlogged steps explain {unit} {explanation.unexplained_line}.", BAD), lead_in)
        for item in explanation.steps:
            gap = f"between {unit}s {item.after} and {item.before}" if item.after else f"before {unit} {item.before}"
            page.line(printable(f"{gap}: {format_call(item.step.action, _step_args(item.step))}"), indent=4)

    def _write_closest_step(self, verdict: ConformanceFailure) -> None:
        page, step = self.page, verdict.closest
        if step is None and verdict.event.action is not None:
            page.line(f"{verdict.event.action} is not enabled: {describe_rejection(verdict.reason)}", indent=4)
        elif step is not None and step.blocked is not None:
            location = "" if step.span is None else f" ({Path(step.span.path).name}:{step.span.line})"
            page.line(printable(f"{step} is blocked: {step.blocked.line()}{location}"), indent=4)
        elif step is not None and step.fault is not None:
            page.line(printable(f"{step} fails: {step.fault.message}"), indent=4)
        elif step is not None and not verdict.mismatched:
            page.line(printable(f"{step} is rejected: {describe_rejection(verdict.reason)}"), indent=4)
        if verdict.mismatched:
            after = "" if step is None else f"after {step}, "
            state = dict(step.state.to_data()) if step is not None and step.state is not None else verdict.samples[0]
            page.line(printable(f"{after}the model and the log differ in {join_names(verdict.mismatched)}:"), indent=4)
            for name in verdict.mismatched:
                for line in variable_lines(name, state[name], page.width - 8):
                    page.verbatim(line, indent=8)
                page.verbatim(printable(f"the log has {format_value(verdict.event.state[name])}"), indent=8)


def _parse_skew(text: str) -> float:
    """Parse a duration that, unlike a time limit, may be zero or given in milliseconds or microseconds."""
    match = re.fullmatch(r"(\d+\.?\d*|\.\d+) ?(us|ms|s|m|)", text.strip())
    if match is None:
        raise UsageError(f"--clock-skew cannot be {text}", hint="give a duration such as 0, 500us, 50ms or 2s")
    return float(match[1]) * {"us": 1e-6, "ms": 1e-3, "m": 60}.get(match[2], 1)


def _step_args(step: Transition) -> dict[str, Any]:
    return {name: value_to_data(value) for name, value in step.arguments.items()}


def _explanation_to_data(explanation: LogExplanation) -> dict[str, Any]:
    steps = [
        {"action": item.step.action, "arguments": _step_args(item.step), "after": item.after, "before": item.before}
        for item in explanation.steps
    ]
    return {"steps": steps, "events": explanation.event_count, "ends": explanation.unexplained_line}


class LogProgress:
    """A rate-limited progress line that shows the current log line and the event count."""

    def __init__(self, line: StatusLine) -> None:
        self.line, self.interval = line, LIVE_INTERVAL if line.is_live else PLAIN_INTERVAL
        self.next_update, self.event_count = time.monotonic() + self.interval, 0

    def __call__(self, event: Event) -> None:
        self.event_count += 1
        if self.event_count % 256 == 0 and time.monotonic() >= self.next_update:
            self.next_update = time.monotonic() + self.interval
            self.line.show(f"line {event.line:,}: {pluralize(self.event_count, 'event')}")


def run(options: CheckLogOptions, page: TextPage, errors: TextPage, interrupted: Callable[[], bool] | None) -> int:
    from quorate.analyses.conformance.adapter import find_adapter

    adapter, reproduce = find_adapter(options.adapter), shell_command("check-log", options)
    return CheckLogCommand(options, adapter, reproduce, page, errors, interrupted).run()
