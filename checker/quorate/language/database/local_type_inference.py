"""What a name of a method may hold, as far as its text says so: names that outlive a statement become variables."""

from __future__ import annotations

import ast
import enum
from collections.abc import Mapping
from types import FunctionType
from typing import Any

from quorate.language.collections import Map
from quorate.language.database.query_parser import IDS, QueryReader
from quorate.language.declarations import Bool, Declaration, Int, Members, Record, Var, declared


class KindFinder:
    """Finds the types of expressions in a method of a model."""

    def __init__(self, reader: QueryReader, owner: type, method: FunctionType) -> None:
        self.reader, self.owner = reader, owner
        cells = zip(method.__code__.co_freevars, method.__closure__ or (), strict=True)
        self.around = method.__globals__ | {name: cell.cell_contents for name, cell in cells}

    def of(self, node: ast.expr) -> Declaration | None:
        """The type of an expression; None if that is not plain."""
        match node:
            case ast.Compare() | ast.UnaryOp(ast.Not()):
                return Bool()
            case ast.BoolOp(_, values):
                return Bool() if all(isinstance(self.of(one), Bool) for one in values) else None
            case ast.Constant(bool()) | ast.Call(ast.Name("any" | "all")):
                return Bool()
            case ast.Call(ast.Name("min" | "max"), [_, _, *_] as parts):
                return self.together(parts)
            case ast.IfExp():
                return self.together([node.body, node.orelse])
            case ast.Constant(int(number)):
                return Int(number, number)
            case ast.BinOp():
                return self._number(node)
            case ast.Name(name) if name in self.reader.locals:
                local = self.reader.locals[name]
                return Int(0, self.reader.tables[local.table].room) if local.kind == "number" else local.type
            case ast.Attribute(ast.Name(name), column) if name in self.reader.locals:
                table = self.reader.tables.get(self.reader.locals[name].table)
                return None if table is None else table.id if column in IDS else table.columns.get(column)
            case ast.Attribute(ast.Name("self"), name) if isinstance(getattr(self.owner, name, None), Declaration):
                return _bare(getattr(self.owner, name))
            case ast.Attribute(inner, name):
                record = self.of(inner)
                if isinstance(record, Record):
                    return record.fields.get(name)
            case ast.Subscript(inner):
                found = self.of(inner)
                return _bare(found.value_type) if isinstance(found, Map) else None
        value = self._constant(node)
        return Members(type(value)) if isinstance(value, enum.Enum) else None

    def together(self, nodes: list[ast.expr]) -> Declaration | None:
        """The type of what is one of several expressions."""
        kinds = [self.of(node) for node in nodes]
        ends = [(kind.lo, kind.hi) for kind in kinds if isinstance(kind, Int)]
        if len(ends) == len(kinds) and all(isinstance(end, int) for pair in ends for end in pair):
            return Int(min(lo for lo, _ in ends), max(hi for _, hi in ends))  # type: ignore[type-var]
        same = all(_is_same(kinds[0], kind) for kind in kinds)
        return kinds[0] if same else None

    def annotated(self, node: ast.expr) -> Declaration | None:
        """The type that an annotation names; None if it is none."""
        try:
            return declared(eval(ast.unparse(node), self.around, _Attributes(self.owner)))
        except (TypeError, NameError, AttributeError):
            return None

    def _constant(self, node: ast.expr) -> Any:
        """What a name, or an attribute of what it stands for, is without a state."""
        match node:
            case ast.Name("self"):
                return self.owner
            case ast.Name(name):
                return self.reader.constants.get(name, self.around.get(name))
            case ast.Attribute(inner, name):
                return getattr(self._constant(inner), name, None)
        return None

    def _number(self, node: ast.BinOp) -> Declaration | None:
        """The range of a sum, a difference or a product."""
        ends = [self._ends(side) for side in (node.left, node.right)]
        if None in ends:
            return None
        (a, b), (c, d) = ends  # type: ignore[misc]
        match node.op:
            case ast.Add():
                return Int(a + c, b + d)
            case ast.Sub():
                return Int(a - d, b - c)
            case ast.Mult() if {type(end) for end in (a, b, c, d)} == {int}:
                products = [x * y for x in (a, b) for y in (c, d)]
                return Int(min(products), max(products))
        return None

    def _ends(self, node: ast.expr) -> tuple[Any, Any] | None:
        """The ends of a range: numbers, or what follows from parameters."""
        kind = self.of(node)
        return (kind.lo, kind.hi) if isinstance(kind, Int) else None


def _is_same(one: Declaration | None, other: Declaration | None) -> bool:
    if isinstance(one, Members) and isinstance(other, Members):
        return one.members is other.members
    return one is other or (isinstance(one, Bool) and isinstance(other, Bool))


def _bare(kind: Declaration) -> Declaration:
    """The type of a variable."""
    return kind.of if isinstance(kind, Var) else kind


class _Attributes(Mapping[str, Any]):
    """The attributes of a class, as names."""

    def __init__(self, owner: type) -> None:
        self.owner = owner

    def __getitem__(self, name: str) -> Any:
        for base in self.owner.__mro__:
            if name in vars(base):
                return vars(base)[name]
        raise KeyError(name)

    def __iter__(self) -> Any:
        return iter(dir(self.owner))

    def __len__(self) -> int:
        return len(dir(self.owner))
