"""Hypothesis selection from the unsat core of a proof at the model's concrete parameter values. Irrelevant hypotheses
can make z3 diverge on a parameterized query that it solves immediately without them."""

import functools
from collections.abc import Callable, Sequence
from contextlib import suppress

import z3

from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.host.deadline import WorkLimit, WorkLimitExceeded
from quorate.language.properties.base import Property
from quorate.smt.contexts import new_z3_context
from quorate.smt.encoding import ModelEncoding
from quorate.smt.statements import SymbolicStep, evaluate_property
from quorate.smt.terms import and_, implies, not_, or_, to_z3_bool
from quorate.smt.values import CannotEncode

SELECTION_RLIMIT = 10_000_000
"""The z3 resource limit (`rlimit`) for one query."""
MAX_ENCODING_TERMS = 400_000
"""The terms for encoding the properties, or one action. The whole of `raft-full` takes 137,000."""


class HypothesisSelector:
    """A selector of the hypotheses that an induction step needs. `rlimit_used` totals z3's resource count."""

    def __init__(self, build: ModelBuild, properties: Sequence[Property]) -> None:
        self.build, self.properties, self.rlimit_used = build, properties, 0
        self._cache: dict[tuple[int, int, tuple[int, ...]], tuple[int, ...] | None] = {}
        self._steps: dict[int, SymbolicStep | None] = {}
        self.refuted: set[tuple[int, int, tuple[int, ...]]] = set()
        """The arguments of `select` with a counterexample to induction, which no parameterized proof can exclude."""

    @functools.cached_property
    def _encoding(self) -> ModelEncoding | None:
        return _encode_briefly(lambda: ModelEncoding(self.build, self.properties, with_steps=False))

    def select(self, goal: int, action: int, hypotheses: tuple[int, ...]) -> tuple[int, ...] | None:
        """Return a minimal subset of `hypotheses` under which `action` preserves `goal`, or None if z3 finds no proof.
        The goal itself is never dropped."""
        key = goal, action, hypotheses
        if key not in self._cache:
            self._cache[key] = None if self._encoding is None else self._minimal_unsat_core(self._encoding, *key)
        return self._cache[key]

    def _minimal_unsat_core(
        self, encoding: ModelEncoding, goal: int, action: int, hypotheses: tuple[int, ...]
    ) -> tuple[int, ...] | None:
        before = encoding.pre_state
        if action not in self._steps:
            self._steps[action] = _encode_briefly(lambda: encoding.encode_step(action, before.values, f"a{action}.0."))
        if (step := self._steps[action]) is None:
            return None
        system = encoding.system
        holds, faults = evaluate_property(system, system.properties[goal], [step.after, before.values])
        violated = not_(and_(holds, *(not_(fails) for _, fails in faults)))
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

        def check(subset: Sequence[int]) -> z3.CheckSatResult:
            return solver.check(*(z3.Bool(str(number), ctx) for number in subset))

        def unsat_core(subset: Sequence[int]) -> list[int]:
            used = {int(str(label)) for label in solver.unsat_core()}
            return [number for number in subset if number in used or number == goal]

        status = check(hypotheses)
        if status == z3.sat:
            # The goal may fail only by exceeding a capacity, which a parameterized proof does not have.
            may_fail = to_z3_bool(or_(*(fails for _, fails in faults))).translate(ctx)
            if z3.is_false(solver.model().eval(may_fail, model_completion=True)):
                self.refuted.add((goal, action, hypotheses))
        core = unsat_core(hypotheses) if status == z3.unsat else []
        for number in reversed(core):
            rest = [other for other in core if other != number]
            if number in core and number != goal and check(rest) == z3.unsat:
                core = unsat_core(rest)
        self.rlimit_used += solver.statistics().get_key_value("rlimit count")
        return tuple(core) if status == z3.unsat else None


def _encode_briefly[T](encode: Callable[[], T]) -> T | None:
    """Return an encoding, or None if there is none within `MAX_ENCODING_TERMS`. Selection is only an aid to z3."""
    with suppress(LoadError, CannotEncode, WorkLimitExceeded), WorkLimit(MAX_ENCODING_TERMS).activate():
        return encode()
    return None
