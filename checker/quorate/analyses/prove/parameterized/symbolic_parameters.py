"""Compilation of a model with symbolic parameters, so that node counts and integer bounds are unknown.

The model is recompiled, and each constant becomes a z3 term built from its source expression. Sizes and bounds are
never identified by their numeric values.
"""

from __future__ import annotations

import copy
from collections.abc import Iterator, Sequence
from typing import Any

import z3

from quorate.compiler.build import ModelBuild
from quorate.compiler.ops import OPERATORS
from quorate.data.errors import Diagnostic, LoadError, ParameterError
from quorate.language.actions import ActionDeclaration
from quorate.language.collections import Bag, Map, Seq, Set
from quorate.language.declarations import Declaration, Int, Node, Record, Resolver
from quorate.language.model import Model
from quorate.language.networks import Network, _fifo_type
from quorate.language.params import BinaryExpression, Constant, Expression, Param, unknown_parameter
from quorate.language.source.locations import find_declaration
from quorate.language.types import (
    WIDE_INT,
    BagType,
    IntType,
    MapType,
    NetworkType,
    NodeType,
    SeqType,
    SetType,
    Type,
    UnionType,
)
from quorate.smt.terms import BoolTerm, IntTerm, apply_operator, int_lt, not_, or_, to_z3_bool
from quorate.smt.type_encodings import int_bounds, reject_version_types
from quorate.smt.values import CannotEncode

PLACEHOLDER_SIZE = 4096
"""A size above any real node count. It is used only to compute the ranges of expressions that count nodes."""
UNBOUNDED_LENGTH = 1024
"""A `max_len` of this value or more marks a sequence as unbounded. The compiler needs a concrete number."""
ARITHMETIC_RLIMIT = 2_000_000
"""The z3 resource limit for a claim about parameters, about two seconds."""

_OPERATOR_BY_FUNCTION = {row.python: row for row in OPERATORS.values()}


class ParametricIntType(IntType):
    """An integer type with a bound that depends on a symbolic parameter. `lo` and `hi` are its widest bounds."""

    def __init__(self, declared: Int, lo: int, hi: int) -> None:
        super().__init__(lo, hi)
        self._declared = declared.lo, declared.hi

    @property
    def bounds(self) -> tuple[int | Expression, int | Expression]:
        return self._declared

    def key(self) -> tuple[Any, ...]:
        # Bounds with the same source text are interchangeable.
        return tuple(map(str, self._declared))

    def describe(self) -> str:
        lo, hi = self._declared
        return f"{lo}..{hi}"


class ParametricNodeType(NodeType):
    """A node type whose `size` is an expression over symbolic parameters."""

    def __init__(self, declared: Node) -> None:
        super().__init__(PLACEHOLDER_SIZE, symmetric=declared.symmetric, prefix=declared.prefix or "n")
        self._size = declared.n

    @property
    def size(self) -> int | Expression:
        return self._size

    def key(self) -> tuple[Any, ...]:
        return (str(self._size), self.name, self.symmetric)


class SymbolicParameters(Resolver):
    """A type resolver that keeps the `free` parameters symbolic and decides arithmetic claims about them.

    `symbols` maps their names to z3 constants. `assumptions` are the conditions under which the model loads.
    """

    is_concrete = False

    def __init__(self, values: dict[str, Constant], free: dict[str, Param]) -> None:
        super().__init__(values)
        self._minimums = {name: WIDE_INT.lo if param.minimum is None else param.minimum for name, param in free.items()}
        self.symbols = {name: z3.Int(f"{name}!") for name in free}
        self.assumptions: list[BoolTerm] = []
        for name, symbol in self.symbols.items():
            self.assumptions += [symbol >= self._minimums[name], symbol <= WIDE_INT.hi]
        self._validity_cache: dict[str, bool] = {}

    # -- constants

    def is_symbolic(self, constant: int | Expression) -> bool:
        """Return True if the constant depends on a free parameter."""
        if isinstance(constant, BinaryExpression):
            return self.is_symbolic(constant.left) or self.is_symbolic(constant.right)
        return isinstance(constant, Param) and constant.name in self.symbols

    def constant_bounds(self, value: int | Expression) -> tuple[int, int]:
        if not self.is_symbolic(value):
            return super().constant_bounds(value)
        if isinstance(value, BinaryExpression):
            interval = _OPERATOR_BY_FUNCTION[value.function].interval
            assert interval is not None
            return interval(self.constant_bounds(value.left), self.constant_bounds(value.right))
        assert isinstance(value, Param)
        return self._minimums[str(value.name)], WIDE_INT.hi

    def concrete_value(self, constant: Any) -> Any:
        """Return the value of a constant. Raises CannotEncode if it depends on a free parameter."""
        if self.is_symbolic(constant):
            raise CannotEncode(f"{constant} is used where the value must not depend on a free parameter")
        return constant.resolve(self.values) if isinstance(constant, Expression) else constant

    def term(self, constant: int | Expression) -> IntTerm:
        """Translate a constant expression to a z3 term, or to an int if it is concrete."""
        if not self.is_symbolic(constant):
            return self.resolve_int(constant, "a constant")
        if isinstance(constant, Param):
            return self.symbols[str(constant.name)]
        assert isinstance(constant, BinaryExpression)
        operator = _OPERATOR_BY_FUNCTION[constant.function]
        operands = [self.term(constant.left), self.term(constant.right)]
        if (
            operator.fault_kind is not None
            and self.constant_bounds(constant.right)[0] <= 0 <= self.constant_bounds(constant.right)[1]
        ):
            raise CannotEncode(f"the divisor in {constant} may be 0")
        return apply_operator(operator.name, operands, *self.constant_bounds(constant))

    def is_valid(self, claim: BoolTerm) -> bool:
        """Return True if z3 proves the arithmetic claim for all values of the parameters."""
        if isinstance(claim, bool):
            return claim
        key = claim.sexpr()
        if key not in self._validity_cache:
            context = z3.Context()
            solver = z3.Solver(ctx=context)
            solver.set("rlimit", ARITHMETIC_RLIMIT)
            solver.add(*(to_z3_bool(formula).translate(context) for formula in (*self.assumptions, z3.Not(claim))))
            self._validity_cache[key] = solver.check() == z3.unsat
        return self._validity_cache[key]

    def node_count(self, kind: NodeType) -> IntTerm:
        return self.term(kind.size)

    # -- types, which have no size limits here because their values are never enumerated

    def resolve_int(self, value: Any, role: str) -> int:
        if self.is_symbolic(value):
            raise CannotEncode(f"{role} must not depend on a free parameter, but is {value}")
        return super().resolve_int(value, role)

    def type(self, declaration: Declaration) -> Type:
        entry = self._cache.get(id(declaration))
        if entry is None:
            kind = self._build_type(declaration)
            entry = self._cache[id(declaration)] = declaration, kind.with_name(kind.name or declaration.name)
        return entry[1]

    def records_of(self, kind: Type) -> list[Record]:
        """Return the declarations of the record or message type `kind`, which alone have its symbolic capacities."""
        return [entry for entry, resolved in self._cache.values() if isinstance(entry, Record) and resolved == kind]

    def _build_type(self, declaration: Declaration) -> Type:
        match declaration:
            case Node() if self.is_symbolic(declaration.n):
                node_type = ParametricNodeType(declaration)
                self.assumptions.append(not_(int_lt(self.node_count(node_type), 1)))
                return node_type
            case Map():
                return MapType(self.type(declaration.key_type), self.type(declaration.value_type))
            case Set():
                return SetType(self.type(declaration.element))
            case Bag():
                return BagType(self.type(declaration.element), PLACEHOLDER_SIZE)
            case Seq():
                length = (
                    UNBOUNDED_LENGTH
                    if self.is_symbolic(declaration.max_len)
                    else self.resolve_int(declaration.max_len, "a length")
                )
                return SeqType(self.type(declaration.element), length)
            case Network():
                return self._build_network_type(declaration)
        return declaration.resolve(self)

    def _build_network_type(self, declaration: Network) -> NetworkType:
        messages: Any = tuple(self.type(message) for message in declaration.messages)
        union, form = UnionType(messages), declaration.form
        contents: Type = SetType(union) if form == "set" else BagType(union, PLACEHOLDER_SIZE)
        if declaration.chosen_order(self) == "fifo":
            form, contents = "fifo", _fifo_type(messages, union, UNBOUNDED_LENGTH)
        return NetworkType(messages, form, contents, loss=declaration.loss and form != "set")

    def int_type(self, declaration: Int) -> IntType:
        bounds = declaration.lo, declaration.hi
        if not any(map(self.is_symbolic, bounds)):
            return super().int_type(declaration)
        low, high = map(self.term, bounds)
        self.assumptions += [not_(int_lt(high, low)), not_(int_lt(low, WIDE_INT.lo)), not_(int_lt(WIDE_INT.hi, high))]
        (lo, _), (_, hi) = map(self.constant_bounds, bounds)
        return ParametricIntType(declaration, max(lo, WIDE_INT.lo), min(hi, WIDE_INT.hi))

    def is_subrange(self, target: IntType, source: Type) -> bool:
        """Return True if every integer of `source` is in `target`, for all values of the parameters."""
        (low, high), (lower, upper) = int_bounds(source), target.bounds
        return source == target or (self.constant_bounds(lower)[1] <= low and high <= self.constant_bounds(upper)[0])

    def out_of_range(self, number: IntTerm, source: Type, target: Type) -> BoolTerm:
        """Return the condition that `number`, of type `source`, is outside the range of `target`."""
        assert isinstance(target, IntType)
        (low, high), (lower, upper) = int_bounds(source), target.bounds
        below = False if low >= self.constant_bounds(lower)[1] else int_lt(number, self.term(lower))
        return or_(below, False if high <= self.constant_bounds(upper)[0] else int_lt(self.term(upper), number))


def parameterize_model(model: Model, names: Sequence[str]) -> tuple[Model, SymbolicParameters]:
    """Return a copy of the model with the integer parameters `names` symbolic. It can be compiled but not run. Raises
    LoadError if a declaration cannot be encoded, and ParameterError if a name is not an integer parameter."""
    declared = {**model.parameters(), **model._node_counts()}
    for name in names:
        if name not in declared:
            raise unknown_parameter(type(model).__name__, name, declared)
        if declared[name].choices is not None:
            raise ParameterError(f"the parameter {name} is not an integer: it is {declared[name].allowed()}")
    params = SymbolicParameters(dict(model.parameters_in_use), {name: declared[name] for name in names})
    diagnostics = tuple(_declaration_errors(model, params))
    if diagnostics:
        raise LoadError(f"cannot encode {type(model).__name__} for a parameterized proof", diagnostics=diagnostics)
    clone = copy.copy(model)
    clone._resolve_declarations(params)
    return clone, params


def parameterize_build(build: ModelBuild, names: tuple[str, ...]) -> tuple[ModelBuild, SymbolicParameters]:
    """Return a `ModelBuild` with the parameters `names` symbolic. Raises the same errors as `parameterize_model`."""
    model, params = parameterize_model(build.model, names)
    return ModelBuild(model, build.cache_dir), params


def _declaration_errors(model: Model, params: SymbolicParameters) -> Iterator[Diagnostic]:
    """Yield a diagnostic for each variable or action whose declared types cannot be encoded."""
    kinds = {name: [kind] for name, kind in model._declared.items()}
    kinds |= {name: list(action.arguments.values()) for name, action in model._declarations(ActionDeclaration).items()}
    for name, parts in kinds.items():
        try:
            for part in parts:
                reject_version_types(params.type(part))
        except (CannotEncode, ParameterError) as error:
            location = find_declaration(type(model), name)
            yield Diagnostic("Q801", f"cannot encode {name}: {error}", None if location is None else location.span())


def node_count_parameters(model: Model) -> tuple[str, ...]:
    counts = [declared.n for declared in model._declared.values() if isinstance(declared, Node)]
    return tuple(str(count) for count in counts if isinstance(count, Param))


def generalizable_parameters(model: Model) -> tuple[str, ...]:
    """Return the names of the integer parameters that are not merely search bounds."""
    return tuple(name for name, param in model.parameters().items() if param.choices is None and not param.is_bound)
