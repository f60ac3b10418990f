"""Runs that never end, given as the states of a lasso: what native Python says of their properties and fairness."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from quorate.execution.explain_property import Reason, explain_property
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import TruthAlongRun, is_refuted
from quorate.language.state import State, Transition


class LassoTruth:
    """The truth of a temporal property, in native Python, of the run through `prefix` that then repeats `loop`, each
    state of which stands there once."""

    def __init__(self, prop: Property, model: Model, prefix: Sequence[State], loop: Sequence[State]) -> None:
        self.formula, self.views = prop.of_runs, [model.at(state) for state in (*prefix, *loop)]
        true = {one: [bool(one(view)) for view in self.views] for one in prop.conditions}
        self.along = TruthAlongRun(true, len(self.views), len(prefix))

    @property
    def is_false(self) -> bool:
        """True if the property is false of the run."""
        return not self.along.holds(self.formula)

    @property
    def is_refuted(self) -> bool:
        """True if the property is false after these states, however the run goes on."""
        return is_refuted(self.formula, self.along.true, self.along.size)

    def why(self) -> Reason:
        """The condition that makes it false, in the state where it does."""
        condition, position = self.along.decides(self.formula)
        reason = explain_property(Property("invariant", condition), self.views[position])
        reason = reason or Reason(condition.__name__)
        if self.along.true[condition][position]:
            # it stands below a `not_`, and is true where it must not be
            return Reason(f"not_({condition.__name__})", reads=reason.places())
        return reason


def may_change(step: Transition, state: State) -> bool:
    """True if a step from a state changes something; one that a bound cuts may lead to another state."""
    return step.cut or (step.state is not None and not step.state._is_same(state))


def unfair_to(
    model: Model, states: Sequence[State], taken: Sequence[Sequence[tuple[str, Mapping[str, Any]]]]
) -> str | None:
    """The first action that a loop treats unfairly, by the fairness that the model declares, or None.

    `taken` has for each of the loop's states the steps, an action and its arguments, that may be the one taken there.
    """
    group = _OwedSteps(model)
    done = {found for steps in taken for action, arguments in steps if (found := group(action, arguments))}
    offered = [
        {
            found
            for step in model.transitions(state)
            if may_change(step, state) and (found := group(step.action, step.arguments))
        }
        for state in states
    ]
    for one in sorted(set().union(*offered) - done, key=str):
        if one.strength == "strong" or all(one in found for found in offered):
            return one.name
    return None


class _Owed(NamedTuple):
    """What must not be put off for ever: some actions, with the values of the arguments that are told apart."""

    name: str
    strength: str
    values: tuple[Any, ...]


class _OwedSteps:
    """Tells the group of a step."""

    def __init__(self, model: Model) -> None:
        self.model, self.actions = model, {action.name: action for action in model.actions if action.kind != "init"}

    def __call__(self, name: str, arguments: Mapping[str, Any]) -> _Owed | None:
        action = self.actions.get(name)
        if action is None or action.fair is None or not action.is_fair(self.model, arguments):
            return None
        values = tuple(arguments[one] for one in action.fair_per)
        return _Owed(action.fair_as or name, action.fair, values)
