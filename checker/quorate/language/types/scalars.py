"""Scalar types: Booleans, integers, enums and nodes."""

import enum
import functools
from collections.abc import Callable, Iterable
from typing import Any

from quorate.language.params import Expression
from quorate.language.types.base import Type


class BoolType(Type):
    is_scalar = True

    def key(self) -> tuple[Any, ...]:
        return ()

    def describe(self) -> str:
        return "Bool"

    def noun_phrase(self) -> str:
        return "a boolean"

    @property
    def cardinality(self) -> int:
        return 2

    def rank(self, value: Any) -> int:
        return int(value)

    def unrank(self, rank: int) -> bool:
        return bool(rank)

    def check(self, value: Any) -> bool:
        if not isinstance(value, bool):
            raise self._range_fault(value)
        return value


class IntType(Type):
    """The integers from `lo` to `hi` inclusive."""

    is_scalar = True

    def __init__(self, lo: int, hi: int) -> None:
        self.lo, self.hi = lo, hi

    @property
    def bounds(self) -> tuple[int | Expression, int | Expression]:
        """The lower and upper bound. They are expressions if they depend on a symbolic parameter."""
        return self.lo, self.hi

    def key(self) -> tuple[Any, ...]:
        return (self.lo, self.hi)

    @property
    def is_parametric(self) -> bool:
        return any(isinstance(end, Expression) for end in self.bounds)

    def describe(self) -> str:
        return f"{self.lo}..{self.hi}"

    def noun_phrase(self) -> str:
        if self.lo == self.hi:
            return f"the number {self.lo}"
        return "an integer" if self == WIDE_INT else f"an integer ({self.describe()})"

    @property
    def cardinality(self) -> int:
        return self.hi - self.lo + 1

    def rank(self, value: Any) -> int:
        return int(value) - self.lo

    def unrank(self, rank: int) -> int:
        return self.lo + rank

    def check(self, value: Any) -> int:
        if isinstance(value, bool) or not isinstance(value, int) or not self.lo <= value <= self.hi:
            raise self._range_fault(value)
        return value


WIDE_INT = IntType(-(2**61), 2**61)
"""The type of an integer with no tighter known range. A result outside it is an "overflow" fault."""


class EndlessType(IntType):
    """The type of unbounded integers, used only in proofs. Compiled code limits them to the range `WIDE_INT`."""

    def __init__(self) -> None:
        super().__init__(WIDE_INT.lo, WIDE_INT.hi)

    def key(self) -> tuple[Any, ...]:
        return ()

    def describe(self) -> str:
        return "Int()"

    def noun_phrase(self) -> str:
        return "an integer"

    def check(self, value: Any) -> int:
        if isinstance(value, bool) or not isinstance(value, int):
            raise self._range_fault(value)
        return value


class EnumType(Type):
    """The members of an `enum.Enum` class, in definition order."""

    is_scalar = True

    def __init__(self, members: type[enum.Enum]) -> None:
        self.enum = members
        self.name: str = members.__name__
        self.members = tuple(members)

    def key(self) -> tuple[Any, ...]:
        return (self.enum,)

    def __repr__(self) -> str:
        # This string is part of the digest of a compiled model.
        return f"Enumeration({self.name}: {', '.join(m.name for m in self.members)})"

    def describe(self) -> str:
        return self.enum.__name__

    @property
    def cardinality(self) -> int:
        return len(self.members)

    def rank(self, value: Any) -> int:
        return self.members.index(value)

    def unrank(self, rank: int) -> enum.Enum:
        return self.members[rank]

    def check(self, value: Any) -> enum.Enum:
        if isinstance(value, self.enum):
            return value
        if isinstance(value, str) and (member := self.member_for_string(value)) is not None:
            return member
        raise self._range_fault(value)

    def member_for_string(self, text: str) -> enum.Enum | None:
        """Return the member of a string enum (`StrEnum`) that equals `text`, or None."""
        return next((member for member in self.members if isinstance(member, str) and str.__eq__(member, text)), None)

    def show(self, value: Any) -> str:
        return str(value.name)

    def to_data(self, value: Any) -> Any:
        return value.name

    def from_data(self, data: Any) -> Any:
        for member in self.members:
            if member.name == data:
                return member
        raise self._range_fault(data)


class NodeType(Type):
    """A type of `n` nodes, interchangeable if `symmetric`. Each prints as `prefix` plus a number (none for a party)."""

    is_scalar = True
    is_stored_unnamed = False
    """True if fingerprints omit the type's name, as they did up to version 1.3."""
    former_prefix: str | None = None
    """The prefix that files of version 1.6 and earlier have, if it is not `prefix`. Input may still use it."""

    def __init__(self, n: int, *, symmetric: bool = True, prefix: str = "n", is_party: bool = False) -> None:
        self.n, self.symmetric, self.prefix, self.is_party = n, symmetric, prefix, is_party

    @property
    def size(self) -> int | Expression:
        """The number of nodes. It is an expression if it depends on a symbolic parameter."""
        return self.n

    def key(self) -> tuple[Any, ...]:
        # Stored fingerprints include the former prefix.
        return (self.n, self.name, self.symmetric, *([self.former_prefix] if self.former_prefix else []))

    def __repr__(self) -> str:
        # A stored search of format 1 is compared by this text.
        return f"NodeType{(self.n, None, self.symmetric)}" if self.is_stored_unnamed else super().__repr__()

    @property
    def is_parametric(self) -> bool:
        return isinstance(self.size, Expression)

    def describe(self) -> str:
        return self.name or f"Node({self.n})"

    def label(self, index: int) -> str:
        """Return the name of the node with a zero-based index."""
        return self.prefix if self.is_party else f"{self.prefix}{index + 1}"

    def former_label(self, index: int) -> str:
        """Return the name that fingerprints, and files of version 1.6 and earlier, have for a node."""
        return (self.former_prefix or self.prefix) + self.label(index).removeprefix(self.prefix)

    @property
    def cardinality(self) -> int:
        return self.n

    def rank(self, value: Any) -> int:
        return int(value.index)

    @functools.cached_property
    def memoized(self) -> Callable[[int], NodeValue]:
        """The constructor of the nodes. A dict or a set finds an identical key without a call of `__eq__`."""
        return functools.cache(functools.partial(NodeValue, self))

    def unrank(self, rank: int) -> NodeValue:
        return self.memoized(rank)

    def check(self, value: Any) -> NodeValue:
        if not isinstance(value, NodeValue) or (value._type is not self and value._type != self):
            raise self._range_fault(value)
        return value

    def to_data(self, value: Any) -> Any:
        return repr(value)

    def from_data(self, data: Any) -> Any:
        for value in self.values():
            if data in (self.label(value.index), self.former_label(value.index)):
                return value
        raise self._range_fault(data)


def node_types(types: Iterable[Type]) -> list[NodeType]:
    """Return the distinct node types in `types`, in order."""
    return list(dict.fromkeys(kind for kind in types if isinstance(kind, NodeType)))


def former_text(value: Any) -> str:
    """Return `str(value)` as fingerprints, and files of version 1.6 and earlier, have it."""
    return value._type.former_label(value.index) if isinstance(value, NodeValue) else str(value)


@functools.total_ordering
class NodeValue:
    """A node identity. Nodes are ordered only if their type is not symmetric."""

    __slots__ = ("_type", "index")

    def __init__(self, node_type: NodeType, index: int) -> None:
        self._type, self.index = node_type, index

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, NodeValue) or self.index != other.index:
            return False
        return self._type is other._type or self._type == other._type

    def __hash__(self) -> int:
        return self.index

    def __lt__(self, other: object) -> bool:
        if self._type.symmetric or not isinstance(other, NodeValue) or self._type != other._type:
            return NotImplemented
        return self.index < other.index

    def __le__(self, other: object) -> bool:
        return NotImplemented if self.__lt__(other) is NotImplemented else not other.__lt__(self)  # type: ignore[operator]

    def __repr__(self) -> str:
        return self._type.label(self.index)
