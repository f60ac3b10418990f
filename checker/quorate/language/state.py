"""States of a model, and the steps between them."""

from __future__ import annotations

import enum
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from quorate.data.errors import Span
from quorate.data.trace import Fault
from quorate.language.types import Compound, Type
from quorate.language.types.versions import grows, is_unobservable, ranked


class State(Mapping[str, Any]):
    """One state of a model: a value for each variable, readable as attribute or by name. Equal by value, hashable.

    Of versions only the order counts: states are equal if they differ in nothing that a model can find out.
    """

    __slots__ = ("_hash", "_ranks", "_types", "_values")
    _types: Mapping[str, Type]
    _values: tuple[Any, ...]
    _ranks: tuple[Any, ...] | None
    _hash: int | None

    def __init__(self, types: Mapping[str, Type], values: tuple[Any, ...]) -> None:
        object.__setattr__(self, "_types", types)
        object.__setattr__(self, "_values", values)
        object.__setattr__(self, "_ranks", None)
        object.__setattr__(self, "_hash", None)

    @property
    def _ranked(self) -> tuple[Any, ...]:
        """The values, with ranks in the place of versions."""
        if self._ranks is None:
            object.__setattr__(self, "_ranks", ranked(self._types, self._values) if self._grows else self._values)
        return self._ranks  # type: ignore[return-value]

    @property
    def _grows(self) -> bool:
        """True if the state has versions."""
        return grows(self._types)

    def _is_same(self, other: State) -> bool:
        """True if the other state has the same versions too. A step to a state that is equal, but not the same, changes
        something."""
        if not self._grows:
            return self._values == other._values
        kinds = zip(self._types.values(), self._values, other._values, strict=True)
        return all(one == two for kind, one, two in kinds if not is_unobservable(kind))

    def __getitem__(self, name: str) -> Any:
        for known, value in zip(self._types, self._values, strict=True):
            if known == name:
                return value
        raise KeyError(name)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__") or name not in self._types:
            raise AttributeError(f"the state has no variable {name!r}")
        return self[name]

    def __setattr__(self, name: str, value: Any) -> None:
        raise AttributeError("a state does not change")

    def __iter__(self) -> Iterator[str]:
        return iter(self._types)

    def __len__(self) -> int:
        return len(self._types)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, State):
            return False
        return self._values == other._values or (self._grows and self._ranked == other._ranked)

    def __hash__(self) -> int:
        # whoever follows a run looks a state up again and again
        if self._hash is None:
            object.__setattr__(self, "_hash", hash(self._ranked))
        return self._hash  # type: ignore[return-value]

    def __repr__(self) -> str:
        return f"<{', '.join(self._shown())}>"

    def __str__(self) -> str:
        return "\n".join(self._shown())

    def _shown(self) -> Iterator[str]:
        items = zip(self._types.items(), self._values, strict=True)
        return (f"{name}: {kind.show(value)}" for (name, kind), value in items)

    def to_data(self) -> dict[str, Any]:
        """The state in the plain form of `quorate.data.trace`."""
        return {
            name: kind.to_data(value) for (name, kind), value in zip(self._types.items(), self._values, strict=True)
        }


@dataclass(frozen=True)
class Transition:
    """One possible step from a state: an action, the choice of its arguments, and where it leads.

    Exactly one of these is so: `state` is the next state; `cut` is true (the `within` at `span` stopped it); `fault` is
    set. `sent` are the messages that the step sent, in order, and `title` is what it calls itself.
    `sql` are the statements that it is to a database (see `titles.in_sql`).
    """

    action: str
    arguments: Mapping[str, Any]
    state: State | None
    cut: bool = False
    fault: Fault | None = None
    span: Span | None = None
    sent: tuple[Any, ...] = field(default=(), compare=False)
    title: str = field(default="", compare=False)
    sql: tuple[tuple[str | None, tuple[Any, ...]], ...] = field(default=(), compare=False, repr=False)


def data_of(value: Any) -> Any:
    """A value in the plain form of `quorate.data.trace`."""
    if isinstance(value, Compound):
        return value._type.to_data(value)
    if isinstance(value, enum.Enum):
        return value.name
    return value if value is None or isinstance(value, int) else repr(value)
