"""The search for lemmas: while a step breaks a claim, find clauses that are true of every reachable state, and not of
the one that this step begins in.

It is led by what fails, as IC3 is (Bradley, "SAT-based model checking without unrolling", VMCAI 2011), with the
reachable states at a few sizes in place of frames.
"""

from __future__ import annotations

import copy
import itertools
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np

from quorate.analyses.prove.lemmas.clauses import ClauseFinder
from quorate.analyses.prove.lemmas.cone_of_influence import words
from quorate.analyses.prove.lemmas.consecution import BreakingStep, BreakingSteps, Claim
from quorate.analyses.prove.lemmas.samples import Sample
from quorate.analyses.prove.lemmas.truth_table import AllTruths, Bits, Forms, Truths
from quorate.analyses.prove.lemmas.vocabulary import Clause, Vocabulary
from quorate.analyses.prove.lemmas.work_budget import Effort
from quorate.language.properties.base import Property
from quorate.language.types import Type

TRIES, AT_ONCE = 40, 8
"""How many clauses are tried against one odd state, and how many of them are kept."""
NEARLY_AS_EASY, MOST_RIVALS = 1.5, 6
"""If a step breaks them all: by how much the one that is kept may be harder to read, and how many are compared."""
TRADING_SECONDS = 0.5


@dataclass(frozen=True)
class Odd:
    """A step by `action` that breaks a property, from a state that no clause rules out: both states as data."""

    action: str
    states: tuple[Mapping[str, Any], ...]


class ClauseSearch:
    """One search at one size of a model, for some `goals` among properties. The others may help, if no step breaks
    them."""

    def __init__(
        self,
        samples: Sequence[Sample],
        vocabulary: Vocabulary,
        properties: Sequence[Property],
        goals: Iterable[int],
        effort: Effort,
        told: Callable[[str], None],
        *,
        sliced: bool,
    ) -> None:
        """It is about the steps at the size of the first of the `samples`. With `sliced`, why a step breaks a claim is
        first sought in what the two speak of."""
        self.vocabulary, self.properties, self.told, self.effort = vocabulary, properties, told, effort
        self.sliced = sliced
        self.goals = list(goals)
        self.odd: dict[int, Odd] = {}
        """The goals that are given up, each with why."""
        tables = [Truths(sample, vocabulary, effort) for sample in samples]
        self._look_at(tables[0])
        self.tables = AllTruths(tables, self.steps.without_formula())
        self.finder = ClauseFinder(self.tables, vocabulary, effort)
        spoken = [words(one.condition) for one in tables[0].instances.system.properties]
        self._spoken = [spoken[shape] for shape, _ in vocabulary.uses]
        self.lemmas: list[Clause] = []
        self.helpers = [number for number in range(len(properties)) if number not in self.goals]
        self._true = set[Clause]()
        self._most = 0

    def _look_at(self, table: Truths) -> None:
        """Look at the steps of a model at one size."""
        self.table, self.build = table, table.instances.build
        self.steps = BreakingSteps(table.instances, self.properties, self.effort)
        self._support: dict[Claim, frozenset[Claim]] = {}
        self._forms = _telling_forms(table.instances.bound)

    def larger(self) -> Iterable[ClauseSearch]:
        """The search so far, which goes on with the steps of each of the sizes that come after its own."""
        for table in self.tables.tables[self.tables.tables.index(self.table) + 1 :]:
            other = copy.copy(self)
            other.goals, other.helpers, other.lemmas = list(self.goals), list(self.helpers), list(self.lemmas)
            other.odd = dict(self.odd)
            other._look_at(table)
            yield other

    def adopt(self, other: ClauseSearch) -> None:
        """Begin with the lemmas of another search, as far as they are true here too."""
        places = {self.vocabulary.conditions[number].text: number for number in self.tables.usable}
        for clause in other.lemmas:
            new = tuple(sorted((places.get(other.vocabulary.conditions[n].text, -1), meant) for n, meant in clause))
            if new[0][0] >= 0 and self.finder.is_true(new):
                self.lemmas.append(self.finder.canonical(new))
        self.lemmas = list(dict.fromkeys(self.lemmas))

    # -- the search

    def run(self) -> None:
        """Find lemmas with which no step breaks a goal at this size, or give it up. Raises OutOfEffort."""
        while self.goals and (claim := self._broken(self.claims)) is not None:
            step = self.steps.step()
            found = self._excluding(step, claim)
            if found:
                self.lemmas += found
                self._tell(step.action, claim)
            else:
                self._give_up(step, claim)

    def _give_up(self, step: BreakingStep, claim: Claim) -> None:
        """Do without a claim. Nothing tells the state before the step from one that is reached, so the one after it
        counts as reached, too: else the same claim would come back in other words."""
        if isinstance(claim, int):
            if claim in self.goals:
                self.odd[claim] = Odd(self.steps.names[step.action], (step.before.to_data(), step.after.to_data()))
            (self.goals if claim in self.goals else self.helpers).remove(claim)
        else:
            self.lemmas.remove(claim)
            self.finder.learn(self.table.rows_of(self.table.codec.encode(step.after), self.table.all_forms))
            self.lemmas = list(filter(self.finder.is_true, self.lemmas))

    @property
    def claims(self) -> list[Claim]:
        """All that is supposed to hold: the last lemmas first, for they are the least sure."""
        return [*reversed(self.lemmas), *self.goals, *self.helpers]

    def _tell(self, action: int, claim: Claim) -> None:
        if len(self.lemmas) <= self._most:
            return
        self._most = len(self.lemmas)
        name = self.properties[claim].name if isinstance(claim, int) else "one of them"
        found = f"{len(self.lemmas)} found, {self.steps.names[action]} still breaks {name}"
        self.told(f"looking for what else is always true: {found}")

    def _broken(self, claims: Sequence[Claim]) -> Claim | None:
        """The first of some claims that a step breaks where all hold."""
        holding = set(claims)
        for claim in claims:
            if claim not in self._support or not self._support[claim] <= holding:
                if self.steps.breaks(claim, claims):
                    return claim
                self._support[claim] = self.steps.core
        return None

    def _excluding(self, step: BreakingStep, claim: Claim) -> list[Clause]:
        """Clauses that rule out the state before a step: the easiest to read among those that no step breaks, or else
        one that will need help."""
        seen, usable = self._seen(step), frozenset(self.tables.usable)
        near = self._slice(step.action, claim) & usable if self.sliced else usable
        for told in dict.fromkeys((near, usable)):
            found = self._found(seen, told, 150, 20_000)
            if sure := self._sure(found):
                self.effort.tally.inductive += len(sure)
                return sure
            if likely := self._likely(found | self._found(seen, told, 1000, 100_000), step.action, claim):
                return likely
        return []

    def _seen(self, step: BreakingStep) -> Bits:
        """The rows of the state before a step, which is one more odd state."""
        self.effort.tally.odd += 1
        seen = self.table.rows_of(self.table.codec.encode(step.before), self._forms)
        self.finder.remember(seen)
        return seen

    def _slice(self, action: int, claim: Claim) -> frozenset[int]:
        """The conditions that speak of nothing but what a step looks at and a claim is about."""
        system = self.steps.encoding.system
        about = [words(system.properties[claim])] if isinstance(claim, int) else [self._spoken[n] for n, _ in claim]
        told = words(system.actions[action]).union(*about)
        return frozenset(number for number, spoken in enumerate(self._spoken) if spoken <= told)

    def _likely(self, found: Mapping[Clause, float], action: int, claim: Claim) -> list[Clause]:
        """The clause that has most to do with why an action breaks a claim. z3 shows other states in which it does, and
        of those that are easy to read, the one is taken that rules out most of them, and of all that was ever odd."""
        true = (clause for clause in sorted(found, key=found.__getitem__) if self.finder.is_true(clause))
        least = found.get(next(true, ()), 0.0)
        likely = [clause for clause, cost in found.items() if cost <= least + NEARLY_AS_EASY]
        tried: list[Clause] = []
        while True:
            likely.sort(
                key=lambda clause: (*(-one for one in self.finder.rules_out(clause, len(tried))), found[clause])
            )
            best = next(filter(self.finder.is_true, likely), None)
            if best is None:
                return []
            if best in tried or len(tried) == MOST_RIVALS:
                return [best]
            tried.append(best)
            if not self.steps.breaks(claim, [*self.claims, best], action):
                return [best]
            self._seen(self.steps.step())

    def _sure(self, found: Mapping[Clause, float]) -> list[Clause]:
        """Some clauses that no step breaks, the easiest to read first."""
        sure: list[Clause] = []
        for clause in itertools.islice(filter(self.finder.is_true, sorted(found, key=found.__getitem__)), TRIES):
            self._true.add(clause)
            if self.steps.stands(clause, [*self.claims, *sure]):
                sure.append(clause)
                if len(sure) == AT_ONCE:
                    break
        return sure

    def _found(self, seen: Bits, words: frozenset[int], most: int, steps: int) -> dict[Clause, float]:
        """Clauses that exclude a state, each with what it costs to read."""
        made, taken = self.finder.clauses(seen, words, most, steps), set(self.lemmas)
        return {clause: self.finder.cost(clause) for clause in made if clause not in taken}

    # -- which lemmas are needed

    def fewest(self) -> list[Clause]:
        """As few lemmas as support each other and the goals, and as easy to read as may be.

        The last go first: they were found for others. Then, for a while, each other true clause is let in to see
        whether it can take the place of two, or of one that is harder to read.
        """

        def worth(kept: list[Clause]) -> tuple[int, float]:
            return len(kept), sum(map(self.finder.cost, kept))

        best = self._without(self.lemmas, reversed(self.lemmas))
        until = self.effort.left - TRADING_SECONDS
        for clause in sorted({*self.lemmas, *self._true}, key=lambda one: (self.finder.cost(one), one)):
            if self.effort.left < until or not best:
                break
            if clause not in best and self.finder.is_true(clause) and self.steps.stands(clause, self._with(best)):
                best = min(best, self._without([*best, clause], sorted(best, key=self.finder.cost)[::-1]), key=worth)
        self.lemmas += [clause for clause in best if clause not in self.lemmas]
        return best

    def _with(self, lemmas: Iterable[Clause]) -> list[Claim]:
        return [*self.goals, *self.helpers, *lemmas]

    def _without(self, lemmas: list[Clause], order: Iterable[Clause]) -> list[Clause]:
        """Some lemmas without those that can be spared, in an order."""
        for lemma in order:
            if lemma in lemmas:
                rest = self.standing([one for one in lemmas if one != lemma])
                lemmas = lemmas if rest is None else rest
        return lemmas

    def standing(self, lemmas: list[Clause]) -> list[Clause] | None:
        """What is left of some lemmas when those that a step breaks are dropped; None if the goals do not stand."""
        claims = self._with(lemmas)
        while (lost := self._broken(claims)) is not None:
            if lost in self.goals:
                return None
            claims.remove(lost)
        return [one for one in lemmas if one in claims]


def _telling_forms(bound: Mapping[str, Type]) -> Forms:
    """Values for the bound variables that tell all about a state: different ones for each of a type. Where there are
    too few, the last ones share one."""
    options = []
    for kind, names in itertools.groupby(bound, key=bound.__getitem__):
        count = len(list(names))
        chosen = itertools.combinations(range(kind.cardinality), min(count, kind.cardinality))
        options.append([one + one[-1:] * (count - len(one)) for one in chosen])
    forms = [list(itertools.chain(*form)) for form in itertools.product(*options)]
    return np.array(forms, dtype=np.int64).reshape(len(forms), len(bound))
