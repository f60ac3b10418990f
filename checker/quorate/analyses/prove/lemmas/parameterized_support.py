"""On which lemmas a proof for any number of nodes rests."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Literal

from quorate.analyses.prove.lemmas.work_budget import ANY_STEPS, HYPOTHESES, SOLVER_STEPS, Effort, OutOfEffort
from quorate.analyses.prove.parameterized.query_solver import AnyAsker
from quorate.analyses.prove.queries import Query
from quorate.compiler.build import Build
from quorate.language.properties.base import Property

SECONDS = 6.0
"""What one question may take at most. What z3 shows for any number, it shows soon."""
SLACK = 20
"""By how much it may take longer where others keep the machine busy. What is found must not depend on them."""
START = -1
QUICK = (True,)
"""How z3 is asked where it finds a proof at once, or not at all: by matching patterns alone."""


class AnyNumber:
    """Asks of properties, some of which are goals, whether each step keeps them if the others hold.

    Raises LoadError for declarations that have no formula without values for the `free` parameters.
    """

    def __init__(
        self, build: Build, properties: Sequence[Property], goals: Iterable[int], free: Sequence[str], effort: Effort
    ) -> None:
        self.asker = AnyAsker(build, properties, free)
        self.asker.most_seconds = SECONDS
        self.goals, self.effort = list(goals), effort
        self.names = [action.name for action in self.asker.system.actions]
        self.lost: dict[int, str] = {}
        """The goals without a proof, each with the step after which there is none; empty for the initial state."""
        self._fit = [number for number in range(len(properties)) if self.asker.refused(number) is None]
        self._known: dict[tuple[int, int], list[frozenset[int]]] = {}

    def needed(
        self, chosen: Iterable[int], cost: Callable[[int], float], may_do: Callable[[list[int]], bool]
    ) -> list[int]:
        """The properties that the goals rest on: of those `chosen` if they do, else of all; without those that can be
        spared, first what costs most. `may_do` says whether some are enough at one size."""
        every = list(self._fit)
        found, self.lost = self._resting([number for number in every if number in {*self.goals, *chosen}], every)
        self.goals = [goal for goal in self.goals if goal not in self.lost]
        # a proof with a lemma too many is a proof
        with suppress(OutOfEffort):
            for number in sorted(found, key=cost, reverse=True):
                rest = [*self.goals, *sorted(found - {number})]
                if number in found and (self.lost or may_do(rest)):
                    fewer, lost = self._resting(rest, rest, QUICK)
                    found = found if lost else fewer
        return sorted(found)

    def _resting(
        self, first: Sequence[int], every: Sequence[int], ways: Sequence[bool] = (*QUICK, False)
    ) -> tuple[set[int], dict[int, str]]:
        """What the goals rest on, and the goals that do not stand. z3 is asked in some `ways`, as in a query."""
        goals, lost = list(self.goals), dict[int, str]()
        needed, todo = set(goals), list(goals)
        while todo:
            claim = todo.pop(0)
            for action in (START, *range(len(self.names))):
                core = self._core(claim, action, first, every, ways)
                if core is None:
                    if claim in goals:
                        goals.remove(claim)
                        lost[claim] = "" if action == START else self.names[action]
                    # do without it
                    every, first = ([n for n in some if n != claim] for some in (every, first))
                    needed, todo = set(goals), list(goals)
                    break
                todo += sorted(core - needed)
                needed |= core
        return needed - set(goals), lost

    def _core(
        self, claim: int, action: int, first: Sequence[int], every: Sequence[int], ways: Sequence[bool]
    ) -> frozenset[int] | None:
        """What a proof rests on that a claim holds after an action; None if there is none."""
        known = self._known.setdefault((claim, action), [])
        first, every = ([n for n in some if self.asker.properties[n].kind == "invariant"] for some in (first, every))
        options = (first, every) if len(first) < len(every) else (every,)
        for core in known:
            if core <= set(every):
                return core
        kind: Literal["first", "step"] = "first" if action == START else "step"
        for way, hypotheses in itertools.product(ways, options[:1] if action == START else options):
            self.effort.spend(20 + len(hypotheses), HYPOTHESES)
            spent, over_bits = self.asker.spent, self.asker.few.spent
            answer = self.asker.answer(
                Query(kind, claim, action, tuple(hypotheses), seconds=SLACK * SECONDS, ways=(way,))
            )
            self.effort.spend(self.asker.spent - spent, ANY_STEPS)
            self.effort.spend(self.asker.few.spent - over_bits, SOLVER_STEPS)
            if answer.status == "yes":
                known.append(frozenset(answer.core))
                return known[-1]
        return None
