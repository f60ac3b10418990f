"""The part of an event loop that connects the programs of a run, in memory."""

from __future__ import annotations

import errno
import socket
import sys
from asyncio.base_events import Server
from collections.abc import Collection, Iterable
from contextvars import Context, copy_context
from typing import Any, NamedTuple

from quorate.analyses.conformance.simulation.delays import DelayingLoop
from quorate.analyses.conformance.simulation.external_service_hints import instead_of_server
from quorate.analyses.conformance.simulation.network.addresses import Address, AddressBook, Descriptors, NetworkSocket
from quorate.analyses.conformance.simulation.network.streams import Pipe, PipeEnd
from quorate.analyses.conformance.simulation.simulated_host import here
from quorate.analyses.conformance.simulation.threads.scheduler import ThreadTurns

ONLY_HERE = (
    "In a schedule there are only the servers that the test starts. Put a stand-in in the place of others, such as "
    "fakeredis; or judge the test with quorate.judged, on asyncio's own loop, where it may use anything."
)


class PortListener(NamedTuple):
    """Who answers at an address: what makes a protocol for each connection, and the context that it runs in."""

    factory: Any
    context: Context
    server: Server
    tls: Any


class StreamLoop(DelayingLoop):
    """The part of a loop that has the connections of a run."""

    def __init__(self, turns: ThreadTurns, faults: Collection[str]) -> None:
        super().__init__(turns, faults)
        self._names, self._listening = AddressBook(), dict[Address, PortListener]()
        self._pipes: list[Pipe] = []
        self._chosen: dict[int, Address] = {}
        """Where sockets are connected to that clients have made, by their number."""
        self.descriptors = Descriptors()

    def close(self) -> None:
        """End it, with all that was open."""
        for pipe in self._pipes:
            pipe.forget()
        self.descriptors.close()
        super().close()

    # -- servers

    async def create_server(  # type: ignore[override]
        self,
        factory: Any,
        host: Any = None,
        port: Any = None,
        *,
        family: int = 0,
        sock: Any = None,
        backlog: int = 100,
        ssl: Any = None,
        start_serving: bool = True,
        **_: Any,
    ) -> Server:
        """Listen on a port."""
        if sock is not None:
            self.refuse("sockets of its own")
        hosts = [host] if isinstance(host, str | bytes) or not isinstance(host, Iterable) else host
        addresses = dict.fromkeys(self._names.resolved(one, port, family, is_passive=True) for one in hosts)
        sockets: list[Any] = []
        try:
            for address in addresses:
                sockets.append(self._names.bind(address, lambda: self.descriptors.number(False)))
        except OSError:
            for one in sockets:
                self._stop_serving(one)
            raise
        server = Server(self, sockets, factory, ssl, backlog, None)
        if machine := here():
            machine.when_it_crashes(server.close)
        if start_serving:
            await server.start_serving()
        return server

    def _start_serving(self, factory: Any, sock: NetworkSocket, tls: Any, server: Server, *_: Any) -> None:
        """Let clients connect to a socket of a server: it calls this."""
        self._listening[sock.getsockname()] = PortListener(factory, copy_context(), server, tls)

    def _stop_serving(self, sock: NetworkSocket) -> None:
        """And this when it closes."""
        self._listening.pop(sock.getsockname(), None)
        self._names.bound.pop(sock.getsockname(), None)

    # -- clients

    async def getaddrinfo(
        self, host: Any, port: Any, *, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0
    ) -> list[tuple[Any, ...]]:
        """All names are known."""
        found = self._names.resolved(host, port, family, is_passive=bool(flags & socket.AI_PASSIVE))
        kind = socket.AF_INET6 if len(found) > 2 else socket.AF_INET
        return [(kind, type or socket.SOCK_STREAM, proto or socket.IPPROTO_TCP, "", found)]

    async def _connect(self, address: Address) -> PortListener:
        await self.pause(f"connecting to port {address[1]}")
        return self._listener(address)

    def _listener(self, address: Address) -> PortListener:
        found: PortListener | None = self._names.listening_at(address, self._listening)
        if found is None:
            refused = ConnectionRefusedError(errno.ECONNREFUSED, f"Connect call failed {address!r}")
            refused.add_note(instead_of_server(sys._getframe()) or ONLY_HERE)
            raise refused
        return found

    async def sock_connect(self, sock: Any, address: Any) -> None:
        """Connect a socket, as clients do that choose between addresses. It is never used: see `create_connection`."""
        if sock.type != socket.SOCK_STREAM or sock.family not in (socket.AF_INET, socket.AF_INET6):
            self.refuse("sockets of its own")
        await self._connect(address)
        self._chosen[sock.fileno()] = address

    async def create_connection(  # type: ignore[override]
        self,
        factory: Any,
        host: Any = None,
        port: Any = None,
        *,
        family: int = 0,
        sock: Any = None,
        ssl: Any = None,
        **_: Any,
    ) -> tuple[Pipe, Any]:
        """Connect to a port of this run."""
        if sock is not None and sock.fileno() in self._chosen:
            address = self._chosen.pop(sock.fileno())
            sock.close()
            listener = self._listener(address)
        elif sock is not None or port is None:
            self.refuse("sockets of its own")
        else:
            address = self._names.resolved(host, port, family)
            listener = await self._connect(address)
        if bool(ssl) != bool(listener.tls):
            # one of them does not understand what the other says
            raise ConnectionResetError(errno.ECONNRESET, "Connection reset by peer")
        near, own = factory(), self._names.of_client(address)
        one = Pipe(self, PipeEnd(own, address, copy_context(), self.descriptors, ssl or None))
        other = Pipe(self, PipeEnd(address, own, listener.context, self.descriptors, listener.tls, listener.server))
        one.peer, other.peer = other, one
        self._pipes += one, other
        # who accepts it runs on the other machine
        self.call_soon(self._accept, listener, other, context=listener.context)
        one.begin(near)
        return one, near

    def _accept(self, listener: PortListener, end: Pipe) -> None:
        if listener.server.sockets:
            end.begin(listener.factory())
        else:
            end.reset()
