"""The event loop's server and connection methods, implemented in memory."""

from __future__ import annotations

import errno
import socket
import sys
from asyncio.base_events import Server
from collections.abc import Collection, Iterable
from contextvars import Context, copy_context
from typing import Any, NamedTuple

from quorate.analyses.conformance.simulation.delays import DelayInjectingLoop
from quorate.analyses.conformance.simulation.external_service_hints import substitute_hint
from quorate.analyses.conformance.simulation.network.addresses import Address, AddressBook, FakeSocket, PollSockets
from quorate.analyses.conformance.simulation.network.streams import Endpoint, MemoryTransport
from quorate.analyses.conformance.simulation.simulated_host import current_machine
from quorate.analyses.conformance.simulation.threads.scheduler import ThreadScheduler

NO_SERVER_HINT = (
    "Under @schedules, only servers that the test starts are reachable. Replace others with a test double such as "
    "fakeredis, or use quorate.judged, which checks the test on a real event loop without this restriction."
)


class PortListener(NamedTuple):
    """A listening server, with its protocol factory and the context in which its connections run."""

    factory: Any
    context: Context
    server: Server
    tls: Any


class NetworkLoop(DelayInjectingLoop):
    """The event loop layer that simulates TCP servers and connections."""

    def __init__(self, scheduler: ThreadScheduler, faults: Collection[str]) -> None:
        super().__init__(scheduler, faults)
        self._addresses, self._listeners = AddressBook(), dict[Address, PortListener]()
        self._endpoints: list[MemoryTransport] = []
        self._socket_peers: dict[int, Address] = {}
        """The address that each socket passed to `sock_connect` is connected to, keyed by file descriptor."""
        self.descriptors = PollSockets()

    def close(self) -> None:
        for transport in self._endpoints:
            transport.discard()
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
        if sock is not None:
            self.reject_unsupported("real sockets")
        hosts = [host] if isinstance(host, str | bytes) or not isinstance(host, Iterable) else host
        addresses = dict.fromkeys(self._addresses.resolve(name, port, family, is_passive=True) for name in hosts)
        sockets: list[Any] = []
        try:
            for address in addresses:
                sockets.append(self._addresses.bind(address, lambda: self.descriptors.fileno(False)))
        except OSError:
            for bound in sockets:
                self._stop_serving(bound)
            raise
        server = Server(self, sockets, factory, ssl, backlog, None)
        if machine := current_machine():
            machine.when_it_crashes(server.close)
        if start_serving:
            await server.start_serving()
        return server

    def _start_serving(self, factory: Any, sock: FakeSocket, tls: Any, server: Server, *_: Any) -> None:
        """Register a listener. Called by `asyncio.Server`."""
        self._listeners[sock.getsockname()] = PortListener(factory, copy_context(), server, tls)

    def _stop_serving(self, sock: FakeSocket) -> None:
        """Unregister a listener and free its port. Called by `asyncio.Server.close`."""
        self._listeners.pop(sock.getsockname(), None)
        self._addresses.bound.pop(sock.getsockname(), None)

    # -- clients

    async def getaddrinfo(
        self, host: Any, port: Any, *, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0
    ) -> list[tuple[Any, ...]]:
        """Resolve any host name to a single simulated address."""
        address = self._addresses.resolve(host, port, family, is_passive=bool(flags & socket.AI_PASSIVE))
        address_family = socket.AF_INET6 if len(address) > 2 else socket.AF_INET
        return [(address_family, type or socket.SOCK_STREAM, proto or socket.IPPROTO_TCP, "", address)]

    async def _connect(self, address: Address) -> PortListener:
        await self.pause(f"connecting to port {address[1]}")
        return self._require_listener(address)

    def _require_listener(self, address: Address) -> PortListener:
        listener: PortListener | None = self._addresses.find_listener(address, self._listeners)
        if listener is None:
            refused = ConnectionRefusedError(errno.ECONNREFUSED, f"Connect call failed {address!r}")
            refused.add_note(substitute_hint(sys._getframe()) or NO_SERVER_HINT)
            raise refused
        return listener

    async def sock_connect(self, sock: Any, address: Any) -> None:
        """Record the peer of `sock` for `create_connection`, as happy-eyeballs clients need. `sock` carries no data."""
        if sock.type != socket.SOCK_STREAM or sock.family not in (socket.AF_INET, socket.AF_INET6):
            self.reject_unsupported("real sockets")
        await self._connect(address)
        self._socket_peers[sock.fileno()] = address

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
    ) -> tuple[MemoryTransport, Any]:
        if sock is not None and sock.fileno() in self._socket_peers:
            address = self._socket_peers.pop(sock.fileno())
            sock.close()
            listener = self._require_listener(address)
        elif sock is not None or port is None:
            self.reject_unsupported("real sockets")
        else:
            address = self._addresses.resolve(host, port, family)
            listener = await self._connect(address)
        if bool(ssl) != bool(listener.tls):
            # Only one side speaks TLS.
            raise ConnectionResetError(errno.ECONNRESET, "Connection reset by peer")
        protocol, local = factory(), self._addresses.allocate_client_address(address)
        client = MemoryTransport(self, Endpoint(local, address, copy_context(), self.descriptors, ssl or None))
        server = MemoryTransport(
            self, Endpoint(address, local, listener.context, self.descriptors, listener.tls, listener.server)
        )
        client.peer, server.peer = server, client
        self._endpoints += client, server
        # Accept in the server's context, which may belong to another machine.
        self.call_soon(self._accept, listener, server, context=listener.context)
        client.attach_protocol(protocol)
        return client, protocol

    def _accept(self, listener: PortListener, transport: MemoryTransport) -> None:
        if listener.server.sockets:
            transport.attach_protocol(listener.factory())
        else:
            transport.reset()
