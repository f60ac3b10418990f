"""The state graph of a model, computed on demand in plain Python."""

import functools
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator
from dataclasses import dataclass, field
from itertools import filterfalse
from typing import Any, NamedTuple

from quorate.analyses.check.recheck.budget import MeteredInterpreter, RecheckBudget
from quorate.data.errors import LoadError
from quorate.data.trace import Fault
from quorate.execution.conditions import ConditionError, condition_holds
from quorate.execution.fairness_groups import per_values
from quorate.execution.plain_python import in_plain_python
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.transform.generated_steps import step_label


class FairSteps(NamedTuple):
    """The steps of the fairness constraint `name` that have these `values` for its `per` arguments."""

    name: str
    is_strong: bool
    values: Hashable
    message: Hashable = None
    """The message of a handler that is weakly fair under loss. Only a state that has it can excuse the handler."""


@dataclass
class Successors:
    """The steps from one state: each target with the fairness that it satisfies, and the fairness that is `enabled`."""

    steps: list[tuple[State, frozenset[FairSteps]]] = field(default_factory=list)
    enabled: set[FairSteps] = field(default_factory=set)
    by_action: list[tuple[str, State]] = field(default_factory=list)
    pruned: set[str | None] = field(default_factory=set)
    """The label of each unfair action that a bound prunes, and None for any other pruned step. Not for `late=`."""
    postponed: list[frozenset[FairSteps]] = field(default_factory=list)
    """For each step that `late=` prunes, the fairness that it enables."""
    available: set[FairSteps] = field(default_factory=set)
    """The fairness that is enabled by a step that `late=` does not postpone."""
    dropped: list[State] = field(default_factory=list)
    """The targets of the steps that a constraint prunes."""
    failure: Fault | None = None


class NoInitialStates(BaseException):
    """The end of a recheck at an `@init` method that fails in plain Python. A trace cannot show that."""


class LazyStateSpace:
    """The states of a model in plain Python.

    Methods raise OutOfWork and NoInitialStates, and ConditionError if a condition has no value.
    """

    def __init__(self, model: Model, budget: RecheckBudget, *, with_fairness: bool) -> None:
        self.model = in_plain_python(model, functools.partial(MeteredInterpreter, budget=budget))
        self.budget = budget
        self.interpreter = self.model._interpreter
        self._fairness = model._meta.fairness if with_fairness else ()
        self._constraints = model._meta.constraints()
        self._actions = {action.name: action for action in model._meta.actions}
        self._successors: dict[State, Successors] = {}

    @functools.cached_property
    def initial(self) -> list[State]:
        try:
            return list(filter(self._is_within_constraints, self.interpreter.iter_initial_states()))
        except ConditionError:
            raise
        except LoadError:
            raise NoInitialStates from None

    def dropped_initial_states(self) -> Iterator[State]:
        if self._constraints:
            yield from filterfalse(self._is_within_constraints, self.interpreter.iter_initial_states())

    def holds(self, condition: Callable[..., Any], *states: State) -> bool:
        return condition_holds(condition, *map(self.interpreter.at, states))

    def reachable(self) -> Iterator[State]:
        """Yield each reachable state, breadth first."""
        queue = list(self.initial)
        seen = set(queue)
        for state in queue:
            yield state
            for target in self.targets(state):
                if target not in seen:
                    seen.add(target)
                    queue.append(target)

    def states_reaching(self, goals: Iterable[State]) -> set[State]:
        sources = defaultdict(list)
        for state in self.reachable():
            for target in self.targets(state):
                sources[target].append(state)
        reaching: set[State] = set()
        pending = list(goals)
        while pending:
            state = pending.pop()
            reaching.add(state)
            pending += sources.pop(state, ())
        return reaching

    def targets(self, state: State) -> list[State]:
        return [target for target, _ in self.successors(state).steps]

    def has_step(self, old: State, new: State, action: str | None) -> bool:
        return any(step.state == new for step in self.interpreter.transitions(old, only=action))

    def successors(self, state: State) -> Successors:
        if state not in self._successors:
            self._successors[state] = self._expand(state)
        return self._successors[state]

    def _expand(self, state: State) -> Successors:
        result = Successors()
        for step in self.interpreter.transitions(state):
            self.budget.spend(len(state))
            if step.fault is not None:
                result.failure = result.failure or step.fault
                continue
            # As in TLA+, a step that changes nothing is neither enabled nor taken. A pruned step is enabled.
            outcome = self.interpreter.without_late_bound(step, state) if self._fairness else step
            stutters = outcome is None or (outcome.state is not None and outcome.state._is_identical(state))
            fairness = frozenset(() if stutters else self._fairness_of(step))
            result.enabled |= fairness
            if self.interpreter.is_postponed(step):
                result.postponed.append(fairness)
                continue
            result.available |= fairness
            if step.state is not None and self._is_within_constraints(step.state):
                result.steps.append((step.state, fairness))
                result.by_action.append((step.action, step.state))
            else:
                result.pruned.add(step_label(self.model, step.action) if step.cut and not fairness else None)
                if step.state is not None:
                    result.dropped.append(step.state)
        return result

    def _fairness_of(self, step: Transition) -> Iterator[FairSteps]:
        for spec in self._fairness:
            if step.action not in spec.actions:
                continue
            arguments = [step.arguments[name] for name in self._actions[step.action].arg_names if spec.where]
            if spec.where is None or condition_holds(spec.where, self.model, *arguments):
                values = per_values(self.model, spec, self._actions[step.action], step.arguments)
                message = values[0] if spec.is_weak_under_loss else None
                yield FairSteps(spec.name, spec.strength == "strong", values, message)

    def _is_within_constraints(self, state: State) -> bool:
        return all(self.holds(constraint, state) for constraint in self._constraints)
