"""Simulated `select`, `poll` and `epoll`. A run's own pipes stay real, because only its threads can write to them."""

import errno
import functools
import operator
import os
import select
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NoReturn, Self

from quorate.extensions.conformance.simulation.network.kernel import (
    POLLERR,
    POLLHUP,
    POLLIN,
    POLLNVAL,
    POLLOUT,
    READABLE,
    STALE_DESCRIPTOR,
    WRITABLE,
    NetworkKernel,
    kernel_of,
    os_error,
)
from quorate.extensions.conformance.simulation.threads.scheduler import ThreadScheduler, current_scheduler

POLLPRI = 0x2
DEFAULT_EVENTS = POLLIN | POLLPRI | POLLOUT
PIPE_POLL_INTERVAL = 0.1
"""Virtual seconds between checks of a real descriptor, which notice writes that bypass `os.write`."""
OWN_DESCRIPTORS_HINT = "wait only for sockets and pipes that are created inside the test"
REAL_POLL = getattr(select, "poll", None)


def descriptor_of(file: Any) -> int:
    """Return the descriptor that `file` is or has."""
    descriptor = operator.index(file.fileno() if hasattr(file, "fileno") else file)
    if descriptor < 0:
        raise ValueError(f"file descriptor cannot be a negative integer ({descriptor})")
    return descriptor


def require_pollable(kernel: NetworkKernel, descriptor: int) -> None:
    """Reject a real descriptor whose readiness depends on the world outside the test."""
    if descriptor >= STALE_DESCRIPTOR:
        return
    if REAL_POLL is None or not (descriptor in kernel.pipes or current_events(kernel, descriptor, 0) & POLLNVAL):
        kernel.scheduler.reject_unsupported("real descriptors in a poll", OWN_DESCRIPTORS_HINT)


def current_events(kernel: NetworkKernel, descriptor: int, mask: int) -> int:
    """Return the events of a simulated or real descriptor that are in `mask` or always reported."""
    if descriptor >= STALE_DESCRIPTOR:
        return kernel.events(descriptor) & (mask | POLLERR | POLLHUP | POLLNVAL)
    if REAL_POLL is None:
        return POLLNVAL
    poller = REAL_POLL()
    poller.register(descriptor, mask)
    return sum(events for _, events in poller.poll(0))


def _wait_for(kernel: NetworkKernel, descriptors: Iterable[int], is_ready: Callable[[], object], timeout: Any) -> None:
    kernel.enter_call()
    real = [descriptor for descriptor in descriptors if descriptor < STALE_DESCRIPTOR]
    for descriptor in real:
        require_pollable(kernel, descriptor)
    while real and (timeout is None or timeout > PIPE_POLL_INTERVAL):
        if kernel.wait_until(is_ready, PIPE_POLL_INTERVAL):
            return
        timeout = None if timeout is None else timeout - PIPE_POLL_INTERVAL
    kernel.wait_until(is_ready, timeout)


def simulated_select(
    kernel: NetworkKernel, rlist: Any, wlist: Any, xlist: Any, timeout: Any = None, /
) -> tuple[Any, ...]:
    if timeout is not None and timeout < 0:
        raise ValueError("timeout must be non-negative")
    groups = [[(file, descriptor_of(file)) for file in files] for files in (rlist, wlist, xlist)]
    descriptors = [descriptor for group in groups for _, descriptor in group]
    for descriptor in descriptors:
        require_pollable(kernel, descriptor)
    if any(current_events(kernel, descriptor, 0) & POLLNVAL for descriptor in descriptors):
        raise os_error(errno.EBADF)

    def ready() -> tuple[list[Any], ...]:
        return tuple(
            [file for file, descriptor in group if current_events(kernel, descriptor, mask) & mask]
            for group, mask in zip(groups, (READABLE, WRITABLE, POLLPRI), strict=True)
        )

    _wait_for(kernel, descriptors, lambda: any(ready()), timeout)
    return ready()


class Poll:
    """A simulated `select.poll` object."""

    def __init__(self) -> None:
        self._masks: dict[int, int] = {}

    def register(self, fd: Any, eventmask: int = DEFAULT_EVENTS) -> None:
        if eventmask & ~(DEFAULT_EVENTS | POLLERR | POLLHUP | POLLNVAL):
            _reject(f"the poll events {eventmask:#x}", "use level-triggered POLLIN and POLLOUT")
        self._masks[descriptor_of(fd)] = eventmask

    def modify(self, fd: Any, eventmask: int) -> None:
        if descriptor_of(fd) not in self._masks:
            raise os_error(errno.ENOENT)
        Poll.register(self, fd, eventmask)

    def unregister(self, fd: Any) -> None:
        del self._masks[descriptor_of(fd)]

    def poll(self, timeout: float | None = None, /) -> list[tuple[int, int]]:
        return self._wait(self._masks.copy(), None if timeout is None or timeout < 0 else timeout / 1000, 0)

    def _wait(self, masks: Mapping[int, int], seconds: float | None, ignored: int) -> list[tuple[int, int]]:
        scheduler = current_scheduler()
        if scheduler is None:
            _reject("threads that were started before the test")
        kernel = kernel_of(scheduler)

        def ready() -> list[tuple[int, int]]:
            return [
                (fd, events) for fd, mask in masks.items() if (events := current_events(kernel, fd, mask) & ~ignored)
            ]

        _wait_for(kernel, masks, ready, seconds)
        return ready()


class Epoll(Poll):
    """A simulated, level-triggered `select.epoll` object. Unlike `poll`, it sees changes made during a wait."""

    def __init__(self, sizehint: int = -1, flags: int = 0) -> None:
        super().__init__()
        self.closed = False

    def register(self, fd: Any, eventmask: int = DEFAULT_EVENTS) -> None:
        if descriptor_of(fd) in self._masks and descriptor_of(fd) >= STALE_DESCRIPTOR:
            raise os_error(errno.EEXIST)
        super().register(fd, eventmask)
        _wake_pollers()

    def modify(self, fd: Any, eventmask: int) -> None:
        super().modify(fd, eventmask)
        _wake_pollers()

    def unregister(self, fd: Any) -> None:
        if self._masks.pop(descriptor_of(fd), None) is None:
            raise os_error(errno.ENOENT)

    def poll(self, timeout: float | None = None, maxevents: int = -1) -> list[tuple[int, int]]:
        if self.closed:
            raise ValueError("I/O operation on closed epoll object")
        ready = self._wait(self._masks, None if timeout is None or timeout < 0 else timeout, POLLNVAL)
        return ready if maxevents < 0 else ready[:maxevents]

    def fileno(self) -> int:
        _reject("the descriptor of an epoll object")

    def close(self) -> None:
        self.closed = True

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _reject(feature: str, *hint: str) -> NoReturn:
    if ThreadScheduler.current is None:
        raise RuntimeError("this poll object was created under @schedules, and its run has ended")
    ThreadScheduler.current.reject_unsupported(feature, *hint)


def _wake_pollers() -> None:
    scheduler = current_scheduler()
    if scheduler is not None and scheduler.kernel is not None:
        scheduler.kernel.wake()


def create_pipe(real: Callable[..., tuple[int, int]], kernel: NetworkKernel, *flags: int) -> tuple[int, int]:
    ends = real(*flags)
    kernel.pipes.update(ends)
    return ends


def wrap_pipe_call(real: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap `os.read`, `os.write` or `os.close`, so that they block in virtual time and wake the pipe's other end."""
    name = real.__name__

    @functools.wraps(real)
    def call(fd: int, *args: Any) -> Any:
        scheduler = current_scheduler()
        kernel = None if scheduler is None else scheduler.kernel
        if kernel is not None and fd in kernel.descriptors:
            _reject(f"os.{name} on a socket", "call the socket's own method")
        if kernel is None or fd not in kernel.pipes or REAL_POLL is None:
            return real(fd, *args)
        if name == "close":
            kernel.pipes.remove(fd)
        elif args and args[0] and os.get_blocking(fd):
            simulated_select(kernel, [fd] if name == "read" else [], [fd] if name == "write" else [], [])
        result = real(fd, *args)
        kernel.wake()
        return result

    return call
