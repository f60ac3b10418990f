"""Trace validation: decide whether a partial log is a behavior of the model, by tracking the possible states.

See Pressler, Verifying software traces against a formal specification with TLA+ and TLC, 2018.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain, islice
from typing import TypeAlias

from quorate.analyses.conformance.event import ConformanceFailure, Event
from quorate.analyses.conformance.inferred_steps import LogExplanation
from quorate.analyses.conformance.logs.hidden_step_inference import LogExplainer
from quorate.analyses.conformance.logs.line import LogEvent
from quorate.analyses.conformance.logs.pending_operations import PendingCalls
from quorate.analyses.conformance.logs.trace_slicing import SlicingMonitor
from quorate.analyses.conformance.monitor import MonitorAutomaton, RuntimeMonitor
from quorate.data.errors import NothingCheckedError
from quorate.language.model import Model
from quorate.language.state import State

EXPLANATION_WINDOW = 200
"""The number of events on each side of a failure that an explanation covers."""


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


LogVerdict: TypeAlias = ConformingLog | ConformanceFailure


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

    Raises ParameterError for an event or hidden action that the model lacks, UsageError if too many states are
    possible, OverlapLimitError if too many operations overlap, NothingCheckedError if the log has no action or state,
    and KeyboardInterrupt once `interrupted` returns True.
    """
    dfa = MonitorAutomaton(model, hidden, start)
    monitor = SlicingMonitor(RuntimeMonitor(dfa, interrupted, max_history=0))
    pending = PendingCalls(from_start=not start)
    peak, is_informative, has_calls = 1, False, False
    recent = deque[tuple[list[Hashable], Event]](maxlen=EXPLANATION_WINDOW)
    if explain:
        monitor.compile()
    events = iter(events)
    for event in events:
        if interrupted():
            raise KeyboardInterrupt
        is_informative = is_informative or event.action is not None or bool(event.state)
        if not has_calls and isinstance(event, LogEvent) and event.begins is not None:
            # Compile now, because the engine cannot be switched while a call is pending.
            has_calls = True
            monitor.compile()
        states = monitor.packed_states(pending.node_of(event)) if explain else None
        step = pending.dispatch(monitor, event)
        if states is not None:
            recent.append((states, step))
        if monitor.failure is not None:
            dfa.interpreter.validate_values(step)
            node_id = monitor.failing_node() if event_node_id(step) is None else event_node_id(step)
            failure = replace(monitor.failure, node_id=node_id)
            rest = pending.completed_steps(events)
            explanation = _explain_failure(dfa, failure, recent, rest, interrupted) if explain else None
            return replace(failure, explanation=explanation)
        state_count = monitor.config_count
        on_event(event, state_count)
        if state_count > peak:
            peak = state_count
        if dfa.should_compile:
            monitor.compile()
    if monitor.limit_error is not None:
        raise monitor.limit_error
    if not is_informative:
        hint = "make the adapter's observe return an action or a state for the relevant lines"
        raise NothingCheckedError("the log has no action or state to check", hint=hint)
    if not monitor.event_count:
        hint = 'make the adapter\'s observe return "ends" for the line that ends a step'
        raise NothingCheckedError("no step in the log ever ends", hint=hint)
    unused, has_backtracked = tuple(dfa.unused_actions), monitor.monitor.has_backtracked
    return ConformingLog(monitor.event_count, monitor.config_count, peak, unused, monitor.node_count, has_backtracked)


def event_node_id(event: Event) -> Hashable:
    """Return the id of the node that an event belongs to in a per-node check, or None."""
    return event.node_id if isinstance(event, LogEvent) else None


def _explain_failure(
    dfa: MonitorAutomaton,
    failure: ConformanceFailure,
    recent: Iterable[tuple[list[Hashable], Event]],
    events: Iterator[Event],
    interrupted: Callable[[], bool],
) -> LogExplanation:
    """Infer the unreported steps that would explain the events around a failure."""

    def is_in_failing_slice(event: Event) -> bool:
        is_step = not isinstance(event, LogEvent) or event.begins is None
        return is_step and event_node_id(event) in (None, failure.node_id)

    past = [(states, event) for states, event in recent if is_in_failing_slice(event)]
    rest = islice(filter(is_in_failing_slice, events), EXPLANATION_WINDOW)
    interpret = dfa.interpreter.interpret
    return LogExplainer(dfa, interrupted).explain(past[0][0], map(interpret, chain((event for _, event in past), rest)))
