"""Constant tables: the module-level tuples, lists, sets, frozensets, ranges and dicts that a model may read.

A reference to a table is compiled as if the table's literal appeared in its place.
"""

from __future__ import annotations

import ast
from typing import Any, cast

from quorate.compiler.lowering.coercion import MAX_SEQ_LENGTH

TABLE_TYPES = (tuple, list, set, frozenset)


def table_literal(value: Any, location: ast.AST) -> ast.expr | None:
    """Return the syntax tree of a literal for `value`, or None if `value` is not a non-empty table."""
    value = tuple(value) if isinstance(value, range) and len(value) <= MAX_SEQ_LENGTH else value
    if type(value) not in TABLE_TYPES or not value:
        return None
    literal: ast.expr
    if isinstance(value, tuple | list):
        parts = [item_literal(item, location) for item in value]
        literal = ast.List(parts, ast.Load()) if type(value) is list else ast.Tuple(parts, ast.Load())
    else:
        # Sort, because set order differs between processes.
        literal = ast.Set([item_literal(item, location) for item in sorted(value, key=repr)])
    ast.copy_location(literal, location)
    if type(value) is frozenset:
        # Embed the builtin itself, in case the model's file shadows its name.
        function = ast.copy_location(ast.Constant(cast("Any", frozenset)), location)
        return ast.copy_location(ast.Call(function, [literal], []), location)
    return literal


def item_literal(value: Any, location: ast.AST) -> ast.expr:
    """Return the syntax tree for a table item, which is a nested table or a constant."""
    return table_literal(value, location) or ast.copy_location(ast.Constant(value), location)


def is_dict_table(value: Any) -> bool:
    return type(value) is dict and bool(value)
