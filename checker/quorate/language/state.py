"""States and transitions of the reference semantics."""

import enum
import operator
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from quorate.data.errors import Span
from quorate.data.trace import Fault
from quorate.language.display_hints import TitlePart
from quorate.language.types import Compound, Type
from quorate.language.types.versions import has_versions, is_unobservable_counter, rank_versions


class State(Mapping[str, Any]):
    """An immutable, hashable state of a model. Read a variable as `state.name` or `state["name"]`.

    `Version` values are compared by their relative order, so states that a model cannot distinguish are equal.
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
    def _ranked_values(self) -> tuple[Any, ...]:
        """The variable values, with each `Version` value replaced by its rank among the versions in use."""
        if self._ranks is None:
            ranks = rank_versions(self._types, self._values) if self._has_versions else self._values
            object.__setattr__(self, "_ranks", ranks)
        return self._ranks  # type: ignore[return-value]

    @property
    def _has_versions(self) -> bool:
        return has_versions(self._types)

    def _is_identical(self, other: State) -> bool:
        """Return True if two states are equal even in their raw `Version` values, which `==` compares only by rank. A
        step to an equal but not identical state is not stuttering."""
        if not self._has_versions:
            return self._values == other._values
        triples = zip(self._types.values(), self._values, other._values, strict=True)
        return all(left == right for kind, left, right in triples if not is_unobservable_counter(kind))

    def __getitem__(self, name: str) -> Any:
        if name not in self._types:
            raise KeyError(name)
        return self._values[operator.indexOf(self._types, name)]

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__") or name not in self._types:
            raise AttributeError(f"the state has no variable {name!r}")
        return self[name]

    def __setattr__(self, name: str, value: Any) -> None:
        raise AttributeError("a State is immutable")

    def __iter__(self) -> Iterator[str]:
        return iter(self._types)

    def __len__(self) -> int:
        return len(self._types)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, State):
            return False
        return self._values == other._values or (self._has_versions and self._ranked_values == other._ranked_values)

    def __hash__(self) -> int:
        # Cached because code that follows an execution looks up the same state repeatedly.
        if self._hash is None:
            object.__setattr__(self, "_hash", hash(self._ranked_values))
        return self._hash  # type: ignore[return-value]

    def __repr__(self) -> str:
        return f"<{', '.join(self._format_variables())}>"

    def __str__(self) -> str:
        return "\n".join(self._format_variables())

    def _format_variables(self) -> Iterator[str]:
        items = zip(self._types.items(), self._values, strict=True)
        return (f"{name}: {kind.show(value)}" for (name, kind), value in items)

    def to_data(self) -> dict[str, Any]:
        """Convert the state to the JSON-compatible format of `quorate.data.trace`."""
        items = zip(self._types.items(), self._values, strict=True)
        return {name: kind.to_data(value) for (name, kind), value in items}


@dataclass(frozen=True)
class Transition:
    """One step from a state: the name of an `action`, its `arguments` and the outcome.

    The outcome is exactly one of: the next `state`; `cut`, if the `within` at `span` pruned the step; or a `fault`.
    `sent` lists the messages sent, in order, `title` is the step's label, and `sql` holds its database statements.
    `title_parts` are the calls that produced the title.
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
    title_parts: tuple[TitlePart, ...] = field(default=(), compare=False, repr=False)


def value_to_data(value: Any) -> Any:
    """Convert a value to the JSON-compatible format of `quorate.data.trace`."""
    if isinstance(value, Compound):
        return value._type.to_data(value)
    if isinstance(value, enum.Enum):
        return value.name
    return value if value is None or isinstance(value, int) else repr(value)
