"""Locations in the state during a step, which follow an object as Python's names do.

A location is a variable and a path of keys. The object that it held may later be replaced, or shifted to another
position of a sequence. The working state logs these moves, so that a location can catch up with them.
"""

import itertools
import sys
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from quorate.language.source.locations import is_quorate_source
from quorate.language.types.base import ModelFault, Type


class Move(NamedTuple):
    """A write in `line` that replaced the object at `path`. Before it, the path's variable had the value `before`."""

    path: tuple[Any, ...]
    before: Any
    line: int
    positions: Mapping[int, int] | None
    """If the write only rearranged the sequence at `path`, the new position of each element that remains."""


@dataclass(frozen=True)
class ObjectStore:
    """A write that put a mutable dataclass with this `value` at `target`. `source` is its earlier location, or the
    Python object if it is new. Later stores have higher numbers."""

    source: Any
    target: StatePath
    value: Any
    number: int = field(default_factory=itertools.count().__next__)


class WorkingState(dict[str, Any]):
    """The values of the variables during a step, and the moves and stores that the step has made."""

    moves: tuple[Move, ...] = ()
    stores: tuple[ObjectStore, ...] = ()
    origin: WorkingState | None = None
    """If this holds the values before a move, the working state that made the move."""


class StatePath:
    """A writable location, as of the moment when the working state had made `age` moves.

    `types` is None for a value that is not part of the state, and that no declaration limits.
    """

    __slots__ = ("age", "holder", "keys", "removal", "state", "types", "variable")

    def __init__(
        self, state: WorkingState, types: Mapping[str, Type] | None, variable: str, keys: tuple[Any, ...] = ()
    ) -> None:
        self.state = state
        self.types = types
        self.variable = variable
        self.keys = keys
        self.age = len(state.moves)
        # The value that this location was reached through, which must also see a write to it.
        self.holder: Any = None
        # The move that took the object out of the state. `state` then has the values before that move.
        self.removal: Move | None = None

    @classmethod
    def private(cls, value: Any) -> StatePath:
        """Return a new location outside the state that holds `value`."""
        return cls(WorkingState(value=value), None, "value")

    def child(self, key: Any, holder: Any) -> StatePath:
        path = StatePath(self.state, self.types, self.variable, (*self.keys, key))
        path.age = self.age
        path.holder = holder
        path.removal = self.removal
        return path

    def follow(self, after: int = -1) -> StatePath:
        """Return the present location of the object that was here. A store with a number `after` this one may have
        moved it elsewhere."""
        present = self._after_moves()
        for store in () if present.state.origin is None else present.state.origin.stores:
            if store.number <= after or not isinstance(store.source, StatePath):
                continue
            left = store.source._after_moves()
            # If the object changed after the store, the target holds an older copy of it.
            if left.removal is present.removal and left._contains(present) and left.read() == store.value:
                target = store.target
                moved = StatePath(target.state, target.types, target.variable)
                moved.keys = (*target.keys, *present.keys[len(left.keys) :])
                moved.age = target.age
                return moved.follow(store.number)
        return present

    def _contains(self, other: StatePath) -> bool:
        return (self.variable, self.keys) == (other.variable, other.keys[: len(self.keys)])

    def _after_moves(self) -> StatePath:
        path = (self.variable, *self.keys)
        state = self.state
        removal = self.removal
        for move in state.moves[self.age :]:
            moved = _path_after(path, move)
            if moved is None:
                state = WorkingState({self.variable: move.before})
                state.origin = self.state
                removal = move
                break
            path = moved
        present = StatePath(state, self.types, self.variable, path[1:])
        present.holder = self.holder
        present.removal = removal
        return present

    def is_same(self, other: StatePath) -> bool:
        """Return True if two present locations hold one object."""
        is_same_state = self.state is other.state or (self.removal is not None and self.removal is other.removal)
        return is_same_state and (self.variable, self.keys) == (other.variable, other.keys)

    def require_present(self, subject: str) -> None:
        """Raise ModelFault if the object has left the state. `subject` is the name by which the code uses it."""
        if self.removal is None:
            return
        verb = "replaced" if self.removal.positions is None else "removed"
        location = "an object" if self.types is None else self
        message = f"line {_model_line()} uses {subject} after line {self.removal.line} has {verb} {location}"
        raise ModelFault("reference", message)

    def read(self) -> Any:
        value = self.state[self.variable]
        for key in self.keys:
            value = value._component(key)
        return value

    def write(self, value: Any) -> None:
        root = _replace_at(self.state[self.variable], self.keys, value)
        self.state[self.variable] = root if self.types is None else self.types[self.variable].check(root)

    def log_move(self, before: Any, keys: tuple[Any, ...] = (), positions: Mapping[int, int] | None = None) -> None:
        """Log a write that replaced the object at `keys` below this location, or that rearranged a sequence."""
        path = (self.variable, *self.keys, *keys)
        self.state.moves += (Move(path, before, _model_line(), positions),)

    def __str__(self) -> str:
        return self.variable + "".join(f".{k}" if isinstance(k, str) else f"[{k}]" for k in self.keys)


def _path_after(path: tuple[Any, ...], move: Move) -> tuple[Any, ...] | None:
    """Return where the object at `path` is after a move, or None if it has left the state."""
    depth = len(move.path)
    if path[:depth] != move.path:
        return path
    if move.positions is None:
        return None
    if len(path) == depth:
        return path
    position = move.positions.get(path[depth])
    return None if position is None else (*move.path, position, *path[depth + 1 :])


def _replace_at(value: Any, keys: tuple[Any, ...], new: Any) -> Any:
    if not keys:
        return new
    return value._with_component(keys[0], _replace_at(value._component(keys[0]), keys[1:], new))


def _model_line() -> int:
    """Return the line that the innermost function outside Quorate is running."""
    frame = sys._getframe(1)
    while frame.f_back is not None and is_quorate_source(frame.f_code.co_filename):
        frame = frame.f_back
    return frame.f_lineno
