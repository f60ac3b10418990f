"""The adapter, which connects code with its model. Tests of all kinds use the same one."""

from __future__ import annotations

import enum
from collections.abc import Callable, Mapping, Sequence
from typing import Any, ClassVar

from quorate.data.errors import ParameterError, UsageError, listed, nearest
from quorate.data.trace_values import plain
from quorate.language.actions import ActionDeclaration
from quorate.language.loading.finder import find_module, split_spec
from quorate.language.model import Model, instance
from quorate.language.state import Transition, data_of


class NotAsTheModel(AssertionError):  # noqa: N818 - what a test shows is its text
    """The code does what its model forbids. The text tells the steps that lead there."""

    # as pytest names it
    __module__ = "quorate"


class Adapter:
    """Connects code with its `model`, a class or an instance.

    Tests that drive the code make an adapter for each run. It has a method for each action that the code can do, which
    is given the step's arguments by name, as plain Python: a node is its name, a message has its fields as attributes.

    Code that runs by itself reports its steps with `quorate.step`. What it logs, to `logger` or into a file for
    `quorate check-log`, is reported too, in the words of `observe`. Actions that are `hidden` may happen at any time,
    and nobody reports them. A log of many nodes of one kind is judged `per` node, such as `per = "Order"`.
    """

    model: ClassVar[Model | type[Model]]
    hidden: ClassVar[Sequence[str]] = ()
    logger: ClassVar[str | None] = None
    per: ClassVar[str | None] = None
    _given: ClassVar[Callable[[Any], Any]] = staticmethod(plain)
    """Makes what a method is given of a value in data form."""

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        # the comma of ("time_out",) is soon forgotten
        hidden = (cls.hidden,) if isinstance(cls.hidden, str | ActionDeclaration) else cls.hidden
        cls.hidden = tuple(map(name_of, hidden))

    def state(self) -> Mapping[str, Any]:
        """The state of the code, as far as it can be seen: variables of the model, with plain values. The others are
        not compared."""
        return {}

    def teardown(self) -> None:
        """End the code."""

    def observe(self, line: Any) -> Mapping[str, Any] | None:
        """The meaning of a line of the log: `{"action": "take", "arguments": {"w": "w1"}, "state": {"charges": 0}}`, as
        much of it as is known; None if it says nothing of the model.

        The line is a text. If it is an object of JSON, or has `extra` values, it is a dict. Without this method a log
        has to be in the model's words.
        """
        if not isinstance(line, Mapping):
            hint = "it says what a line means, as a dict with action, arguments and state, or None"
            raise UsageError(f"{type(self).__name__} has no method observe, and the log is text", hint=hint)
        return line


def name_of(action: Any) -> Any:
    """The name of an action that somebody gives as `"time_out"`, or as `JobQueue.time_out`."""
    return action.name if isinstance(action, ActionDeclaration | enum.Enum) else action


def refuse_other(adapter: object) -> None:
    """Raise UsageError for what is no adapter, but one of its objects, or a model."""
    if not (isinstance(adapter, type) and issubclass(adapter, Adapter) and hasattr(adapter, "model")):
        hint = "write class Jobs(Adapter), and in it model = JobQueue"
        raise UsageError("this takes a subclass of Adapter that has a model", hint=hint)


def find_adapter(spec: str) -> type[Adapter]:
    """The adapter that `FILE.py`, `FILE.py:NAME` or `pkg.mod:NAME` means.

    Raises LoadError if there is no such module, or it does not load; ParameterError if it has no such adapter, or
    several to choose from.
    """
    place, name = split_spec(spec)
    module = find_module(place)
    own = [
        key
        for key, one in vars(module).items()
        if isinstance(one, type) and issubclass(one, Adapter) and hasattr(one, "model")
    ]
    if not own:
        hint = "write class Jobs(Adapter), and in it model = JobQueue"
        raise ParameterError(f"{place} has no adapter with a model", hint=hint)
    if name and name not in own:
        raise ParameterError(f"{place} has no adapter {name}", hint=nearest(name, own) or f"there is {listed(own)}")
    if not name and len(own) > 1:
        raise ParameterError(f"{place} has {len(own)} adapters", hint=f"name one: {place}:{own[0]}")
    found: type[Adapter] = getattr(module, name or own[0])
    return found


def driven_by(adapter: type[Adapter]) -> list[str]:
    """The actions that an adapter has a method for. One named like a method of every adapter is none of them.

    Raises UsageError if there is none, or if it tells nothing of the state.
    """
    refuse_other(adapter)
    model = instance(adapter.model)
    actions = [action.name for action in model.actions if action.kind != "init"]
    # an action may be called `per`: an adapter for logs is another one
    own = {*dir(Adapter), *Adapter.__annotations__} - {"per"}
    driven = [name for name in actions if name not in own and callable(getattr(adapter, name, None))]
    if not driven:
        hint = f"give it methods such as {listed(actions[:3])}"
        raise UsageError(f"{adapter.__name__} has no method for an action of {type(model).__name__}", hint=hint)
    if adapter.state is Adapter.state:
        hint = f"let it return some of {listed(list(model.variables)[:3])}"
        raise UsageError(f"{adapter.__name__} has no method state, so that nothing would be compared", hint=hint)
    return driven


def arguments_of(step: Transition, adapter: type[Adapter]) -> dict[str, Any]:
    """The arguments that the method of an adapter gets for a step."""
    return {name: adapter._given(data_of(value)) for name, value in step.arguments.items()}
