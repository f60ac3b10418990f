"""Samples of a model's method calls, from counterexamples and from good steps, which violate no property."""

import functools
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from types import FunctionType
from typing import Any

from quorate.extensions.database.build import DeclaredDatabase
from quorate.extensions.database.frontend.helper_inlining import runs_statements
from quorate.extensions.repair.edits import EditableMethod
from quorate.extensions.repair.terms_in_scope import ObservedIntType, infer_type
from quorate.language.actions import Action
from quorate.language.model import Model, derive_model
from quorate.language.state import State
from quorate.language.types import IntType, MessageType, Type, UnionType

MAX_STEPS_PER_ACTION = 6
"""The number of argument choices sampled per action and state. A model may have thousands."""
MAX_GOOD_SAMPLES = 40
"""The maximum number of good steps in which a call is recorded for each method."""


@dataclass(frozen=True)
class CallSample:
    """A recorded method call: a frozen snapshot of the model and the arguments by name. `good_step` is the index of the
    good step that made the call, or None for a call in a counterexample."""

    view: Any
    arguments: Mapping[str, Any]
    good_step: int | None


type CallLog = dict[str, list[CallSample]]
"""Call samples by method name."""
type NativeStep = tuple[State, str, Mapping[str, Any]]
"""A step as its source state, action name and arguments."""


class CallSampler:
    """A recorder that runs steps of a model in native Python and samples the method calls they make."""

    def __init__(self, model: Model, methods: Mapping[str, EditableMethod]) -> None:
        self.model = model
        self.actions = {action.name: action for action in model._meta.actions if action.kind != "init"}
        self.samples: CallLog = {}
        self._good_count = 0
        self._good_step: int | None = None
        # Helpers are wrapped to record their own calls; `_run_step` records the actions.
        unwrapped = {*self.actions, *_split_into_steps(type(model), methods)}
        helpers = {name: self._wrap(method.source.code) for name, method in methods.items() if name not in unwrapped}
        self.instrumented = derive_model(type(model), helpers)(**model._meta.parameters_in_use)

    def _wrap(self, function: FunctionType) -> FunctionType:
        parameters = function.__code__.co_varnames[1 : function.__code__.co_argcount]

        @functools.wraps(function)
        def recording_call(view: Any, *args: Any, **kwargs: Any) -> Any:
            self._record(function.__name__, view, dict(zip(parameters, args, strict=False)) | kwargs)
            return function(view, *args, **kwargs)

        return recording_call  # type: ignore[return-value]

    def _record(self, name: str, view: Any, arguments: Mapping[str, Any]) -> None:
        samples = self.samples.setdefault(name, [])
        if self._good_step is not None:
            good_steps = [sample.good_step for sample in samples if sample.good_step is not None]
            if len(good_steps) >= MAX_GOOD_SAMPLES or self._good_step in good_steps:
                return
        # Use the uninstrumented class, so that evaluating a condition on the snapshot records nothing.
        snapshot = object.__new__(type(self.model))
        vars(snapshot).update(vars(view), _working=dict(view._working), _frozen=True)
        samples.append(CallSample(snapshot, arguments, self._good_step))

    def collect_failing_calls(self, steps: Iterable[NativeStep]) -> CallLog:
        """Replay a counterexample and return its calls, without adding them to the recorded samples."""
        calls, self._good_step = dict(self.samples), None
        self.samples = {}
        for state, name, arguments in steps:
            if name in self.actions:
                for choice, before in self.model._interpreter.choices(self.actions[name], state):
                    if choice == arguments:
                        self._run_step(self.actions[name], arguments, before)
                        break
        calls, self.samples = self.samples, calls
        return calls

    def add_samples(self, calls: CallLog) -> None:
        for name, samples in calls.items():
            self.samples.setdefault(name, []).extend(samples)

    def sample_good_steps(self, state: State, is_good: Callable[[State], bool]) -> None:
        """Take steps from `state`, and record the method calls of each step whose successor satisfies `is_good`."""
        for action in self.actions.values():
            for arguments, before in _sample_choices(self.model._interpreter.choices(action, state)):
                step = self.model._interpreter.run_action(action, arguments, before)
                if step is not None and step.state is not None and is_good(step.state):
                    self._good_step = self._good_count
                    self._good_count += 1
                    self._run_step(action, arguments, before)

    def _run_step(self, action: Action, arguments: Mapping[str, Any], before: State) -> None:
        self._record(action.name, self.instrumented._interpreter.at(before), arguments)
        self.instrumented._interpreter.run_action(action, arguments, before)

    def argument_types(self, name: str) -> dict[str, Type]:
        """Return a method's argument types: as declared for an action, or inferred from the samples for a helper."""
        if name in self.actions:
            return self.actions[name].arg_types
        types: dict[str, Type] = {}
        for sample in self.samples[name]:
            for key, value in sample.arguments.items():
                kind, previous = infer_type(value), types.get(key)
                if isinstance(kind, IntType):
                    previous = previous if isinstance(previous, IntType) else kind
                    types[key] = ObservedIntType(min(previous.lo, kind.lo), max(previous.hi, kind.hi))
                elif isinstance(kind, MessageType) and isinstance(previous, MessageType | UnionType):
                    variants = previous.options if isinstance(previous, UnionType) else (previous,)
                    types[key] = previous if kind in variants else UnionType((*variants, kind))
                elif kind is not None and previous is None:
                    types[key] = kind
        return types


def _split_into_steps(model: type[Model], methods: Mapping[str, EditableMethod]) -> set[str]:
    """Return the methods that override a transaction or run SQL statements. They become steps and are never called."""
    if not model._has_database:
        return set()
    database = DeclaredDatabase(model)
    helpers = {name for name, method in methods.items() if runs_statements(model, method.source.code, database.tables)}
    return {*database.transactions, *helpers}


def _sample_choices(choices: Iterator[tuple[dict[str, Any], State]]) -> Iterator[tuple[dict[str, Any], State]]:
    """Yield up to `MAX_STEPS_PER_ACTION` evenly spaced choices of an action's arguments."""
    all_choices = list(choices)
    yield from all_choices[:: max(1, -(-len(all_choices) // MAX_STEPS_PER_ACTION))]
