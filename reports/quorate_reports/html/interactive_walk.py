"""Step-by-step exploration of a model in native Python: follow a path, and list the enabled and disabled steps.

A path is a tuple of indices: the first selects an initial state, and each later one a transition of the interpreter.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, TypeAlias

from quorate.data.errors import ParameterError, UsageError
from quorate.data.trace import Data, StepData, Trace
from quorate.execution.explanation.explain_step import why
from quorate.execution.explanation.property_read_set import variables_read
from quorate.execution.native_run import Execution
from quorate.execution.trace_building.participants import Participants
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.language.state import State, Transition, value_to_data
from quorate.language.transform.generated_steps import step_label, step_labels
from quorate_reports.text.steps import format_assignment
from quorate_reports.text.values import diff_states, format_short_call, format_step, printable

ChoicePath: TypeAlias = tuple[int, ...]
MAX_STEPS = 1000
MAX_CACHED_STATES = 4096
"""The number of states whose transitions are cached."""
MAX_BLOCKED_REASONS = 3
"""The number of disabled argument choices that are explained for each action."""


@dataclass(frozen=True)
class StepChoice:
    """An outgoing step of a state, with the extended `path` and its `changes`. `path` is None if a bound prunes the
    step (`cut`) or the step fails (`fault`). `is_idle` marks a step that leaves the state unchanged."""

    call: str
    path: ChoicePath | None
    changes: tuple[str, ...] = ()
    cut: str | None = None
    fault: str | None = None
    is_idle: bool = False


@dataclass(frozen=True)
class BlockedAction:
    """An action that is disabled for some arguments, with (call, reason) pairs for a few and a count of the rest."""

    action: str
    reasons: tuple[tuple[str, str], ...]
    omitted: int = 0


@dataclass(frozen=True)
class NextStepMenu:
    """The outgoing steps and the disabled actions of a state."""

    choices: tuple[StepChoice, ...]
    blocked: tuple[BlockedAction, ...]

    @property
    def is_end(self) -> bool:
        """True if no step leads to a successor state."""
        return all(choice.path is None for choice in self.choices)

    @property
    def disabled_count(self) -> int:
        """The total number of disabled argument choices."""
        return sum(len(action.reasons) + action.omitted for action in self.blocked)


class ModelExplorer:
    """A navigator that follows paths through one model instance and caches each state's transitions."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.initial_states = model._interpreter.initial_states()
        self._participants = Participants(model)
        read_sets = [variables_read(prop, model) for prop in model._meta.model_properties() if prop.kind != "reachable"]
        self._property_reads = tuple(dict.fromkeys(name for names in read_sets for name in names))
        # Keyed by raw values: states that differ only in version numbers compare equal but have different successors.
        self._cache: OrderedDict[tuple[Any, ...], tuple[Transition, ...]] = OrderedDict()

    def __init_arguments__(self) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """Return constructor arguments, so that a spawned process recomputes the states; see `quorate.host.pickler`."""
        return (self.model,), {}

    def transitions(self, state: State) -> tuple[Transition, ...]:
        key = state._values
        if key not in self._cache:
            self._cache[key] = tuple(self.model._interpreter.transitions(state))
            if len(self._cache) > MAX_CACHED_STATES:
                self._cache.popitem(last=False)
        return self._cache[key]

    def parse_path(self, text: str) -> ChoicePath:
        """Parse a path such as `0.3.1`. Raises UsageError if it is malformed or too long."""
        parts = text.split(".")
        if len(parts) > MAX_STEPS or not all(part.isascii() and part.isdigit() and len(part) <= 9 for part in parts):
            raise UsageError("invalid path", hint="write step indices separated by dots, such as 0.3.1")
        return tuple(map(int, parts))

    def follow_path(self, path: ChoicePath) -> Execution:
        """Return the execution along a path. Raises UsageError if the model has no such path."""
        if path[0] >= len(self.initial_states):
            raise UsageError(f"initial state {path[0]} is out of range 0..{len(self.initial_states) - 1}")
        run = Execution(self.initial_states[path[0]])
        for position, index in enumerate(path[1:], start=1):
            transitions = self.transitions(run.last_state)
            if index >= len(transitions):
                raise UsageError(f"step {position} of the path: index {index} must be less than {len(transitions)}")
            step = transitions[index]
            if step.state is None:
                raise UsageError(f"step {position} of the path cannot be taken: {step.action} is pruned or fails")
            run = run.extended(step)
        return run

    def next(self, path: ChoicePath, state: State) -> NextStepMenu:
        """Return the outgoing steps and disabled actions of `state`, the state at the end of `path`. Idle and pruned
        steps sort last."""
        # A transaction's step is disabled only because its client is elsewhere, or waits for a lock.
        names = [a.name for a in self.model._meta.actions if a.kind != "init" and a.name not in step_labels(self.model)]
        blocked = [self._explain_blocked(state, name) for name in names]
        choices = sorted(self._step_choices(path, state), key=lambda step: (step.cut is not None, step.is_idle))
        return NextStepMenu(tuple(choices), tuple(action for action in blocked if action.reasons))

    def _step_choices(self, path: ChoicePath, state: State) -> Iterator[StepChoice]:
        before = state.to_data()
        hidden = hidden_variables(self.model)
        for index, step in enumerate(self.transitions(state)):
            call = format_short_call(step_label(self.model, step.action), _arguments_to_data(step))
            if step.state is not None:
                call = format_step(self._participants.step_data(step)) if step.title else call
                visible = [diff for diff in diff_states(before, step.state.to_data()) if diff.variable not in hidden]
                assignments = tuple(format_assignment(change) for change in visible)
                yield StepChoice(call, (*path, index), assignments, is_idle=step.state._is_identical(state))
            elif step.cut:
                yield StepChoice(call, None, cut="" if step.span is None else printable(step.span.text()))
            else:
                message = "" if step.fault is None else step.fault.message
                yield StepChoice(call, None, fault=printable(message))

    def _explain_blocked(self, state: State, action: str) -> BlockedAction:
        try:
            attempts = why(self.model, state, action)
        except ParameterError as error:
            return BlockedAction(action, (("", printable(error.hint or error.message)),))
        reasons = [
            (format_short_call(attempt.action, dict(attempt.arguments)), printable(attempt.blocked.line()))
            for attempt in attempts
            if attempt.blocked is not None and not attempt.cut
        ]
        return BlockedAction(action, tuple(reasons[:MAX_BLOCKED_REASONS]), len(reasons[MAX_BLOCKED_REASONS:]))

    def find_path(self, trace: Trace) -> ChoicePath | None:
        """Return the path that visits the states of a trace, or None if the model cannot follow the trace."""
        start = trace.steps[0].state
        path = [index for index, state in enumerate(self.initial_states) if state.to_data() == start][:1]
        if not path:
            return None
        state = self.initial_states[path[0]]
        for step in trace.steps[1:]:
            taken = _match_transition(self.transitions(state), step)
            if taken is None:
                return None
            path.append(taken[0])
            state = taken[1]
        return tuple(path)

    def trace(self, run: Execution) -> Trace:
        """Convert an execution to a plain trace (kind "walk") that is neither a counterexample nor a witness."""
        return replace(self._participants.trace("walk", None, run), reads=self._property_reads)


def format_path(path: ChoicePath) -> str:
    return ".".join(map(str, path))


def _match_transition(transitions: Sequence[Transition], step: StepData) -> tuple[int, State] | None:
    for index, edge in enumerate(transitions):
        if edge.state is not None and edge.action == step.action and edge.state.to_data() == step.state:
            return index, edge.state
    return None


def _arguments_to_data(step: Transition) -> dict[str, Data]:
    return {name: value_to_data(value) for name, value in step.arguments.items()}
