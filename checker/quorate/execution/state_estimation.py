"""Which states of a model are still possible, when only part of what happened is known.

A program's log and a saved counterexample are both followed by these functions.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import UsageError
from quorate.language.model import Model
from quorate.language.state import State, Transition

MOST_STATES = 10_000
"""The most states that a model may be in at once."""


def anything(_: Any) -> bool:
    """Nothing is known."""
    return True


@dataclass(frozen=True)
class StepPattern:
    """What is known of a step: its `action`, or None if it may be any; tests of its arguments and of its new state."""

    action: str | None = None
    arguments: Callable[[Mapping[str, Any]], bool] = anything
    state: Callable[[State], bool] = anything


def steps_like(model: Model, state: State, known: StepPattern) -> Iterator[Transition]:
    """The steps from a state that fit what is known, in order."""
    for step in _tried(model, state, known):
        if step.state is not None and known.state(step.state):
            yield step


def step_between(model: Model, old: State, new: State, action: str | None = None) -> Transition | None:
    """The first step from one state to another, by an action if it is named; None if there is none."""
    return next(steps_like(model, old, StepPattern(action, state=new.__eq__)), None)


def _tried(model: Model, state: State, known: StepPattern) -> Iterator[Transition]:
    actions = [action for action in model.actions if action.name == known.action and action.kind != "init"]
    if not actions:
        # any action, or the loss of a message
        yield from (step for step in model.transitions(state, only=known.action) if known.arguments(step.arguments))
    for action in actions:
        for arguments, before in model.choices(action, state):
            # others are not even tried: a model may have thousands of them
            taken = model._run(action, arguments, before) if known.arguments(arguments) else None
            if taken is not None:
                yield taken


class Limit:
    """How many states may be possible at once. `hint` says how to know more of them."""

    def __init__(self, hint: str, interrupted: Callable[[], bool] = lambda: False) -> None:
        self.hint, self.interrupted = hint, interrupted

    def check(self, count: int) -> None:
        """Raises UsageError for more than `MOST_STATES` states, KeyboardInterrupt once `interrupted`."""
        if self.interrupted():
            raise KeyboardInterrupt
        if count > MOST_STATES:
            raise UsageError(f"the model may be in more than {MOST_STATES:,} states", hint=self.hint)


class Follower:
    """Follows what is known, and keeps all states that it leaves possible. Raises what its `Limit` does."""

    def __init__(self, model: Model, limit: Limit) -> None:
        self.model, self.limit = model, limit

    def after(self, states: Iterable[State], known: StepPattern) -> dict[State, None]:
        """The states that one step leads to."""
        found = (step.state for state in states for step in steps_like(self.model, state, known))
        possible = {state: None for state in found if state is not None}
        self.limit.check(len(possible))
        return possible
