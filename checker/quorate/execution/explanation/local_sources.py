"""The state cells behind the loop variables and the locals of a property."""

import ast
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from quorate.data.trace import StatePath
from quorate.execution.explanation.causes.cells import variable_cell
from quorate.execution.explanation.causes.value_lines import cell_name, cells_along
from quorate.execution.expressions.expression_reads import exact_location, with_sources
from quorate.execution.expressions.expression_text import SourcePrinter
from quorate.execution.expressions.expression_values import show_value, try_eval
from quorate.language.model import Model
from quorate.language.types import Compound, RecordValue, SeqValue

MAX_INLINED_CHARS = 40
"""A local with a longer definition is printed by name."""
ATOMIC_NODES = (ast.Name, ast.Attribute, ast.Subscript, ast.Call, ast.Constant, ast.ListComp, ast.SetComp)
"""Expression types that need no parentheses when they are substituted for a name."""


def with_definition(printer: SourcePrinter, name: str, value: ast.expr, env: dict[str, Any]) -> SourcePrinter:
    """Return a printer that knows the expression `value` behind a local."""
    source = printer.format(value)
    inner = printer
    if len(source) <= MAX_INLINED_CHARS:
        inner = printer.with_names({name: source if isinstance(value, ATOMIC_NODES) else f"({source})"})
    inner = with_aliases(with_sources(inner, {name: value}, env, printer), [name], env)
    if isinstance(env[name], bool) or name in dict(printer.bindings):
        # The name alone would say nothing, or be taken for the caller's loop variable.
        return replace(inner, written={**inner.written, name: printer.as_written(value)})
    return replace(inner, definitions={**inner.definitions, name: printer.as_written(value)})


def with_loop_sources(
    printer: SourcePrinter, loops: Iterable[ast.comprehension | ast.For], env: dict[str, Any]
) -> SourcePrinter:
    """Return a printer that knows the cell that each loop variable was taken from. `env` binds those variables."""
    for loop in loops:
        candidates = list(_element_cells(loop.target, loop.iter, env, printer))
        # Of several equal elements, the first is the witness only if the iterations are independent and in order.
        is_wrapped = isinstance(loop.iter, ast.Call) and isinstance(loop.iter.func, ast.Name)
        takes_first = isinstance(loop, ast.comprehension) and not is_wrapped
        counts = Counter(name for name, _, _ in candidates)
        for name, cell, has_components in reversed(candidates):
            if counts[name] > 1 and not takes_first:
                continue
            locations = {**printer.locations, name: cell} if has_components else printer.locations
            printer = replace(printer, locations=locations, reads={**printer.reads, name: (cell,)})
    return printer


def entry_names(loops: Iterable[ast.comprehension], env: dict[str, Any], printer: SourcePrinter) -> dict[str, str]:
    """Name each record or collection that a loop over `m.values()` binds by its entry, as in `self.peer[s1]`."""
    names: dict[str, str] = {}
    for loop in loops:
        match loop.iter:
            case ast.Call(ast.Attribute(container, "values"), []):
                for name, cell, _ in _element_cells(loop.target, loop.iter, env, printer):
                    if isinstance(env[name], Compound):
                        names.setdefault(name, f"{printer.format(container)}[{cell[-1]}]")
    return names


def with_witness(
    printer: SourcePrinter, names: Iterable[str], loops: Iterable[ast.comprehension | ast.For], env: dict[str, Any]
) -> SourcePrinter:
    """Return a printer for the body of `loops`, whose variables `names` have the values in `env`."""
    shown = {name: show_value(env[name]) for name in names if name in env}
    inlined = {name: text for name, text in shown.items() if not isinstance(env[name], RecordValue)}
    printer = with_aliases(with_loop_sources(printer.without(set(shown)).with_names(inlined), loops, env), shown, env)
    for name, text in shown.items():
        if not name.startswith("_"):
            printer = printer.with_binding(name, printer.aliases.get(name, text))
    return printer


def with_aliases(printer: SourcePrinter, names: Iterable[str], env: dict[str, Any]) -> SourcePrinter:
    """Return a printer that describes each of `names` that is a record or collection of the state by its cell."""
    views = [value for value in env.values() if isinstance(value, Model) and value._working is not None]
    aliases = dict(printer.aliases)
    for name in names:
        path = printer.locations.get(name)
        if path and len(views) == 1 and isinstance(env[name], Compound):
            root = variable_cell(path[0], views[0]._meta.variables[path[0]], views[0]._before[path[0]])
            *_, cell = cells_along(root, path)
            if cell.path == path and cell.value == env[name]:
                aliases[name] = cell_name(cell)
    return replace(printer, aliases=aliases)


def _element_cells(
    target: ast.expr, iterable: ast.expr, env: dict[str, Any], printer: SourcePrinter
) -> Iterator[tuple[str, StatePath, bool]]:
    """Yield each name in a loop's target with each cell that has its value, and whether paths continue into it."""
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
                yield from ((name, (*location, show_value(key)), True) for key in keys)
        case ast.Name(name), ast.Call(ast.Attribute(network, "of")):
            if location := exact_location(network, env, printer):
                yield name, (*location, show_value(env[name])), False
        case ast.Name(name), _ if location := exact_location(iterable, env, printer):
            elements = try_eval(iterable, env)
            if isinstance(elements, SeqValue):
                indices = (index for index, element in enumerate(elements) if element == env[name])
                yield from ((name, (*location, str(index)), True) for index in indices)
            elif not isinstance(elements, Mapping):
                yield name, (*location, show_value(env[name])), False
