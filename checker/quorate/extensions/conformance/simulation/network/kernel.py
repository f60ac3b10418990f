"""The network state that all threads and event loops of a run share: addresses, descriptors and waiting callers."""

import itertools
import os
from collections.abc import Callable
from contextvars import Context, copy_context
from typing import Any, Protocol

from quorate.extensions.conformance.simulation.delays import DelayInjector
from quorate.extensions.conformance.simulation.network.addresses import AddressBook
from quorate.extensions.conformance.simulation.simulated_host import has_crashed
from quorate.extensions.conformance.simulation.threads.scheduler import ThreadScheduler

POLLIN, POLLOUT, POLLERR, POLLHUP, POLLNVAL = 0x1, 0x4, 0x8, 0x10, 0x20
"""The events of `poll`, which Windows does not define."""
READABLE, WRITABLE = POLLIN | POLLERR | POLLHUP, POLLOUT | POLLERR
"""The events for which `select` reports a descriptor as readable or writable."""
STALE_DESCRIPTOR = 2**24
"""The descriptor of every socket from an earlier run. Simulated descriptors follow it, far above the real ones."""
CALL_SECONDS = 1e-5
"""The virtual time that a socket call consumes."""
MAX_SPIN_SECONDS = 0.01
"""The limit on the time of a call in a polling loop. It doubles while nothing happens, so such loops reach timeouts."""
FREE_CALLS = 100
"""The number of calls without any network event after which the program counts as spinning."""


class Pollable(Protocol):
    """An object with a simulated descriptor."""

    def events(self) -> int:
        """Return the current `poll` events."""


class NetworkKernel(DelayInjector):
    """The simulated operating system's network stack. Its timers run in the thread scheduler, outside any loop."""

    def __init__(self, scheduler: ThreadScheduler) -> None:
        self.scheduler, self.clock, self.faults = scheduler, scheduler.clock, scheduler.faults
        self._injects_crashes = "crash" in self.faults
        self.tcp, self.udp = AddressBook.for_tcp_and_udp()
        self.descriptors: dict[int, Pollable] = {}
        self._descriptor_numbers = itertools.count(STALE_DESCRIPTOR + 1)
        self.pipes: set[int] = set()
        """The real descriptors of the pipes that this run has created."""
        self.watchers: dict[Callable[[], None], None] = {}
        """The callbacks to run after every change, as an ordered set."""
        self._idle_calls = 0

    @property
    def choices(self) -> Any:  # type: ignore[override]
        return self.scheduler.choices

    def add_descriptor(self, pollable: Pollable) -> int:
        descriptor = next(self._descriptor_numbers)
        self.descriptors[descriptor] = pollable
        return descriptor

    def events(self, descriptor: int) -> int:
        """Return the `poll` events of a simulated descriptor."""
        if descriptor == STALE_DESCRIPTOR:
            return POLLIN | POLLOUT | POLLERR | POLLHUP
        pollable = self.descriptors.get(descriptor)
        return POLLNVAL if pollable is None else pollable.events()

    # -- timers, with the signatures that transports use on an event loop

    def call_at_fast(self, when: float, callback: Callable[..., Any], args: tuple[Any, ...], context: Context) -> None:
        def fire() -> None:
            if not has_crashed(context):
                # The timer may fire in a thread that has already entered `context`.
                context.copy().run(callback, *args)
            self.wake()

        self.scheduler.call_at(when, fire)

    def call_later(self, delay: float, callback: Callable[..., Any], *args: Any, context: Any = None) -> None:
        self.call_at_fast(self.clock.now + delay, callback, args, copy_context() if context is None else context)

    def call_soon(self, callback: Callable[..., Any], *args: Any, context: Any = None) -> None:
        self.call_later(0.0, callback, *args, context=context)

    def is_closed(self) -> bool:
        return False

    # -- waiting

    def wake(self) -> None:
        """Let every waiting thread and event loop check whether its descriptors are ready."""
        self._idle_calls = 0
        for watcher in list(self.watchers):
            watcher()

    def enter_call(self) -> None:
        """Account for the time of a system call, and run the timers and threads that are due."""
        scheduler = self.scheduler
        if scheduler.caller() is None:
            scheduler.reject_unsupported("threads that were started before the test")
        self._idle_calls += 1
        self.clock.now += min(CALL_SECONDS * 2 ** min(max(self._idle_calls - FREE_CALLS, 0), 20), MAX_SPIN_SECONDS)
        if not scheduler.atomic_depth and (scheduler.has_due_thread or self._idle_calls > FREE_CALLS):
            scheduler.sleep(0)

    def wait_until(self, is_ready: Callable[[], object], timeout: float | None) -> bool:
        """Block the calling thread until `is_ready()` is true. Return False if `timeout` seconds pass first."""
        scheduler, thread = self.scheduler, self.scheduler.caller()
        deadline = None if timeout is None else self.clock.now + timeout

        def wake_if_ready() -> None:
            if thread is not None and is_ready():
                self.watchers.pop(wake_if_ready, None)
                scheduler.wake(thread)

        while not is_ready():
            if deadline is not None and self.clock.now >= deadline:
                return False
            self.watchers[wake_if_ready] = None
            try:
                scheduler.wait(deadline, self)
            finally:
                self.watchers.pop(wake_if_ready, None)
            self._idle_calls = 0
        return True


def kernel_of(scheduler: ThreadScheduler) -> NetworkKernel:
    """Return the kernel of a run. It is created on first use, because most runs have no network."""
    if scheduler.kernel is None:
        scheduler.kernel = NetworkKernel(scheduler)
    kernel: NetworkKernel = scheduler.kernel
    return kernel


def os_error(code: int) -> OSError:
    """Return the exception that a system call raises for the error number `code`."""
    return OSError(code, os.strerror(code))
