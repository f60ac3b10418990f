"""Conversion of an execution to a trace, inferring the node that takes each step and the messages involved.

Models need not declare their participants: `node_roles.py` infers them.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Any

from quorate.data.property_kinds import TraceKind
from quorate.data.trace import (
    COUNTEREXAMPLE_KINDS,
    LONG_RUN,
    NO_EXPLANATION,
    RECIPIENT_FIELDS,
    Fault,
    StatePath,
    StepData,
    Trace,
    UnhandledMessage,
)
from quorate.execution.explanation.explain_violation import with_explanation
from quorate.execution.explanation.property_read_set import with_property_info
from quorate.execution.explanation.reason import Reason
from quorate.execution.native_run import Execution
from quorate.execution.process_replay import replay_processes
from quorate.execution.state_accesses import WriteAccess, accessed_nodes
from quorate.execution.step_replay import StepReplay
from quorate.execution.trace_building.actors import Actors
from quorate.execution.trace_building.bound_counters import bound_counters
from quorate.execution.trace_building.loss_steps import is_own_loss_step
from quorate.execution.trace_building.message_effects import (
    ignored_deliveries,
    messages_in_transit,
    messages_read,
    rejected_messages,
)
from quorate.execution.trace_building.node_roles import addressed_types, is_data, participant_types
from quorate.execution.trace_building.select_conditions import select_condition
from quorate.execution.trace_building.step_causes.blocked_steps import blocked_steps
from quorate.execution.trace_building.step_causes.branches import facts_text, false_guard, why_no_effect
from quorate.execution.trace_building.step_causes.last_step import with_assertion_cause, with_flag_cause
from quorate.execution.trace_building.tagged_records import tagged_record_variables
from quorate.host.interrupt import AbortableStep, abort_if_overdue
from quorate.host.optional_step import OptionalStep
from quorate.host.step_polling import StepBudget
from quorate.language.after_step import history_variables
from quorate.language.display_hints import hidden_variables, title_in_trace
from quorate.language.model import Model
from quorate.language.processes.declarations import Process
from quorate.language.source.locations import action_line
from quorate.language.state import State, Transition, value_to_data
from quorate.language.timers import is_generated_tick
from quorate.language.transform.duplicating_networks import is_duplicate_delivery
from quorate.language.transform.generated_steps import step_labels, transaction_of, with_source_names
from quorate.language.types import (
    MapType,
    NetworkType,
    NodeType,
    NodeValue,
    RecordValue,
    SetType,
    loss_actions,
    node_types,
)

MAX_CONVERTED_STEPS = 1024
"""The limit on remembered steps. An interactive walk converts new ones for as long as its server runs."""


class Participants:
    """The nodes that take part in a model's executions, and a builder of traces that attribute steps to them.

    A sole party owns the steps that belong to no other node. Once `is_late` returns True, the steps of a long run lack
    the facts that only further replays show.
    """

    def __init__(self, model: Model, is_late: Callable[[], bool] = lambda: False) -> None:
        self._model = model
        self._is_late = is_late
        self._stuttering: dict[tuple[State, str], set[tuple[Any, ...]]] = {}
        self._types = participant_types(model)
        self._addressed = addressed_types(model)
        self._actors = Actors(model, self._types)
        self._ticks = [action.name for action in model._meta.actions if is_generated_tick(action)]
        # These steps belong to the node that runs the process.
        processes = [process for process in model._declared.values() if isinstance(process, Process)]
        self._process_steps = {step for process in processes if process.arguments for step in process.steps}
        self._ambiguous_types = _types_with_namesakes(self._types)
        self._converted: dict[tuple[int, int, bool], tuple[StepData, State, Transition]] = {}
        self.lanes = tuple(self._node_name(value) for kind in self._types for value in kind.values())

    def step_data(self, step: Transition, *, is_guess: bool = False) -> StepData:
        assert step.state is not None
        received = next(iter(step.arguments.values())) if self._consumes_message(step.action) else None
        failure = self._fault_kind(step.action)
        # Losing or duplicating a message happens in the network, not at a node.
        in_network = failure in ("loss", "duplication")
        node = None if in_network else self._acting_node(step, received) or self._sole_party(step)
        chosen = {name: value for name, value in step.arguments.items() if received is None or value is not received}
        # The title of a step that a crash has cut short would hide the crash.
        title = "" if failure == "crash" and step.sent else step.title
        return StepData(
            step.action,
            {name: value_to_data(value) for name, value in step.arguments.items()},
            step.state.to_data(),
            node=node,
            received=None if received is None else value_to_data(received),
            sent=tuple(value_to_data(message) for message in step.sent),
            failure="duplication" if failure == "repeat" else failure,
            is_tick=step.action in self._ticks,
            is_guess=is_guess,
            title=title_in_trace(with_source_names(self._model, step.action, title), node, step.action, chosen)
            or step_labels(self._model).get(step.action, ""),
            condition=select_condition(step),
        )

    def trace(
        self,
        kind: TraceKind,
        name: str | None,
        run: Execution,
        fault: Fault | None = None,
        reason: Reason | None = None,
        loop: int | None = None,
    ) -> Trace:
        """Convert an execution to a trace. `name` is the property concerned, and `reason` explains its violation."""
        replay_processes(self._model, run)
        converted = (
            self.step_data(step, is_guess=number in run.inferred)
            if len(run.steps) > LONG_RUN and self._is_late()
            else self._step_from(before, step, is_guess=number in run.inferred)
            for number, (before, step) in enumerate(zip(run.states, run.steps, strict=False), 1)
        )
        steps = StepData(None, {}, run.start.to_data()), *converted
        model, parameters = type(self._model).__name__, self._model._meta.parameter_values
        # A budget of 0, such as `losses`, counts nothing, and would contradict a loss that has another cause.
        unused = (name for name in self._bound_counters if self._model._meta.variables[name].cardinality == 1)
        hidden = tuple(dict.fromkeys((*hidden_variables(self._model), *unused)))
        if fault is not None and (method := transaction_of(self._model, fault.action)):
            fault = replace(fault, transaction=method, title=with_source_names(self._model, fault.action, fault.title))
        trace = Trace(model, parameters, kind, name, steps, fault, loop, lanes=self.lanes, hidden=hidden)
        parties = tuple(self._node_name(kind.unrank(0)) for kind in self._types if kind.is_party)
        trace = replace(trace, parties=parties, data_nodes=self._data_nodes(), bound_counters=self._bound_counters)
        trace = replace(trace, tagged_records=tagged_record_variables(self._model))
        trace = replace(trace, history=history_variables(self._model))
        actions = dict.fromkeys(step.action for step in steps if step.action)
        lines = {action: action_line(type(self._model), action) for action in actions}
        trace = replace(trace, source_lines={action: line for action, line in lines.items() if line})
        with AbortableStep():
            if loop is not None or kind == "deadlock":
                trace = replace(trace, unhandled=tuple(self._unhandled(run.states, loop)))
            return self._explained(trace, reason, run)
        return replace(with_property_info(trace, self._model), reasons=(f"{NO_EXPLANATION}: interrupted",))

    def _explained(self, trace: Trace, reason: Reason | None, run: Execution) -> Trace:
        trace = with_explanation(trace, reason, self._model, run.states)
        trace = self._with_causes(with_property_info(trace, self._model), run)
        if trace.kind in COUNTEREXAMPLE_KINDS and 0 < len(run.steps) <= LONG_RUN:
            # Imported lazily because most checks find no counterexample.
            from quorate.execution.trace_building.step_causes.backward_slice import BackwardSlice

            with _omitted_on_error():
                trace = replace(trace, causes=BackwardSlice(trace, self._model, run).causes())
        if self._model._known_bug is not None:
            # Imported lazily because few models are broken variants.
            from quorate.execution.divergence.compare import with_divergence_from_base

            trace = with_divergence_from_base(trace, self._model)
        causes = tuple(replace(cause, cells=tuple(map(self._in_data_form, cause.cells))) for cause in trace.causes)
        return replace(trace, causes=causes, decided_by=tuple(map(self._in_data_form, trace.decided_by)))

    def _in_data_form(self, path: StatePath) -> StatePath:
        """Replace the labels of nodes in a path by their names, under which a trace's states have them."""
        names = {str(node): repr(node) for kind in node_types(self._model._meta.types.values()) for node in kind}
        return (path[0], *(names.get(key, key) for key in path[1:]))

    @cached_property
    def _bound_counters(self) -> tuple[str, ...]:
        return bound_counters(self._model)

    def _data_nodes(self) -> tuple[str, ...]:
        """Return the names of the nodes whose types are declared or named as data."""
        kinds = [kind for kind in node_types(self._model._meta.types.values()) if is_data(self._model, kind)]
        names = (repr(value) for kind in kinds if kind not in self._types for value in kind.values())
        return tuple(dict.fromkeys(names))

    def _step_from(self, before: State, step: Transition, *, is_guess: bool) -> StepData:
        """Convert a step only once, because the paths to witnesses share their first steps."""
        # Equality ignores a step's title and a state's version counters. The entry keeps both ids in use.
        key = id(before), id(step), is_guess
        if (entry := self._converted.get(key)) is None:
            if len(self._converted) >= MAX_CONVERTED_STEPS:
                self._converted.clear()
            entry = self._converted[key] = self._convert_step(before, step, is_guess=is_guess), before, step
        return entry[0]

    def _convert_step(self, before: State, step: Transition, *, is_guess: bool) -> StepData:
        """Convert a step, adding the facts that depend on the preceding state, such as the messages read."""
        abort_if_overdue()
        data = self.step_data(step, is_guess=is_guess)
        if data.is_tick or (data.failure is not None and data.received is None):
            return data
        if data.failure is None and is_own_loss_step(self._model, before, step, self._bound_counters):
            return replace(data, node=None, failure="loss")
        if data.received is not None and data.failure is None and (key := self._addressed_key(before, step)):
            data = replace(data, node=key)
        read: tuple[Any, ...] = ()
        with StepBudget():
            read = tuple(map(value_to_data, messages_read(self._model, before, step)))
        actor = "" if data.node or data.failure else self._actors.actor_of(before, step)
        data = replace(data, read=read, actor=actor)
        with _omitted_on_error():
            return self._with_replayed_facts(before, step, data)
        return data

    def _addressed_key(self, before: State, step: Transition) -> str | None:
        """Return the only key in a message without a recipient, unless the handler changes just other state."""
        assert step.state is not None
        message = next(iter(step.arguments.values()))
        keys = [value for value in message._items if isinstance(value, NodeValue) and value._type in self._addressed]
        if len(keys) != 1 or self._acting_node(step, message):
            return None
        kinds = self._model._meta.variables
        changed = [
            name for name in kinds if before[name] != step.state[name] and not isinstance(kinds[name], NetworkType)
        ]
        own = [name for name in changed if isinstance(kinds[name], MapType) and kinds[name].parts[0] == keys[0]._type]
        return self._node_name(keys[0]) if own or not changed else None

    def _with_replayed_facts(self, before: State, step: Transition, data: StepData) -> StepData:
        """Add what only a replay shows: why a message has no effect, or which other nodes a step involves."""
        assert step.state is not None
        kinds = self._model._meta.variables
        changed = [name for name in kinds if before[name] != step.state[name]]
        if data.received is not None:
            has_effect = data.sent or data.failure or not all(isinstance(kinds[name], NetworkType) for name in changed)
            discarded = messages_in_transit(self._model, before) - messages_in_transit(self._model, step.state)
            discarded.discard(next(iter(step.arguments.values())))
            return data if has_effect or discarded else replace(data, ignored_because=self._why_ignored(before, step))
        replay = None if data.sent or len(self.lanes) < 2 else StepReplay.of_step(self._model, before, step)
        # A step that was taken with its guards or bounds ignored cannot be repeated.
        if replay is None or replay.error is not None:
            return data
        accessed = accessed_nodes(self._model, replay.accesses)
        for name in changed:
            # Membership in a set of nodes is state of the member.
            if isinstance(kinds[name], SetType) and isinstance(kinds[name].parts[0], NodeType):
                accessed |= set(before[name]) ^ set(step.state[name])
        named = [value for value in step.arguments.values() if isinstance(value, NodeValue)]
        sources = self._other_nodes(self._copied_nodes(replay, data, changed, named), data)
        return replace(
            data,
            bystanders=self._other_nodes((node for node in named if node not in accessed), data),
            copied_from=sources[0] if len(sources) == 1 and data.node else "",
        )

    def _copied_nodes(
        self, replay: StepReplay, step: StepData, changed: Sequence[str], named: Sequence[NodeValue]
    ) -> Iterator[NodeValue]:
        """Yield the nodes from which a step may take a value for its own node, rather than only test one."""
        for accesses in replay.data_accesses():
            targets = accessed_nodes(self._model, (access for access in accesses if isinstance(access, WriteAccess)))
            writes_own = any(self._node_name(node) == step.node for node in targets)
            if writes_own:
                yield from accessed_nodes(self._model, accesses).intersection(named)
            # The value may pass through a local, or go to a variable that belongs to no node.
            if writes_own or not targets:
                yield from accessed_nodes(self._model, (access for access in accesses if access[0] in changed))

    def _other_nodes(self, nodes: Iterable[NodeValue], step: StepData) -> tuple[str, ...]:
        names = (self._node_name(node) for node in nodes if node._type in self._types)
        return tuple(dict.fromkeys(name for name in names if name != step.node))

    def _why_ignored(self, before: State, step: Transition) -> str:
        with _omitted_on_error():
            replay = StepReplay.of_step(self._model, before, step)
            return "" if replay is None else why_no_effect(replay)
        return ""

    def _why_rejected(self, states: Sequence[State], message: RecordValue, handlers: Sequence[str]) -> str:
        """Return the false guard for a message, if all `states`, its handlers and their arguments agree on one."""
        with _omitted_on_error():
            replays = (
                StepReplay(self._model, action, arguments, before)
                for action in self._model._meta.actions
                if action.name in handlers
                for state in states
                for arguments, before in self._model._interpreter.choices(action, state)
                if arguments[action.arg_names[0]] == message
            )
            guards = {facts_text(false_guard(replay)) for replay in replays}
            return guards.pop() if len(guards) == 1 else ""
        return ""

    def _unhandled(self, states: Sequence[State], loop: int | None) -> Iterator[UnhandledMessage]:
        """Yield the messages that are ignored or rejected in the states in which an execution stays forever."""
        start = len(states) - 1 if loop is None else loop
        final_states = states[start:]
        for step in ignored_deliveries(self._model, final_states):
            assert step.state is not None
            data = self.step_data(step)
            condition = self._why_ignored(step.state, step)
            since = states.index(step.state, start)
            while since and self._is_ignored(states[since - 1], step, condition):
                since -= 1
            yield UnhandledMessage(data.received, step.action, data.node, condition=condition, after_step=since)
        for message, handlers in rejected_messages(self._model, final_states).items():
            guard = self._why_rejected(final_states, message, handlers)
            since = start
            while since and self._is_rejected(states[since - 1], message, handlers, guard):
                since -= 1
            names = ", ".join(handlers)
            yield UnhandledMessage(value_to_data(message), names, is_rejected=True, condition=guard, after_step=since)

    def _is_ignored(self, state: State, delivery: Transition, condition: str) -> bool:
        key = state, delivery.action
        if key not in self._stuttering:
            steps = self._model._interpreter.transitions(state, only=delivery.action)
            self._stuttering[key] = {tuple(step.arguments.values()) for step in steps if step.state == state}
        stutters = tuple(delivery.arguments.values()) in self._stuttering[key]
        return stutters and (not condition or self._why_ignored(state, delivery) == condition)

    def _is_rejected(self, state: State, message: RecordValue, handlers: Sequence[str], guard: str) -> bool:
        if guard:
            return self._why_rejected([state], message, handlers) == guard
        return message in rejected_messages(self._model, [state])

    def _with_causes(self, trace: Trace, run: Execution) -> Trace:
        """Add what blocks a stuck execution, or the condition behind a flag or an assertion."""
        with _omitted_on_error():
            if trace.kind == "deadlock" or (trace.loop is not None and trace.kind not in ("run", "refines")):
                return replace(trace, blocked=blocked_steps(trace, self._model, run.states))
            if trace.fault is not None and trace.fault.kind == "assert":
                return with_assertion_cause(trace, self._model, run, trace.fault)
            if trace.kind == "invariant" and run.steps and len(trace.reads) == len(trace.decided_by) == 1:
                return with_flag_cause(trace, self._model, run)
        return trace

    def _node_name(self, value: NodeValue) -> str:
        """Return a node's name, prefixed with its type if the nodes of another type have the same names."""
        kind = value._type
        return f"{kind.describe()} {value}" if kind in self._ambiguous_types else str(value)

    def _sole_party(self, step: Transition) -> str | None:
        """Return the model's only `Party`, if any, as the owner of a step with no node, except a fault or timer
        tick."""
        parties = [kind for kind in self._types if kind.is_party]
        owns = len(parties) == 1 and self._fault_kind(step.action) is None and step.action not in self._ticks
        return self._node_name(parties[0].unrank(0)) if owns else None

    def _acting_node(self, step: Transition, received: Any) -> str | None:
        """Return the node that takes a step: the recipient, else the sole sender, else the first node argument."""
        candidates = [] if received is None else [getattr(received, name, None) for name in RECIPIENT_FIELDS]
        senders = {getattr(message, "src", None) for message in step.sent}
        is_of_argument = step.action in self._process_steps or self._fault_kind(step.action) == "crash"
        if received is None and len(senders) == 1 and not is_of_argument:
            candidates += senders
        # A model may keep its messages in a plain set, and pass one as an argument.
        records = [value for value in step.arguments.values() if isinstance(value, RecordValue)]
        recipients = [getattr(record, name, None) for record in records for name in RECIPIENT_FIELDS]
        for value in [*candidates, *step.arguments.values(), *recipients]:
            if isinstance(value, NodeValue) and value._type in self._types:
                return self._node_name(value)
        return None

    def _consumes_message(self, name: str) -> bool:
        """Return True if the named action consumes a message: a `@receive` handler, or a message loss."""
        action = next((action for action in self._model._meta.actions if action.name == name), None)
        return action is None or action.message is not None

    def _fault_kind(self, name: str) -> str | None:
        """Return the kind of environment fault that the named action injects, or None for an ordinary action."""
        if is_duplicate_delivery(self._model, name):
            return "repeat"
        return (
            "loss" if name in loss_actions(self._model._meta.variables) else type(self._model).fault_actions.get(name)
        )


def _omitted_on_error() -> OptionalStep:
    return OptionalStep("no cause", lambda _: None)


def _types_with_namesakes(kinds: Sequence[NodeType]) -> list[NodeType]:
    uses = Counter(str(node) for kind in kinds for node in kind.values())
    return [kind for kind in kinds if any(uses[str(node)] > 1 for node in kind.values())]
