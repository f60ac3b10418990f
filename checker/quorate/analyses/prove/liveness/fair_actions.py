"""Exact formulas for the steps of fair actions.

Fairness forces a step only if it is really enabled. An encoding that allows more steps than the model is sound for
invariants, but here it would prove progress that never happens. Leaving out a fair action is sound.
"""

import itertools
import math
from collections.abc import Callable, Collection, Iterator, Sequence
from functools import cached_property
from typing import Any

import z3

from quorate.analyses.prove.liveness.solver import LivenessSolver
from quorate.analyses.prove.parameterized.comprehensions import is_enumerable
from quorate.analyses.prove.parameterized.scalar_encodings import FirstOrderScalar, ValueShape
from quorate.analyses.prove.parameterized.statements import ParameterizedExecutor, ParameterizedStep, encode_action
from quorate.analyses.prove.parameterized.values import TaggedRecord, Value, equal_terms, for_all, free_variables
from quorate.compiler import ir
from quorate.data.reasons.liveness import FairnessNotUsed
from quorate.data.verdict import FairAction
from quorate.language.inspection.unbounded_int import has_unbounded_int
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.types import NodeType, SetType
from quorate.smt.terms import BoolTerm, and_, implies, not_
from quorate.smt.values import CannotEncode

MAX_ENUMERATED_STEPS = 64
StepTest = Callable[[list[Value], list[Value]], BoolTerm]
"""A condition on the states before and after a step."""


class FairStep:
    """The steps of the fair action with the index `number`. Raises CannotEncode if they have no exact encoding.

    `rivals` are the actions whose steps can satisfy the same fairness constraint, including this one. `arguments` are
    arbitrary, and distinct from those of `solver.transition`.
    """

    def __init__(self, solver: LivenessSolver, number: int, constraint: FairnessSpec) -> None:
        actions = solver.system.actions
        self.solver = solver
        self.number = number
        self.name = actions[number].name
        self.choices = actions[number].choices
        self.rivals = [index for index, action in enumerate(actions) if action.name in constraint.actions]
        self.fairness = FairAction(constraint.name, constraint.strength, constraint.per)
        self.is_weak_under_loss = constraint.is_weak_under_loss
        if constraint.where is not None:
            raise CannotEncode("`where=` selects only some of its steps")
        if actions[number].picks:
            raise CannotEncode("it picks from a set, and fairness does not force any one candidate")
        if any(has_unbounded_int(choice.domain.type) for choice in self.choices):
            raise CannotEncode("it has infinitely many arguments")
        # No action has a space in its name, so these constants differ from all others.
        self.arguments = [
            solver.theory.encoding(choice.domain.type).unknown(f"fair step {number}.{choice.name}")
            for choice in self.choices
        ]
        if not all(map(self._can_quantify, self.choices)):
            raise CannotEncode("a proof cannot quantify over its arguments")
        self._steps = [(bound, guard, self._encode(solver.before, values)) for bound, guard, values in self._families()]
        for bound, _, step in self._steps:
            _closed(for_all(bound, step.enabled))

    @cached_property
    def only_stutters(self) -> BoolTerm:
        """The condition that no enabled step changes the state, which for fairness means that none is enabled."""
        return self.is_idle(self.solver.stutters, range(len(self.solver.before)))

    @cached_property
    def guard(self) -> BoolTerm:
        """The condition that the step is enabled for the arguments of `solver.transition`, for validation."""
        return self._encode(self.solver.before, self.solver.transition(self.number).arguments).enabled

    def is_useful(self, state: list[Value], is_quiet: StepTest) -> BoolTerm:
        """Return the condition that the step with `arguments` is enabled in `state`, and is not quiet. A handler that
        is weakly fair under loss gets its message first."""
        if self.is_weak_under_loss:
            state = self._with_message(state)
        step = self._encode(state, self.arguments)
        return _closed(and_(step.enabled, not_(is_quiet(state, step.after))))

    def _with_message(self, state: list[Value]) -> list[Value]:
        solver = self.solver
        network: Any = solver.system.actions[self.number].receives
        domain: Any = self.choices[0].domain
        message = TaggedRecord(domain.option, self.arguments[0])
        executor = ParameterizedExecutor(solver.theory, solver.system, [state, state], f"fair step {self.number}", {})
        contents = executor.add_or_discard(domain.container.type, state[network], message, add=True)
        return [contents if variable == network else value for variable, value in enumerate(state)]

    def is_idle(self, is_quiet: StepTest, constant: Collection[int]) -> BoolTerm:
        """Return the condition that every enabled step from the state `solver.before` is quiet. A quiet step leaves at
        least the variables with the indices `constant` unchanged."""
        claims = []
        for bound, guard, step in self._steps:
            effects = [is_quiet(self.solver.before, step.after), *self._adds_nothing(step, bound, constant)]
            claims += [for_all(bound, implies(and_(guard, step.enabled), effect)) for effect in effects]
        return _closed(and_(*claims))

    def _adds_nothing(self, step: ParameterizedStep, bound: list[Any], constant: Collection[int]) -> Iterator[BoolTerm]:
        """Yield "this set is unchanged" for just the items that the step adds, such as the messages that it sends.

        The claim for all items implies these instances, but z3 has no term that would lead it to them.
        """
        for growth in step.growths:
            write = growth.node
            if not isinstance(write, ir.Update) or write.operator != "add" or write.target.path:
                continue
            variable = write.target.variable
            if variable in constant and isinstance(write.target.type, SetType):
                memberships = (state[variable](growth.value) for state in (self.solver.before, step.after))
                claim = implies(growth.reached, equal_terms(*memberships))
                yield for_all([var for var in free_variables(claim) if not any(map(var.eq, bound))], claim)

    def shares_instance_with(self, rival: int) -> BoolTerm:
        """Return a condition that holds if `solver.transition(rival)` counts for the same `fair_per` values."""
        choices = self.solver.system.actions[rival].choices
        theirs = {
            c.name: (c.domain.type, v) for c, v in zip(choices, self.solver.transition(rival).arguments, strict=True)
        }
        equalities = []
        for choice, value in zip(self.choices, self.arguments, strict=True):
            kind, other = theirs.get(choice.name, (None, None))
            # Values of different types may count as the same, so they give no condition.
            if choice.name in self.fairness.per and kind == choice.domain.type:
                equalities.append(self.solver.theory.encoding(choice.domain.type).equal(value, other))
        return and_(*equalities)

    def _encode(self, state: list[Value], arguments: Sequence[Value]) -> ParameterizedStep:
        solver = self.solver
        solver.charge_encoding(solver.system.actions[self.number])
        step = encode_action(solver.theory, solver.system, self.number, state, {}, arguments)
        if not step.is_exact:
            raise CannotEncode("one of its conditions has no exact encoding")
        return step

    def _families(self) -> Iterator[ValueShape]:
        """Yield the arguments over bound variables. Constants would not do: the Skolem term of a `max()` in the step
        must depend on the arguments."""
        for shapes in itertools.product(*map(self._argument_shapes, self.choices)):
            bound = [variable for variables, _, _ in shapes for variable in variables]
            yield bound, and_(*(guard for _, guard, _ in shapes)), [value for _, _, value in shapes]

    @cached_property
    def _enumerated_choices(self) -> list[ir.Choice]:
        """The arguments that range over a few ordered nodes. z3 would not find instances such as `(i + 1) % 6`."""
        choices = []
        for choice in self.choices:
            match choice.domain.type:
                case NodeType(symmetric=False, size=int()):
                    choices.append(choice)
        count = math.prod(choice.domain.type.cardinality for choice in choices)
        return choices if count <= MAX_ENUMERATED_STEPS else []

    def _can_quantify(self, choice: ir.Choice) -> bool:
        """Return True if each value that a quantifier visits is a real argument, or else disables the step."""
        return isinstance(choice.domain, ir.Elements) or is_enumerable(self.solver.theory, choice.domain.type)

    def _argument_shapes(self, choice: ir.Choice) -> list[ValueShape]:
        kind, theory = choice.domain.type, self.solver.theory
        if choice in self._enumerated_choices:
            return [([], True, index) for index in range(kind.cardinality)]
        shapes: list[ValueShape] = list(theory.encoding(kind).shapes())
        if isinstance(choice.domain, ir.AllOf) and isinstance(kind, SetType):
            # z3 does not invent sets, so offer it the empty set and the full one.
            shapes.append(([], True, lambda item: False))
            if isinstance(element := theory.encoding(kind.element), FirstOrderScalar):
                shapes.append(([], True, element.in_range))
        return shapes


def _closed(formula: BoolTerm) -> BoolTerm:
    """Return the formula, unless a loop variable has escaped into it, where it would stand for any one iteration."""
    if free_variables(formula):
        raise CannotEncode("it has a guard inside a comprehension")
    return formula


def find_fair_steps(solver: LivenessSolver) -> tuple[list[FairStep], list[FairnessNotUsed]]:
    """Return the fair actions that a proof may rely on, and the reason for each of the others."""
    usable: list[FairStep] = []
    unused: list[FairnessNotUsed] = []
    # A handler has one action in the IR for each message type and network.
    for number, action in enumerate(solver.system.actions):
        for constraint in solver.model._meta.fairness:
            if action.name not in constraint.actions:
                continue
            try:
                usable.append(FairStep(solver, number, constraint))
            except (CannotEncode, z3.Z3Exception) as error:
                unused.append(FairnessNotUsed(action.name, str(error)))
    return usable, list(dict.fromkeys(unused))
