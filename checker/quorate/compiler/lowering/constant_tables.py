"""Tables of a module: tuples, lists, sets, frozensets, ranges and dicts of constants, which a model may read.

A table means what it would mean if it were written out where its name stands.
"""

from __future__ import annotations

import ast
from typing import Any, cast

TABLES = (tuple, list, set, frozenset)
LONGEST = 4096
"""A longer range is not written out."""


def written_out(value: Any, place: ast.AST) -> ast.expr | None:
    """The expression that makes a table, at a place in the source; None if the value is none."""
    value = tuple(value) if isinstance(value, range) and len(value) <= LONGEST else value
    if type(value) not in TABLES or not value:
        return None
    made: ast.expr
    if isinstance(value, tuple | list):
        parts = [entry(one, place) for one in value]
        made = ast.List(parts, ast.Load()) if type(value) is list else ast.Tuple(parts, ast.Load())
    else:
        # sets have another order in each process
        made = ast.Set([entry(one, place) for one in sorted(value, key=repr)])
    ast.copy_location(made, place)
    if type(value) is frozenset:
        # the function itself, whatever its name means in the file
        function = ast.copy_location(ast.Constant(cast("Any", frozenset)), place)
        return ast.copy_location(ast.Call(function, [made], []), place)
    return made


def entry(value: Any, place: ast.AST) -> ast.expr:
    """The expression for what stands in a table."""
    return written_out(value, place) or ast.copy_location(ast.Constant(value), place)


def is_dict(value: Any) -> bool:
    """True for a table with keys."""
    return type(value) is dict and bool(value)
