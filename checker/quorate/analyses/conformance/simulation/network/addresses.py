"""Names, addresses and sockets of a controlled run: each name is a host of its own, and all are on this machine."""

from __future__ import annotations

import errno
import functools
import ipaddress
import itertools
import socket
from collections.abc import Callable
from typing import Any, TypeAlias

Address: TypeAlias = tuple[Any, ...]
"""Host and port; of IPv6 two more numbers."""

HOST = "127.0.0.1"
EVERYWHERE = ("0.0.0.0", "::")
FIRST_PORT = 40_000
FIRST_OF_CLIENTS = 50_000


class Descriptors:
    """Two real sockets, for programs that ask the system whether something has arrived: on one nothing ever does, and
    the other is at its end."""

    def __init__(self) -> None:
        self._open: list[socket.socket] = []

    def number(self, is_readable: bool) -> int:
        """The number of one of them."""
        if not self._open:
            silent, end = socket.socketpair(), socket.socketpair()
            end[1].close()
            self._open = [silent[0], end[0], silent[1]]
        return self._open[is_readable].fileno()

    def close(self) -> None:
        """Close them."""
        for one in self._open:
            one.close()


class NetworkSocket:
    """What programs ask the socket below a server or a connection for."""

    type, proto = socket.SOCK_STREAM, socket.IPPROTO_TCP

    def __init__(self, own: Address, peer: Address | None, number: Callable[[], int]) -> None:
        self._own, self._peer, self._number = own, peer, number
        self.family = socket.AF_INET6 if ":" in own[0] else socket.AF_INET

    def fileno(self) -> int:
        """That of a real socket: clients look whether their connection has ended."""
        return self._number()

    def getsockname(self) -> Address:
        """Host and port at this end."""
        return self._own

    def getpeername(self) -> Address:
        """Host and port at the other end."""
        if self._peer is None:
            raise OSError(errno.ENOTCONN, "Transport endpoint is not connected")
        return self._peer

    def setsockopt(self, *_: Any) -> None:
        """There is nothing to set."""

    def getsockopt(self, *_: Any) -> int:
        """Nothing is set."""
        return 0

    def listen(self, _: int = 0) -> None:
        """The loop does it."""


class AddressBook:
    """The hosts that programs have named, and the ports that are taken."""

    def __init__(self) -> None:
        self._hosts: dict[str, str] = {}
        self.bound: dict[Address, NetworkSocket] = {}
        self._clients = itertools.count(FIRST_OF_CLIENTS)

    def resolved(self, host: Any, port: Any, family: int = 0, *, is_passive: bool = False) -> Address:
        """The address that a name means, which is the same each time. Raises `socket.gaierror`."""
        name = host.decode() if isinstance(host, bytes) else str(host or "")
        try:
            number = int(port or 0)
        except ValueError:
            number = socket.getservbyname(port.decode() if isinstance(port, bytes) else port, "tcp")
        if not name:
            found = EVERYWHERE[0] if is_passive else HOST
        elif name == "localhost":
            found = "::1" if family == socket.AF_INET6 else HOST
        else:
            found = _written_as_address(name) or self._hosts.setdefault(
                name, f"10.0.{len(self._hosts) // 250}.{len(self._hosts) % 250 + 1}"
            )
        is_new = ":" in found
        if family not in (socket.AF_UNSPEC, socket.AF_INET6 if is_new else socket.AF_INET):
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return (found, number, 0, 0) if is_new else (found, number)

    def bind(self, address: Address, number: Callable[[], int]) -> NetworkSocket:
        """Take a port, or one that is free if it is 0. Raises OSError if somebody has it."""
        host, port, *rest = address
        if not port:
            port = next(one for one in itertools.count(FIRST_PORT) if all(taken[1] != one for taken in self.bound))
        address = (host, port, *rest)
        for taken in self.bound:
            if taken[1] == port and (taken[0] == host or {taken[0], host} & {*EVERYWHERE}):
                message = f"error while attempting to bind on address {address!r}: address already in use"
                raise OSError(errno.EADDRINUSE, message)
        self.bound[address] = found = NetworkSocket(address, None, number)
        return found

    def of_client(self, address: Address) -> Address:
        """The address that a client has which connects to this one."""
        host = address[0] if address[0] in (HOST, "::1") else HOST
        return (host, next(self._clients), *address[2:])

    def listening_at(self, address: Address, listening: dict[Address, Any]) -> Any:
        """What somebody who listens there has put into a table; None if nobody does.

        A name under which nobody listens means this machine: most tests have one server, and a client that knows it by
        the name that it has in production.
        """
        if address in listening:
            return listening[address]
        host, port = address[:2]
        hosts = {one[0] for one in listening}
        known = (host, *EVERYWHERE)
        if host in self._hosts.values() and host not in hosts:
            known = (*known, *hosts)
        found = {one[0]: what for one, what in listening.items() if one[1] == port}
        return next((found[one] for one in known if one in found), None)


@functools.cache
def _written_as_address(name: str) -> str:
    """The address that a name is, if it is one."""
    try:
        return str(ipaddress.ip_address(name.partition("%")[0]))
    except ValueError:
        return ""
