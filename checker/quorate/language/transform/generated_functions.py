"""Compilation of functions that are derived from a method of the user's model.

Every node keeps the source position of the code it came from, so diagnostics, debuggers and explanations point at the
user's lines. The generated source is in no file; `generated_tree` returns its syntax tree.
"""

import ast
import types
from collections.abc import Mapping
from types import CellType, CodeType, FunctionType
from typing import Any

from quorate.language.milestones import copy_milestones
from quorate.language.source.parse_cache import compile_source

_TREE_ATTRIBUTE = "__quorate_tree__"
_ORIGINAL_ATTRIBUTE = "__quorate_original__"


def generated_tree(function: FunctionType) -> ast.FunctionDef | None:
    """Return the syntax tree of a generated function, or None for a handwritten one."""
    tree: ast.FunctionDef | None = vars(function).get(_TREE_ATTRIBUTE)
    return tree


def is_generated(node: ast.AST) -> bool:
    """Return True if Quorate generated this node, although it carries a position in the user's source."""
    return getattr(node, "is_written", False)


def compile_function(tree: ast.FunctionDef, original: FunctionType, names: Mapping[str, Any]) -> FunctionType:
    """Compile `tree` to a function with the globals and closure of `original`, plus `names` as closure variables."""
    cells = dict(zip(original.__code__.co_freevars, original.__closure__ or (), strict=True))
    cells |= {name: CellType(value) for name, value in names.items()}
    wrapper = ast.parse(f"def around({', '.join(cells)}): pass").body[0]
    assert isinstance(wrapper, ast.FunctionDef)
    wrapper.body = [tree]
    module = ast.fix_missing_locations(ast.Module([wrapper], []))
    wrapper_code = _nested_code(compile_source(module, original.__code__.co_filename), "around")
    code = _nested_code(wrapper_code, tree.name)
    closure = tuple(cells[name] for name in code.co_freevars)
    function = types.FunctionType(code, original.__globals__, tree.name, None, closure)
    function.__module__, function.__kwdefaults__ = original.__module__, original.__kwdefaults__
    vars(function)[_TREE_ATTRIBUTE] = tree
    copy_milestones(original, function)
    return function


def replace_body(function: FunctionType, tree: ast.FunctionDef) -> None:
    """Make `function` run `tree`, which must use the same closure variables. References to the function stay valid."""
    code = compile_function(tree, function, {}).__code__
    assert code.co_freevars == function.__code__.co_freevars
    original = FunctionType(function.__code__, function.__globals__, None, function.__defaults__, function.__closure__)
    original.__kwdefaults__ = function.__kwdefaults__
    vars(original).update(vars(function))
    vars(function)[_ORIGINAL_ATTRIBUTE] = original
    function.__code__ = code.replace(co_qualname=function.__code__.co_qualname)
    vars(function)[_TREE_ATTRIBUTE] = tree


def as_written(function: FunctionType) -> FunctionType:
    """Return a function as it was before `replace_body`, for tools that edit its source."""
    original: FunctionType = vars(function).get(_ORIGINAL_ATTRIBUTE, function)
    return original


def _nested_code(outer: CodeType, name: str) -> CodeType:
    return next(const for const in outer.co_consts if isinstance(const, CodeType) and const.co_name == name)
