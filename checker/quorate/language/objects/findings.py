"""What is known about the use of objects in one model instance. The compiler and the interpreter both add to it."""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from quorate.data.errors import Diagnostic, LoadError, Span
from quorate.language.objects.cells import Cell, SharedCells


class SharedObjectError(LoadError):
    """The refusal of a model, during a search, because a step changes an object that is in two places of the state."""


class ObjectEffects(NamedTuple):
    """The use of objects in an action. `changed` has each cell whose object it changes in place, with the write."""

    shared: tuple[SharedCells, ...] = ()
    changed: tuple[tuple[Cell, Span], ...] = ()
    moved: tuple[tuple[Cell, Cell], ...] = ()
    """The old and the new cell of each object that it moves."""


@dataclass
class ObjectFindings:
    """The findings by action name. `compiled` comes from the IR, and `observed` from the steps that ran on objects."""

    on_objects: dict[str, bool] = field(default_factory=dict)
    """Whether an action runs on plain objects, which it does unless it compiles without picks."""
    with_compiled_picks: set[str] = field(default_factory=set)
    """The actions that compile, but that CPython replays on objects because they pick from a set."""
    conditions_on_objects: set[Callable[..., Any]] = field(default_factory=set)
    prepared_for_picks: set[Callable[..., Any]] = field(default_factory=set)
    compiled: dict[str, ObjectEffects] = field(default_factory=dict)
    observed: dict[str, ObjectEffects] = field(default_factory=dict)
    sharing_errors: tuple[Diagnostic, ...] = ()
    """The errors that the observed steps have revealed."""
    abstract_models: dict[str, Any] = field(default_factory=dict)
    """The compiled abstract model of each refinement that has been checked."""
    constant_lengths: set[tuple[Span, str]] = field(default_factory=set)
    """The maps of optional values whose `len` some code takes, each with the expression that counts a value."""


def combined(*effects: ObjectEffects) -> ObjectEffects:
    """Return the union of some effects, in their order."""
    columns = zip(*effects, strict=True)
    return ObjectEffects(*(tuple(dict.fromkeys(item for items in column for item in items)) for column in columns))
