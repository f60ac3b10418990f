"""A step of a trace, as one version of the model would take it."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from quorate.data.trace import RECIPIENT_FIELDS, Data, StatePath
from quorate.execution.explanation.explain_step import Attempt, attempt_step
from quorate.execution.expressions.expression_values import show_value
from quorate.execution.step_replay import StepReplay
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.state import State, Transition, value_to_data
from quorate.language.transform.generated_steps import step_label


@dataclass(frozen=True)
class VersionedStep:
    """The action `name` with its `arguments`, from the state `before` of `model`. It need not exist or be enabled."""

    model: Model
    before: State
    name: str
    arguments: Mapping[str, Data]

    @cached_property
    def action(self) -> Action | None:
        """None if the model has no such method, as for the loss step of a network."""
        return next((action for action in self.model._meta.actions if action.name == self.name), None)

    @cached_property
    def transitions(self) -> list[Transition]:
        """The results of the step, including a pruned or failing one."""
        interpreter = self.model._interpreter
        if self.action is None:
            losses = interpreter.transitions(self.before, only=self.name)
            return [step for step in losses if self._matches(step.arguments)]
        return list(filter(None, (interpreter.run_action(self.action, *choice) for choice in self._choices)))

    @property
    def successor(self) -> Transition | None:
        return next((step for step in self.transitions if step.state is not None), None)

    def with_similar_message(self) -> VersionedStep:
        """Return the step that receives the most similar message, in case an edit has changed a field's value."""
        if self.action is None or self.action.message is None or self._choices:
            return self
        name, wanted = next(iter(self.arguments.items()))
        choices = self.model._interpreter.choices(self.action, self.before)
        messages = [value_to_data(next(iter(arguments.values()))) for arguments, _ in choices]
        nearest = max(messages, key=lambda message: _equal_fields(message, wanted), default=wanted)
        return replace(self, arguments={**self.arguments, name: nearest})

    def attempt(self) -> Attempt | None:
        """Explain the step's result, or return None if the model has no such step."""
        return attempt_step(self.model, self.action, *self._choices[0]) if self.action and self._choices else None

    def cells(self) -> list[StatePath]:
        """Return the cells that the step's code accesses."""
        replay = StepReplay(self.model, self.action, *self._choices[0]) if self.action and self._choices else None
        return [cell.path for cell in replay.cells(replay.accesses)] if replay else []

    def run(self) -> None:
        """Run the step's code again, for a tracer."""
        if self.action and self._choices:
            self.model._interpreter.run_action(self.action, *self._choices[0])

    def describe(self) -> str:
        """Name a step that has a result. A received message is too long for a sentence, so name its recipient."""
        label = step_label(self.model, self.name)
        arguments = dict(self.transitions[0].arguments)
        if self.action is None or self.action.message is not None:
            message = arguments.pop(next(iter(arguments)))
            recipients = [getattr(message, name) for name in RECIPIENT_FIELDS if hasattr(message, name)]
            if not arguments:
                return f"{label} at {show_value(recipients[0])}" if recipients else label
        if len(arguments) == 1:
            return f"{label}({show_value(*arguments.values())})"
        return f"{label}({', '.join(f'{name}={show_value(value)}' for name, value in arguments.items())})"

    @cached_property
    def _choices(self) -> list[tuple[dict[str, Any], State]]:
        assert self.action is not None
        choices = self.model._interpreter.choices(self.action, self.before)
        return [choice for choice in choices if self._matches(choice[0])]

    def _matches(self, arguments: Mapping[str, Any]) -> bool:
        data = arguments_to_data(arguments)
        # An edit may add an argument, or rename some, which are then paired in order.
        own = [value for name, value in data.items() if name not in self.arguments]
        other = [value for name, value in self.arguments.items() if name not in data]
        pairs = [(data[name], self.arguments[name]) for name in data.keys() & self.arguments.keys()]
        return all(first == second for first, second in (*pairs, *zip(own, other, strict=False)))


def _equal_fields(first: Any, second: Any) -> int:
    return sum(value == second["value"].get(name) for name, value in first["value"].items())


def arguments_to_data(arguments: Mapping[str, Any]) -> dict[str, Data]:
    return {name: value_to_data(value) for name, value in arguments.items()}
