"""The plan of a hunt: which strategy to run at which parameter values."""

import enum
import itertools
from collections.abc import Collection, Mapping, Sequence

from quorate.language.inspection.active_assumptions import satisfies_assumptions
from quorate.language.inspection.size_parameters import size_parameters
from quorate.language.model import Model

type Values = Mapping[str, int]

LASSO_INCREASES = (0, 1, 2, 3, 4, 6, 8, 12, 16, 32, 64)
SMALLEST_CLUSTER = 2


class Strategy(enum.Enum):
    """A way to look for a violation. An exhaustive search finds every shallow bug, random walks find those that many
    executions reach, and the novelty search finds deep and rare ones."""

    NOVELTY = "a novelty search"
    EXHAUSTIVE = "an exhaustive search"
    WALKS = "random walks"
    COVERING = "a covering search"


def plan_hunt(
    model: Model, free: Collection[str], searched: Sequence[Values], *, covers: bool = False
) -> list[tuple[Strategy, Values]]:
    """Return searches at values of the parameters `free` that go beyond the assignments `searched`.

    Each raises one parameter above its highest searched value. The others take one of three profiles: `low`, the
    lowest values searched; `high`, the highest; and `plain`, the highest except that whatever some search switches off
    (such as crashes) is off. A size, such as a number of nodes, multiplies the state space, and so keeps the model's
    value unless it is the one that is raised. A hunt that `covers` stores no exact states.
    """
    declared = size_parameters(model, free)
    default = {name: size.value for name, size in declared.items()}
    points = [{name: point.get(name, value) for name, value in default.items()} for point in searched or [default]]
    lowest = {name: min(point[name] for point in points) for name in default}
    highest = {name: max(point[name] for point in points) for name in default}
    is_size = {name: not declared[name].is_bound and lowest[name] > 0 for name in default}
    low = {name: default[name] if is_size[name] else lowest[name] for name in default}
    high = {name: default[name] if is_size[name] else highest[name] for name in default}
    plain = {name: 0 if lowest[name] == 0 else high[name] for name in default}
    raised = {
        name: highest[name] + 1
        for name in sorted(default, key=is_size.__getitem__)
        if declared[name].can_exceed(highest[name])
    }
    stages: Sequence[tuple[Strategy, Values]] = (
        (Strategy.NOVELTY, plain),
        (Strategy.EXHAUSTIVE, low),
        (Strategy.WALKS, high),
        (Strategy.NOVELTY, high),
    )
    if covers:
        stages = (Strategy.COVERING, low), (Strategy.COVERING, plain), (Strategy.WALKS, high)
    plan: list[tuple[Strategy, Values]] = []
    for strategy, profile in stages:
        for values in (*({**profile, name: value} for name, value in raised.items()), profile):
            is_new = (strategy, values) not in plan and not (searched and values in points)
            if is_new and satisfies_assumptions(model, values):
                plan.append((strategy, values))
    return plan


def plan_lasso_hunt(model: Model, free: Collection[str]) -> list[Values]:
    """Return values of the parameters `free` for exhaustive searches, with the smallest increases first.

    Each raises one parameter. The others keep the model's values, or else the sizes are lowered, so that a search can
    afford a much larger bound. A bound is never lowered.
    """
    declared = size_parameters(model, free)
    default = {name: size.value for name, size in declared.items()}
    small = {
        name: size.value if size.is_bound else min(size.value, max(SMALLEST_CLUSTER, size.minimum or 0))
        for name, size in declared.items()
    }
    plan: list[Values] = []
    for increase, profile, name in itertools.product(LASSO_INCREASES, (small, default), declared):
        raised = profile[name] + increase
        maximum = declared[name].maximum
        values = profile | {name: raised if maximum is None else min(raised, maximum)}
        if values not in plan and satisfies_assumptions(model, values):
            plan.append(values)
    return plan
