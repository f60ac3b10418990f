"""What happens behind the bounds of a search: a bound keeps a search small, and must not be what keeps a promise."""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Sequence

from quorate.data.reasons.receipt_findings import HiddenByBound
from quorate.language.actions import without_bounds
from quorate.language.model import Model, each_initial_state
from quorate.language.properties.base import Property
from quorate.language.state import State, Transition

MOST_STATES = 3000
"""How many states native Python goes on from. It takes some thousand steps a second."""
SECONDS = 5.0


def hidden_by_bounds(model: Model) -> HiddenByBound | None:
    """A promise that is broken a few steps behind a `within` or a `@constraint`; None if none is found.

    The model keeps its promises within its bounds. A step that fails there has no meaning: its bound is there for that.
    """
    promises = [prop for prop in model.model_properties() if prop.kind in ("invariant", "step_invariant")]
    until = time.perf_counter() + SECONDS
    # by the bound that a state lies behind; those states come first, since it is they that nobody has looked at
    waiting = deque((state, _dropped_by(model, state)) for state in each_initial_state(model))
    seen = {state for state, _ in waiting}
    for _ in range(MOST_STATES):
        if not waiting or time.perf_counter() > until:
            break
        state, bound = waiting.popleft()
        for new, behind in _steps(model, state, bound):
            broken = next((prop for prop in promises if behind and _is_broken(model, prop, state, new)), None)
            if broken is not None:
                return HiddenByBound(broken.name, behind)
            if new not in seen:
                seen.add(new)
                (waiting.appendleft if behind and not bound else waiting.append)((new, behind))
    return None


def _steps(model: Model, state: State, bound: str) -> Sequence[tuple[State, str]]:
    """Where the steps from a state lead, each with the bound that it is behind, or nothing."""
    cuts = {} if bound else {_key(step): step for step in model.transitions(state) if step.cut}
    with without_bounds():
        taken = [step for step in model.transitions(state) if step.state is not None]
    found = []
    for step in taken:
        assert step.state is not None
        cut = cuts.get(_key(step))
        behind = bound or (cut.span.text() if cut is not None and cut.span is not None else "")
        found.append((step.state, behind or _dropped_by(model, step.state)))
    return found


def _key(step: Transition) -> tuple[str, str]:
    return step.action, repr(step.arguments)


def _dropped_by(model: Model, state: State) -> str:
    """The name of the constraint that drops a state, or nothing."""
    return next((one.name for one in model.constraints() if not one(model.at(state))), "")


def _is_broken(model: Model, prop: Property, old: State, new: State) -> bool:
    try:
        return not (prop(model.at(new)) if prop.kind == "invariant" else prop(model.at(old), model.at(new)))
    except Exception:  # noqa: BLE001 - beyond its bounds a model may have states that its text has no words for
        return False
