"""The kinds of values that are one term where they are part of something: maps, sets, bags and sequences."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import z3

from quorate.analyses.prove.parameterized.scalar_encodings import (
    IN,
    AnyKind,
    Case,
    FactsOfKinds,
    Shape,
    cases_together,
    every_together,
)
from quorate.analyses.prove.parameterized.sequences import listed, within
from quorate.analyses.prove.parameterized.symbolic_parameters import LONG
from quorate.analyses.prove.parameterized.values import (
    ELEMENT,
    AnySequence,
    Value,
    equal_terms,
    for_all,
    fresh,
    merged,
    term,
    under,
)
from quorate.language.types import BagType, BoolType, IntType, MapType, SeqType, SetType, Type
from quorate.smt.terms import Truth, and_, or_

HOW_OFTEN = IntType(0, 2**61)
"""The type of numbers without a bound: copies of a message in a bag, and lengths of sequences that have no end."""
MOST_IN_KEY = 2
"""The longest sequences that are taken apart in a message, a key or an element: each length is a case."""


class AnyWhole(AnyKind):
    """Maps, sets, bags and long sequences: as parts they are things of a sort, known by what is in them."""

    def cases(self, value: Value) -> Iterator[Case]:
        whole = fresh("whole", self._sort())
        yield True, "", (self.world.described(whole, self.equal(self.contents(whole), value)),)

    def every(self) -> Iterator[Shape]:
        variable = fresh("turn", self._sort())
        yield [variable], True, self.contents(variable)

    def _sort(self) -> Any:
        self.world.wholes[repr(self.kind)] = self.kind
        return z3.DeclareSort(repr(self.kind))

    def contents(self, whole: Any) -> Value:
        """The contents of such a part. Its numbers may be outside their types: there is one also for what cannot be
        made."""
        return self.unknown(f"{IN}{whole.sort().name()}", (whole,))


class AnyFunction(AnyWhole):
    """Functions from keys to values."""

    def __init__(self, world: FactsOfKinds, kind: Any, keys: Type, values: Type) -> None:
        super().__init__(world, kind)
        self.keys, self.values = world.of(keys), world.of(values)

    def unknown(self, name: str, keys: Sequence[Any] = ()) -> Value:
        return functools.partial(self._reached, name, keys)

    def _reached(self, name: str, keys: Sequence[Any], key: Value) -> Value:
        """The value of an unknown function for a key: there is one function for each shape of the key."""
        shapes = list(self.keys.cases(key))
        found = [(when, self.values.unknown(name + suffix, (*keys, *terms))) for when, suffix, terms in shapes]
        result = found[-1][1]
        for when, value in found[-2::-1]:
            result = merged(when, value, result)
        return result

    def equal(self, a: Callable[[Value], Value], b: Any) -> Truth:
        shapes = self.keys.every()
        return and_(*(for_all(v, under(when, self.values.equal(a(key), b(key)))) for v, when, key in shapes))


class AnyMap(AnyFunction):
    """Maps."""

    def __init__(self, world: FactsOfKinds, kind: MapType) -> None:
        super().__init__(world, kind, kind.key_type, kind.value_type)

    def initial(self, init: Any) -> Value:
        if not isinstance(init, Mapping):
            part = self.values.initial(init)
            return lambda key: part
        keys = [self.keys.initial(key) for key in init]
        pairs = list(zip(keys, map(self.values.initial, init.values()), strict=True))
        return lambda key: self.looked_up(pairs, key)

    def looked_up(self, pairs: Sequence[tuple[Value, Value]], key: Value) -> Value:
        """The value for a key in a map that is written down."""
        found = pairs[-1][1]
        for known, value in pairs[-2::-1]:
            found = merged(self.keys.equal(key, known), value, found)
        return found


class AnySet(AnyFunction):
    """Sets: whether each element is there."""

    def __init__(self, world: FactsOfKinds, kind: SetType) -> None:
        super().__init__(world, kind, kind.element, BoolType())

    def initial(self, init: Any) -> Value:
        items = list(map(self.keys.initial, init))
        return lambda item: or_(*(self.keys.equal(item, one) for one in items))


class AnyBag(AnyFunction):
    """Bags: how often each element is there."""

    def __init__(self, world: FactsOfKinds, kind: BagType) -> None:
        super().__init__(world, kind, kind.element, HOW_OFTEN)

    def initial(self, init: Any) -> Value:
        return super().initial(init) if init else lambda item: 0


class AnySeq(AnyWhole):
    """Sequences. Short ones are taken apart: each length is a case."""

    def __init__(self, world: FactsOfKinds, kind: SeqType) -> None:
        super().__init__(world, kind)
        self.element = world.of(kind.element)
        self.is_short = kind.max_len <= MOST_IN_KEY

    def unknown(self, name: str, keys: Sequence[Any] = ()) -> Value:
        most = self.kind.max_len
        length = self.world.of(HOW_OFTEN if most >= LONG else IntType(0, most)).unknown(f"{name}#", keys)
        return AnySequence(length, lambda place: self.element.unknown(f"{name}{ELEMENT}", (*keys, term(place))))

    def initial(self, init: Any) -> Value:
        return self.row(list(map(self.element.initial, init)))

    def row(self, items: Sequence[Value]) -> AnySequence:
        """A sequence of some elements. What is at a place beyond them is never asked for."""
        return listed(list(items)) if items else AnySequence(0, lambda place: self.element.unknown("beyond the end"))

    def cases(self, value: Value) -> Iterator[Case]:
        if not self.is_short:
            yield from super().cases(value)
            return
        for length in range(self.kind.max_len + 1):
            here = equal_terms(value.length, length)
            if here is not False:
                items = [value.at(place) for place in range(length)]
                for when, suffix, terms in cases_together([self.element] * length, items):
                    yield and_(here, when), f"#{length}{suffix}", terms

    def every(self) -> Iterator[Shape]:
        if not self.is_short:
            yield from super().every()
            return
        for length in range(self.kind.max_len + 1):
            for variables, when, items in every_together([self.element] * length):
                yield variables, when, self.row(items)

    def equal(self, a: Value, b: Value) -> Truth:
        place = fresh("place", z3.IntSort())
        same = self.element.equal(a.at(place), b.at(place))
        return and_(equal_terms(a.length, b.length), for_all([place], under(within(a, place), same)))
