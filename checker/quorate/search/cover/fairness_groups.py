"""The numbering of fairness groups, for the covering search of liveness."""

import math
from collections.abc import Sequence
from typing import NamedTuple

from quorate.compiler import ir
from quorate.data.errors import UsageError
from quorate.language.properties.fairness import FairnessSpec
from quorate.language.types import Type

MAX_GROUPS_PER_CONSTRAINT = 1 << 40


class GroupNumbering(NamedTuple):
    """A step's group is `first` plus the joint rank of the action's arguments at these `positions`."""

    first: int = 0
    positions: tuple[int, ...] = ()


def number_groups(
    actions: Sequence[ir.ActionIR], fairness: Sequence[FairnessSpec], channel_handlers: Sequence[bool]
) -> list[GroupNumbering]:
    """Return the numbering of each action. It omits a message from a channel, which the search knows anyway.
    Raises UsageError for a constraint whose groups cannot be numbered."""
    numberings = [GroupNumbering()] * len(actions)
    for number, spec in enumerate(fairness, 1):
        signatures: set[tuple[Type, ...]] = set()
        for index, action in enumerate(actions):
            if action.name not in spec.actions:
                continue
            if numberings[index].first:
                raise UsageError(f"{action.name} is part of two fairness constraints")
            names = [choice.name for choice in action.choices]
            positions = tuple(p for p in map(names.index, spec.per) if p or not channel_handlers[index])
            signatures.add(tuple(action.choices[position].domain.type for position in positions))
            numberings[index] = GroupNumbering(number * MAX_GROUPS_PER_CONSTRAINT, positions)
        if len(signatures) > 1:
            raise UsageError(f"the arguments that the fairness of {spec.name} names have different types")
        if not all(map(_can_rank, signatures)):
            raise UsageError(f"the fairness of {spec.name} has too many groups")
    return numberings


def _can_rank(kinds: Sequence[Type]) -> bool:
    is_ordered = all(part.has_order for kind in kinds for part in kind.walk())
    return is_ordered and math.prod(kind.cardinality for kind in kinds) <= MAX_GROUPS_PER_CONSTRAINT
