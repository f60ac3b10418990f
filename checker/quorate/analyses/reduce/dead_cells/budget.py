"""A limit on the work of the analysis, in z3's resource units, so that results do not depend on the machine's speed."""

import math
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import z3

from quorate.host.deadline import Deadline
from quorate.smt.contexts import new_z3_context
from quorate.smt.solving import check_sat
from quorate.smt.terms import BoolTerm, and_, to_z3_bool

EVALUATION_COST = 100
"""The charge for encoding one IR expression, which takes about as long as this many resource units."""
QUERY_COST = 2_000
"""The charge for the overhead of one query."""


class NoAnswerError(Exception):
    """z3 answered "unknown", or the budget is used up."""


class TurnOver(Exception):  # noqa: N818 - a control-flow signal, not an error
    """A signal that the analysis has used the units of its current turn, and can continue in another."""


class SolverBudget:
    """The resource units that remain for z3's queries and for the encoding of their formulas.

    The queries run in a `context` of their own, because z3's heuristics depend on the terms that a context has seen.
    """

    def __init__(self, units: int, deadline: Deadline) -> None:
        self.remaining = units
        self.deadline = deadline
        self.context = new_z3_context()
        self._floor = 0
        self.turn = math.inf
        """The units that remain of the current turn."""

    @property
    def available(self) -> int:
        """The units that remain of the current share."""
        return self.remaining - self._floor

    @contextmanager
    def share(self, units: int) -> Iterator[None]:
        """Allow the block to spend at most `units`, and charge it for encoding expressions."""
        self._floor = max(0, self.remaining - units)
        try:
            # The encoder polls the active deadline once per expression.
            with Deadline(interrupted=self._charge_evaluation).activate():
                yield
        finally:
            self._floor = 0

    def spend(self, units: int) -> None:
        """Raise NoAnswerError if the charge uses up the current share, TurnOver if it ends the turn, and whatever
        the deadline raises."""
        self.deadline.check()
        self.remaining -= units
        self.turn -= units
        if self.available <= 0:
            raise NoAnswerError
        if self.turn <= 0:
            raise TurnOver

    def _charge_evaluation(self) -> bool:
        self.spend(EVALUATION_COST)
        return False


class BudgetedSolver:
    """An incremental z3 solver whose queries are charged to a budget."""

    def __init__(self, budget: SolverBudget, *facts: BoolTerm) -> None:
        self._budget, self._solver = budget, z3.SolverFor("QF_BV", ctx=budget.context)
        self.add(*facts)

    def add(self, *facts: BoolTerm) -> None:
        self._solver.add(self._translate(and_(*facts)))

    def is_satisfiable(self, *assumptions: BoolTerm) -> bool:
        """Decide a query. Raise NoAnswerError if z3 does not, and whatever the deadline raises."""
        self._budget.spend(QUERY_COST)
        self._solver.set("rlimit", math.ceil(min(self._budget.available, self._budget.turn)))
        before = self._resource_count()
        status = check_sat(self._solver, self._budget.deadline, *map(self._translate, assumptions))
        self._budget.spend(self._resource_count() - before)
        if status == z3.unknown:
            raise NoAnswerError
        return bool(status == z3.sat)

    def value(self, word: Any) -> int:
        """Return the unsigned value of a bit-vector in the last solution."""
        return int(self._solver.model().eval(self._translate(word), model_completion=True).as_long())

    def _translate(self, term: Any) -> Any:
        return to_z3_bool(term).translate(self._budget.context)

    def _resource_count(self) -> int:
        """Return the resource units that all solvers of the context have used."""
        try:
            return int(self._solver.statistics().get_key_value("rlimit count"))
        except z3.Z3Exception:  # z3 omits a count of zero
            return 0
