"""Starting, joining and shutting down simulated threads, through replacements for the `_thread` primitives."""

import _queue
import _thread
import logging
import threading
from _thread import start_joinable_thread, start_new_thread
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, nullcontext, suppress
from contextvars import Context
from typing import Any

from quorate.extensions.conformance.reported_steps import CONTEXT_LISTENER
from quorate.extensions.conformance.simulation.choice_sequence import ChoiceSequence
from quorate.extensions.conformance.simulation.clock import VirtualClock
from quorate.extensions.conformance.simulation.threads.crashes import CURRENT_INCARNATION, adopt_thread
from quorate.extensions.conformance.simulation.threads.existing_locks import ExistingLockPatcher
from quorate.extensions.conformance.simulation.threads.locks import Lock, RLock, SimpleQueue
from quorate.extensions.conformance.simulation.threads.multiprocessing_pools import discard_thread_pools
from quorate.extensions.conformance.simulation.threads.pools import TemporaryPoolShutdown, pool_of_thread
from quorate.extensions.conformance.simulation.threads.preemption import PreemptionInjector
from quorate.extensions.conformance.simulation.threads.scheduler import (
    NO_PREEMPTION,
    TIME_LIMIT,
    NeverEnds,
    SimThread,
    ThreadScheduler,
    current_scheduler,
)

NO_KWARGS: Mapping[str, Any] = {}


@contextmanager
def schedule_threads(
    clock: VirtualClock, choices: ChoiceSequence, time_limit: float = TIME_LIMIT
) -> Iterator[ThreadScheduler]:
    """Run the calling thread, and all threads started in this block, under a new scheduler."""
    ThreadScheduler.current = scheduler = ThreadScheduler(clock, choices, time_limit)
    clock.on_sleep = scheduler.sleep
    try:
        if choices.pool.has_busy_wait:
            start_tracing(scheduler)
        yield scheduler
        if scheduler.interruption is not None:
            # The cleanup in the code under test has replaced or swallowed it.
            raise scheduler.interruption
    finally:
        try:
            if scheduler.started_count:
                _shut_down_threads(scheduler)
        finally:
            ThreadScheduler.current = clock.on_sleep = None
            if scheduler.tracer is not None:
                scheduler.tracer.stop()
                scheduler.tracer = None


def start_tracing(scheduler: ThreadScheduler) -> None:
    """Trace the rest of the run. A run without threads is not traced unless it spins, because tracing is slow."""
    # The watchdog's signal must not start a second tracer meanwhile, which nothing would stop.
    with NO_PREEMPTION:
        if scheduler.tracer is None:
            scheduler.tracer = PreemptionInjector(scheduler)


def _shut_down_threads(scheduler: ThreadScheduler) -> None:
    """Terminate the remaining threads and reset their pools, so that the next run starts without any."""

    def shut_down() -> None:
        with suppress(NeverEnds), _suppress_logging():
            scheduler.shut_down()

    pools = [TemporaryPoolShutdown(pool) for pool in scheduler.pools]
    try:
        shut_down()
    except KeyboardInterrupt:
        shut_down()
        raise
    finally:
        for pool in pools:
            pool.undo()
        discard_thread_pools()


@contextmanager
def _suppress_logging() -> Iterator[None]:
    """Disable logging, because libraries log errors when their threads are terminated mid-operation."""
    previous = logging.root.manager.disable
    logging.disable()
    try:
        yield
    finally:
        logging.disable(previous)


@contextmanager
def _traced(scheduler: ThreadScheduler) -> Iterator[None]:
    """Trace a new thread."""
    tracer = scheduler.tracer
    assert tracer is not None
    tracer.trace_this_thread()
    try:
        yield
    finally:
        tracer.leave_this_thread()


def _start_simulated_thread(
    scheduler: ThreadScheduler, function: Callable[..., Any], args: Any, kwargs: Mapping[str, Any]
) -> SimThread:
    """Start a real thread that blocks until the scheduler first selects it."""
    thread, listener = getattr(function, "__self__", None), CONTEXT_LISTENER.get()
    target = getattr(thread, "_target", None) or (function if thread is None else type(thread))
    simulated = SimThread(f"thread {scheduler.started_count + 1} ({getattr(target, '__name__', 'run')})")
    incarnation = adopt_thread(simulated, thread)

    def bootstrap() -> None:
        simulated.gate.acquire()
        if scheduler.caller() is None:
            return
        CURRENT_INCARNATION.set(incarnation)
        CONTEXT_LISTENER.set(listener)
        try:
            with nullcontext() if isinstance(thread, threading.Thread) else _traced(scheduler):
                function(*args, **kwargs)
        except SystemExit:
            pass
        finally:
            scheduler.remove_thread(simulated)

    if ExistingLockPatcher.current is not None:
        with _cancel_start_on_interruption(scheduler, simulated, thread):
            ExistingLockPatcher.current.on_thread_start(thread)
    pool = pool_of_thread(thread)
    if pool is not None and pool not in scheduler.pools:
        scheduler.pools.append(pool)
    if not scheduler.started_count:
        scheduler.choices.skip_reserved_choices()
        start_tracing(scheduler)
    if isinstance(thread, threading.Thread):
        original_run = thread.run

        def delayed_run() -> None:
            # Python runs this method in a separate context.
            CURRENT_INCARNATION.set(incarnation)
            CONTEXT_LISTENER.set(listener)
            try:
                # Let the parent thread continue first.
                scheduler.sleep(0)
                scheduler.maybe_delay(f"starting {simulated.name}")
                with _traced(scheduler):
                    original_run()
            except BaseException as error:  # noqa: BLE001 - recorded as the test's failure
                # Ignore errors caused by shutting the thread down.
                if not simulated.exit_requests and not isinstance(error, SystemExit):
                    scheduler.thread_errors.append(error)

        thread.run = delayed_run  # type: ignore[method-assign]
    with _cancel_start_on_interruption(scheduler, simulated, thread):
        simulated.ident = start_new_thread(Context().run, (bootstrap,))
        scheduler.add_thread(simulated)
    return simulated


@contextmanager
def _cancel_start_on_interruption(scheduler: ThreadScheduler, simulated: SimThread, thread: Any) -> Iterator[None]:
    """After Ctrl-C, let a thread that is not yet registered exit at once, and remove it from `threading.enumerate`."""
    try:
        yield
    except KeyboardInterrupt:
        if simulated.ident not in scheduler.threads:
            simulated.gate.release()
            if isinstance(thread, threading.Thread):
                vars(threading)["_limbo"].pop(thread, None)
        raise


def _start_new_thread(function: Callable[..., Any], args: Any, kwargs: Mapping[str, Any] = NO_KWARGS) -> int:
    scheduler = current_scheduler()
    if scheduler is None:
        return start_new_thread(function, args, dict(kwargs))
    return _start_simulated_thread(scheduler, function, args, kwargs).ident


class SimThreadHandle:
    """A replacement for `_thread._ThreadHandle` whose `join` blocks in virtual time."""

    def __init__(self, ident: int) -> None:
        self.ident, self._running_lock = ident, Lock()
        self._running_lock.holder = ident

    def is_done(self) -> bool:
        return not self._running_lock.locked()

    def join(self, timeout: float | None = None) -> None:
        if self._running_lock.acquire(timeout=-1 if timeout is None else max(0.0, timeout)):
            self._running_lock.release()

    def _set_done(self) -> None:
        if self._running_lock.locked():
            self._running_lock.release()


def _start_joinable_thread(function: Callable[..., Any], handle: Any = None, daemon: bool = True) -> Any:
    scheduler = current_scheduler()
    if scheduler is None:
        return start_joinable_thread(function, handle, daemon)
    simulated = _start_simulated_thread(scheduler, function, (), NO_KWARGS)
    new_handle = SimThreadHandle(simulated.ident)
    simulated.release_joiners = new_handle._set_done
    attributes = vars(getattr(function, "__self__", scheduler))
    # The Thread object already stores a real handle, in a private attribute.
    attributes |= {name: new_handle for name, value in attributes.items() if handle is not None and value is handle}
    return new_handle


def _allocate_lock() -> Lock:
    return Lock()


THREAD_PATCHES: dict[Any, Any] = {
    _thread.allocate_lock: _allocate_lock,
    _thread.LockType: Lock,
    _thread.RLock: RLock,
    start_new_thread: _start_new_thread,
    start_joinable_thread: _start_joinable_thread,
    _queue.SimpleQueue: SimpleQueue,
}
"""Replacements for the C functions and types that start or block threads."""
