"""The free parameters of a model as z3 terms, and the arithmetic claims that hold for all their values.

Each constant becomes a term built from its source expression. Sizes and bounds are never identified by their numeric
values.
"""

from collections.abc import Sequence
from typing import Any

import z3

from quorate.analyses.prove.assumptions import parameter_names
from quorate.analyses.prove.parameterized.parametric_model import (
    OPERATOR_BY_FUNCTION,
    LoadCondition,
    ParametricResolver,
)
from quorate.analyses.prove.parameterized.values import find_symbols
from quorate.language.params import BinaryExpression, Expression, Param, evaluate_constant
from quorate.language.types import IntType, NodeType, Type
from quorate.smt.contexts import new_z3_context
from quorate.smt.query_files import save_query
from quorate.smt.terms import BoolTerm, IntTerm, apply_operator, int_lt, not_, or_, to_z3_bool
from quorate.smt.type_encodings import int_bounds
from quorate.smt.values import CannotEncode

ARITHMETIC_RLIMIT = 2_000_000
"""The z3 resource limit for a claim about parameters."""


class SymbolicParameters:
    """A translator from constants to z3 terms.

    `symbols` maps the names of the free parameters to z3 constants. `assumptions` are the conditions under which the
    model loads.
    """

    def __init__(self, resolver: ParametricResolver) -> None:
        self.resolver = resolver
        self.symbols = {name: z3.Int(f"{name}!") for name in resolver.free}
        self.assumptions = [self.condition(condition) for condition in resolver.conditions]
        self._validity_cache: dict[int, tuple[BoolTerm, bool]] = {}
        """The answers of `is_valid` by z3 id. Each entry keeps its claim alive, so that z3 does not reuse the id."""

    def is_symbolic(self, constant: int | Expression) -> bool:
        """Return True if the constant depends on a free parameter."""
        return self.resolver.is_symbolic(constant)

    def concrete_value(self, constant: Any) -> Any:
        """Return the value of a constant. Raises CannotEncode if it depends on a free parameter."""
        if self.is_symbolic(constant):
            raise CannotEncode(f"{constant} is used where the value must not depend on a free parameter")
        return evaluate_constant(constant, self.resolver.values)

    def term(self, constant: int | Expression) -> IntTerm:
        """Translate a constant expression to a z3 term, or to an int if it is concrete."""
        if not self.is_symbolic(constant):
            return self.resolver.operand(constant)
        if isinstance(constant, Param):
            return self.symbols[str(constant.name)]
        if (problem := self.resolver.why_undefined(constant)) is not None:
            raise CannotEncode(problem)
        assert isinstance(constant, BinaryExpression)
        operator = OPERATOR_BY_FUNCTION[constant.function]
        operands = [self.term(constant.left), self.term(constant.right)]
        return apply_operator(operator.name, operands, *self.resolver.constant_bounds(constant))

    def condition(self, condition: LoadCondition) -> BoolTerm:
        return not_(int_lt(self.term(condition.larger), self.term(condition.smaller)))

    def is_valid(self, claim: BoolTerm) -> bool:
        """Return True if z3 proves the arithmetic claim for all values of the parameters at which the model loads."""
        if isinstance(claim, bool):
            return claim
        key = claim.get_id()
        if key not in self._validity_cache:
            self._validity_cache[key] = claim, entails(self.assumptions, claim)
        _, is_valid = self._validity_cache[key]
        return is_valid

    def is_constant(self, term: IntTerm) -> bool:
        """Return True if a term depends on nothing but parameters."""
        return find_symbols(term).keys() <= {symbol.decl().name() for symbol in self.symbols.values()}

    def node_count(self, kind: NodeType) -> IntTerm:
        return self.term(kind.size)

    def assumed_terms(self) -> list[IntTerm]:
        """Return the term of each parameter that occurs in an `Assume`."""
        assumed = [condition for condition in self.resolver.conditions if condition.assumption is not None]
        names = dict.fromkeys(parameter_names([(condition.smaller, condition.larger) for condition in assumed]))
        return [self.symbols[name] if name in self.symbols else self.resolver.values[name] for name in names]

    def is_subrange(self, target: IntType, source: Type) -> bool:
        """Return True if every integer of `source` is in `target`, for all values of the parameters."""
        low, high = int_bounds(source)
        surely_from, surely_to = self._narrowest_bounds(target)
        return source == target or (surely_from <= low and high <= surely_to)

    def out_of_range(self, number: IntTerm, source: Type, target: Type) -> BoolTerm:
        """Return the condition that `number`, of type `source`, is outside the range of `target`."""
        assert isinstance(target, IntType)
        low, high = int_bounds(source)
        lower, upper = target.bounds
        surely_from, surely_to = self._narrowest_bounds(target)
        below = False if low >= surely_from else int_lt(number, self.term(lower))
        above = False if high <= surely_to else int_lt(self.term(upper), number)
        return or_(below, above)

    def _narrowest_bounds(self, kind: IntType) -> tuple[int, int]:
        """Return the range of integers that belong to a type at every parameter value. It may be empty."""
        lower, upper = kind.bounds
        return self.resolver.constant_bounds(lower)[1], self.resolver.constant_bounds(upper)[0]


def entails(premises: Sequence[BoolTerm], claim: BoolTerm) -> bool:
    """Return True if z3 proves an arithmetic claim from the premises."""
    return bool(_solve([*premises, not_(claim)]) == z3.unsat)


def is_satisfiable(formulas: Sequence[BoolTerm]) -> bool:
    """Return True if z3 finds values that satisfy arithmetic formulas."""
    return bool(_solve(formulas) == z3.sat)


def _solve(formulas: Sequence[BoolTerm]) -> z3.CheckSatResult:
    context = new_z3_context()
    solver = z3.Solver(ctx=context)
    solver.set(rlimit=ARITHMETIC_RLIMIT, ctrl_c=False)
    asserted = [to_z3_bool(formula).translate(context) for formula in formulas]
    solver.add(*asserted)
    status = solver.check()
    save_query("parameters", asserted, (), status)
    return status
