"""The difference between two versions of a model: what only one of them does."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Protocol

import numpy as np

from quorate.analyses.diff.shared_numbering import Ids, pairs
from quorate.data.trace import Trace
from quorate.host.deadline import Patience


@dataclass(frozen=True)
class Side:
    """What one of two versions has that the other lacks.

    `states` and `steps` count those that it alone reaches; `roots`, by action, those of the steps that leave a state
    that both reach: where the versions part. `trace` is a shortest one to such a step, or to an initial state, of the
    kind "difference"; None if there is nothing.
    """

    states: int
    steps: int
    roots: Mapping[str, int]
    trace: Trace | None


@dataclass(frozen=True)
class Difference:
    """How the behaviours of two versions differ. `gained` is what the new one has alone, `lost` what the old one has.

    `refines` says whether every initial state of the new one is one of the old one's, and every step a step of the old
    one or one that changes nothing there; one that takes no step of the old one at all refines nothing. `bounded` names
    what cut either, beyond which nothing is known.
    """

    old: str
    new: str
    common: int
    gained: Side
    lost: Side
    refines: bool
    bounded: tuple[str, ...]

    @property
    def same(self) -> bool:
        """True if both begin in the same states, and reach the same ones by the same steps."""
        return not any(side.states or side.steps or side.trace for side in (self.gained, self.lost))


class AllSteps(Protocol):
    """All states of a version, numbered in the order of a breadth-first search, and all steps between them."""

    name: str
    bounded: tuple[str, ...]

    @property
    def count(self) -> int:
        """The number of states."""

    @property
    def initial(self) -> int:
        """The number of initial ones, which come first."""

    def steps(self) -> tuple[Ids, Ids, Ids]:
        """The sources, targets and numbers of the actions of all steps that change something and were not cut."""

    def action(self, number: int) -> str:
        """The name of an action."""

    def path(self, state: int) -> tuple[int, ...]:
        """The states on a shortest way to a state."""

    def trace(self, path: tuple[int, ...], other: str) -> Trace:
        """The trace along a path, whose last step `other` does not have."""


def difference(old: AllSteps, new: AllSteps, numbers: tuple[Ids, Ids], patience: Patience) -> Difference:
    """The difference between two versions, each of whose states has a number: the same for those that are alike."""
    before, after = numbers
    gained = _side(new, old, after, before, patience)
    lost = _side(old, new, before, after, patience)
    common = len(np.intersect1d(before, after))
    sources, targets, _ = new.steps()
    moves = after[sources] != after[targets]
    refines = gained.trace is None and bool(moves.any())
    return Difference(old.name, new.name, common, gained, lost, refines, (*old.bounded, *new.bounded))


def _side(one: AllSteps, other: AllSteps, mine: Ids, theirs: Ids, patience: Patience) -> Side:
    """The side of `one`: all that it has alone, by the joint numbers of its states."""
    patience.check()
    known = np.zeros(int(max(mine.max(initial=0), theirs.max(initial=0))) + 1, bool)
    known[theirs] = True
    sources, targets, actions = one.steps()
    patience.check()
    taken = pairs(mine[sources], mine[targets])
    others, ends, _ = other.steps()
    patience.check()
    # where a mapping makes two states one, a step between them changes nothing
    alone = ~np.isin(taken, pairs(theirs[others], theirs[ends])) & (mine[sources] != mine[targets])
    patience.check()
    parting = alone & known[mine[sources]]
    roots = {
        one.action(int(number)): int(count)
        for number, count in zip(*np.unique(actions[parting], return_counts=True), strict=True)
    }
    states = len(np.unique(mine[~known[mine]]))
    steps = len(np.unique(taken[alone]))
    return Side(states, steps, roots, _first(one, other, mine, theirs, sources[parting], targets[parting]))


def _first(one: AllSteps, other: AllSteps, mine: Ids, theirs: Ids, sources: Ids, targets: Ids) -> Trace | None:
    """A shortest trace to what `one` has alone: an initial state, or a step from a state that both reach."""
    strange = np.flatnonzero(~np.isin(mine[: one.initial], theirs[: other.initial]))
    if len(strange):
        return one.trace((int(strange[0]),), other.name)
    if not len(sources):
        return None
    # states are numbered as they are met, so the least is among the nearest
    first = int(np.lexsort((targets, sources))[0])
    return one.trace((*one.path(int(sources[first])), int(targets[first])), other.name)
