"""The situations in which the methods of a model are called, in a failure and where all goes well."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from types import FunctionType
from typing import Any, TypeAlias

from quorate.analyses.repair.edits import MethodText
from quorate.analyses.repair.terms_in_scope import MetIntType, type_of
from quorate.language.actions import Action
from quorate.language.model import Model, version_of
from quorate.language.state import State
from quorate.language.types import IntType, Type

STEPS_EACH = 6
"""The steps by one action that are looked at in a state: a model may have thousands."""
MOST_GOOD = 40
"""The good steps in which a call of a method is noted."""


@dataclass(frozen=True)
class NotedCall:
    """A call of a method: the model as it was, frozen, and the arguments by name. `good` is the number of the step, if
    that broke no promise; None in a failure."""

    view: Any
    arguments: Mapping[str, Any]
    good: int | None


Calls: TypeAlias = dict[str, list[NotedCall]]
"""NotedCalls by the name of the method."""
Taken: TypeAlias = tuple[State, str, Mapping[str, Any]]
"""A step: the state it begins in, the action and its arguments."""


class NotedCalls:
    """Has native Python take steps of a model, and notes each call of its methods."""

    def __init__(self, model: Model, methods: Mapping[str, MethodText]) -> None:
        self.model = model
        self.actions = {action.name: action for action in model.actions if action.kind != "init"}
        self.of: Calls = {}
        """All situations that were noted, by method."""
        self._steps = 0
        self._good: int | None = None
        # helpers note their calls themselves
        helpers = {name: self._noted(text.source.code) for name, text in methods.items() if name not in self.actions}
        self.noting = version_of(type(model), helpers)(**model.parameters_in_use)

    def _noted(self, function: FunctionType) -> FunctionType:
        parameters = function.__code__.co_varnames[1 : function.__code__.co_argcount]

        @functools.wraps(function)
        def call(view: Any, *given: Any, **named: Any) -> Any:
            self._note(function.__name__, view, dict(zip(parameters, given, strict=False)) | named)
            return function(view, *given, **named)

        return call  # type: ignore[return-value]

    def _note(self, name: str, view: Any, arguments: Mapping[str, Any]) -> None:
        known = self.of.setdefault(name, [])
        if self._good is not None:
            good = [one.good for one in known if one.good is not None]
            if len(good) >= MOST_GOOD or self._good in good:
                return
        # whoever asks it something later is to note nothing
        seen = object.__new__(type(self.model))
        vars(seen).update(vars(view), _working=dict(view._working), _frozen=True)
        known.append(NotedCall(seen, arguments, self._good))

    def in_failure(self, steps: Iterable[Taken]) -> Calls:
        """The calls in the steps of a failure. They are not noted."""
        found, self._good = dict(self.of), None
        self.of = {}
        for state, name, arguments in steps:
            if name in self.actions:
                for chosen, before in self.model.choices(self.actions[name], state):
                    if chosen == arguments:
                        self._take(self.actions[name], arguments, before)
                        break
        found, self.of = self.of, found
        return found

    def note(self, calls: Calls) -> None:
        """Note calls."""
        for name, found in calls.items():
            self.of.setdefault(name, []).extend(found)

    def good(self, state: State, is_good: Callable[[State], bool]) -> None:
        """Note the calls in steps from a state that lead to good ones."""
        for action in self.actions.values():
            for arguments, before in _some(self.model.choices(action, state)):
                taken = self.model._run(action, arguments, before)
                if taken is not None and taken.state is not None and is_good(taken.state):
                    self._good = self._steps
                    self._steps += 1
                    self._take(action, arguments, before)

    def _take(self, action: Action, arguments: Mapping[str, Any], before: State) -> None:
        self._note(action.name, self.noting.at(before), arguments)
        self.noting._run(action, arguments, before)

    def scope(self, name: str) -> dict[str, Type]:
        """The types of a method's arguments: as an action declares them, and of a helper as they are met."""
        if name in self.actions:
            return self.actions[name].kinds
        found: dict[str, Type] = {}
        for situation in self.of[name]:
            for key, value in situation.arguments.items():
                kind, known = type_of(value), found.get(key)
                if isinstance(kind, IntType):
                    known = known if isinstance(known, IntType) else kind
                    found[key] = MetIntType(min(known.lo, kind.lo), max(known.hi, kind.hi))
                elif kind is not None and known is None:
                    found[key] = kind
        return found


def _some(choices: Iterator[tuple[dict[str, Any], State]]) -> Iterator[tuple[dict[str, Any], State]]:
    """A few of the choices of an action's arguments, evenly chosen."""
    every = list(choices)
    yield from every[:: max(1, -(-len(every) // STEPS_EACH))]
