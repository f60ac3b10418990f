"""The state cells behind the loop variables and the computed locals of a property."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from quorate.data.trace import StatePath
from quorate.execution.deciding_cells import exact_location, find_reads
from quorate.execution.expression_text import SourcePrinter
from quorate.execution.expression_values import show_value, try_eval
from quorate.language.types import Compound, SeqValue


def with_loop_sources(
    printer: SourcePrinter, loops: Iterable[ast.comprehension | ast.For], env: dict[str, Any]
) -> SourcePrinter:
    """Return a printer that knows the cell that each loop variable was taken from. `env` binds those variables."""
    for loop in loops:
        for name, cell, has_components in list(_element_cells(loop.target, loop.iter, env, printer)):
            locations = {**printer.locations, name: cell} if has_components else printer.locations
            printer = replace(printer, locations=locations, reads={**printer.reads, name: (cell,)})
    return printer


def with_computed_sources(
    printer: SourcePrinter, body: Sequence[ast.AST], names: Iterable[str], env: dict[str, Any]
) -> SourcePrinter:
    """Return a printer that attributes each of the locals `names` to the cells that all its assignments read."""
    wanted = set(names)
    # The last value of a finished loop's variable would single out one of the entries that the loop read.
    finished = {node.target.id for node in body if isinstance(node, ast.For) and isinstance(node.target, ast.Name)}
    env = {name: value for name, value in env.items() if name not in finished & wanted}
    assignments = [node for node in body if isinstance(node, ast.Assign | ast.AugAssign)]
    for node in sorted(assignments, key=lambda node: node.lineno):
        target = node.targets[0] if isinstance(node, ast.Assign) else node.target
        if isinstance(target, ast.Name) and target.id in wanted:
            cells = (*printer.reads.get(target.id, ()), *find_reads(node.value, env, printer))
            printer = replace(printer, reads={**printer.reads, target.id: cells})
    return printer


def entry_names(loops: Iterable[ast.comprehension], env: dict[str, Any], printer: SourcePrinter) -> dict[str, str]:
    """Name each record or collection that a loop over `m.values()` binds by its entry, as in `self.peer[s1]`."""
    names = {}
    for loop in loops:
        match loop.iter:
            case ast.Call(ast.Attribute(container, "values"), []):
                for name, cell, _ in _element_cells(loop.target, loop.iter, env, printer):
                    if isinstance(env[name], Compound):
                        names[name] = f"{printer.format(container)}[{cell[-1]}]"
    return names


def follows_links(body: Iterable[ast.AST]) -> bool:
    """Return True if a function walks through a map or a sequence, as in `node = self.parent[node]`."""
    for node in body:
        match node:
            case ast.Assign([ast.Name(target)], value):
                indices = (part.slice for part in ast.walk(value) if isinstance(part, ast.Subscript))
                if any(isinstance(index, ast.Name) and index.id == target for index in indices):
                    return True
    return False


def _element_cells(
    target: ast.expr, iterable: ast.expr, env: dict[str, Any], printer: SourcePrinter
) -> Iterator[tuple[str, StatePath, bool]]:
    """Yield each name in a loop's target with its cell, and whether paths can continue into the cell's components."""
    match target, iterable:
        case _, ast.Call(ast.Name("sorted" | "reversed" | "list"), [inner]):
            yield from _element_cells(target, inner, env, printer)
        case ast.Tuple(targets), ast.Call(ast.Name("zip"), iterables):
            for part, inner in zip(targets, iterables, strict=False):
                yield from _element_cells(part, inner, env, printer)
        case (ast.Tuple([ast.Name(key), ast.Name(name)]), ast.Call(ast.Attribute(container, "items"), [])) | (
            ast.Tuple([ast.Name(key), ast.Name(name)]),
            ast.Call(ast.Name("enumerate"), [container], []),
        ):
            if location := exact_location(container, env, printer):
                yield name, (*location, show_value(env[key])), True
        case ast.Name(name), ast.Call(ast.Attribute(container, "values"), []):
            entries = try_eval(container, env)
            if isinstance(entries, Mapping) and (location := exact_location(container, env, printer)):
                keys = [key for key, value in entries.items() if value == env[name]]
                yield from ((name, (*location, show_value(key)), True) for key in keys[:1])
        case ast.Name(name), ast.Call(ast.Attribute(network, "of")):
            if location := exact_location(network, env, printer):
                yield name, (*location, show_value(env[name])), False
        case ast.Name(name), _ if location := exact_location(iterable, env, printer):
            elements = try_eval(iterable, env)
            if isinstance(elements, SeqValue):
                yield name, (*location, str(elements.index(env[name]))), True
            elif not isinstance(elements, Mapping):
                yield name, (*location, show_value(env[name])), False
