"""The translation of fairness constraints into tables of edge labels."""

import functools
import itertools
from collections.abc import Collection, Iterable
from typing import Any

import numpy as np
from numpy.typing import NDArray

from quorate.compiler import ir
from quorate.execution.fairness_groups import FairnessGroup, group_of_step
from quorate.host.interrupt import abort_if_overdue
from quorate.language.fair_loss import fair_loss_networks
from quorate.language.model import Model
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.state import Transition
from quorate.language.types import Type, loss_actions, version_types
from quorate.language.versions import link_argument
from quorate.search.liveness.edges_codegen import LabelRange
from quorate.search.liveness.graph import FairnessTable


def fairness_arguments(model: Model) -> dict[str, tuple[str, ...]]:
    """Return, for each action, the arguments that its fairness depends on."""
    actions = {action.name: action for action in model._meta.actions}
    arguments = dict.fromkeys(actions, tuple[str, ...]())
    for constraint in model._meta.fairness:
        for name in constraint.actions:
            arguments[name] += constraint.significant_arguments(actions[name])
    if any(constraint.is_weak_under_loss for constraint in model._meta.fairness):
        arguments |= dict.fromkeys(_losses(model), ("m",))
    return arguments


def _losses(model: Model) -> Collection[str]:
    return loss_actions(fair_loss_networks(model._meta.variables))


class EdgeLabels:
    """The meaning of the edge labels of a state graph: their actions, arguments and fairness groups."""

    def __init__(self, model: Model, system: ir.System, ranges: tuple[LabelRange, ...]) -> None:
        self.model = model
        self.system = system
        self.ranges = ranges
        # The extra last label marks stuttering, which belongs to no group.
        self._count = 1 + sum(labels.size for labels in ranges)
        self._actions = {action.name: action for action in model._meta.actions}
        self._numbered: dict[FairnessSpec, tuple[NDArray[np.uint16], list[FairnessGroup]]] = {}

    def decode(self, label: int) -> tuple[str, dict[str, Any]]:
        """Return the action of a label and the argument values that the label encodes."""
        number = max(number for number, labels in enumerate(self.ranges) if labels.size and labels.base <= label)
        labels = self.ranges[number]
        choices = self.system.actions[number].choices
        arguments = {}
        code = label - labels.base
        for position, size in reversed(labels.digits):
            code, digit = divmod(code, size)
            arguments[choices[position].name] = labels.to_argument(position, choices[position].domain.type, digit)
        return labels.action, arguments

    def matches(self, label: int, step: Transition) -> bool:
        """Return True if a step of the label's action has the argument values that the label encodes."""
        labels = next(own for own in self.ranges if own.base <= label < own.base + own.size)
        arguments = self.decode(label)[1]
        if labels.link is not None:
            # The loss of a message is no declared action, so only the compiled one names its argument.
            name = self.system.actions[self.ranges.index(labels)].choices[0].name
            link = arguments.pop(name)
            message = step.arguments[name]
            if (message.src, message.dst) != (link.src, link.dst):
                return False
        return arguments.items() <= step.arguments.items()

    def distinguished_arguments(self, action: str) -> tuple[str, ...]:
        """Return the arguments in which the labels of an action can differ."""
        types: dict[str, set[Type]] = {}
        for compiled, labels in zip(self.system.actions, self.ranges, strict=True):
            for position, _ in labels.digits if labels.action == action else ():
                choice = compiled.choices[position]
                types.setdefault(choice.name, set()).add(choice.domain.type)
        for name, declared in self._actions[action].arg_types.items():
            # One member of a union may have a version, which fairness cannot distinguish.
            if version_types(declared) and name != link_argument(self._actions[action], self.model._meta.variables):
                types.pop(name, None)
        return tuple(name for name, kinds in types.items() if sum(kind.cardinality for kind in kinds) > 1)

    def fairness_tables(
        self, constraints: Iterable[FairnessSpec], *, with_luck: bool = False
    ) -> tuple[FairnessTable, ...]:
        """Return at least one table. A table has one group per label, so constraints that overlap need several.

        A lucky step takes its group, but enables it only `with_luck`.
        """
        layers: list[list[FairnessSpec]] = [[]]
        for constraint in constraints:
            actions = set(constraint.actions)
            for layer in layers:
                if all(actions.isdisjoint(other.actions) for other in layer):
                    layer.append(constraint)
                    break
            else:
                layers.append([constraint])
        return tuple(self._table(layer, with_luck) for layer in layers)

    def _table(self, disjoint: Iterable[FairnessSpec], with_luck: bool) -> FairnessTable:
        groups = np.zeros(self._count, np.uint16)
        strong = [0]
        messages: dict[int, Any] = {}
        for constraint in disjoint:
            if constraint not in self._numbered:
                abort_if_overdue()
                self._numbered[constraint] = self._number_groups(constraint)
            own, keys = self._numbered[constraint]
            members = np.flatnonzero(own)
            groups[members] = own[members] + (len(strong) - 1)
            if constraint.is_weak_under_loss:
                messages |= {group: key.values[0] for group, key in enumerate(keys, len(strong))}
            strong += [int(constraint.strength == "strong" or constraint.is_weak_under_loss)] * len(keys)
        markers = {message: marker for marker, message in enumerate(dict.fromkeys(messages.values()), len(strong))}
        presence = [markers[messages[group]] if group in messages else group for group in range(len(strong))]
        enabling = np.array(groups, np.uint16)
        for labels in () if with_luck else self.ranges:
            enabling[labels.base + labels.argument_count : labels.base + labels.size] = 0
        for label, message in self._lost_messages if markers else ():
            enabling[label] = markers.get(message, 0)
        padding = [0] * len(markers)
        return FairnessTable(
            groups, enabling, np.array(strong + padding, np.uint8), np.array(presence + padding, np.uint16)
        )

    @functools.cached_property
    def _lost_messages(self) -> list[tuple[int, Any]]:
        """Each label of a loss in a fair-loss link, with its message."""
        losses = (labels for labels in self.ranges if labels.action in _losses(self.model))
        numbers = (label for labels in losses for label in range(labels.base, labels.base + labels.size))
        return [(label, self.decode(label)[1].get("m")) for label in numbers]

    def _number_groups(self, constraint: FairnessSpec) -> tuple[NDArray[np.uint16], list[FairnessGroup]]:
        """Number the groups of a constraint from 1. Return the number of each label's group, or 0, and the groups."""
        numbers: dict[FairnessGroup | None, int] = {None: 0}
        groups = np.zeros(self._count, np.uint16)
        # A handler has a range of labels for each message type and network.
        for compiled, labels in zip(self.system.actions, self.ranges, strict=True):
            if labels.action not in constraint.actions or not labels.size:
                continue
            action = self._actions[labels.action]
            choices, choice_of_label = _project_labels(compiled, labels, constraint.significant_arguments(action))
            keys = (group_of_step(self.model, constraint, action, arguments) for arguments in choices)
            group_of_choice = np.array([numbers.setdefault(key, len(numbers)) for key in keys], np.uint16)
            groups[labels.base : labels.base + labels.size] = group_of_choice[choice_of_label]
        return groups, [key for key in numbers if key is not None]


def _project_labels(
    action: ir.ActionIR, labels: LabelRange, names: tuple[str, ...]
) -> tuple[list[dict[str, object]], NDArray[np.int64]]:
    """Return all choices of values for the arguments `names`, and the index of each label's choice."""
    codes = np.arange(labels.size)
    indices = np.zeros(labels.size, np.int64)
    weight = labels.argument_count
    domains = {}
    for position, size in labels.digits:
        weight //= size
        choice = action.choices[position]
        if choice.name in names:
            domains[choice.name] = [labels.to_argument(position, choice.domain.type, digit) for digit in range(size)]
            indices = indices * size + codes // weight % size
    return [dict(zip(domains, values, strict=True)) for values in itertools.product(*domains.values())], indices
