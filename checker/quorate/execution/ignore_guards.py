"""Steps that are taken though a `require` forbids them: what would come of them says what somebody meant."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from types import FunctionType
from typing import Any

from quorate.language.actions import Action, Disabled, require
from quorate.language.model import Model
from quorate.language.state import State


def with_other(body: Callable[..., None], require_instead: Callable[..., None]) -> Callable[..., None]:
    """The body of an action with another function in the place of `require`."""
    if not isinstance(body, FunctionType):
        return body
    space = body.__globals__
    others = {name: require_instead for name, value in space.items() if value is require}
    return FunctionType(body.__code__, {**space, **others}, body.__name__, body.__defaults__, body.__closure__)


def forced(model: Model, action: Action, arguments: Mapping[str, Any], before: State) -> State | None:
    """The state that a step would lead to if nothing forbade it; None if it fails all the same. `arguments` and
    `before` are as `Model.choices` gives them."""
    working = model._begun(before, arguments)
    try:
        with_other(action.body, lambda *_: None)(working, **arguments)
        return model._state(working._working)
    except (Disabled, Exception):  # noqa: BLE001 - there is more that keeps it from happening
        return None
