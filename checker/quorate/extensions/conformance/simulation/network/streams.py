"""Simulated TCP transports. Data is delayed but delivered in order, unless the test enables message faults."""

import asyncio
import errno
import functools
from asyncio import trsock
from asyncio.base_events import Server
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from contextvars import Context
from typing import Any, NamedTuple

from quorate.extensions.conformance.simulation.delays import DelayInjector
from quorate.extensions.conformance.simulation.network.addresses import Address, FakeSocket
from quorate.extensions.conformance.simulation.network.kernel import POLLIN, POLLOUT, kernel_of
from quorate.extensions.conformance.simulation.simulated_host import RESTART_DELAY, current_machine

MESSAGE_FAULTS = {
    "loss": "is lost",
    "duplication": "arrives twice",
    "reordering": "is overtaken by later messages",
    "disconnection": "is lost because the connection breaks",
}
"""The faults that can affect a message, each with its wording in failure reports."""
REORDER_DELAY = 0.1
"""The extra delay of a reordered message, in seconds."""
RECEIVE_WINDOW = 2**18
"""The number of bytes that can be in flight or unread before the sender has to buffer."""
MAX_CHUNK = 2**16
DEFAULT_HIGH_WATER = 2**16
"""The write buffer size, in bytes, above which the protocol is paused."""

type StreamChunk = bytes | None
"""A piece of the byte stream, or None for EOF."""


class Endpoint(NamedTuple):
    """The configuration of one end of a connection. `server` is set only if an asyncio server accepted it."""

    local: Address
    peer: Address
    context: Context
    tls: Any = None
    server: Server | None = None
    is_accepted: bool = False


class MemoryTransport(asyncio.Transport):
    """One end of an in-memory connection. Incoming data is handled in this end's `context`.

    An event loop runs the transport's callbacks, or the kernel if it belongs to a socket. The two ends can differ.
    """

    _extra: dict[str, Any]
    peer: MemoryTransport

    def __init__(self, loop: Any, end: Endpoint) -> None:
        tls = {} if end.tls is None else {"sslcontext": end.tls}
        super().__init__({"peername": end.peer, "sockname": end.local, **tls})
        self._loop, self.context, self._server = loop, end.context, end.server
        self._injector = loop
        # Reports identify both directions by the server's port.
        self._direction = f"from port {end.local[1]}" if end.is_accepted else f"to port {end.peer[1]}"
        self._message_label = f"a message {self._direction}"
        self._protocol: asyncio.BaseProtocol | None = None
        self._data_received: Callable[[bytes], None]
        self._is_closed = self._eof_written = self._is_lost = self._peer_rejected = self._is_reset = False
        self._last_arrival = 0.0
        self._send_queue: deque[tuple[float, StreamChunk]] = deque()
        """The chunks that wait for room in the peer's receive window, each with its earliest arrival time."""
        self._unread = 0
        self._writing_paused = self._reading_paused = self._eof_received = False
        self._receive_queue: deque[StreamChunk] = deque()
        """The chunks that arrived while this end was not reading."""
        self._high_water, self._low_water = DEFAULT_HIGH_WATER, DEFAULT_HIGH_WATER // 4
        if machine := current_machine(end.context):
            machine.when_it_crashes(self._on_crash)

    def get_extra_info(self, name: str, default: Any = None) -> Any:
        if name == "socket" and name not in self._extra:
            local, peer = self._extra["sockname"], self._extra["peername"]
            sock = FakeSocket(local, peer, kernel_of(self._loop.scheduler).add_descriptor, self._poll_events)
            self._extra[name] = trsock.TransportSocket(sock)  # type: ignore[arg-type]
        return super().get_extra_info(name, default)

    def move_to(self, loop: Any, context: Context, tls: Any, server: Server | None) -> None:
        """Let an event loop take over the transport of a socket."""
        self._loop, self.context, self._server, self._protocol = loop, context, server, None
        self._extra |= {} if tls is None else {"sslcontext": tls}
        self._reading_paused = self._writing_paused = False
        self._high_water, self._low_water = DEFAULT_HIGH_WATER, DEFAULT_HIGH_WATER // 4
        if self._is_reset:
            # Repeat the reset once the new protocol is attached.
            self._is_closed = self._is_lost = False
            loop.call_soon(self._close_with_error, _reset_error(), context=context)

    def attach_protocol(self, protocol: asyncio.BaseProtocol) -> None:
        """Call the protocol's `connection_made` and deliver any data that has already arrived."""
        if self._is_closed:
            return
        self.set_protocol(protocol)
        if self._server is not None:
            self._server._attach(self)  # type: ignore[attr-defined]
        self._loop.is_accepting = self._server is not None
        try:
            protocol.connection_made(self)
        finally:
            self._loop.is_accepting = False
        self._drain_receive_queue()

    def _poll_events(self) -> int:
        return POLLOUT | (POLLIN if self._eof_received or self._is_closed or self._receive_queue else 0)

    @property
    def is_broken(self) -> bool:
        """True if the connection was reset, or data has reached a peer that is closed."""
        return self._is_reset or self._peer_rejected

    # -- writing

    def write(self, data: Any) -> None:
        """Send `data`. Each call is one message for the purposes of fault injection."""
        if self._eof_written:
            raise RuntimeError("Cannot call write() after write_eof()")
        if self._is_closed or not data:
            return
        if self._peer_rejected:
            self._close_with_error(_reset_error())
            return
        payload, label, injector = bytes(data), self._message_label, self._injector
        fault = choose_fault(injector, label, MESSAGE_FAULTS) if injector.faults else ""
        if fault == "disconnection":
            self.reset()
        elif fault == "reordering":
            arrival = injector.clock.now + injector.choose_duration(label) + REORDER_DELAY
            self._unread += len(payload)
            self._post(arrival, payload)
        elif fault != "loss":
            for _ in range(2 if fault == "duplication" else 1):
                self._send_in_order(label, payload)

    def _send_in_order(self, label: str, data: StreamChunk) -> None:
        """Send `data` after a chosen delay, behind all earlier data and subject to the receive window."""
        arrival = self._loop.clock.now + self._injector.choose_duration(label)
        size = 0 if data is None else len(data)
        is_blocked = self._send_queue or self._writing_paused or self._is_closed
        if size <= MAX_CHUNK and self._unread < RECEIVE_WINDOW and not is_blocked:
            # Fast path: almost all messages are small and find the queue empty.
            self._schedule_arrival(arrival, data, size)
            return
        if data is None or size <= MAX_CHUNK:
            self._send_queue.append((arrival, data))
        else:
            self._send_queue += ((arrival, data[start : start + MAX_CHUNK]) for start in range(0, len(data), MAX_CHUNK))
        self._flush_send_queue()

    def _flush_send_queue(self) -> None:
        while self._send_queue and self._unread < RECEIVE_WINDOW:
            earliest, data = self._send_queue.popleft()
            self._schedule_arrival(max(earliest, self._loop.clock.now), data, len(data or ()))
        if self._send_queue or self._writing_paused:
            self._apply_backpressure()
        elif self._is_closed:
            self._schedule_connection_lost(None)

    def _schedule_arrival(self, arrival: float, data: StreamChunk, size: int) -> None:
        self._last_arrival = arrival = max(self._last_arrival + 1e-9, arrival)
        self._unread += size
        self._post(arrival, data)

    def _post(self, arrival: float, data: StreamChunk) -> None:
        peer, loop = self.peer, self.peer._loop
        if loop is self._loop and loop is self._injector:
            loop.call_at_fast(arrival, deliver_chunk, (self, data, loop), peer.context)
        elif loop.is_closed():
            self._peer_rejected = True
        else:
            loop.call_at_fast(arrival, deliver_chunk, (self, data, loop), peer.context)
            loop.wake()

    def _apply_backpressure(self) -> None:
        buffered = self.get_write_buffer_size()
        if self._protocol is not None and buffered > self._high_water and not self._writing_paused:
            self._writing_paused = True
            self._protocol.pause_writing()
        elif self._protocol is not None and buffered <= self._low_water and self._writing_paused:
            self._writing_paused = False
            self._protocol.resume_writing()

    def _acknowledge(self, data: StreamChunk) -> None:
        """Free the receive window space of a chunk that the peer has consumed."""
        if data:
            self._unread -= len(data)
            if self._send_queue and self._loop is self.peer._loop:
                self._flush_send_queue()
            elif self._send_queue:
                # The protocol's callbacks must run in its own event loop.
                self._call_later(0.0, self._flush_send_queue)

    def write_eof(self) -> None:
        if not self._eof_written and not self._is_closed:
            self._eof_written = True
            self._send_in_order(f"an EOF {self._direction}", None)

    def can_write_eof(self) -> bool:
        return True

    def get_write_buffer_size(self) -> int:
        return sum(len(data or ()) for _, data in self._send_queue)

    def get_write_buffer_limits(self) -> tuple[int, int]:
        return self._low_water, self._high_water

    def set_write_buffer_limits(self, high: int | None = None, low: int | None = None) -> None:
        self._high_water = high if high is not None else DEFAULT_HIGH_WATER if low is None else 4 * low
        self._low_water = low if low is not None else self._high_water // 4
        self._flush_send_queue()

    # -- reading

    def _drain_receive_queue(self) -> None:
        while self._receive_queue and self._protocol is not None and not self._reading_paused and not self._is_closed:
            data = self._receive_queue.popleft()
            self._feed_protocol(data)
            self.peer._acknowledge(data)

    def _feed_protocol(self, data: StreamChunk) -> None:
        if data is not None:
            self._data_received(data)
            return
        self._eof_received = True
        if not self._protocol.eof_received():  # type: ignore[union-attr]
            self.close()

    def unread(self, chunks: Sequence[StreamChunk]) -> None:
        """Put chunks that the protocol has received but not used back at the front of the receive queue."""
        self._receive_queue.extendleft(reversed(chunks))
        self.peer._unread += sum(len(data or ()) for data in chunks)

    def pause_reading(self) -> None:
        self._reading_paused = True

    def resume_reading(self) -> None:
        if self._reading_paused:
            self._reading_paused = False
            self._loop.call_soon(self._drain_receive_queue, context=self.context)

    def is_reading(self) -> bool:
        return not self._reading_paused and not self._is_closed

    # -- closing

    def close(self) -> None:
        """Close the connection once the send queue is flushed. The peer receives EOF after a delay."""
        if self._is_closed:
            return
        self._is_closed = True
        if self._receive_queue:
            # As in TCP, closing with unread data resets the connection.
            self.peer._call_later(0.0, self.peer._close_with_error, _reset_error())
            self._send_queue.clear()
        elif not self._eof_written:
            self._send_in_order(f"closing a connection {self._direction}", None)
            return
        self._flush_send_queue()

    def abort(self) -> None:
        self._send_queue.clear()
        self.close()

    def reset(self) -> None:
        """Fail both ends with ConnectionResetError, losing any data in flight."""
        for end in (self, self.peer):
            end._close_with_error(_reset_error())

    def discard(self) -> None:
        """Mark the transport as closed without notifying the protocol or the peer."""
        self._is_closed = self._is_lost = True
        self._send_queue.clear()

    def _on_crash(self) -> None:
        """Discard this end, and reset the peer when the machine restarts."""
        self.discard()
        self.peer._call_later(RESTART_DELAY, self.peer.reset)

    def _call_later(self, delay: float, callback: Callable[..., None], *args: Any) -> None:
        """Schedule a callback of this end, from any thread."""
        loop = self._loop
        if loop.is_closed():
            return
        if delay:
            loop.call_later(delay, callback, *args, context=self.context)
        else:
            loop.call_soon(callback, *args, context=self.context)
        loop.wake()

    def _close_with_error(self, error: OSError) -> None:
        if not self._is_closed:
            self._is_closed = self._is_reset = True
            self._send_queue.clear()
            self._schedule_connection_lost(error)

    def _schedule_connection_lost(self, error: OSError | None) -> None:
        if not self._is_lost:
            self._is_lost = True
            self._call_later(0.0, self._notify_connection_lost, error)

    def _notify_connection_lost(self, error: OSError | None) -> None:
        try:
            if self._protocol is not None:
                self._protocol.connection_lost(error)
        finally:
            if self._server is not None and self._protocol is not None:
                self._server._detach(self)  # type: ignore[attr-defined]

    def is_closing(self) -> bool:
        return self._is_closed

    def set_protocol(self, protocol: asyncio.BaseProtocol) -> None:
        self._protocol = protocol
        is_buffered = isinstance(protocol, asyncio.BufferedProtocol)
        receiver: Any = protocol
        self._data_received = functools.partial(_feed_buffered, receiver) if is_buffered else receiver.data_received

    def get_protocol(self) -> asyncio.BaseProtocol:
        assert self._protocol is not None
        return self._protocol


def connect_transports(client: MemoryTransport, listener: Any) -> None:
    """Connect `client` to a new transport of `listener`, an asyncio server or a listening socket."""
    server = listener.open_end(client.get_extra_info("peername"), client.get_extra_info("sockname"))
    client.peer, server.peer = server, client


def choose_fault(injector: DelayInjector, label: str, kinds: Iterable[str]) -> str:
    """Choose which of the enabled faults among `kinds` affects a message, or return "" for none."""
    enabled = [fault for fault in kinds if fault in injector.faults]
    choice = injector.choices.choose(len(enabled), lambda n: f"{label} {MESSAGE_FAULTS[enabled[n - 1]]}")
    return enabled[choice - 1] if choice else ""


def _reset_error() -> OSError:
    return ConnectionResetError(errno.ECONNRESET, "Connection reset by peer")


def _feed_buffered(protocol: asyncio.BufferedProtocol, data: bytes) -> None:
    while data:
        buffer: Any = protocol.get_buffer(len(data))
        count = min(len(buffer), len(data))
        buffer[:count] = data[:count]
        protocol.buffer_updated(count)
        data = data[count:]


def deliver_chunk(sender: MemoryTransport, data: StreamChunk, loop: Any) -> None:
    """Pass a chunk to the peer of `sender`, or queue it there if the peer is not reading."""
    receiver = sender.peer
    if receiver._loop is not loop:
        # An event loop has taken over the receiver since the chunk was sent.
        receiver._call_later(0.0, deliver_chunk, sender, data, receiver._loop)
    elif receiver._is_closed:
        # As with a TCP RST, sending data to a closed peer makes the next write fail.
        sender._peer_rejected = sender._peer_rejected or data is not None
        sender._acknowledge(data)
        sender._loop.wake()
    elif receiver._receive_queue or receiver._reading_paused or receiver._protocol is None:
        receiver._receive_queue.append(data)
    else:
        receiver._feed_protocol(data)
        sender._acknowledge(data)
