"""The processes that Quorate starts: how many, how they begin, and that none outlives the one that started it."""

from __future__ import annotations

import gc
import math
import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.data.errors import REPORT, InternalError, QuorateError
from quorate.host import container
from quorate.host.patience import without_patience

if TYPE_CHECKING:
    from multiprocessing.connection import Connection


def default_workers() -> int:
    """As many processes as there are processors for us."""
    there = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    allowed = container.processors()
    return there if allowed is None else max(1, min(there, math.ceil(allowed)))


def has_semaphores() -> bool:
    """True if processes can wait for one another, as those of a pool do. That takes a /dev/shm that can be written."""
    import multiprocessing

    try:
        # the first lock starts a process that looks after it
        with no_neighbours():
            multiprocessing.get_context("spawn").Lock()
    except (OSError, ImportError):
        return False
    return True


def processor_time(process: int) -> int | None:
    """The processor time that a process has taken, in ticks of the system; None where that does not say."""
    try:
        fields = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
        return int(fields[11]) + int(fields[12])
    except (OSError, ValueError, IndexError):
        return None


def start(task: Callable[..., None], *arguments: Any) -> tuple[Any, Connection]:
    """Run `task(*arguments, pipe)` in a process of its own. Returns the process and our end of the pipe.

    An exception that the task does not catch comes through the pipe: a QuorateError as it is, any other as an
    InternalError.
    """
    # a small check starts none, and ought not to wait for its import
    import multiprocessing

    # as a copy of this process where that can be, for a model may have no name to import
    known = multiprocessing.get_all_start_methods()
    context: Any = multiprocessing.get_context("fork" if "fork" in known else None)
    ours, theirs = context.Pipe()
    process = context.Process(target=_run, args=(task, arguments, theirs), daemon=True)
    with _with_children(multiprocessing.current_process()):
        process.start()
    theirs.close()
    return process, ours


@contextmanager
def _with_children(process: Any) -> Iterator[None]:
    """Let a worker of a pool have children, which Python refuses since they might outlive it. Ours do not."""
    is_daemon = process._config.pop("daemon", None)
    try:
        yield
    finally:
        if is_daemon is not None:
            process._config["daemon"] = is_daemon


def _run(task: Callable[..., None], arguments: tuple[Any, ...], pipe: Connection) -> None:
    # garbage is looked for in what is made from here on: to look through all that was there would copy it
    gc.freeze()
    settle_in()
    without_patience()
    try:
        task(*arguments, pipe)
    except Exception as error:  # noqa: BLE001 - whatever goes wrong here is told by the process that asked
        if not isinstance(error, QuorateError):
            import traceback

            place = traceback.extract_tb(error.__traceback__)[-1]
            said = f"{type(error).__name__}: {error} ({place.name}, line {place.lineno})"
            error = InternalError(said, hint=REPORT)
        # perhaps nobody listens any more, which may be what went wrong
        with suppress(OSError):
            pipe.send(error)


@contextmanager
def no_neighbours() -> Iterator[None]:
    """Processes that begin meanwhile do not look for Python's own modules in the current folder first, where a file may
    be called `types.py`."""
    name = "PYTHONSAFEPATH"
    before = os.environ.get(name)
    os.environ[name] = "1"
    try:
        yield
    finally:
        if before is None:
            del os.environ[name]
        else:
            os.environ[name] = before


def settle_in() -> None:
    """The first thing that a child process does: it leaves Ctrl-C to its parent, and ends when that ends."""
    import multiprocessing

    signal.signal(signal.SIGINT, signal.SIG_IGN)
    parent = multiprocessing.parent_process()
    assert parent is not None

    def watch() -> None:
        # the system closes the pipe that this waits for, however the other process ends
        parent.join()
        os._exit(1)

    threading.Thread(target=watch, name="quorate-parent", daemon=True).start()
