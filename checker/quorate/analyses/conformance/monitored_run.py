"""Code that runs by itself, with its model as the judge, whatever loop it runs on."""

from __future__ import annotations

import logging
import sys
import threading
from collections.abc import Callable, Hashable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any, NoReturn

from quorate.analyses.conformance.adapter import Adapter, NotAsTheModel, name_of, refuse_other
from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.format_steps import up_to_failure
from quorate.analyses.conformance.logs.line import LogEvent, event_of, said_by
from quorate.analyses.conformance.monitor import Judge, Rules
from quorate.analyses.conformance.reported_steps import LISTENER, NOTHING, OF_THREADS
from quorate.analyses.conformance.tracebacks import place_of_call
from quorate.data.errors import NothingCheckedError, UsageError
from quorate.language.model import instance

NO_STEP = "the code reported no step, so that nothing was judged"
HINT = 'call quorate.step("...") where the code takes a step of the model'


@contextmanager
def judged(adapter: type[Adapter]) -> Iterator[JudgedRun]:
    """Judge what the code in this block reports, in any test and on any event loop:

        with judged(Jobs):
            asyncio.run(deploy())

    Raises NotAsTheModel at the end of the block if the code took a step that the model forbids, and NothingCheckedError
    if it reported none. `check()` of what the block is given raises it at once: a loop that explores schedules of its
    own can call it after each callback.
    """
    refuse_other(adapter)
    judge = Judge(Rules(instance(adapter.model), adapter.hidden))
    with listening(adapter(), judge, threading.RLock()) as heard:
        OF_THREADS.append(heard)
        try:
            yield heard
        finally:
            OF_THREADS.remove(heard)
        heard.check()
    if not judge.events:
        raise NothingCheckedError(NO_STEP, hint=HINT)


class JudgedRun(logging.Handler):
    """Hands what the code reports, and what it logs, to the judge."""

    def __init__(self, adapter: Adapter, judge: Judge, turn: AbstractContextManager[Any] | None = None) -> None:
        """`turn` lets one thread at a time report, if there are several."""
        super().__init__()
        self._adapter, self._judge, self._turn, self._lines = adapter, judge, turn or nullcontext(), 0
        self._error: Exception | None = None
        self.told: Callable[[str], None] | None = None
        """Is called with the name of each action, where the code reports it."""
        self._begun: dict[Hashable, LogEvent] = {}

    def check(self) -> None:
        """Raise what is wrong with the reports up to now, with the steps that the code took. It is not raised where the
        code reports, which might catch it."""
        if isinstance(self._error, NotAsTheModel):
            raise NotAsTheModel(up_to_failure(self._judge)) from None
        self.stop()

    def stop(self) -> None:
        """The same without the steps, which take long to find."""
        if self._error is not None:
            raise self._error

    def emit(self, record: logging.LogRecord) -> None:
        """The code has logged something."""
        if self._error is None:
            with self._turn, self._kept():
                event = event_of(self._lines + 1, self._adapter.observe(said_by(record)))
                if event is not None:
                    self._log(event)

    def _log(self, event: LogEvent) -> None:
        """Judge what a line of the log says. Its step may have begun in another one."""
        if event.begins is not None:
            self._lines += 1
            self._begun[event.begins] = event
            self._judge.call(event)
            return
        first = self._begun.pop(event.ends, None)
        if first is None:
            self._judge_it(event)
        else:
            self._judge_it(first.ended_by(event), first.line)

    def hear(self, report: Mapping[str, Any]) -> None:
        """Something has happened."""
        if self._error is None:
            with self._turn, self._kept():
                action, state = name_of(report["action"]), report.get("state", NOTHING)
                if not isinstance(state, Mapping):
                    self._refuse(action, state)
                self._judge_it(Event(self._lines + 1, action, report["arguments"], state), report.get("returns"))

    def _refuse(self, action: str, given: Any) -> NoReturn:
        """Refuse an argument without a name: in its place is what can be seen of the state."""
        names = self._judge.rules.words.arguments.get(action) or ["name"]
        raise UsageError(f"step({action!r}, {given!r}) does not name its argument", hint=f"write {names[0]}={given!r}")

    def call(self, action: str, arguments: Mapping[str, Any]) -> int:
        """A step begins that takes effect at one moment before it returns."""
        with self._turn:
            self._lines += 1
            number = self._lines
            if self._error is None:
                with self._kept():
                    self._judge.call(Event(number, name_of(action), arguments))
            return number

    def _judge_it(self, event: Event, call: int | None = None) -> None:
        self._lines += 1
        if self.told is not None and event.action is not None:
            self.told(event.action)
        self._judge.hear(event, call)
        if self._judge.failure is not None:
            raise NotAsTheModel

    @contextmanager
    def _kept(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:  # noqa: BLE001 - the test fails with it, not the code
            # what matters is where the code says it, and not how it is read
            error = error.with_traceback(place_of_call(sys._getframe()))
            self._error = self._error or error


@contextmanager
def listening(adapter: Adapter, judge: Judge, turn: AbstractContextManager[Any] | None = None) -> Iterator[JudgedRun]:
    """Have the judge hear what this thread does."""
    heard = JudgedRun(adapter, judge, turn)
    token = LISTENER.set(heard)
    logger = logging.getLogger(adapter.logger) if adapter.logger is not None else None
    level = logger.level if logger is not None else 0
    if logger is not None:
        logger.addHandler(heard)
        logger.setLevel(logging.DEBUG)
    try:
        yield heard
    finally:
        LISTENER.reset(token)
        if logger is not None:
            logger.removeHandler(heard)
            logger.setLevel(level)
