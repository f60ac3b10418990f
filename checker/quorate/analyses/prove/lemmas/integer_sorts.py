"""Integer sorts: types that keep their declaration, so that a term number is not compared with a log index merely
because both ranges end at 2."""

import copy
from typing import Any

from quorate.language.collections import Seq
from quorate.language.construction.resolution import resolve_declarations
from quorate.language.declarations import Declaration, Int, Resolver
from quorate.language.model import Model
from quorate.language.node_declarations import Node
from quorate.language.params import BinaryExpression, Expression, Param
from quorate.language.types import IntType, SeqType, Type


class DeclaredInt(IntType):
    """An integer type that equals another only if their declared bounds are the same expressions."""

    def __init__(self, declared: Int, lo: int, hi: int) -> None:
        super().__init__(lo, hi)
        self.declared = declared

    def key(self) -> tuple[Any, ...]:
        return str(self.declared.lo), str(self.declared.hi)


class DeclaredSeq(SeqType):
    """A sequence type that also carries the integer sorts of its `indices` and of its `lengths`."""

    def __init__(self, base: SeqType, indices: IntType, lengths: IntType) -> None:
        super().__init__(base.element, base.max_len)
        self.indices, self.lengths = indices, lengths


class SortResolver(Resolver):
    """A resolver that creates `DeclaredInt` and `DeclaredSeq` types and records every type's declaration."""

    def __init__(self, model: Model) -> None:
        super().__init__(model._meta.parameters_in_use, model._resolver.growth)
        self.declarations: dict[Type, Declaration] = {}

    def int_type(self, declaration: Int) -> IntType:
        base = super().int_type(declaration)
        return DeclaredInt(declaration, base.lo, base.hi)

    def type(self, declaration: Declaration) -> Type:
        kind = super().type(declaration)
        if isinstance(declaration, Seq) and type(kind) is SeqType and kind.max_len:
            kind = DeclaredSeq(kind, self.up_to(declaration.max_len - 1), self.up_to(declaration.max_len))
        self.declarations.setdefault(kind, declaration)
        return kind

    def up_to(self, maximum: int | Expression) -> IntType:
        kind = self.type(Int(0, maximum))
        assert isinstance(kind, IntType)
        return kind

    def node_count(self, nodes: Type) -> int | Expression:
        """Return the declared size of a node type, which may be a parameter expression."""
        declared = self.declarations[nodes]
        assert isinstance(declared, Node)
        return declared.n


def with_declared_types(model: Model) -> tuple[Model, SortResolver]:
    """Return a copy of a model that uses integer sorts, and its resolver. The copy is only for inspecting types."""
    clone, resolver = copy.copy(model), SortResolver(model)
    resolve_declarations(clone, resolver)
    return clone, resolver


def parameters_in(value: Any) -> frozenset[str]:
    """Return the names of the parameters that a constant expression depends on."""
    if isinstance(value, BinaryExpression):
        return parameters_in(value.left) | parameters_in(value.right)
    return frozenset([str(value.name)] if isinstance(value, Param) else [])


def is_same_sort(a: Type, b: Type) -> bool:
    """Guess whether two integer types measure the same quantity. Their upper bounds must share a parameter or, if one
    bound is a literal, differ by at most 1."""
    if not isinstance(a, IntType) or not isinstance(b, IntType):
        return False
    params_a, params_b = (parameters_in(kind.declared.hi if isinstance(kind, DeclaredInt) else 0) for kind in (a, b))
    return bool(params_a & params_b) if params_a and params_b else abs(a.hi - b.hi) <= 1 and a.hi >= 1
