"""Transition tours: shortest paths through a model's state graph that cover action pairs, outcomes and guards."""

import enum
import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice
from typing import Any

from quorate.execution.expressions.expression_values import show_value
from quorate.execution.ignore_guards import replace_require
from quorate.language.actions import Action, StepDisabled
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import MapValue

MAX_EXPLORED_STATES = 5_000
"""The number of states, in breadth-first order, that are searched for tours."""
CoverageGoal = tuple[Any, ...]


@dataclass(frozen=True)
class Tour:
    """The steps of one generated test. The last step may be forbidden, and then has no successor state."""

    name: str
    steps: tuple[Transition, ...]

    @property
    def is_allowed(self) -> bool:
        return self.steps[-1].state is not None


@dataclass(frozen=True)
class TourEnding:
    """A candidate last step of a generated test, and the coverage goal that it meets. Each goal needs one test."""

    step: Transition
    goal: CoverageGoal


class TourGenerator:
    """A generator of tours over the states that a model reaches with a subset of its actions."""

    def __init__(self, model: Model, action_names: list[str]) -> None:
        self._model = model
        self._actions = [action for action in model._meta.actions if action.name in action_names]
        self._parents: dict[State, tuple[State, Transition] | None] = dict.fromkeys(model._interpreter.initial_states())
        self._ending_cache: dict[State, list[TourEnding]] = {}
        self._covered: set[CoverageGoal] = set()

    def tours(self) -> Iterator[Tour]:
        """Yield one shortest, uniquely named tour per coverage goal, in a deterministic order.

        The goals are pairs of consecutive actions, kinds of outcome, actions forbidden after another, and single
        blocking `require`s.
        """
        names = Counter[str]()
        for tour in self._search_tours():
            names[tour.name] += 1
            occurrence = names[tour.name]
            yield tour if occurrence == 1 else Tour(f"{tour.name} ({occurrence})", tour.steps)

    def _search_tours(self) -> Iterator[Tour]:
        queue = list(self._parents)
        for state in list(queue):
            yield from self._tours_through(state, None)
        # Breadth-first search: the queue grows during iteration.
        for state in islice(queue, MAX_EXPLORED_STATES):
            for ending in self._candidate_last_steps(state):
                step = ending.step
                if step.state is None:
                    continue
                if step.state not in self._parents:
                    self._parents[step.state] = state, step
                    queue.append(step.state)
                yield from self._tours_through(state, step)

    def _tours_through(self, state: State, step: Transition | None) -> Iterator[Tour]:
        """Yield the tours that take `step` from `state` and then one more step, if they cover a new goal."""
        for last in self._candidate_last_steps(state if step is None or step.state is None else step.state):
            is_forbidden = last.step.state is None
            goals = {("" if step is None else step.action, last.step.action, is_forbidden), last.goal}
            if not goals <= self._covered:
                self._covered |= goals
                context = "at the start" if step is None else f"after {format_step(step)}"
                name = f"{format_step(last.step)} {'forbidden ' if is_forbidden else ''}{context}"
                yield Tour(name, (*self._shortest_path_to(state), *([] if step is None else [step]), last.step))

    def _candidate_last_steps(self, state: State) -> list[TourEnding]:
        """Return a state's enabled steps, then one forbidden step for each `require` that blocks an action."""
        if state not in self._ending_cache:
            allowed, forbidden = [], dict[CoverageGoal, TourEnding]()
            for action in self._actions:
                for arguments, before in self._model._interpreter.choices(action, state):
                    step = self._model._interpreter.run_action(action, arguments, before)
                    if step is None:
                        goal = action.name, "by", _sole_blocking_line(self._model, action, arguments, before)
                        forbidden.setdefault(goal, TourEnding(Transition(action.name, arguments, None), goal))
                    elif step.state is not None:
                        allowed.append(TourEnding(step, (action.name, "with", _classify_outcome(state, step.state))))
            # Steps that a single condition blocks make better tests, so they come first.
            self._ending_cache[state] = [*allowed, *sorted(forbidden.values(), key=lambda end: end.goal[2] is None)]
        return self._ending_cache[state]

    def _shortest_path_to(self, state: State) -> list[Transition]:
        path, parent = [], self._parents[state]
        while parent is not None:
            path.append(parent[1])
            parent = self._parents[parent[0]]
        return path[::-1]


def format_step(step: Transition) -> str:
    """Format a step as a call, such as `charge(w2)`."""
    return f"{step.action}({', '.join(map(show_value, step.arguments.values()))})"


def _classify_outcome(before: State, after: State) -> frozenset[tuple[str, str]]:
    """Return (variable, new value) for each change. Values other than enums, Booleans and None become type names."""
    return frozenset((name, change) for name in after for change in _describe_changes(before[name], after[name]))


def _describe_changes(old: Any, new: Any) -> Iterator[str]:
    if isinstance(new, MapValue):
        for old_item, new_item in zip(old._items, new._items, strict=True):
            yield from _describe_changes(old_item, new_item)
    elif old != new:
        yield str(new) if new is None or isinstance(new, bool | enum.Enum) else type(new).__name__


def _sole_blocking_line(model: Model, action: Action, arguments: dict[str, Any], before: State) -> int | None:
    """Return the line of the `require` that alone blocks a state-changing step, or None if there is no such line."""
    lines: list[int] = []

    def record_require(condition: object, *_: object) -> None:
        if not condition:
            lines.append(sys._getframe(1).f_lineno)

    body = replace_require(action.body, record_require)
    working = model._interpreter.begin_step(before, arguments)
    try:
        model._interpreter.call(action, working, arguments, body)
    except StepDisabled, Exception:  # noqa: BLE001 - something else also blocks the step
        return None
    return lines[0] if len(lines) == 1 and model._interpreter.make_state(working._working) != before else None
