"""The classification of an enabled step as taken, pruned or failing, for searches that run in CPython.

The recheck and the audit do not use this module, because they must stay independent of the searches.
"""

from dataclasses import dataclass

from quorate.data.trace import Fault
from quorate.execution.conditions import violated_constraint
from quorate.language.model import Model
from quorate.language.state import State, Transition


@dataclass(frozen=True)
class StepTaken:
    """The outcome of a step whose `target` is within the model's bounds."""

    target: State


@dataclass(frozen=True)
class StepCutOff:
    """The outcome of a step that the named `constraint` prunes, or a `within` if that is None."""

    constraint: str | None


@dataclass(frozen=True)
class StepFaulted:
    """The outcome of a step that raises a runtime error or fails an assertion."""

    fault: Fault


def classify_step(model: Model, step: Transition) -> StepTaken | StepCutOff | StepFaulted:
    """Return the outcome of an enabled step. Raise ConditionError if a constraint cannot be evaluated after it."""
    if step.fault is not None:
        return StepFaulted(step.fault)
    if step.state is None:
        return StepCutOff(None)
    constraint = violated_constraint(model, step.state)
    return StepTaken(step.state) if constraint is None else StepCutOff(constraint)
