"""A model whose every action and property runs on plain Python objects, as a second opinion on the other engines.

It calls the model's own functions on ordinary lists, sets, dicts and dataclasses, and saves the state by value after
each step. It uses none of the compiler's or the interpreter's rules for references and snapshots.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from quorate.data.trace import Fault
from quorate.language.actions import Action
from quorate.language.interpreter import Interpreter
from quorate.language.model import Model
from quorate.language.objects.constants import Constants
from quorate.language.objects.step import ObjectStep


class PlainInterpreter(Interpreter):
    """The interpreter of a model from `in_plain_python`."""

    def __init__(self, model: Model) -> None:
        super().__init__(model)
        self._constants = Constants(model)

    def new_step(self, view: Any) -> ObjectStep:
        return ObjectStep(view, is_lazy=False)

    def runs_on_objects(self, action: Action) -> bool:
        return True

    def call(
        self, action: Action, view: Any, arguments: Mapping[str, Any], body: Callable[..., Any] | None = None
    ) -> None:
        step = self.new_step(view)
        try:
            (body or action.body)(view, **step.arguments(action, arguments))
            view._working.update(step.changes())
        finally:
            self._constants.restore()
        step.close()

    def holds(self, condition: Callable[..., Any], *views: Any) -> bool:
        steps = list(map(self.new_step, views))
        try:
            return bool(condition(*views))
        finally:
            for step in steps:
                step.close()


def in_plain_python(model: Model, interpreter: Callable[[Model], PlainInterpreter] = PlainInterpreter) -> Model:
    """Return a copy of a model instance that runs on plain objects."""
    plain = object.__new__(type(model))
    vars(plain).update(vars(model))
    vars(plain)["_interpreter"] = interpreter(plain)
    return plain


def is_beyond_python(fault: Fault) -> bool:
    """Return True for the error of an operation that the language allows and Python's own classes lack.

    An example is hashing a mutable dataclass in a local set. Plain Python then gives no second opinion on the step.
    """
    return fault.kind == "exception" and fault.message.startswith(("TypeError", "AttributeError"))
