"""Version types: unbounded values of which only the order matters, such as terms, timestamps and fresh names.

The reference semantics counts versions up without limit. A packed state stores each version's *rank* among those in
use. A model can only compare versions, so ranks preserve its behavior and make the state space finite.
"""

import functools
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from quorate.language.types.bags import BagType, BagValue
from quorate.language.types.base import UNSET, Type
from quorate.language.types.maps import MapType, MapValue
from quorate.language.types.networks import NetworkType
from quorate.language.types.options import OptionType
from quorate.language.types.record_values import RecordValue
from quorate.language.types.records import RecordType, UnionType
from quorate.language.types.scalars import IntType
from quorate.language.types.sequences import SeqType, SeqValue
from quorate.language.types.sets import SetType, SetValue


class VersionType(IntType):
    """A version: any natural number in Python, or a rank in a packed state. At most `slots` are in use at once.

    Each version reserves the `plus` ranks after it, used or not. Sums then have ranks too, and distances between
    versions are preserved as far as a model can observe them.
    """

    def __init__(self, slots: int, plus: int = 0) -> None:
        super().__init__(0, slots * (plus + 1) - 1)
        self.slots, self.plus = slots, plus

    @property
    def base_version_type(self) -> VersionType:
        """The underlying version type: `Ver` for both `Ver` and `Ver + 1`."""
        return self

    @property
    def max_added_offset(self) -> int:
        """The largest offset that may still be added to a value."""
        return self.plus

    def key(self) -> tuple[Any, ...]:
        return (self.slots, self.plus, self.name)

    def describe(self) -> str:
        return self.name or f"Version({self.slots})"

    def noun_phrase(self) -> str:
        return Type.noun_phrase(self)

    def check(self, value: Any) -> int:
        if isinstance(value, bool) or not isinstance(value, int) or value < 0:
            raise self._range_fault(value)
        return value


class LaterType(VersionType):
    """The type of a version plus a constant offset of at most `more`, written `Ver + 1` in a model."""

    def __init__(self, of: VersionType, offset: int) -> None:
        super().__init__(of.slots, of.plus)
        self.of, self.more = of, offset

    @property
    def base_version_type(self) -> VersionType:
        return self.of

    @property
    def max_added_offset(self) -> int:
        return self.plus - self.more

    def key(self) -> tuple[Any, ...]:
        return (self.of, self.more)

    def describe(self) -> str:
        return f"{self.of.describe()} + {self.more}"


class GivenType(IntType):
    """The type of the hidden counter of allocated versions. In a packed state it counts ranks instead of versions."""

    def __init__(self, of: VersionType) -> None:
        super().__init__(0, of.cardinality)
        self.of = of

    def key(self) -> tuple[Any, ...]:
        return (self.of,)

    def describe(self) -> str:
        return f"the number of {self.of.describe()}"

    def check(self, value: Any) -> int:
        return int(value)


def is_unobservable_counter(kind: Type) -> bool:
    """Return True if a type is a version counter that cannot affect behavior, since its versions allow no sums."""
    return isinstance(kind, GivenType) and not kind.of.plus


@functools.cache
def version_types(kind: Type) -> frozenset[VersionType]:
    """Return the version types that occur anywhere in `kind`."""
    if isinstance(kind, VersionType):
        return frozenset({kind.base_version_type})
    return frozenset(version for part in kind.parts for version in version_types(part))


def iter_versions(kind: Type, value: Any, root: VersionType, *, sums: bool = False) -> Iterator[int]:
    """Yield the versions of type `root` in `value`, possibly repeated. With `sums`, also add each allowed offset."""
    if value is None or value is UNSET or root not in version_types(kind):
        return
    match kind:
        case VersionType():
            yield from range(value, value + (kind.max_added_offset if sums else 0) + 1)
        case NetworkType():
            yield from iter_versions(kind.contents, value, root, sums=sums)
        case OptionType():
            yield from iter_versions(kind.of, value, root, sums=sums)
        case UnionType():
            yield from iter_versions(value._type, value, root, sums=sums)
        case _:
            for part, item in zip(_item_types(kind, value), value._items, strict=True):
                yield from iter_versions(part, item, root, sums=sums)


def map_versions(kind: Type, value: Any, root: VersionType, rename: Callable[[int], int]) -> Any:
    """Return `value` with `rename` applied to each version of the type `root`."""
    if value is None or value is UNSET or root not in version_types(kind):
        return value
    match kind:
        case VersionType():
            return rename(value)
        case NetworkType():
            return map_versions(kind.contents, value, root, rename)
        case OptionType():
            return map_versions(kind.of, value, root, rename)
        case UnionType():
            return map_versions(value._type, value, root, rename)
    pairs = zip(_item_types(kind, value), value._items, strict=True)
    items = (map_versions(part, item, root, rename) for part, item in pairs)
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


def _item_types(kind: Type, value: Any) -> Iterable[Type]:
    if isinstance(kind, RecordType):
        return kind.fields.values()
    return [kind.value_type if isinstance(kind, MapType) else kind.element] * len(value._items)  # type: ignore[attr-defined]


def has_versions(types: Mapping[str, Type]) -> bool:
    """Return True if a model's variables contain versions. This assumes that version counters are listed last."""
    kinds: Any = types.values()
    return isinstance(next(reversed(kinds), None), GivenType)


def live_versions(
    types: Mapping[str, Type], values: tuple[Any, ...], root: VersionType, *, sums: bool = False
) -> set[int]:
    """Return the versions of the type `root` that a state holds. With `sums`, include their allowed offsets."""
    pairs = zip(types.values(), values, strict=True)
    return {version for kind, value in pairs for version in iter_versions(kind, value, root, sums=sums)}


def assign_ranks(root: VersionType, used: set[int], allocated: int) -> tuple[dict[int, int], int]:
    """Return the rank of each version in `used`, which includes sums, and the counter `allocated` in packed form."""
    if root.plus and allocated:
        # A sum may equal a version that is allocated next, so its distance from the latest version matters.
        used = used | set(range(allocated - 1, allocated + root.plus))
    ranks = {version: rank for rank, version in enumerate(sorted(used))}
    return ranks, ranks[allocated - 1] + 1 if root.plus and allocated else len(ranks)


def rank_versions(types: Mapping[str, Type], values: tuple[Any, ...]) -> tuple[Any, ...]:
    """Return a state's values with each version replaced by its rank."""
    result = list(values)
    for i, counter in enumerate(types.values()):
        if isinstance(counter, GivenType):
            ranks, result[i] = assign_ranks(counter.of, live_versions(types, values, counter.of, sums=True), values[i])
            for position, kind in enumerate(types.values()):
                result[position] = map_versions(kind, result[position], counter.of, ranks.__getitem__)
    return tuple(result)


def init_version_counters(types: Mapping[str, Type], values: tuple[Any, ...]) -> tuple[Any, ...]:
    """Set each version counter to one more than the highest version in use, for a state that no step produced."""
    result = list(values)
    for index, counter in enumerate(types.values()):
        if isinstance(counter, GivenType):
            result[index] = max(live_versions(types, values, counter.of), default=-1) + 1
    return tuple(result)


def live_arg_values(kind: Type, types: Mapping[str, Type], values: tuple[Any, ...]) -> Iterator[Any]:
    """Yield, in order, the values of a type that contain only versions that the given state holds."""
    live = {root: sorted(live_versions(types, values, root)) for root in version_types(kind)}
    for value in kind.values():
        if all(rank < len(versions) for root, versions in live.items() for rank in iter_versions(kind, value, root)):
            for root, versions in live.items():
                value = map_versions(kind, value, root, versions.__getitem__)
            yield value
