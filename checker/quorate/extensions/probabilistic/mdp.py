"""Sparse Markov decision processes (MDPs), with qualitative reachability and maximal end components."""

import enum
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

if TYPE_CHECKING:
    from scipy.sparse import csr_array

type Floats = NDArray[np.float64]
type Ints = NDArray[np.int64]
type Mask = NDArray[np.bool_]
"""A set of states or of choices, as one Boolean each."""


class MdpScheduler(enum.Enum):
    """The way in which nondeterminism among the choices of a state is resolved."""

    MIN = "least"
    MAX = "greatest"
    UNIFORM = "uniform"  # pick at random, in proportion to the rates


@dataclass(frozen=True)
class SparseMdp:
    """A Markov decision process with fairness constraints, stored as choices sorted by state.

    Choice c belongs to state `owner[c]`. Row c of `weights` holds integer weights of its successors, proportional to
    their probabilities. `rates` are integers too. A state without choices is terminal.

    `groups` gives each choice its fairness group (0 for none) or a row of them, and `strong` has a flag per group.
    A group must be taken infinitely often if it is eventually always enabled or, for a strong group, enabled infinitely
    often. `presence` has the markers that may excuse a group, as in a `FairnessTable`.
    """

    weights: csr_array
    owner: Ints
    rates: Ints
    groups: Ints
    strong: Mask
    presence: Ints

    @classmethod
    def from_csr(
        cls,
        weights: Ints,
        targets: Ints,
        offsets: Ints,
        states: int,
        *,
        owner: Ints,
        rates: Ints,
        groups: Ints,
        strong: Mask,
        presence: Ints | None = None,
    ) -> SparseMdp:
        """Build the MDP whose choice c leads to `targets[offsets[c]:offsets[c + 1]]`, with the matching weights."""
        from scipy.sparse import csr_array

        table = csr_array((weights, targets, offsets), (len(owner), states))
        table.sum_duplicates()
        return cls(table, owner, rates, groups, strong, np.arange(len(strong)) if presence is None else presence)

    @property
    def state_count(self) -> int:
        return int(self.weights.shape[1])

    @cached_property
    def choice_weights(self) -> Ints:
        """The total weight of each choice."""
        return _reduce_rows(np.add, self.weights.data, self.weights.indptr)

    @cached_property
    def probabilities(self) -> csr_array:
        """The transition probabilities, with a row per choice and a column per state."""
        from scipy.sparse import csr_array

        sums = np.repeat(self.choice_weights, np.diff(self.weights.indptr))
        return csr_array((self.weights.data / sums, self.weights.indices, self.weights.indptr), self.weights.shape)

    @cached_property
    def first_choices(self) -> Ints:
        """The index of the first choice of each non-terminal state."""
        return np.flatnonzero(np.diff(self.owner, prepend=-1))

    @cached_property
    def choice_probabilities(self) -> Floats:
        """The probability with which the uniform scheduler picks each choice in its state."""
        sums = np.add.reduceat(self.rates, self.first_choices) if len(self.owner) else self.rates
        counts = np.diff(self.first_choices, append=len(self.owner))
        shares: Floats = self.rates / np.repeat(sums, counts)
        return shares

    def may_reach(self, goal: Mask, winning: Mask, followed: Mask, scheduler: MdpScheduler) -> Mask:
        """Return the states that can reach `goal` or a choice in `winning`, using only the choices in `followed`."""
        reached, needs_all = goal, scheduler is MdpScheduler.MIN
        while True:
            hits = winning | (followed & ((self.probabilities @ reached.astype(float)) > 0))
            grown = reached.copy()
            if len(self.owner):
                state_hits = (np.logical_and if needs_all else np.logical_or).reduceat(hits, self.first_choices)
                grown[self.owner[self.first_choices]] |= state_hits
            if np.array_equal(grown, reached):
                return reached
            reached = grown

    def almost_surely_reach(self, goal: Mask, scheduler: MdpScheduler) -> tuple[Mask, Mask]:
        """Return the states that reach `goal` with probability 1, and the choices that stay within those states.
        `scheduler` optimizes the cost of getting there: MIN seeks the goal and MAX avoids it."""
        empty, outside_goal = np.zeros(len(self.owner), bool), ~goal[self.owner]
        if scheduler is MdpScheduler.MIN:
            # Greatest fixed point: repeatedly drop the choices that may leave the candidate set.
            sure = np.ones(self.state_count, bool)
            while True:
                safe = outside_goal & _reduce_rows(np.logical_and, sure[self.weights.indices], self.weights.indptr)
                reached = self.may_reach(goal, empty, safe, MdpScheduler.MAX)
                if np.array_equal(reached, sure):
                    return sure, safe
                sure = reached
        opposite = MdpScheduler.MIN if scheduler is MdpScheduler.MAX else MdpScheduler.MAX
        lost = ~self.may_reach(goal, empty, outside_goal, opposite)
        sure = ~self.may_reach(lost, empty, outside_goal, MdpScheduler.MAX)
        return sure, outside_goal & sure[self.owner]

    def restrict_to(self, choices: Mask) -> SparseMdp:
        return SparseMdp(
            self.weights[choices],
            self.owner[choices],
            self.rates[choices],
            self.groups[choices],
            self.strong,
            self.presence,
        )

    def maximal_end_components(self, inside: Mask, allowed: Mask) -> tuple[Ints, Mask]:
        """Compute the maximal end components within `inside` that use only `allowed` choices. Return a component id for
        each state, and the choices that never leave their component."""
        from scipy.sparse import csr_array
        from scipy.sparse.csgraph import connected_components

        sources = np.repeat(self.owner, np.diff(self.weights.indptr))
        targets = self.weights.indices
        internal = allowed & inside[self.owner] & _reduce_rows(np.logical_and, inside[targets], self.weights.indptr)
        while True:
            edges = np.repeat(internal, np.diff(self.weights.indptr))
            ones = np.ones(int(edges.sum()), np.int8)
            graph = csr_array((ones, (sources[edges], targets[edges])), (self.state_count, self.state_count))
            _, sccs = connected_components(graph, connection="strong")
            stays = internal & _reduce_rows(np.logical_and, sccs[sources] == sccs[targets], self.weights.indptr)
            if np.array_equal(stays, internal):
                return sccs.astype(np.int64), internal
            internal = stays

    def non_stuttering_choices(self) -> Mask:
        stays = self.weights.indices == np.repeat(self.owner, np.diff(self.weights.indptr))
        return ~_reduce_rows(np.logical_and, stays, self.weights.indptr)

    def quotient(self, state_map: Ints, order: Ints) -> SparseMdp:
        """Merge states by `state_map`, keeping the choices in `order`, which must be sorted by their new state."""
        from scipy.sparse import csr_array

        rows = self.weights[order]
        weights = csr_array((rows.data, state_map[rows.indices], rows.indptr), rows.shape)
        weights.sum_duplicates()
        return SparseMdp(
            weights, state_map[self.owner[order]], self.rates[order], self.groups[order], self.strong, self.presence
        )


def reduce_choices(values: Floats, starts: Ints, shares: Floats, scheduler: MdpScheduler) -> Floats:
    """Reduce choice values to one value per non-terminal state. `starts` has the first choice of each state."""
    match scheduler:
        case MdpScheduler.MIN:
            return np.minimum.reduceat(values, starts)
        case MdpScheduler.MAX:
            return np.maximum.reduceat(values, starts)
        case MdpScheduler.UNIFORM:
            return np.add.reduceat(values * shares, starts)


def _reduce_rows(ufunc: Any, data: NDArray[Any], offsets: NDArray[Any]) -> NDArray[Any]:
    """Reduce each row of a CSR matrix with a NumPy ufunc. No row may be empty."""
    result: NDArray[Any] = ufunc.reduceat(data, offsets[:-1]) if len(offsets) > 1 else data[:0]
    return result
