"""The event loop's server and connection methods, implemented in memory."""

import errno
import sys
from asyncio.base_events import Server
from collections.abc import Collection, Iterable
from contextvars import Context, copy_context
from typing import Any, NamedTuple

from quorate.extensions.conformance.simulation.external_service_hints import explain_refusal
from quorate.extensions.conformance.simulation.network.addresses import Address, FakeSocket
from quorate.extensions.conformance.simulation.network.kernel import os_error
from quorate.extensions.conformance.simulation.network.loop_sockets import SocketLoop
from quorate.extensions.conformance.simulation.network.streams import Endpoint, MemoryTransport, connect_transports
from quorate.extensions.conformance.simulation.network.tcp import TcpSocket
from quorate.extensions.conformance.simulation.simulated_host import current_machine
from quorate.extensions.conformance.simulation.threads.scheduler import ThreadScheduler


class PortListener(NamedTuple):
    """A listening server, with its protocol factory and the context in which its connections run."""

    loop: NetworkLoop
    factory: Any
    context: Context
    server: Server
    tls: Any

    def open_end(self, local: Address, peer: Address) -> MemoryTransport:
        """Create the server's end of a new connection."""
        end = Endpoint(local, peer, self.context, self.tls, self.server, is_accepted=True)
        return self.accept_soon(MemoryTransport(self.loop, end))

    def accept_soon(self, transport: MemoryTransport) -> MemoryTransport:
        self.loop.transports.append(transport)
        # Accept in the server's context, which may belong to another machine.
        self.loop.call_soon(self._accept, transport, context=self.context)
        self.loop.wake()
        return transport

    def _accept(self, transport: MemoryTransport) -> None:
        if self.server.sockets:
            transport.attach_protocol(self.factory())
        else:
            transport.reset()


class NetworkLoop(SocketLoop):
    """The event loop layer that simulates TCP servers and connections."""

    def __init__(self, scheduler: ThreadScheduler, faults: Collection[str]) -> None:
        super().__init__(scheduler, faults)
        self.transports: list[MemoryTransport] = []
        self._server_sockets: dict[Any, None] = {}
        """The sockets of this loop's open servers, as an ordered set."""

    def close(self) -> None:
        for transport in self.transports:
            transport.discard()
        for sock in list(self._server_sockets):
            self._stop_serving(sock)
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
            # Connections that arrive before the server starts wait in the socket's backlog.
            self._tcp_socket(sock).listen()
        sockets = self._bind(host, port, family) if sock is None else [sock]
        self._server_sockets |= dict.fromkeys(sockets)
        server = Server(self, sockets, factory, ssl, backlog, None)
        if machine := current_machine():
            machine.when_it_crashes(server.close)
        if start_serving:
            await server.start_serving()
        return server

    def _bind(self, host: Any, port: Any, family: int) -> list[Any]:
        ports, sockets = self.kernel.tcp, list[FakeSocket]()
        hosts = [host] if isinstance(host, str | bytes) or not isinstance(host, Iterable) else host
        try:
            for address in dict.fromkeys(ports.resolve(name, port, family, is_passive=True) for name in hosts):
                sockets.append(FakeSocket(ports.bind(address), None, self.kernel.add_descriptor, lambda: 0))
        except OSError:
            for bound in sockets:
                ports.unbind(bound.getsockname())
            raise
        return sockets

    def _start_serving(
        self, factory: Any, sock: Any, tls: Any, server: Server, *_: Any, context: Context | None = None
    ) -> None:
        """Register a listener. Called by `asyncio.Server`, which passes its context."""
        listener = PortListener(self, factory, copy_context() if context is None else context, server, tls)
        self.kernel.tcp.listeners[sock.getsockname()] = listener
        backlog = None if isinstance(sock, FakeSocket) else self._tcp_socket(sock).backlog
        while backlog:
            transport = backlog.popleft().hand_over()
            transport.move_to(self, listener.context, tls, server)
            listener.accept_soon(transport)

    def _stop_serving(self, sock: Any) -> None:
        """Unregister a listener and free its port. Called by `asyncio.Server.close`."""
        if sock in self._server_sockets:
            del self._server_sockets[sock]
            if isinstance(sock, FakeSocket):
                self.kernel.tcp.unbind(sock.getsockname())
            else:
                sock.close()

    # -- connections

    def _tcp_socket(self, sock: Any) -> TcpSocket:
        core = self.require_simulated(sock).enter_call()
        if not isinstance(core, TcpSocket):
            raise ValueError(f"A Stream Socket was expected, got {sock!r}")
        return core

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
        if sock is not None:
            return await self.connect_accepted_socket(factory, sock, ssl=ssl)
        if port is None:
            raise ValueError("host and port was not specified and no sock specified")
        ports = self.kernel.tcp
        address = ports.resolve(host, port, family)
        await self.pause(f"connecting to port {address[1]}")
        listener = ports.find_listener(address)
        if listener is None:
            refused = ConnectionRefusedError(errno.ECONNREFUSED, f"Connect call failed {address!r}")
            refused.add_note(explain_refusal(sys._getframe()))
            raise refused
        if bool(ssl) != bool(listener.tls):
            # Only one side speaks TLS.
            raise os_error(errno.ECONNRESET)
        protocol, local = factory(), ports.allocate_client_address(address)
        client = MemoryTransport(self, Endpoint(local, address, copy_context(), ssl or None))
        connect_transports(client, listener)
        self.transports.append(client)
        client.attach_protocol(protocol)
        return client, protocol

    async def connect_accepted_socket(  # type: ignore[override]
        self, factory: Any, sock: Any, *, ssl: Any = None, **_: Any
    ) -> tuple[MemoryTransport, Any]:
        """Wrap either end of an established connection in a transport."""
        transport = self._tcp_socket(sock).hand_over()
        sock.detach()
        transport.move_to(self, copy_context(), ssl or None, None)
        self.transports.append(transport)
        if bool(ssl) != (transport.peer.get_extra_info("sslcontext") is not None):
            transport.reset()
            raise os_error(errno.ECONNRESET)
        transport.attach_protocol(protocol := factory())
        return transport, protocol
