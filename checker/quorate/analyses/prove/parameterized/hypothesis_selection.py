"""Which of many hypotheses a step needs, as a proof at the model's own numbers tells.

For any number of nodes z3 may go astray among hypotheses that have nothing to do with a question, and answer at once
without them.
"""

from __future__ import annotations

import functools
from collections.abc import Sequence

import z3

from quorate.compiler.build import Build
from quorate.data.errors import LoadError
from quorate.language.properties.base import Property
from quorate.smt.encoding import Encoding
from quorate.smt.terms import and_, implies, not_, truth

STEPS = 10_000_000
"""How many steps of its own z3 may take for one question."""


class FewHypotheses:
    """Chooses among some properties of a model with values. `spent` counts the steps of z3."""

    def __init__(self, build: Build, properties: Sequence[Property]) -> None:
        self.build, self.properties, self.spent = build, properties, 0
        self._known: dict[tuple[int, int, tuple[int, ...]], tuple[int, ...] | None] = {}

    @functools.cached_property
    def _encoding(self) -> Encoding | None:
        try:
            return Encoding(self.build, self.properties)
        except LoadError:
            return None

    def needed(self, goal: int, action: int, hypotheses: tuple[int, ...]) -> tuple[int, ...] | None:
        """Some of the hypotheses with which an action keeps a property, of which none can be spared but the property
        itself; None if there is no such proof."""
        key = goal, action, hypotheses
        if key not in self._known:
            self._known[key] = None if self._encoding is None else self._needed(self._encoding, *key)
        return self._known[key]

    def _needed(self, encoding: Encoding, goal: int, action: int, hypotheses: Sequence[int]) -> tuple[int, ...] | None:
        before, step = encoding.first, encoding.first_steps[action]
        broken = not_(encoding.holds(goal, step.after, before.values))
        told = (implies(z3.Bool(str(number)), encoding.first_holds[number]) for number in hypotheses)
        # in a context of its own z3 takes the same steps, whatever it was asked before
        own = z3.Context()
        solver = z3.SolverFor("QF_FD", ctx=own)
        solver.set("rlimit", STEPS)
        solver.add(truth(and_(before.typed, encoding.kept(before.values), step.enabled, broken, *told)).translate(own))

        def core(some: Sequence[int]) -> list[int] | None:
            if solver.check(*(z3.Bool(str(number), own) for number in some)) != z3.unsat:
                return None
            used = {int(str(label)) for label in solver.unsat_core()}
            return [number for number in some if number in used or number == goal]

        found = core(hypotheses)
        for number in reversed(found or []):
            if found is not None and number in found and number != goal:
                fewer = core([other for other in found if other != number])
                found = found if fewer is None else fewer
        self.spent += solver.statistics().get_key_value("rlimit count")
        return None if found is None else tuple(found)
