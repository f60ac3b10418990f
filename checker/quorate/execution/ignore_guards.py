"""Execution of a step with its `require` guards ignored, to find out what a blocked step would have done."""

from collections.abc import Callable, Mapping
from types import FunctionType
from typing import Any

from quorate.language.actions import Action, StepDisabled, require
from quorate.language.model import Model
from quorate.language.state import State


def replace_require(body: Callable[..., None], replacement: Callable[..., None]) -> Callable[..., None]:
    """Return a copy of an action body that calls `replacement` instead of `require`."""
    if not isinstance(body, FunctionType):
        return body
    env = body.__globals__
    overrides = {name: replacement for name, value in env.items() if value is require}
    return FunctionType(body.__code__, {**env, **overrides}, body.__name__, body.__defaults__, body.__closure__)


def force_step(model: Model, action: Action, arguments: Mapping[str, Any], before: State) -> State | None:
    """Return the successor that a step would have without its guards, or None if it still fails. `arguments` and
    `before` come from `Interpreter.choices`."""
    working = model._interpreter.begin_step(before, arguments)
    try:
        model._interpreter.call(action, working, arguments, replace_require(action.body, lambda *_: None))
        return model._interpreter.make_state(working._working)
    except StepDisabled, Exception:  # noqa: BLE001 - something other than a guard prevents the step
        return None
