"""Runtime monitoring of code that runs on its own, on any event loop or thread, and reports its steps."""

import logging
import sys
import threading
from collections.abc import Callable, Hashable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any, NoReturn

from quorate.data.errors import NothingCheckedError, UsageError
from quorate.extensions.conformance.adapter import Adapter, NotAsTheModel, action_name, require_adapter_class
from quorate.extensions.conformance.automaton import MonitorAutomaton
from quorate.extensions.conformance.call_pairing import complete_call
from quorate.extensions.conformance.event import Event, EventKind
from quorate.extensions.conformance.format_steps import format_failing_run
from quorate.extensions.conformance.log_line import LogEvent, make_event, parse_log_record
from quorate.extensions.conformance.monitor import RuntimeMonitor
from quorate.extensions.conformance.normalize_values import normalize_value
from quorate.extensions.conformance.reported_steps import CONTEXT_LISTENER, GLOBAL_LISTENERS, NO_OBSERVED_STATE
from quorate.extensions.conformance.tracebacks import caller_traceback
from quorate.language.model import as_model_instance

NO_STEP_MESSAGE = "the code reported no step, so nothing was checked"
NO_STEP_HINT = 'call quorate.step("...") where the code takes a step of the model'


@contextmanager
def judged(adapter: type[Adapter]) -> Iterator[MonitoredRun]:
    """Check the steps that code reports inside this block against the adapter's model, on any event loop:

        with judged(Jobs):
            asyncio.run(deploy())

    At the end of the block, raises NotAsTheModel if the code took a step that the model forbids, and
    NothingCheckedError if it reported no step. Call `check()` on the yielded object to raise a violation earlier, for
    example after each callback of an event loop that explores its own schedules.
    """
    require_adapter_class(adapter)
    monitor = RuntimeMonitor(MonitorAutomaton(as_model_instance(adapter.model), adapter.hidden))
    with attach_monitor(adapter(), monitor, threading.RLock()) as listener:
        GLOBAL_LISTENERS.append(listener)
        try:
            yield listener
        finally:
            GLOBAL_LISTENERS.remove(listener)
        listener.check()
    if not monitor.event_count:
        raise NothingCheckedError(NO_STEP_MESSAGE, hint=NO_STEP_HINT)


class MonitoredRun(logging.Handler):
    """A listener and logging handler that forwards reported steps and log records to the monitor."""

    def __init__(
        self, adapter: Adapter, monitor: RuntimeMonitor, lock: AbstractContextManager[Any] | None = None
    ) -> None:
        """`lock` serializes reports if several threads may send them."""
        super().__init__()
        self._adapter, self._monitor, self._lock, self._reports = adapter, monitor, lock or nullcontext(), 0
        self._error: Exception | None = None
        self.on_action: Callable[[Event], None] | None = None
        """An optional callback that receives each event that names an action, when the code reports it."""
        self._pending: dict[Hashable, LogEvent] = {}

    def check(self) -> None:
        """Raise the first error in the reports so far; a violation lists the steps that the code took. Errors are
        deferred to this method because the reporting code might catch them."""
        if isinstance(self._error, NotAsTheModel):
            raise NotAsTheModel(format_failing_run(self._monitor)) from None
        self.raise_if_failed()

    def raise_if_failed(self) -> None:
        """Raise the first error like `check`, but skip the slow reconstruction of the steps."""
        if self._error is not None:
            raise self._error

    def emit(self, record: logging.LogRecord) -> None:
        """Translate a log record with the adapter and pass the resulting event to the monitor."""
        if self._error is None:
            with self._lock, self._defer_errors():
                event = make_event(self._reports + 1, self._adapter.observe(parse_log_record(record)))
                if event is not None:
                    self._handle_log_event(event)

    def _handle_log_event(self, event: LogEvent) -> None:
        """Pass a log event to the monitor, pairing the end of a step with the line that began it."""
        if event.begins is not None:
            self._reports += 1
            self._pending[event.begins] = event
            self._monitor.begin_call(event)
            return
        opening = self._pending.pop(event.ends, None)
        if opening is not None:
            self._check_event(complete_call(opening, event, self._monitor.dfa.interpreter), opening.line)
        elif event.completes_step and (event.action is not None or event.state):
            # A step may have begun before the monitor was attached. An empty event must not count as a checked step.
            self._check_event(event)

    def observe(self, report: Mapping[str, Any]) -> None:
        if self._error is None:
            with self._lock, self._defer_errors():
                action, state = action_name(report["action"]), report.get("state", NO_OBSERVED_STATE)
                if not isinstance(state, Mapping):
                    self._reject_positional_argument(action, state)
                event = Event(self._reports + 1, action, _snapshot(report["arguments"]), _snapshot(state))
                self._check_event(event, report.get("returns"))

    def _reject_positional_argument(self, action: str, value: Any) -> NoReturn:
        """Raise UsageError for an action argument that was passed to `step` in the position of the state."""
        names = list(self._monitor.dfa.interpreter.argument_types.get(action, ())) or ["name"]
        raise UsageError(
            f"step({action!r}, {value!r}) must pass its argument by keyword", hint=f"write {names[0]}={value!r}"
        )

    def begin_call(self, action: str, arguments: Mapping[str, Any]) -> int:
        """Begin a call that takes effect atomically before it returns, and return its id."""
        with self._lock:
            self._reports += 1
            call_id = self._reports
            if self._error is None:
                with self._defer_errors():
                    # A `during` block reports no state.
                    kind = EventKind.BEGIN_WITH_FINAL_STATE
                    self._monitor.begin_call(Event(call_id, action_name(action), arguments, kind=kind))
            return call_id

    def _check_event(self, event: Event, call_id: int | None = None) -> None:
        self._reports += 1
        if self.on_action is not None and event.action is not None and not event.is_cancellation:
            self.on_action(event)
        self._monitor.observe(event, call_id)
        if self._monitor.failure is not None:
            raise NotAsTheModel

    @contextmanager
    def _defer_errors(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:  # noqa: BLE001 - it must fail the test, not the code under test
            # Point the traceback at the line that reported the step instead of at the monitor.
            error = error.with_traceback(caller_traceback(sys._getframe()))
            self._error = self._error or error


def _snapshot(values: Mapping[str, Any]) -> Mapping[str, Any]:
    """Copy any containers among reported values. The program may change them before a failure report reads them."""
    has_containers = any(isinstance(value, dict | list | set) for value in values.values())
    return normalize_value(values) if has_containers else values


@contextmanager
def attach_monitor(
    adapter: Adapter, monitor: RuntimeMonitor, lock: AbstractContextManager[Any] | None = None
) -> Iterator[MonitoredRun]:
    """Forward the steps reported in this context, and the records of the adapter's logger, to the monitor."""
    listener = MonitoredRun(adapter, monitor, lock)
    token = CONTEXT_LISTENER.set(listener)
    logger = logging.getLogger(adapter.logger) if adapter.logger is not None else None
    old_level = logger.level if logger is not None else 0
    if logger is not None:
        logger.addHandler(listener)
        logger.setLevel(logging.DEBUG)
    try:
        yield listener
    finally:
        CONTEXT_LISTENER.reset(token)
        if logger is not None:
            logger.removeHandler(listener)
            logger.setLevel(old_level)
