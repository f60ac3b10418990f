"""Simulated UDP. Every datagram has its own delay, so datagrams can overtake each other even without faults."""

import errno
import socket
from collections import deque
from contextvars import Context

from quorate.extensions.conformance.simulation.network.addresses import Address, is_group_address, routable
from quorate.extensions.conformance.simulation.network.endpoints import KernelSocket
from quorate.extensions.conformance.simulation.network.kernel import POLLERR, POLLIN, POLLOUT, NetworkKernel, os_error
from quorate.extensions.conformance.simulation.network.streams import REORDER_DELAY, choose_fault

MAX_DATAGRAM = {socket.AF_INET: 65_507, socket.AF_INET6: 65_527}
DATAGRAM_FAULTS = ("loss", "duplication", "reordering")


class UdpSocket(KernelSocket):
    """A UDP socket with an unbounded receive queue."""

    type = socket.SOCK_DGRAM

    def __init__(self, kernel: NetworkKernel, family: int) -> None:
        super().__init__(kernel, family, kernel.udp)
        self._datagrams: deque[tuple[bytes, Address]] = deque()

    def events(self) -> int:
        return POLLOUT | (POLLIN if self._datagrams or self.is_read_shut else 0) | (POLLERR if self.error else 0)

    def bind(self, address: Address) -> None:
        super().bind(address)
        self.start_receiving()

    def connect(self, address: Address) -> None:
        self.start_receiving()
        self.local, self.peer = routable(self.local), routable(address)

    def shutdown(self, how: int) -> None:
        # Linux wakes blocked readers even though the call fails, and programs rely on that to stop a thread.
        super().shutdown(how)
        if self.peer is None:
            raise os_error(errno.ENOTCONN)

    def send(self, data: bytes, address: Address | None) -> int:
        kernel, address = self.kernel, address or self.peer
        if address is None:
            raise os_error(errno.EDESTADDRREQ)
        may_broadcast = self.options.get((socket.SOL_SOCKET, socket.SO_BROADCAST))
        if is_group_address(address[0]) or (may_broadcast and address[0].endswith(".255")):
            kernel.scheduler.reject_unsupported("broadcast or multicast", "send to the address of each node")
        if len(data) > MAX_DATAGRAM[socket.AddressFamily(self.family)]:
            raise os_error(errno.EMSGSIZE)
        if not address[1]:
            raise os_error(errno.EINVAL)
        self.raise_pending_error()
        if self.is_write_shut:
            raise os_error(errno.EPIPE)
        self.start_receiving()
        label = f"a datagram to port {address[1]}"
        fault = choose_fault(kernel, label, DATAGRAM_FAULTS)
        for _ in range({"loss": 0, "duplication": 2}.get(fault, 1)):
            delay = kernel.choose_duration(label) + (REORDER_DELAY if fault == "reordering" else 0.0)
            # The datagram belongs to no machine, so it arrives even if its sender crashes.
            kernel.call_later(delay, self._deliver, data, routable(address), context=Context())
        return len(data)

    def _deliver(self, data: bytes, address: Address) -> None:
        receiver, source = self._ports.find_listener(address), routable(self.local)
        if receiver is not None and receiver.peer is None:
            receiver._datagrams.append((data, source))
        elif receiver is not None and (receiver.peer == source or self._ports.find_listener(receiver.peer) is self):
            receiver._datagrams.append((data, receiver.peer))
        elif self.peer == address:
            # Only a connected socket receives the ICMP message "port unreachable".
            self.error = errno.ECONNREFUSED

    def receive(self, size: int, *, peek: bool) -> tuple[bytes, Address | None]:
        self.raise_pending_error()
        if not self._datagrams:
            if self.is_read_shut:
                return b"", None
            raise os_error(errno.EAGAIN)
        data, source = self._datagrams[0] if peek else self._datagrams.popleft()
        return data[:size], source
