"""The cells of a packed state, and the maps and records that decode a cell only when code uses it.

A cell is a variable, an entry or a field of another cell, or the messages of one type in a bit set.
"""

import functools
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from quorate.codegen.packing.codec import decode, encode
from quorate.codegen.packing.layout import cell_layout, field_offset, occupied_bits
from quorate.language.types import MapType, MapValue, NetworkType, RecordType, RecordValue, Type
from quorate.language.types.compound import Compound, LazyItems

CACHED_VALUES = 1 << 14


class PackedCell:
    """A range of bits in a packed state, with caches for its values."""

    def __init__(self, kind: Type, offset: int, mask: int | None = None) -> None:
        stored = kind.contents if isinstance(kind, NetworkType) else kind
        self.kind = kind
        self.offset = offset
        self.mask = ((1 << occupied_bits(stored)) - 1 if mask is None else mask) << offset
        self.decode = functools.lru_cache(CACHED_VALUES)(lambda bits: decode(stored, bits >> offset))
        self.encode = functools.lru_cache(CACHED_VALUES)(lambda value: encode(stored, value) << offset)
        self.is_split = isinstance(kind, MapType) or (isinstance(kind, RecordType) and not kind.is_tuple)
        """True if code reads and writes the parts separately."""

    @functools.cached_property
    def parts(self) -> dict[Any, PackedCell]:
        """The entries of a map or the fields of a record by position, or the message types of a bit set by name."""
        match self.kind:
            case MapType(value_type=entry) as kind:
                layout = cell_layout(kind)
                return {rank: PackedCell(entry, self.offset + layout.offset(rank)) for rank in range(layout.count)}
            case RecordType(fields=fields) as kind if self.is_split:
                cells = (PackedCell(field, self.offset + field_offset(kind, name)) for name, field in fields.items())
                return dict(enumerate(cells))
            case NetworkType(contents=contents, union=union) if contents.has_bits:
                masks = {part.name: ((1 << part.cardinality) - 1) << union.offsets[part.name] for part in union.options}
                return {name: PackedCell(contents, self.offset, mask) for name, mask in masks.items()}
        return {}

    def check(self, value: Any) -> Any:
        """Like `Type.check`, for a value that a step stores here. Only this cell's own value remains unread."""
        is_own = isinstance(value, Compound) and type(value._items) is CellItems and value._items.cell is self
        return value._at(None) if is_own else self.kind.check(value)


class PackedReader:
    """A packed state that adds the mask of each cell that code reads to `reads`, shifted left by `shift`."""

    def __init__(self, packed: int, reads: dict[int, None], shift: int) -> None:
        self.packed = packed
        self.reads = reads
        self.shift = shift
        self.read_mask = 0

    def read(self, cell: PackedCell) -> Any:
        """Read all of a cell."""
        if cell.mask & ~self.read_mask:
            self.read_mask |= cell.mask
            self.reads[cell.mask << self.shift] = None
        return cell.decode(self.packed & cell.mask)

    def value(self, cell: PackedCell) -> Any:
        """Return the value of a cell. That of a map or a record reads nothing yet."""
        if not cell.is_split:
            return self.read(cell)
        return (MapValue if isinstance(cell.kind, MapType) else RecordValue)(cell.kind, CellItems(self, cell, {}))

    def written_parts(self, cell: PackedCell, value: Any) -> Iterator[tuple[int, int]]:
        """Yield the mask and the new bits of each part that a checked value writes, unless it was read and is equal."""
        if cell.is_split and type(value._items) is CellItems:
            parts: Iterable[tuple[int, Any]] = value._items.changes.items()
        elif cell.is_split and cell.mask & self.read_mask:
            parts = enumerate(value._items)
        else:
            bits = cell.encode(value)
            if cell.mask & ~self.read_mask or bits != self.packed & cell.mask:
                yield cell.mask, bits
            return
        for position, part in parts:
            yield from self.written_parts(cell.parts[position], part)


class CellItems(LazyItems):
    """The entries or fields of a cell in the state before the step, with `changes` by position."""

    __slots__ = ("cell", "changes", "reader")

    def __init__(self, reader: PackedReader, cell: PackedCell, changes: Mapping[int, Any]) -> None:
        self.reader = reader
        self.cell = cell
        self.changes = changes

    def __len__(self) -> int:
        return len(self.cell.parts)

    def __getitem__(self, position: int) -> Any:
        return self.changes[position] if position in self.changes else self.reader.value(self.cell.parts[position])

    def __iter__(self) -> Iterator[Any]:
        return map(self.__getitem__, self.cell.parts) if self.changes else iter(self.reader.read(self.cell)._items)

    def replaced(self, position: int, new: Any) -> CellItems:
        checked = self.cell.parts[position].check(new)
        return CellItems(self.reader, self.cell, {**self.changes, position: checked})
