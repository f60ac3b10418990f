"""The states of a trace as they are to be shown: all or some variables, and what was asked for beside them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from itertools import accumulate

from quorate.data.trace import Data, Trace
from quorate_reports.text.values import Change, changes

TIME = "time"
"""What the number of ticks is called."""


@dataclass(frozen=True)
class View:
    """The states of a trace as they are to be shown, one for each step.

    `full` shows all of a state at every step, and not only what changed. Values in `always` are shown at every step:
    those of expressions. `clock` has the time in each state, if the trace has any; it says what every timer does.
    """

    states: tuple[Mapping[str, Data], ...]
    full: bool = False
    always: frozenset[str] = frozenset()
    clock: tuple[int, ...] = ()

    @classmethod
    def whole(cls, trace: Trace) -> View:
        """A view of all there is."""
        return cls(tuple(map(trace.shown, range(len(trace.steps)))), clock=clock_of(trace))

    def changes(self, number: int) -> tuple[Change, ...]:
        """What the step to a state changes, of what is shown and not there always.

        Where time passes that is the time, and which timers are due.
        """
        found = changes(self.states[number - 1], self.states[number])
        if self.clock and self.clock[number] > self.clock[number - 1]:
            before, now = map(str, self.clock[number - 1 : number + 1])
            return (Change(TIME, TIME, before, now), *(change for change in found if change.new == "0"))
        return tuple(change for change in found if change.variable not in self.always)

    def of(self, trace: Trace) -> Trace:
        """The trace with these states."""
        steps = zip(trace.steps, self.states, strict=True)
        return replace(trace, steps=tuple(replace(step, state=state) for step, state in steps))


def clock_of(trace: Trace) -> tuple[int, ...]:
    """How many ticks have passed in each state of a trace; nothing if none does, or a variable is called so."""
    ticks = [int(step.is_tick) for step in trace.steps]
    return tuple(accumulate(ticks)) if any(ticks) and TIME not in trace.steps[0].state else ()
