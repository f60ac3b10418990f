"""The state graph of a model, computed on demand by the interpreter."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from quorate.analyses.check.recheck.budget import MeteredInterpreter, RecheckBudget
from quorate.execution.conditions import condition_holds
from quorate.language.model import Model
from quorate.language.state import State, Transition


class FairSteps(NamedTuple):
    """The steps of the fairness constraint `name` that have these `values` for its `per` arguments."""

    name: str
    is_strong: bool
    values: Hashable


@dataclass
class Successors:
    """The steps from one state: each target with the fairness that it satisfies, and the fairness that is `enabled`."""

    steps: list[tuple[State, frozenset[FairSteps]]] = field(default_factory=list)
    enabled: set[FairSteps] = field(default_factory=set)
    is_pruned: bool = False
    failure: str | None = None


class LazyStateSpace:
    """The states of a model. Methods raise OutOfWork, and ConditionError if a condition has no value."""

    def __init__(self, model: Model, budget: RecheckBudget, *, with_fairness: bool) -> None:
        self.model = model
        self.budget = budget
        self.interpreter = MeteredInterpreter(model._interpreter, budget)
        self._fairness = model._meta.fairness if with_fairness else ()
        self._constraints = model._meta.constraints()
        self._actions = {action.name: action for action in model._meta.actions}
        self._successors: dict[State, Successors] = {}
        self.initial = list(filter(self._is_within_constraints, self.interpreter.iter_initial_states()))

    def holds(self, condition: Callable[..., Any], *states: State) -> bool:
        return condition_holds(condition, *map(self.interpreter.at, states))

    def reachable(self) -> Iterator[State]:
        """Yield each reachable state, in breadth-first order."""
        queue = list(self.initial)
        seen = set(queue)
        for state in queue:
            yield state
            for target, _ in self.successors(state).steps:
                if target not in seen:
                    seen.add(target)
                    queue.append(target)

    def successors(self, state: State) -> Successors:
        if state not in self._successors:
            self._successors[state] = self._expand(state)
        return self._successors[state]

    def _expand(self, state: State) -> Successors:
        result = Successors()
        for step in self.interpreter.transitions(state):
            self.budget.spend(len(state))
            if step.fault is not None:
                result.failure = f"{step.action} fails ({step.fault.message})"
                continue
            # As in TLA+, a step that changes nothing is neither enabled nor taken. A pruned step is enabled.
            stutters = step.state is not None and step.state._is_identical(state)
            fairness = frozenset(() if stutters else self._fairness_of(step))
            result.enabled |= fairness
            if step.state is not None and self._is_within_constraints(step.state):
                result.steps.append((step.state, fairness))
            else:
                result.is_pruned = True
        return result

    def _fairness_of(self, step: Transition) -> Iterator[FairSteps]:
        for spec in self._fairness:
            if step.action not in spec.actions:
                continue
            arguments = [step.arguments[name] for name in self._actions[step.action].arg_names if spec.where]
            if spec.where is None or condition_holds(spec.where, self.model, *arguments):
                yield FairSteps(spec.name, spec.strength == "strong", tuple(step.arguments[name] for name in spec.per))

    def _is_within_constraints(self, state: State) -> bool:
        return all(self.holds(constraint, state) for constraint in self._constraints)
