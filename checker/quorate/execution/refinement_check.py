"""Native check that an execution, under a refinement mapping, is a behavior of the abstract model."""

import itertools
from collections.abc import Iterator, Sequence
from typing import Any

from quorate.data.reasons.trace_notes import FairnessMismatch, InitialStateMismatch, TransitionMismatch
from quorate.execution.expressions.expression_values import show_value
from quorate.execution.lasso_evaluation import find_starved_action, steps_on_path
from quorate.execution.state_estimation import StepPattern
from quorate.language.actions import ignoring_bounds
from quorate.language.model import Model
from quorate.language.refinement import Refinement
from quorate.language.state import State
from quorate.language.types import MapValue


def find_refinement_violation(
    prop: Refinement, model: Model, states: Sequence[State], loop: int | None
) -> InitialStateMismatch | TransitionMismatch | FairnessMismatch | None:
    """Return the reason why an execution does not refine the abstract model, or None if it does.

    If `loop` is given, the states from that index on repeat forever and must also satisfy the abstract model's
    fairness. Otherwise only the initial state and the steps are checked. Raises UsageError if the mapping fails.
    """
    abstract = prop.abstract_model(model)
    name = type(abstract).__name__
    mapped = [prop.abstract_state(model._interpreter.at(state), abstract) for state in states]
    if mapped[0] not in abstract._interpreter.initial_states():
        return InitialStateMismatch(name, tuple((key, show_value(value)) for key, value in mapped[0].items()))
    for old, new in itertools.pairwise(mapped):
        if old != new and not has_unbounded_step(abstract, old, new):
            changes = (change for key in old for change in _changes(key, old[key], new[key]))
            return TransitionMismatch(name, tuple(changes))
    if loop is None:
        return None
    taken = steps_on_path(abstract, mapped[loop:], itertools.repeat(StepPattern()))
    action = find_starved_action(abstract, mapped, loop, taken)
    return None if action is None else FairnessMismatch(name, action)


def has_unbounded_step(model: Model, old: State, new: State) -> bool:
    """Return True if a model has a step between two states once `within` is ignored, or if another bound hides one."""
    with ignoring_bounds():
        return any(step.state == new or step.cut for step in model._interpreter.transitions(old))


def _changes(path: str, old: Any, new: Any) -> Iterator[tuple[str, str, str]]:
    """Yield (path, old, new) for each change in a value, descending into maps key by key."""
    if isinstance(old, MapValue) and old != new:
        for key in old:
            yield from _changes(f"{path}[{show_value(key)}]", old[key], new[key])
    elif old != new:
        yield path, show_value(old), show_value(new)
