"""A limit on the work of the analysis, in z3's resource units, so that results do not depend on the machine's speed."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import z3

from quorate.host.deadline import Deadline
from quorate.smt.terms import BoolTerm, to_z3_bool

EVALUATION_COST = 100
"""The charge for encoding one IR expression, which takes about as long as this many resource units."""
QUERY_COST = 2_000
"""The charge for the overhead of one query."""


class NoAnswerError(Exception):
    """z3 answered "unknown", or the budget is used up."""


class SolverBudget:
    """A source of z3 solvers whose queries, and the encoding of their formulas, share a budget."""

    def __init__(self, units: int, deadline: Deadline) -> None:
        self.remaining, self._deadline = units, deadline
        self._floor = 0

    @contextmanager
    def share(self, units: int) -> Iterator[None]:
        """Allow the block to spend at most `units`, and charge it for encoding expressions."""
        self._floor = max(0, self.remaining - units)
        try:
            # The encoder polls the active deadline once per expression.
            with Deadline(interrupted=lambda: self._spend(EVALUATION_COST)).activate():
                yield
        finally:
            self._floor = 0

    def _spend(self, units: int) -> bool:
        self._deadline.check()
        self.remaining -= units
        if self.remaining <= self._floor:
            raise NoAnswerError
        return False

    @staticmethod
    def solver(*facts: BoolTerm) -> Any:
        solver = z3.SolverFor("QF_BV")
        solver.add(*map(to_z3_bool, facts))
        return solver

    def is_satisfiable(self, solver: Any, *assumptions: Any) -> bool:
        """Decide a query. Raise NoAnswerError if z3 does not, and whatever the deadline raises."""
        self._spend(QUERY_COST)
        solver.set("rlimit", self.remaining - self._floor)
        before = _resource_count(solver)
        status = solver.check(*assumptions)
        self.remaining -= (_resource_count(solver) - before) % 2**32  # z3 reports the count modulo 2**32
        if status == z3.unknown:
            if solver.reason_unknown() == "interrupted from keyboard":
                signal.raise_signal(signal.SIGINT)  # z3 swallowed the signal
            self._deadline.check()
            raise NoAnswerError
        return bool(status == z3.sat)


def _resource_count(solver: Any) -> int:
    """Return the resource units that all solvers of the process have used."""
    try:
        return int(solver.statistics().get_key_value("rlimit count"))
    except z3.Z3Exception:  # z3 omits a count of zero
        return 0
