"""Child processes: starting them by fork or spawn, limiting their resources, and ending them with the parent."""

import gc
import math
import os
import signal
import sys
import threading
import time
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING, Any, Protocol

from quorate.data.errors import BUG_REPORT_HINT, InternalError, QuorateError, UsageError
from quorate.host import cgroups
from quorate.host.deadline import clear_deadline
from quorate.host.memory_errors import as_memory_error

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

WALL_TIME_FACTOR = 5
"""The seconds of wall time that count as one CPU second if a process's CPU time is unavailable."""


class ChildProcess(Protocol):
    """The interface of a process that `start_child` returns."""

    pid: int

    def kill(self) -> None:
        """Kill the process, unless it has exited."""

    def join(self) -> None:
        """Wait until the process has exited."""


# -- in the parent


def default_workers() -> int:
    """Return the number of CPUs that this process may use, given its affinity and its container's quota."""
    if sys.platform == "emscripten":
        return 1
    import psutil

    try:
        count = len(psutil.Process().cpu_affinity())
    except AttributeError, OSError, psutil.Error:
        # macOS has no CPU affinity.
        count = psutil.cpu_count() or 1
    quota = cgroups.cpu_quota()
    return count if quota is None else max(1, min(count, math.ceil(quota)))


def uses_fork() -> bool:
    """Return whether `start_child` forks: only on Linux, and only if multiprocessing is not configured to spawn."""
    import multiprocessing

    # A plain get_start_method() would lock in the default and make a later set_start_method() fail.
    default = multiprocessing.context._default_context._default_context  # type: ignore[attr-defined]
    method = multiprocessing.get_start_method(allow_none=True) or default.get_start_method()
    return sys.platform == "linux" and method != "spawn"


def start_child(task: Callable[..., None], *arguments: Any, may_fork: bool = True) -> tuple[ChildProcess, Connection]:
    """Run `task(*arguments, pipe)` in a child process. Return the process and the parent's end of the pipe.

    A forked child inherits the task; a spawned one receives it through `pickler`. An uncaught exception is sent through
    the pipe: a QuorateError unchanged, any other as an InternalError.

    Raise UsageError if the task cannot be pickled or the process cannot be started.
    """
    if not (may_fork and uses_fork()):
        return _spawn(task, arguments)
    import multiprocessing

    context: Any = multiprocessing.get_context("fork")
    parent_end, child_end = context.Pipe()
    process = context.Process(target=_run_forked, args=(task, arguments, child_end), daemon=True)
    with _allow_children(multiprocessing.current_process()), ignore_fork_warning():
        process.start()
    child_end.close()
    return process, parent_end


def _spawn(task: Callable[..., None], arguments: tuple[Any, ...]) -> tuple[ChildProcess, Any]:
    from quorate.host import pickler, spawn

    try:
        serialized = pickler.dumps((task, arguments))
    except Exception as error:
        raise _unpicklable_task_error(f"{type(error).__name__}: {error}") from error
    try:
        process = spawn.SpawnedProcess(serialized)
    except OSError as error:
        hint = "Quorate runs z3 and parallel work in child processes of this Python"
        raise UsageError(f"cannot start {sys.executable}: {error}", hint=hint) from error
    return process, process.pipe


def _unpicklable_task_error(reason: str) -> UsageError:
    hint = "keep objects that cannot be pickled out of the model and its module; `check --no-z3` needs no child process"
    return UsageError(f"cannot send the model to a child process: {reason}", hint=hint)


@contextmanager
def _allow_children(process: Any) -> Iterator[None]:
    """Let a daemonic pool worker start child processes. They cannot be orphaned, since they exit with their parent."""
    is_daemon = process._config.pop("daemon", None)
    try:
        yield
    finally:
        if is_daemon is not None:
            process._config["daemon"] = is_daemon


@contextmanager
def ignore_fork_warning() -> Iterator[None]:
    """Ignore Python's warning about forking with threads, which any process that has imported NumPy can get.

    If warnings are errors, as in many test suites, Python raises it in the parent after the child has started.
    """
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", r"This process .* is multi-threaded", DeprecationWarning)
        yield


def cpu_time(pid: int) -> float | None:
    """Return the CPU seconds that a process has used, or None if they are unavailable."""
    import psutil

    try:
        times = psutil.Process(pid).cpu_times()
    except OSError, psutil.Error:
        return None
    return float(times.user + times.system)


def cpu_stopwatch(pid: int) -> Callable[[], float]:
    """Return a function that reports the CPU seconds that a process has used since this call."""
    base, started = cpu_time(pid), time.monotonic()

    def elapsed() -> float:
        now = cpu_time(pid)
        return (time.monotonic() - started) / WALL_TIME_FACTOR if base is None or now is None else now - base

    return elapsed


class UsageMeter:
    """The CPU time and the memory of this process and its descendants, sampled at most ten times a second."""

    SAMPLE_SECONDS = 0.1

    def __init__(self) -> None:
        self._pid = os.getpid()
        self._next_sample = 0.0
        self._cpu_times: dict[int, float] = {}
        """The latest sample of each process, including those that have exited."""
        self.memory_bytes = 0
        """The resident memory at the latest sample."""

    def cpu_seconds(self) -> float:
        """Take a sample if one is due, and return the total CPU time."""
        if time.monotonic() >= self._next_sample:
            import psutil

            self._next_sample = time.monotonic() + self.SAMPLE_SECONDS
            pids = [self._pid]
            with suppress(OSError, psutil.Error):
                pids += (child.pid for child in psutil.Process(self._pid).children(recursive=True))
            # A new dict, because another thread may be summing the old one.
            self._cpu_times = self._cpu_times | {pid: used for pid in pids if (used := cpu_time(pid))}
            self.memory_bytes = sum(map(resident_memory, pids))
        return sum(self._cpu_times.values())


def resident_memory(pid: int) -> int:
    """Return the resident bytes of a process, or 0 if they are unavailable."""
    import psutil

    try:
        return int(psutil.Process(pid).memory_info().rss)
    except OSError, psutil.Error:
        return 0


class ProcessTree:
    """A running process and its descendants. On POSIX the process must lead a process group."""

    def __init__(self, pid: int) -> None:
        import psutil

        self._pid, self._errors = pid, (OSError, psutil.Error)
        # psutil records the creation time, so a reused pid is never confused with this process.
        self._root: Any = None
        with suppress(*self._errors):
            self._root = psutil.Process(pid)

    def _members(self) -> list[Any]:
        with suppress(*self._errors):
            if self._root is not None:
                return [self._root, *self._root.children(recursive=True)]
        return []

    def resident_bytes(self) -> int:
        return sum(resident_memory(member.pid) for member in self._members())

    def kill(self) -> None:
        for member in self._members():
            with suppress(*self._errors):
                member.kill()
        if sys.platform != "win32":
            # The process group also includes descendants whose parent has exited.
            with suppress(OSError):
                os.killpg(self._pid, signal.SIGKILL)


# -- in the child


def _run_forked(task: Callable[..., None], arguments: tuple[Any, ...], pipe: Connection) -> None:
    import multiprocessing

    # Garbage collection of the inherited objects would trigger copy-on-write of their pages.
    gc.freeze()
    parent = multiprocessing.parent_process()
    assert parent is not None
    _exit_with_parent(parent.sentinel)
    clear_deadline()
    with _forward_errors(pipe):
        task(*arguments, pipe)


def run_spawned(serialized: bytes, pipe: Connection, lifeline: Connection) -> None:
    """Unpickle and run the task of a spawned child."""
    from quorate.host import unpickler

    _exit_with_parent(lifeline)
    with _forward_errors(pipe):
        try:
            task, arguments = unpickler.loads(serialized)
            task(*arguments, pipe)
        except unpickler.TransferError as error:
            raise _unpicklable_task_error(str(error)) from None


def _exit_with_parent(lifeline: Any) -> None:
    """Make this child process exit when its pipe to the parent closes. Ignore Ctrl-C, which the parent handles."""
    from multiprocessing.connection import wait

    signal.signal(signal.SIGINT, signal.SIG_IGN)

    def wait_for_parent_exit() -> None:
        wait([lifeline])
        os._exit(1)

    threading.Thread(target=wait_for_parent_exit, name="quorate-parent", daemon=True).start()


@contextmanager
def _forward_errors(pipe: Connection) -> Iterator[None]:
    try:
        yield
    except Exception as error:  # noqa: BLE001 - the parent reports it
        if not isinstance(error, QuorateError):
            import traceback

            frame = traceback.extract_tb(error.__traceback__)[-1]
            message = f"{type(error).__name__}: {error} ({frame.name}, line {frame.lineno})"
            error = as_memory_error(error) or InternalError(message, hint=BUG_REPORT_HINT)
        # The parent may have closed the pipe, which may even be the cause of the error.
        with suppress(OSError):
            pipe.send(error)


def lower_priority() -> None:
    if sys.platform == "win32":
        import psutil

        with suppress(OSError, psutil.Error):
            psutil.Process().nice(psutil.BELOW_NORMAL_PRIORITY_CLASS)
    else:
        os.nice(5)


def set_cpu_alarm(seconds: float) -> None:
    """Make the OS kill this process after `seconds` more CPU time, even if its parent is gone; 0 cancels the alarm.

    Windows has no such timer, so the parent must also watch `cpu_stopwatch`.
    """
    if sys.platform != "win32":
        signal.signal(signal.SIGPROF, signal.SIG_DFL)
        signal.setitimer(signal.ITIMER_PROF, seconds)


def limit_memory_growth(size: int) -> None:
    """Make allocations raise MemoryError once this process has grown by `size` bytes.

    Only Linux enforces this, so the parent must also watch `resident_memory`.
    """
    if sys.platform == "linux":
        import resource

        import psutil

        with suppress(OSError, ValueError, psutil.Error):
            resource.setrlimit(resource.RLIMIT_AS, (psutil.Process().memory_info().vms + size,) * 2)
