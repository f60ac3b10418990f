"""Versions: values without an end, of which only the order matters, such as terms, time stamps and generated names.

Native Python counts them up for ever. A packed state has their *ranks*, 0, 1, 2 … among those that are in use: since a
model can only compare them, it does the same with ranks, and the states of a search are finitely many.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from quorate.language.types.bags import BagType, BagValue
from quorate.language.types.base import UNSET, Type
from quorate.language.types.maps import MapType, MapValue
from quorate.language.types.networks import NetworkType
from quorate.language.types.options import OptionType
from quorate.language.types.records import RecordType, RecordValue, UnionType
from quorate.language.types.scalars import IntType
from quorate.language.types.sequences import SeqType, SeqValue
from quorate.language.types.sets import SetType, SetValue


class VersionType(IntType):
    """Versions. Native ones are any numbers from 0 on; packed ones are ranks, for at most `slots` are in use.

    If up to `plus` may be added to one, so many ranks behind it are its own, whether or not they are in use: then sums
    have ranks too, and two versions are as far apart as it matters.
    """

    def __init__(self, slots: int, plus: int = 0) -> None:
        super().__init__(0, slots * (plus + 1) - 1)
        self.slots, self.plus = slots, plus

    @property
    def root(self) -> VersionType:
        """The type of versions that are made."""
        return self

    @property
    def free(self) -> int:
        """The most that may still be added to one."""
        return self.plus

    def key(self) -> tuple[Any, ...]:
        return (self.slots, self.plus, self.name)

    def describe(self) -> str:
        return self.name or f"Version({self.slots})"

    def in_words(self) -> str:
        return Type.in_words(self)

    def check(self, value: Any) -> int:
        if isinstance(value, bool) or not isinstance(value, int) or value < 0:
            raise self._refuse(value)
        return value


class LaterType(VersionType):
    """Versions to which up to `more` was added."""

    def __init__(self, of: VersionType, more: int) -> None:
        super().__init__(of.slots, of.plus)
        self.of, self.more = of, more

    @property
    def root(self) -> VersionType:
        return self.of

    @property
    def free(self) -> int:
        return self.plus - self.more

    def key(self) -> tuple[Any, ...]:
        return (self.of, self.more)

    def describe(self) -> str:
        return f"{self.of.describe()} + {self.more}"


class GivenType(IntType):
    """The number of versions of a type: natively of all that were ever made, packed of those up to the last one."""

    def __init__(self, of: VersionType) -> None:
        super().__init__(0, of.cardinality)
        self.of = of

    def key(self) -> tuple[Any, ...]:
        return (self.of,)

    def describe(self) -> str:
        return f"the number of {self.of.describe()}"

    def check(self, value: Any) -> int:
        return int(value)


def is_unobservable(kind: Type) -> bool:
    """Return True for the counter of versions without sums. With sums, a model can notice that one was skipped."""
    return isinstance(kind, GivenType) and not kind.of.plus


@functools.cache
def versions_in(kind: Type) -> frozenset[VersionType]:
    """The types of versions that a value of a type may hold."""
    if isinstance(kind, VersionType):
        return frozenset({kind.root})
    return frozenset(one for part in kind.parts for one in versions_in(part))


def held(kind: Type, value: Any, wanted: VersionType, *, room: bool = False) -> Iterator[int]:
    """The versions of a type that a value holds, perhaps more than once; with `room` also what they may become when
    something is added."""
    if value is None or value is UNSET or wanted not in versions_in(kind):
        return
    match kind:
        case VersionType():
            yield from range(value, value + (kind.free if room else 0) + 1)
        case NetworkType():
            yield from held(kind.contents, value, wanted, room=room)
        case OptionType():
            yield from held(kind.of, value, wanted, room=room)
        case UnionType():
            yield from held(value._type, value, wanted, room=room)
        case _:
            for part, item in zip(_part_types(kind, value), value._items, strict=True):
                yield from held(part, item, wanted, room=room)


def renamed(kind: Type, value: Any, wanted: VersionType, names: Callable[[int], int]) -> Any:
    """A value with other versions of a type in the place of its own."""
    if value is None or value is UNSET or wanted not in versions_in(kind):
        return value
    match kind:
        case VersionType():
            return names(value)
        case NetworkType():
            return renamed(kind.contents, value, wanted, names)
        case OptionType():
            return renamed(kind.of, value, wanted, names)
        case UnionType():
            return renamed(value._type, value, wanted, names)
    pairs = zip(_part_types(kind, value), value._items, strict=True)
    items = (renamed(part, item, wanted, names) for part, item in pairs)
    match kind:
        case RecordType():
            return RecordValue(kind, tuple(items))
        case MapType():
            return MapValue(kind, tuple(items))
        case SetType():
            return SetValue(kind, frozenset(items))
        case BagType():
            return BagValue(kind, tuple(items))
        case SeqType():
            return SeqValue(kind, tuple(items))
    raise TypeError(kind)


def _part_types(kind: Type, value: Any) -> Iterable[Type]:
    """The type of each item of a value with parts."""
    if isinstance(kind, RecordType):
        return kind.fields.values()
    return [kind.value_type if isinstance(kind, MapType) else kind.element] * len(value._items)  # type: ignore[attr-defined]


def grows(types: Mapping[str, Type]) -> bool:
    """True if states of these variables have versions. Their counters come last."""
    kinds: Any = types.values()
    return isinstance(next(reversed(kinds), None), GivenType)


def in_use(types: Mapping[str, Type], values: tuple[Any, ...], wanted: VersionType, *, room: bool = False) -> set[int]:
    """The versions of a type in a state, as `held` has them."""
    pairs = zip(types.values(), values, strict=True)
    return {one for kind, value in pairs for one in held(kind, value, wanted, room=room)}


def numbering(wanted: VersionType, used: set[int], given: int) -> tuple[dict[int, int], int]:
    """The ranks of those in use, with their room, and the packed counter when so many were `given`."""
    if wanted.plus and given:
        # a sum may be the next one that is given: how far it is from the last one matters
        used = used | set(range(given - 1, given + wanted.plus))
    ranks = {one: rank for rank, one in enumerate(sorted(used))}
    return ranks, ranks[given - 1] + 1 if wanted.plus and given else len(ranks)


def ranked(types: Mapping[str, Type], values: tuple[Any, ...]) -> tuple[Any, ...]:
    """The values of a state with ranks in the place of versions."""
    found = list(values)
    for number, counter in enumerate(types.values()):
        if isinstance(counter, GivenType):
            ranks, found[number] = numbering(counter.of, in_use(types, values, counter.of, room=True), values[number])
            for position, kind in enumerate(types.values()):
                found[position] = renamed(kind, found[position], counter.of, ranks.__getitem__)
    return tuple(found)


def counted(types: Mapping[str, Type], values: tuple[Any, ...]) -> tuple[Any, ...]:
    """The values of a state with each counter above all versions in use: those of a state that no step led to."""
    found = list(values)
    for number, counter in enumerate(types.values()):
        if isinstance(counter, GivenType):
            found[number] = max(in_use(types, values, counter.of), default=-1) + 1
    return tuple(found)


def choices(kind: Type, types: Mapping[str, Type], values: tuple[Any, ...]) -> Iterator[Any]:
    """The values that an argument of a type may have in a state, in order: versions are some of those in use."""
    known = {wanted: sorted(in_use(types, values, wanted)) for wanted in versions_in(kind)}
    for value in kind.values():
        if all(rank < len(found) for wanted, found in known.items() for rank in held(kind, value, wanted)):
            for wanted, found in known.items():
                value = renamed(kind, value, wanted, found.__getitem__)
            yield value
