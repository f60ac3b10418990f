"""Native evaluation of LTL properties and of weak and strong fairness on a lasso.

A lasso is given as `states` and the index `loop`: the last state equals `states[loop]`, and the steps between the two
repeat forever. If `loop` is the last index, the execution stutters there.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import pairwise

from quorate.execution.conditions import condition_holds
from quorate.execution.explanation.explain_property import explain_property
from quorate.execution.explanation.reason import Reason
from quorate.execution.fairness_groups import groups_of_steps
from quorate.execution.state_estimation import StepPattern, matching_steps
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
    for step in model._interpreter.transitions(state):
        outcome = model._interpreter.without_late_bound(step, state)
        # A postponed step may overflow a network whose capacity relies on `late=`.
        if outcome is not None and (_may_change_state(outcome, state) or (step.cut and outcome.fault is not None)):
            yield step


def steps_on_path(model: Model, states: Sequence[State], patterns: Iterable[StepPattern]) -> Iterator[Transition]:
    """Yield the non-stuttering transitions that connect consecutive `states` and match the corresponding pattern."""
    for (old, new), pattern in zip(pairwise(states), patterns, strict=False):
        steps = matching_steps(model, old, pattern)
        yield from (step for step in steps if step.state == new and _may_change_state(step, old))


def find_starved_action(model: Model, states: Sequence[State], loop: int, taken: Iterable[Transition]) -> str | None:
    """Return the first action whose declared fairness a lasso violates, or None if the lasso is fair. `taken` holds
    every transition that the loop may have taken."""
    executed = set(groups_of_steps(model, taken))
    enabled = [set(groups_of_steps(model, non_stuttering_steps(model, state))) for state in loop_states(states, loop)]
    starved = (
        group.constraint.name
        for group in set().union(*enabled) - executed
        if group.constraint.strength == "strong" or all(group in groups for groups in enabled)
    )
    return min(starved, default=None)
