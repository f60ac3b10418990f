"""The reference semantics, in which CPython executes a model's methods. Every engine is tested against it.

An action that compiles runs on *values*, like compiled code, which gives the same result. Any other runs on plain
objects: see `object_fallback.py`.
"""

import itertools
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from quorate.data.errors import Diagnostic, LoadError, UsageError
from quorate.data.trace import Fault
from quorate.language import versions
from quorate.language.actions import Action, StepDisabled, StepPruned
from quorate.language.collection_arguments import ConstantsDomain, StateDomain
from quorate.language.declarations import Declaration
from quorate.language.display_hints import recorded_step_title, recorded_title_parts
from quorate.language.late_messages import guard_span
from quorate.language.objects.findings import SharedObjectError
from quorate.language.placeholders.class_constants import resolve_constant
from quorate.language.reserved_names import error_at
from quorate.language.runtime.object_fallback import ObjectFallback
from quorate.language.runtime.picks import PickedArguments, all_tapes
from quorate.language.runtime.reruns import run_compiled_action
from quorate.language.runtime.runtime_errors import fault_from_exception, is_beyond_python
from quorate.language.source.locations import find_declaration
from quorate.language.state import State, Transition, value_to_data
from quorate.language.types import (
    UNSET,
    Compound,
    ModelFault,
    NetworkType,
    NetworkValue,
    StatePath,
    Type,
    VersionType,
    WorkingState,
    is_initialized,
    loss_actions,
    version_types,
)
from quorate.language.types.compound import note_store, replaces_object
from quorate.language.types.versions import init_version_counters, live_arg_values

if TYPE_CHECKING:
    from random import Random


Call = Callable[[Action, Any, Mapping[str, Any]], None]
"""A function that calls the method of an action with a view and the arguments."""


class Interpreter(ObjectFallback):
    """The interpreter of one model instance, available as `model._interpreter`."""

    def __init__(self, model: Any) -> None:
        super().__init__(model)
        self.variables = self.meta.variables

    # -- views: copies of the model that are bound to a state, as `self` in an action or `m` in a property

    def at(self, state: State, *, frozen: bool = True) -> Any:
        """Return a copy of the model whose variables read from `state`. With `frozen`, writes are forbidden."""
        # Copy by hand: this is the hot spot when Python executes steps.
        view = object.__new__(type(self.model))
        working = WorkingState(zip(self.variables, state._values, strict=True))
        vars(view).update(vars(self.model), _working=working, _frozen=frozen, _sent=[], _before=state, _arguments={})
        return view

    def begin_step(self, state: State, arguments: Mapping[str, Any]) -> Any:
        """Return a writable view for an action's body. Its arguments come from `live_arg_values`."""
        view = self.at(state, frozen=False)
        vars(view)["_arguments"] = arguments
        return view

    def restart(self, view: Any) -> Any:
        """Return a new view at the start of the same step."""
        return self.begin_step(view._before, view._arguments)

    def read(self, view: Any, declared: Declaration) -> Any:
        """Return a variable's value or a named type's resolved type. Called by `Declaration.__get__`."""
        name = declared.name or ""
        working = view._working
        if name not in self.variables:
            if declared._is_history:
                raise AttributeError(f"{name} is a history variable, which only lemmas can read")
            kind = self.meta.types[name]
            if isinstance(kind, VersionType) and working is not None and not view._frozen:
                return versions.VersionAllocator(kind, working, view._before, view._arguments)
            return kind
        if working is None:
            raise AttributeError(f"{name} is a state variable: use initial_states(), successors(state) or at(state)")
        kind = self.variables[name]
        value = working[name]
        if value is UNSET:
            raise ModelFault("none", f"{name} has no value yet")
        # Values are immutable, so `self.log.append(e)` needs a path along which to store the new value.
        lvalue = None if view._frozen else StatePath(working, self.variables, name)
        if isinstance(kind, NetworkType):
            return NetworkValue(kind, value, lvalue, view._sent, view._before_send)
        return value._at(lvalue) if lvalue is not None and isinstance(value, Compound) else value

    def write(self, view: Any, declared: Declaration, value: Any) -> None:
        """Check and store a variable's value. Called by `Declaration.__set__`."""
        name = declared.name or ""
        if view._working is None or view._frozen or name not in self.variables:
            raise AttributeError(f"{name} cannot be assigned here")
        working = view._working
        kind = self.variables[name]
        checked = kind.check(value)
        if not kind.is_scalar:
            place = StatePath(working, self.variables, name)
            if replaces_object(place, value):
                # A write alone must not count as a read, so the old value is taken only if the step has read it.
                place.log_move(working.get(name))
                working[name] = checked
                note_store(place, (), value)
                return
        working[name] = checked

    # -- states

    def make_state(self, working: Mapping[str, Any]) -> State:
        return State(self.variables, tuple(working[name] for name in self.variables))

    def state_from_data(self, data: Mapping[str, Any]) -> State:
        """Build a state from JSON-compatible data. This is the inverse of `State.to_data`.

        Raises UsageError, naming the variable, if `data` is not a state of this model.
        """
        if data.keys() != self.variables.keys():
            mismatched = sorted(data.keys() ^ self.variables.keys())
            # Generated variables are listed only if none of the user's differ.
            names = [name for name in mismatched if not name.startswith("_")] or mismatched
            raise UsageError(f"not a state of {type(self.model).__name__}: the variables differ in {', '.join(names)}")
        values = []
        for name, kind in self.variables.items():
            try:
                values.append(kind.from_data(data[name]))
            except (ModelFault, TypeError, ValueError, AttributeError) as error:
                raise UsageError(f"not a state of {type(self.model).__name__}: {name}: {error}") from None
        return State(self.variables, tuple(values))

    # -- initial states

    def initial_states(self) -> list[State]:
        """Return the distinct initial states in a deterministic order."""
        return list(self.iter_initial_states())

    def iter_initial_states(self) -> Iterator[State]:
        """Yield the distinct initial states lazily, since there may be millions."""
        seen: set[State] = set()
        for step in self.initial_transitions():
            if step.state is not None and step.state not in seen:
                seen.add(step.state)
                yield step.state

    def initial_transitions(self, draw: Random | None = None) -> Iterator[Transition]:
        """Yield a transition for each choice of `@init` arguments that is enabled or pruned by `within`.

        With the random generator `draw`, yield an endless sample that includes disabled choices. Raises LoadError if an
        `@init` fails or leaves a variable unassigned.
        """
        declared: dict[str, Any] = {}
        inits = [action for action in self.meta.actions if action.kind == "init"]
        for name, kind in self.variables.items():
            if self.model._declared[name].init is ...:
                if not inits:
                    hint = "set its init= to a value, or add an @init method"
                    raise LoadError(f"{name} is never initialized", hint=hint)
                declared[name] = kind.uninitialized_value()
            else:
                try:
                    declared[name] = self.initial_value(name)
                except ModelFault as fault:
                    message = f"the init= of {name} does not fit its type: {fault}"
                    statement = find_declaration(type(self.model), name)
                    span = None if statement is None else statement.keyword_span("init")
                    raise LoadError(message, diagnostics=(Diagnostic("Q006", message, span),)) from None
        start = State(self.variables, init_version_counters(self.variables, self.make_state(declared)._values))
        if not inits:
            yield self._check_version_slots(Transition("init", {}, start))
            return
        steps = itertools.chain.from_iterable(self.action_transitions(action, start) for action in inits)
        for step in steps if draw is None else self._sample_initial_steps(inits, start, draw):
            if step.fault is not None:
                raise self._init_error(step.action, step.fault)
            unset = [name for name in self.variables if step.state is not None and not is_initialized(step.state[name])]
            if unset:
                message = f"@init {step.action} leaves {unset[0]}, or a part of it, unassigned"
                hint = f"assign self.{unset[0]} in it, or give it an init="
                raise error_at(type(self.model), "Q606", message, unset[0], hint)
            yield self._check_version_slots(step)

    def _check_version_slots(self, step: Transition) -> Transition:
        """Return an initial transition, or raise LoadError if its state has too many distinct `Version` values."""
        if (
            step.state is not None
            and step.state._has_versions
            and (msg := versions.check_version_slots(step.state)) is not None
        ):
            raise LoadError(msg, hint="increase the number of slots in Version(...)")
        return step

    def _sample_initial_steps(self, inits: list[Action], start: State, rng: Random) -> Iterator[Transition]:
        """Endlessly yield transitions of random `@init` actions with random arguments."""
        while True:
            action = rng.choice(inits)
            arguments: dict[str, Any] = {}
            for name, kind in action.arguments.items():
                if name not in action.contents:
                    arguments[name] = kind.unrank(rng.randrange(kind.cardinality))
                elif listed := list(action.contents[name].values(start, kind, arguments)):
                    arguments[name] = rng.choice(listed)
            outcomes = list(self.outcomes(action, arguments, start)) if len(arguments) == len(action.arguments) else []
            steps = [step for _, step in outcomes] or [None]
            step = rng.choice(steps) if len(steps) > 1 else steps[0]
            yield step or Transition(action.name, arguments, None)

    @staticmethod
    def _init_error(name: str, fault: Fault) -> LoadError:
        where = f" at {fault.span.path}:{fault.span.line}" if fault.span else ""
        return LoadError(
            f"@init {name} fails{where}: {fault.message}", hint="use require(...) to exclude these arguments"
        )

    def initial_value(self, name: str) -> Any:
        """Return the `init=` value of the variable `name`. Raise ModelFault if it is outside the variable's type."""
        init = resolve_constant(self.model._declared[name].init, self.model._resolver)
        return self.variables[name].initial(init)

    def unfit_initial_values(self) -> dict[str, str]:
        """Return an error message for each variable whose `init=` value is outside its type."""
        unfit: dict[str, str] = {}
        if not self.model._resolver.is_concrete:
            return unfit
        for name in self.variables:
            if self.model._declared[name].init is not ...:
                try:
                    self.initial_value(name)
                except ModelFault as fault:
                    unfit[name] = str(fault)
        return unfit

    # -- steps

    def successors(self, state: State) -> list[Transition]:
        """Return the transitions from `state` that reach a next state, in a deterministic order."""
        return [step for step in self.transitions(state) if step.state is not None]

    def transitions(self, state: State, *, only: str | None = None) -> Iterator[Transition]:
        """Yield all transitions from `state`, including pruned and failing ones. `only` selects one action by name."""
        for action in self.meta.actions:
            if action.kind != "init" and only in (None, action.name):
                yield from self.action_transitions(action, state)
        # A lossy network contributes a step that has no method in the model.
        for step, name in loss_actions(self.variables).items():
            kind = self.variables[name]
            assert isinstance(kind, NetworkType)
            for message in kind.messages if only in (None, step) else ():
                yield from (self.loss_of(state, name, lost) for lost in kind.receivable(state[name], message))

    def loss_of(self, state: State, network: str, message: Any) -> Transition:
        """Return the step in which a lossy network drops a message that can be received."""
        kind = self.variables[network]
        [step] = loss_actions({network: kind})
        values = dict(state) | {network: kind.lose(state[network], message)}
        return Transition(step, {"m": message}, self.make_state(values))

    def action_transitions(self, action: Action, state: State) -> Iterator[Transition]:
        for arguments, before in self.declared_choices(action, state):
            for _, transition in self.outcomes(action, arguments, before):
                if transition is not None:
                    yield transition

    def outcomes(
        self, action: Action, arguments: dict[str, Any], state: State
    ) -> Iterable[tuple[dict[str, Any], Transition | None]]:
        """Return each distinct result of `run_action`, with the arguments that replay it. Only a pick gives several."""
        if not self.may_pick(action):
            return [(arguments, self.run_action(action, arguments, state))]
        distinct: dict[Any, tuple[dict[str, Any], Transition | None]] = {}
        for picked, step in self.runs(action, arguments, state):
            key = step and (step.state and step.state._values, step.span, step.fault is None)
            distinct.setdefault(key, (picked, step))
        return distinct.values()

    def runs(
        self, action: Action, arguments: dict[str, Any], state: State
    ) -> Iterator[tuple[PickedArguments, Transition | None]]:
        """Yield the result of `run_action` for each sequence of picks."""
        for tape in all_tapes(action.name):
            picked = PickedArguments(arguments, tape)
            yield picked, self.run_action(action, picked, state)

    def choices(self, action: Action, state: State) -> Iterator[tuple[dict[str, Any], State]]:
        """Yield each choice of an action's arguments, paired with the state after consuming any received message.

        Arguments with several outcomes occur once for each, as `PickedArguments`.
        """
        for arguments, before in self.declared_choices(action, state):
            if self.may_pick(action):
                yield from ((picked, before) for picked, _ in self.outcomes(action, arguments, before))
            else:
                yield arguments, before

    def declared_choices(self, action: Action, state: State) -> Iterator[tuple[dict[str, Any], State]]:
        if action.message is None:
            for arguments in self.argument_choices(action, state):
                yield arguments, state
            return
        for name, kind in self.variables.items():
            if not isinstance(kind, NetworkType):
                continue
            carried = kind.carried_types(action.message)
            for message in (msg for option in carried for msg in kind.receivable(state[name], option)):
                before = self.make_state(dict(state) | {name: kind.consume(state[name], message)})
                for arguments in self.argument_choices(action, state):
                    yield {action.arg_names[0]: message} | arguments, before

    def argument_choices(self, action: Action, state: State) -> Iterator[dict[str, Any]]:
        """Yield each choice of an action's arguments in `state`, excluding the received message."""
        bindings: Iterator[dict[str, Any]] = iter(({},))
        for name, kind in action.arguments.items():
            bindings = self._extend_choices(bindings, name, kind, action.contents.get(name), state)
        return bindings

    def _extend_choices(
        self,
        bindings: Iterator[dict[str, Any]],
        name: str,
        kind: Type,
        source: StateDomain | ConstantsDomain | None,
        state: State,
    ) -> Iterator[dict[str, Any]]:
        """Extend each partial choice of arguments with every possible value of the argument `name`."""
        if source is None:
            domain = list(
                live_arg_values(kind, self.variables, state._values) if version_types(kind) else kind.values()
            )
        for binding in bindings:
            for value in domain if source is None else source.values(state, kind, binding):
                yield {**binding, name: value}

    def run_action(self, action: Action, arguments: Mapping[str, Any], state: State) -> Transition | None:
        """Execute an action's body with one choice of arguments. Return None if the step is disabled."""
        working = self.begin_step(state, arguments)
        step = self._transition(action, working, arguments, None)
        if step is not None and step.fault and is_beyond_python(step.fault) and self.runs_on_objects(action):
            # The step fails on plain objects, but may be defined on values.
            on_values = self.run_on_values(action, arguments, state)
            if on_values is None or on_values.fault is None:
                self.runs_beyond_python += 1
                return on_values
        return step

    def run_on_values(self, action: Action, arguments: Mapping[str, Any], state: State) -> Transition | None:
        """Like `run_action`, but on values even if the action does not compile."""
        return self._transition(action, self.begin_step(state, arguments), arguments, self.call_on_values)

    def _transition(
        self, action: Action, working: Any, arguments: Mapping[str, Any], call: Call | None
    ) -> Transition | None:
        try:
            self.run_body(action, working, arguments, call)
        except StepDisabled:
            return None
        except StepPruned as pruned:
            return Transition(action.name, arguments, None, cut=True, span=guard_span(pruned))
        except SharedObjectError:
            raise
        except Exception as error:
            if type(error).__module__ == "bdb":
                raise  # the user is quitting the debugger
            fault = fault_from_exception(error, action.name, self.arguments_data(action, arguments))
            fault = replace(fault, title=recorded_step_title(working))
            return Transition(action.name, arguments, None, fault=fault)
        return Transition(
            action.name,
            arguments,
            self.make_state(working._working),
            sent=tuple(working._sent),
            title=recorded_step_title(working),
            title_parts=recorded_title_parts(working),
            sql=tuple(vars(working).get("_sql", ())),
        )

    def is_postponed(self, step: Transition) -> bool:
        """Return True if the bound `late=` has pruned the step."""
        bound = self.meta.late_bound
        return bound is not None and step.cut and step.span == bound.span

    def without_late_bound(self, step: Transition, state: State) -> Transition | None:
        """Return the outcome that a step from `state` has without `late=`, or None if it is then disabled."""
        if not self.is_postponed(step):
            return step
        action = next(action for action in self.meta.actions if action.name == step.action)
        # The bound applies only to the kind "action".
        return self.run_action(replace(action, kind="receive"), step.arguments, state)

    def run_body(self, action: Action, view: Any, arguments: Mapping[str, Any], call: Call | None = None) -> None:
        """Run an action's method on a view from `begin_step`. In a transient state (see `late_messages.py`), a step
        that receives no message is pruned at its first send, or else at its end."""
        if call is None and not self.may_pick(action):
            run_compiled_action(self, action, view, arguments)
            return
        bound = self.meta.late_bound
        if bound is None or action.kind != "action" or not bound.is_transient(view._before):
            (call or self.call)(action, view, arguments)
        else:
            self.run_postponed(action, view, arguments, call)

    def run_postponed(self, action: Action, view: Any, arguments: Mapping[str, Any], call: Call | None = None) -> None:
        vars(view)["_before_send"] = self.meta.late_bound.prune
        (call or self.call)(action, view, arguments)
        self.meta.late_bound.prune()

    def arguments_data(self, action: Action, arguments: Mapping[str, Any]) -> dict[str, Any]:
        """Convert the arguments of a step to JSON-compatible data."""
        return {name: value_to_data(value) for name, value in arguments.items()}
