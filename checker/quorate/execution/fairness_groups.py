"""The definition of fairness groups, for both the cycle search and the replay of a lasso.

A constraint has one group of steps for each value of its `per` arguments. Values are compared as Python compares them,
so the members of a group may declare different types for an argument.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from quorate.execution.conditions import condition_holds
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.state import Transition


class FairnessGroup(NamedTuple):
    """The steps of a constraint whose `per` arguments have these `values`."""

    constraint: FairnessSpec
    values: tuple[Any, ...]


def group_of_step(
    model: Model, constraint: FairnessSpec, action: Action, arguments: Mapping[str, Any]
) -> FairnessGroup | None:
    """Return the group of a step under one constraint, or None if `where` excludes it. Raises ConditionError."""
    if constraint.where is not None:
        in_order = (arguments[name] for name in action.arg_names)
        if not condition_holds(constraint.where, model, *in_order):
            return None
    return FairnessGroup(constraint, tuple(map(arguments.get, constraint.per)))


def groups_of_steps(model: Model, steps: Iterable[Transition]) -> Iterator[FairnessGroup]:
    """Yield the groups that the steps belong to under the model's fairness. Raises ConditionError."""
    actions = {action.name: action for action in model._meta.actions}
    for step in steps:
        for constraint in model._meta.fairness:
            if step.action not in constraint.actions:
                continue
            group = group_of_step(model, constraint, actions[step.action], step.arguments)
            if group is not None:
                yield group
