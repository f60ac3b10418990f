"""Matching of partially known steps against a model's transitions, for conformance checking and for replay."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.language.model import Model
from quorate.language.state import State, Transition


def match_any(_: Any) -> bool:
    return True


@dataclass(frozen=True)
class StepPattern:
    """A partial description of a step: its `action` (None for any) and predicates on its arguments and successor."""

    action: str | None = None
    arguments: Callable[[Mapping[str, Any]], bool] = match_any
    state: Callable[[State], bool] = match_any


def matching_steps(model: Model, state: State, pattern: StepPattern) -> Iterator[Transition]:
    """Yield the transitions from a state that match a pattern, in order."""
    for step in candidate_steps(model, state, pattern):
        if step.state is not None and pattern.state(step.state):
            yield step


def find_step_between(model: Model, old: State, new: State, action: str | None = None) -> Transition | None:
    """Return the first transition from `old` to `new`, restricted to `action` if given, or None if there is none."""
    return next(matching_steps(model, old, StepPattern(action, state=new.__eq__)), None)


def candidate_steps(model: Model, state: State, pattern: StepPattern) -> Iterator[Transition]:
    """Yield the transitions whose action and arguments match a pattern, including pruned and failing ones."""
    actions = [action for action in model._meta.actions if action.name == pattern.action and action.kind != "init"]
    if not actions:
        # The pattern allows any action, or it names a message loss.
        yield from (
            step
            for step in model._interpreter.transitions(state, only=pattern.action)
            if pattern.arguments(step.arguments)
        )
    for action in actions:
        for arguments, before in model._interpreter.choices(action, state):
            # Filter before executing, because an action may have thousands of argument choices.
            transition = (
                model._interpreter.run_action(action, arguments, before) if pattern.arguments(arguments) else None
            )
            if transition is not None:
                yield transition
