"""Simulated name resolution, port allocation and sockets. Every host name gets its own virtual IP address."""

from __future__ import annotations

import errno
import functools
import ipaddress
import itertools
import socket
from collections.abc import Callable
from typing import Any, TypeAlias

Address: TypeAlias = tuple[Any, ...]
"""A (host, port) pair, followed by the flow info and scope ID for IPv6."""

LOOPBACK = "127.0.0.1"
WILDCARD_HOSTS = ("0.0.0.0", "::")
FIRST_PORT = 40_000
FIRST_CLIENT_PORT = 50_000


class PollSockets:
    """Two real sockets for programs that poll a file descriptor: one is never readable, and one is always at EOF."""

    def __init__(self) -> None:
        self._sockets: list[socket.socket] = []

    def fileno(self, is_readable: bool) -> int:
        """Return the descriptor with the given readability."""
        if not self._sockets:
            silent, at_eof = socket.socketpair(), socket.socketpair()
            at_eof[1].close()
            self._sockets = [silent[0], at_eof[0], silent[1]]
        return self._sockets[is_readable].fileno()

    def close(self) -> None:
        for sock in self._sockets:
            sock.close()


class FakeSocket:
    """The subset of the socket interface that programs use on the socket of a server or transport."""

    type, proto = socket.SOCK_STREAM, socket.IPPROTO_TCP

    def __init__(self, local: Address, peer: Address | None, get_fileno: Callable[[], int]) -> None:
        self._local, self._peer, self._get_fileno = local, peer, get_fileno
        self.family = socket.AF_INET6 if ":" in local[0] else socket.AF_INET

    def fileno(self) -> int:
        """Return a real descriptor, because clients poll it to detect a closed connection."""
        return self._get_fileno()

    def getsockname(self) -> Address:
        return self._local

    def getpeername(self) -> Address:
        if self._peer is None:
            raise OSError(errno.ENOTCONN, "Transport endpoint is not connected")
        return self._peer

    def setsockopt(self, *_: Any) -> None:
        """Ignore the option."""

    def getsockopt(self, *_: Any) -> int:
        return 0

    def listen(self, _: int = 0) -> None:
        """Do nothing: the event loop registers listeners."""


class AddressBook:
    """The virtual IP addresses of host names, and the bound ports."""

    def __init__(self) -> None:
        self._hosts: dict[str, str] = {}
        self.bound: dict[Address, FakeSocket] = {}
        self._client_ports = itertools.count(FIRST_CLIENT_PORT)

    def resolve(self, host: Any, port: Any, family: int = 0, *, is_passive: bool = False) -> Address:
        """Resolve a host and port to a stable address. Raises `socket.gaierror` if it is not in `family`."""
        name = host.decode() if isinstance(host, bytes) else str(host or "")
        try:
            port_number = int(port or 0)
        except ValueError:
            port_number = socket.getservbyname(port.decode() if isinstance(port, bytes) else port, "tcp")
        if not name:
            ip = WILDCARD_HOSTS[0] if is_passive else LOOPBACK
        elif name == "localhost":
            ip = "::1" if family == socket.AF_INET6 else LOOPBACK
        else:
            ip = _normalize_ip_literal(name) or self._hosts.setdefault(
                name, f"10.0.{len(self._hosts) // 250}.{len(self._hosts) % 250 + 1}"
            )
        is_ipv6 = ":" in ip
        if family not in (socket.AF_UNSPEC, socket.AF_INET6 if is_ipv6 else socket.AF_INET):
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return (ip, port_number, 0, 0) if is_ipv6 else (ip, port_number)

    def bind(self, address: Address, get_fileno: Callable[[], int]) -> FakeSocket:
        """Bind `address`, choosing a free port if its port is 0. Raises OSError if the address is in use."""
        host, port, *rest = address
        if not port:
            port = next(free for free in itertools.count(FIRST_PORT) if all(taken[1] != free for taken in self.bound))
        address = (host, port, *rest)
        for taken in self.bound:
            if taken[1] == port and (taken[0] == host or {taken[0], host} & {*WILDCARD_HOSTS}):
                message = f"error while attempting to bind on address {address!r}: address already in use"
                raise OSError(errno.EADDRINUSE, message)
        self.bound[address] = sock = FakeSocket(address, None, get_fileno)
        return sock

    def allocate_client_address(self, address: Address) -> Address:
        """Return a loopback address with a fresh port for a client that connects to `address`."""
        host = address[0] if address[0] in (LOOPBACK, "::1") else LOOPBACK
        return (host, next(self._client_ports), *address[2:])

    def find_listener(self, address: Address, listeners: dict[Address, Any]) -> Any:
        """Return the entry of `listeners` that accepts connections to `address`, or None.

        A host name without listeners of its own matches any listener on that port, because most tests have one server
        and a client that uses its production name.
        """
        if address in listeners:
            return listeners[address]
        host, port = address[:2]
        hosts = {bound[0] for bound in listeners}
        candidates = (host, *WILDCARD_HOSTS)
        if host in self._hosts.values() and host not in hosts:
            candidates = (*candidates, *hosts)
        by_host = {bound[0]: listener for bound, listener in listeners.items() if bound[1] == port}
        return next((by_host[candidate] for candidate in candidates if candidate in by_host), None)


@functools.cache
def _normalize_ip_literal(name: str) -> str:
    """Return the canonical form of an IP address literal, or "" if `name` is not one."""
    try:
        return str(ipaddress.ip_address(name.partition("%")[0]))
    except ValueError:
        return ""
