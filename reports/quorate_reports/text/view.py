"""The displayed projection of a trace's states: selected variables and user-supplied expressions."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from itertools import accumulate

from quorate.data.trace import Data, Trace
from quorate_reports.text.values import Change, diff_states

TIME_VAR = "time"
"""The name of the pseudo-variable that counts clock ticks."""


@dataclass(frozen=True)
class StateView:
    """The states of a trace as they are displayed, one per step.

    If `full` is set, every step shows the complete state instead of its changes. `pinned` names the expressions that
    are shown at every step. `clock` is the time in each state, if any passes; it replaces the timers' countdowns.
    `only` names the variables that the user selected, if any.
    """

    states: tuple[Mapping[str, Data], ...]
    full: bool = False
    pinned: frozenset[str] = frozenset()
    clock: tuple[int, ...] = ()
    only: tuple[str, ...] = ()

    @classmethod
    def default(cls, trace: Trace) -> StateView:
        """Return the view of all displayable variables of a trace."""
        return cls(tuple(map(trace.shown, range(len(trace.steps)))), clock=elapsed_ticks(trace))

    def changes_at(self, number: int) -> tuple[Change, ...]:
        """Return step `number`'s changes to unpinned variables or, for a clock tick, the time and expired timers."""
        changes = diff_states(self.states[number - 1], self.states[number])
        if self.clock and self.clock[number] > self.clock[number - 1]:
            before, now = map(str, self.clock[number - 1 : number + 1])
            return (Change(TIME_VAR, TIME_VAR, before, now), *(change for change in changes if change.new == "0"))
        return tuple(change for change in changes if change.variable not in self.pinned)

    def apply_to(self, trace: Trace) -> Trace:
        """Return a copy of `trace` whose states are replaced by the states of this view."""
        steps = zip(trace.steps, self.states, strict=True)
        return replace(trace, steps=tuple(replace(step, state=state) for step, state in steps))


def elapsed_ticks(trace: Trace) -> tuple[int, ...]:
    """Return the tick count in each state, or () if no time passes or the model has a variable named `time`."""
    ticks = [int(step.is_tick) for step in trace.steps]
    return tuple(accumulate(ticks)) if any(ticks) and TIME_VAR not in trace.steps[0].state else ()
