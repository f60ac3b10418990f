"""The tours through the state graph of a model that are worth a test each."""

from __future__ import annotations

import enum
import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice
from typing import Any, TypeAlias

from quorate.execution.explain_property import show
from quorate.execution.ignore_guards import with_other
from quorate.language.actions import Action, Disabled
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import MapValue

MOST_STATES = 5_000
"""The states that are looked at for tests, the nearest first."""
Kind: TypeAlias = tuple[Any, ...]


@dataclass(frozen=True)
class Tour:
    """The steps of a test. The last may be one that the model forbids; it leads to no state."""

    name: str
    steps: tuple[Transition, ...]

    @property
    def is_allowed(self) -> bool:
        """True if the model allows all of it."""
        return self.steps[-1].state is not None


@dataclass(frozen=True)
class Ending:
    """A step that a tour may end with, and what kinds it is of: one tour of each kind is enough."""

    step: Transition
    kind: Kind


class TourGraph:
    """The states that a model reaches by some of its actions."""

    def __init__(self, model: Model, driven: list[str]) -> None:
        self._model = model
        self._actions = [action for action in model.actions if action.name in driven]
        self._came: dict[State, tuple[State, Transition] | None] = dict.fromkeys(model.initial_states())
        self._known: dict[State, list[Ending]] = {}
        self._seen: set[Kind] = set()

    def tours(self) -> Iterator[Tour]:
        """The shortest tour to each two actions, to each kind of outcome, and to each action that is forbidden behind
        another, or by one `require` alone. The same model gives the same ones."""
        names = Counter[str]()
        for tour in self._tours():
            names[tour.name] += 1
            again = names[tour.name]
            yield tour if again == 1 else Tour(f"{tour.name} ({again})", tour.steps)

    def _tours(self) -> Iterator[Tour]:
        order = list(self._came)
        for state in list(order):
            yield from self._ending(state, None)
        # it grows while it is read: breadth first
        for state in islice(order, MOST_STATES):
            for ending in self._from(state):
                step = ending.step
                if step.state is None:
                    continue
                if step.state not in self._came:
                    self._came[step.state] = state, step
                    order.append(step.state)
                yield from self._ending(state, step)

    def _ending(self, state: State, step: Transition | None) -> Iterator[Tour]:
        """The tours that end with this step from a state, and one more, if there was none like them."""
        for last in self._from(state if step is None or step.state is None else step.state):
            is_forbidden = last.step.state is None
            kinds = {("" if step is None else step.action, last.step.action, is_forbidden), last.kind}
            if not kinds <= self._seen:
                self._seen |= kinds
                where = "at the start" if step is None else f"after {call(step)}"
                name = f"{call(last.step)} {'forbidden ' if is_forbidden else ''}{where}"
                yield Tour(name, (*self._path(state), *([] if step is None else [step]), last.step))

    def _from(self, state: State) -> list[Ending]:
        """The steps from a state, then one of each action that is forbidden there, for each reason."""
        if state not in self._known:
            allowed, forbidden = [], dict[Kind, Ending]()
            for action in self._actions:
                for arguments, before in self._model.choices(action, state):
                    taken = self._model._run(action, arguments, before)
                    if taken is None:
                        kind = action.name, "by", _forbidden_by(self._model, action, arguments, before)
                        forbidden.setdefault(kind, Ending(Transition(action.name, arguments, None), kind))
                    elif taken.state is not None:
                        allowed.append(Ending(taken, (action.name, "with", _outcome(state, taken.state))))
            # what one condition alone forbids tells more
            self._known[state] = [*allowed, *sorted(forbidden.values(), key=lambda one: one.kind[2] is None)]
        return self._known[state]

    def _path(self, state: State) -> list[Transition]:
        """The shortest way to a state."""
        path, came = [], self._came[state]
        while came is not None:
            path.append(came[1])
            came = self._came[came[0]]
        return path[::-1]


def call(step: Transition) -> str:
    """A step as it is written: `charge(w2)`."""
    return f"{step.action}({', '.join(map(show, step.arguments.values()))})"


def _outcome(before: State, after: State) -> frozenset[tuple[str, str]]:
    """What kind of change a step is: the variables that change, and which names and truth values they get."""
    return frozenset((name, kind) for name in after for kind in _changes(before[name], after[name]))


def _changes(old: Any, new: Any) -> Iterator[str]:
    if isinstance(new, MapValue):
        for one, other in zip(old._items, new._items, strict=True):
            yield from _changes(one, other)
    elif old != new:
        yield str(new) if new is None or isinstance(new, bool | enum.Enum) else type(new).__name__


def _forbidden_by(model: Model, action: Action, arguments: dict[str, Any], before: State) -> int | None:
    """The line of the `require` that alone keeps a step from happening, and from changing something. None if there is
    no such one."""
    lines: list[int] = []

    def noted(condition: object, *_: object) -> None:
        if not condition:
            lines.append(sys._getframe(1).f_lineno)

    body = with_other(action.body, noted)
    working = model._begun(before, arguments)
    try:
        body(working, **arguments)
    except (Disabled, Exception):  # noqa: BLE001 - there is more that keeps it from happening
        return None
    return lines[0] if len(lines) == 1 and model._state(working._working) != before else None
