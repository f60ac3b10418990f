"""Parser for the arguments of a query: columns, lookups such as `stock__gt=0`, values and `F()` expressions."""

import ast
import copy
import enum
import functools
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from quorate.data.errors import did_you_mean, join_names
from quorate.extensions.database import conditions
from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.frontend.method_scope import UNKNOWN, MethodScope
from quorate.extensions.database.queries import (
    ID_COLUMNS,
    LOOKUPS,
    LiveLocal,
    TableQuery,
)
from quorate.language.declarations import Int, Members, Option
from quorate.language.transform.errors import TransformError
from quorate.language.transform.text_templates import parse_expr

ORDERING_LOOKUPS = ("gt", "gte", "lt", "lte")


@dataclass
class OperandParser:
    """A parser for the query arguments in one method. `locals` holds the live locals discovered so far."""

    path: str
    tables: Mapping[str, DatabaseTable]
    locals: dict[str, LiveLocal]
    constants: dict[str, Any] = field(default_factory=dict)
    scope: MethodScope | None = None

    def constant(self, node: ast.expr) -> Any:
        """Return the value of a constant expression, or UNKNOWN."""
        if self.scope is not None:
            return self.scope.constant(node)
        try:
            return ast.literal_eval(node)
        except ValueError:
            return UNKNOWN

    def _extend_where(
        self, query: TableQuery, lookups: Mapping[str, ast.expr], call: ast.Call, *, is_negated: bool = False
    ) -> ast.expr | None:
        """Return the query's condition, conjoined with the lookups of one `filter`, `exclude` or `get` call."""
        table = self.tables[query.table]
        tests = [
            test
            for name, value in lookups.items()
            for test in self._parse_lookup(table, name, value, call, is_negated=is_negated)
        ]
        if not tests:
            return query.where
        test = self._with_sql_division(table, conditions.conjoin(tests, call))
        test = ast.copy_location(conditions.negate(test), call) if is_negated else test
        return test if query.where is None else conditions.conjoin([query.where, test], call)

    def _parse_lookup(
        self, table: DatabaseTable, name: str, node: ast.expr, call: ast.Call, *, is_negated: bool
    ) -> list[ast.expr]:
        """Return the conjuncts of a lookup such as `stock__gt=0`."""
        column, _, operator = name.partition("__")
        if operator not in LOOKUPS and operator != "isnull":
            hint = did_you_mean(operator, [*filter(None, LOOKUPS)]) or "use gt, gte, lt, lte, ne, in or isnull"
            raise self.error("Q705", f"unknown lookup __{operator}", call, hint)
        self._check_column(table, column, call)
        operand = _column_reference(column, node)
        if operator == "isnull":
            is_null = self.constant(node)
            if is_null is UNKNOWN:
                wanted = self._parse_python_value(table, "", node)
                return [parse_expr("(COLUMN == None) == WANTED", node, {"COLUMN": operand, "WANTED": wanted})]
            if not isinstance(is_null, int):
                raise self.error("Q705", f"{name}= must be a Boolean", node, "write True or False")
            operator, node = ("" if is_null else "ne"), ast.copy_location(ast.Constant(None), node)
        if operator in ORDERING_LOOKUPS:
            table.order_ids(column)
        if operator == "in":
            value = self._parse_python_value(table, column, node)
            if isinstance(value, ast.List | ast.Tuple | ast.Set):
                # Django removes None from the list.
                value.elts = [item for item in value.elts if not conditions.is_null(item)]
                if not value.elts:
                    return [ast.copy_location(ast.Constant(False), node)]
        else:
            value = self._parse_sql_value(table, column, node)
        is_nullable = functools.partial(self._is_nullable, table)
        return conditions.compare(operand, LOOKUPS[operator], value, is_nullable, is_negated=is_negated)

    def _nullable_bounds(self, table: DatabaseTable, lookups: Mapping[str, ast.expr]) -> Iterator[tuple[str, ast.expr]]:
        """Yield the ordering lookups whose value may be None, which Django rejects. Raises TransformError if it is."""
        for name, node in lookups.items():
            column, _, operator = name.partition("__")
            if operator not in ORDERING_LOOKUPS or any(map(_is_column_call, ast.walk(node))):
                continue
            value = self.lower_operand(table, column, node)
            if conditions.is_null(value):
                hint = f"write {column}__isnull=True to select the rows where it is NULL"
                raise self.error("Q705", f"{name}= cannot be None: Django raises ValueError", node, hint)
            if self._is_nullable(table, value):
                yield name, value

    def fixes_key(self, table: DatabaseTable, where: ast.expr | None) -> bool:
        """Return True if at most one row can satisfy a condition, because it fixes the id or a unique key."""
        fixed, pending = set[str](), [where]
        while pending:
            match pending.pop():
                case ast.BoolOp(ast.And(), conjuncts):
                    pending += conjuncts
                case ast.Compare(column, [ast.Eq()], [value]) if not conditions.reads_row(value):
                    if not (self._is_nullable(table, column) and self._is_nullable(table, value)):
                        fixed.add(ast.unparse(column).removeprefix("row_."))
        return any(fixed.issuperset(key) for key in (("r_",), *table.unique))

    def _is_nullable(self, table: DatabaseTable, node: ast.expr) -> bool:
        """Return False if an operand of a query on `table` is known never to be None."""
        match node:
            case ast.Name("r_") | ast.BinOp() | ast.UnaryOp() | ast.Compare():
                return False
            case ast.Attribute(ast.Name("row_"), column):
                return isinstance(table.columns[column], Option)
            case ast.Attribute(ast.Name(name), column) if self.locals.get(name, LiveLocal("value")).kind == "row":
                return isinstance(self.tables[self.locals[name].table].columns.get(column), Option)
            case ast.Name(name) if name in self.locals:
                return isinstance(self.locals[name].type, Option)
            case ast.Name(name) if name in self.constants:
                return self.constants[name] is None
        if (value := self.constant(node)) is not UNKNOWN:
            return value is None
        declared = None if self.scope is None else self.scope.declaration(node)
        return declared is None or isinstance(declared, Option)

    def _with_sql_division(self, table: DatabaseTable, node: ast.expr) -> ast.expr:
        return conditions.truncate_division(node, functools.partial(self._may_be_negative, table))

    def _may_be_negative(self, table: DatabaseTable, node: ast.expr) -> bool:
        match node:
            case ast.BinOp(left, ast.Add() | ast.Mult() | ast.Mod() | ast.FloorDiv(), right):
                return self._may_be_negative(table, left) or self._may_be_negative(table, right)
            case ast.Attribute(ast.Name("row_"), column):
                kind = table.columns[column]
                kind = kind.of if isinstance(kind, Option) else kind
                return not (isinstance(kind, Int) and isinstance(kind.lo, int) and kind.lo >= 0)
        value = self.constant(node)
        return not isinstance(value, int) or value < 0

    def _parse_changes(
        self, table: DatabaseTable, kwargs: Mapping[str, ast.expr], call: ast.Call
    ) -> dict[str, ast.expr]:
        """Return the new column values of an UPDATE."""
        self._check_updated_columns(table, [*kwargs], call)
        is_nullable = functools.partial(self._is_nullable, table)
        return {
            column: self._with_sql_division(
                table, conditions.propagate_null(self._parse_sql_value(table, column, value), is_nullable)
            )
            for column, value in kwargs.items()
        }

    def _check_updated_columns(self, table: DatabaseTable, columns: list[str], call: ast.Call) -> None:
        if not columns:
            raise self.error("Q704", "this update sets no column", call, "name a column, or remove the statement")
        for column in columns:
            if column in ID_COLUMNS:
                raise self.error("Q705", "the id of a row cannot be updated", call, "delete the row and create another")
            self._check_column(table, column, call)

    def _check_column(self, table: DatabaseTable, column: str, node: ast.expr) -> None:
        if column not in table.columns and column not in ID_COLUMNS:
            hint = did_you_mean(column, table.columns) or f"it has {join_names([*table.columns])}"
            raise self.error("Q705", f"{table.name} has no column {column}", node, hint)

    def _parse_python_value(self, table: DatabaseTable, column: str, node: ast.expr) -> ast.expr:
        """Lower an operand that cannot refer to the current row."""
        if any(map(_is_column_call, ast.walk(node))):
            hint = "read the row first and pass the value of its column"
            raise self.error("Q705", "F() is supported only in update() and in comparisons", node, hint)
        return self.lower_operand(table, column, node)

    def _parse_sql_value(self, table: DatabaseTable, column: str, node: ast.expr) -> ast.expr:
        """Lower an operand in which `F("stock")` denotes that column of the current row."""
        rewriter = _ColumnRefRewriter(functools.partial(self._parse_column_call, table))
        value: ast.expr = rewriter.visit(self.lower_operand(table, column, node))
        for operand in conditions.sql_operands(value):
            nested = (child for child in ast.walk(operand) if child is not operand and isinstance(child, ast.Attribute))
            if any(ast.unparse(child.value) == "row_" and self._is_nullable(table, child) for child in nested):
                hint = "use it only with +, -, *, // and %, or read the row first"
                raise self.error("Q705", "F() of a nullable column is supported only in arithmetic", node, hint)
        return value

    def _parse_column_call(self, table: DatabaseTable, call: ast.Call) -> ast.expr:
        column = self.constant(call.args[0]) if len(call.args) == 1 and not call.keywords else UNKNOWN
        if not isinstance(column, str):
            raise self.error("Q705", "F() takes one constant column name", call, 'write F("stock")')
        self._check_column(table, column, call)
        return _column_reference(column, call)

    def lower_operand(self, table: DatabaseTable, column: str, node: ast.expr) -> ast.expr:
        """Return a copy of a column's operand in which strings are enum members, and rows and row numbers are ids."""
        node = copy.deepcopy(node)
        match node:
            case ast.List() | ast.Tuple() | ast.Set():
                node.elts = [self.lower_operand(table, column, item) for item in node.elts]
                return node
            case ast.IfExp():
                node.body, node.orelse = (self.lower_operand(table, column, arm) for arm in (node.body, node.orelse))
                return node
            case ast.Name(name) if self.locals.get(name, LiveLocal("value")).kind == "row":
                return parse_expr(f"{name}.id", node)
        return self._lower_constant(table, column, self.constant(node), node) or node

    def _lower_constant(self, table: DatabaseTable, column: str, value: Any, node: ast.expr) -> ast.expr | None:
        """Return the expression for a constant operand, or None if the operand needs no translation."""
        kind = table.columns.get(column) if column not in ID_COLUMNS else table.id
        members = kind.of if isinstance(kind, Option) else kind
        match value:
            case None:
                return node if conditions.is_null(node) else ast.copy_location(ast.Constant(None), node)
            case enum.Enum() | bool():
                return None
            case str(text) if isinstance(members, Members):
                matches = [m for m in members.members if text in (m.value, m.name)]
                if not matches:
                    choices = [str(m.value if isinstance(m.value, str) else m.name) for m in members.members]
                    hint = did_you_mean(text, choices) or f"write {' or '.join(map(repr, choices))}"
                    raise self.error("Q705", f"{text!r} is not a value of {column}", node, hint)
                return self.bind_constant(matches[0], node)
            case int(number) if self.scope is not None and (target := table.counted_table(column)) is not None:
                if not target.has_row_number(number):
                    hint = "rows are numbered from 1 to count="
                    raise self.error("Q705", f"{target.name} has no row {number}", node, hint)
                target.order_ids("id")
                ids = f"{self.scope.self_name}.{target.name}_id"
                return parse_expr(f"min(i_ for i_ in {ids} if i_.index == {number - 1})", node)
            case tuple() | list() | set() | frozenset():
                items = [*value] if isinstance(value, tuple | list) else sorted(value, key=repr)
                lowered = [self._lower_constant(table, column, item, node) for item in items]
                if any(lowered) or not items:
                    elements = [new or self.bind_constant(item, node) for new, item in zip(lowered, items, strict=True)]
                    return ast.copy_location(ast.List(elements, ast.Load()), node)
        return None

    def bind_constant(self, value: Any, node: ast.expr) -> ast.expr:
        """Return a generated name that refers to `value`, which has no name in the user's source."""
        name = next((key for key, bound in self.constants.items() if bound is value), f"constant{len(self.constants)}_")
        self.constants[name] = value
        return ast.copy_location(ast.Name(name, ast.Load()), node)

    def _default_value(self, table: DatabaseTable, column: str, call: ast.Call) -> ast.expr:
        """Return NULL for a column omitted from `create`. Raises TransformError if it is not nullable."""
        if not isinstance(table.columns[column], Option):
            raise self.error("Q705", f"the new row needs a value for {column}", call, f"write {column}=...")
        return ast.copy_location(ast.Constant(None), call)

    def error(self, code: str, message: str, node: ast.expr | ast.stmt, hint: str) -> TransformError:
        return TransformError(code, message, node, self.path, hint)


def _column_reference(column: str, origin: ast.expr) -> ast.expr:
    return parse_expr("r_" if column in ID_COLUMNS else f"row_.{column}", origin)


def _is_column_call(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and ast.unparse(node.func).rpartition(".")[2] == "F"


class _ColumnRefRewriter(ast.NodeTransformer):
    """A pass that replaces each `F(...)` call with the result of `lower`."""

    def __init__(self, lower: Callable[[ast.Call], ast.expr]) -> None:
        self.lower = lower

    def visit_Call(self, node: ast.Call) -> ast.AST:
        return self.lower(node) if _is_column_call(node) else self.generic_visit(node)
