"""The formulas of one liveness claim for all values of the free parameters, and the solver that decides them."""

import time
from collections.abc import Mapping, Sequence

from quorate.analyses.prove.lemmas.vocabulary import load_properties
from quorate.analyses.prove.lemmas.work_budget import QUANTIFIED_RATE, WorkBudget
from quorate.analyses.prove.liveness.claims import LivenessClaim
from quorate.analyses.prove.parameterized.comprehensions import is_enumerable
from quorate.analyses.prove.parameterized.evaluator import evaluate_condition
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.parameterized.values import Value
from quorate.analyses.prove.queries import Query, QueryAnswer
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import walk_ir
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Predicate
from quorate.language.types import SetType
from quorate.smt.terms import BoolTerm, and_, or_
from quorate.smt.values import CannotEncode

QUERY_RATE, NODE_RATE = 60, 8_000
"""Queries set up per second, and IR nodes encoded per second, on an idle machine."""


class LivenessSolver(ParameterizedSolver):
    """A solver whose properties are the `invariants`, followed by the claim's goal and its premise, if any.

    All work is charged to `budget`. Raises CannotEncode or LoadError if the claim or the model is outside the rule.
    """

    def __init__(
        self,
        build: ModelBuild,
        claim: LivenessClaim,
        invariants: Sequence[Property],
        free: Sequence[str],
        budget: WorkBudget,
        query_time: float,
    ) -> None:
        _refuse_unsupported_model(build.model)
        conditions = [claim.goal] if claim.premise is None else [claim.goal, claim.premise]
        atoms = [as_invariant(build.model, claim, condition) for condition in conditions]
        super().__init__(build, [*invariants, *atoms], free)
        # A safety proof may ignore these guards. Here they decide whether a run is cut off.
        self.network_limits = {}
        self.claim = claim
        self.budget = budget
        self.query_time = query_time
        self.goal = len(invariants)
        self.premise = None if claim.premise is None else self.goal + 1
        self.atoms = range(self.goal, len(self.properties))
        self.actions = range(len(self.system.actions))
        self.charge_encoding(self.system.actions)
        self._refuse_unsupported_code()

    def _refuse_unsupported_code(self) -> None:
        for error in (*self.step_errors(), *map(self.property_error, self.atoms)):
            if error is not None:
                raise CannotEncode(error.message)
        for node in walk_ir(self.system.actions):
            match node:
                # This set also has ill-typed elements, so a step that stutters would seem to change it.
                case ir.Operate(SetType(element=element), "full") if not is_enumerable(self.theory, element):
                    raise CannotEncode(f"a step builds the set of all values of {element.describe()}")

    # -- formulas

    def holds(self, atom: int, state: list[Value]) -> BoolTerm:
        """Encode the goal or the premise in `state`. The result is exact where its evaluation does not fail."""
        return self._evaluate_atom(atom, state)[0]

    def may_fail(self, atom: int) -> BoolTerm:
        """Return a condition that holds if evaluating the goal or the premise raises an error."""
        return self._evaluate_atom(atom, self.before)[1]

    def _evaluate_atom(self, atom: int, state: list[Value]) -> tuple[BoolTerm, BoolTerm]:
        bindings = {}
        condition = self.system.properties[atom].condition
        if self.claim.prop.each:
            # The quantified arguments become constants, which keep one arbitrary value throughout the proof.
            assert isinstance(condition, ir.Fold)
            for (name, _), loop in zip(self.claim.prop.each, condition.loops, strict=True):
                assert isinstance(loop.domain, ir.AllOf)
                bindings[loop.slot] = self.theory.encoding(loop.domain.type).unknown(f"for each {name}")
            condition = condition.element
        value, faults = evaluate_condition(self.theory, self.system, [state, state], condition, bindings)
        return value, or_(*(fails for _, fails in faults))

    def is_unchanged(self, variable: int, old: list[Value], new: list[Value]) -> BoolTerm:
        if old[variable] is new[variable]:
            return True
        return self.theory.encoding(self.system.variables[variable][1]).equal(old[variable], new[variable])

    def stutters(self, old: list[Value], new: list[Value]) -> BoolTerm:
        return and_(*(self.is_unchanged(variable, old, new) for variable in range(len(old))))

    # -- queries

    def refute(self, claims: Sequence[BoolTerm], facts: Mapping[int, BoolTerm], share: float) -> frozenset[int] | None:
        """Return the keys of the facts from which z3 shows `claims` to be contradictory, or None without a proof.

        z3 gets `share` of the resource limit of an induction step. Raises the errors of `WorkBudget.spend`.
        """
        if and_(*claims) is False:
            return frozenset()
        used_before = self.rlimit_used
        query = Query("step", -1, seconds=self.query_time)
        start = time.process_time()
        answer = self._refute(list(claims), facts, query, start, share=share)
        answer = self._retry_with_counts(answer, claims, facts, query, start, share)
        self._charge_query(used_before)
        return frozenset(answer.core) if answer.status == "yes" else None

    def answer(self, query: Query) -> QueryAnswer:
        used_before = self.rlimit_used
        answer = super().answer(query)
        self._charge_query(used_before)
        return answer

    def charge_encoding(self, code: object) -> None:
        """Charge the budget for encoding a part of the IR once."""
        self.budget.spend(sum(1 for _ in walk_ir(code)), NODE_RATE)

    def _charge_query(self, used_before: int) -> None:
        self.budget.spend(1, QUERY_RATE)
        self.budget.spend(self.rlimit_used - used_before, QUANTIFIED_RATE)


def _refuse_unsupported_model(model: Model) -> None:
    for constraint in model._meta.constraints():
        raise CannotEncode(f"the @constraint {constraint.name} cuts runs off")
    for name in model._meta.variables:
        if model._declared[name]._is_history:
            raise CannotEncode(f"the history variable {name} would count as a change of state")


def as_invariant(model: Model, claim: LivenessClaim, condition: Predicate) -> Property:
    """Return a state property for a condition of the claim. A quantified one becomes `all(condition(...) for ...)`."""
    if not claim.prop.each:
        return Property("invariant", condition, given=f"{condition.__name__} of {claim.name}")
    loops = []
    for name, declaration in claim.prop.each:
        type_name = declaration.name or ""
        if declaration.is_variable or model._declared.get(type_name) is not declaration:
            raise CannotEncode(f"the type of the argument {name} of {claim.name} is not a named type of the model")
        loops.append(f"for each_{name} in m.{type_name}")
    code = condition.__code__
    arguments = ["m", *(f"each_{name}" for name in code.co_varnames[1 : code.co_argcount])]
    source = "\n".join(
        [
            "from quorate import invariant",
            "@invariant",
            "def for_each(m):",
            f"    return all(condition({', '.join(arguments)}) {' '.join(loops)})",
        ]
    )
    [wrapper] = load_properties(f"{source}\n", f"conditions of {claim.name}", {"condition": condition})
    return Property("invariant", wrapper.predicate, given=f"{condition.__name__} of {claim.name}")
