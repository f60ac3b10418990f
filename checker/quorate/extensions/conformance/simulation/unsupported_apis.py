"""Rejection of APIs that would escape the simulation, such as subprocesses, Unix sockets and uvloop."""

import asyncio
import functools
import socket
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

from quorate.data.errors import UsageError
from quorate.extensions.conformance.simulation.external_service_hints import SUBSTITUTES, substitute_hint
from quorate.extensions.conformance.simulation.network.patches import NETWORK_PATCHES
from quorate.extensions.conformance.simulation.network.sockets import install_socket_factory
from quorate.extensions.conformance.simulation.signals import SIGNAL_PATCHES
from quorate.extensions.conformance.simulation.sqlite import SQLITE_PATCHES
from quorate.extensions.conformance.simulation.threads.lifecycle import THREAD_PATCHES
from quorate.extensions.conformance.simulation.threads.scheduler import current_scheduler
from quorate.extensions.conformance.simulation.unhandled_exceptions import unawaited_hook_patch

IMPORTLIB_FILENAME = "<frozen importlib._bootstrap>"
UNSUPPORTED_AUDIT_EVENTS = {
    "_winapi.CreateProcess": "subprocesses",
    "os.exec": "subprocesses",
    "os.fork": "subprocesses",
    "os.posix_spawn": "subprocesses",
    "os.spawn": "subprocesses",
    "os.startfile": "subprocesses",
    "os.system": "subprocesses",
    "socket.bind": "real sockets",
    "socket.connect": "real sockets",
    "socket.gethostbyaddr": "real name resolution",
    "socket.gethostbyname": "real name resolution",
    "socket.getaddrinfo": "real name resolution",
    "socket.getnameinfo": "socket.getnameinfo",
    "socket.sendmsg": "real sockets",
    "socket.sendto": "real sockets",
    "subprocess.Popen": "subprocesses",
}
"""The audit events to reject, each with the feature to name in the error."""
NATIVE_CONNECTORS = (("psycopg2", "_connect"), ("psycopg", "connect"), ("MySQLdb", "connect"))
"""The (module, function) pairs that connect from C code and so raise no audit event."""


def _audit_hook(event: str, args: tuple[Any, ...], features: dict[str, str] = UNSUPPORTED_AUDIT_EVENTS) -> None:
    # `features` is a default argument because module globals are cleared before the last events at exit.
    if event in features and (event.startswith("socket.") or not _is_importing()):
        is_unix = getattr(args[0], "family", None) == getattr(socket, "AF_UNIX", -1) if args else False
        try:
            _reject_if_simulated("Unix sockets" if is_unix else features[event])
        except UsageError:
            if isinstance(args[0], socket.socket):
                # The socket's owner does not expect UsageError and would leak it into a later test.
                args[0].close()
            raise


def _is_importing() -> bool:
    """Return whether an import is in progress. Imports may spawn processes, as `ctypes` does to find libraries."""
    frame: FrameType | None = sys._getframe()
    while frame is not None and frame.f_code.co_filename != IMPORTLIB_FILENAME:
        frame = frame.f_back
    return frame is not None


def _reject_if_simulated(feature: str, hint: str = "") -> None:
    """Fail the run if the calling thread is simulated. Other threads may use `feature` freely."""
    scheduler = current_scheduler()
    if scheduler is not None:
        scheduler.reject_unsupported(feature, *filter(None, [hint or substitute_hint(sys._getframe())]))


@functools.cache
def install_audit_hook() -> None:
    """Install the hook that rejects unsupported system calls, once per process because hooks cannot be removed."""
    sys.addaudithook(_audit_hook)
    install_socket_factory()


def build_patches() -> dict[Callable[..., Any], Callable[..., Any]]:
    """Map every function or type that would bypass the scheduler to its replacement."""
    patches = {asyncio.new_event_loop: _wrap_new_event_loop(asyncio.new_event_loop)}
    if "uvloop" in sys.modules:
        factories = [getattr(sys.modules["uvloop"], name) for name in ("run", "new_event_loop")]
        patches |= {factory: _rejecting_wrapper(factory, "uvloop") for factory in factories}
    for package, name in NATIVE_CONNECTORS:
        if connect := getattr(sys.modules.get(package), name, None):
            patches[connect] = _rejecting_wrapper(connect, f"a server through {package}", f"use {SUBSTITUTES[package]}")
    return patches | THREAD_PATCHES | SQLITE_PATCHES | SIGNAL_PATCHES | NETWORK_PATCHES | unawaited_hook_patch()


def _wrap_new_event_loop(real: Callable[[], Any]) -> Callable[[], Any]:
    @functools.wraps(real)
    def new_event_loop() -> Any:
        scheduler = current_scheduler()
        return real() if scheduler is None else scheduler.new_loop()

    return new_event_loop


def _rejecting_wrapper(real: Callable[..., Any], feature: str, hint: str = "") -> Callable[..., Any]:
    @functools.wraps(real)
    def wrapper(*args: Any, **kwargs: Any) -> Any:
        _reject_if_simulated(feature, hint)
        return real(*args, **kwargs)

    return wrapper
