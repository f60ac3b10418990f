"""Step-by-step exploration of a model in native Python: follow a path, and list the enabled and disabled steps.

A path is a tuple of names, such as `("start", "look(c1)")`: one for the initial state, and one for each step.
"""

import json
import re
from collections import OrderedDict
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from quorate.data.errors import ParameterError, UsageError
from quorate.data.trace import Data, Trace
from quorate.execution.explanation.explain_step import why
from quorate.execution.explanation.property_read_set import variables_read
from quorate.execution.native_run import Execution
from quorate.execution.trace_building.participants import Participants
from quorate.host.digest import digest
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.language.state import State, Transition, value_to_data
from quorate.language.transform.generated_steps import step_label, step_labels, transaction_of
from quorate_reports.text.steps import format_assignment
from quorate_reports.text.values import diff_states, format_short_call, format_step, printable

type ChoicePath = tuple[str, ...]
type NamedSteps = tuple[tuple[str, Transition], ...]
MAX_STEPS = 1000
PLAIN_CALL = re.compile(r"[\w(),=]{1,48}")
"""A call that is short and simple enough to name a step in a URL."""
STALE_PATH_HINT = "the URL may belong to another version of the model, or to other parameters"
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
        self.starts = _with_names(model, [Transition("start", {}, state) for state in self.initial_states])
        self._participants = Participants(model)
        self._hidden = hidden_variables(model)
        read_sets = [variables_read(prop, model) for prop in model._meta.model_properties() if prop.kind != "reachable"]
        self._property_reads = tuple(dict.fromkeys(name for names in read_sets for name in names))
        # Keyed by raw values: states that differ only in version numbers compare equal but have different successors.
        self._cache: OrderedDict[tuple[Any, ...], NamedSteps] = OrderedDict()

    def __init_arguments__(self) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """Return constructor arguments, so that a spawned process recomputes the states; see `quorate.host.pickler`."""
        return (self.model,), {}

    def transitions(self, state: State) -> NamedSteps:
        key = state._values
        if key not in self._cache:
            self._cache[key] = _with_names(self.model, list(self.model._interpreter.transitions(state)))
            if len(self._cache) > MAX_CACHED_STATES:
                self._cache.popitem(last=False)
        return self._cache[key]

    def parse_path(self, text: str) -> ChoicePath:
        """Parse a path such as `start.look(c1)`. Raises UsageError if it is too long, or has a wrong position.

        The URLs of Quorate 1.6 and earlier list positions, such as `0.3.1`. These are converted to names.
        """
        parts = text.split(".")
        if len(parts) > MAX_STEPS:
            raise UsageError(f"the path has more than {MAX_STEPS:,} steps")
        if not is_positional(text):
            return tuple(parts)
        path, steps = [], self.starts
        for number, position in enumerate(map(int, parts)):
            if position >= len(steps) or (state := steps[position][1].state) is None:
                raise UsageError(f"step {number} of the path cannot be taken: the model has no step at {position}")
            path.append(steps[position][0])
            steps = self.transitions(state)
        return tuple(path)

    def follow_path(self, path: ChoicePath) -> Execution:
        """Return the execution along a path. Raises UsageError if the model has no such path."""
        start = dict(self.starts).get(path[0])
        if start is None or start.state is None:
            raise UsageError(f"the model has no initial state {path[0]}", hint=STALE_PATH_HINT)
        run = Execution(start.state)
        for number, name in enumerate(path[1:], start=1):
            step = dict(self.transitions(run.last_state)).get(name)
            if step is None or step.state is None:
                raise UsageError(f"step {number} of the path, {name}, cannot be taken", hint=STALE_PATH_HINT)
            run = run.extended(step)
        return run

    def next(self, path: ChoicePath, state: State) -> NextStepMenu:
        """Return the outgoing steps and disabled actions of `state`, the state at the end of `path`. Idle and pruned
        steps sort last."""
        # A transaction's step is disabled only because its client is elsewhere, or waits for a lock.
        names = [a.name for a in self.model._meta.actions if a.kind != "init" and a.name not in step_labels(self.model)]
        blocked = [self._explain_blocked(state, name) for name in names]
        choices = [self.describe_step((*path, name), state, step) for name, step in self.transitions(state)]
        choices.sort(key=lambda step: (step.cut is not None, step.is_idle))
        return NextStepMenu(tuple(choices), tuple(action for action in blocked if action.reasons))

    def describe_step(self, path: ChoicePath, state: State, step: Transition) -> StepChoice:
        """Return the call and the effect of a step from `state`. `path` ends with that step."""
        call = format_short_call(step_label(self.model, step.action), _arguments_to_data(step))
        if step.cut:
            return StepChoice(call, None, cut="" if step.span is None else printable(step.span.text()))
        if step.state is None:
            return StepChoice(call, None, fault="" if step.fault is None else printable(step.fault.message))
        call = format_step(self._participants.step_data(step)) if step.title else call
        diffs = diff_states(state.to_data(), step.state.to_data())
        assignments = tuple(format_assignment(diff) for diff in diffs if diff.variable not in self._hidden)
        return StepChoice(call, path, assignments, is_idle=step.state._is_identical(state))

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
        path, steps = [], self.starts
        for number, wanted in enumerate(trace.steps):
            for name, step in steps:
                is_same_action = number == 0 or step.action == wanted.action
                if is_same_action and step.state is not None and step.state.to_data() == wanted.state:
                    path.append(name)
                    steps = self.transitions(step.state)
                    break
            else:
                return None
        return tuple(path)

    def trace(self, run: Execution) -> Trace:
        """Convert an execution to a plain trace (kind "walk") that is neither a counterexample nor a witness."""
        return replace(self._participants.trace("walk", None, run), reads=self._property_reads)


def format_path(path: ChoicePath) -> str:
    return ".".join(path)


def is_positional(path: str) -> bool:
    return re.fullmatch(r"[0-9]{1,9}(\.[0-9]{1,9})*", path) is not None


def _with_names(model: Model, steps: Sequence[Transition]) -> NamedSteps:
    """Name the steps from one state independently of their order, so that a saved URL never selects another step.

    The name is the call. If that is long or has several outcomes, it is the action with a digest of its arguments and
    of the variables in which the outcomes differ.
    """
    # The generated name and the label of a transaction's step are positions too.
    actions = [transaction_of(model, step.action) or step.action for step in steps]
    calls = list(map(format_short_call, actions, map(_arguments_to_data, steps)))
    outcomes: dict[str, list[State]] = {call: [] for call in calls}
    for call, step in zip(calls, steps, strict=True):
        outcomes[call] += [] if step.state is None else [step.state]
    varying = {call: varying_variables(states) for call, states in outcomes.items()}
    named = []
    for action, call, step in zip(actions, calls, steps, strict=True):
        # A pruned or failing step must not share its name with another outcome of its call.
        outcome = [None] if step.state is None else [(key, step.state.to_data()[key]) for key in varying[call]]
        name = call.removesuffix("()").replace(", ", ",")
        if outcome or not PLAIN_CALL.fullmatch(name):
            identity = json.dumps([_arguments_to_data(step), outcome], sort_keys=True)
            name = f"{action.replace('.', '_')}~{digest(identity)[:8]}"
        named.append((name, step))
    return tuple(named)


def varying_variables(states: Sequence[State]) -> list[str]:
    """Return the variables that do not have the same value in all of `states`."""
    data = [state.to_data() for state in states] if len(states) > 1 else [{}]
    return [name for name in data[0] if any(other[name] != data[0][name] for other in data)]


def _arguments_to_data(step: Transition) -> dict[str, Data]:
    return {name: value_to_data(value) for name, value in step.arguments.items()}
