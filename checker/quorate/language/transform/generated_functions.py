"""Functions that Quorate makes of a method in the author's text.

Each part of such a function stands at the author's line that it comes from, so that mistakes, debuggers and
explanations lead there. Its text is in no file: whoever wants its syntax tree asks `tree_of`.
"""

from __future__ import annotations

import ast
import types
from collections.abc import Mapping
from types import CellType, CodeType, FunctionType
from typing import Any

from quorate.language.source.parse_cache import compiled

_TREE = "__quorate_tree__"


def tree_of(function: FunctionType) -> ast.FunctionDef | None:
    """The syntax tree of a function that Quorate made; None for one that stands in a text."""
    found: ast.FunctionDef | None = vars(function).get(_TREE)
    return found


def is_written(node: ast.AST) -> bool:
    """True for a part of a syntax tree that Quorate wrote itself, at a place of the author's text."""
    return getattr(node, "is_written", False)


def made_function(tree: ast.FunctionDef, like: FunctionType, names: Mapping[str, Any]) -> FunctionType:
    """The function that a syntax tree is, in the place of another one: it sees what that one sees, and some names."""
    cells = dict(zip(like.__code__.co_freevars, like.__closure__ or (), strict=True))
    cells |= {name: CellType(value) for name, value in names.items()}
    around = ast.parse(f"def around({', '.join(cells)}): pass").body[0]
    assert isinstance(around, ast.FunctionDef)
    around.body = [tree]
    module = ast.fix_missing_locations(ast.Module([around], []))
    inside = _code(compiled(module, like.__code__.co_filename), "around")
    code = _code(inside, tree.name)
    closure = tuple(cells[name] for name in code.co_freevars)
    made = types.FunctionType(code, like.__globals__, tree.name, None, closure)
    made.__module__, made.__kwdefaults__ = like.__module__, like.__kwdefaults__
    vars(made)[_TREE] = tree
    return made


def _code(around: CodeType, name: str) -> CodeType:
    """The code of a function in the code around it."""
    return next(one for one in around.co_consts if isinstance(one, CodeType) and one.co_name == name)
