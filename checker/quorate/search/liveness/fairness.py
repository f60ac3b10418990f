"""Weak and strong fairness as groups of edge labels, and inference of the fairness that a property needs."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from quorate.compiler import ir
from quorate.execution.conditions import is_step_fair
from quorate.language.actions import Action
from quorate.language.actions import Fairness as Strength
from quorate.language.model import Model
from quorate.search.liveness.edges_codegen import LabelRange
from quorate.search.liveness.graph import FairnessTable

MAX_EDGE_VISITS = 200_000_000
"""The total budget of edge visits for inferring the fairness that a property needs: a few seconds."""


@dataclass(frozen=True)
class FairnessConstraint:
    """Weak, strong or no fairness of one action, applied separately to each value of the arguments in `per`."""

    fair: Strength = None
    per: tuple[str, ...] = ()
    action: Action | None = None
    """The declaring action, if it shares its fairness with other actions or restricts it to some of its steps."""

    @property
    def group_name(self) -> str:
        """The name under which several actions share this constraint, or "" if it is not shared."""
        return "" if self.action is None else self.action.fair_as

    def __str__(self) -> str:
        per = ", ".join(f'"{name}"' for name in self.per)
        return f'fair="{self.fair}"' + (f", fair_per=({per},)" if self.per else "")

    def format_list_entry(self, name: str) -> str:
        """Format the constraint as an entry of `fairness = [...]`, for a step that has no decorator."""
        per = ", ".join(f'"{argument}"' for argument in self.per)
        suffix = f", per=({per})" if len(self.per) > 1 else f", per={per}" if self.per else ""
        return f'{self.fair}("{name}"{suffix})'


FairnessMap = Mapping[str, FairnessConstraint]


def declared_fairness(model: Model) -> dict[str, FairnessConstraint]:
    return {
        action.name: FairnessConstraint(action.fair, action.fair_per, action if action.fair_as else None)
        for action in model._meta.actions
        if action.kind != "init" and action.fair is not None
    }


def fairness_arguments(model: Model) -> dict[str, tuple[str, ...]]:
    """Return, for each action, the arguments that its fairness depends on."""
    return {action.name: action.fairness_args for action in model._meta.actions if action.fairness_args}


class FairnessGroups:
    """The assignment of edge labels to fairness groups: sets of steps that must not be postponed forever."""

    def __init__(self, system: ir.System, ranges: tuple[LabelRange, ...], declared: FairnessMap, model: Model) -> None:
        self.system, self.label_ranges = system, ranges
        # The extra last label marks stuttering, which belongs to no group.
        self.group_of_label = np.zeros(1 + sum(label.size for label in ranges), np.uint16)
        self.strong = [0]
        first_group: dict[str, int] = {}
        for number, label in enumerate(ranges):
            rule = declared.get(label.action, FairnessConstraint())
            if rule.fair is None:
                continue
            codes, count = self._group_offsets(number, rule.per)
            # An action that receives from several networks has several label ranges, which share their groups.
            name = rule.group_name or label.action
            if name not in first_group:
                first_group[name] = len(self.strong)
                self.strong += [int(rule.fair == "strong")] * count
            groups = first_group[name] + codes
            if rule.action is not None and rule.action.fair_filter is not None:
                labels = range(label.base, label.base + label.size)
                groups *= np.array(
                    [is_step_fair(model, rule.action, self.decode_label(i)[1]) for i in labels], np.int64
                )
            self.group_of_label[label.base : label.base + label.size] = groups

    def _group_offsets(self, number: int, per: tuple[str, ...]) -> tuple[NDArray[np.int64], int]:
        """Group an action's edge labels by their `per` argument values. Return the group IDs and their count."""
        label, choices = self.label_ranges[number], self.system.actions[number].choices
        rest, digits = np.arange(label.size), dict[str, tuple[NDArray[np.int64], int]]()
        for position, size in reversed(label.digits):
            digits[choices[position].name] = rest % size, size
            rest //= size
        offsets, count = np.zeros(label.size, np.int64), 1
        # Use the order of `per`, which is the same for all actions that share a constraint.
        for name in per:
            ranks, size = digits.get(name, (np.zeros(label.size, np.int64), 1))
            offsets += ranks * count
            count *= size
        return offsets, count

    @property
    def table(self) -> FairnessTable:
        return FairnessTable(self.group_of_label, np.array(self.strong, np.uint8))

    def decode_label(self, label: int) -> tuple[str, dict[str, object]]:
        """Return the action of a label and the argument values that the label encodes."""
        number = max(number for number, labels in enumerate(self.label_ranges) if labels.size and labels.base <= label)
        labels, choices = self.label_ranges[number], self.system.actions[number].choices
        arguments, code = {}, label - labels.base
        for position, size in reversed(labels.digits):
            code, rank = divmod(code, size)
            arguments[choices[position].name] = choices[position].domain.type.unrank(rank)
        return labels.action, arguments


def stronger_constraints(constraint: FairnessConstraint, arguments: tuple[str, ...]) -> Iterator[FairnessConstraint]:
    """Yield the fairness constraints to try after `constraint`: weak before strong, and coarse before per-argument."""
    subsets = [(), *((name,) for name in arguments)]
    if len(arguments) > 1:
        subsets.append(arguments)
    ladder = [FairnessConstraint(fair, per) for fair in ("weak", "strong") for per in subsets]
    if constraint in ladder:
        ladder = ladder[ladder.index(constraint) + 1 :]
    yield from ladder


class FairnessOracle:
    """A test of whether a property holds under given fairness constraints, with a limited budget."""

    def __init__(self, holds: Callable[[FairnessMap], bool], cost: int) -> None:
        """Wrap the test `holds`. Each call deducts `cost` from a budget that is measured in edge visits."""
        self.holds, self.cost, self.budget = holds, cost, MAX_EDGE_VISITS

    def __call__(self, constraints: FairnessMap) -> bool:
        """Return True if the property holds, and False if it does not or the budget is exhausted."""
        self.budget -= self.cost
        return self.budget >= 0 and self.holds(constraints)


def minimize_fairness(constraints: FairnessMap, holds: Callable[[FairnessMap], bool]) -> FairnessMap:
    """Greedily drop the constraints without which the property still holds, and return the rest."""
    required = dict(constraints)
    for name in dict.fromkeys(rule.group_name or name for name, rule in constraints.items()):
        # Drop actions that share a constraint together: removing only one would demand more of the others.
        fewer = {other: rule for other, rule in required.items() if name not in (other, rule.group_name)}
        if holds(fewer):
            required = fewer
    return required


def strongest_fairness(
    label_ranges: tuple[LabelRange, ...], system: ir.System, candidates: tuple[str, ...]
) -> FairnessMap:
    """Return strong fairness for each of the `candidates`, separately for every combination of its arguments."""
    arguments: dict[str, tuple[str, ...]] = {}
    for number, label in enumerate(label_ranges):
        names = tuple(system.actions[number].choices[position].name for position, size in label.digits if size > 1)
        arguments.setdefault(label.action, names)
    return {name: FairnessConstraint("strong", arguments[name]) for name in candidates}


def find_missing_fairness(declared: FairnessMap, strongest: FairnessMap, holds: FairnessOracle) -> FairnessMap | None:
    """Return minimal extra fairness that makes a property hold, or None if none is found. Start with the `strongest`
    fairness, drop unneeded actions, then weaken each remaining constraint."""
    if not strongest or not holds({**declared, **strongest}):
        return None
    minimal = dict(minimize_fairness(strongest, lambda fewer: holds({**declared, **fewer})))
    for name in minimal:
        for weaker in stronger_constraints(declared.get(name, FairnessConstraint()), strongest[name].per):
            if holds({**declared, **minimal, name: weaker}):
                minimal[name] = weaker
                break
    return minimal
