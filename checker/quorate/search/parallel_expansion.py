"""Parallel expansion: idle threads expand blocks of states ahead of the search.

The search thread consumes batches in block order, and expands a block itself whenever the next batch is not ready. So
no extra thread is needed, and none idles while there is work. There is no barrier between levels: a block of the next
level is assigned as soon as all its states have been discovered.
"""

import threading
from collections import deque
from collections.abc import Callable, Iterator, Sequence

from quorate.codegen.kernel_abi import ExpansionStop
from quorate.search.batches import Batches, ExpanderThread, SuccessorBatch


class _ExpansionWorker:
    """One thread's work: the unexpanded states of its `block`, and its `free` and `full` successor buffers."""

    def __init__(self, expander: ExpanderThread) -> None:
        self.expander, self.free = expander, list(expander.batches)
        self.full = deque[SuccessorBatch | BaseException]()
        self.block: Iterator[SuccessorBatch] | None = None
        self.has_ended = False

    def fill_batch(self) -> None:
        """Expand states into the next batch of successors. An exception is deferred until that batch is consumed."""
        assert self.block is not None
        try:
            batch = next(self.block)
        except Exception as error:  # noqa: BLE001
            self.has_ended = True
            self.full.append(error)
            return
        self.block = None if batch.ends_block else self.block
        self.has_ended = batch.finding != ExpansionStop.NONE
        self.full.append(batch)


class ParallelExpander:
    """A scheduler that assigns blocks of states to threads, level by level from state `first` on. `threads[0]` is the
    search thread's; the others run from the first request for a batch until `pause`."""

    def __init__(self, threads: Sequence[ExpanderThread], first: int, block_size: int) -> None:
        self.main, *self.helpers = map(_ExpansionWorker, threads)
        self.block_size = block_size
        self.assigned_end = self.level_end = self.stored_end = first
        """The ends of the assigned blocks, of the current level and of the stored states, as state IDs."""
        self.block_owners = deque[_ExpansionWorker]()
        """The worker of each block that is assigned but not yet consumed, in block order."""
        self.condition = threading.Condition()
        self.running: list[threading.Thread] = []
        self.is_paused = False

    def expand_level(self, end: int, count_stored: Callable[[], int]) -> Batches:
        """Yield the successors of the level that ends at state ID `end`, in block order."""
        self.level_end = end
        self._start_threads()
        while True:
            worker, batch = self._next_batch(count_stored())
            worker.expander.consumed_counters = batch.counters
            yield batch
            is_last = batch.ends_block and batch.end == end
            if batch.ends_block:
                self.block_owners.popleft()
            # Batches are reused LIFO, because the last one is still in the CPU cache.
            worker.free.append(batch)
            if is_last:
                return

    def _next_batch(self, stored_end: int) -> tuple[_ExpansionWorker, SuccessorBatch]:
        """Return the next successor batch in block order, with its worker. While waiting, expand on this thread."""
        while True:
            with self.condition:
                self.stored_end = stored_end
                self.condition.notify_all()
                while not (self.block_owners and self.block_owners[0].full) and not self._assign_work(self.main):
                    self.condition.wait()
            worker = self.block_owners[0]
            if worker.full:
                batch = worker.full.popleft()
                if isinstance(batch, BaseException):
                    raise batch
                return worker, batch
            self.main.fill_batch()

    def _assign_work(self, worker: _ExpansionWorker) -> bool:
        """Assign the next block of states, if any, to an idle worker. Return True if the worker can now run."""
        if worker.has_ended or not worker.free:
            return False
        if worker.block is None:
            end = self.assigned_end + self.block_size
            if self.assigned_end < self.level_end:
                end = min(end, self.level_end)
            elif end > self.stored_end:
                return False
            worker.block = worker.expander.expand(self.assigned_end, end, worker.free.pop)
            self.assigned_end = end
            self.block_owners.append(worker)
        return True

    def _run_worker(self, worker: _ExpansionWorker) -> None:
        while True:
            with self.condition:
                self.condition.notify_all()
                while not self.is_paused and not self._assign_work(worker):
                    self.condition.wait()
                if self.is_paused:
                    return
            worker.fill_batch()

    def _start_threads(self) -> None:
        if not self.running:
            self.is_paused = False
            for worker in self.helpers:
                thread = threading.Thread(target=self._run_worker, args=(worker,), name="quorate-expander", daemon=True)
                thread.start()
                self.running.append(thread)

    def pause(self) -> None:
        """Join the helper threads after their current batch. The next level restarts them."""
        with self.condition:
            self.is_paused = True
            self.condition.notify_all()
        while self.running:
            self.running[-1].join()
            self.running.pop()
