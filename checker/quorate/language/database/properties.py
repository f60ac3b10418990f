"""Queries in properties: `self.orders.filter(customer=c).count() <= 1` is about what is committed."""

from __future__ import annotations

import ast
import copy
from collections.abc import Callable, Mapping
from types import FunctionType
from typing import Any

from quorate.language.database.declarations import DatabaseTable
from quorate.language.database.query_parser import QueryReader
from quorate.language.properties.base import Property
from quorate.language.source.parse_cache import tree_in_text
from quorate.language.transform.generated_functions import made_function
from quorate.language.transform.text_templates import expression

ROWS = "for r_, row_ in TABLE.items() if row_ is not None and WHERE"
FORMS = {"count": f"sum(1 {ROWS})", "len": f"sum(1 {ROWS})", "exists": f"any(True {ROWS})"}
"""What is asked, in terms of the map that a table is."""


def with_queries(prop: Property, tables: Mapping[str, DatabaseTable]) -> Property:
    """A property whose queries are answered; itself if it has none. Raises StatementMistake."""
    changed: dict[Callable[..., bool], Callable[..., Any]] = {
        condition: _answered(condition, tables)
        for condition in prop.conditions
        if isinstance(condition, FunctionType) and not tables.keys().isdisjoint(_names(condition))
    }
    return prop.with_conditions(changed) if changed else prop


def _names(function: FunctionType) -> set[str]:
    """The names in a function, also those in its comprehensions."""
    found, todo = set[str](), [function.__code__]
    while todo:
        code = todo.pop()
        found |= {*code.co_names}
        todo += [one for one in code.co_consts if isinstance(one, type(code))]
    return found


def _answered(condition: FunctionType, tables: Mapping[str, DatabaseTable]) -> Callable[..., Any]:
    code = condition.__code__
    tree = tree_in_text(condition)
    if tree is None:
        return condition
    used = {one.id for one in ast.walk(tree) if isinstance(one, ast.Name)}
    rows = _CommittedRows(QueryReader(code.co_filename, tables, {}), used)
    changed = rows.visit(copy.deepcopy(tree))
    if not rows.found:
        return condition
    assert isinstance(changed, ast.FunctionDef)
    changed.decorator_list = []
    made = made_function(changed, condition, rows.reader.constants)
    made.__doc__ = condition.__doc__
    return made


class _CommittedRows(ast.NodeTransformer):
    """Puts what is committed in the place of queries."""

    def __init__(self, reader: QueryReader, used: set[str]) -> None:
        """`used` are the names that the author's text has already."""
        self.reader, self.used, self.found = reader, used, 0

    def visit_Call(self, node: ast.Call) -> ast.AST:
        is_map = isinstance(node.func, ast.Attribute) and node.func.attr in ("keys", "values", "items")
        query = None if is_map else self.reader.query(node)
        if query is None:
            return self.generic_visit(node)
        if query.does not in FORMS or not query.only_reads:
            cure = "ask with .count() or .exists(), or look at a row, as in self.jobs[j].status"
            raise self.reader.mistake("Q704", "a property does not ask the database for this", node, cure)
        self.found += 1
        table: Any = next(one for one in ast.walk(node) if isinstance(one, ast.Attribute) and one.attr == query.table)
        where = ast.Constant(True) if query.where is None else query.where
        found = expression(FORMS[query.does], node, {"TABLE": table, "WHERE": where})
        # an explanation names what a property goes through
        readable = {"r_": "id", "row_": "row"}
        if readable.keys().isdisjoint(self.used) and not {*readable.values()} & self.used:
            for one in ast.walk(found):
                if isinstance(one, ast.Name):
                    one.id = readable.get(one.id, one.id)
        return found
