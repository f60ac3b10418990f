"""Formatting of a monitored program's steps for the message of a failing test."""

from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.extensions.conformance.reasons import describe_rejection

MAX_FULL_TRACE_STEPS = 200
"""Longer runs are shown only by their last steps."""
MAX_RECENT_STEPS = 20
"""The number of steps listed when a run is too long or the program raises an exception."""


def recent_steps(monitor: RuntimeMonitor) -> list[str]:
    """Return one line for each of the program's most recent steps."""
    steps = monitor.trace(MAX_RECENT_STEPS)[1:][-MAX_RECENT_STEPS:]
    omitted = [f"   … {monitor.event_count - len(steps):,} more"] if monitor.event_count > len(steps) else []
    # Strip the step numbers, which count from the first step shown instead of from the start of the run.
    return [*omitted, *(f"   {repr(step).partition('  ')[2]}" for step in steps)]


def format_failing_run(monitor: RuntimeMonitor) -> str:
    """Format the run that ends in the forbidden step, or only its last steps if it is long."""
    assert monitor.failure is not None
    ids = f"\n\n{monitor.ids}" if str(monitor.ids) else ""
    if monitor.event_count <= MAX_FULL_TRACE_STEPS:
        return f"{monitor.trace()}{ids}"
    event = monitor.failure.event
    arguments = ", ".join(map(str, event.arguments.values()))
    action = event.action or "the observed state"
    last = f"   {action}({arguments})  forbidden: {describe_rejection(monitor.failure.reason)}"
    headline = f"✗ {action} is forbidden after {monitor.event_count:,} steps"
    return "\n".join([headline, "", *recent_steps(monitor), last]) + ids
