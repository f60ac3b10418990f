"""The state cells that an expression's source names, down to map entries, sequence elements and record fields."""

import ast
from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import islice
from types import ModuleType
from typing import Any

from quorate.data.trace import StatePath
from quorate.execution.expressions.expression_text import SourcePrinter, loop_variables
from quorate.execution.expressions.expression_values import (
    Comprehension,
    EvalFailure,
    iter_bindings,
    show_value,
    try_eval,
)
from quorate.execution.state_accesses import recording_accesses
from quorate.language.model import Model
from quorate.language.state import value_to_data

MAX_COUNTED_BINDINGS = 64


def find_reads(node: ast.AST, env: dict[str, Any], printer: SourcePrinter) -> Iterator[StatePath]:
    """Yield the state locations that an expression reads, each with as many keys as can be evaluated."""
    parts = list(ast.iter_child_nodes(node))
    if isinstance(node, ast.Call) and (recorded := _recorded_reads(node, env)):
        yield from recorded
        # An argument may be a local that was read from the state before the call.
        others = (path for part in (*node.args, *node.keywords) for path in find_reads(part, env, printer))
        yield from (path for path in others if all(cell[: len(path)] != path for cell in recorded))
        return
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        # A method call reads its receiver.
        parts = [node.func.value, *node.args, *node.keywords]
    elif isinstance(node, ast.Compare) and (member := _tested_member(node, env, printer)):
        yield member
        parts = [node.left, *_indices(node.comparators[0])]
    elif isinstance(node, Comprehension):
        names = loop_variables(node.generators)
        env, printer = {name: value for name, value in env.items() if name not in names}, printer.without(names)
    elif location := state_location(node, env, printer):
        yield location
        parts = list(_indices(node))
    elif isinstance(node, ast.Name):
        yield from printer.reads.get(node.id, ())
    for part in parts:
        yield from find_reads(part, env, printer)


def _recorded_reads(call: ast.Call, env: dict[str, Any]) -> list[StatePath]:
    """Return the innermost cells that a helper reads, which its source does not name."""
    views = [value for value in env.values() if isinstance(value, Model)]
    match call:
        case ast.Call(ast.Name(name)):
            is_opaque = name in env
        case ast.Call(ast.Attribute(ast.Name(owner))):
            is_opaque = isinstance(env.get(owner), Model | ModuleType)
        case _:
            is_opaque = False
    if not is_opaque:
        return []
    with recording_accesses(views) as accesses:
        result = try_eval(call, env)
    if isinstance(result, EvalFailure):
        return []
    paths = dict.fromkeys((name, *map(show_value, keys)) for name, *keys in accesses)
    containers = {path[:length] for path in paths for length in range(1, len(path))}
    return [path for path in paths if path not in containers]


def with_sources(
    printer: SourcePrinter, sources: Mapping[str, ast.expr], env: dict[str, Any], outer: SourcePrinter
) -> SourcePrinter:
    """Return a printer that knows the cells behind each name in `sources`, whose expressions belong to `outer`."""
    locations = {name: exact_location(source, env, outer) for name, source in sources.items()}
    reads = {name: tuple(find_reads(source, env, outer)) for name, source in sources.items()}
    return replace(printer, locations={**printer.locations, **locations}, reads={**printer.reads, **reads})


def state_location(node: ast.AST, env: dict[str, Any], printer: SourcePrinter) -> StatePath:
    """Return the state location that an expression denotes, or an empty tuple if it denotes none.

    A slice, or an entry whose key cannot be evaluated, denotes its whole container.
    """
    return _locate(node, env, printer)[0]


def exact_location(node: ast.AST, env: dict[str, Any], printer: SourcePrinter) -> StatePath:
    """Return the state location that an expression denotes as a whole, or an empty tuple, as for a slice."""
    location, is_exact = _locate(node, env, printer)
    return location if is_exact else ()


def _locate(node: ast.AST, env: dict[str, Any], printer: SourcePrinter) -> tuple[StatePath, bool]:
    """Return an expression's state location, and whether the expression is exactly that location or only part of it."""
    match node:
        case ast.Name(id=name):
            return printer.locations.get(name, ()), True
        case ast.Attribute(value=ast.Name(id=name), attr=attribute) if isinstance(env.get(name), Model):
            return ((attribute,) if attribute in env[name]._meta.variables else ()), True
        case ast.Attribute(value=inner, attr=attribute):
            base, is_exact = _locate(inner, env, printer)
            return ((*base, attribute), True) if base and is_exact else (base, False)
        case ast.Subscript(value=inner, slice=index):
            base, is_exact = _locate(inner, env, printer)
            if not base or not is_exact or isinstance(key := try_eval(index, env), EvalFailure | slice):
                return base, False
            if isinstance(key, int) and key < 0 and (elements := _elements(try_eval(inner, env))):
                key += len(elements)
            return (*base, show_value(key)), True
    return (), False


def _indices(node: ast.AST) -> Iterator[ast.expr]:
    """Yield the index expressions of a chain of subscripts and attributes."""
    if isinstance(node, ast.Subscript | ast.Attribute):
        yield from _indices(node.value)
    if isinstance(node, ast.Subscript):
        yield node.slice


def _as_data(value: Any) -> Any:
    try:
        return None if isinstance(value, EvalFailure) else value_to_data(value)
    except TypeError, AttributeError:
        return None


def _elements(value: Any) -> list[Any] | None:
    """Return the elements of a sequence in data form, or None for any other value."""
    data = [_as_data(item) for item in value] if isinstance(value, list | tuple) else _as_data(value)
    return data if isinstance(data, list) else None


def _tested_member(node: ast.Compare, env: dict[str, Any], printer: SourcePrinter) -> StatePath:
    """Return the cell of `x`, present or not, if `node` is `x in s` or `x not in s` for a set in the state.

    A message is a cell of its network in the same way.
    """
    if len(node.ops) != 1 or not isinstance(node.ops[0], ast.In | ast.NotIn):
        return ()
    location, member = exact_location(node.comparators[0], env, printer), try_eval(node.left, env)
    data = _as_data(try_eval(node.comparators[0], env)) if location else None
    element = _as_data(member)
    is_set = isinstance(data, dict) and "#set" in data
    is_message = len(location) == 1 and data is None and isinstance(element, dict) and "tag" in element
    return (*location, show_value(member)) if (is_set or is_message) and not isinstance(member, EvalFailure) else ()


def counted_bindings(node: ast.expr, env: dict[str, Any]) -> tuple[Comprehension, list[dict[str, Any]]] | None:
    """Return the comprehension that a comparison counts and the bindings that add to the count, if the comparison
    would have the other value with a count of zero. Otherwise return None."""
    if not isinstance(node, ast.Compare) or len(node.ops) != 1:
        return None
    sides = [node.left, *node.comparators]
    for position, side in enumerate(sides):
        comprehension = _counted_comprehension(side)
        if comprehension is None:
            continue
        left, right = (ast.Constant(0) if index == position else other for index, other in enumerate(sides))
        if {try_eval(ast.Compare(left, node.ops, [right]), env), try_eval(node, env)} != {True, False}:
            continue
        is_sum = ast.unparse(side).startswith("sum(")
        bindings = iter_bindings(comprehension.generators, env)
        counted = (each for each in bindings if not is_sum or try_eval(comprehension.elt, {**env, **each}))
        first = list(islice(counted, MAX_COUNTED_BINDINGS + 1))
        return (comprehension, first) if len(first) <= MAX_COUNTED_BINDINGS else None
    return None


def _counted_comprehension(node: ast.expr) -> Comprehension | None:
    match node:
        case ast.Call(ast.Name("sum" | "len"), [argument], []) if isinstance(argument, Comprehension):
            return argument
    return None
