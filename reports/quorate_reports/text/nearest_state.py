"""Wording for the difference between a counterexample to induction and the nearest reachable state."""

from quorate.data.trace import Trace
from quorate_reports.text.values import Change, diff_states

NEAREST_STATE = "differs from the nearest reachable state"


def unreachable_parts(trace: Trace) -> tuple[Change, ...]:
    """Return the changes from the nearest reachable state to the first state of a trace, if it records one."""
    return () if trace.nearest_state is None else diff_states(trace.nearest_state, trace.steps[0].state)


def describe_difference(change: Change) -> str:
    """Describe a change as a condition: `sent[s2] is 3, not 2`, or `votes[s1] also has s2`."""
    if change.old is None:
        return f"{change.path} also has {change.new}"
    if change.new is None:
        return f"{change.path} lacks {change.old}"
    return f"{change.path} is {change.new}, not {change.old}"
