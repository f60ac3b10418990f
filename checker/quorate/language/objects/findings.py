"""What is known about the use of objects in one model instance. The compiler and the interpreter both add to it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

from quorate.data.errors import Span
from quorate.language.objects.cells import Cell, SharedCells
from quorate.language.types import MapType, RecordType, SeqType, SetType, Type

DEEP_COPY = "deepcopy({})"


class MissedWrite(NamedTuple):
    """A `write` that Python shows through a second name of the object, and that a copy of the object misses.

    The name arises at `origin`: by binding the local `name`, by starting a loop, or by a store into the state.
    `copier` is the expression that would make the copy explicit, with `{}` for the object.
    """

    kind: Literal["local", "loop", "store"]
    name: str
    origin: Span
    write: Span
    copier: str


class ObjectEffects(NamedTuple):
    """The use of objects in an action. `changed` has each cell whose object it changes in place, with the write."""

    missed: tuple[MissedWrite, ...] = ()
    shared: tuple[SharedCells, ...] = ()
    changed: tuple[tuple[Cell, Span], ...] = ()


@dataclass
class ObjectFindings:
    """The findings by action name. `compiled` comes from the IR, and `observed` from the steps that ran on objects."""

    on_objects: dict[str, bool] = field(default_factory=dict)
    """Whether an action runs on plain objects, which it does unless it compiles."""
    conditions_on_objects: set[Callable[..., Any]] = field(default_factory=set)
    prepared_for_picks: set[Callable[..., Any]] = field(default_factory=set)
    compiled: dict[str, ObjectEffects] = field(default_factory=dict)
    observed: dict[str, ObjectEffects] = field(default_factory=dict)
    traced: Counter[str] = field(default_factory=Counter)
    """The number of steps that have been traced, to locate a snapshot."""
    compared: Counter[str] = field(default_factory=Counter)
    """The number of steps that have left their objects unchanged, and have also run on values."""
    abstract_models: dict[str, Any] = field(default_factory=dict)
    """The compiled abstract model of each refinement that has been checked."""
    constant_lengths: set[tuple[Span, str]] = field(default_factory=set)
    """The maps of optional values whose `len` some code takes, each with the expression that counts a value."""

    @property
    def warned_actions(self) -> frozenset[str]:
        """The compiled actions in which a copy may behave differently from Python's object."""
        return frozenset(
            name for name, effects in self.compiled.items() if effects.missed and not self.on_objects[name]
        )


def combined(*effects: ObjectEffects) -> ObjectEffects:
    """Return the union of some effects, in their order."""
    columns = zip(*effects, strict=True)
    return ObjectEffects(*(tuple(dict.fromkeys(item for items in column for item in items)) for column in columns))


def shallow_copier(kind: Type) -> str:
    """Return the expression that copies the outermost object of a value. It needs no import, unlike a deep copy."""
    if isinstance(kind, RecordType) and kind.python_class is None and not kind.is_frozen:
        return "{}._replace()"
    copiers: dict[type, str] = {SetType: "set({})", SeqType: "list({})", MapType: "dict({})"}
    return copiers.get(type(kind), DEEP_COPY)
