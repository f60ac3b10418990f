"""Monitor configurations: a model state together with the pending calls that have already taken effect.

After each event the monitor keeps every configuration that is still possible. A pending call takes effect atomically at
some point before it returns, and hidden actions may happen at any time. Both are explored only as far as an event
requires: just-in-time linearization (Lowe, Testing for linearizability, 2017).
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from typing import NamedTuple

from quorate.extensions.conformance import limits
from quorate.extensions.conformance.event import Event, EventKind
from quorate.extensions.conformance.matching_steps import PackedArgs, StepEngine

MAX_TRACKED_ORDERS = 200
"""The most configurations that the monitor tracks for overlapping calls."""

type CallOutcome = tuple[PackedArgs, Hashable] | None
"""The arguments that the model chose for a pending call and the state directly after its step, both of which the call's
end may report. The state is None if the end cannot report it. The outcome is None if it is known to match the end."""
type CallSet = frozenset[tuple[int, CallOutcome]]
"""A set of pending calls, as pairs of slot and outcome."""
type SilentStep = tuple[int | None, Event, PackedArgs, Hashable]
"""A step of a pending call or hidden action: (slot, or None if hidden; event; arguments; successor)."""


def call_outcome(call: Event, arguments: PackedArgs, after: Hashable) -> CallOutcome:
    """Return the outcome of a pending call that takes the step with `arguments` to the state `after`."""
    return arguments, (None if call.kind is EventKind.BEGIN_WITH_FINAL_STATE else after)


def matches_outcome(engine: StepEngine, outcome: CallOutcome, end: Event) -> bool:
    """Return True if the end of a call agrees with the step that the call is assumed to have taken."""
    if end.is_cancellation:
        return False
    if outcome is None:
        return True
    arguments, after = outcome
    return engine.matches_args(arguments, end) and (after is None or not end.state or engine.matches_state(after, end))


class Configuration(NamedTuple):
    """A model state, plus the pending calls that already took effect (`linearized`) or may have run as `reads`."""

    state: Hashable
    linearized: CallSet = frozenset()
    reads: CallSet = frozenset()


class ConfigEdge(NamedTuple):
    """A step out of the configuration `source`. `slot` identifies the pending call that took the step, if any."""

    source: Configuration
    arguments: PackedArgs
    event: Event
    slot: int | None = None


class ConfigSet:
    """The monitor configurations possible between two events, and the pending `calls`. Instances are interned."""

    __slots__ = ("calls", "configs")

    def __init__(self, configs: tuple[Configuration, ...], calls: Mapping[int, Event]) -> None:
        self.configs, self.calls = configs, calls


Position = Hashable
"""The monitor's position between two events: a `ConfigSet`, or a bare state if only one state is possible and no call
is pending. Most programs report enough to stay in the second case."""


def as_config_set(position: Position) -> ConfigSet:
    return position if isinstance(position, ConfigSet) else ConfigSet((Configuration(position),), {})


class SilentClosure:
    """A breadth-first search of the configurations reachable by silent steps: hidden actions and pending calls.

    `parents` maps each configuration to the edge that reached it, or to None for a starting one. `roots` maps each
    starting configuration to its form in `start`, before any read-only calls were added to it.
    """

    def __init__(
        self, engine: StepEngine, hidden: list[Event], start: ConfigSet, max_size: int, interrupted: Callable[[], bool]
    ) -> None:
        """`expand` raises TooManyConfigsError beyond `max_size` configurations."""
        self.engine = engine
        self.start = start
        self.max_size = max_size
        self.interrupted = interrupted
        self.silent_events = [*((None, event) for event in hidden), *start.calls.items()]
        self.parents: dict[Configuration, ConfigEdge | None] = {}
        self.roots: dict[Configuration, Configuration] = {}
        self._queue: list[Configuration] = []
        self._step_cache: dict[Hashable, tuple[CallSet, list[SilentStep]]] = {}
        self._read_cache: dict[tuple[Hashable, CallSet], CallSet] = {}
        for config in start.configs:
            self.roots.setdefault(self._enqueue(config, None), config)

    def __iter__(self) -> Iterator[Configuration]:
        # `expand` appends to the queue during iteration.
        for config in self._queue:
            if self.interrupted():
                raise KeyboardInterrupt
            yield config

    def _silent_steps(self, state: Hashable) -> tuple[CallSet, list[SilentStep]]:
        """Return the pending calls that can take effect without changing `state`, and the steps that change it."""
        if state not in self._step_cache:
            steps = [
                (slot, event, arguments, after)
                for slot, event in self.silent_events
                for arguments, after in self.engine.steps(state, event)
            ]
            reads = [
                (slot, call_outcome(event, arguments, after))
                for slot, event, arguments, after in steps
                if after == state and slot is not None
            ]
            self._step_cache[state] = frozenset(reads), [step for step in steps if step[3] != state]
        return self._step_cache[state]

    def _possible_reads(self, state: Hashable, linearized: CallSet) -> CallSet:
        """Return the calls, except the `linearized` ones, that can take effect in `state` without changing it."""
        key = state, linearized
        if key not in self._read_cache:
            slots = {slot for slot, _ in linearized}
            self._read_cache[key] = frozenset([call for call in self._silent_steps(state)[0] if call[0] not in slots])
        return self._read_cache[key]

    def _enqueue(self, config: Configuration, edge: ConfigEdge | None) -> Configuration:
        """Add the read-only calls enabled in a configuration's state, enqueue the result if new, and return it."""
        state, linearized, reads = config
        if self.start.calls:
            possible = self._possible_reads(state, linearized)
            if not possible <= reads:
                config = Configuration(state, linearized, reads | possible)
        if config not in self.parents:
            self.parents[config] = edge
            self._queue.append(config)
            if edge is not None and len(self._queue) > self.max_size:
                raise limits.TooManyConfigsError
        return config

    def expand(self, config: Configuration, skip_slot: int | None = None) -> None:
        """Enqueue the successors under hidden actions and under calls not yet linearized, except `skip_slot`."""
        if not self.silent_events:
            return
        state, linearized, reads = config
        excluded = {skip_slot, *(slot for slot, _ in linearized)} - {None}
        for slot, event, arguments, after in self._silent_steps(state)[1]:
            if slot is None:
                self._enqueue(Configuration(after, linearized, reads), ConfigEdge(config, arguments, event))
            elif slot not in excluded:
                call = slot, call_outcome(event, arguments, after)
                successor = Configuration(after, linearized | {call}, without_slot(reads, slot))
                self._enqueue(successor, ConfigEdge(config, arguments, event, slot))


def without_slot(calls: CallSet, slot: int | None) -> CallSet:
    return frozenset([call for call in calls if call[0] != slot]) if calls and slot is not None else calls


def configs_after(
    closure: SilentClosure, event: Event, slot: int | None, read_only: bool
) -> dict[Configuration, ConfigEdge | Configuration]:
    """Return the configurations that are possible after an event, or after the call in `slot` returns.

    Each maps to the edge that the event took, or to the preceding configuration if the call took effect earlier.
    `read_only` means that the action never changes the state, so any silent step can be postponed until after it.
    Raises TooManyConfigsError if the closure or the result is too large.
    """
    if event.is_cancellation:
        return _configs_without_call(closure, slot)
    engine, reached = closure.engine, dict[Configuration, ConfigEdge | Configuration]()
    for config in closure:
        state, reads = config.state, without_slot(config.reads, slot)
        linearized = [outcome for call_slot, outcome in config.linearized if call_slot == slot]
        if linearized:
            if matches_outcome(engine, linearized[0], event):
                reached.setdefault(Configuration(state, without_slot(config.linearized, slot), reads), config)
            continue
        # The reads that were removed above belong to the returning call.
        call_reads = config.reads - reads if len(reads) < len(config.reads) else ()
        has_read = any(matches_outcome(engine, outcome, event) for _, outcome in call_reads)
        if has_read or (event.action is None and engine.matches_state(state, event)):
            reached.setdefault(Configuration(state, config.linearized, reads), config)
        if event.action is not None:
            for arguments, after in engine.steps(state, event):
                has_read = has_read or after == state
                reached.setdefault(
                    Configuration(after, config.linearized, reads), ConfigEdge(config, arguments, event, slot)
                )
        if len(reached) > limits.MAX_POSSIBLE_STATES:
            raise limits.TooManyConfigsError
        if not (read_only and has_read):
            closure.expand(config, slot)
    return reached


def _configs_without_call(closure: SilentClosure, slot: int | None) -> dict[Configuration, ConfigEdge | Configuration]:
    """Return the starting configurations in which the call in `slot` has not changed the state."""
    return {
        config._replace(reads=without_slot(config.reads, slot)): config
        for config in closure.roots
        if all(other != slot for other, _ in config.linearized)
    }


def drop_subsumed_configs(configs: Iterable[Configuration]) -> tuple[Configuration, ...]:
    """Drop each configuration that differs from another only in having a subset of its read-only calls."""
    groups: dict[tuple[Hashable, CallSet], list[Configuration]] = {}
    for config in configs:
        group = groups.setdefault((config.state, config.linearized), [])
        if not any(config.reads <= other.reads for other in group):
            group[:] = [*(other for other in group if not other.reads <= config.reads), config]
    return tuple(config for group in groups.values() for config in group)
