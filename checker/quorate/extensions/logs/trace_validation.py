"""Trace validation: decide whether a partial log is a behavior of the model, by tracking the possible states.

See Pressler, Verifying software traces against a formal specification with TLA+ and TLC, 2018.
"""

from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import chain, islice

from quorate.data.errors import NothingCheckedError
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.event import ConformanceFailure, Event
from quorate.extensions.conformance.inferred_steps import LogExplanation
from quorate.extensions.conformance.limits import TooManyStepsError
from quorate.extensions.conformance.log_line import LogEvent
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.extensions.logs.hidden_step_inference import LogExplainer
from quorate.extensions.logs.pending_operations import PendingCalls
from quorate.extensions.logs.trace_slicing import SlicingMonitor
from quorate.language.model import Model
from quorate.language.state import State

EXPLANATION_WINDOW = 200
"""The number of events on each side of a failure that an explanation covers."""
POLL_INTERVAL = 64
"""The number of events between polls for an interrupt. The monitor itself polls during any expensive event."""
MAX_REPLAYED_EVENTS = 20_000
"""The number of events at the start of a log that are retained for a replay (see `validate_events`)."""


@dataclass(frozen=True)
class ConformingLog:
    """The result for a log that is a behavior of the model. `final_states` and `peak_states` count the states possible
    at its end and at its most ambiguous point. `node_count` is the number of slices in a per-node check. Both state
    counts are lower bounds if the monitor `has_backtracked`."""

    event_count: int
    final_states: int
    peak_states: int
    unused_actions: tuple[str, ...]
    node_count: int = 0
    has_backtracked: bool = False


type LogVerdict = ConformingLog | ConformanceFailure


def validate_log(
    model: Model,
    events: Iterable[Event],
    *,
    hidden: Sequence[str] = (),
    start: Sequence[State] = (),
    explain: bool = False,
    interrupted: Callable[[], bool] = lambda: False,
    on_event: Callable[[Event, int], None] = lambda _, __: None,
) -> LogVerdict:
    """Check that the events of a log are a behavior of the model.

    The `hidden` actions may occur any number of times between two lines. The log begins in one of the `start` states,
    which default to the initial states. With `explain`, a failure includes the unreported steps that would explain it.
    `on_event` receives each accepted event and the number of states that are possible after it.

    Raises ParameterError for an event or hidden action that the model lacks, MonitorLimitError if too many executions
    match the log, NothingCheckedError if the log has no action or state, and KeyboardInterrupt once `interrupted`
    returns True.
    """
    dfa = MonitorAutomaton(model, hidden, start, interrupted)
    return validate_events(dfa, events, from_start=not start, explain=explain, on_event=on_event)


def validate_events(
    dfa: MonitorAutomaton,
    events: Iterable[Event],
    *,
    from_start: bool,
    explain: bool,
    on_event: Callable[[Event, int], None],
    expects_end_states: bool = False,
) -> LogVerdict:
    """Check events like `validate_log`, with an existing automaton.

    The line that ends a call may report the state after the call's step. Recording that state for every pending call
    multiplies the configurations, and few logs need it. Unless `expects_end_states` is set, recording therefore starts
    at the first such line, with a replay of the earlier events.
    """
    validation = _Validation(dfa, from_start=from_start, explain=explain, expects_end_states=expects_end_states)
    replayable: list[Event] | None = None if expects_end_states else []
    peak_states = 1
    events = iter(events)
    for index, event in enumerate(events):
        if not index % POLL_INTERVAL and dfa.interrupted():
            raise KeyboardInterrupt
        if event.state and validation.pending.reports_end_state(event):
            if replayable is not None:
                validation = _Validation(dfa, from_start=from_start, explain=explain, expects_end_states=True)
                for earlier in replayable:
                    validation.advance(earlier)
            validation.pending.expects_end_states = True
            replayable = None
        step = validation.advance(event)
        if validation.monitor.failure is not None:
            return validation.failure(step, events)
        state_count = validation.monitor.config_count
        on_event(event, state_count)
        if state_count > peak_states:
            peak_states = state_count
        if replayable is not None:
            replayable.append(event)
            if len(replayable) > MAX_REPLAYED_EVENTS:
                replayable = None
    return validation.success(peak_states)


class _Validation:
    """One pass of the monitor over a log."""

    def __init__(self, dfa: MonitorAutomaton, *, from_start: bool, explain: bool, expects_end_states: bool) -> None:
        self.dfa = dfa
        self.explain = explain
        self.monitor = SlicingMonitor(RuntimeMonitor(dfa, max_history=0))
        self.pending = PendingCalls(dfa.interpreter, from_start=from_start, expects_end_states=expects_end_states)
        self._has_calls = False
        self._has_checked_step = False
        self._recent = deque[tuple[list[Hashable], Event]](maxlen=EXPLANATION_WINDOW)

    def advance(self, event: Event) -> Event:
        """Pass an event to the monitor and return it, merged with its begin event if it ends a call."""
        monitor = self.monitor
        if isinstance(event, LogEvent) and event.begins is not None:
            self._has_calls = True
        if not self.dfa.is_engine_final and (
            self._has_calls or self.explain or self.dfa.hidden or self.dfa.should_compile
        ):
            # One event may need thousands of states, and the engine cannot be switched within an event or a call.
            monitor.compile()
        states = monitor.packed_states(self.pending.node_of(event)) if self.explain else None
        count = monitor.event_count
        step = self.pending.dispatch(monitor, event)
        if states is not None:
            self._recent.append((states, step))
        if monitor.event_count > count and (step.action is not None or step.state):
            self._has_checked_step = True
        return step

    def failure(self, step: Event, rest: Iterator[Event]) -> ConformanceFailure:
        """Return the verdict for a rejected step. An interrupt or a limit only cuts its explanation short."""
        assert self.monitor.failure is not None
        self.dfa.interpreter.validate_values(step)
        node_id = self.monitor.failing_node() if event_node_id(step) is None else event_node_id(step)
        failure = replace(self.monitor.failure, node_id=node_id)
        if self.explain:
            with suppress(KeyboardInterrupt, TooManyStepsError):
                explanation = _explain_failure(self.dfa, failure, self._recent, self.pending.completed_steps(rest))
                return replace(failure, explanation=explanation)
        return failure

    def success(self, peak_states: int) -> ConformingLog:
        """Return the verdict at the end of the log, unless a slice is undecided or nothing was checked."""
        monitor = self.monitor
        if monitor.limit_error is not None:
            raise monitor.limit_error
        if not self._has_checked_step and self._has_calls:
            hint = 'make the adapter\'s observe return "ends" for the line that ends a step'
            raise NothingCheckedError("no step in the log ever ends", hint=hint)
        if not self._has_checked_step:
            hint = "make the adapter's observe return an action or a state for the relevant lines"
            raise NothingCheckedError("the log has no action or state to check", hint=hint)
        return ConformingLog(
            monitor.event_count,
            monitor.config_count,
            peak_states,
            tuple(self.dfa.unused_actions),
            monitor.node_count,
            monitor.monitor.has_backtracked,
        )


def event_node_id(event: Event) -> Hashable:
    """Return the id of the node that an event belongs to in a per-node check, or None."""
    return event.node_id if isinstance(event, LogEvent) else None


def _explain_failure(
    dfa: MonitorAutomaton,
    failure: ConformanceFailure,
    recent: Iterable[tuple[list[Hashable], Event]],
    events: Iterator[Event],
) -> LogExplanation | None:
    """Infer the unreported steps that would explain the events around a failure."""

    def is_in_failing_slice(event: Event) -> bool:
        is_step = not isinstance(event, LogEvent) or event.completes_step
        return is_step and event_node_id(event) in (None, failure.node_id)

    past = [(states, event) for states, event in recent if is_in_failing_slice(event)]
    if not past:
        return None
    rest = islice(filter(is_in_failing_slice, events), EXPLANATION_WINDOW)
    interpret = dfa.interpreter.interpret
    return LogExplainer(dfa).explain(past[0][0], map(interpret, chain((event for _, event in past), rest)))
