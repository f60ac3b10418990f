"""The other values to try in a cell: all those of a small type, and otherwise those that occur in the trace."""

from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Any

from quorate.execution.explanation.causes.cells import CellEdit, TypedCell, edits_toward, variable_cell
from quorate.language.types import (
    IntType,
    MapValue,
    NetworkType,
    OptionType,
    RecordValue,
    SeqValue,
    SetValue,
    Type,
)

MAX_ALTERNATIVES = 16
MAX_EXTREME = 16
"""No integer is tried that is both larger than this and far from those in the trace. A property may pass it to a
builtin, as in `sum(range(2**n))`, whose work cannot be limited."""


class ValuePool:
    """The values of each type that occur in some variables, in order of first occurrence."""

    def __init__(self, variables: Iterable[TypedCell]) -> None:
        self._seen: dict[Type, dict[Any, None]] = {}
        self._integers: dict[int, None] = {}
        for variable in dict.fromkeys(variables):
            self._collect(variable)

    def _collect(self, root: TypedCell) -> None:
        for cell in root.walk():
            if cell.value is None:
                continue
            self._seen.setdefault(_payload(cell.kind), {})[cell.value] = None
            if type(cell.value) is int:
                self._integers[cell.value] = None
            for member in cell.members() if cell.has_members else ():
                if member not in self._seen.get(_element_type(cell), ()):
                    self._collect(variable_cell("", _element_type(cell), member))

    def seen(self, kind: Type) -> list[Any]:
        return list(islice(self._seen.get(_payload(kind), ()), MAX_ALTERNATIVES))

    def values(self, kind: Type) -> list[Any]:
        if isinstance(kind, OptionType):
            return [None, *self.values(kind.of)]
        values = self.seen(kind)
        if kind.is_enumerable and kind.cardinality <= MAX_ALTERNATIVES:
            values += kind.values()
        elif isinstance(kind, IntType):
            bounds = max(kind.lo, -MAX_EXTREME), min(kind.hi, MAX_EXTREME)
            nearby = (number + offset for offset in (0, 1, -1) for number in self._integers)
            values += islice((n for n in (*bounds, *nearby) if kind.lo <= n <= kind.hi), MAX_ALTERNATIVES)
        elif kind.is_enumerable and not values:
            values += islice(kind.values(), 1)
        return list(dict.fromkeys(values))

    def single_edits(self, cell: TypedCell) -> Iterator[CellEdit]:
        """Yield the edits of a cell itself, without those of its components."""
        value = cell.value
        if cell.has_members:
            members = dict.fromkeys(cell.members())
            yield from (CellEdit(cell, "remove", member) for member in members)
            for member in self.values(_element_type(cell)):
                if member not in members or not isinstance(value, SetValue):
                    yield CellEdit(cell, "add", member)
        elif isinstance(value, SeqValue):
            if value:
                yield CellEdit(cell, "pop", position=len(value) - 1)
            yield from (CellEdit(cell, "append", item, len(value)) for item in self.values(_element_type(cell)))
        is_fixed_shape = cell.has_members or isinstance(value, MapValue | SeqValue | RecordValue)
        if is_fixed_shape and (isinstance(cell.kind, NetworkType) or cell.kind == value._type):
            return
        # An option or a union can also take another shape.
        for other in self.values(cell.kind):
            yield from (edit for edit in edits_toward(cell, other) if edit.cell is cell and edit.operation == "set")


def _payload(kind: Type) -> Type:
    return kind.of if isinstance(kind, OptionType) else kind


def _element_type(cell: TypedCell) -> Type:
    return cell.kind.union if isinstance(cell.kind, NetworkType) else _payload(cell.kind).parts[0]
