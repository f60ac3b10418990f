"""Select the lemmas that a parameterized proof depends on, using z3's unsat cores."""

import itertools
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from typing import Literal

from quorate.analyses.prove.lemmas.work_budget import (
    FINITE_RATE,
    HYPOTHESIS_RATE,
    QUANTIFIED_RATE,
    BudgetExhausted,
    WorkBudget,
)
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.queries import Query
from quorate.compiler.build import ModelBuild
from quorate.language.properties.base import Property

QUERY_SECONDS = 6.0
"""The work limit for one query. Parameterized queries that succeed at all tend to succeed quickly."""
LOAD_FACTOR = 20
"""The factor by which the wall-clock timeout exceeds that limit, so that machine load does not affect results."""
INITIAL_STATE = -1
MATCHING_ONLY = (True,)
"""The solver mode that uses only E-matching, which either finds a proof at once or gives up."""


class SupportingLemmaFinder:
    """A search for the properties that make the `goals` inductive for all values of the `free` parameters. Raises
    LoadError if a declaration cannot be encoded without concrete values for them."""

    def __init__(
        self,
        build: ModelBuild,
        properties: Sequence[Property],
        goals: Iterable[int],
        free: Sequence[str],
        budget: WorkBudget,
    ) -> None:
        self.solver = ParameterizedSolver(build, properties, free)
        self.solver.max_seconds = QUERY_SECONDS
        self.goals, self.budget = list(goals), budget
        self.action_names = [action.name for action in self.solver.system.actions]
        self.unproved: dict[int, str] = {}
        """The unproved goals, each with the name of the failing action, or "" if the initial state fails."""
        self._encodable = [index for index in range(len(properties)) if self.solver.property_error(index) is None]
        self._cores: dict[tuple[int, int], list[frozenset[int]]] = {}

    def minimize(
        self, chosen: Iterable[int], cost: Callable[[int], float], suffices: Callable[[list[int]], bool]
    ) -> list[int]:
        """Return a small set of properties that proves the goals, preferring the `chosen` ones and those of low `cost`.
        `suffices` tests a subset at a fixed size, as a cheap filter."""
        allowed = list(self._encodable)
        support, self.unproved = self._find_support([n for n in allowed if n in {*self.goals, *chosen}], allowed)
        self.goals = [goal for goal in self.goals if goal not in self.unproved]
        # Minimization is optional: the proof stays valid if the budget runs out.
        with suppress(BudgetExhausted):
            for n in sorted(support, key=cost, reverse=True):
                rest = [*self.goals, *sorted(support - {n})]
                if n in support and (self.unproved or suffices(rest)):
                    fewer, unproved = self._find_support(rest, rest, MATCHING_ONLY)
                    support = support if unproved else fewer
        return sorted(support)

    def _find_support(
        self, first: Sequence[int], allowed: Sequence[int], modes: Sequence[bool] = (*MATCHING_ONLY, False)
    ) -> tuple[set[int], dict[int, str]]:
        """Return the lemmas that the goals depend on, and the unproved goals. Hypotheses in `first` are preferred."""
        goals, unproved = list(self.goals), dict[int, str]()
        needed, todo = set(goals), list(goals)
        while todo:
            claim = todo.pop(0)
            for action in (INITIAL_STATE, *range(len(self.action_names))):
                core = self._unsat_core(claim, action, first, allowed, modes)
                if core is None:
                    if claim in goals:
                        goals.remove(claim)
                        unproved[claim] = "" if action == INITIAL_STATE else self.action_names[action]
                    # Drop the claim and start over.
                    allowed, first = ([n for n in group if n != claim] for group in (allowed, first))
                    needed, todo = set(goals), list(goals)
                    break
                todo += sorted(core - needed)
                needed |= core
        return needed - set(goals), unproved

    def _unsat_core(
        self, claim: int, action: int, first: Sequence[int], allowed: Sequence[int], modes: Sequence[bool]
    ) -> frozenset[int] | None:
        """Return the hypotheses needed to prove that `claim` holds after `action`, or None if there is no proof."""
        cached = self._cores.setdefault((claim, action), [])
        first, allowed = ([n for n in ids if self.solver.properties[n].kind == "invariant"] for ids in (first, allowed))
        options = (first, allowed) if len(first) < len(allowed) else (allowed,)
        for core in cached:
            if core <= set(allowed):
                return core
        kind: Literal["first", "step"] = "first" if action == INITIAL_STATE else "step"
        for mode, hypotheses in itertools.product(modes, options[:1] if action == INITIAL_STATE else options):
            self.budget.spend(20 + len(hypotheses), HYPOTHESIS_RATE)
            spent, finite_spent = self.solver.rlimit_used, self.solver.selector.rlimit_used
            answer = self.solver.answer(
                Query(kind, claim, action, tuple(hypotheses), seconds=LOAD_FACTOR * QUERY_SECONDS, strategies=(mode,))
            )
            self.budget.spend(self.solver.rlimit_used - spent, QUANTIFIED_RATE)
            self.budget.spend(self.solver.selector.rlimit_used - finite_spent, FINITE_RATE)
            if answer.status == "yes":
                cached.append(frozenset(answer.core))
                return cached[-1]
        return None
