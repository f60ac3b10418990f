"""The check in native Python that a run is also one of another model."""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Sequence
from typing import Any

from quorate.data.reasons.trace_notes import NotItsStart, NotItsStep, PutsOff
from quorate.execution.explain_property import show
from quorate.execution.lasso_evaluation import may_change, unfair_to
from quorate.language.model import Model
from quorate.language.refinement import Refinement
from quorate.language.state import State
from quorate.language.types import MapValue


def not_refined(
    prop: Refinement, model: Model, states: Sequence[State], loop: int | None
) -> NotItsStart | NotItsStep | PutsOff | None:
    """The reason why a run does not refine the model above; None if it does.

    The last of the states leads back to the one at `loop`, if that is given and there are some behind it. Otherwise
    only the steps up to there count. Raises UsageError where the mapping fails.
    """
    above = prop.model_above(model)
    name = type(above).__name__
    images = [prop.image(model.at(state), above) for state in states]
    if images[0] not in above.initial_states():
        return NotItsStart(name, tuple((key, show(value)) for key, value in images[0].items()))
    for old, new in itertools.pairwise(images):
        if old != new and all(step.state != new and not step.cut for step in above.transitions(old)):
            return NotItsStep(name, tuple(change for key in old for change in _changes(key, old[key], new[key])))
    if loop is None:
        return None
    there = images[loop:-1] or images[loop:]
    taken = [
        [
            (step.action, step.arguments)
            for step in above.transitions(old)
            if step.state == new and may_change(step, old)
        ]
        for old, new in zip(images[loop:], images[loop + 1 :], strict=False)
    ]
    action = unfair_to(above, there, taken)
    return None if action is None else PutsOff(name, action)


def _changes(place: str, old: Any, new: Any) -> Iterator[tuple[str, str, str]]:
    """The changes in a value, of a map by its keys: the place, and the values before and after."""
    if isinstance(old, MapValue) and old != new:
        for key in old:
            yield from _changes(f"{place}[{show(key)}]", old[key], new[key])
    elif old != new:
        yield place, show(old), show(new)
