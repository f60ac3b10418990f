"""Initial values that range over a whole type, such as `init=set(Server)`.

A class body does not know the size of a type, so iterating over one yields a single placeholder. That is correct only
if the code treats all values alike, so only a few forms are allowed.
"""

import ast
import itertools
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from types import FrameType
from typing import Any

from quorate.language.source.locations import is_quorate_source
from quorate.language.source.parse_cache import parse_file
from quorate.language.types import NodeType, Type


@dataclass(frozen=True)
class EveryValue:
    """All values of the declared `type`, as the elements of a collection or the keys of a dict."""

    type: Any


def has_every_node(init: Collection[Any], element: Type) -> bool:
    """Return True if the elements or keys of an initial value are all nodes of the type `element`, at any size."""
    # The value fits its type, and a node fits no type but its own.
    return isinstance(element, NodeType) and len(init) == 1 and all(isinstance(item, EveryValue) for item in init)


def treats_all_values_alike(frame: FrameType, declared: Any) -> bool:
    """Return True if a frame is evaluating `set(T)`, `dict.fromkeys(T, v)` or `{k: v for k in T}` as an `init=`, or as
    the `default_factory=` of an object in one. `list(T)` and `tuple(T)` count if the `declared` type has an order."""
    for keyword, value in _initial_values(frame):
        for form in _uniform_forms(value):
            if _contains(form, _position(frame)):
                if getattr(declared, "symmetric", False) and any(map(_is_sequence, ast.walk(form))):
                    return False
                return keyword == "init" or _constructs_initial_value(frame.f_back)
    return False


def _constructs_initial_value(frame: FrameType | None) -> bool:
    """Return True if the object whose default a frame requests goes straight into an `init=`, or to Quorate.

    Any other code could look at the placeholder, and take the type for one with a single value.
    """
    # A dataclass has a generated `__init__`.
    while frame is not None and frame.f_code.co_filename == "<string>":
        frame = frame.f_back
    if frame is None or is_quorate_source(frame.f_code.co_filename):
        return frame is not None
    for keyword, value in _initial_values(frame):
        if any(_is_at(call, frame) for call in _constructor_calls(value)):
            return keyword == "init" or _constructs_initial_value(frame.f_back)
    return False


def _initial_values(frame: FrameType) -> Iterator[tuple[str, ast.expr]]:
    """Yield the keyword and the expression of each `init=` and `default_factory=` in the file of a frame."""
    tree = parse_file(frame.f_code.co_filename).tree
    for node in ast.walk(tree):
        match node:
            case ast.keyword("init" as name, value) | ast.keyword("default_factory" as name, ast.Lambda(_, value)):
                yield name, value
            case ast.keyword("default_factory" as name, ast.Name(function)):
                yield from ((name, result) for result in _sole_results(tree, function))


def _sole_results(module: ast.Module, function: str) -> Iterator[ast.expr]:
    """Yield the expression that a module-level function returns, if it does nothing else."""
    for node in module.body:
        match node:
            case ast.FunctionDef(name, body=[*docstring, ast.Return(ast.expr() as result)], decorator_list=[]):
                if name == function and len(docstring) == (ast.get_docstring(node) is not None):
                    yield result


def _constructor_calls(node: ast.expr) -> Iterator[ast.Call]:
    """Yield the constructor calls whose results are the value `node`, or its fields or elements."""
    parts: list[ast.expr] = []
    match node:
        case ast.Call(ast.Name(callee) | ast.Attribute(_, callee), arguments, keywords) if callee[0].isupper():
            yield node
            parts = [*arguments, *(keyword.value for keyword in keywords)]
        case ast.List(parts) | ast.Tuple(parts) | ast.Dict(_, parts) | ast.Call(ast.Attribute(_, "fromkeys"), parts):
            pass
        case ast.DictComp(_, ast.expr() as value):
            parts = [value]
    for part in parts:
        yield from _constructor_calls(part)


def _position(frame: FrameType) -> tuple[int, int]:
    line, _, column, _ = next(itertools.islice(frame.f_code.co_positions(), frame.f_lasti // 2, None))
    return line or 0, column or 0


def _is_at(call: ast.Call, frame: FrameType) -> bool:
    return (call.lineno, call.col_offset) == _position(frame)


def _is_sequence(node: ast.AST) -> bool:
    return isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id in ("list", "tuple")


def _contains(node: ast.expr, position: tuple[int, int]) -> bool:
    return (node.lineno, node.col_offset) <= position < (node.end_lineno or 0, node.end_col_offset or 0)


def _uniform_forms(node: ast.expr) -> Iterator[ast.expr]:
    """Yield the allowed forms that are the value `node`, or a field of the record that it constructs."""
    match node:
        case ast.Call(ast.Name("set" | "frozenset" | "list" | "tuple"), [ast.Name()], []):
            yield node
        case ast.SetComp(ast.Name(element), [ast.comprehension(ast.Name(target), ast.Name(), [])]) if element == target:
            yield node
        case ast.Call(ast.Attribute(ast.Name("dict"), "fromkeys"), [ast.Name(), *values], []):
            if all(_is_independent(value, None) for value in values):
                yield node
        case ast.DictComp(ast.Name(key), ast.expr() as value, [ast.comprehension(ast.Name(target), ast.Name(), [])]):
            if key == target and _is_independent(value, key):
                yield node
        case ast.Call(ast.Name(callee), _, keywords) if callee[0].isupper():
            for keyword in keywords:
                yield from _uniform_forms(keyword.value)


def _is_independent(node: ast.expr, key: str | None) -> bool:
    """Return True if an expression does not mention `key`, and iterates over a type only in an allowed form."""
    if any(isinstance(part, ast.Name) and part.id == key for part in ast.walk(node)):
        return False
    allowed = {part for form in _uniform_forms(node) for part in ast.walk(form)}
    return not any(_may_iterate(part) for part in ast.walk(node) if part not in allowed)


def _may_iterate(node: ast.AST) -> bool:
    if isinstance(node, ast.Call):
        return any(not isinstance(argument, ast.Constant | ast.Attribute) for argument in node.args)
    return isinstance(node, ast.comprehension | ast.Starred | ast.Compare)
