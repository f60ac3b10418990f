"""Native evaluation of LTL properties and of weak and strong fairness on a lasso.

A lasso is given as `states` and the index `loop`: the last state equals `states[loop]`, and the steps between the two
repeat forever. If `loop` is the last index, the execution stutters there.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import pairwise

from quorate.execution.conditions import condition_holds
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.explanation.reason import Reason
from quorate.execution.fairness_groups import FairnessGroup, groups_of_steps
from quorate.execution.pick_orders import SetOrders
from quorate.execution.state_estimation import StepPattern, matching_steps
from quorate.language.fair_loss import messages_in_transit
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import LassoEvaluator, is_refuted_by_prefix
from quorate.language.state import State, Transition


def loop_states(states: Sequence[State], loop: int) -> Sequence[State]:
    """Return the states of a lasso's loop, without repeating its first state at the end."""
    return states[loop:-1] or states[loop:]


class LassoVerdict:
    """The value of a temporal property on a lasso, or on a finite prefix if `loop` is None."""

    def __init__(self, prop: Property, model: Model, states: Sequence[State], loop: int | None = None) -> None:
        loop = len(states) - 1 if loop is None else loop
        self.formula, self.loop = prop.of_runs, loop
        self.views = [model._interpreter.at(state) for state in (*states[:loop], *loop_states(states, loop))]
        values = {atom: [condition_holds(atom, view) for view in self.views] for atom in prop.conditions}
        self.valuation = LassoEvaluator(values, len(self.views), loop)

    @property
    def is_violated(self) -> bool:
        return not self.valuation.holds(self.formula)

    @property
    def is_bad_prefix(self) -> bool:
        """True if these states violate the property regardless of how the execution continues."""
        return is_refuted_by_prefix(self.formula, self.valuation.atom_values, self.valuation.size)

    def explain(self) -> Reason:
        """Explain the condition that violates the property, in the state where it does so."""
        condition, position = self.valuation.blame_atom(self.formula)
        reason = explain_property(Property("invariant", condition), self.views[position])
        values = self.valuation.atom_values[condition]
        if values[position]:
            # The condition is under a `not_`, so the violation is that it holds.
            negation = Reason(f"not_({condition.__name__})", reads=reason.places(), conditions=reason.conditions)
            return replace(negation, subject=reason.subject, positions=(position,))
        # Different cells may keep the condition false in different states of the loop.
        others = () if any(values[self.loop :]) else range(self.loop, len(self.views))
        return replace(reason, positions=(position, *others))


def _may_change_state(step: Transition, state: State) -> bool:
    """Return True if a step is not a stuttering step. A step pruned by a bound is assumed to change the state."""
    return step.cut or (step.state is not None and not step.state._is_identical(state))


def non_stuttering_steps(model: Model, state: State) -> Iterator[Transition]:
    """Yield the transitions that may change a state. Only these count as enabled for fairness."""
    return (step for step in model._interpreter.transitions(state) if _is_non_stuttering(model, state, step))


def _is_non_stuttering(model: Model, state: State, step: Transition) -> bool:
    outcome = model._interpreter.without_late_bound(step, state)
    # A postponed step may overflow a network whose capacity relies on `late=`.
    return outcome is not None and (_may_change_state(outcome, state) or (step.cut and outcome.fault is not None))


def steps_on_path(model: Model, states: Sequence[State], patterns: Iterable[StepPattern]) -> Iterator[Transition]:
    """Yield the non-stuttering transitions that connect consecutive `states` and match the corresponding pattern."""
    for (old, new), pattern in zip(pairwise(states), patterns, strict=False):
        steps = matching_steps(model, old, pattern)
        yield from (step for step in steps if step.state == new and _may_change_state(step, old))


def find_starved_action(model: Model, states: Sequence[State], loop: int, taken: Iterable[Transition]) -> str | None:
    """Return the first action whose declared fairness a lasso violates, or None if the lasso is fair under some order
    of the sets that its steps pick from. `taken` holds every transition that the loop may have taken."""
    taken = list(taken)
    executed = set(groups_of_steps(model, taken))
    cycle = loop_states(states, loop)
    enabled = {state: set(groups_of_steps(model, non_stuttering_steps(model, state))) for state in cycle}
    starved = [
        group
        for group in set().union(*enabled.values()) - executed
        if all(group in enabled[state] for state in _excusing_if_disabled(group, cycle))
    ]
    if not starved or _can_be_unlucky(model, states[loop:], taken, starved):
        return None
    return min(group.constraint.name for group in starved)


def _can_be_unlucky(model: Model, path: Sequence[State], taken: list[Transition], groups: list[FairnessGroup]) -> bool:
    """Return True if one order of the sets gives the steps around a loop, and disables each group often enough."""
    if not any(map(model._interpreter.may_pick, model._meta.actions)):
        return False
    orders = SetOrders.of(model)
    for old, new in pairwise(path):
        orders = orders.with_step(old, [step for step in taken if step.state == new].__contains__)
    cycle = loop_states(path, 0)
    for group in sorted(groups, key=repr):
        is_member = partial(_is_step_of, model, group)
        always_disabled = orders
        for state in cycle:
            always_disabled = always_disabled.without_step([state], is_member)
        orders = orders.without_step(_excusing_if_disabled(group, cycle), is_member) or always_disabled
    return bool(orders)


def _is_step_of(model: Model, group: FairnessGroup, state: State, step: Transition) -> bool:
    return group in groups_of_steps(model, [step]) and _is_non_stuttering(model, state, step)


def _excusing_if_disabled(group: FairnessGroup, cycle: Sequence[State]) -> Sequence[State]:
    """Return the states of a cycle in one of which a group must be disabled, so that the cycle owes it nothing."""
    if group.constraint.is_weak_under_loss:
        return [state for state in cycle if group.values[0] in messages_in_transit(state)]
    return cycle if group.constraint.strength == "weak" else ()
