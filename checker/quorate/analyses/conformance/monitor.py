"""The runtime monitor, which tracks every model state consistent with a program's events until none is left.

On a history of calls and returns, this is a linearizability check. Runs of a program repeat the same transitions, so
transitions are memoized and a typical event costs one dictionary lookup. When too many calls overlap to track every
state, the monitor follows one linearization and backtracks.
"""

from __future__ import annotations

import contextlib
from collections import deque
from collections.abc import Callable, Hashable, Mapping, Sequence
from functools import cached_property
from itertools import count

from quorate.analyses.conformance.backtracking import Linearization
from quorate.analyses.conformance.configurations import (
    MAX_TRACKED_ORDERS,
    ConfigSet,
    Configuration,
    OrderLimit,
    Position,
    SilentClosure,
    TooManyOrdersError,
    as_config_set,
    configs_after,
    drop_subsumed_configs,
)
from quorate.analyses.conformance.event import ConformanceFailure, Event, EventInterpreter
from quorate.analyses.conformance.id_binding import IdBindings, UnboundIdError
from quorate.analyses.conformance.linearization_search import LinearizationSearch, Observation, PathNode
from quorate.analyses.conformance.matching_steps import (
    WARMUP_SECONDS,
    CompiledEngine,
    Matches,
    PythonEngine,
    StepEngine,
)
from quorate.analyses.conformance.witness_run import WitnessBuilder
from quorate.data.errors import LoadError, NothingCheckedError
from quorate.data.reasons.conformance import describe_rejection
from quorate.data.trace import Fault, Trace
from quorate.execution.participants import Participants
from quorate.execution.state_estimation import CandidateStateLimit
from quorate.language.model import Model
from quorate.language.parsing.values import resolve_node_name
from quorate.language.state import State

MAX_CACHE_ENTRIES = 20_000
"""The limit on interned configuration sets, and separately on memoized transitions."""
MIN_CALLS_TO_BACKTRACK = 2
"""With fewer pending calls, a large closure is due to hidden actions or unknown state, and not to the calls."""
NO_CALLS: Mapping[int, Event] = {}
CACHE_MISS = ConfigSet((), {})
"""A sentinel for a transition that is not memoized yet, since None means forbidden."""


class MonitorAutomaton:
    """The lazily determinized automaton of a model, shared by the monitors of many runs. The `hidden` actions may
    happen at any time. Raises ParameterError for an unknown one, and NothingCheckedError without an initial state."""

    def __init__(self, model: Model, hidden: Sequence[str] = (), start: Sequence[State] = ()) -> None:
        """Runs begin in any of the `start` states, which default to the model's initial states."""
        self.model, self.interpreter = model, EventInterpreter(model, hidden)
        self.hidden = [Event(0, name) for name in hidden]
        self.initial = start or model.initial_states()
        if not self.initial:
            raise NothingCheckedError(f"{type(model).__name__} has no initial state")
        self._python_engine = PythonEngine(model)
        self.engine: StepEngine = self._python_engine
        self._compile_attempted = False
        self._interned: dict[Hashable, ConfigSet] = {}
        self.transitions: dict[Hashable, Position | None] = {}
        self.taken_actions: set[str | None] = set()
        self.has_ids = False
        """True once any run has referred to a node by a program id."""

    def initial_position(self) -> Position:
        """Return the automaton state in which a run begins, first compiling the model if `should_compile` is true."""
        if self.should_compile:
            self.compile()
        return self.intern([Configuration(self.engine.pack(state)) for state in self.initial])

    @property
    def unused_actions(self) -> list[str]:
        hidden = [event.action for event in self.hidden]
        return [name for name in self.interpreter.actions if name not in self.taken_actions and name not in hidden]

    @property
    def should_compile(self) -> bool:
        """True if the Python engine has used enough time to justify compiling, and that has not been attempted."""
        return self._python_engine.seconds > WARMUP_SECONDS and not self._compile_attempted

    def is_read_only(self, event: Event, slot: int | None) -> bool:
        """Return True if the event only observes the state, or is the return of a call that never changes it."""
        return event.action is None or (slot is not None and event.action in self._read_only_actions)

    @cached_property
    def _read_only_actions(self) -> frozenset[str]:
        """The actions that static analysis shows never change the state; empty if the model does not compile."""
        from quorate.compiler.compile import compile_model
        from quorate.compiler.ir_walk import write_set

        with contextlib.suppress(LoadError):
            actions = compile_model(self.model, ()).actions
            writers = {action.name for action in actions if action.receives is not None or write_set(action.body)}
            return frozenset(action.name for action in actions if action.name not in writers)
        return frozenset()

    def compile(self) -> None:
        """Switch to the compiled engine, unless the model does not compile."""
        if not self._compile_attempted:
            self._compile_attempted = True
            with contextlib.suppress(LoadError):
                self.engine = CompiledEngine(self.model)
                self.clear_caches()

    def clear_caches(self) -> None:
        self._interned.clear()
        self.transitions.clear()

    def intern(self, configs: Sequence[Configuration], calls: Mapping[int, Event] = NO_CALLS) -> Position:
        """Return the one shared automaton state for the given configurations and pending calls."""
        if len(configs) == 1 and not calls:
            return configs[0].state
        key = frozenset(configs), tuple((slot, event.key) for slot, event in calls.items())
        interned = self._interned.get(key)
        if interned is None:
            if len(self._interned) >= MAX_CACHE_ENTRIES:
                self.clear_caches()
            interned = self._interned[key] = ConfigSet(tuple(configs), calls)
        return interned


class RuntimeMonitor:
    """The monitor for one run of a program. It sets `failure` at the first step that the model forbids.

    Its methods raise ParameterError for an action or variable that the model lacks, UsageError if too many states are
    possible, OverlapLimitError if too many calls overlap, and KeyboardInterrupt once `interrupted` returns True.
    """

    def __init__(
        self, dfa: MonitorAutomaton, interrupted: Callable[[], bool] = lambda: False, *, max_history: int | None = None
    ) -> None:
        """`max_history` is the number of recent events retained for `trace`; None retains all of them."""
        self.dfa = dfa
        self.limit = CandidateStateLimit("report more of the state, or hide fewer actions", interrupted)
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
        configs = [c for c in self._full_closure().parents if all(other != slot for other, _ in c.linearized)]
        states = dict.fromkeys(config.state for config in configs or self._full_closure().parents)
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
        if isinstance(self.position, Linearization):
            return self.position.extend(self._search, Observation(event, None, self.position.calls, False)) is not None
        return bool(configs_after(self._closure(self.position), event, None, read_only=False))

    def observe(self, event: Event, call_id: int | None = None) -> None:
        """Advance over a completed step, or over the return of the pending call `call_id`."""
        self.advance(event, None if call_id is None else self._slots[call_id])
        if call_id is not None and self.failure is None:
            del self._slots[call_id]

    def advance(self, event: Event, slot: int | None, *, diagnose: bool = True) -> bool:
        """Advance over a completed step, or over the return of the call in `slot`. If it is forbidden, return False
        and, with `diagnose`, set `failure`."""
        if self.dfa.has_ids:
            event = self._interpret(event)
        position = self.position
        history: list[tuple[Position, Event, int | None]] = []
        for part in self._split_event(event) if event.state else (event,):
            try:
                after = self._next_position(position, part, slot)
            except UnboundIdError:
                self._enable_id_binding()
                return self.advance(event, slot, diagnose=diagnose)
            except TooManyOrdersError:
                after = self._backtrack(position, part, slot)
                if after is None and diagnose:
                    self._history += history
                    self._reject_after_backtracking(position, part if history else event)
                    return False
            if after is None:
                if diagnose:
                    self.failure = self.dfa.interpreter.diagnose(self.possible_states(slot), event, self.event_count)
                return False
            history.append((position, part, slot))
            position, slot = after, None
        self._history += history
        self.position = position
        self.event_count += 1
        self.dfa.taken_actions.add(event.action)
        return True

    @cached_property
    def _search(self) -> LinearizationSearch:
        return LinearizationSearch(self.engine, self.dfa.hidden, self.limit.interrupted)

    def _backtrack(self, position: Position, event: Event, slot: int | None) -> Position | None:
        """Return the position after an event by searching for one linearization, or None if there is none."""
        dfa, path, self.has_backtracked = self.dfa, Linearization.of(position), True
        event = dfa.interpreter.interpret(event)
        after = path.extend(self._search, Observation(event, slot, path.calls, dfa.is_read_only(event, slot)))
        if after is None or self._history.maxlen != 0:
            # `trace` needs the whole path.
            return after
        after = after.checkpoint(self._search)
        if after.length == 0 and len(after.roots) <= MAX_TRACKED_ORDERS:
            return dfa.intern([root.config for root in after.roots], after.calls)
        return after

    def _reject_after_backtracking(self, position: Position, event: Event) -> None:
        # No path reaches the event if its result contradicts an earlier observation.
        end = Linearization.of(position).end
        self._dead_ends = self._search.dead_ends or {end.config.state: end}
        states = [self.engine.unpack(state) for state in self._dead_ends]
        self.failure = self.dfa.interpreter.diagnose(states, event, self.event_count)

    def _interpret(self, event: Event) -> Event:
        """Convert an event to the model's values, replacing any program ids with node names."""
        if self.dfa.has_ids:
            return Event(
                event.line, event.action, *self.dfa.interpreter.convert_values(event, self.ids.bind), event.text
            )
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

    def _split_event(self, event: Event) -> tuple[Event, ...]:
        """Split an event into an action and a state observation if hidden actions or calls may run in between."""
        if event.action is None or not (self.dfa.hidden or as_config_set(self.position).calls):
            return (event,)
        line, text = event.line, event.text
        return Event(line, event.action, event.arguments, {}, text), Event(line, None, {}, event.state, text)

    def _next_position(self, position: Position, event: Event, slot: int | None) -> Position | None:
        """Return the memoized position after an event, or None if the event is forbidden. Raises TooManyOrdersError if
        the monitor must backtrack instead."""
        key, cache = (position, event.key, slot), self.dfa.transitions
        after = cache.get(key, CACHE_MISS)
        if after is CACHE_MISS:
            if len(cache) >= MAX_CACHE_ENTRIES:
                self.dfa.clear_caches()
            after = cache[key] = self._compute_next_position(position, event, slot)
        return after

    def _compute_next_position(self, position: Position, event: Event, slot: int | None) -> Position | None:
        dfa, engine = self.dfa, self.engine
        if event.action in dfa.interpreter.arguments and not dfa.hidden:
            # Fast path: without hidden actions or pending calls, no silent step can precede the event.
            steps = (
                self._steps_from(position, event) if isinstance(position, ConfigSet) else engine.steps(position, event)
            )
            if len(steps) == 1:
                return steps[0][1]
            if steps:
                return dfa.intern([Configuration(state) for state in {after: None for _, after in steps}])
        # Convert values only on the slow path, because most programs already report them in the model's form.
        event = dfa.interpreter.interpret(event)
        current = as_config_set(position)
        if isinstance(current, Linearization):
            raise TooManyOrdersError
        limit = self.limit
        if len(current.calls) >= MIN_CALLS_TO_BACKTRACK:
            limit = OrderLimit(limit.hint, limit.interrupted)
        closure = SilentClosure(engine, dfa.hidden, current, limit)
        configs = drop_subsumed_configs(configs_after(closure, event, slot, dfa.is_read_only(event, slot)))
        calls = {other: call for other, call in current.calls.items() if other != slot}
        return dfa.intern(configs, calls) if configs else None

    def _steps_from(self, current: ConfigSet, event: Event) -> Matches:
        """Return the matching steps from every configuration, or none if a call is pending or some are unknown."""
        configs = () if current.calls or isinstance(current, Linearization) else current.configs
        return [step for config in configs for step in self.engine.steps(config.state, event)]

    def _closure(self, position: Position) -> SilentClosure:
        return SilentClosure(self.engine, self.dfa.hidden, as_config_set(position), self.limit)

    def _full_closure(self) -> SilentClosure:
        closure = self._closure(self.position)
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
