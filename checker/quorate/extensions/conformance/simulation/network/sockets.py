"""The `socket.socket` objects of simulated threads, which add blocking, timeouts and argument checks to the kernel."""

import _socket
import errno
import functools
import gc
import operator
import socket
import struct
import sys
from collections.abc import Callable
from contextvars import copy_context
from typing import Any, NoReturn

from quorate.extensions.conformance.simulation.external_service_hints import explain_refusal, substitute_hint
from quorate.extensions.conformance.simulation.network.addresses import Address
from quorate.extensions.conformance.simulation.network.endpoints import KernelSocket
from quorate.extensions.conformance.simulation.network.kernel import (
    POLLHUP,
    READABLE,
    STALE_DESCRIPTOR,
    WRITABLE,
    kernel_of,
    os_error,
)
from quorate.extensions.conformance.simulation.network.streams import RECEIVE_WINDOW
from quorate.extensions.conformance.simulation.network.tcp import TcpSocket
from quorate.extensions.conformance.simulation.network.udp import UdpSocket
from quorate.extensions.conformance.simulation.simulated_host import has_crashed
from quorate.extensions.conformance.simulation.threads.scheduler import ThreadScheduler, current_scheduler

MSG_DONTWAIT, MSG_NOSIGNAL, SOCK_NONBLOCK, SOCK_CLOEXEC = (
    int(getattr(socket, name, 0)) for name in ("MSG_DONTWAIT", "MSG_NOSIGNAL", "SOCK_NONBLOCK", "SOCK_CLOEXEC")
)
IP_FAMILIES = (socket.AF_INET, socket.AF_INET6)
UNSUPPORTED_OPTIONS = {
    (socket.SOL_SOCKET, socket.SO_RCVTIMEO): "SO_RCVTIMEO",
    (socket.SOL_SOCKET, socket.SO_SNDTIMEO): "SO_SNDTIMEO",
    (socket.SOL_SOCKET, socket.SO_RCVLOWAT): "SO_RCVLOWAT",
    (socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP): "broadcast or multicast",
    (getattr(socket, "IPPROTO_IPV6", 41), getattr(socket, "IPV6_JOIN_GROUP", -1)): "broadcast or multicast",
}
"""The options that would change results. Most others only tune performance or keepalive, and are just stored."""
DEFAULT_OPTIONS = {(socket.SOL_SOCKET, option): RECEIVE_WINDOW for option in (socket.SO_RCVBUF, socket.SO_SNDBUF)}
UNSUPPORTED_METHODS = ("dup", "ioctl", "recvmsg", "recvmsg_into", "sendfile", "sendmsg", "sendmsg_afalg", "share")


class SimulatedSocket(socket.socket):
    """A socket without an operating system resource. In later runs it behaves like a connection that was reset."""

    __slots__ = ("_core", "_is_open", "_proto", "_timeout")
    _core: KernelSocket
    is_collecting = False
    """True while the cyclic garbage collector runs, which happens at times that a schedule does not determine."""

    def __init__(self, family: int = -1, type: int = -1, proto: int = -1, fileno: int | None = None) -> None:
        self._io_refs, self._closed, self._is_open = 0, False, False
        scheduler = current_scheduler()
        assert scheduler is not None
        kernel, family = kernel_of(scheduler), socket.AF_INET if family == -1 else family
        flags = socket.SOCK_STREAM if type == -1 else type
        kind = flags & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)
        if has_crashed(copy_context()):
            # A pool thread outlives the machine whose work it does.
            raise os_error(errno.ENETDOWN)
        if fileno is not None:
            core = kernel.descriptors.get(fileno)
            if not isinstance(core, KernelSocket):
                raise os_error(errno.EBADF)
        elif kind == socket.SOCK_STREAM:
            core = TcpSocket(kernel, family)
        elif kind == socket.SOCK_DGRAM:
            core = UdpSocket(kernel, family)
        else:
            scheduler.reject_unsupported("sockets other than TCP and UDP")
        self._core, self._proto, self._is_open = core, max(proto, 0), True
        self._timeout = 0.0 if flags & SOCK_NONBLOCK else socket.getdefaulttimeout()

    @property
    def _is_stale(self) -> bool:
        return self._core.kernel.scheduler is not ThreadScheduler.current

    def enter_call(self) -> KernelSocket:
        """Start a system call and return the kernel's socket. Raises OSError if that is gone."""
        if self._is_open and self._is_stale:
            raise os_error(errno.ECONNRESET)
        if self._is_open:
            self._core.kernel.enter_call()
        if not self._is_open or self._core.is_closed:
            raise os_error(errno.EBADF)
        return self._core

    def _retry[Result](self, attempt: Callable[[], Result], events: int, flags: int = 0) -> Result:
        """Call `attempt` until it no longer raises BlockingIOError, within the socket's timeout."""
        core = self._core
        while True:
            try:
                return attempt()
            except BlockingIOError:
                if self._timeout == 0 or (flags & MSG_DONTWAIT and self._timeout is None):
                    raise
            # As on Linux, closing the socket in another thread does not end the wait.
            if not core.kernel.wait_until(lambda: core.events() & (events | POLLHUP), self._timeout):
                raise TimeoutError("timed out")

    def _resolve(self, address: Any, *, is_passive: bool = False) -> Address:
        core = self._core
        if not isinstance(address, tuple) or not 2 <= len(address) <= (4 if core.family == socket.AF_INET6 else 2):
            raise TypeError(f"{self.family.name} address must be a pair (host, port), not {address!r}")
        if not isinstance(address[0], str | bytes):
            raise TypeError(f"str, bytes or bytearray expected, not {type(address[0]).__name__}")
        if not 0 <= operator.index(address[1]) <= 65_535:
            raise OverflowError("port must be 0-65535.")
        host = "255.255.255.255" if address[0] == "<broadcast>" else address[0]
        return core.kernel.tcp.resolve(host, address[1], core.family, is_passive=is_passive)

    def _check_flags(self, flags: int, supported: int) -> None:
        if flags & ~(supported | MSG_DONTWAIT):
            self._core.kernel.scheduler.reject_unsupported(f"the socket flag {socket.MsgFlag(flags & ~supported)!r}")

    # -- attributes and options

    family = property(lambda self: socket.AddressFamily(self._core.family))
    type = property(lambda self: self._core.type)
    proto = property(lambda self: self._proto)
    timeout = property(lambda self: self._timeout)

    def fileno(self) -> int:
        return -1 if not self._is_open else STALE_DESCRIPTOR if self._is_stale else self._core.descriptor

    def settimeout(self, value: float | None, /) -> None:
        if value is not None and value < 0:
            raise ValueError("Timeout value out of range")
        if not self._is_open:
            raise os_error(errno.EBADF)
        self._timeout = None if value is None else float(value)

    def gettimeout(self) -> float | None:
        return self._timeout

    def setblocking(self, flag: bool, /) -> None:
        self.settimeout(None if flag else 0.0)

    def getblocking(self) -> bool:
        return self._timeout != 0

    def get_inheritable(self) -> bool:
        return False

    def set_inheritable(self, inheritable: bool) -> None:
        """Do nothing: a simulated run has no subprocesses."""

    def setsockopt(self, level: int, option: int, value: Any, _: int = 0, /) -> None:
        core = self.enter_call()
        if feature := UNSUPPORTED_OPTIONS.get((level, option)):
            core.kernel.scheduler.reject_unsupported(feature)
        core.options[level, option] = value

    def getsockopt(self, level: int, option: int, size: int = 0, /) -> Any:
        core = self.enter_call()
        value = core.options.get((level, option), DEFAULT_OPTIONS.get((level, option), 0))
        if (level, option) == (socket.SOL_SOCKET, socket.SO_ERROR):
            value, core.error = core.error, 0
        elif (level, option) == (socket.SOL_SOCKET, socket.SO_TYPE):
            value = core.type
        elif (level, option) == (socket.SOL_SOCKET, socket.SO_ACCEPTCONN):
            value = isinstance(core, TcpSocket) and core.backlog is not None
        packed = struct.pack("i", value) if isinstance(value, int) else bytes(value)
        return packed[:size] if size else struct.unpack_from("i", packed)[0]

    def getsockname(self) -> Any:
        return self.enter_call().local

    def getpeername(self) -> Any:
        core = self.enter_call()
        if core.peer is None or (isinstance(core, TcpSocket) and not core.has_peer):
            raise os_error(errno.ENOTCONN)
        return core.peer

    # -- connections

    def bind(self, address: Any, /) -> None:
        self.enter_call().bind(self._resolve(address, is_passive=True))

    def listen(self, _: int = 0, /) -> None:
        self.enter_call().listen()

    def _accept(self) -> tuple[int, Address]:
        """Return the next connection's descriptor and peer. `socket.accept` wraps the descriptor in a socket."""
        accepted = self._retry(self.enter_call().accept, READABLE)
        return accepted.descriptor, accepted.peer

    def connect(self, address: Any, /) -> None:
        try:
            self._retry(functools.partial(self.enter_call().connect, self._resolve(address)), WRITABLE)
        except ConnectionRefusedError as error:
            kernel, hint = self._core.kernel, substitute_hint(sys._getframe())
            if hint and self._timeout != 0 and address[1] not in kernel.tcp.used_ports:
                # Code often swallows the errors of a cache or database client, and would pass without its server.
                kernel.scheduler.reject_unsupported("real sockets", hint)
            error.add_note(explain_refusal(sys._getframe()))
            raise

    def connect_ex(self, address: Any, /) -> int:
        try:
            self.connect(address)
        except socket.gaierror:
            raise
        except OSError as error:
            return error.errno or errno.EWOULDBLOCK
        return 0

    def shutdown(self, how: int, /) -> None:
        if how not in (socket.SHUT_RD, socket.SHUT_WR, socket.SHUT_RDWR):
            raise os_error(errno.EINVAL)
        self.enter_call().shutdown(how)

    def _real_close(self, _: Any = None) -> None:
        was_open, self._is_open = self._is_open, False
        if was_open and not self._is_stale:
            self._core.close()

    def detach(self) -> int:
        descriptor, self._closed, self._is_open = self.fileno(), True, False
        return descriptor

    def __del__(self) -> None:
        if not SimulatedSocket.is_collecting and current_scheduler() is not None:
            self._real_close()

    # -- data

    def _send(self, data: Any, flags: int, address: Any, *, is_complete: bool) -> int:
        core, payload = self.enter_call(), memoryview(data).tobytes()
        self._check_flags(flags, MSG_NOSIGNAL)
        target, sent = None if address is None else self._resolve(address), 0
        while True:
            sent += self._retry(functools.partial(core.send, payload[sent:], target), WRITABLE, flags)
            if sent == len(payload) or not is_complete:
                return sent

    def send(self, data: Any, flags: int = 0, /) -> int:
        return self._send(data, flags, None, is_complete=self._timeout is None and not flags & MSG_DONTWAIT)

    def sendall(self, data: Any, flags: int = 0, /) -> None:
        self._send(data, flags, None, is_complete=True)

    def sendto(self, data: Any, first: Any, second: Any = None, /) -> int:
        flags, address = (0, first) if second is None else (first, second)
        return self._send(data, flags, address, is_complete=False)

    def recvfrom(self, size: int, flags: int = 0, /) -> tuple[bytes, Any]:
        if size < 0:
            raise ValueError("negative buffersize in recv")
        core, peek = self.enter_call(), bool(flags & socket.MSG_PEEK)
        self._check_flags(flags, socket.MSG_PEEK if peek else socket.MSG_WAITALL)
        data, source = self._retry(functools.partial(core.receive, size, peek=peek), READABLE, flags)
        waits_for_all = flags & socket.MSG_WAITALL and self._timeout is None and not flags & MSG_DONTWAIT
        while waits_for_all and isinstance(core, TcpSocket) and 0 < len(data) < size:
            data += (rest := self.recv(size - len(data)))
            if not rest:
                break
        return data, source

    def recv(self, size: int, flags: int = 0, /) -> bytes:
        return self.recvfrom(size, flags)[0]

    def recvfrom_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> tuple[int, Any]:
        view = memoryview(buffer).cast("B")
        if nbytes > len(view):
            raise ValueError("buffer too small for requested bytes")
        data, source = self.recvfrom(nbytes or len(view), flags)
        view[: len(data)] = data
        return len(data), source

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        return self.recvfrom_into(buffer, nbytes, flags)[0]


def _rejecting_method(name: str) -> Callable[..., NoReturn]:
    def method(sock: SimulatedSocket, *_: Any, **__: Any) -> NoReturn:
        sock.enter_call().kernel.scheduler.reject_unsupported(f"socket.{name}")

    return method


for _name in UNSUPPORTED_METHODS:
    if hasattr(socket.socket, _name):
        setattr(SimulatedSocket, _name, _rejecting_method(_name))


def _new_socket(cls: Any, family: int = -1, type: int = -1, proto: int = -1, fileno: Any = None) -> Any:
    """Create a simulated socket for IP in a simulated thread. The audit hook keeps other sockets from connecting."""
    is_simulated = family in (-1, *IP_FAMILIES) if fileno is None else fileno >= STALE_DESCRIPTOR
    return _socket.socket.__new__(SimulatedSocket if is_simulated else cls)


def install_socket_factory() -> None:
    """Make `socket.socket(...)` return a `SimulatedSocket` in simulated threads, however the class was imported."""
    real_class = SimulatedSocket.__base__

    def new(cls: Any, *args: Any, **kwargs: Any) -> Any:
        scheduler = current_scheduler()
        if scheduler is not None and cls is real_class:
            return _new_socket(cls, *args, **kwargs)
        if scheduler is not None and cls is not SimulatedSocket:
            scheduler.reject_unsupported("TLS on sockets" if cls.__module__ == "ssl" else "subclasses of socket")
        return _socket.socket.__new__(cls)

    def on_collection(phase: str, _: Any, cls: Any = SimulatedSocket) -> None:
        cls.is_collecting = phase == "start"

    real_class.__new__ = staticmethod(new)  # type: ignore[method-assign]
    gc.callbacks.append(on_collection)
