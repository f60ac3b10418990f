"""Tuples whose items have no common type, such as a ballot `(round, node)`.

The IR has no tuples. A tuple with a common item type is a sequence, and any other tuple is an anonymous record whose
fields are named by position.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import TypeGuard

from quorate.compiler import ir
from quorate.language.types import OptionType, RecordType, SeqType, Type


def tuple_type(items: Iterable[Type]) -> RecordType:
    return RecordType(**{str(position): kind for position, kind in enumerate(items)})


def is_mixed_tuple(kind: Type | None) -> TypeGuard[RecordType]:
    return isinstance(kind, RecordType) and kind.is_tuple


def are_tuples_of_one_length(left: Type, right: Type) -> bool:
    return is_mixed_tuple(left) and is_mixed_tuple(right) and len(left.fields) == len(right.fields)


def make_mixed_tuple(items: Sequence[ir.Expr]) -> ir.Expr:
    return ir.Make(tuple_type(item.type for item in items), tuple(items))


def tuple_items(value: ir.Expr) -> list[ir.Expr]:
    """Return a read of each item of a mixed tuple. Each read evaluates `value`."""
    assert is_mixed_tuple(value.type)
    return [ir.Field(kind, value, name) for name, kind in value.type.fields.items()]


def literal_as_mixed_tuple(value: ir.Expr) -> ir.Expr:
    """Rebuild a tuple literal as a mixed tuple. Return any other expression unchanged.

    `(0, None)` is a sequence of optional integers, until it meets a value such as `(term, node)`.
    """
    if not isinstance(value, ir.Display) or not isinstance(value.type, SeqType) or value.type.made_as != {tuple}:
        return value
    items = [
        item.value if isinstance(item, ir.Convert) and isinstance(item.type, OptionType) else item
        for item in value.elements
    ]
    return make_mixed_tuple(items) if items else value
