"""The kernel's side of a socket: the state and behavior that TCP and UDP share."""

import abc
import errno
import socket
from contextvars import copy_context
from typing import Any

from quorate.extensions.conformance.simulation.network.addresses import Address, AddressBook
from quorate.extensions.conformance.simulation.network.kernel import NetworkKernel, os_error
from quorate.extensions.conformance.simulation.simulated_host import current_machine


class KernelSocket(abc.ABC):
    """An open socket. No method blocks: one that would have to raises BlockingIOError. The semantics are Linux's."""

    type: socket.SocketKind

    def __init__(self, kernel: NetworkKernel, family: int, ports: AddressBook) -> None:
        self.kernel, self.family, self._ports = kernel, family, ports
        self.descriptor, self.context = kernel.add_descriptor(self), copy_context()
        self.local: Any = ("::", 0, 0, 0) if family == socket.AF_INET6 else ("0.0.0.0", 0)
        self.peer: Any = None
        self.error = 0
        """The pending error number, which the next call or `SO_ERROR` reports once."""
        self.options: dict[tuple[int, int], Any] = {}
        self.is_closed = self.is_read_shut = self.is_write_shut = False
        self._bound: Address | None = None
        if machine := current_machine():
            machine.when_it_crashes(self.release)

    def bind(self, address: Address) -> None:
        if self._bound is not None or self.peer is not None:
            raise os_error(errno.EINVAL)
        try:
            self.local = self._bound = self._ports.bind(address)
        except OSError:
            raise os_error(errno.EADDRINUSE) from None

    def start_receiving(self) -> None:
        """Receive what is sent to the local address, after binding a free port if there is none."""
        if self._bound is None:
            self.bind(self.local)
        assert self._bound is not None
        self._ports.listeners[self._bound] = self

    def raise_pending_error(self) -> None:
        if self.error:
            code, self.error = self.error, 0
            raise os_error(code)

    def release(self) -> None:
        """Free the descriptor and the port without notifying the peer."""
        self.is_closed = True
        self.kernel.descriptors.pop(self.descriptor, None)
        if self._bound is not None:
            self._ports.unbind(self._bound)
            self._bound = None

    def close(self) -> None:
        self.release()

    def listen(self) -> None:
        raise os_error(errno.EOPNOTSUPP)

    def accept(self) -> KernelSocket:
        raise os_error(errno.EOPNOTSUPP)

    def shutdown(self, how: int) -> None:
        self.is_read_shut |= how != socket.SHUT_WR
        self.is_write_shut |= how != socket.SHUT_RD
        self.kernel.wake()

    @abc.abstractmethod
    def events(self) -> int:
        """Return the current `poll` events."""

    @abc.abstractmethod
    def connect(self, address: Address) -> None:
        """Start to connect to `address`."""

    @abc.abstractmethod
    def send(self, data: bytes, address: Address | None) -> int:
        """Send a prefix of `data` and return its length."""

    @abc.abstractmethod
    def receive(self, size: int, *, peek: bool) -> tuple[bytes, Address | None]:
        """Return up to `size` bytes and their sender."""
