"""Native evaluation of LTL properties and of weak and strong fairness on a lasso (a prefix and a loop)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from quorate.execution.explain_property import Reason, explain_property
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import LassoValuation, is_refuted
from quorate.language.state import State, Transition


class LassoVerdict:
    """The value of a temporal property on the execution that follows `prefix` and then repeats `loop` forever. `loop`
    does not repeat its first state at the end."""

    def __init__(self, prop: Property, model: Model, prefix: Sequence[State], loop: Sequence[State]) -> None:
        self.formula, self.views = prop.of_runs, [model.at(state) for state in (*prefix, *loop)]
        values = {atom: [bool(atom(view)) for view in self.views] for atom in prop.conditions}
        self.valuation = LassoValuation(values, len(self.views), len(prefix))

    @property
    def is_violated(self) -> bool:
        return not self.valuation.holds(self.formula)

    @property
    def is_bad_prefix(self) -> bool:
        """True if these states violate the property regardless of how the execution continues."""
        return is_refuted(self.formula, self.valuation.atom_values, self.valuation.size)

    def explain(self) -> Reason:
        """Explain the condition that violates the property, in the state where it does so."""
        condition, position = self.valuation.blame(self.formula)
        reason = explain_property(Property("invariant", condition), self.views[position])
        reason = reason or Reason(condition.__name__)
        if self.valuation.atom_values[condition][position]:
            # The condition is under a `not_`, so the violation is that it holds.
            return Reason(f"not_({condition.__name__})", reads=reason.places())
        return reason


def may_change_state(step: Transition, state: State) -> bool:
    """Return True if a step is not a stuttering step. A step pruned by a bound is assumed to change the state."""
    return step.cut or (step.state is not None and not step.state._is_identical(state))


def find_starved_action(
    model: Model, states: Sequence[State], taken: Sequence[Sequence[tuple[str, Mapping[str, Any]]]]
) -> str | None:
    """Return the first action whose declared fairness a loop violates, or None if the loop is fair.

    For each state of the loop, `taken` lists the (action, arguments) pairs that could be the step taken from it.
    """
    group_of = _FairnessClassifier(model)
    executed = {group for steps in taken for action, arguments in steps if (group := group_of(action, arguments))}
    enabled = [
        {
            group
            for step in model.transitions(state)
            if may_change_state(step, state) and (group := group_of(step.action, step.arguments))
        }
        for state in states
    ]
    for pending in sorted(set().union(*enabled) - executed, key=str):
        if pending.strength == "strong" or all(pending in groups for groups in enabled):
            return pending.name
    return None


class _FairnessKey(NamedTuple):
    """One fairness constraint: a group of actions, with the values of the arguments that it is declared per."""

    name: str
    strength: str
    values: tuple[Any, ...]


class _FairnessClassifier:
    """A callable that maps a step to its fairness group, or to None if no fairness applies to the step."""

    def __init__(self, model: Model) -> None:
        self.model, self.actions = model, {action.name: action for action in model.actions if action.kind != "init"}

    def __call__(self, name: str, arguments: Mapping[str, Any]) -> _FairnessKey | None:
        action = self.actions.get(name)
        if action is None or action.fair is None or not action.is_fair(self.model, arguments):
            return None
        values = tuple(arguments[parameter] for parameter in action.fair_per)
        return _FairnessKey(action.fair_as or name, action.fair, values)
