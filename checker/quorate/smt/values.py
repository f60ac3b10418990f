"""Values in formulas: Python structures with z3 terms at their leaves. What those of each type are says `kinds`."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import z3

from quorate.data.errors import Exit, QuorateError
from quorate.smt.terms import Number, Truth, if_, pick, truth

Value = Any


class CannotEncode(QuorateError):  # noqa: N818 - it says what is so
    """A part of a model that has no formula. `site` is the smallest part of the text with a site that it is in."""

    exit_code = Exit.LOAD
    site: int | None = None


@dataclass(frozen=True)
class Maybe:
    """A value that may be absent; then `value` means nothing (None if it never is there)."""

    present: Truth
    value: Value


@dataclass(frozen=True)
class Tagged:
    """A message of one of several kinds: the position of its kind, and for each kind its fields (None if unknown)."""

    tag: Number
    options: tuple[Value, ...]


@dataclass(frozen=True)
class BoundedSequence:
    """A sequence: its length, and as many items as it ever has; those from the length on mean nothing."""

    length: Number
    items: tuple[Value, ...]


def merge(condition: Truth, then: Value, otherwise: Value) -> Value:
    """A value by cases. Where one side says nothing, the other's is taken."""
    if isinstance(condition, bool):
        return then if condition else otherwise
    if then is otherwise or otherwise is None:
        return then
    if then is None:
        return otherwise
    match then:
        case Maybe(present, value):
            return Maybe(if_(condition, present, otherwise.present), merge(condition, value, otherwise.value))
        case Tagged(tag, options):
            pairs = zip(options, otherwise.options, strict=True)
            return Tagged(pick(condition, tag, otherwise.tag), tuple(merge(condition, a, b) for a, b in pairs))
        case BoundedSequence(length, items):
            most = max(len(items), len(otherwise.items))
            first, second = _padded(items, most), _padded(otherwise.items, most)
            merged = tuple(merge(condition, a, b) for a, b in zip(first, second, strict=True))
            return BoundedSequence(pick(condition, length, otherwise.length), merged)
        case tuple():
            return tuple(merge(condition, a, b) for a, b in zip(then, otherwise, strict=True))
    if isinstance(then, bool) or isinstance(otherwise, bool) or z3.is_bool(then):
        return if_(condition, then, otherwise)
    return pick(condition, then, otherwise)


def _padded(items: tuple[Value, ...], most: int) -> tuple[Value, ...]:
    return (*items, *[None] * (most - len(items)))


def decided(value: Truth, model: Any) -> bool:
    """The truth value that a solver's model gives."""
    return value if isinstance(value, bool) else z3.is_true(model.eval(truth(value), model_completion=True))


def whole(value: Number, model: Any) -> int:
    """The number that a solver's model gives."""
    if isinstance(value, int):
        return value
    found = model.eval(value, model_completion=True)
    return int(found.as_signed_long() if z3.is_bv(found) else found.as_long())
