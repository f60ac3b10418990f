"""Is there a step that breaks a claim from a state in which all claims hold? Asked of z3 over bits, at a fixed size."""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, TypeAlias

import z3

from quorate.analyses.prove.lemmas.truth_table import Instances
from quorate.analyses.prove.lemmas.vocabulary import Clause
from quorate.analyses.prove.lemmas.work_budget import ENCODED, SOLVER_STEPS, Effort, OutOfEffort
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.language.types import NodeType, Type
from quorate.smt.encoding import Encoding
from quorate.smt.solving import answer_of
from quorate.smt.statements import condition
from quorate.smt.terms import Truth, and_, implies, not_, truth
from quorate.smt.values import CannotEncode

Claim: TypeAlias = int | Clause
"""A property of the model, by its number, or a clause."""
Form: TypeAlias = Mapping[str, int]
"""A value for each bound variable, by its rank."""
BEFORE, AFTER = 0, 1


class BreakingSteps:
    """The steps of a model as one formula. Each condition at some values is a variable of its own, so that a claim is
    a few short clauses, and a question takes no time to be put.

    All of it happens in a context of its own, so that the answers do not depend on what z3 was asked before.
    """

    def __init__(self, instances: Instances, properties: Sequence[Property], effort: Effort) -> None:
        self.instances, self.vocabulary, self.effort = instances, instances.vocabulary, effort
        self.own = z3.Context()
        self.encoding = Encoding(instances.build, properties)
        self.names = [action.name for action in self.encoding.system.actions]
        self.states = before, after = self.encoding.first, self.encoding.state("next")
        self._solver = z3.SolverFor("QF_FD", ctx=self.own)
        taken = [z3.Bool(f"action {number}") for number in range(len(self.names))]
        steps = [
            implies(is_taken, and_(step.enabled, self.encoding.equal(after.values, step.after)))
            for is_taken, step in zip(taken, self.encoding.first_steps, strict=True)
        ]
        self._solver.add(*map(self._own, (before.typed, self.encoding.kept(before.values), z3.Or(taken), *steps)))
        self._taken = list(map(self._own, taken))
        self._variables: dict[tuple[int, int, tuple[int, ...]], tuple[Any, Any]] = {}
        self._labels: dict[tuple[int, Claim], Any] = {}
        self._labelled: dict[int, Claim] = {}
        self._translated: dict[int, tuple[Any, Any]] = {}
        self.core: frozenset[Claim] = frozenset()
        """The claims because of which the last answer was that no step breaks one."""
        self._spent = 0

    def _own(self, formula: Truth) -> Any:
        return truth(formula).translate(self.own)

    # -- claims as formulas

    def without_formula(self) -> list[int]:
        """The numbers of the conditions that cannot be told in bits."""
        lost = set()
        for shape, one in enumerate(self.vocabulary.shapes):
            try:
                self._formula(BEFORE, shape, (0,) * len(one.names))
            except CannotEncode:
                lost.add(shape)
        return [number for number, (shape, _) in enumerate(self.vocabulary.uses) if shape in lost]

    def _formula(self, when: int, shape: int, ranks: tuple[int, ...]) -> Truth:
        self.effort.spend(self.vocabulary.shapes[shape].weight, ENCODED)
        state = self.states[when].values
        value, faults = condition(self.instances.system, self.instances.at(shape, ranks), [state, state])
        return and_(value, *(not_(fails) for _, fails in faults))

    def _literal(self, when: int, number: int, meant: bool, form: Form) -> Any:
        """A condition at some values, or its negation, before a step or after it."""
        shape, names = self.vocabulary.uses[number]
        key = when, shape, tuple([form[name] for name in names])
        if key not in self._variables:
            variable = z3.Bool(f"condition {len(self._variables)}", self.own)
            self._solver.add(variable == self._own(self._formula(*key)))
            self._variables[key] = z3.Not(variable), variable
        return self._variables[key][meant]

    def _instances(self, when: int, clause: Clause) -> Iterator[list[Any]]:
        """The literals of a clause at all values. After a step they are negated, and one choice of nodes that are all
        alike is as good as another."""
        used = {name for number, _ in clause for name in self.vocabulary.conditions[number].names}
        bound = {name: kind for name, kind in self.instances.bound.items() if name in used}
        for form in forms(bound, everything=when == BEFORE):
            yield [self._literal(when, number, meant == (when == BEFORE), form) for number, meant in clause]

    def _label(self, when: int, claim: Claim) -> Any:
        """A variable that says that a claim holds before the step, or that it does not after it."""
        if (when, claim) not in self._labels:
            label = self._labels[when, claim] = z3.Bool(f"claim {len(self._labels)}", self.own)
            self._solver.add(z3.Implies(label, self._said(when, claim)))
            if when == BEFORE:
                self._labelled[label.get_id()] = claim
        return self._labels[when, claim]

    def _said(self, when: int, claim: Claim) -> Any:
        if isinstance(claim, int):
            # a step invariant speaks of the states after and before
            states = reversed(self.states) if self._is_of_steps(claim) else (self.states[when],)
            holds = self.encoding.holds(claim, *(state.values for state in states))
            return self._own(holds if when == BEFORE else not_(holds))
        inner, outer = (z3.Z3_mk_or, z3.Z3_mk_and) if when == BEFORE else (z3.Z3_mk_and, z3.Z3_mk_or)
        parts = [self._joined(inner, one) for one in self._instances(when, claim)]
        self.effort.spend(len(parts) / 20, ENCODED)
        return self._joined(outer, parts)

    def _joined(self, join: Any, parts: Sequence[Any]) -> Any:
        """`z3.And` or `z3.Or`, without their checks of each part, which take twenty times as long."""
        return z3.BoolRef(join(self.own.ref(), len(parts), _array(parts)), self.own)

    def _is_of_steps(self, claim: Claim) -> bool:
        return isinstance(claim, int) and self.encoding.properties[claim].kind == "step_invariant"

    # -- questions

    def breaks(self, claim: Claim, assumed: Iterable[Claim], action: int | None = None) -> bool:
        """True if a step breaks a claim where others hold. Then `step` says which, and else `core` why none does."""
        labels = [self._label(BEFORE, one) for one in assumed if not self._is_of_steps(one)]
        taken = [] if action is None else [self._taken[action]]
        if self._is_possible([self._label(AFTER, claim), *taken, *labels]):
            return True
        found = (self._labelled.get(label.get_id()) for label in self._solver.unsat_core())
        self.core = frozenset(one for one in found if one is not None)
        return False

    def stands(self, clause: Clause, assumed: Iterable[Claim]) -> bool:
        """True if no step breaks a clause where it holds with some claims. It is forgotten then: most are not kept."""
        labels = [self._label(BEFORE, one) for one in assumed if not self._is_of_steps(one)]
        return not self._is_possible(labels, self._said(BEFORE, clause), self._said(AFTER, clause))

    def can_begin(self, clause: Clause) -> bool:
        """True if a step can make a clause true of values that it was false of."""
        used = {name for number, _ in clause for name in self.vocabulary.conditions[number].names}
        begun = []
        for form in forms({name: kind for name, kind in self.instances.bound.items() if name in used}):
            before, after = ([self._literal(when, *literal, form) for literal in clause] for when in (BEFORE, AFTER))
            begun.append(z3.And(z3.Not(z3.Or(before)), z3.Or(after)))
        return self._is_possible([], z3.Or(begun))

    def _is_possible(self, labels: Sequence[Any], *for_now: Any) -> bool:
        if for_now:
            self._solver.push()
            self._solver.add(*for_now)
        found = answer_of(self._solver, self.effort.patience, *labels)
        if for_now:
            self._solver.pop()
        # all solvers of a context share the number
        spent = self._solver.statistics().get_key_value("rlimit count")
        self._spent, steps = spent, spent - self._spent
        self.effort.spend(steps, SOLVER_STEPS)
        if found == z3.unknown:
            raise OutOfEffort
        return bool(found == z3.sat)

    def step(self) -> BreakingStep:
        """The step that the last question has found."""
        return BreakingStep(self, self._solver.model())


class BreakingStep:
    """A step by an `action` from the state `before`."""

    def __init__(self, steps: BreakingSteps, solution: Any) -> None:
        self._steps, self._solution = steps, solution
        self.action = next(number for number, taken in enumerate(steps._taken) if z3.is_true(solution.eval(taken)))
        self.before = steps.encoding.native(steps.states[BEFORE].values, self)

    @property
    def after(self) -> State:
        """The state that it leads to."""
        return self._steps.encoding.native(self._steps.encoding.first_steps[self.action].after, self)

    def eval(self, formula: Any, model_completion: bool = False) -> Any:
        """The value of a formula of z3's main context."""
        translated = self._steps._translated
        if (number := formula.get_id()) not in translated:
            # the formula is kept, so that no other gets its number
            translated[number] = formula, formula.translate(self._steps.own)
        return self._solution.eval(translated[number][1], model_completion=model_completion)


def forms(bound: Mapping[str, Type], *, everything: bool = False) -> list[Form]:
    """The choices of values for bound variables: up to renaming for nodes that are all alike, unless all are wanted."""
    groups: dict[Type, list[str]] = {}
    for name, kind in bound.items():
        groups.setdefault(kind, []).append(name)
    options = []
    for kind, names in groups.items():
        choices: Iterable[tuple[int, ...]] = itertools.product(range(kind.cardinality), repeat=len(names))
        if isinstance(kind, NodeType) and kind.symmetric and not everything:
            choices = filter(_is_first_renaming, choices)
        options.append(list(choices))
    names = list(itertools.chain(*groups.values()))
    return [dict(zip(names, itertools.chain(*form), strict=True)) for form in itertools.product(*options)]


def _is_first_renaming(choice: Sequence[int]) -> bool:
    """True if each new value is the next that was not there before."""
    return all(rank <= max((-1, *choice[:place])) + 1 for place, rank in enumerate(choice))


def _array(formulas: Sequence[Any]) -> Any:
    return (z3.Ast * len(formulas))(*[one.ast for one in formulas])
