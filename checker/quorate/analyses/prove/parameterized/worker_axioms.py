"""Tracking of the queries whose encoding adds axioms in a worker process.

Validation samples every axiom that a query may have assumed, so the parent must build those of its workers again.
Encoding every obligation a second time is slow, and few of them add an axiom. A worker's axioms are those of the parent
and those that its earlier queries added, so it suffices to encode these queries, whether or not they were proved.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence

from quorate.analyses.prove.induction import SolverPool
from quorate.analyses.prove.queries import Query, QueryAnswer

type Obligation = tuple[int, int | None]
"""A goal, and the action after which it must hold. None stands for the initial states."""


class WorkerAxioms:
    """A record of the obligations that workers have encoded."""

    def __init__(self) -> None:
        self._encoded: set[Obligation] = set()
        self._adding_axioms: set[Obligation] = set()

    def record(self, query: Query, answer: QueryAnswer) -> None:
        # The parent encodes the formulas of all other kinds of queries anyway.
        if query.kind not in ("first", "step"):
            return
        obligation = query.goal, query.action if query.kind == "step" else None
        if answer.adds_axioms:
            self._adding_axioms.add(obligation)
        # Any other answer may precede the encoding of some part of the step.
        if answer.status == "yes" and not answer.is_implication:
            self._encoded.add(obligation)

    def goals_to_encode(self, goals: Iterable[int], action: int | None) -> list[int]:
        """Return the goals to encode after `action`, so that no axiom is missing for the obligations of `goals`."""
        unknown = {goal for goal in goals if (goal, action) not in self._encoded}
        adding = {goal for goal, other in self._adding_axioms if other == action}
        return sorted(unknown | adding)


class AxiomTrackingPool:
    """A `SolverPool` that records each answer of `pool` in `axioms`."""

    def __init__(self, pool: SolverPool, axioms: WorkerAxioms) -> None:
        self._pool = pool
        self._axioms = axioms

    def answers(self, queries: Sequence[Query], stopped: Callable[[], bool]) -> Iterator[tuple[Query, QueryAnswer]]:
        for query, answer in self._pool.answers(queries, stopped):
            self._axioms.record(query, answer)
            yield query, answer
