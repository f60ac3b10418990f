"""Types of numbers that remember their declaration, so that a term is not compared with a place in a log just because
both happen to end at 2."""

from __future__ import annotations

import copy
from typing import Any

from quorate.language.collections import Seq
from quorate.language.declarations import Declaration, Int, Node, Resolver
from quorate.language.model import Model
from quorate.language.params import Computed, Expression, Param
from quorate.language.types import IntType, SeqType, Type


class DeclaredInt(IntType):
    """Integers that are the same type only if they are declared alike."""

    def __init__(self, declared: Int, lo: int, hi: int) -> None:
        super().__init__(lo, hi)
        self.declared = declared

    def key(self) -> tuple[Any, ...]:
        return str(self.declared.lo), str(self.declared.hi)


class DeclaredSeq(SeqType):
    """A sequence with the type of its `places`, and that of its `lengths`."""

    def __init__(self, plain: SeqType, places: IntType, lengths: IntType) -> None:
        super().__init__(plain.element, plain.max_len)
        self.places, self.lengths = places, lengths


class RememberingResolver(Resolver):
    """Makes these types. `declarations` has that of each type that it has made."""

    def __init__(self, model: Model) -> None:
        super().__init__(model.parameters_in_use, model._resolver.growth)
        self.declarations: dict[Type, Declaration] = {}

    def integers(self, declaration: Int) -> IntType:
        plain = super().integers(declaration)
        return DeclaredInt(declaration, plain.lo, plain.hi)

    def type(self, declaration: Declaration) -> Type:
        made = super().type(declaration)
        if isinstance(declaration, Seq) and type(made) is SeqType and made.max_len:
            made = DeclaredSeq(made, self.up_to(declaration.max_len - 1), self.up_to(declaration.max_len))
        self.declarations.setdefault(made, declaration)
        return made

    def up_to(self, most: int | Expression) -> IntType:
        """The integers from 0."""
        made = self.type(Int(0, most))
        assert isinstance(made, IntType)
        return made

    def count(self, nodes: Type) -> int | Expression:
        """The number of nodes of a type, as it is declared."""
        declared = self.declarations[nodes]
        assert isinstance(declared, Node)
        return declared.n


def with_declared_types(model: Model) -> tuple[Model, RememberingResolver]:
    """A model with such types. It is for reading them, not for running."""
    made, resolver = copy.copy(model), RememberingResolver(model)
    made._resolve(resolver)
    return made, resolver


def parameters_in(value: Any) -> frozenset[str]:
    """The names of the parameters that a constant is computed from."""
    if isinstance(value, Computed):
        return parameters_in(value.left) | parameters_in(value.right)
    return frozenset([str(value.name)] if isinstance(value, Param) else [])


def are_alike(one: Type, other: Type) -> bool:
    """True for numbers of one kind: the same parameter bounds them. Where one has a plain number as its bound, all that
    can be told is that they end at about the same."""
    if not isinstance(one, IntType) or not isinstance(other, IntType):
        return False
    mine, theirs = (parameters_in(kind.declared.hi if isinstance(kind, DeclaredInt) else 0) for kind in (one, other))
    return bool(mine & theirs) if mine and theirs else abs(one.hi - other.hi) <= 1 and one.hi >= 1
