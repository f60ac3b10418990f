"""A pool of worker processes whose jobs report progress and can be interrupted."""

import gc
import sys
from collections import deque
from collections.abc import Callable, Generator, Sequence
from contextlib import ExitStack, suppress
from multiprocessing.connection import Connection
from typing import Any

from quorate.host.deadline import Deadline
from quorate.host.supervision import NO_MESSAGE, ChildExitedError, SupervisedChild, is_readable, wait_for_any

GRACE_SECONDS = 1.0
"""The time that an interrupted job gets for a partial result. Then its worker is killed, and it yields None."""
POLL_SECONDS = 0.2


class WorkerDied:
    """The result of a job whose worker process exited or was killed."""


def run_jobs[Job, Result](
    work: Callable[[Job, Callable[[], bool], Callable[[Any], None]], Result],
    jobs: Sequence[Job],
    workers: int,
    interrupted: Callable[[], bool],
    on_progress: Callable[[Job, Any], None],
    is_cancelled: Callable[[Job], bool] = lambda _: False,
    *,
    may_fork: bool = False,
) -> Generator[tuple[Job, Result | WorkerDied | None]]:
    """Run `work(job, interrupted, report_progress)` for each job, and yield (job, result) in completion order.

    A job is stopped after an interruption, or once it `is_cancelled`: it is signaled if it is running, and otherwise
    yielded with None. A worker that dies is replaced. Re-raise errors from `work` as `start_child` describes.

    A forked worker inherits the redirected output and the locks of a live progress display, so `may_fork` is only for
    work that prints nothing.
    """
    waiting = deque(jobs)
    running: dict[SupervisedChild, Job] = {}
    # The signal to stop a job also ends its worker.
    signaled: set[SupervisedChild] = set()
    is_stopping = False
    grace = Deadline()
    with ExitStack() as stack:
        idle = [_start_worker(work, stack, may_fork=may_fork) for _ in range(min(workers, len(jobs)))]
        while waiting or running:
            if not is_stopping and interrupted():
                is_stopping = True
                grace = Deadline(GRACE_SECONDS)
            for worker, job in running.items():
                if worker not in signaled and (is_stopping or is_cancelled(job)):
                    signaled.add(worker)
                    worker.send(None)
            while waiting and (is_stopping or len(running) < workers):
                if is_stopping or is_cancelled(waiting[0]):
                    yield waiting.popleft(), None
                    continue
                worker = idle.pop() if idle else _start_worker(work, stack, may_fork=may_fork)
                running[worker] = waiting.popleft()
                worker.send(running[worker])
            wait_for_any(running, POLL_SECONDS)
            for worker in list(running):
                try:
                    message = worker.receive()
                except ChildExitedError:
                    message = (True, WorkerDied())
                if message is NO_MESSAGE:
                    if grace.is_expired:
                        worker.kill()
                        yield running.pop(worker), None
                    continue
                is_result, value = message
                if is_result:
                    if not isinstance(value, WorkerDied) and worker not in signaled:
                        idle.append(worker)
                    yield running.pop(worker), value
                else:
                    on_progress(running[worker], value)


def _start_worker(work: Callable[..., Any], stack: ExitStack, *, may_fork: bool) -> SupervisedChild:
    return stack.enter_context(SupervisedChild(_worker_loop, work, gc.get_threshold(), may_fork=may_fork))


def _send_progress(pipe: Connection, progress: object) -> None:
    # A closed pipe also interrupts the job, which then ends by itself.
    with suppress(OSError):
        pipe.send((False, progress))


def _worker_loop(work: Callable[..., Any], gc_threshold: tuple[int, int, int], pipe: Connection) -> None:
    """Run jobs from the pipe until the parent sends None, the only message that it may send during a job."""
    # A spawned process does not inherit this setting, and the default collects far too often for the compiler.
    gc.set_threshold(*gc_threshold)
    while (job := pipe.recv()) is not None:
        result = work(job, lambda: is_readable(pipe), lambda progress: _send_progress(pipe, progress))
        # Flush now, because the worker is killed when the pool closes.
        if sys.stdout is not None:
            sys.stdout.flush()
        pipe.send((True, result))
