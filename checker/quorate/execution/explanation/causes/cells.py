"""The cells of a state, and the smallest edits of them: one scalar, one member of a collection or one last element."""

from collections.abc import Iterator
from typing import Any, Literal, NamedTuple

from quorate.data.trace import StatePath
from quorate.execution.expressions.expression_values import show_value
from quorate.language.types import (
    BagValue,
    MapValue,
    NetworkType,
    RecordValue,
    SeqValue,
    SetValue,
    Type,
)

Operation = Literal["set", "add", "remove", "append", "pop"]


class TypedCell(NamedTuple):
    """A variable or a component of one, in the old (0) or new (1) state of a step, or in the only state (0).

    `keys` start with the variable's name. Cells that differ only in map keys and indices have the same `column`.
    """

    side: int
    keys: tuple[Any, ...]
    column: tuple[str, ...]
    kind: Type
    value: Any

    @property
    def path(self) -> StatePath:
        return tuple(map(_key_text, self.keys))

    @property
    def indices(self) -> list[str]:
        """The map keys and sequence indices in the path."""
        return [key for key, field in zip(self.path, self.column, strict=True) if not field]

    @property
    def has_members(self) -> bool:
        return isinstance(self.kind, NetworkType) or isinstance(self.value, SetValue | BagValue)

    def members(self) -> list[Any]:
        """Return the elements of a set or bag, or the messages in a network."""
        if isinstance(self.value, MapValue):
            return [message for queue in self.value._items for message in queue]
        return list(self.value)

    def children(self) -> Iterator[TypedCell]:
        """Yield the entries of a map, the elements of a sequence or the fields of a record."""
        value = self.value
        if self.has_members:
            return
        if isinstance(value, RecordValue):
            for (name, kind), item in zip(value._type.fields.items(), value._items, strict=True):
                yield TypedCell(self.side, (*self.keys, name), (*self.column, name), kind, item)
        elif isinstance(value, MapValue | SeqValue):
            keys = value if isinstance(value, MapValue) else range(len(value))
            for key, item in zip(keys, value._items, strict=True):
                yield TypedCell(self.side, (*self.keys, key), (*self.column, ""), value._type.parts[-1], item)

    def leaves(self) -> list[TypedCell]:
        """Return the innermost components outside of sequences, or the cell itself if it has none."""
        children = () if isinstance(self.value, SeqValue) else self.children()
        return [leaf for child in children for leaf in child.leaves()] or [self]

    def walk(self) -> Iterator[TypedCell]:
        """Yield all components, innermost first, and then this cell."""
        for child in self.children():
            yield from child.walk()
        yield self


def variable_cell(name: str, kind: Type, value: Any, side: int = 0) -> TypedCell:
    return TypedCell(side, (name,), (name,), kind, value)


def _key_text(key: Any) -> str:
    return key if isinstance(key, str) else show_value(key)


class CellEdit(NamedTuple):
    """An operation on a cell. `position` is the index that "append" fills or "pop" empties."""

    cell: TypedCell
    operation: Operation
    operand: Any = None
    position: int = 0

    @property
    def path(self) -> StatePath:
        """The edited cell, member or element."""
        if self.operation == "set":
            return self.cell.path
        return (*self.cell.path, _key_text(self.operand if self.cell.has_members else self.position))

    def apply(self, value: Any, depth: int = 1) -> Any:
        """Return the edited value of the variable. Raise an exception if the edit does not fit it."""
        if depth < len(self.cell.keys):
            key = self.cell.keys[depth]
            return value._with_component(key, self.apply(value._component(key), depth + 1))
        if self.operation == "set":
            return self.operand
        if isinstance(self.cell.kind, NetworkType) and self.cell.kind.form == "fifo":
            link = self.cell.kind.link(self.operand)
            return value._with_component(link, self._edit_collection(value._component(link)))
        return self._edit_collection(value)

    def _edit_collection(self, collection: Any) -> Any:
        items = list(collection)
        if self.operation == "remove":
            items.remove(self.operand)
        elif self.operation == "pop" and self.position == len(items) - 1:
            items.pop()
        elif self.operation == "add" or (self.operation == "append" and self.position == len(items)):
            items.append(self.operand)
        else:
            raise IndexError("a sequence changes only at its end")
        return collection._type.check(set(items) if isinstance(collection, SetValue) else items)


def edits_toward(cell: TypedCell, target: Any) -> Iterator[CellEdit]:
    """Yield the edits that, in this order, give a cell the value `target`."""
    value = cell.value
    if value == target:
        return
    if target is not None and cell.has_members:
        missing = cell._replace(value=target).members()
        for member in cell.members():
            if member in missing:
                missing.remove(member)
            else:
                yield CellEdit(cell, "remove", member)
        yield from (CellEdit(cell, "add", member) for member in missing)
    elif target is not None and isinstance(value, MapValue | SeqValue | RecordValue) and value._type == target._type:
        for child, item in zip(cell.children(), target._items, strict=False):
            yield from edits_toward(child, item)
        for index in reversed(range(len(target._items), len(value._items))):
            yield CellEdit(cell, "pop", position=index)
        for index in range(len(value._items), len(target._items)):
            yield CellEdit(cell, "append", target._items[index], index)
    else:
        yield CellEdit(cell, "set", target)
