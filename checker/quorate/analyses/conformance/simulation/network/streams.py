"""Connections of a controlled run. Bytes arrive late, but in order, as TCP has it, unless the test wants worse."""

from __future__ import annotations

import asyncio
import errno
import functools
import sys
from asyncio import trsock
from asyncio.base_events import Server
from collections import deque
from collections.abc import Callable
from contextvars import Context
from typing import Any, NamedTuple, TypeAlias

from quorate.analyses.conformance.simulation.delays import DelayingLoop
from quorate.analyses.conformance.simulation.network.addresses import Address, Descriptors, NetworkSocket
from quorate.analyses.conformance.simulation.simulated_host import RESTART, here

FAULTS = {
    "loss": "is lost",
    "duplication": "arrives twice",
    "reordering": "is overtaken by others",
    "disconnection": "is lost, for the connection breaks",
}
"""What may happen to a message."""
DETOUR = 0.1
"""How long a message is on its way that others overtake, in seconds."""
ROOM = 2**18
"""How many bytes the system takes for somebody who does not read them."""
PART = 2**16
"""How many arrive at once."""
HIGH = 2**16
"""How many wait in a transport until its protocol is told to pause."""

Arrival: TypeAlias = bytes | None
"""Bytes, or None for the end of them."""


class PipeEnd(NamedTuple):
    """What an end of a connection is told: its addresses, the program that has it, and what else is known of it."""

    own: Address
    peer: Address
    context: Context
    descriptors: Descriptors
    tls: Any = None
    server: Server | None = None


class Pipe(asyncio.Transport):
    """One end of a connection. What arrives is handled in the `context` of the program at this end."""

    _extra: dict[str, Any]
    peer: Pipe

    def __init__(self, loop: DelayingLoop, end: PipeEnd) -> None:
        tls = {} if end.tls is None else {"sslcontext": end.tls}
        super().__init__({"peername": end.peer, "sockname": end.own, **tls})
        self._loop, self.context, self._server, self._descriptors = loop, end.context, end.server, end.descriptors
        # the service is known by its port, and a client by that of the service
        port = end.peer[1] if end.server is None else end.own[1]
        self._to = f"to port {port}" if end.server is None else f"from port {port}"
        self._message = f"a message {self._to}"
        self._protocol: asyncio.BaseProtocol | None = None
        self._data_received: Callable[[bytes], None]
        self._is_closed = self._has_ended = self._is_lost = self._is_refused = False
        self._latest = 0.0
        self._sending: deque[tuple[float, Arrival]] = deque()
        """What waits for room at the other end, and when it arrives at best."""
        self._unread = 0
        self._is_full = self._is_paused = self._is_at_end = False
        self._received: deque[Arrival] = deque()
        """What has arrived at this end while it read nothing."""
        self._high, self._low = HIGH, HIGH // 4
        if machine := here(end.context):
            machine.when_it_crashes(self._lose_power)

    def get_extra_info(self, name: str, default: Any = None) -> Any:
        """The addresses and what is below, as of other transports."""
        if name == "socket" and name not in self._extra:
            own, peer = self._extra["sockname"], self._extra["peername"]
            self._extra[name] = trsock.TransportSocket(NetworkSocket(own, peer, self._number))  # type: ignore[arg-type]
        return super().get_extra_info(name, default)

    def begin(self, protocol: asyncio.BaseProtocol) -> None:
        """Let a protocol hear what arrives."""
        if self._is_closed:
            return
        self.set_protocol(protocol)
        if self._server is not None:
            attach: Any = self._server._attach  # type: ignore[attr-defined]
            attach(*self._me)
        self._loop.answers_client = self._server is not None
        try:
            protocol.connection_made(self)
        finally:
            self._loop.answers_client = False
        self._read_on()

    @property
    def _me(self) -> tuple[Pipe, ...]:
        """What a server is told of a client: from Python 3.13 on which it is."""
        return (self,) if sys.version_info >= (3, 13) else ()

    def _number(self) -> int:
        """The descriptor that says whether something is to be read."""
        return self._descriptors.number(self._is_at_end or self._is_closed or bool(self._received))

    # -- writing

    def write(self, data: Any) -> None:
        """Send bytes. What is written at once is a message, and may be lost, doubled or overtaken."""
        if self._has_ended:
            raise RuntimeError("Cannot call write() after write_eof()")
        if self._is_closed or not data:
            return
        if self._is_refused:
            self._fail(_reset())
            return
        sent, what, fault = bytes(data), self._message, ""
        if self._loop.faults and (possible := [fault for fault in FAULTS if fault in self._loop.faults]):
            chosen = self._loop.accidents.one_of(len(possible), lambda n: f"{what} {FAULTS[possible[n - 1]]}")
            fault = possible[chosen - 1] if chosen else ""
        if fault == "disconnection":
            self.reset()
        elif fault == "reordering":
            late = self._loop.time() + self._loop.longer(what) + DETOUR
            self._loop.call_at(late, arrive, self, sent, context=self.peer.context)
        elif fault != "loss":
            for _ in range(2 if fault == "duplication" else 1):
                self._deliver(what, sent)

    def _deliver(self, what: str, data: Arrival) -> None:
        """Have something arrive at the other end after all that was sent before, as soon as there is room for it."""
        arrival = self._loop.clock.now + self._loop.longer(what)
        size = 0 if data is None else len(data)
        if size <= PART and self._unread < ROOM and not self._sending and not self._is_full and not self._is_closed:
            # nearly all messages are small, and nothing is before them
            self._put_on_its_way(arrival, data, size)
            return
        if data is None or size <= PART:
            self._sending.append((arrival, data))
        else:
            self._sending += ((arrival, data[at : at + PART]) for at in range(0, len(data), PART))
        self._send()

    def _send(self) -> None:
        while self._sending and self._unread < ROOM:
            earliest, data = self._sending.popleft()
            self._put_on_its_way(max(earliest, self._loop.clock.now), data, len(data or ()))
        if self._sending or self._is_full:
            self._hold_up()
        elif self._is_closed:
            self._lose(None)

    def _put_on_its_way(self, arrival: float, data: Arrival, size: int) -> None:
        self._latest = arrival = max(self._latest + 1e-9, arrival)
        self._unread += size
        self._loop.at(arrival, arrive, (self, data), self.peer.context)

    def _hold_up(self) -> None:
        """Have the protocol pause while much waits to be sent."""
        waiting = self.get_write_buffer_size()
        if self._protocol is not None and waiting > self._high and not self._is_full:
            self._is_full = True
            self._protocol.pause_writing()
        elif self._protocol is not None and waiting <= self._low and self._is_full:
            self._is_full = False
            self._protocol.resume_writing()

    def _has_read(self, data: Arrival) -> None:
        """The other end has taken something, and there is room again."""
        if data:
            self._unread -= len(data)
            if self._sending:
                self._send()

    def write_eof(self) -> None:
        """Say that nothing more will be sent."""
        if not self._has_ended and not self._is_closed:
            self._has_ended = True
            self._deliver(f"the end of {self._message}", None)

    def can_write_eof(self) -> bool:
        """True if the other end can be told so."""
        return True

    def get_write_buffer_size(self) -> int:
        """How many bytes wait to be sent."""
        return sum(len(data or ()) for _, data in self._sending)

    def get_write_buffer_limits(self) -> tuple[int, int]:
        """From how many on the protocol is told to pause, and to go on."""
        return self._low, self._high

    def set_write_buffer_limits(self, high: int | None = None, low: int | None = None) -> None:
        """Set them."""
        self._high = high if high is not None else HIGH if low is None else 4 * low
        self._low = low if low is not None else self._high // 4
        self._send()

    # -- reading

    def _read_on(self) -> None:
        """Hand on what has arrived, unless the protocol has paused."""
        while self._received and self._protocol is not None and not self._is_paused and not self._is_closed:
            data = self._received.popleft()
            self._hear(data)
            self.peer._has_read(data)

    def _hear(self, data: Arrival) -> None:
        if data is not None:
            self._data_received(data)
            return
        self._is_at_end = True
        if not self._protocol.eof_received():  # type: ignore[union-attr]
            self.close()

    def pause_reading(self) -> None:
        """Take nothing for a while."""
        self._is_paused = True

    def resume_reading(self) -> None:
        """Go on."""
        if self._is_paused:
            self._is_paused = False
            self._loop.call_soon(self._read_on, context=self.context)

    def is_reading(self) -> bool:
        """True if what arrives is handed on."""
        return not self._is_paused and not self._is_closed

    # -- the end

    def close(self) -> None:
        """End the connection, once all is sent; the other end hears of it later."""
        if self._is_closed:
            return
        self._is_closed = True
        if self._received:
            # who leaves something unread resets the connection
            self._loop.call_soon(self.peer._fail, _reset(), context=self.peer.context)
            self._sending.clear()
        elif not self._has_ended:
            self._deliver(f"the end of a connection {self._to}", None)
            return
        self._send()

    def abort(self) -> None:
        """End it now. What was not sent yet is lost."""
        self._sending.clear()
        self.close()

    def reset(self) -> None:
        """The connection breaks. Both ends hear of it, and nothing more arrives."""
        for end in (self, self.peer):
            end._fail(_reset())

    def forget(self) -> None:
        """The run is over."""
        self._is_closed = self._is_lost = True
        self._sending.clear()

    def _lose_power(self) -> None:
        """The other end hears of it when the machine is there again."""
        self.forget()
        self._loop.call_later(RESTART, self.peer.reset, context=self.peer.context)

    def _fail(self, error: OSError) -> None:
        if not self._is_closed:
            self._is_closed = True
            self._sending.clear()
            self._lose(error)

    def _lose(self, error: OSError | None) -> None:
        """Tell the protocol that it is over, once."""
        if not self._is_lost:
            self._is_lost = True
            self._loop.call_soon(self._say_it_is_lost, error, context=self.context)

    def _say_it_is_lost(self, error: OSError | None) -> None:
        try:
            if self._protocol is not None:
                self._protocol.connection_lost(error)
        finally:
            if self._server is not None and self._protocol is not None:
                detach: Any = self._server._detach  # type: ignore[attr-defined]
                detach(*self._me)

    def is_closing(self) -> bool:
        """True if it is closed."""
        return self._is_closed

    def set_protocol(self, protocol: asyncio.BaseProtocol) -> None:
        """Let somebody else hear what arrives."""
        self._protocol = protocol
        is_buffered = isinstance(protocol, asyncio.BufferedProtocol)
        hear: Any = protocol
        self._data_received = functools.partial(_fill, hear) if is_buffered else hear.data_received

    def get_protocol(self) -> asyncio.BaseProtocol:
        """Who hears what arrives."""
        assert self._protocol is not None
        return self._protocol


def _reset() -> OSError:
    return ConnectionResetError(errno.ECONNRESET, "Connection reset by peer")


def _fill(protocol: asyncio.BufferedProtocol, data: bytes) -> None:
    """Hand bytes to a protocol that has a buffer for them."""
    while data:
        buffer: Any = protocol.get_buffer(len(data))
        count = min(len(buffer), len(data))
        buffer[:count] = data[:count]
        protocol.buffer_updated(count)
        data = data[count:]


def arrive(sender: Pipe, data: Arrival) -> None:
    """Something arrives at the other end."""
    receiver = sender.peer
    if receiver._is_closed:
        # the system there says that nobody listens
        sender._is_refused = sender._is_refused or data is not None
        sender._has_read(data)
    elif receiver._received or receiver._is_paused or receiver._protocol is None:
        receiver._received.append(data)
    else:
        receiver._hear(data)
        sender._has_read(data)
