"""The best of the changes that keep every promise, compared by what still comes about."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from pathlib import Path

from quorate.analyses.repair.candidates import Candidate
from quorate.analyses.repair.mutant_schema import Judgement, Switched, Words, in_force
from quorate.analyses.repair.preserved_behaviors import Kinds, kinds_of_runs, moves, reached
from quorate.analyses.repair.ranking import EMPTIES, FORGETS, INVENTS, LOSES, ONLY_HERE
from quorate.analyses.repair.reached_values import Outcomes, outcomes
from quorate.analyses.repair.repair_target import Subject
from quorate.analyses.repair.results import Mend
from quorate.analyses.repair.source_patches import Unwritten, places, written
from quorate.data.errors import LoadError, ParameterError
from quorate.language.params import one_larger
from quorate.search.bfs import Search
from quorate.search.exploration import why_stopped
from quorate.search.limits import Limits
from quorate.search.liveness.graph import Graph

KEPT, SHOWN = 16, 5
"""The changes that are compared closely, and those that are shown."""
WORSE, MUCH_WORSE, HARDLY = 3.0, 6.0, 1.0
"""How much more than the best a change may cost that is shown beside it: less if the best loses nothing; and how much
more is next to nothing."""
ALIKE = 3
"""The candidates that are kept of those that do the same."""
SMALL, MOST_POINTS, MOST_LARGER = 20_000, 3, 50_000
"""A model with so few good states is looked at where one of some parameters is larger, too, up to so many states."""
MOST_CLOSE = 1_000_000
"""The states of a changed model that is compared closely. Of a larger one only its size is known."""


@dataclass(frozen=True)
class Outlook:
    """What can come about: the kinds of runs, the values of variables, and how many steps lead to another state."""

    kinds: Kinds
    outcomes: Outcomes
    moves: int


@dataclass(frozen=True)
class Found:
    """A candidate that keeps every promise, and what it costs. `keeps` is how much of what goes well is left."""

    candidate: Candidate
    judgement: Judgement
    cost: float
    kept: tuple[bool, ...] = ()
    keeps: float = 1.0


def _is_special_case(one: Found, other: Found) -> bool:
    """True if one change forbids all known good steps that another condition forbids, and more. A change that writes
    something else forbids little, and means something else."""
    forbids_more = all(more or not less for less, more in zip(one.kept, other.kept, strict=True))
    return forbids_more and one.kept != other.kept and bool(other.candidate.conditions)


def _different(
    made: Sequence[tuple[float, int, Mend]],
    states: Mapping[int, object],
    moves: Mapping[int, int],
    best: Sequence[Found],
) -> tuple[Mend, ...]:
    """The changes that are shown, from all in their order. Of those that reach the same states, the one that leaves
    most `moves` possible will do, and of one idea the best form."""
    shown: dict[object, tuple[float, int, Mend]] = {}
    ideas = set[object]()
    most = made[0][0] + (WORSE if made[0][2].is_whole else MUCH_WORSE) if made else 0.0
    for price, index, one in made:
        near = (other for more, other, _ in made if 0 <= more - price < HARDLY)
        if any(_is_special_case(best[index], best[other]) for other in near):
            continue
        idea = best[index].candidate.idea
        if price <= most and (idea not in ideas or states[index] in shown):
            ideas.add(idea)
            least, known, _ = shown.setdefault(states[index], (price, index, one))
            is_partial = any(edit.how == "only if" for edit in best[index].candidate.edits)
            if price - least < HARDLY and not is_partial and moves.get(index, 0) > moves.get(known, 0):
                shown[states[index]] = least, index, one
    return tuple(one for _, _, one in shown.values())[:SHOWN]


def _stands_still(before: Outcomes, never: Outcomes) -> bool:
    """True if some variable changed while all went well, and has one value now: then nothing is done any more."""
    had, lost = Counter(name for name, _ in before), Counter(name for name, _ in never)
    return any(count > 1 and had[name] - lost[name] <= 1 for name, count in had.items())


def _go_on() -> bool:
    """What was found is shown, also after Ctrl-C; who presses it again ends it all."""
    return False


class Proposals:
    """Compares what was found with the states that are reached while every promise is kept. `watched` are the bits that
    the promises speak of; the failure may be a run that `goes_on`."""

    def __init__(
        self, subject: Subject, base: Switched, good: Search, watched: Words, folder: Path, *, goes_on: bool
    ) -> None:
        self.subject, self.base, self.model, self.folder = subject, base, base.model, folder
        good.interrupted = _go_on
        self.states, self.is_small = good.store.count, good.store.count <= SMALL
        self.good = self._outlook(good)
        self.watched, self.known, self.goes_on = watched, reached(good, watched), goes_on

    def _outlook(self, search: Search) -> Outlook:
        graph = Graph(search, {}, self.folder)
        return Outlook(kinds_of_runs(graph), outcomes(self.model, search), moves(graph))

    def best(self, found: Sequence[Sequence[Found]]) -> tuple[Mend, ...]:
        """The best candidates as changes of the text. Those that do the same come together, and one is taken."""
        groups = sorted(found, key=lambda alike: alike[0].cost)[:KEPT]
        cost = self._costs_elsewhere([one for alike in groups for one in alike])
        best = [min(alike, key=lambda one: cost[one]) for alike in groups]
        made: list[tuple[float, int, Mend]] = []
        states: dict[int, object] = {}
        still: dict[int, int] = {}
        changes = [one.candidate.edits for one in best]
        for index, switched, number in in_force(self.subject, changes, self.folder, _go_on):
            lost: Kinds = frozenset()
            never: Outcomes = frozenset()
            elsewhere, states[index] = 0.0, index
            with closing(switched.search(number, Limits(max_states=MOST_CLOSE))) as search:
                is_small = why_stopped(search.run) is None
                if switched.temporal and (not is_small or switched.broken_run(search, number) is not None):
                    continue
                if is_small:
                    after = self._outlook(search)
                    lost, never = self.good.kinds - after.kinds, self.good.outcomes - after.outcomes
                    still[index] = after.moves
                    if switched.kernel.system.variables == self.base.kernel.system.variables:
                        now = reached(search, self.watched)
                        elsewhere = INVENTS * len(now - self.known) / len(now)
                        elsewhere += FORGETS * len(self.known - now) / len(self.known)
                        # of what happens at last the states say nothing
                        states[index] = index if self.goes_on else best[index].judgement.digest
            if is_small and _stands_still(self.good.outcomes, never):
                continue
            # a step that is a part of another, or a fault that the model has no more, is nothing that is missed
            there = {action.name for action in switched.kernel.system.actions} - best[index].candidate.joined
            lost = frozenset(kind for kind in lost if there.issuperset(kind))
            less = LOSES * len(lost) / max(1, len(self.good.kinds))
            less += EMPTIES * len(never) / max(1, len(self.good.outcomes))
            with suppress(Unwritten):
                made.append((cost[best[index]] + less + elsewhere, index, self._mend(best[index], lost, never)))
        return _different(sorted(made, key=lambda item: item[:2]), states, still, best)

    def _costs_elsewhere(self, found: list[Found]) -> dict[Found, float]:
        """What some candidates cost, once it is known whether they help where a parameter is larger, too: what counts
        to two helps two nodes."""
        cost = {one: one.cost for one in found}
        points = one_larger(self.model.parameters(), self.model.parameter_values)
        for name, value in list(points.items())[:MOST_POINTS] if len(found) > 1 and self.is_small else ():
            larger = Subject(self.subject.cls, {**self.subject.parameters, name: value}, self.subject.faults)
            with suppress(LoadError, ParameterError):
                changes = [one.candidate.edits for one in found]
                for index, switched, number in in_force(larger, changes, self.folder, _go_on):
                    if switched.judge(number, Limits(max_states=MOST_LARGER), runs=False).failure is not None:
                        cost[found[index]] += ONLY_HERE
        return cost

    def _mend(self, one: Found, lost: Kinds, never: Outcomes) -> Mend:
        """A candidate as a change of the text. Raises Unwritten."""
        edits = one.candidate.edits
        files = written(edits, self.subject.texts)
        costs = tuple(sorted(lost)), len(self.good.kinds), tuple(sorted(never))
        is_whole = one.keeps == 1 and self.states <= one.judgement.states < MOST_CLOSE and not lost and not never
        return Mend(
            places(edits, self.subject.texts),
            files,
            one.judgement.states,
            *costs,
            edits,
            one.candidate.cost,
            is_whole=is_whole,
        )
