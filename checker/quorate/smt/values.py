"""Symbolic values: Python structures with z3 terms at the leaves. `type_encodings` lists the shape for each type."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import z3

from quorate.compiler.ir import NO_SITE
from quorate.data.errors import Exit, QuorateError
from quorate.smt.terms import BoolTerm, IntTerm, bool_ite, int_ite, to_z3_bool

Value = Any


class CannotEncode(QuorateError):  # noqa: N818 - reads well in `except`
    """An error for a construct with no SMT encoding. `site` identifies the nearest enclosing source location."""

    exit_code = Exit.LOAD
    site: int | None = None

    def locate(self, site: int | None) -> None:
        """Record the site of an enclosing construct, unless a nearer one is known."""
        if self.site is None and site != NO_SITE:
            self.site = site


@dataclass(frozen=True)
class Maybe:
    """A symbolic optional: `value` is meaningful only when `present` holds, and may be None if it never holds."""

    present: BoolTerm
    value: Value


@dataclass(frozen=True)
class TaggedUnion:
    """A symbolic message: the index of its type, and the fields for each type (None for a type that it cannot have)."""

    tag: IntTerm
    options: tuple[Value, ...]


@dataclass(frozen=True)
class BoundedSequence:
    """A symbolic sequence: a length and enough slots for its longest value. Slots past the length are unspecified."""

    length: IntTerm
    items: tuple[Value, ...]


class FilteredList(BoundedSequence):
    """A list comprehension as (presence condition, item) `pairs`. A loop over it needs nothing else, and its positions
    take quadratic work, so `length` and `items` are computed on demand."""

    pairs: list[tuple[BoolTerm, Value]]
    _count: Callable[[], IntTerm]
    _compact: Callable[[], BoundedSequence]

    def __init__(
        self, pairs: list[tuple[BoolTerm, Value]], count: Callable[[], IntTerm], compact: Callable[[], BoundedSequence]
    ) -> None:
        # The base class is frozen.
        vars(self).update(pairs=pairs, _count=count, _compact=compact)

    @cached_property
    def length(self) -> IntTerm:
        return self._count()

    @cached_property
    def items(self) -> tuple[Value, ...]:
        return self._compact().items


def merge(condition: BoolTerm, then: Value, otherwise: Value) -> Value:
    """Return `then if condition else otherwise` for structured values. If one side is None, use the other."""
    if isinstance(condition, bool):
        return then if condition else otherwise
    if then is otherwise or otherwise is None:
        return then
    if then is None:
        return otherwise
    match then:
        case Maybe(present, value):
            return Maybe(bool_ite(condition, present, otherwise.present), merge(condition, value, otherwise.value))
        case TaggedUnion(tag, options):
            pairs = zip(options, otherwise.options, strict=True)
            return TaggedUnion(int_ite(condition, tag, otherwise.tag), tuple(merge(condition, a, b) for a, b in pairs))
        case BoundedSequence(length, items):
            size = max(len(items), len(otherwise.items))
            then_items, else_items = _pad(items, size), _pad(otherwise.items, size)
            merged = tuple(merge(condition, a, b) for a, b in zip(then_items, else_items, strict=True))
            return BoundedSequence(int_ite(condition, length, otherwise.length), merged)
        case tuple():
            return tuple(merge(condition, a, b) for a, b in zip(then, otherwise, strict=True))
    if isinstance(then, bool) or isinstance(otherwise, bool) or z3.is_bool(then):
        return bool_ite(condition, then, otherwise)
    return int_ite(condition, then, otherwise)


def _pad(items: tuple[Value, ...], size: int) -> tuple[Value, ...]:
    return (*items, *[None] * (size - len(items)))


def model_bool(value: BoolTerm, model: Any) -> bool:
    """Evaluate a Boolean term in a z3 model."""
    return value if isinstance(value, bool) else z3.is_true(model.eval(to_z3_bool(value), model_completion=True))


def model_int(value: IntTerm, model: Any) -> int:
    """Evaluate an integer term in a z3 model."""
    if isinstance(value, int):
        return value
    numeral = model.eval(value, model_completion=True)
    return int(numeral.as_signed_long() if z3.is_bv(numeral) else numeral.as_long())
