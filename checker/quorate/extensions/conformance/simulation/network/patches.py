"""The replacements for the standard library functions that resolve names, pair sockets or wait for descriptors."""

import _socket
import functools
import os
import select
import selectors
import socket
from collections.abc import Callable, Iterator
from typing import Any

from quorate.extensions.conformance.simulation.network.addresses import LOOPBACK
from quorate.extensions.conformance.simulation.network.kernel import NetworkKernel, kernel_of
from quorate.extensions.conformance.simulation.network.polling import (
    Epoll,
    Poll,
    create_pipe,
    simulated_select,
    wrap_pipe_call,
)
from quorate.extensions.conformance.simulation.network.sockets import SimulatedSocket
from quorate.extensions.conformance.simulation.network.tcp import socket_pair
from quorate.extensions.conformance.simulation.threads.scheduler import current_scheduler


def _socketpair(
    kernel: NetworkKernel, family: int | None = None, type: int = socket.SOCK_STREAM, proto: int = 0
) -> Any:
    if type != socket.SOCK_STREAM:
        kernel.scheduler.reject_unsupported("datagram socket pairs", "use two UDP sockets")
    pair = socket_pair(kernel, getattr(socket, "AF_UNIX", socket.AF_INET) if family is None else family)
    return tuple(SimulatedSocket(fileno=end.descriptor) for end in pair)


def _gethostbyaddr(kernel: NetworkKernel, host: str) -> tuple[str, list[str], list[str]]:
    ip = kernel.tcp.resolve(host, 0)[0]
    names = {address: name for name, address in kernel.tcp.hosts.items()} | {LOOPBACK: "localhost", "::1": "localhost"}
    if ip not in names:
        raise socket.herror(1, "Unknown host")
    return names[ip], [], [ip]


def _gethostbyname(kernel: NetworkKernel, host: str) -> Any:
    return kernel.tcp.resolve(host, 0, socket.AF_INET, is_passive=True)[0]


def _simulate(real: Any, simulated: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap `real` so that simulated threads call `simulated` instead, with the kernel as its first argument."""

    @functools.wraps(real, updated=())
    def dispatch(*args: Any, **kwargs: Any) -> Any:
        scheduler = current_scheduler()
        return real(*args, **kwargs) if scheduler is None else simulated(kernel_of(scheduler), *args, **kwargs)

    return dispatch


SIMULATED_FUNCTIONS: dict[Any, Callable[..., Any]] = {
    _socket.getaddrinfo: lambda kernel, *args, **kwargs: kernel.tcp.getaddrinfo(*args, **kwargs),
    _socket.gethostbyaddr: _gethostbyaddr,
    _socket.gethostbyname: _gethostbyname,
    _socket.gethostbyname_ex: lambda kernel, host: (host, [], [_gethostbyname(kernel, host)]),
    socket.socketpair: _socketpair,
    **{
        vars(os)[name]: functools.partial(create_pipe, vars(os)[name]) for name in ("pipe", "pipe2") if name in vars(os)
    },
    select.select: simulated_select,
    getattr(select, "poll", None): lambda _: Poll(),
}
NETWORK_PATCHES: dict[Any, Any] = {
    **{real: _simulate(real, function) for real, function in SIMULATED_FUNCTIONS.items() if real is not None},
    **{real: wrap_pipe_call(real) for real in (os.read, os.write, os.close)},
}


def _poller_class_patches() -> Iterator[tuple[Any, str, Any]]:
    if "epoll" in vars(select):
        epoll = _simulate(vars(select)["epoll"], lambda _, *args, **kwargs: Epoll(*args, **kwargs))
        yield select, "epoll", epoll
        yield vars(selectors)["EpollSelector"], "_selector_cls", staticmethod(epoll)
    if "kqueue" in vars(select):
        kqueue = _simulate(vars(select)["kqueue"], lambda kernel: kernel.scheduler.reject_unsupported("kqueue"))
        yield select, "kqueue", kqueue
        yield selectors, "DefaultSelector", selectors.PollSelector


POLLER_CLASS_PATCHES = tuple(_poller_class_patches())
"""The owner, name and replacement of each poller class. A search for references to a class would scan the heap."""
