"""Lowering of records that are of one of several types: `isinstance`, what it says of a name, and fields."""

from __future__ import annotations

import ast
from abc import abstractmethod
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from quorate.compiler import ir
from quorate.compiler.lowering.coercion import BOOL, join, names_of
from quorate.compiler.lowering.conversion import by_type, conversion, has_type, is_none
from quorate.compiler.lowering.scope import Lowerer, Static
from quorate.language.types import OptionType, RecordType, Type, UnionType


class UnionLowerer(Lowerer):
    """Lowers what asks for the type of a record."""

    @abstractmethod
    def lower(self, node: ast.expr, expected: Type | None = None) -> Any:
        """Lower an expression (in `expressions`)."""

    def as_known(self, value: ir.Local, node: ast.AST) -> ir.Expr:
        """A local in the type that it has here, after what was asked before."""
        kind = self.learned.get(value.slot, value.type)
        return value if kind == value.type else ir.Convert(kind, value, self.site("range", node))

    def field_of_one(self, owner: ir.Expr, name: str, node: ast.AST) -> ir.Expr:
        """A field of a record that is of several types; a fault if the one that it has lacks the field."""
        union = owner.type
        assert isinstance(union, UnionType)
        having = [one for one in union.options if name in one.fields]
        kind = having[0].fields[name]
        for one in having[1:]:
            both = join(kind, one.fields[name])
            if both is None:
                what = f"{name} is {kind.in_words()}, or {one.fields[name].in_words()} in {one.in_words()}"
                raise self.mistake("Q315", what, node, asking(node, one))
            kind = both
        site = self.site("range", node)

        def field(record: ir.Expr) -> ir.Expr:
            assert isinstance(record.type, RecordType)
            return conversion(ir.Field(record.type.fields[name], record, name), kind, site, self.slot)

        if len(having) == 1 or isinstance(owner, ir.Local | ir.Variable):
            return by_type(owner, having, field, site)
        held = ir.Local(union, self.slot(union))
        return ir.Do(kind, (ir.Assign(held.slot, owner),), by_type(held, having, field, site))

    def with_field(self, record: ir.Expr, name: str, value: ir.Expr, node: ast.AST) -> ir.Expr:
        """The same record with another value of a field; a fault if it is of a type that lacks the field."""
        if isinstance(record.type, UnionType):
            union, site = record.type, self.site("range", node)
            having = [one for one in union.options if name in one.fields]

            def changed(one: ir.Expr) -> ir.Expr:
                # a record with a single field is made without a look at the old one, which may be of another type
                held = ir.Local(one.type, self.slot(one.type))
                made = ir.Convert(union, self.with_field(held, name, value, node), site)
                return ir.Do(union, (ir.Assign(held.slot, one),), made)

            return by_type(record, having, changed, site)
        kind = record.type
        assert isinstance(kind, RecordType)
        given = conversion(value, kind.fields[name], self.site("range", node), self.slot)
        fields = (given if one == name else ir.Field(part, record, one) for one, part in kind.fields.items())
        return ir.Make(kind, tuple(fields))

    # -- isinstance

    def asked_for(self, node: ast.expr) -> frozenset[str | None] | None:
        """The names of the records that the second argument of `isinstance` stands for; None if it is no such type."""
        if isinstance(node, ast.Tuple):
            found = [self.asked_for(one) for one in node.elts]
            return None if None in found else frozenset[str | None]().union(*(one for one in found if one is not None))
        lowered = self.lower(node)
        if isinstance(lowered, Static) and isinstance(lowered.value, RecordType | UnionType):
            return names_of(lowered.value)
        return None

    def is_of(self, value: ir.Expr, names: frozenset[str | None], node: ast.AST) -> ir.Expr:
        """The condition that a value is a record of one of these types."""
        match value.type:
            case OptionType(of=inner):
                held = ir.Convert(inner, value, self.site("none", node))
                there = ir.Operate(BOOL, "not", (is_none(value),))
                return ir.Lazy(BOOL, "and", (there, self.is_of(held, names, node)))
            case UnionType(options=options):
                found = [has_type(value, one) for one in options if one.name in names]
                if len(found) in (0, len(options)):
                    return ir.Const(BOOL, bool(found))
                return found[0] if len(found) == 1 else ir.Lazy(BOOL, "or", tuple(found))
            case RecordType(name=name):
                return ir.Const(BOOL, name in names)
        what = f"this is always {value.type.in_words()}"
        raise self.mistake("Q304", what, node, "isinstance tells records apart, of a type such as Ask | Vote")

    # -- what is known after a test

    def learn(self, test: ast.expr, outcome: bool) -> None:
        """Keep what a condition says of the types of names, if it came out like that."""
        match test:
            case ast.UnaryOp(ast.Not(), operand):
                self.learn(operand, not outcome)
            case ast.BoolOp(op, values) if isinstance(op, ast.And) == outcome:
                for one in values:
                    self.learn(one, outcome)
            case ast.Call(ast.Name("isinstance") | ast.Constant(), [ast.Name() as name, kind], []):
                value, names = self.lower(name), self.asked_for(kind)
                while isinstance(value, ir.Convert):
                    value = value.value
                if not isinstance(value, ir.Local) or names is None:
                    return
                union = value.type.of if isinstance(value.type, OptionType) else value.type
                if isinstance(union, UnionType):
                    left = [one for one in union.options if (one.name in names) == outcome]
                    if len(left) == 1:
                        # what is no Ask may still be None
                        self.learned[value.slot] = left[0] if outcome or union is value.type else OptionType(left[0])

    @contextmanager
    def knowing(self, test: ast.expr | None = None, *, outcome: bool = True) -> Iterator[None]:
        """A region in which a condition came out like that: what is learned there ends with it."""
        before = dict(self.learned)
        if test is not None:
            self.learn(test, outcome)
        try:
            yield
        finally:
            self.learned = before


def asking(node: ast.AST, kind: Type) -> str:
    """The cure that asks for the type of a record before its field is read."""
    record = ast.unparse(node.value) if isinstance(node, ast.Attribute) else "..."
    name = "" if record.isidentifier() else f"write m = {record}, and "
    return f"{name}ask first: if isinstance({record if record.isidentifier() else 'm'}, self.{kind.name})"
