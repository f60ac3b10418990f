"""What code in a controlled run cannot use, because no schedule would control it, is refused by name."""

from __future__ import annotations

import asyncio
import functools
import socket
import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

from quorate.analyses.conformance.simulation.external_service_hints import instead_of_server, of_servers
from quorate.analyses.conformance.simulation.signals import OF_SIGNALS
from quorate.analyses.conformance.simulation.sqlite import OF_DATABASES
from quorate.analyses.conformance.simulation.threads.lifecycle import OF_THREADS
from quorate.analyses.conformance.simulation.threads.scheduler import ThreadTurns
from quorate.analyses.conformance.simulation.unhandled_exceptions import never_awaited
from quorate.data.errors import UsageError

IMPORTS = "<frozen importlib._bootstrap>"
"""The file of what loads modules."""
OF_THE_SYSTEM = {
    "_winapi.CreateProcess": "subprocesses",
    "os.exec": "subprocesses",
    "os.fork": "subprocesses",
    "os.posix_spawn": "subprocesses",
    "os.spawn": "subprocesses",
    "os.startfile": "subprocesses",
    "os.system": "subprocesses",
    "socket.bind": "sockets of its own",
    "socket.connect": "sockets of its own",
    "socket.sendto": "sockets of its own",
    "subprocess.Popen": "subprocesses",
}
"""What Python tells its audit hooks before it asks the system for something."""


def _heard(event: str, about: tuple[Any, ...], known: dict[str, str] = OF_THE_SYSTEM) -> None:
    # when Python ends, the names of this module go before its last events come
    if event in known and not _is_importing() and not _is_socket_pair(sys._getframe().f_back):
        try:
            _refuse(known[event])
        except UsageError:
            if isinstance(about[0], socket.socket):
                # its owner expects other errors, and would leave it open until another test runs
                about[0].close()
            raise


def _is_socket_pair(caller: FrameType | None) -> bool:
    """Return whether the caller is `socket.socketpair`, which binds and connects where there are no Unix sockets."""
    return caller is not None and caller.f_code is getattr(socket.socketpair, "__code__", None)


def _is_importing() -> bool:
    """True while a module is loaded, which may ask the system for anything: `ctypes` looks for libraries so."""
    frame: FrameType | None = sys._getframe()
    while frame is not None and frame.f_code.co_filename != IMPORTS:
        frame = frame.f_back
    return frame is not None


def _refuse(what: str) -> None:
    """Refuse something if a controlled run asks for it; other threads and tests may have it."""
    turns = ThreadTurns.current
    if turns is not None and turns.me() is not None:
        turns.refuse(what, *filter(None, [instead_of_server(sys._getframe())]))


@functools.cache
def watch_the_system() -> None:
    """Refuse what goes past the event loop from now on. Python takes no hook back, so there is one for good."""
    sys.addaudithook(_heard)


def stand_ins() -> dict[Callable[..., Any], Callable[..., Any]]:
    """What stands in for all functions that go past a schedule."""
    found = {asyncio.new_event_loop: _in_a_run(asyncio.new_event_loop)}
    if "uvloop" in sys.modules:
        makers = [getattr(sys.modules["uvloop"], name) for name in ("run", "new_event_loop")]
        found |= {one: _refusing(one, "uvloop") for one in makers}
    return found | OF_THREADS | OF_DATABASES | OF_SIGNALS | of_servers() | never_awaited()


def _in_a_run(real: Callable[[], Any]) -> Callable[[], Any]:
    """A plain function, or a thread, may have an event loop of its own."""

    @functools.wraps(real)
    def new_event_loop() -> Any:
        turns = ThreadTurns.current
        return real() if turns is None or turns.me() is None else turns.new_loop()

    return new_event_loop


def _refusing(real: Callable[..., Any], what: str) -> Callable[..., Any]:
    @functools.wraps(real)
    def instead(*arguments: Any, **more: Any) -> Any:
        _refuse(what)
        return real(*arguments, **more)

    return instead
