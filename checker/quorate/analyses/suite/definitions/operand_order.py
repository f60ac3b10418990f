"""A canonical order for the operands of commutative operators.

Operands move only if they have no effect. The order can still decide whether a step fails, which a check reports.
"""

import ast
import copy
import functools
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from quorate.analyses.suite.definitions.inlining import MODEL, bound_names, callers_of, map_children
from quorate.language.collections import Map, Set
from quorate.language.declarations import Bool, Declaration, Int, Record
from quorate.language.params import Expression

MIRRORED: dict[type, type] = {ast.Gt: ast.Lt, ast.GtE: ast.LtE}
RESULT_TYPES: dict[str, type] = {
    **dict.fromkeys(("len", "abs", "int"), int),
    **dict.fromkeys(("all", "any", "bool", "isinstance"), bool),
    **dict.fromkeys(("set", "frozenset"), set),
}
DECLARED_TYPES: dict[type, type] = {Bool: bool, Int: int, Expression: int, int: int, Set: set}


class OperandSorter:
    """A rewriter of one inlined function. `members` are the model's attributes, with its state `variables`."""

    def __init__(
        self, members: Mapping[str, Any], variables: Sequence[str], is_pure: Callable[[ast.AST], bool]
    ) -> None:
        self.members = members
        self.variables = variables
        self.is_pure = is_pure
        self._ranks: dict[str, str] = {}
        """A sort key for each local that does not depend on its name."""
        self._assigned: dict[str, list[ast.expr | None]] = {}
        self._arguments: Mapping[str, Any] = {}

    def rewrite(self, tree: ast.FunctionDef) -> ast.FunctionDef:
        self._arguments = getattr(self.members.get(tree.name), "arguments", {})
        values = {node.targets[0]: node.value for node in ast.walk(tree) if isinstance(node, ast.Assign)}
        for name, node in _bindings(tree):
            self._ranks.setdefault(name, f"{len(self._ranks):04}")
            self._assigned.setdefault(name, []).append(values.get(node))
        result: ast.FunctionDef = self._sorted(tree, 0, is_test=False)
        return result

    def _sorted(self, node: Any, depth: int, *, is_test: bool) -> Any:
        """Rewrite a node within `depth` comprehensions. `is_test` means that only its truth matters."""
        names = bound_names(node)
        self._ranks |= {name: f"bound {depth} {number}" for number, name in enumerate(names)}
        tests = _tested_parts(node, is_test=is_test)
        node = map_children(node, lambda part: self._sorted(part, depth + bool(names), is_test=part in tests))
        match node:
            case ast.Compare(left, [ast.Eq() | ast.NotEq()], [right]):
                node.left, *node.comparators = self._in_order([left, right])
            case ast.Compare(left, [relation], [right]) if type(relation) in MIRRORED and self.is_pure(node):
                return ast.Compare(right, [MIRRORED[type(relation)]()], [left])
            case ast.BinOp(left, operator, right) if self._commutes(operator, left, right):
                operands = self._in_order(list(_chain(node, type(operator))))
                return functools.reduce(lambda first, second: ast.BinOp(first, operator, second), operands)
            case ast.BoolOp(_, values) if is_test or self._type(node) is bool:
                node.values = self._in_order(values)
            case ast.Call(ast.Name("min" | "max"), values, []) if int in map(self._type, values):
                node.args = self._in_order(values)
            case ast.AugAssign(target, ast.Add() | ast.Sub() as operator, value) if self._type(value) is int:
                operand = copy.copy(target)
                operand.ctx = ast.Load()
                if self.is_pure(operand):
                    total = self._sorted(ast.BinOp(operand, operator, value), depth, is_test=False)
                    assignment = ast.Assign([target], total)
                    vars(assignment).update(origin=vars(node)["origin"], callers=callers_of(node))
                    return assignment
        return node

    def _commutes(self, operator: ast.operator, *operands: ast.expr) -> bool:
        if isinstance(operator, ast.Add | ast.BitOr):
            # They do not commute on sequences and dicts.
            return any(map(self._type, operands))
        return isinstance(operator, ast.Mult | ast.BitAnd | ast.BitXor)

    def _in_order(self, operands: list[ast.expr]) -> list[ast.expr]:
        return sorted(operands, key=self._key) if all(map(self.is_pure, operands)) else operands

    def _key(self, node: Any) -> str:
        match node:
            case list():
                return " ".join(map(self._key, node))
            case ast.Name(name) | ast.arg(name):
                return self._ranks.get(name, name)
            case ast.Attribute(ast.Name() as owner, name) if name in self.variables:
                return f"{self._key(owner)}.{self.variables.index(name):04}"
            case ast.AST():
                # Empty fields are omitted, because new Python versions add some.
                parts = [value for _, value in ast.iter_fields(node) if value is not None and value != []]
                return f"{type(node).__name__}({self._key(parts)})"
        return ascii(node)

    def _type(self, node: ast.expr | None, seen: tuple[str, ...] = ()) -> type | None:
        """Return `int`, `bool` or `set` if an expression evidently has that type."""
        match node:
            case ast.Constant(int(value)):
                return type(value)
            case ast.Compare() | ast.UnaryOp(ast.Not()):
                return bool
            case ast.Set() | ast.SetComp():
                return set
            case ast.BoolOp(_, values):
                return bool if all(self._type(value, seen) is bool for value in values) else None
            case ast.Call(ast.Name("sum"), [_], []) | ast.BinOp(_, ast.FloorDiv()):
                return int
            case ast.Call(ast.Name(name)):
                return RESULT_TYPES.get(name)
            case ast.BinOp(left, ast.Add() | ast.Sub(), right):
                return int if int in (self._type(left, seen), self._type(right, seen)) else None
            case ast.Name(name) if name in self._arguments and self._assigned.get(name) == [None]:
                return _python_type(self._arguments[name])
            case ast.Name(name) if name not in seen:
                types = {self._type(value, (*seen, name)) for value in self._assigned.get(name, ())}
            case _:
                types = {_python_type(declared) for declared in self._declarations(node)}
        return types.pop() if len(types) == 1 else None

    def _declarations(self, node: ast.expr | None) -> list[Any]:
        """Return the declarations that a variable, an entry of a map or a field may have."""
        match node:
            case ast.Attribute(ast.Name(owner), name) if owner == MODEL:
                return [self.members.get(name)]
            case ast.Attribute(_, name):
                records = [member for member in self.members.values() if isinstance(member, Record)]
                fields = [record.fields[name] for record in records if name in record.fields]
                return [*fields, self.members[name]] if isinstance(self.members.get(name), Declaration) else fields
            case ast.Subscript(owner):
                return [kind.value_type if isinstance(kind, Map) else None for kind in self._declarations(owner)]
        return []


def _chain(node: ast.expr, operator: type) -> Iterator[ast.expr]:
    """Yield the operands of `a + b + c`."""
    if isinstance(node, ast.BinOp) and isinstance(node.op, operator):
        yield from _chain(node.left, operator)
        yield from _chain(node.right, operator)
    else:
        yield node


def _python_type(declared: Any) -> type | None:
    return next((result for kind, result in DECLARED_TYPES.items() if isinstance(declared, kind)), None)


def _bindings(node: ast.AST) -> Iterator[tuple[str, Any]]:
    """Yield the nodes that bind the parameters and locals of a function, in source order."""
    match node:
        case ast.arg(name) | ast.Name(name, ast.Store()) | ast.MatchAs(_, str(name)):
            yield name, node
    for child in () if bound_names(node) else ast.iter_child_nodes(node):
        yield from _bindings(child)


def _tested_parts(node: ast.AST, *, is_test: bool) -> list[ast.expr]:
    match node:
        case ast.If(test) | ast.While(test) | ast.IfExp(test) | ast.Assert(test) | ast.UnaryOp(ast.Not(), test):
            return [test]
        case ast.comprehension(ifs=tests) | ast.Call(ast.Name("global require" | "global within"), tests):
            return tests
        case ast.BoolOp(_, values) if is_test:
            return values
    return []
