"""States of one instance in which a goal is false and no fair step changes anything. A run may end in such a state."""

from collections.abc import Sequence

import z3

from quorate.analyses.prove.cti import holds_natively
from quorate.analyses.prove.lemmas.work_budget import FINITE_RATE, WorkBudget
from quorate.analyses.prove.liveness.claims import LivenessClaim
from quorate.analyses.prove.parameterized.values import find_symbols
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.data.trace import Trace
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.lasso_evaluation import non_stuttering_steps
from quorate.execution.native_run import Execution
from quorate.execution.trace_building.participants import Participants
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.smt.contexts import new_z3_context
from quorate.smt.encoding import ModelEncoding
from quorate.smt.solving import check_sat
from quorate.smt.statements import evaluate_property
from quorate.smt.terms import BoolTerm, and_, not_, or_, to_z3_bool

STUCK_STATE_RLIMIT = 10_000_000
"""z3's `rlimit` for finding one state."""


class StuckStateFinder:
    """A finder of stuck states, reachable or not. With `assumes_premise`, the claim's premise holds in them.

    Raises LoadError or CannotEncode if the instance has no fixed-size encoding.
    """

    def __init__(self, build: ModelBuild, claim: LivenessClaim, budget: WorkBudget, *, assumes_premise: bool) -> None:
        self.build = build
        self.model = build.model
        self.budget = budget
        self.assumes_premise = assumes_premise
        self.instances = claim.instances(self.model)
        self.encoding = ModelEncoding(build, ())
        self.fair = {action.name for action in self.model._meta.actions if action.kind != "init" and action.fair}
        self._conditions: dict[Property, BoolTerm] = {}
        idle = [
            self._is_idle(number)
            for number, action in enumerate(self.encoding.system.actions)
            if action.name in self.fair
        ]
        self._is_stuck = and_(self.encoding.pre_state.well_typed, or_(*map(self._is_pending, self.instances)), *idle)

    def find(self, invariants: Sequence[Property]) -> State | None:
        """Return a stuck state that satisfies the `invariants`, or None if z3 finds none."""
        # A fresh context makes z3's search independent of earlier queries.
        context = new_z3_context()
        solver = z3.Solver(ctx=context)
        solver.set("rlimit", STUCK_STATE_RLIMIT)
        solver.add(to_z3_bool(and_(self._is_stuck, *map(self._holds, invariants))).translate(context))
        status = check_sat(solver, self.budget.deadline)
        self.budget.spend(solver.statistics().get_key_value("rlimit count"), FINITE_RATE)
        if status != z3.sat:
            return None
        state = self.encoding.decode_state(self.encoding.pre_state.values, solver.model().translate(z3.main_ctx()))
        # Python also counts a pruned step as enabled.
        moves = any(step.action in self.fair for step in non_stuttering_steps(self.model, state))
        return None if moves or self._pending_instance(state) is None else state

    def explain(self, state: State) -> Trace:
        """Return a trace of this one state, with the reason why the goal is false."""
        instance = self._pending_instance(state)
        assert instance is not None
        reason = explain_property(Property("invariant", instance.goal), self.model._interpreter.at(state))
        return Participants(self.model).trace("run", instance.name, Execution(state), reason=reason)

    def _pending_conditions(self, instance: LivenessClaim) -> list[tuple[Property, bool]]:
        """Return the conditions that must have the given truth values while the instance awaits its goal."""
        conditions = [(Property("invariant", instance.goal), False)]
        if self.assumes_premise and instance.premise is not None:
            conditions.append((Property("invariant", instance.premise), True))
        return conditions

    def _pending_instance(self, state: State) -> LivenessClaim | None:
        view = self.model._interpreter.at(state)
        for instance in self.instances:
            if all(holds_natively(prop, view) == value for prop, value in self._pending_conditions(instance)):
                return instance
        return None

    def _is_pending(self, instance: LivenessClaim) -> BoolTerm:
        conditions = self._pending_conditions(instance)
        return and_(*(self._holds(prop) if value else not_(self._holds(prop)) for prop, value in conditions))

    def _holds(self, prop: Property) -> BoolTerm:
        if prop not in self._conditions:
            system: ir.System = self.build.system([prop])
            value, faults = evaluate_property(system, system.properties[0], [self.encoding.pre_state.values] * 2)
            self._conditions[prop] = and_(value, *(not_(fails) for _, fails in faults))
        return self._conditions[prop]

    def _is_idle(self, action: int) -> BoolTerm:
        before, prefix = self.encoding.pre_state.values, f"fair step {action}."
        step = self.encoding.encode_step(action, before, prefix)
        fails = or_(*(condition for _, condition in step.faults))
        moves = or_(fails, step.pruned, and_(step.enabled, not_(self.encoding.equal(before, step.after))))
        arguments = [symbol for name, symbol in sorted(find_symbols(moves).items()) if name.startswith(prefix)]
        return z3.ForAll(arguments, not_(moves)) if arguments else not_(moves)
