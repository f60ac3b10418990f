"""The form in which a value is drawn on a lane: a color, a badge, a row of cells, a row of dots or text."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import cycle
from math import inf
from string import digits
from typing import Literal
from zlib import crc32

from quorate.data.trace import Data, StatePath
from quorate_reports.diagrams.palette import SHADE_COUNT
from quorate_reports.diagrams.sequence.tracked_variables import TrackedVariable, record_fields
from quorate_reports.text.values import format_value

ValueKind = Literal["enum", "number", "sequence", "node_set", "text"]

MEMBER_SHADES = (4, 2, 6, 1, 5, 8, 3, 7)
"""The shades from which the name of an enum member selects. Shade 0, gray, is for the initial member."""


@dataclass(frozen=True)
class Cell:
    """An element of a sequence, or a node that is (`is_filled`) or is not a member of a set."""

    text: str
    shade: int = 0
    is_filled: bool = True
    is_blamed: bool = False


@dataclass(frozen=True)
class LaneValue:
    """A value on a lane after one step.

    `variable` is its label and `text` the entire value. `shade` is a palette index that is stable for a
    value. A lane has at most one value of kind "enum", which colors it. In the first row, `is_changed` is set for
    the enum and for values that are not zero or empty. `is_blamed` is set in the last row if the value, or one of its
    `cells`, decides the verdict.
    `is_last_write` is set in the earlier row that last changed a deciding part of the value.
    """

    variable: str
    kind: ValueKind
    text: str
    cells: tuple[Cell, ...] = ()
    shade: int = 0
    is_changed: bool = False
    is_blamed: bool = False
    cell_fields: tuple[str, ...] = ()
    """The record fields that each cell of a sequence shows."""
    is_last_write: bool = False
    is_edited: bool = False
    """True in a new step for a value that the previous version writes differently, or that disables the step there."""
    cause_rank: float = inf
    """The position of the first of the trace's causes that reads the value, in any step."""
    is_input: bool = False
    """True if the row's step is new or has a remark, and depends on the value, which has not changed yet."""
    is_index: bool = False
    """True if the violated condition indexes a sequence by the value."""
    pointers: tuple[float, ...] = ()
    """The places in a sequence at which the violated condition indexes it, in cells from its start."""

    @property
    def is_self_explanatory(self) -> bool:
        """True for a member such as LEADER that describes the lane's own node, unlike `view[p1]`."""
        return self.text not in ("True", "False", "None") and "[" not in self.variable


class ValueStyle:
    """The kind and the shades that the values with one label share on all lanes.

    If `free_shades` is given, the values color their lanes with those shades.
    """

    def __init__(self, group: Sequence[TrackedVariable], nodes: Sequence[str], free_shades: Sequence[int] = ()) -> None:
        values = [value for row in zip(*(tracked.history for tracked in group), strict=True) for value in row]
        self.kind: ValueKind = "enum" if free_shades else _kind_of(values, nodes)
        elements = [element for value in values for element in _elements(value)]
        self.cell_fields = _distinguishing_fields(elements)
        self._nodes = nodes_like(elements, nodes) if self.kind == "node_set" else []
        self._shades: dict[str, int] = {}
        if free_shades and isinstance(values[0], bool):
            self._shades = dict(zip(("False", "True"), cycle(free_shades)))
        elif free_shades:
            initial = sorted(format_value(tracked.history[0]) for tracked in group)
            self._shades = _member_shades(map(format_value, values), max(initial, key=initial.count), free_shades)
        cells = (cell for value in values if self.kind == "sequence" for cell in self._cells(value, ()))
        # Cells take the shades in reverse order.
        self.used_shades = {*self._shades.values(), *(SHADE_COUNT - 1 - cell.shade % SHADE_COUNT for cell in cells)}

    def lane_value(self, tracked: TrackedVariable, row: int, deciding: Sequence[StatePath]) -> LaneValue:
        """Return the value of `tracked` in `row`, blaming the parts that the `deciding` paths name."""
        data, text = tracked.data_at(row), tracked.value_at(row)
        is_changed = tracked.changes_at(row) if row else self.kind == "enum" or not is_blank(data)
        inner = tracked.deciding_parts(deciding)
        shade = self._shades[text] if self.kind == "enum" else 0
        cells, fields = self._cells(data, inner), tuple(self.cell_fields) if self.kind == "sequence" else ()
        return LaneValue(tracked.label, self.kind, text, cells, shade, is_changed, bool(inner), fields)

    def _cells(self, data: Data, deciding: Sequence[StatePath]) -> tuple[Cell, ...]:
        elements, keys = _elements(data), {path[0] if path else "" for path in deciding}
        if self.kind == "node_set":
            return tuple(
                Cell(format_value(node), 0, node in elements, node in keys or ("" in keys and node in elements))
                for node in self._nodes
            )
        if self.kind != "sequence":
            return ()
        # A path that ends at the sequence, or in anything but an index, blames every element.
        blames_all = not all(key.isdecimal() for key in keys)
        return tuple(
            Cell(" ".join(parts), _cell_shade(parts[0]), True, blames_all or str(index) in keys)
            for index, parts in enumerate(map(self._cell_parts, elements))
        )

    def _cell_parts(self, element: Data) -> list[str]:
        return [format_value(element[name]) for name in self.cell_fields] or [format_value(element)]


def _cell_shade(text: str) -> int:
    """Return a shade that depends only on the value, so that term 1 has the same color in every diagram."""
    number = text[len(text.rstrip(digits)) :]
    return int(number) if number else crc32(text.encode(errors="replace"))


def _member_shades(members: Iterable[str], initial: str, free: Sequence[int]) -> dict[str, int]:
    """Return the shade of each enum member. It depends on the name, not on the order in which a trace shows the
    members, unless an earlier member has the same shade. Traces do not record the order of declaration."""
    shades = {initial: free[0]}
    for member in members:
        if member not in shades:
            start = crc32(member.encode(errors="replace")) % len(MEMBER_SHADES)
            choices = [shade for shade in MEMBER_SHADES[start:] + MEMBER_SHADES[:start] if shade in free]
            shades[member] = next((shade for shade in choices if shade not in shades.values()), choices[0])
    return shades


def is_blank(value: Data) -> bool:
    """Return True if a value is None, False, zero or empty, or consists only of such values."""
    if isinstance(value, dict) and "#map" in value:
        return all(is_blank(item) for _, item in value["#map"])
    return all(map(is_blank, value.values())) if isinstance(value, dict) else not value


def is_enum(values: Iterable[Data], nodes: Sequence[str]) -> bool:
    """Return True if the values are all booleans or all enum members."""
    values = list(values)
    is_boolean = all(isinstance(value, bool) for value in values)
    return is_boolean or all(isinstance(value, str) and value not in nodes for value in values)


def _kind_of(values: Sequence[Data], nodes: Sequence[str]) -> ValueKind:
    if all(type(value) is int for value in values):
        return "number"
    if all(isinstance(value, list) for value in values):
        return "sequence"
    members = [member for value in values for member in _elements(value)]
    is_set = all(isinstance(value, dict) and "#set" in value for value in values)
    return "node_set" if is_set and members and all(member in nodes for member in members) else "text"


def _elements(value: Data) -> list[Data]:
    """Return the elements of a sequence or a set, or [] for any other value."""
    elements = value.get("#set") if isinstance(value, dict) else value
    return elements if isinstance(elements, list) else []


def _distinguishing_fields(elements: Sequence[Data]) -> list[str]:
    """Return the first field of a sequence's records and the fields in which they differ, or [] for other elements."""
    names = list(record_fields(elements[0])) if elements else []
    if any(list(record_fields(element)) != names for element in elements):
        return []
    return [*names[:1], *(name for name in names[1:] if any(item[name] != elements[0][name] for item in elements))]


def nodes_like(members: Sequence[str], nodes: Sequence[str]) -> list[str]:
    """Return the nodes of the same types as `members`. The nodes of a type differ only in their number."""
    prefixes = {member.rstrip(digits) for member in members}
    return [node for node in nodes if node.rstrip(digits) in prefixes]
