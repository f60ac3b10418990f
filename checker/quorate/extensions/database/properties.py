# ruff: noqa: N803
"""Queries in properties, such as `self.orders.filter(customer=c).count() <= 1`, which read committed rows."""

import ast
import copy
from collections.abc import Callable, Mapping
from types import FunctionType
from typing import Any

from quorate.extensions.database.declarations import DatabaseTable
from quorate.extensions.database.frontend.django_shorthands import ShorthandRewriter
from quorate.extensions.database.frontend.method_scope import MethodScope
from quorate.extensions.database.frontend.query_parser import QueryParser
from quorate.language.properties.base import Property
from quorate.language.source.parse_cache import find_function_def, referenced_names
from quorate.language.transform.generated_functions import compile_function, generated_tree
from quorate.language.transform.templates import template


@template
def count_rows(TABLE: Any, WHERE: Any) -> Any:
    """Count the committed rows that match."""
    return sum(1 for r_, row_ in TABLE.items() if row_ is not None and WHERE)


@template
def any_row(TABLE: Any, WHERE: Any) -> Any:
    """Test whether a committed row matches."""
    return any(True for r_, row_ in TABLE.items() if row_ is not None and WHERE)


QUERY_EXPRS = {"count": count_rows, "len": count_rows, "exists": any_row}
"""The supported query operations, as expressions over the map that represents a table."""


def lower_property_queries(model: type, prop: Property, tables: Mapping[str, DatabaseTable]) -> Property:
    """Return a property with its queries rewritten to read committed rows. Raises TransformError if unsupported."""
    lowered: dict[Callable[..., bool], Callable[..., Any]] = {
        condition: _lower_predicate(model, condition, tables)
        for condition in prop.conditions
        if isinstance(condition, FunctionType) and not tables.keys().isdisjoint(referenced_names(condition.__code__))
    }
    return prop.with_conditions(lowered) if lowered else prop


def _lower_predicate(model: type, condition: FunctionType, tables: Mapping[str, DatabaseTable]) -> Callable[..., Any]:
    code = condition.__code__
    tree = find_function_def(condition) if generated_tree(condition) is None else None
    if tree is None:
        return condition
    used = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name)}
    # Subclasses inherit the lowered property, so it must read class constants at run time.
    scope = MethodScope(model, condition, reads_class_constants=False)
    scope.local_names |= {n.id for n in ast.walk(tree) if isinstance(n, ast.Name) and isinstance(n.ctx, ast.Store)}
    rewriter = _PropertyQueryRewriter(QueryParser(code.co_filename, tables, {}, scope=scope), used)
    rewritten = rewriter.visit(ShorthandRewriter(rewriter.parser).visit(copy.deepcopy(tree)))
    if not rewriter.query_count:
        return condition
    assert isinstance(rewritten, ast.FunctionDef)
    rewritten.decorator_list = []
    function = compile_function(rewritten, condition, rewriter.parser.constants)
    function.__doc__ = condition.__doc__
    return function


class _PropertyQueryRewriter(ast.NodeTransformer):
    """A pass that replaces queries with comprehensions over the committed rows of a table."""

    def __init__(self, parser: QueryParser, user_names: set[str]) -> None:
        self.parser, self.user_names, self.query_count = parser, user_names, 0

    def visit_Call(self, node: ast.Call) -> ast.AST:
        is_map = isinstance(node.func, ast.Attribute) and node.func.attr in ("keys", "values", "items")
        is_map |= isinstance(node.func, ast.Attribute) and node.func.attr == "get" and bool(node.args)
        query = None if is_map else self.parser.parse(node)
        if query is None:
            return self.generic_visit(node)
        if query.op not in QUERY_EXPRS or not query.is_read_only:
            hint = "use .count() or .exists(), or read a row, as in self.jobs[j].status"
            raise self.parser.error("Q704", "this query is not supported in a property", node, hint)
        self.query_count += 1
        table: Any = next(n for n in ast.walk(node) if isinstance(n, ast.Attribute) and n.attr == query.table)
        where = ast.Constant(True) if query.where is None else query.where
        # The arguments of a query may contain further queries.
        where = self.visit(where)
        lowered = QUERY_EXPRS[query.op].expression(node, TABLE=table, WHERE=where)
        # Explanations show the loop variables, so give them readable names where possible.
        readable = {"r_": "id", "row_": "row"}
        if readable.keys().isdisjoint(self.user_names) and not {*readable.values()} & self.user_names:
            for n in ast.walk(lowered):
                if isinstance(n, ast.Name):
                    n.id = readable.get(n.id, n.id)
        return lowered
