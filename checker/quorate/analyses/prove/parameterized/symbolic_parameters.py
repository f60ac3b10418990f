"""A model without the values of its parameters: neither how many nodes there are nor where numbers end is known.

The model is compiled anew. A constant keeps the expression that it came from, and becomes a term over the unknown
values. No size and no bound is ever recognised by its number.
"""

from __future__ import annotations

import copy
from collections.abc import Iterator, Sequence
from typing import Any

import z3

from quorate.compiler.build import Build
from quorate.compiler.ops import OPERATORS
from quorate.data.errors import Diagnostic, LoadError, ParameterError
from quorate.language.actions import ActionDeclaration
from quorate.language.collections import Bag, Map, Seq, Set
from quorate.language.declarations import Declaration, Int, Node, Resolver
from quorate.language.model import Model
from quorate.language.networks import Network, queues_for
from quorate.language.params import Computed, Constant, Expression, Param, unknown_parameter
from quorate.language.source.locations import declaration
from quorate.language.types import (
    WIDE,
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
from quorate.smt.terms import Number, Truth, less, not_, operate, or_, truth
from quorate.smt.type_encodings import ends, refuse_versions
from quorate.smt.values import CannotEncode

MANY = 4096
"""More nodes than a model may have. The ranges of what counts nodes are computed with it, and nothing else."""
LONG = 1024
"""A sequence of at most so many elements, or of more, has any length. The compiler needs a number."""
ARITHMETIC_STEPS = 2_000_000
"""How many steps of its own z3 may take for a claim about parameters: about two seconds."""

_ROWS = {row.python: row for row in OPERATORS.values()}


class OpenInt(IntType):
    """Integers with an end that is computed from an unknown value; `lo` and `hi` are the farthest it can be."""

    def __init__(self, declared: Int, lo: int, hi: int) -> None:
        super().__init__(lo, hi)
        self._declared = declared.lo, declared.hi

    @property
    def ends(self) -> tuple[int | Expression, int | Expression]:
        return self._declared

    def key(self) -> tuple[Any, ...]:
        # of two constants with the same text each is as good as the other
        return tuple(map(str, self._declared))

    def describe(self) -> str:
        least, most = self._declared
        return f"{least}..{most}"


class OpenNode(NodeType):
    """Nodes without number. `size` is the expression that says how many there are."""

    def __init__(self, declared: Node) -> None:
        super().__init__(MANY, symmetric=declared.symmetric, prefix=declared.prefix or "n")
        self._size = declared.n

    @property
    def size(self) -> int | Expression:
        return self._size

    def key(self) -> tuple[Any, ...]:
        return (str(self._size), self.name, self.symmetric)


class Sizes(Resolver):
    """The types of a model whose `free` parameters have no value, and what arithmetic says of those parameters.

    `symbols` are their unknown values by name, `assumptions` what makes the model one that loads.
    """

    has_values = False

    def __init__(self, values: dict[str, Constant], free: dict[str, Param]) -> None:
        super().__init__(values)
        self._least = {name: WIDE.lo if one.minimum is None else one.minimum for name, one in free.items()}
        self.symbols = {name: z3.Int(f"{name}!") for name in free}
        self.assumptions: list[Truth] = []
        for name, symbol in self.symbols.items():
            self.assumptions += [symbol >= self._least[name], symbol <= WIDE.hi]
        self._known: dict[str, bool] = {}

    # -- constants of the model

    def depends(self, constant: int | Expression) -> bool:
        """Whether a constant is computed from a parameter without a value."""
        if isinstance(constant, Computed):
            return self.depends(constant.left) or self.depends(constant.right)
        return isinstance(constant, Param) and constant.name in self.symbols

    def ends(self, value: int | Expression) -> tuple[int, int]:
        if not self.depends(value):
            return super().ends(value)
        if isinstance(value, Computed):
            interval = _ROWS[value.function].interval
            assert interval is not None
            return interval(self.ends(value.left), self.ends(value.right))
        assert isinstance(value, Param)
        return self._least[str(value.name)], WIDE.hi

    def fixed(self, constant: Any) -> Any:
        """Return the value of a constant. Raises CannotEncode if it depends on a free parameter."""
        if self.depends(constant):
            raise CannotEncode(f"{constant} is used where the value must not depend on a free parameter")
        return constant.resolve(self.values) if isinstance(constant, Expression) else constant

    def term(self, constant: int | Expression) -> Number:
        """A constant of the model as a number of z3."""
        if not self.depends(constant):
            return self.number(constant, "a constant")
        if isinstance(constant, Param):
            return self.symbols[str(constant.name)]
        assert isinstance(constant, Computed)
        row = _ROWS[constant.function]
        sides = [self.term(constant.left), self.term(constant.right)]
        if row.partial is not None and self.ends(constant.right)[0] <= 0 <= self.ends(constant.right)[1]:
            raise CannotEncode(f"{constant} divides by what may be 0")
        return operate(row.name, sides, *self.ends(constant))

    def sure(self, claim: Truth) -> bool:
        """Whether arithmetic alone shows a claim about parameters, whatever their values."""
        if isinstance(claim, bool):
            return claim
        key = claim.sexpr()
        if key not in self._known:
            own = z3.Context()
            solver = z3.Solver(ctx=own)
            solver.set("rlimit", ARITHMETIC_STEPS)
            solver.add(*(truth(one).translate(own) for one in (*self.assumptions, z3.Not(claim))))
            self._known[key] = solver.check() == z3.unsat
        return self._known[key]

    def size(self, kind: NodeType) -> Number:
        """How many nodes there are, as a number of z3."""
        return self.term(kind.size)

    # -- types: a place for each possible value is needed nowhere, so that nothing is too many

    def number(self, value: Any, what: str) -> int:
        if self.depends(value):
            raise CannotEncode(f"{what} is {value}, which has no value")
        return super().number(value, what)

    def type(self, declaration: Declaration) -> Type:
        known = self._done.get(id(declaration))
        if known is None:
            made = self._made(declaration)
            known = self._done[id(declaration)] = declaration, made.named(made.name or declaration.name)
        return known[1]

    def _made(self, declaration: Declaration) -> Type:
        match declaration:
            case Node() if self.depends(declaration.n):
                made = OpenNode(declaration)
                self.assumptions.append(not_(less(self.size(made), 1)))
                return made
            case Map():
                return MapType(self.type(declaration.key_type), self.type(declaration.value_type))
            case Set():
                return SetType(self.type(declaration.element))
            case Bag():
                return BagType(self.type(declaration.element), MANY)
            case Seq():
                length = LONG if self.depends(declaration.max_len) else self.number(declaration.max_len, "a length")
                return SeqType(self.type(declaration.element), length)
            case Network():
                return self._network(declaration)
        return declaration.resolve(self)

    def _network(self, declaration: Network) -> NetworkType:
        messages: Any = tuple(self.type(message) for message in declaration.messages)
        union, form = UnionType(messages), declaration.form
        contents: Type = SetType(union) if form == "set" else BagType(union, MANY)
        if declaration.chosen_order(self) == "fifo":
            form, contents = "fifo", queues_for(messages, union, LONG)
        return NetworkType(messages, form, contents, loss=declaration.loss and form != "set")

    def integers(self, declaration: Int) -> IntType:
        given = declaration.lo, declaration.hi
        if not any(map(self.depends, given)):
            return super().integers(declaration)
        least, most = map(self.term, given)
        self.assumptions += [not_(less(most, least)), not_(less(least, WIDE.lo)), not_(less(WIDE.hi, most))]
        (lo, _), (_, hi) = map(self.ends, given)
        return OpenInt(declaration, max(lo, WIDE.lo), min(hi, WIDE.hi))

    def includes(self, target: IntType, source: Type) -> bool:
        """Return whether every number of `source` is in `target`, for all values of the parameters."""
        (low, high), (least, most) = ends(source), target.ends
        return source == target or (self.ends(least)[1] <= low and high <= self.ends(most)[0])

    def outside(self, number: Number, source: Type, target: Type) -> Truth:
        """Whether a number of one type is not of another."""
        assert isinstance(target, IntType)
        (low, high), (least, most) = ends(source), target.ends
        below = False if low >= self.ends(least)[1] else less(number, self.term(least))
        return or_(below, False if high <= self.ends(most)[0] else less(self.term(most), number))


def without_sizes(model: Model, names: Sequence[str]) -> tuple[Model, Sizes]:
    """The model without the values of some integer parameters: it can be compiled, not run.

    Raises LoadError, with the places, for declarations that have no formula then, and ParameterError for a name that is
    no number.
    """
    declared = {**model.parameters(), **model._node_counts()}
    for name in names:
        if name not in declared:
            raise unknown_parameter(type(model).__name__, name, declared)
        if declared[name].choices is not None:
            raise ParameterError(f"the parameter {name} is no number: it is {declared[name].allowed()}")
    sizes = Sizes(dict(model.parameters_in_use), {name: declared[name] for name in names})
    found = tuple(_without_formula(model, sizes))
    if found:
        raise LoadError(f"{type(model).__name__} is not proved for any number", diagnostics=found)
    made = copy.copy(model)
    made._resolve(sizes)
    return made, sizes


def opened(build: Build, names: tuple[str, ...]) -> tuple[Build, Sizes]:
    """The build of the model without the values of some parameters. Raises what `without_sizes` does."""
    made, sizes = without_sizes(build.model, names)
    return Build(made, build.cache_dir), sizes


def _without_formula(model: Model, sizes: Sizes) -> Iterator[Diagnostic]:
    """The declarations that have no formula, with their places."""
    kinds = {name: [kind] for name, kind in model._declared.items()}
    kinds |= {name: list(action.arguments.values()) for name, action in model._declarations(ActionDeclaration).items()}
    for name, parts in kinds.items():
        try:
            for part in parts:
                refuse_versions(sizes.type(part))
        except (CannotEncode, ParameterError) as refusal:
            place = declaration(type(model), name)
            yield Diagnostic("Q801", f"{name} has no formula: {refusal}", None if place is None else place.span())


def numbers_of_nodes(model: Model) -> tuple[str, ...]:
    """The parameters that say how many nodes of some type there are."""
    counts = [one.n for one in model._declared.values() if isinstance(one, Node)]
    return tuple(str(count) for count in counts if isinstance(count, Param))


def numbers_without_bound(model: Model) -> tuple[str, ...]:
    """The numbers among the parameters that do more than to limit a search."""
    return tuple(name for name, one in model.parameters().items() if one.choices is None and not one.is_bound)
