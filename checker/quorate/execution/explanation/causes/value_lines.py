"""The lines of an explanation that give each deciding value, and the step that last changed it."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from quorate.data.trace import StatePath
from quorate.execution.explanation.causes.cells import TypedCell
from quorate.execution.expressions.expression_values import show_value
from quorate.language.types import NetworkType, SeqValue

MAX_WHOLE_CHARS = 72
"""A longer set or sequence is represented by its deciding elements."""
MAX_VALUE_CHARS = 200


class ValueLine(NamedTuple):
    """A fact such as `role[s1] = LEADER`, which has been true since `step`."""

    text: str
    step: int


def value_lines(
    paths: Iterable[StatePath], variable_at: Callable[[str, int], TypedCell], steps: Sequence[int]
) -> list[ValueLine]:
    """Describe the cells after one step, or before and after it if `steps` has two numbers."""
    lines: dict[str, int] = {}
    for path in paths:
        roots = [variable_at(path[0], step) for step in steps]
        text, shown = _describe(roots, path)
        content = cell_content(roots[-1], shown)
        since = steps[-1]
        while since and cell_content(variable_at(path[0], since - 1), shown) == content:
            since -= 1
        lines[text] = max(since, lines.get(text, 0))
    return [ValueLine(*line) for line in lines.items()]


def cell_name(cell: TypedCell) -> str:
    """Return the expression for a cell: `log[s1][0].term`."""
    name, *keys = cell.path
    for key, field in zip(keys, cell.column[1:], strict=True):
        name += f".{key}" if field.isidentifier() else f"[{key}]"
    return name


def cells_along(root: TypedCell, path: StatePath) -> Iterator[TypedCell]:
    """Yield the variable and each of its components on a path, as far as they exist."""
    cell: TypedCell | None = root
    while cell is not None:
        yield cell
        prefix = path[: len(cell.keys) + 1]
        cell = next((child for child in cell.children() if child.path == prefix), None)


def cell_content(root: TypedCell, path: StatePath) -> Any:
    """Return the value at a path, the number of copies of a member, or `...` if the cell does not exist."""
    *_, cell = cells_along(root, path)
    if cell.path == path:
        return cell.value
    return list(map(show_value, cell.members())).count(path[-1]) if cell.has_members else ...


def _describe(roots: Sequence[TypedCell], path: StatePath) -> tuple[str, StatePath]:
    """Return the text for a cell, and the path of the value in it, which may enclose the cell."""
    # The cell in each state, for each prefix of the path that exists in all of them.
    for versions in zip(*(cells_along(root, path) for root in roots), strict=False):
        cell = versions[-1]
        is_short = all(len(show_value(version.value)) <= MAX_WHOLE_CHARS for version in versions)
        if is_short and isinstance(cell.value, SeqValue):
            break
    name = cell_name(cell)
    is_network = isinstance(cell.kind, NetworkType)
    if cell.path != path and cell.has_members and (is_network or not is_short):
        return f"{name} {'contains' if cell_content(roots[-1], path) else 'lacks'} {path[-1]}", path
    if cell.path != path and not is_short and all(isinstance(version.value, SeqValue) for version in versions):
        return f"len({name}) = {_change(len(version.value) for version in versions)}", cell.path
    return f"{name} = {_change(version.members() if is_network else version.value for version in versions)}", cell.path


def _change(values: Iterable[Any]) -> str:
    texts = dict.fromkeys(map(show_value, values))
    return " → ".join(text if len(text) <= MAX_VALUE_CHARS else f"{text[:MAX_VALUE_CHARS]}…" for text in texts)
