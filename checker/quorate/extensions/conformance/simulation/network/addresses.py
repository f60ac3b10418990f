"""Simulated name resolution, port allocation and sockets. Every host name gets its own virtual IP address."""

import errno
import functools
import ipaddress
import itertools
import socket
from collections.abc import Callable
from typing import Any

type Address = tuple[Any, ...]
"""A (host, port) pair, followed by the flow info and scope ID for IPv6."""

LOOPBACK = "127.0.0.1"
WILDCARD_HOSTS = ("0.0.0.0", "::")
FIRST_PORT = 40_000
FIRST_CLIENT_PORT = 50_000


class FakeSocket:
    """The subset of the socket interface that programs use on the socket of a server or transport."""

    type, proto = socket.SOCK_STREAM, socket.IPPROTO_TCP

    def __init__(
        self, local: Address, peer: Address | None, add_descriptor: Callable[[Any], int], events: Callable[[], int]
    ) -> None:
        self._local, self._peer, self.events = local, peer, events
        self.family = socket.AF_INET6 if ":" in local[0] else socket.AF_INET
        self._descriptor = add_descriptor(self)

    def fileno(self) -> int:
        """Return a simulated descriptor, because clients poll it to detect a closed connection."""
        return self._descriptor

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
    """The virtual IP addresses of host names, and the bound ports of one transport protocol."""

    def __init__(self, hosts: dict[str, str], server_ips: set[str]) -> None:
        self.hosts, self._server_ips = hosts, server_ips
        self._bound: set[Address] = set()
        self.used_ports: set[int] = set()
        self.listeners: dict[Address, Any] = {}
        """The server or socket that receives what is sent to each address."""
        self._client_ports = itertools.count(FIRST_CLIENT_PORT)

    @classmethod
    def for_tcp_and_udp(cls) -> tuple[AddressBook, AddressBook]:
        """Return two books with the same hosts and separate ports."""
        hosts, server_ips = dict[str, str](), set[str]()
        return cls(hosts, server_ips), cls(hosts, server_ips)

    def resolve(self, host: Any, port: Any, family: int = 0, *, is_passive: bool = False) -> Address:
        """Resolve a host and port to a stable address. Raises `socket.gaierror` if it is not in `family`."""
        name = host.decode() if isinstance(host, bytes) else str(host or "")
        try:
            port_number = int(port or 0)
        except ValueError:
            port_number = socket.getservbyname(port.decode() if isinstance(port, bytes) else port, "tcp")
        if not name:
            ip = (WILDCARD_HOSTS if is_passive else (LOOPBACK, "::1"))[family == socket.AF_INET6]
        elif name == "localhost":
            ip = "::1" if family == socket.AF_INET6 else LOOPBACK
        else:
            ip = _normalize_ip_literal(name) or self.hosts.setdefault(
                name, f"10.0.{len(self.hosts) // 250}.{len(self.hosts) % 250 + 1}"
            )
        is_ipv6 = ":" in ip
        if family not in (socket.AF_UNSPEC, socket.AF_INET6 if is_ipv6 else socket.AF_INET):
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return (ip, port_number, 0, 0) if is_ipv6 else (ip, port_number)

    def getaddrinfo(
        self, host: Any, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0
    ) -> list[tuple[Any, ...]]:
        """Resolve any host name to a single simulated address, for the socket type `type` or for TCP and UDP."""
        name = host.decode() if isinstance(host, bytes) else host
        if flags & socket.AI_NUMERICHOST and name and not _normalize_ip_literal(name):
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        address = self.resolve(host, port, family, is_passive=bool(flags & socket.AI_PASSIVE))
        address_family = socket.AF_INET6 if len(address) > 2 else socket.AF_INET
        protocols = {socket.SOCK_STREAM: socket.IPPROTO_TCP, socket.SOCK_DGRAM: socket.IPPROTO_UDP}
        return [
            (address_family, kind, protocol, "", address)
            for kind, protocol in protocols.items()
            if type in (0, kind) and proto in (0, protocol)
        ]

    def bind(self, address: Address) -> Address:
        """Bind `address`, choosing a free port if its port is 0. Raises OSError if the address is in use."""
        host, port, *rest = address
        if not port:
            port = next(free for free in itertools.count(FIRST_PORT) if all(taken[1] != free for taken in self._bound))
        address = (host, port, *rest)
        for taken in self._bound:
            if taken[1] == port and (taken[0] == host or {taken[0], host} & {*WILDCARD_HOSTS}):
                message = f"error while attempting to bind on address {address!r}: address already in use"
                raise OSError(errno.EADDRINUSE, message)
        self._bound.add(address)
        self._server_ips.add(host)
        self.used_ports.add(port)
        return address

    def unbind(self, address: Address) -> None:
        self._bound.discard(address)
        self.listeners.pop(address, None)

    def allocate_client_address(self, address: Address) -> Address:
        """Return a loopback address with a fresh port for a client that connects to `address`."""
        host = address[0] if address[0] in (LOOPBACK, "::1") else LOOPBACK
        return (host, next(self._client_ports), *address[2:])

    def find_listener(self, address: Address) -> Any:
        """Return the listener that receives what is sent to `address`, or None.

        A host name that was never bound matches any listener on that port, because most tests have one server and a
        client that uses its production name. The name of a crashed node must not reach another node.
        """
        listeners = self.listeners
        if address in listeners:
            return listeners[address]
        host, port = address[:2]
        candidates = [host, *WILDCARD_HOSTS]
        if host in self.hosts.values() and host not in self._server_ips:
            candidates += (bound[0] for bound in listeners)
        by_host = {bound[0]: listener for bound, listener in listeners.items() if bound[1] == port}
        return next((by_host[candidate] for candidate in candidates if candidate in by_host), None)


def routable(address: Address) -> Address:
    """Replace a wildcard host by the loopback address, as the source or destination of a packet."""
    return ({"0.0.0.0": LOOPBACK, "::": "::1"}.get(address[0], address[0]), *address[1:])


@functools.cache
def is_group_address(ip: str) -> bool:
    return ip == "255.255.255.255" or ipaddress.ip_address(ip).is_multicast


@functools.cache
def _normalize_ip_literal(name: str) -> str:
    """Return the canonical form of an IP address literal, or "" if `name` is not one."""
    try:
        return str(ipaddress.ip_address(name.partition("%")[0]))
    except ValueError:
        return ""
