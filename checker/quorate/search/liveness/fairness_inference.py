"""Inference of the fairness that a property needs."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from quorate.language.properties.fairness import FairnessSpec

MAX_EDGE_VISITS = 200_000_000
"""The total budget of edge visits for inferring the fairness that a property needs."""

Constraints = Sequence[FairnessSpec]


class FairnessOracle:
    """A test of whether a property holds under given fairness constraints, with a limited budget."""

    def __init__(self, holds: Callable[[Constraints], bool], cost: int) -> None:
        """Wrap the test `holds`. Each call deducts `cost` from a budget that is measured in edge visits."""
        self.holds = holds
        self.cost = cost
        self.budget = MAX_EDGE_VISITS

    def __call__(self, constraints: Constraints) -> bool:
        """Return True if the property holds, and False if it does not or the budget is exhausted."""
        self.budget -= self.cost
        return self.budget >= 0 and self.holds(constraints)


def redeclared(declared: Constraints, changes: Constraints) -> Constraints:
    """Return a model's fairness after an edit. A change replaces the earlier constraint of its action or process."""
    processes = {change.process for change in changes}
    actions = {name for change in changes if not change.process for name in change.actions}
    kept = []
    for constraint in declared:
        if constraint.process:
            if constraint.process not in processes:
                kept.append(constraint)
        elif remaining := tuple(name for name in constraint.actions if name not in actions):
            kept.append(replace(constraint, actions=remaining))
    return [*kept, *changes]


def minimize_fairness(constraints: Constraints, holds: Callable[[Constraints], bool]) -> Constraints:
    """Greedily drop the constraints without which the property still holds, and return the rest."""
    required = constraints
    for constraint in constraints:
        fewer = [other for other in required if other is not constraint]
        if holds(fewer):
            required = fewer
    return required


def find_missing_fairness(declared: Constraints, strongest: Constraints, holds: FairnessOracle) -> Constraints | None:
    """Return minimal extra fairness that makes a property hold, or None if none is found.

    Start with the `strongest` constraint of each action, drop unneeded ones, then weaken each of the rest.
    """

    def suffices(changes: Constraints) -> bool:
        return holds(redeclared(declared, changes))

    if not strongest or not suffices(strongest):
        return None
    minimal = list(minimize_fairness(strongest, suffices))
    for position, constraint in enumerate(minimal):
        for weaker in _candidates_below(constraint, declared):
            if suffices([*minimal[:position], weaker, *minimal[position + 1 :]]):
                minimal[position] = weaker
                break
    return minimal


def _candidates_below(strongest: FairnessSpec, declared: Constraints) -> Iterator[FairnessSpec]:
    """Yield an action's constraints beyond the declared one: weak before strong, and coarse before per-argument."""
    subsets = dict.fromkeys([(), *((name,) for name in strongest.per), strongest.per])
    ladder = [FairnessSpec(strength, strongest.actions, per) for strength in ("weak", "strong") for per in subsets]
    start = next((position + 1 for position, rung in enumerate(ladder) if rung in declared), 0)
    yield from ladder[start:]
