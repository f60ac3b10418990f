"""The runtime monitor, which tracks every model state consistent with a program's events until none is left.

On a history of calls and returns, this is a linearizability check. Runs of a program repeat the same transitions, so
transitions are memoized and a typical event costs one dictionary lookup. When too many states are possible to track
them all, the monitor follows one linearization and backtracks.
"""

import contextlib
from collections import deque
from collections.abc import Collection, Hashable, Mapping, Sequence
from functools import cached_property
from itertools import count

from quorate.data.trace import Fault, Trace
from quorate.execution.trace_building.participants import Participants
from quorate.extensions.conformance import configurations, limits
from quorate.extensions.conformance.automaton import MAX_CACHE_ENTRIES, MonitorAutomaton
from quorate.extensions.conformance.backtracking import Linearization, UndecidedSearchError
from quorate.extensions.conformance.configurations import (
    ConfigSet,
    Configuration,
    Position,
    SilentClosure,
    as_config_set,
    configs_after,
    drop_subsumed_configs,
)
from quorate.extensions.conformance.diagnosis import diagnose_rejection
from quorate.extensions.conformance.event import ConformanceFailure, Event, EventKind
from quorate.extensions.conformance.id_binding import IdBindings, UnboundIdError
from quorate.extensions.conformance.limits import MonitorLimitError, TooManyConfigsError, TooManyStepsError
from quorate.extensions.conformance.linearization_search import LinearizationSearch, Observation, PathNode
from quorate.extensions.conformance.reasons import describe_rejection
from quorate.extensions.conformance.witness_run import WitnessBuilder
from quorate.language.parsing.values import resolve_node_name
from quorate.language.state import State

MIN_CALLS_TO_BACKTRACK = 2
"""With fewer pending calls, a large closure is due to hidden actions or unknown state, and is worth tracking."""
CACHE_MISS = ConfigSet((), {})
"""A sentinel for a transition that is not memoized yet, since None means forbidden."""


class RuntimeMonitor:
    """The monitor for one run of a program. It sets `failure` at the first step that the model forbids.

    Its methods raise ParameterError for an action or variable that the model lacks, and MonitorLimitError if too many
    executions match the events.
    """

    def __init__(self, dfa: MonitorAutomaton, *, max_history: int | None = None) -> None:
        """`max_history` is the number of recent events retained for `trace`; None retains all of them."""
        self.dfa = dfa
        self.position = dfa.initial_position()
        self.engine = dfa.engine
        self._history: deque[tuple[Position, Event, int | None]] = deque(maxlen=max_history)
        self._slots: dict[int, int] = {}
        self.ids = IdBindings()
        self.event_count, self.has_backtracked = 0, False
        self.failure: ConformanceFailure | None = None
        self._dead_ends: Mapping[Hashable, PathNode] | None = None
        """A path to each state that was possible before the failure, if backtracking found the failure."""

    def compile(self, positions: Sequence[Position]) -> list[Position]:
        """Switch to the compiled engine and re-encode `positions`. No call may be pending; the history is discarded."""
        decoded = [[self.engine.unpack(c.state) for c in as_config_set(position).configs] for position in positions]
        self.dfa.compile()
        self.engine = self.dfa.engine
        self._history.clear()
        vars(self).pop("_search", None)
        return [self.dfa.intern([Configuration(self.engine.pack(state)) for state in states]) for states in decoded]

    @property
    def config_count(self) -> int:
        """The number of configurations tracked, excluding those reachable only by hidden actions or pending calls."""
        return len(self.position.configs) if isinstance(self.position, ConfigSet) else 1

    def possible_states(self, slot: int | None = None) -> list[State]:
        """Return the states that the model may be in, preferring those that the call in `slot` has not changed."""
        closure = self._full_closure().parents
        configs = [config for config in closure if all(other != slot for other, _ in config.linearized)]
        states = dict.fromkeys(config.state for config in configs or closure)
        return [self.engine.unpack(state) for state in states]

    def begin_call(self, event: Event) -> None:
        """Begin a call that takes effect atomically before it returns. `event.line` becomes its id for `observe`."""
        pending = as_config_set(self.position).calls
        self._slots[event.line] = slot = next(slot for slot in count() if slot not in pending)
        self.begin_call_in_slot(event, slot)

    def begin_call_in_slot(self, event: Event, slot: int) -> None:
        current = as_config_set(self.position)
        calls = {**current.calls, slot: self._interpret(event)}
        if isinstance(current, Linearization):
            self.position = current.with_calls(calls)
        else:
            self.position = self.dfa.intern(current.configs, calls)

    def allows(self, event: Event) -> bool:
        """Return True if the model has a step that matches the event, without advancing the monitor."""
        event = self._interpret(event)
        try:
            return self._next_position(self.position, event, None) is not None
        except TooManyConfigsError:
            return self._backtrack(self.position, event, None) is not None

    def observe(self, event: Event, call_id: int | None = None) -> None:
        """Advance over a completed step, or over the return or cancellation of the pending call `call_id`."""
        self.advance(event, None if call_id is None else self._slots[call_id])
        if call_id is not None and self.failure is None:
            del self._slots[call_id]

    def observe_with_polled_state(self, event: Event) -> None:
        """Advance over a step whose `state` was read from the program afterward, so hidden steps may precede it."""
        if not (self.dfa.hidden and event.state):
            self.observe(event)
            return
        before = self.position
        if not self.advance(event.with_values(event.arguments, {}), None):
            return
        # The two parts count as one event, and a mismatch is reported for the action.
        self.event_count -= 1
        if not self.advance(Event(event.line, None, {}, event.state), None, diagnose=False):
            self.position = before
            self._history.pop()
            self._reject(self.possible_states(), self._interpret(event))

    def advance(self, event: Event, slot: int | None, *, diagnose: bool = True) -> bool:
        """Advance over a completed step, or over the return of the call in `slot`. If it is forbidden, return False
        and, with `diagnose`, set `failure`."""
        if self.dfa.has_ids:
            event = self._interpret(event)
        position = self.position
        try:
            after = self._next_position(position, event, slot)
        except UnboundIdError:
            self._enable_id_binding()
            return self.advance(event, slot, diagnose=diagnose)
        except TooManyConfigsError:
            after = self._backtrack(position, event, slot)
            if after is None and diagnose:
                self._reject_after_backtracking(position, event)
                return False
        if after is None:
            if diagnose:
                self._reject(self.possible_states(slot), event)
            return False
        self._history.append((position, event, slot))
        self.position = after
        if not event.is_cancellation:
            self.event_count += 1
            self.dfa.taken_actions.add(event.action)
        return True

    @cached_property
    def _search(self) -> LinearizationSearch:
        return LinearizationSearch(self.engine, self.dfa.hidden, self.dfa.interrupted)

    def _backtrack(self, position: Position, event: Event, slot: int | None) -> Position | None:
        """Return the position after an event by searching for one linearization, or None if there is none."""
        dfa, path, self.has_backtracked = self.dfa, Linearization.of(position), True
        event = dfa.interpreter.interpret(event)
        try:
            after = path.extend(self._search, Observation(event, slot, path.calls, dfa.is_read_only(event, slot)))
        except TooManyStepsError as error:
            dfa.ambiguity.partial[error.action] += 1
            cause = f"too many steps of {error.action} are possible"
            raise MonitorLimitError(event, cause, hint=dfa.ambiguity.hint) from None
        except UndecidedSearchError as error:
            cause = "too many executions to search"
            if error.open_calls > 1:
                cause += f", with up to {error.open_calls:,} operations open at once"
            raise MonitorLimitError(event, cause, hint=dfa.ambiguity.hint or "report more of the state") from None
        if after is None or self._history.maxlen != 0:
            # `trace` needs the whole path.
            return after
        after = after.checkpoint(self._search)
        if after.length == 0 and len(after.roots) <= configurations.MAX_TRACKED_ORDERS:
            return dfa.intern([root.config for root in after.roots], after.calls)
        return after

    def _reject_after_backtracking(self, position: Position, event: Event) -> None:
        # No path reaches the event if its result contradicts an earlier observation.
        end = Linearization.of(position).end
        self._dead_ends = self._search.dead_ends or {end.config.state: end}
        self._reject([self.engine.unpack(state) for state in self._dead_ends], event)

    def _reject(self, possible: Sequence[State], event: Event) -> None:
        self.failure = diagnose_rejection(self.dfa.interpreter, possible, event, self.event_count, self.dfa.interrupted)

    def _interpret(self, event: Event) -> Event:
        """Convert an event to the model's values, replacing any program ids with node names."""
        if self.dfa.has_ids:
            return event.with_values(*self.dfa.interpreter.convert_values(event, self.ids.bind))
        try:
            return self.dfa.interpreter.interpret(event)
        except UnboundIdError:
            self._enable_id_binding()
            return self._interpret(event)

    def _enable_id_binding(self) -> None:
        """Start binding program ids. Nodes that earlier events named directly stay bound to themselves."""
        self.dfa.has_ids, self.dfa.interpreter.parse_node = True, resolve_node_name
        for event in (*(event for _, event, _ in self._history), *as_config_set(self.position).calls.values()):
            self._interpret(event)

    def _next_position(self, position: Position, event: Event, slot: int | None) -> Position | None:
        """Return the memoized position after an event, or None if the event is forbidden. Raises TooManyConfigsError
        if the monitor must backtrack instead."""
        key, cache = (position, event.key, slot), self.dfa.transitions
        after = cache.get(key, CACHE_MISS)
        if after is CACHE_MISS:
            if len(cache) >= MAX_CACHE_ENTRIES:
                self.dfa.clear_caches()
            after = cache[key] = self._compute_next_position(position, event, slot)
        return after

    def _compute_next_position(self, position: Position, event: Event, slot: int | None) -> Position | None:
        dfa = self.dfa
        current = as_config_set(position)
        if slot is not None and event.state:
            current = self._with_recorded_state(current, event, slot)
        if len(current.calls) > 1:
            dfa.ambiguity.overlapping.update(str(call.action) for call in current.calls.values())
        if isinstance(current, Linearization) or len(current.configs) > limits.MAX_POSSIBLE_STATES:
            raise TooManyConfigsError
        if event.action in dfa.interpreter.argument_types and not dfa.hidden and not current.calls:
            # Fast path: without hidden actions or pending calls, no silent step can precede the event.
            successors = self._successors(current, event)
            if successors:
                return dfa.intern(list(map(Configuration, successors)))
        # Convert values only on the slow path, because most programs already report them in the model's form.
        event = dfa.interpreter.interpret(event)
        self._note_omitted_arguments(event)
        has_many_calls = len(current.calls) >= MIN_CALLS_TO_BACKTRACK
        closure = self._closure(current, configurations.MAX_TRACKED_ORDERS if has_many_calls else None)
        try:
            configs = drop_subsumed_configs(configs_after(closure, event, slot, dfa.is_read_only(event, slot)))
        finally:
            hidden_edges = (edge for edge in closure.parents.values() if edge is not None and edge.slot is None)
            dfa.ambiguity.hidden.update(str(edge.event.action) for edge in hidden_edges)
        calls = {other: call for other, call in current.calls.items() if other != slot}
        return dfa.intern(configs, calls) if configs else None

    def _successors(self, current: ConfigSet, event: Event) -> Collection[Hashable]:
        """Return the states that the event's steps reach from the configurations. Raises TooManyConfigsError."""
        self._note_omitted_arguments(event)
        successors: dict[Hashable, None] = {}
        for config in current.configs:
            if self.dfa.interrupted():
                raise KeyboardInterrupt
            for _, after in self.engine.steps(config.state, event):
                successors[after] = None
            if len(successors) > limits.MAX_POSSIBLE_STATES:
                raise TooManyConfigsError
        return successors

    def _note_omitted_arguments(self, event: Event) -> None:
        if event.action is not None and len(event.arguments) < len(self.dfa.interpreter.argument_types[event.action]):
            self.dfa.ambiguity.partial[event.action] += 1

    def _with_recorded_state(self, current: ConfigSet, end: Event, slot: int) -> ConfigSet:
        """Return a position in which the call in `slot` records the state that its `end` reports. Raises
        MonitorLimitError if the call may have taken effect already, in a state that was not recorded."""
        call = current.calls[slot]
        if call.state or call.kind is not EventKind.BEGIN_WITH_FINAL_STATE:
            return current
        taken = (other for config in current.configs for other, _ in config.linearized | config.reads)
        if isinstance(current, Linearization) or slot in taken:
            cause = f"the state after {end.action} was not recorded, because no earlier step reported one at its end"
            raise MonitorLimitError(end, cause, hint="report the state at the end of more steps, or of none")
        return ConfigSet(current.configs, {**current.calls, slot: Event(call.line, call.action, call.arguments)})

    def _closure(self, position: Position, max_size: int | None = None) -> SilentClosure:
        max_size = limits.MAX_POSSIBLE_STATES if max_size is None else min(max_size, limits.MAX_POSSIBLE_STATES)
        return SilentClosure(self.engine, self.dfa.hidden, as_config_set(position), max_size, self.dfa.interrupted)

    def _full_closure(self) -> SilentClosure:
        """Return the closure of the current position, or its nearest configurations if it is too large."""
        closure = self._closure(self.position)
        with contextlib.suppress(TooManyConfigsError):
            for config in closure:
                closure.expand(config)
        return closure

    # -- trace reconstruction

    def trace(self, max_steps: int | None = None) -> Trace:
        """Return the run, or about its last `max_steps` steps, as a model trace ending with any forbidden step."""
        model, target = self.dfa.model, self.failure.before if self.failure is not None else None
        interpret = self.dfa.interpreter.interpret
        history = ((position, interpret(event), slot) for position, event, slot in reversed(self._history))
        builder = WitnessBuilder(model, self.engine, self._closure, self.dfa.is_read_only, max_steps)
        if self._dead_ends is not None and target is not None:
            run = builder.along_path(self._dead_ends[self.engine.pack(target)], history)
        elif isinstance(self.position, Linearization):
            run = builder.along_path(self.position.end, history)
        else:
            closure = self._closure(self.position) if target is None else self._full_closure()
            end = next(c for c in closure.parents if target is None or self.engine.unpack(c.state) == target)
            run = builder.from_closure(closure, end, history)
        if self.failure is None:
            return Participants(model).trace("run", None, run, None)
        event, reason = self.failure.event, describe_rejection(self.failure.reason)
        fault = Fault("forbidden", reason, event.action or "the observed state", dict(event.arguments))
        return Participants(model).trace("fault", None, run, fault)
