"""A limit on the recheck's work that does not depend on the machine."""

import time
from collections.abc import Iterator
from typing import Any

from quorate.execution.plain_python import PlainInterpreter
from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.language.actions import Action
from quorate.language.declarations import Declaration
from quorate.language.model import Model
from quorate.language.objects.step import ObjectStep
from quorate.language.state import State

CALL_COST = 3
"""The cost of starting an action or a property. Reading a variable costs 1."""
VALUES_PER_UNIT = 2
POLL_INTERVAL = 1_000
MAX_SECONDS_PER_UNIT = 30e-6
"""A backstop in CPU time, far above the usual cost, for long loops that read no variable."""


class OutOfWork(BaseException):
    """The end of a recheck. It is not an `Exception`, which the interpreter would report as a failing step."""


class RecheckBudget:
    """The units of work that remain."""

    def __init__(self, units: int, deadline: Deadline) -> None:
        self.total = units
        self.remaining = units
        self.deadline = deadline
        self.is_cut_short = False
        self._next_poll = units
        self._cpu_limit = time.process_time() + units * MAX_SECONDS_PER_UNIT
        self._has_overrun = False

    def start_call(self) -> None:
        self.spend(CALL_COST)
        if time.process_time() <= self._cpu_limit:
            return
        if self._has_overrun:
            raise OutOfWork
        # In a large process, one pause of the garbage collector can take all the time.
        self._has_overrun = True
        self._cpu_limit = time.process_time() + self.remaining * MAX_SECONDS_PER_UNIT

    def spend(self, units: int) -> None:
        """Raise OutOfWork if the budget is used up, the time is over or the user interrupts."""
        self.remaining -= units
        if self.remaining >= self._next_poll:
            return
        self._next_poll = max(0, self.remaining - POLL_INTERVAL)
        self.require(0)
        try:
            self.deadline.check()
        except DeadlineExceeded, KeyboardInterrupt:
            self.is_cut_short = True
            raise OutOfWork from None

    def reduce_to(self, units: int) -> None:
        self.remaining = min(self.remaining, units)
        self._next_poll = min(self._next_poll, self.remaining)

    def require(self, units: float) -> None:
        """Raise OutOfWork unless this many units remain."""
        if units > self.remaining:
            raise OutOfWork


class MeteredInterpreter(PlainInterpreter):
    """An interpreter on plain objects that charges its work to a budget."""

    def __init__(self, model: Model, budget: RecheckBudget) -> None:
        super().__init__(model)
        self.budget = budget

    def new_step(self, view: Any) -> ObjectStep:
        self.budget.start_call()
        return _MeteredStep(view, is_lazy=False)

    def declared_choices(self, action: Action, state: State) -> Iterator[tuple[dict[str, Any], State]]:
        # The interpreter lists all values of an argument before it tries the first.
        for name, kind in action.arguments.items():
            if name not in action.contents:
                self.budget.spend(kind.cardinality // VALUES_PER_UNIT)
        return super().declared_choices(action, state)


class _MeteredStep(ObjectStep):
    def read(self, view: Any, declared: Declaration) -> Any:
        self._base.budget.spend(1)
        return super().read(view, declared)
