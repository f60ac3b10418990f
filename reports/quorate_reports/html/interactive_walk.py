"""A walk through a model by native Python: a path of choices, the state it leads to, and what can happen there.

A path is a tuple of numbers: the index of an initial state, then for each step its index among `Model.transitions`.
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, TypeAlias

from quorate.data.errors import ParameterError, UsageError
from quorate.data.trace import Data, StepData, Trace
from quorate.execution.explain_step import why
from quorate.execution.native_run import Run
from quorate.execution.participants import Participants
from quorate.execution.property_read_set import read_by
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.language.state import State, Transition, data_of
from quorate_reports.text.steps import assigned
from quorate_reports.text.values import changes, printable, show_brief_call, show_step

Path: TypeAlias = tuple[int, ...]
LONGEST = 1000
"""Steps of a path."""
REMEMBERED = 4096
"""States whose steps are kept."""
REASONS = 3
"""How many choices of a disabled action's arguments say why not."""


@dataclass(frozen=True)
class OfferedStep:
    """A step that the model offers in a state: the `path` through it and what it changes, or why it leads nowhere: a
    bound `cut` it, or it fails (`fault`). One that `is_idle` leaves everything as it is."""

    call: str
    path: Path | None
    changes: tuple[str, ...] = ()
    cut: str | None = None
    fault: str | None = None
    is_idle: bool = False


@dataclass(frozen=True)
class BlockedAction:
    """An action some choices of which cannot be taken: the first few, each with what it needs, and how many `more`."""

    action: str
    reasons: tuple[tuple[str, str], ...]
    more: int = 0


@dataclass(frozen=True)
class OfferedSteps:
    """What can happen in a state, and what cannot."""

    choices: tuple[OfferedStep, ...]
    blocked: tuple[BlockedAction, ...]

    @property
    def is_end(self) -> bool:
        """True if no step leads on."""
        return all(choice.path is None for choice in self.choices)

    @property
    def refused(self) -> int:
        """How many choices cannot be taken."""
        return sum(len(one.reasons) + one.more for one in self.blocked)


class ModelExplorer:
    """Follows paths through one model. What a state leads to is remembered."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.initial = model.initial_states()
        self._participants = Participants(model)
        read = [read_by(prop, model) for prop in model.model_properties() if prop.kind != "reachable"]
        self._reads = tuple(dict.fromkeys(name for names in read for name in names))
        # by its values: a state with other versions is equal, and leads to other ones
        self._known: OrderedDict[tuple[Any, ...], tuple[Transition, ...]] = OrderedDict()

    def __init_arguments__(self) -> tuple[tuple[Any, ...], dict[str, Any]]:
        """A spawned process computes the states itself: see `quorate.host.pickler`."""
        return (self.model,), {}

    def transitions(self, state: State) -> tuple[Transition, ...]:
        """All steps from a state, in order."""
        key = state._values
        if key not in self._known:
            self._known[key] = tuple(self.model.transitions(state))
            if len(self._known) > REMEMBERED:
                self._known.popitem(last=False)
        return self._known[key]

    def parsed(self, text: str) -> Path:
        """The path that a text such as `0.3.1` means. Raises UsageError."""
        parts = text.split(".")
        if len(parts) > LONGEST or not all(part.isascii() and part.isdigit() and len(part) <= 9 for part in parts):
            raise UsageError("this is no path", hint="a path is numbers with dots between them, such as 0.3.1")
        return tuple(map(int, parts))

    def follow(self, path: Path) -> Run:
        """The run along a path. Raises UsageError where it leaves the model."""
        if path[0] >= len(self.initial):
            raise UsageError(f"there is no initial state {path[0]}: they are 0..{len(self.initial) - 1}")
        run = Run(self.initial[path[0]])
        for place, number in enumerate(path[1:], start=1):
            offered = self.transitions(run.last)
            if number >= len(offered):
                raise UsageError(f"step {place} of the path is number {number} of {len(offered)} steps")
            step = offered[number]
            if step.state is None:
                raise UsageError(f"step {place} of the path cannot be taken: {step.action} is cut, or fails")
            run = run.then(step)
        return run

    def next(self, path: Path, state: State) -> OfferedSteps:
        """What can happen at the end of a path, what leads nowhere last, and why nothing else can."""
        blocked = [self._blocked(state, action.name) for action in self.model.actions if action.kind != "init"]
        choices = sorted(self._choices(path, state), key=lambda one: (one.cut is not None, one.is_idle))
        return OfferedSteps(tuple(choices), tuple(one for one in blocked if one.reasons))

    def _choices(self, path: Path, state: State) -> Iterator[OfferedStep]:
        before = state.to_data()
        hidden = hidden_variables(self.model)
        for number, step in enumerate(self.transitions(state)):
            call = show_brief_call(step.action, _arguments(step))
            if step.state is not None:
                call = show_step(self._participants.step(step)) if step.title else call
                found = [one for one in changes(before, step.state.to_data()) if one.variable not in hidden]
                told = tuple(assigned(change) for change in found)
                yield OfferedStep(call, (*path, number), told, is_idle=step.state._is_same(state))
            elif step.cut:
                yield OfferedStep(call, None, cut="" if step.span is None else printable(step.span.text()))
            else:
                message = "" if step.fault is None else step.fault.message
                yield OfferedStep(call, None, fault=printable(message))

    def _blocked(self, state: State, action: str) -> BlockedAction:
        try:
            attempts = why(self.model, state, action)
        except ParameterError as error:
            return BlockedAction(action, (("", printable(error.hint or error.message)),))
        reasons = [
            (show_brief_call(one.action, dict(one.arguments)), printable(one.blocked.line()))
            for one in attempts
            if one.blocked is not None and not one.cut
        ]
        return BlockedAction(action, tuple(reasons[:REASONS]), len(reasons[REASONS:]))

    def path_of(self, trace: Trace) -> Path | None:
        """The path along the states of a trace, or None if it leaves the model."""
        start = trace.steps[0].state
        path = [number for number, state in enumerate(self.initial) if state.to_data() == start][:1]
        if not path:
            return None
        state = self.initial[path[0]]
        for step in trace.steps[1:]:
            taken = _number(self.transitions(state), step)
            if taken is None:
                return None
            path.append(taken[0])
            state = taken[1]
        return tuple(path)

    def trace(self, run: Run) -> Trace:
        """The trace of a run; it shows nothing but where one went."""
        return replace(self._participants.trace("walk", None, run), reads=self._reads)


def written(path: Path) -> str:
    """A path as text."""
    return ".".join(map(str, path))


def _number(offered: Sequence[Transition], step: StepData) -> tuple[int, State] | None:
    for number, one in enumerate(offered):
        if one.state is not None and one.action == step.action and one.state.to_data() == step.state:
            return number, one.state
    return None


def _arguments(step: Transition) -> dict[str, Data]:
    return {name: data_of(value) for name, value in step.arguments.items()}
