"""Operations on symbolic sequences of unbounded length. Each result is defined pointwise from its operands."""

from typing import Any

from quorate.analyses.prove.parameterized.values import SymbolicSeq, Value, equal_terms, ite, to_term
from quorate.language.types import IntType, Type
from quorate.smt.terms import BoolTerm, IntTerm, and_, int_lt, not_
from quorate.smt.type_encodings import int_bounds


def int_add(a: IntTerm, b: IntTerm) -> IntTerm:
    """Return `a + b`, omitting a zero operand because z3's triggers do not match `i + 0` with `i`."""
    if _is_zero(a) or _is_zero(b):
        return b if _is_zero(a) else a
    return a + b if isinstance(a, int) and isinstance(b, int) else to_term(a) + to_term(b)


def int_sub(a: IntTerm, b: IntTerm) -> IntTerm:
    if _is_zero(b):
        return a
    return a - b if isinstance(a, int) and isinstance(b, int) else to_term(a) - to_term(b)


def in_bounds(seq: SymbolicSeq, index: IntTerm) -> BoolTerm:
    return and_(not_(int_lt(index, 0)), int_lt(index, seq.length))


def normalize_index(seq: SymbolicSeq, index: IntTerm, kind: Type) -> IntTerm:
    """Convert a Python index, which may count from the end, to an offset from the start. An index of a nonnegative type
    is returned unchanged, which keeps the term simple for z3."""
    if is_nonnegative(kind):
        return index
    return ite(int_lt(index, 0), int_add(index, seq.length), index)


def sequence_of(items: list[Value]) -> SymbolicSeq:
    """Return the symbolic sequence of `items`, which must not be empty."""

    def at(i: Any) -> Value:
        result = items[-1]
        for position, item in reversed(list(enumerate(items[:-1]))):
            result = ite(equal_terms(i, position), item, result)
        return result

    return SymbolicSeq(len(items), at)


def concatenate(a: SymbolicSeq, b: SymbolicSeq) -> SymbolicSeq:
    def at(i: Any) -> Value:
        return ite(int_lt(i, a.length), a.at(i), b.at(int_sub(i, a.length)))

    return SymbolicSeq(int_add(a.length, b.length), at)


def append(seq: SymbolicSeq, item: Value) -> SymbolicSeq:
    return SymbolicSeq(int_add(seq.length, 1), lambda i: ite(equal_terms(i, seq.length), item, seq.at(i)))


def remove_at(seq: SymbolicSeq, index: IntTerm) -> SymbolicSeq:
    return SymbolicSeq(int_sub(seq.length, 1), lambda i: ite(int_lt(i, index), seq.at(i), seq.at(int_add(i, 1))))


def replace_at(seq: SymbolicSeq, index: IntTerm, item: Value) -> SymbolicSeq:
    return SymbolicSeq(seq.length, lambda i: ite(equal_terms(i, index), item, seq.at(i)))


def subsequence(seq: SymbolicSeq, start: IntTerm | None, stop: IntTerm | None) -> SymbolicSeq:
    """Return `seq[start:stop]` for bounds that are already clamped to the sequence."""
    first, last = 0 if start is None else start, seq.length if stop is None else stop
    length = int_sub(last, first)
    return SymbolicSeq(ite(int_lt(length, 0), 0, length), lambda i: seq.at(int_add(i, first)))


def clamp_bound(seq: SymbolicSeq, bound: IntTerm, kind: Type) -> IntTerm:
    """Convert a slice bound to an offset between 0 and the sequence's length, as Python does."""
    offset = normalize_index(seq, bound, kind)
    if not is_nonnegative(kind):
        offset = ite(int_lt(offset, 0), 0, offset)
    return ite(int_lt(seq.length, offset), seq.length, offset)


def _is_zero(number: IntTerm) -> bool:
    return isinstance(number, int) and number == 0


def is_nonnegative(kind: Type) -> bool:
    return isinstance(kind, IntType) and int_bounds(kind)[0] >= 0
