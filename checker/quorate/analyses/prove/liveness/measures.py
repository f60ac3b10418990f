"""Measures: the parts of a state that may move in one direction only. They are derived from the variables' types."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any, Literal

from quorate.analyses.prove.parameterized.signature import ModelTheory
from quorate.analyses.prove.parameterized.values import Value, equal_terms, for_all, ite, variants
from quorate.language.inspection.unbounded_int import has_unbounded_int
from quorate.language.types import (
    UNBOUNDED,
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)
from quorate.smt.terms import BoolTerm, IntTerm, and_, implies, int_lt, not_, or_

Direction = Literal["grows", "shrinks"]


@dataclass(frozen=True, eq=False)
class Measure:
    """A family of Boolean or integer cells, one for each value of the `bound` variables that satisfies `guard`.

    Every instance of the model has finitely many cells, each with finitely many values. `cell` reads one from a state.
    `variable` is the index of the variable that the cells belong to, or None if they depend on several. `is_ordered` is
    False if a cell tests for one value of an enum or node type, so that "grows" would mean nothing to a reader.

    The encoding ignores most capacities, so they must not be what makes a measure finite. A measure that only a
    capacity limits has the `directions` "shrinks" alone, or else must be proved to stay within its `limit`.
    """

    cell: Callable[[list[Value]], Any]
    variable: int | None = None
    bound: tuple[Any, ...] = ()
    guard: BoolTerm = True
    is_ordered: bool = True
    is_number: bool = False
    directions: tuple[Direction, ...] = ("grows", "shrinks")
    limit: IntTerm | None = None

    def only_moves(self, direction: Direction, old: list[Value], new: list[Value]) -> BoolTerm:
        """Return the condition that no cell moves against `direction` from the state `old` to the state `new`."""
        low, high = map(self.cell, (old, new) if direction == "grows" else (new, old))
        if equal_terms(low, high) is True:
            return True
        if not self.is_number:
            return self._for_all_cells(implies(low, high))
        is_limited: BoolTerm = True
        if direction == "grows" and self.limit is not None:
            is_limited = or_(equal_terms(low, high), not_(int_lt(self.limit, high)))
        return self._for_all_cells(and_(not_(int_lt(high, low)), is_limited))

    def is_unchanged(self, old: list[Value], new: list[Value]) -> BoolTerm:
        return self._for_all_cells(equal_terms(self.cell(old), self.cell(new)))

    def _for_all_cells(self, claim: BoolTerm) -> BoolTerm:
        return for_all(self.bound, implies(self.guard, claim))


@dataclass(frozen=True)
class _VariablePart:
    """A part of a variable, for each value of `bound`. `read` returns whether the part exists in a state, as the
    content of an option may not, and its value. The value is None if the part certainly does not exist."""

    variable: int
    read: Callable[[list[Value]], tuple[BoolTerm, Value]]
    bound: tuple[Any, ...] = ()
    guard: BoolTerm = True

    def part(
        self, select: Callable[[Value], Value], exists: Callable[[Value], BoolTerm] = lambda _: True
    ) -> _VariablePart:
        def read(state: list[Value]) -> tuple[BoolTerm, Value]:
            is_present, value = self.read(state)
            return (False, None) if value is None else (and_(is_present, exists(value)), select(value))

        return replace(self, read=read)

    def for_each(self, bound: list[Any], guard: BoolTerm) -> _VariablePart:
        return replace(self, bound=(*self.bound, *bound), guard=and_(self.guard, guard))

    def measure(self, if_absent: bool | int, *, is_ordered: bool = True) -> Measure:
        def cell(state: list[Value]) -> Any:
            is_present, value = self.read(state)
            return if_absent if value is None else ite(is_present, value, if_absent)

        is_number = not isinstance(if_absent, bool)
        return Measure(cell, self.variable, self.bound, self.guard, is_ordered, is_number)


def variable_measures(theory: ModelTheory, variable: int, kind: Type) -> list[Measure]:
    """Return the measures of the variable with this index. One with an unbounded integer has none."""
    if has_unbounded_int(kind):
        return []
    return list(_measures(theory, kind, _VariablePart(variable, lambda state: (True, state[variable]))))


def _measures(theory: ModelTheory, kind: Type, place: _VariablePart) -> Iterator[Measure]:
    match kind:
        case BoolType():
            yield place.measure(False)
        case IntType():
            yield place.measure(0)
        case EnumType() | NodeType():
            for bound, guard, member in theory.encoding(kind).shapes():
                yield place.for_each(bound, guard).part(_equals(member)).measure(False, is_ordered=False)
            if isinstance(kind, NodeType) and not kind.symmetric:
                yield place.measure(0)
        case SetType() | BagType():
            is_finite = isinstance(kind, SetType) and not kind.element.has_unenforced_capacity
            for bound, guard, item in theory.encoding(kind.element).shapes():
                copies = place.for_each(bound, guard).part(_at(item)).measure(0 if isinstance(kind, BagType) else False)
                yield copies if is_finite else replace(copies, directions=("shrinks",))
        case SeqType():
            length = place.part(lambda sequence: sequence.length).measure(0)
            if kind.unenforced_capacity is not None:
                yield replace(length, limit=theory.params.term(kind.unenforced_capacity))
            elif kind.max_len != UNBOUNDED:
                yield replace(length, limit=kind.max_len)
            else:
                yield replace(length, directions=("shrinks",))
        case MapType():
            for bound, guard, key in theory.encoding(kind.key_type).shapes():
                yield from _measures(theory, kind.value_type, place.for_each(bound, guard).part(_at(key)))
        case OptionType():
            yield place.part(lambda option: option.present).measure(False)
            yield from _measures(
                theory, kind.of, place.part(lambda option: option.value, lambda option: option.present)
            )
        case RecordType():
            for position, field in enumerate(kind.fields.values()):
                yield from _measures(theory, field, place.part(_field(position)))
        case UnionType():
            for tag in range(len(kind.options)):
                yield place.part(_has_tag(tag)).measure(False, is_ordered=False)


def _equals(member: Value) -> Callable[[Value], BoolTerm]:
    return lambda value: equal_terms(value, member)


def _at(key: Value) -> Callable[[Value], Value]:
    return lambda collection: collection(key)


def _field(position: int) -> Callable[[Value], Value]:
    return lambda record: record[position]


def _has_tag(tag: int) -> Callable[[Value], BoolTerm]:
    return lambda union: next((guard for guard, other, _ in variants(union) if other == tag), False)
