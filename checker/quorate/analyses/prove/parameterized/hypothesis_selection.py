"""Hypothesis selection from the unsat core of a proof at the model's concrete parameter values. Irrelevant hypotheses
can make z3 diverge on a parameterized query that it solves immediately without them."""

from __future__ import annotations

import functools
from collections.abc import Sequence

import z3

from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.language.properties.base import Property
from quorate.smt.contexts import new_z3_context
from quorate.smt.encoding import ModelEncoding
from quorate.smt.terms import and_, implies, not_, to_z3_bool

SELECTION_RLIMIT = 10_000_000
"""The z3 resource limit (`rlimit`) for one query."""


class HypothesisSelector:
    """A selector of the hypotheses that an induction step needs. `rlimit_used` totals z3's resource count."""

    def __init__(self, build: ModelBuild, properties: Sequence[Property]) -> None:
        self.build, self.properties, self.rlimit_used = build, properties, 0
        self._cache: dict[tuple[int, int, tuple[int, ...]], tuple[int, ...] | None] = {}

    @functools.cached_property
    def _encoding(self) -> ModelEncoding | None:
        try:
            return ModelEncoding(self.build, self.properties)
        except LoadError:
            return None

    def select(self, goal: int, action: int, hypotheses: tuple[int, ...]) -> tuple[int, ...] | None:
        """Return a minimal subset of `hypotheses` under which `action` preserves `goal`, or None if z3 finds no proof.
        The goal itself is never dropped."""
        key = goal, action, hypotheses
        if key not in self._cache:
            self._cache[key] = None if self._encoding is None else self._minimal_unsat_core(self._encoding, *key)
        return self._cache[key]

    def _minimal_unsat_core(
        self, encoding: ModelEncoding, goal: int, action: int, hypotheses: Sequence[int]
    ) -> tuple[int, ...] | None:
        before, step = encoding.pre_state, encoding.action_steps[action]
        violated = not_(encoding.encode_property(goal, step.after, before.values))
        labeled = (implies(z3.Bool(str(number)), encoding.property_terms[number]) for number in hypotheses)
        # A fresh context makes z3's search independent of earlier queries.
        ctx = new_z3_context()
        solver = z3.SolverFor("QF_FD", ctx=ctx)
        solver.set("rlimit", SELECTION_RLIMIT)
        solver.add(
            to_z3_bool(
                and_(before.well_typed, encoding.encode_constraints(before.values), step.enabled, violated, *labeled)
            ).translate(ctx)
        )

        def unsat_core(subset: Sequence[int]) -> list[int] | None:
            if solver.check(*(z3.Bool(str(number), ctx) for number in subset)) != z3.unsat:
                return None
            used = {int(str(label)) for label in solver.unsat_core()}
            return [number for number in subset if number in used or number == goal]

        core = unsat_core(hypotheses)
        for number in reversed(core or []):
            if core is not None and number in core and number != goal:
                smaller = unsat_core([other for other in core if other != number])
                core = core if smaller is None else smaller
        self.rlimit_used += solver.statistics().get_key_value("rlimit count")
        return None if core is None else tuple(core)
