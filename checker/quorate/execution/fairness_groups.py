"""The definition of fairness groups, for both the cycle search and the replay of a lasso.

A constraint has one group of steps for each value of its `per` arguments. Values are compared as Python compares them,
so the members of a group may declare different types for an argument.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from quorate.data.verdict import FairAction
from quorate.execution.conditions import condition_holds
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.state import Transition
from quorate.language.versions import link_argument, link_network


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
    return FairnessGroup(constraint, per_values(model, constraint, action, arguments))


def per_values(model: Model, constraint: FairnessSpec, action: Action, arguments: Mapping[str, Any]) -> tuple[Any, ...]:
    """Return the values of a constraint's `per` arguments. A message with a version stands for its link."""
    values = {name: arguments.get(name) for name in constraint.per}
    network = link_network(action, model._meta.variables)
    if network is not None and (message := values.get(action.arg_names[0])) is not None:
        values[action.arg_names[0]] = network, message.src, message.dst
    return tuple(values[name] for name in constraint.per)


def to_fair_action(model: Model, constraint: FairnessSpec) -> FairAction:
    """Return a constraint as a verdict reports it."""
    members = (action for action in model._meta.actions if action.name in constraint.actions)
    links = {link_argument(action, model._meta.variables) for action in members}
    per = tuple(f"link of {name}" if name in links else name for name in constraint.per)
    return FairAction(constraint.name, constraint.strength, per)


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
