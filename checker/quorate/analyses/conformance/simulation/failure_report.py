"""The report for a failing schedule: the steps taken, the perturbations, and the command that replays it."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from quorate.analyses.conformance.adapter import NotAsTheModel
from quorate.analyses.conformance.format_steps import MAX_FULL_TRACE_STEPS, format_failing_run, recent_steps
from quorate.analyses.conformance.monitor import RuntimeMonitor
from quorate.analyses.conformance.simulation.pytest_context import REPLAY_VAR, RunningTest
from quorate.analyses.conformance.tracebacks import remove_harness_frames, skip_leading_harness_frames
from quorate.data.errors import QuorateError, UsageError, join_names

EMPTY_SCHEDULE = "none"
"""The encoding of a schedule without perturbations."""
MAX_INLINE = 3
"""Up to this many perturbations are described in one sentence; more become a list."""
MAX_LISTED = 10
"""The limit on the lines of that list."""


def parse_schedule(encoded: str) -> list[int]:
    """Decode the output of `format_schedule`. Raises UsageError if it is malformed."""
    if encoded == EMPTY_SCHEDULE:
        return []
    if not re.fullmatch(r"\d{1,6}:\d{1,6}(,\d{1,6}:\d{1,6})*", encoded):
        hint = f"copy it from a failure report, or use {EMPTY_SCHEDULE} for a run without injected delays or faults"
        raise UsageError(f"{REPLAY_VAR}={encoded} is not a valid schedule", hint=hint)
    choices = {int(index): int(choice) for index, _, choice in (pair.partition(":") for pair in encoded.split(","))}
    return [choices.get(index, 0) for index in range(max(choices) + 1)]


def format_schedule(choices: Sequence[int]) -> str:
    """Encode the nonzero choices as `index:value` pairs for the replay environment variable."""
    return ",".join(f"{index}:{choice}" for index, choice in enumerate(choices) if choice) or EMPTY_SCHEDULE


def describe_trigger(perturbations: Sequence[str], origin: str) -> str:
    """Describe the perturbations that trigger a failure. `origin` identifies the run that found it."""
    if not perturbations:
        return f"It happens without injected delays or faults ({origin})."
    rows = [text if count == 1 else f"{text} ({count} times)" for text, count in Counter(perturbations).items()]
    if len(rows) <= MAX_INLINE:
        return f"It happens when {join_names(rows)} ({origin})."
    rest = [f"   … {len(rows) - MAX_LISTED + 1:,} more"] if len(rows) > MAX_LISTED else []
    listed = [f"   {text}" for text in rows[: MAX_LISTED - len(rest)]]
    return "\n".join([f"It happens with these delays and faults ({origin}):", *listed, *rest])


def annotate_failure(
    failure: BaseException, monitor: RuntimeMonitor | None, trigger: str, replay_command: str, test: RunningTest
) -> BaseException:
    """Return the exception for the test to raise, with the steps, the trigger and the replay command added."""
    if isinstance(failure, QuorateError):
        # A usage error does not depend on the schedule.
        return failure.with_traceback(remove_harness_frames(failure.__traceback__))
    lines = [trigger, f"reproduce: {replay_command}", *([] if monitor is None else [_save_diagram(monitor, test)])]
    if monitor is not None and isinstance(failure, NotAsTheModel):
        message = "\n".join([format_failing_run(monitor), "", *lines])
        return NotAsTheModel(message).with_traceback(remove_harness_frames(failure.__traceback__))
    steps = [] if monitor is None else recent_steps(monitor)
    history = ["Before that, the code took these steps:", *steps, ""] if steps else []
    failure.add_note("\n".join(["", *history, *lines]))
    return failure.with_traceback(skip_leading_harness_frames(failure.__traceback__))


def _save_diagram(monitor: RuntimeMonitor, test: RunningTest) -> str:
    """Save the trace as JSON and SVG, and return a report line with the path or the error."""
    path = Path("quorate-out") / test.file_stem
    try:
        path.parent.mkdir(exist_ok=True)
        trace = monitor.trace(MAX_FULL_TRACE_STEPS)
        for suffix in (".trace.json", ".svg"):
            trace.save(path.with_name(path.name + suffix))
    except OSError as error:
        return f"cannot save the diagram: {error.strerror or error}"
    return f"diagram: {path}.svg"
