"""The report for a failing schedule: the steps taken, the perturbations, and the command that replays it."""

import re
from collections import Counter
from collections.abc import Collection, Sequence
from pathlib import Path

from quorate.data.errors import QuorateError, UsageError, join_names
from quorate.extensions.conformance.adapter import NotAsTheModel
from quorate.extensions.conformance.format_steps import MAX_FULL_TRACE_STEPS, format_failing_run, recent_steps
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.extensions.conformance.simulation.choice_sequence import Schedule
from quorate.extensions.conformance.simulation.preemption_pool import MAX_PREEMPTION_DELAY, Preemption
from quorate.extensions.conformance.simulation.pytest_context import REPLAY_VAR, RunningTest
from quorate.extensions.conformance.tracebacks import remove_harness_frames, skip_leading_harness_frames

EMPTY_SCHEDULE = "none"
"""The encoding of a schedule without perturbations."""
CHOICE = re.compile(r"(\d{1,6}):(\d{1,6})")
"""A delay or fault: the index of the choice point, and the choice."""
PREEMPTION = re.compile(r"t(\d+)@([\w.-]*:\d+\.\d+)x(\d+)(?:\+(0\.\d+))?")
"""A preemption, such as `t1@bank.py:9.2x3`: the thread, the location, the occurrence, and any unusual duration."""
MAX_INLINE = 3
"""Up to this many perturbations are described in one sentence; more become a list."""
MAX_LISTED = 10
"""The limit on the lines of that list."""


def parse_schedule(encoded: str) -> Schedule:
    """Decode the output of `format_schedule`. Raises UsageError if it is malformed."""
    choices, preemptions = dict[int, int](), list[Preemption]()
    for item in [] if encoded == EMPTY_SCHEDULE else encoded.split(","):
        if match := CHOICE.fullmatch(item):
            choices[int(match[1])] = int(match[2])
        elif match := PREEMPTION.fullmatch(item):
            seconds = float(match[4] or MAX_PREEMPTION_DELAY)
            preemptions.append(Preemption(int(match[1]), match[2], int(match[3]), seconds))
        else:
            hint = f"copy it from a failure report, or use {EMPTY_SCHEDULE} for a run without injected delays or faults"
            raise UsageError(f"{REPLAY_VAR}={encoded} is not a valid schedule", hint=hint)
    return Schedule([choices.get(index, 0) for index in range(max(choices, default=-1) + 1)], tuple(preemptions))


def format_schedule(schedule: Schedule) -> str:
    """Encode a schedule for the replay environment variable."""
    choices = [f"{index}:{choice}" for index, choice in enumerate(schedule.choices) if choice]
    preemptions = [
        f"t{thread}@{location}x{occurrence}" + ("" if seconds == MAX_PREEMPTION_DELAY else f"+{seconds:g}")
        for thread, location, occurrence, seconds in schedule.preemptions
    ]
    return ",".join([*choices, *preemptions]) or EMPTY_SCHEDULE


def describe_modules(modules: Collection[str]) -> str:
    """List module names, or their top-level packages if there are many."""
    if len(modules) <= MAX_LISTED:
        return ", ".join(sorted(modules))
    packages = Counter(module.partition(".")[0] for module in sorted(modules))
    return ", ".join(name if count == 1 else f"{name} ({count} modules)" for name, count in packages.items())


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
