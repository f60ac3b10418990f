"""A pool of worker processes whose jobs report progress and can be interrupted."""

from __future__ import annotations

import gc
import sys
from collections import deque
from collections.abc import Callable, Generator, Sequence
from contextlib import ExitStack, suppress
from multiprocessing.connection import Connection, wait
from typing import Any, TypeVar

from quorate.data.errors import QuorateError
from quorate.host.processes import is_readable, start_child, stop_child

Job = TypeVar("Job")
Result = TypeVar("Result")
POLL_SECONDS = 0.2


class WorkerDied:
    """The result of a job whose worker process exited or was killed."""


def run_jobs(
    work: Callable[[Job, Callable[[], bool], Callable[[Any], None]], Result],
    jobs: Sequence[Job],
    workers: int,
    interrupted: Callable[[], bool],
    on_progress: Callable[[Job, Any], None],
    is_cancelled: Callable[[Job], bool] = lambda _: False,
) -> Generator[tuple[Job, Result | WorkerDied | None], None, None]:
    """Run `work(job, interrupted, report_progress)` for each job, and yield (job, result) in completion order.

    A job is stopped after an interruption, or once it `is_cancelled`: it is signaled if it is running, and otherwise
    yielded with None. A worker that dies is replaced. Re-raise errors from `work` as `start_child` describes.
    """
    waiting = deque(jobs)
    running: dict[Connection, Job] = {}
    # The signal to stop a job also ends its worker.
    signaled: set[Connection] = set()
    is_stopping = False
    with ExitStack() as stack:
        idle = [_start_worker(work, stack) for _ in range(min(workers, len(jobs)))]
        while waiting or running:
            is_stopping = is_stopping or interrupted()
            for pipe, job in running.items():
                if pipe not in signaled and (is_stopping or is_cancelled(job)):
                    signaled.add(pipe)
                    _send(pipe, None)
            while waiting and (is_stopping or len(running) < workers):
                if is_stopping or is_cancelled(waiting[0]):
                    yield waiting.popleft(), None
                    continue
                pipe = idle.pop() if idle else _start_worker(work, stack)
                running[pipe] = waiting.popleft()
                _send(pipe, running[pipe])
            ready = wait(list(running), POLL_SECONDS) if running else []
            for pipe in [pipe for pipe in running if pipe in ready]:
                is_result, value = _receive(pipe)
                if is_result:
                    if not isinstance(value, WorkerDied) and pipe not in signaled:
                        idle.append(pipe)
                    yield running.pop(pipe), value
                else:
                    on_progress(running[pipe], value)


def _start_worker(work: Callable[..., Any], stack: ExitStack) -> Connection:
    # A forked worker would inherit the redirected output and the locks of a live progress display.
    process, pipe = start_child(_worker_loop, work, gc.get_threshold(), may_fork=False)
    stack.callback(stop_child, process, pipe)
    return pipe


def _send(pipe: Connection, message: Any) -> None:
    # A dead worker is detected when its pipe is read.
    with suppress(OSError):
        pipe.send(message)


def _receive(pipe: Connection) -> tuple[bool, Any]:
    try:
        message = pipe.recv()
    except (EOFError, OSError):
        return True, WorkerDied()
    if isinstance(message, QuorateError):
        raise message
    is_result, value = message
    return is_result, value


def _worker_loop(work: Callable[..., Any], gc_threshold: tuple[int, int, int], pipe: Connection) -> None:
    """Run jobs from the pipe until the parent sends None, the only message that it may send during a job."""
    # A spawned process does not inherit this setting, and the default collects far too often for the compiler.
    gc.set_threshold(*gc_threshold)
    while (job := pipe.recv()) is not None:
        result = work(job, lambda: is_readable(pipe), lambda progress: _send(pipe, (False, progress)))
        # Flush now, because the worker is killed when the pool closes.
        if sys.stdout is not None:
            sys.stdout.flush()
        pipe.send((True, result))
