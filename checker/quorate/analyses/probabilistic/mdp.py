"""A Markov decision process: in each state somebody makes a choice, and chance decides where it leads."""

from __future__ import annotations

import enum
from dataclasses import dataclass, replace
from functools import cached_property
from typing import TYPE_CHECKING, Any, TypeAlias

import numpy as np
from numpy.typing import NDArray

if TYPE_CHECKING:
    from scipy.sparse import csr_array

Floats: TypeAlias = NDArray[np.float64]
Ints: TypeAlias = NDArray[np.int64]
Subset: TypeAlias = NDArray[np.bool_]
"""Whether each state, or each choice, belongs to a set."""


class Schedule(enum.Enum):
    """Who decides among the choices of a state."""

    LEAST = "least"  # somebody who wants the answer to be small
    GREATEST = "greatest"  # somebody who wants it to be great
    UNIFORM = "uniform"  # chance too: each choice is as likely as its rate says


@dataclass(frozen=True)
class DecisionProcess:
    """The choices of all states, in the order of the states.

    Choice c belongs to state `owner[c]`, and leads to the states in row c of `weights` (whole numbers), each as likely
    as its part of the row's sum. `rates` are whole numbers too. A state without a choice is the end of a run.

    Choices of the same fairness group must not be put off for ever: where one of them is possible in every state from
    some moment on, or again and again if the group is strong, one is made again and again. `groups` has the group of
    each choice, 0 for none, and `strong` an entry for each group.
    """

    weights: csr_array
    owner: Ints
    rates: Ints
    groups: Ints
    strong: Subset

    @classmethod
    def of(
        cls,
        weights: Ints,
        targets: Ints,
        offsets: Ints,
        states: int,
        *,
        owner: Ints,
        rates: Ints,
        groups: Ints,
        strong: Subset,
    ) -> DecisionProcess:
        """The process whose choice c leads to `targets[offsets[c]:offsets[c + 1]]`, with the weights there."""
        from scipy.sparse import csr_array

        table = csr_array((weights, targets, offsets), (len(owner), states))
        table.sum_duplicates()
        return cls(table, owner, rates, groups, strong)

    @property
    def states(self) -> int:
        """The number of states."""
        return int(self.weights.shape[1])

    @cached_property
    def totals(self) -> Ints:
        """The sum of each row of the weights."""
        return _by_row(np.add, self.weights.data, self.weights.indptr)

    @cached_property
    def chances(self) -> csr_array:
        """How likely each choice leads to each state."""
        from scipy.sparse import csr_array

        sums = np.repeat(self.totals, np.diff(self.weights.indptr))
        return csr_array((self.weights.data / sums, self.weights.indices, self.weights.indptr), self.weights.shape)

    @cached_property
    def starts(self) -> Ints:
        """The first choice of each state that has one."""
        return np.flatnonzero(np.diff(self.owner, prepend=-1))

    @cached_property
    def shares(self) -> Floats:
        """How likely each choice is among those of its state, if chance decides."""
        sums = np.add.reduceat(self.rates, self.starts) if len(self.owner) else self.rates
        counts = np.diff(self.starts, append=len(self.owner))
        shares: Floats = self.rates / np.repeat(sums, counts)
        return shares

    def leading(self, goal: Subset, ends: Subset, followed: Subset, schedule: Schedule) -> Subset:
        """The states from which `followed` choices may lead to the goal, or to a choice that `ends` well."""
        found, every = goal, schedule is Schedule.LEAST
        while True:
            hits = ends | (followed & ((self.chances @ found.astype(float)) > 0))
            more = found.copy()
            if len(self.owner):
                met = (np.logical_and if every else np.logical_or).reduceat(hits, self.starts)
                more[self.owner[self.starts]] |= met
            if np.array_equal(more, found):
                return found
            found = more

    def surely(self, goal: Subset, schedule: Schedule) -> tuple[Subset, Subset]:
        """The states from which the goal is met for sure, and the choices that lead to no others."""
        none, before = np.zeros(len(self.owner), bool), ~goal[self.owner]
        if schedule is Schedule.LEAST:
            # somebody who wants to get there: leave out what may lose the way, until nothing does
            sure, safe = np.ones(self.states, bool), before
            while True:
                safe = before & _by_row(np.logical_and, sure[self.weights.indices], self.weights.indptr)
                found = self.leading(goal, none, safe, Schedule.GREATEST)
                if np.array_equal(found, sure):
                    return sure, safe
                sure = found
        avoided = Schedule.LEAST if schedule is Schedule.GREATEST else Schedule.GREATEST
        lost = ~self.leading(goal, none, before, avoided)
        sure = ~self.leading(lost, none, before, Schedule.GREATEST)
        return sure, before & sure[self.owner]

    def only(self, choices: Subset) -> DecisionProcess:
        """The process without the other choices."""
        return replace(
            self,
            weights=self.weights[choices],
            owner=self.owner[choices],
            rates=self.rates[choices],
            groups=self.groups[choices],
        )

    def traps(self, inside: Subset, allowed: Subset) -> tuple[Ints, Subset]:
        """The parts of `inside` in which a run can be kept for ever by `allowed` choices (maximal end components).

        Returns a number for each state, the same for those of one part, and the choices that never leave their part.
        """
        from scipy.sparse import csr_array
        from scipy.sparse.csgraph import connected_components

        sources = np.repeat(self.owner, np.diff(self.weights.indptr))
        targets = self.weights.indices
        kept = allowed & inside[self.owner] & _by_row(np.logical_and, inside[targets], self.weights.indptr)
        while True:
            edges = np.repeat(kept, np.diff(self.weights.indptr))
            ones = np.ones(int(edges.sum()), np.int8)
            graph = csr_array((ones, (sources[edges], targets[edges])), (self.states, self.states))
            _, parts = connected_components(graph, connection="strong")
            stays = kept & _by_row(np.logical_and, parts[sources] == parts[targets], self.weights.indptr)
            if np.array_equal(stays, kept):
                return parts.astype(np.int64), kept
            kept = stays

    def moving(self) -> Subset:
        """The choices that may lead to another state."""
        stays = self.weights.indices == np.repeat(self.owner, np.diff(self.weights.indptr))
        return ~_by_row(np.logical_and, stays, self.weights.indptr)

    def merged(self, parts: Ints, order: Ints) -> DecisionProcess:
        """The process whose states are the `parts` of this one's, with those of its choices that are in `order`, which
        sorts them by their parts."""
        from scipy.sparse import csr_array

        rows = self.weights[order]
        weights = csr_array((rows.data, parts[rows.indices], rows.indptr), rows.shape)
        weights.sum_duplicates()
        return replace(
            self,
            weights=weights,
            owner=parts[self.owner[order]],
            rates=self.rates[order],
            groups=self.groups[order],
        )


def decide(values: Floats, starts: Ints, shares: Floats, schedule: Schedule) -> Floats:
    """The value of each state that has choices, given those of its choices; `starts` has the first choice of each."""
    match schedule:
        case Schedule.LEAST:
            return np.minimum.reduceat(values, starts)
        case Schedule.GREATEST:
            return np.maximum.reduceat(values, starts)
        case Schedule.UNIFORM:
            return np.add.reduceat(values * shares, starts)


def _by_row(combine: Any, data: NDArray[Any], offsets: NDArray[Any]) -> NDArray[Any]:
    """The entries of each row combined; no row is empty."""
    result: NDArray[Any] = combine.reduceat(data, offsets[:-1]) if len(offsets) > 1 else data[:0]
    return result
