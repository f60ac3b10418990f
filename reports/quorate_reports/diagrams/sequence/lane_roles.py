"""The roles in the headers of a diagram's lanes, such as "learner" in "s2, learner"."""

from collections.abc import Collection, Iterator, Sequence

from quorate.data.trace import StatePath
from quorate_reports.diagrams.sequence.lane_values import is_blank, nodes_like
from quorate_reports.diagrams.sequence.tracked_variables import TrackedVariable
from quorate_reports.text.values import printable

MAX_ROLE_CHARS = 24


def constant_roles(
    variable: TrackedVariable, nodes: Sequence[str], drawn: Collection[StatePath]
) -> Iterator[tuple[str, str]]:
    """Yield each node that a constant part of a variable singles out, with its role. Skip the `drawn` values."""
    entries = variable.components()
    if entries and all(entry.key in nodes for entry in entries):
        for column in zip(*(_fields(entry) for entry in entries), strict=False):
            if not any(cell.ever_changes or cell.path in drawn for cell in column):
                yield from _distinguishing_values(column)
    elif not variable.ever_changes:
        value = variable.history[0]
        members = value.get("#set", ()) if isinstance(value, dict) else [value]
        if all(member in nodes for member in members) and len(members) < len(nodes_like(members, nodes)):
            yield from ((member, variable.name) for member in members)


def _fields(entry: TrackedVariable) -> list[TrackedVariable]:
    is_map = isinstance(entry.history[0], dict) and "#map" in entry.history[0]
    return [entry] if is_map else entry.components() or [entry]


def _distinguishing_values(column: tuple[TrackedVariable, ...]) -> Iterator[tuple[str, str]]:
    if len({cell.values[0] for cell in column}) < 2:
        return
    for cell in column:
        value = cell.history[0]
        name = printable(cell.key if len(cell.path) > 2 else cell.variable)
        role = name if value is True else f"{name} {cell.values[0]}"
        if (type(value) is int or not is_blank(value)) and len(role) <= MAX_ROLE_CHARS:
            yield cell.path[1], role
