"""Simulated TCP sockets. A connected socket is the protocol of the same transport that asyncio streams use."""

import asyncio
import errno
import socket
import struct
from collections import deque
from collections.abc import Callable
from contextvars import Context
from typing import Any

from quorate.extensions.conformance.simulation.network.addresses import Address, routable
from quorate.extensions.conformance.simulation.network.endpoints import KernelSocket
from quorate.extensions.conformance.simulation.network.kernel import (
    POLLERR,
    POLLHUP,
    POLLIN,
    POLLOUT,
    NetworkKernel,
    os_error,
)
from quorate.extensions.conformance.simulation.network.streams import (
    RECEIVE_WINDOW,
    Endpoint,
    MemoryTransport,
    connect_transports,
)

ABORTIVE_LINGER = (struct.pack("ii", 1, 0), struct.pack("hh", 1, 0))
"""The values of `SO_LINGER`, on Unix and on Windows, with which closing resets the connection."""


class TcpSocket(KernelSocket, asyncio.Protocol):
    """A TCP socket that is unconnected, listening, connecting or connected. The listen backlog is unbounded."""

    type = socket.SOCK_STREAM
    tls = None
    """Sockets never speak the simulated TLS of asyncio streams."""

    def __init__(self, kernel: NetworkKernel, family: int) -> None:
        super().__init__(kernel, family, kernel.tcp)
        self.transport: MemoryTransport | None = None
        self.backlog: deque[TcpSocket] | None = None
        """The connections that wait for `accept`, or None if the socket is not listening."""
        self._buffer = bytearray()
        self.is_connecting = self._is_full = self._has_eof = self._is_broken = False
        self._has_reported_connect = True

    def events(self) -> int:
        if self.backlog is not None:
            return POLLIN if self.backlog else 0
        if self.is_connecting:
            return 0
        self._notice_rejection()
        if self._is_broken:
            return POLLIN | POLLOUT | POLLHUP | (POLLERR if self.error else 0)
        if self.transport is None:
            return POLLOUT | POLLHUP
        is_at_end = self._has_eof or self.is_read_shut
        events = (POLLIN if self._buffer or is_at_end else 0) | (POLLHUP if is_at_end and self.is_write_shut else 0)
        return events | (0 if self._is_full and not self.is_write_shut else POLLOUT)

    # -- servers

    def listen(self) -> None:
        if self.transport is not None or self.is_connecting:
            raise os_error(errno.EINVAL)
        self.start_receiving()
        self.backlog = self.backlog or deque()

    def open_end(self, local: Address, peer: Address) -> MemoryTransport:
        """Queue a new connection for `accept`, and return its transport."""
        assert self.backlog is not None
        accepted = self.context.copy().run(TcpSocket, self.kernel, self.family)
        self.backlog.append(accepted)
        accepted.options = dict(self.options)
        return accepted.attach(self.kernel, Endpoint(local, peer, accepted.context, is_accepted=True))

    def accept(self) -> TcpSocket:
        if self.backlog is None:
            raise os_error(errno.EINVAL)
        if not self.backlog:
            raise os_error(errno.EAGAIN)
        return self.backlog.popleft()

    # -- clients

    def connect(self, address: Address) -> None:
        """Start to connect, or report the outcome of an earlier attempt."""
        if self.is_connecting:
            raise os_error(errno.EALREADY)
        if not self._has_reported_connect:
            self._has_reported_connect = True
            if self.transport is None:
                code, self.error, self._is_broken = self.error or errno.ECONNABORTED, 0, False
                raise os_error(code)
            return
        if self.transport is not None or self.backlog is not None:
            raise os_error(errno.EISCONN)
        self.is_connecting, self._has_reported_connect = True, False
        seconds = self.kernel.choose_duration(f"connecting to port {address[1]}")
        self.kernel.call_later(seconds, self._finish_connect, routable(address), context=self.context)
        raise os_error(errno.EINPROGRESS)

    def _finish_connect(self, address: Address) -> None:
        self.is_connecting, listener = False, self._ports.find_listener(address)
        if listener is None:
            self.error, self._is_broken = errno.ECONNREFUSED, True
        elif not self.is_closed:
            local = routable(self.local) if self.local[1] else self._ports.allocate_client_address(address)
            connect_transports(self.attach(self.kernel, Endpoint(local, address, self.context)), listener)

    def attach(self, driver: Any, end: Endpoint) -> MemoryTransport:
        """Create the transport of this socket's connection."""
        self.local, self.peer = end.local, end.peer
        self.transport = transport = MemoryTransport(driver, end)
        transport.set_protocol(self)
        transport.set_write_buffer_limits(0)
        return transport

    def hand_over(self) -> MemoryTransport:
        """Close the socket but not its connection, and return the transport for an event loop to adopt."""
        if self.transport is None:
            raise os_error(errno.ENOTCONN)
        self._return_unread([None] if self._has_eof else [])
        self.release()
        return self.transport

    def _return_unread(self, suffix: list[None]) -> None:
        assert self.transport is not None
        self.transport.unread([*([bytes(self._buffer)] if self._buffer else []), *suffix])

    @property
    def has_peer(self) -> bool:
        return self.transport is not None and not self._is_broken

    # -- data

    def send(self, data: bytes, address: Address | None) -> int:
        transport = self.transport
        if transport is not None and transport.peer.get_extra_info("sslcontext") is not None:
            # Only the peer speaks TLS.
            transport.reset()
        self._notice_rejection()
        self.raise_pending_error()
        if self.is_connecting:
            raise os_error(errno.EAGAIN)
        if transport is None or self._is_broken or self.is_write_shut:
            raise os_error(errno.EPIPE)
        if self._is_full:
            raise os_error(errno.EAGAIN)
        transport.write(data[:RECEIVE_WINDOW])
        return min(len(data), RECEIVE_WINDOW)

    def receive(self, size: int, *, peek: bool) -> tuple[bytes, None]:
        if self._buffer or not size:
            data = bytes(self._buffer[:size])
            if not peek:
                del self._buffer[:size]
            if self.transport is not None and len(self._buffer) < RECEIVE_WINDOW:
                self.transport.resume_reading()
            return data, None
        if not self._has_eof:
            self.raise_pending_error()
        if self._has_eof or self._is_broken or self.is_read_shut:
            return b"", None
        raise os_error(errno.ENOTCONN if self.transport is None and not self.is_connecting else errno.EAGAIN)

    def _notice_rejection(self) -> None:
        """Break the connection if it was reset, or if the peer has answered data with a reset after closing."""
        if self.transport is not None and self.transport.is_broken and not self._is_broken:
            self.error, self._is_broken = errno.EPIPE if self._has_eof else errno.ECONNRESET, True

    def data_received(self, data: bytes) -> None:
        assert self.transport is not None
        self._buffer += data
        if len(self._buffer) >= RECEIVE_WINDOW:
            self.transport.pause_reading()

    def eof_received(self) -> bool:
        self._has_eof = True
        return True

    def connection_lost(self, exc: Exception | None) -> None:
        self._notice_rejection()

    def pause_writing(self) -> None:
        self._is_full = True

    def resume_writing(self) -> None:
        self._is_full = False

    # -- closing

    def shutdown(self, how: int) -> None:
        if self.backlog is not None:
            if how != socket.SHUT_WR:
                self._stop_listening()
                self.kernel.wake()
            return
        if self.transport is None or self._is_broken:
            raise os_error(errno.ENOTCONN)
        if how != socket.SHUT_RD:
            self.transport.write_eof()
        super().shutdown(how)

    def _stop_listening(self) -> None:
        if self._ports.listeners.get(self.local) is self:
            del self._ports.listeners[self.local]
        backlog, self.backlog = self.backlog or (), None
        for connection in backlog:
            assert connection.transport is not None
            connection.transport.reset()

    def close(self) -> None:
        if self.is_closed:
            return
        self._stop_listening()
        self.release()
        if self.transport is not None and self.options.get((socket.SOL_SOCKET, socket.SO_LINGER)) in ABORTIVE_LINGER:
            self.transport.reset()
        elif self.transport is not None:
            self._return_unread([])
            self.transport.close()


class LocalDriver(NetworkKernel):
    """A driver for the transports of a socket pair, which delivers at once and injects neither delays nor faults."""

    def __init__(self, kernel: NetworkKernel) -> None:
        self._kernel, self.scheduler, self.clock, self.faults = kernel, kernel.scheduler, kernel.clock, ()

    def choose_duration(self, operation: str) -> float:
        return 0.0

    def call_at_fast(self, when: float, callback: Callable[..., Any], args: tuple[Any, ...], context: Context) -> None:
        callback(*args)
        self.wake()

    def wake(self) -> None:
        self._kernel.wake()


def socket_pair(kernel: NetworkKernel, family: int) -> tuple[TcpSocket, TcpSocket]:
    """Return two stream sockets that are connected within one process."""
    pair, driver = (TcpSocket(kernel, family), TcpSocket(kernel, family)), LocalDriver(kernel)
    first, second = (end.attach(driver, Endpoint(("", 0), ("", 0), end.context)) for end in pair)
    first.peer, second.peer = second, first
    for end in pair:
        end.local = end.peer = ""
    return pair
