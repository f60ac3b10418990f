"""Type inference for the locals of a transaction, which need a finite type to become state variables."""

import ast
import enum
from collections.abc import Mapping
from typing import Any

from quorate.extensions.database.conditions import is_null
from quorate.extensions.database.frontend.method_scope import MethodScope
from quorate.extensions.database.frontend.query_parser import QueryParser
from quorate.extensions.database.queries import ID_COLUMNS
from quorate.language.collections import Map
from quorate.language.declarations import Bool, Declaration, Int, Members, Option, Record, Var, as_declaration


class LocalTypeInferrer:
    """Syntactic type inference, with interval arithmetic, for the expressions of a transaction method."""

    def __init__(self, parser: QueryParser, scope: MethodScope, arguments: Mapping[str, Declaration]) -> None:
        self.arguments = arguments
        self.parser, self.owner, self.namespace, self.self_name = parser, scope.owner, scope.namespace, scope.self_name

    def infer(self, node: ast.expr) -> Declaration | None:
        """Return the type of an expression, or None if it cannot be inferred."""
        match node:
            case ast.Compare() | ast.UnaryOp(ast.Not()):
                return Bool()
            case ast.BoolOp(_, values):
                return Bool() if all(isinstance(self.infer(value), Bool) for value in values) else None
            case ast.Constant(bool()) | ast.Call(ast.Name("any" | "all")):
                return Bool()
            case ast.Call(ast.Name("min" | "max"), [_, _, *_] as args):
                return self.join(args)
            case ast.IfExp():
                return self.join([node.body, node.orelse])
            case ast.Constant(int(number)):
                return Int(number, number)
            case ast.BinOp():
                return self._arithmetic_type(node)
            case ast.Name(name) if name in self.parser.locals:
                local = self.parser.locals[name]
                if local.kind == "flag":
                    return Bool()
                return Int(0, self.parser.tables[local.table].room) if local.kind == "number" else local.type
            case ast.Name(name) if name in self.arguments:
                return self.arguments[name]
            case ast.Attribute(ast.Name(name), column) if name in self.parser.locals:
                table = self.parser.tables.get(self.parser.locals[name].table)
                return None if table is None else table.id if column in ID_COLUMNS else table.columns.get(column)
            case ast.Attribute(ast.Name(self.self_name), name) if isinstance(
                getattr(self.owner, name, None), Declaration
            ):
                return _unwrap_var(getattr(self.owner, name))
            case ast.Attribute(inner, name):
                record = self.infer(inner)
                if isinstance(record, Record):
                    return record.fields.get(name)
            case ast.Subscript(inner):
                container = self.infer(inner)
                return _unwrap_var(container.value_type) if isinstance(container, Map) else None
        value = self._static_value(node)
        return Members(type(value)) if isinstance(value, enum.Enum) else None

    def join(self, nodes: list[ast.expr]) -> Declaration | None:
        """Return a type that covers all the expressions, or None if there is none."""
        values = [node for node in nodes if not is_null(node)]
        if 0 < len(values) < len(nodes):
            kind = self.join(values)
            return kind if kind is None or isinstance(kind, Option) else Option(kind)
        kinds = [self.infer(node) for node in nodes]
        ranges = [(kind.lo, kind.hi) for kind in kinds if isinstance(kind, Int)]
        if len(ranges) == len(kinds) and all(isinstance(bound, int) for pair in ranges for bound in pair):
            return Int(min(lo for lo, _ in ranges), max(hi for _, hi in ranges))
        return kinds[0] if all(_is_same_type(kinds[0], kind) for kind in kinds) else None

    def eval_annotation(self, node: ast.expr) -> Declaration | None:
        """Return the model type that an annotation denotes, or None if it is not one."""
        attributes = {name: value for base in reversed(self.owner.__mro__) for name, value in vars(base).items()}
        try:
            return as_declaration(eval(ast.unparse(node), self.namespace, attributes))
        except TypeError, NameError, AttributeError:
            return None

    def _static_value(self, node: ast.expr) -> Any:
        """Return the value of a name or attribute chain that does not depend on the state, or None."""
        match node:
            case ast.Name(self.self_name):
                return self.owner
            case ast.Name(name):
                return self.parser.constants.get(name, self.namespace.get(name))
            case ast.Attribute(inner, name):
                return getattr(self._static_value(inner), name, None)
        return None

    def _arithmetic_type(self, node: ast.BinOp) -> Declaration | None:
        """Return the integer range of a sum, difference or product, or None if it is unknown."""
        ranges = [self._bounds(side) for side in (node.left, node.right)]
        if None in ranges:
            return None
        (a, b), (c, d) = ranges  # type: ignore[misc]
        match node.op:
            case ast.Add():
                return Int(a + c, b + d)
            case ast.Sub():
                return Int(a - d, b - c)
            case ast.Mult() if {type(bound) for bound in (a, b, c, d)} == {int}:
                products = [x * y for x in (a, b) for y in (c, d)]
                return Int(min(products), max(products))
        return None

    def _bounds(self, node: ast.expr) -> tuple[Any, Any] | None:
        """Return the (lo, hi) bounds of an integer expression. They may depend on parameters."""
        kind = self.infer(node)
        return (kind.lo, kind.hi) if isinstance(kind, Int) else None


def _is_same_type(left: Declaration | None, right: Declaration | None) -> bool:
    if isinstance(left, Members) and isinstance(right, Members):
        return left.members is right.members
    return left is right or (isinstance(left, Bool) and isinstance(right, Bool))


def _unwrap_var(kind: Declaration) -> Declaration:
    return kind.of if isinstance(kind, Var) else kind
