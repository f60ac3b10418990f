"""A search for a real cycle within a component of the local graph, whose nodes are states without their messages.

That graph may have cycles that no run follows, so this takes real steps, in CPython. The scheduler only tries to be
fair: the caller must check that a lasso is fair and violates the property.
"""

from collections.abc import Callable, Hashable, Iterator
from typing import NamedTuple

from quorate.execution.fairness_groups import groups_of_steps
from quorate.execution.lasso_evaluation import non_stuttering_steps
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import NetworkType, loss_actions

MAX_STEPS = 64


class CandidateLasso(NamedTuple):
    """The `states` of a run, whose last `steps` lead back to the state at index `loop`."""

    states: list[State]
    loop: int
    steps: list[Transition]


def find_cycles(model: Model, stem: list[State], is_inside: Callable[[State], bool]) -> Iterator[CandidateLasso]:
    """Continue a run with steps that stay inside, and yield its lassos, each at least twice as long as the last.

    The next step is one of the fairness group or the call that has waited longest. An unfair send may force the run
    to leave, and a loss only enables a send again, so those come last.
    """
    losses = loss_actions(model._meta.variables)
    local_variables = [name for name, kind in model._meta.variables.items() if not isinstance(kind, NetworkType)]
    states = list(stem)
    steps: list[Transition] = []
    first_visit = {states[-1]: 0}
    last_taken: dict[Hashable, int] = {}
    min_length = 1

    def group_or_call(step: Transition) -> Hashable:
        return next(groups_of_steps(model, [step]), (step.action, *step.arguments.values()))

    def is_optional(step: Transition) -> bool:
        assert step.state is not None
        only_sends = all(step.state[name] == states[-1][name] for name in local_variables)
        return only_sends and not any(groups_of_steps(model, [step]))

    for number in range(1, MAX_STEPS + 1):
        enabled = non_stuttering_steps(model, states[-1])
        choices = [step for step in enabled if step.state is not None and is_inside(step.state)]
        if not choices:
            return
        step = min(
            choices, key=lambda step: (step.action in losses, is_optional(step), last_taken.get(group_or_call(step), 0))
        )
        assert step.state is not None
        last_taken[group_or_call(step)] = number
        states.append(step.state)
        steps.append(step)
        # The first visit gives the longest cycle, which serves the most groups.
        start = first_visit.setdefault(step.state, number)
        if number - start >= min_length:
            min_length = 2 * (number - start)
            yield CandidateLasso(list(states), len(stem) - 1 + start, steps[start:])
