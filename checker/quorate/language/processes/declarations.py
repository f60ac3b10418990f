"""The declaration of a process: `@process(i=Worker, fair="weak")` on a generator method."""

from __future__ import annotations

import enum
import functools
import inspect
from collections.abc import Mapping
from types import FunctionType
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.actions import Fairness, refuse_fairness
from quorate.language.collections import Map
from quorate.language.declarations import Declaration, Resolver, declared
from quorate.language.types import Type

DONE = "done"
"""The place of a process that has come to its end."""


class Places(enum.StrEnum):
    """The places of a process, each with its name."""


@functools.cache
def places_named(name: str, labels: tuple[str, ...]) -> Any:
    """The class of some places: the same for versions of a model that have the same ones."""
    made: Any = Places
    return made(name, {label: label for label in labels})


class Process(Declaration):
    """A process: a state variable that says where each of its nodes waits, and a step for each of these places."""

    def __init__(self, body: FunctionType, arguments: Mapping[str, Any], fair: Fairness, *, durable: bool) -> None:
        if inspect.iscoroutinefunction(body) or inspect.isasyncgenfunction(body):
            cure = "write def, and a yield where the code awaits"
            raise DeclarationError("Q610", f"{body.__name__} is async, and a process is a generator", cure)
        # the first place is known when the class is built
        super().__init__(init=..., durable=durable)
        self.body, self.fair = body, fair
        self.arguments = {name: declared(kind) for name, kind in arguments.items()}
        self.places: Any = None
        """The Enum class of its places."""
        self.steps: dict[str, FunctionType] = {}
        """The step that starts at each place, by the place's name."""
        self.chooses_from: dict[str, Any] = {}
        """The types and collections from which it chooses something, by name."""

    def __set_name__(self, owner: type, name: str) -> None:
        super().__set_name__(owner, name)
        # by which `Model` sees that something is to be built of the class
        owner._has_processes = True  # type: ignore[attr-defined]

    def resolve(self, resolver: Resolver) -> Type:
        places = declared(self.places)
        for key in self.arguments.values():
            places = Map(key, places)
        return resolver.type(places)

    def overridden_by(self, body: FunctionType, **said: Any) -> Process:
        """The same with the body that a subclass gives it, and perhaps with another fairness."""
        return Process(body, self.arguments, said.get("fair", self.fair), durable=self.durable)


def process(
    method: FunctionType | None = None, /, *, fair: Fairness = None, durable: bool = False, **arguments: Any
) -> Any:
    """Declare a sequential process: a generator method that waits at each `yield`, and is taken by its argument.

    `yield "take"` is a place, and the name of the step that goes on there; `j = yield "take", self.Job` also chooses a
    job. `self.work[i] == "take"` asks where it is. Between two places everything happens at once.

    `fair="weak"` says that it does not wait for ever where it can go on, for each i. When a node crashes it begins
    again, unless the process is `durable=True`.
    """
    refuse_fairness(fair, ())
    if len(arguments) > 1 or not (method is None or isinstance(method, FunctionType)):
        raise DeclarationError(
            "Q610", "a process has one argument, its node", "write @process(i=Worker), or @process if there is only one"
        )

    def declare(body: FunctionType) -> Process:
        return Process(body, arguments, fair, durable=durable)

    return declare if method is None else declare(method)
