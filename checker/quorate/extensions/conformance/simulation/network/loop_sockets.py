"""The event loop's methods for descriptors, sockets and datagrams. asyncio's own datagram transport runs on them."""

import asyncio
import functools
import socket
import sys
import weakref
from asyncio import selector_events
from collections.abc import Callable
from contextvars import Context, copy_context
from typing import Any

from quorate.extensions.conformance.simulation.delays import DelayInjectingLoop
from quorate.extensions.conformance.simulation.external_service_hints import explain_refusal
from quorate.extensions.conformance.simulation.network.kernel import (
    POLLHUP,
    READABLE,
    WRITABLE,
    NetworkKernel,
    kernel_of,
)
from quorate.extensions.conformance.simulation.network.polling import current_events, descriptor_of, require_pollable
from quorate.extensions.conformance.simulation.network.sockets import SimulatedSocket


class DatagramTransport(selector_events._SelectorDatagramTransport, asyncio.DatagramTransport):  # type: ignore[name-defined, misc]
    """asyncio's datagram transport, without the parts that need a selector."""

    def __repr__(self) -> str:
        return f"<DatagramTransport {self.get_extra_info('sockname')}>"

    def __del__(self) -> None:
        """Do not warn: a crash or the end of a run leaves transports open."""


class Watch:
    """A level-triggered callback for a descriptor, as registered by `add_reader` or `add_writer`."""

    def __init__(
        self, loop: SocketLoop, descriptor: int, mask: int, callback: Callable[[], Any], context: Context
    ) -> None:
        self._loop, self._descriptor, self._mask, self._callback = loop, descriptor, mask | POLLHUP, callback
        self._context, self._is_scheduled = context, False

    def _is_ready(self) -> bool:
        kernel = self._loop.kernel
        return self.check in kernel.watchers and bool(current_events(kernel, self._descriptor, self._mask) & self._mask)

    def check(self) -> None:
        if not self._is_scheduled and self._is_ready():
            self._is_scheduled = True
            self._loop.call_soon(self._fire, context=self._context)
            self._loop.wake()

    def _fire(self) -> None:
        try:
            if self._is_ready():
                self._callback()
        finally:
            self._is_scheduled = False
            self.check()


class SocketLoop(DelayInjectingLoop):
    """The event loop layer that waits for simulated sockets."""

    @functools.cached_property
    def kernel(self) -> NetworkKernel:
        return kernel_of(self.scheduler)

    @functools.cached_property
    def _transports(self) -> weakref.WeakValueDictionary[int, Any]:
        """The table in which asyncio's transports register themselves."""
        return weakref.WeakValueDictionary()

    _watches: dict[tuple[int, int], Watch] | None = None

    def close(self) -> None:
        for descriptor, mask in list(self._watches or ()):
            self._unwatch(descriptor, mask)
        super().close()

    # -- descriptors

    def _watch(self, file: Any, mask: int, callback: Callable[[], Any], context: Context | None = None) -> None:
        context = copy_context() if context is None else context
        descriptor = descriptor_of(file)
        require_pollable(self.kernel, descriptor)
        self._unwatch(descriptor, mask)
        self._watches = self._watches or {}
        self._watches[descriptor, mask] = watch = Watch(self, descriptor, mask, callback, context)
        self.kernel.watchers[watch.check] = None
        watch.check()

    def _unwatch(self, file: Any, mask: int) -> bool:
        watch = (self._watches or {}).pop((file if isinstance(file, int) else file.fileno(), mask), None)
        if watch is not None:
            del self.kernel.watchers[watch.check]
        return watch is not None

    def add_reader(self, fd: Any, callback: Callable[..., Any], *args: Any) -> None:  # type: ignore[override]
        self._watch(fd, READABLE, functools.partial(callback, *args))

    def add_writer(self, fd: Any, callback: Callable[..., Any], *args: Any) -> None:  # type: ignore[override]
        self._watch(fd, WRITABLE, functools.partial(callback, *args))

    def remove_reader(self, fd: Any) -> bool:
        return self._unwatch(fd, READABLE)

    def remove_writer(self, fd: Any) -> bool:
        return self._unwatch(fd, WRITABLE)

    # asyncio's transports call the private forms, and pass the context of the callback.

    def _add_reader(self, fd: Any, callback: Callable[..., Any], *args: Any, context: Context | None = None) -> None:
        self._watch(fd, READABLE, functools.partial(callback, *args), context)

    def _add_writer(self, fd: Any, callback: Callable[..., Any], *args: Any, context: Context | None = None) -> None:
        self._watch(fd, WRITABLE, functools.partial(callback, *args), context)

    _remove_reader, _remove_writer = remove_reader, remove_writer

    # -- sockets

    def require_simulated(self, sock: Any) -> SimulatedSocket:
        if not isinstance(sock, SimulatedSocket):
            self.scheduler.reject_unsupported("real sockets", "create a TCP or UDP socket inside the test")
        return sock

    async def _retry(self, sock: Any, mask: int, method: str, *args: Any) -> Any:
        """Call a method of `sock` until it no longer raises BlockingIOError."""
        attempt, descriptor = getattr(self.require_simulated(sock), method), sock.fileno()
        while True:
            try:
                return attempt(*args)
            except BlockingIOError:
                ready = asyncio.Event()
            self._watch(descriptor, mask, ready.set)
            try:
                await ready.wait()
            finally:
                self._unwatch(descriptor, mask)

    async def sock_connect(self, sock: Any, address: Any) -> None:
        try:
            await self._retry(sock, WRITABLE, "connect", address)
        except ConnectionRefusedError as error:
            refused = ConnectionRefusedError(error.errno, f"Connect call failed {address!r}")
            refused.add_note(explain_refusal(sys._getframe()))
            raise refused from None

    async def sock_accept(self, sock: Any) -> Any:
        connection, address = await self._retry(sock, READABLE, "accept")
        connection.setblocking(False)
        return connection, address

    async def sock_recv(self, sock: Any, nbytes: int) -> Any:
        return await self._retry(sock, READABLE, "recv", nbytes)

    async def sock_recv_into(self, sock: Any, buf: Any) -> Any:
        return await self._retry(sock, READABLE, "recv_into", buf)

    async def sock_recvfrom(self, sock: Any, bufsize: int) -> Any:
        return await self._retry(sock, READABLE, "recvfrom", bufsize)

    async def sock_recvfrom_into(self, sock: Any, buf: Any, nbytes: int = 0) -> Any:
        return await self._retry(sock, READABLE, "recvfrom_into", buf, nbytes)

    async def sock_sendto(self, sock: Any, data: Any, address: Any) -> Any:
        return await self._retry(sock, WRITABLE, "sendto", data, address)

    async def sock_sendall(self, sock: Any, data: Any) -> None:
        rest = memoryview(data).cast("B")
        while rest:
            rest = rest[await self._retry(sock, WRITABLE, "send", rest) :]

    async def getaddrinfo(
        self, host: Any, port: Any, *, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0
    ) -> list[tuple[Any, ...]]:
        return self.kernel.tcp.getaddrinfo(host, port, family, type or socket.SOCK_STREAM, proto, flags)

    def _make_datagram_transport(self, sock: Any, protocol: Any, *args: Any) -> Any:
        """Create the transport for `create_datagram_endpoint`."""
        transport_class: Any = DatagramTransport
        return transport_class(self, self.require_simulated(sock), protocol, *args)
