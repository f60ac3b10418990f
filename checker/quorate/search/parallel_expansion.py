"""Blocks of states that are expanded ahead, by whichever thread is free.

The thread of the search takes the batches in the order of their blocks, and expands a block itself whenever the next
one is not ready. So there are no more threads than were asked for, and none waits while there is work. Nor does anybody
wait for the end of a level: a block of the next one is known as soon as all its states are found.
"""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable, Iterator, Sequence

from quorate.codegen.kernel_abi import Finding
from quorate.search.batches import Batch, Batches, ExpanderThread


class _Share:
    """The work of one thread: the rest of its `block`, and its batches that are `free` or `full`."""

    def __init__(self, own: ExpanderThread) -> None:
        self.own, self.free = own, list(own.spare)
        self.full = deque[Batch | BaseException]()
        self.block: Iterator[Batch] | None = None
        self.has_ended = False

    def expand(self) -> None:
        """Fill a batch. What goes wrong is raised where the search comes to it, if it ever does."""
        assert self.block is not None
        try:
            batch = next(self.block)
        except Exception as error:  # noqa: BLE001
            self.has_ended = True
            self.full.append(error)
            return
        self.block = None if batch.ends_block else self.block
        self.has_ended = batch.finding != Finding.NONE
        self.full.append(batch)


class Ahead:
    """Expands all states from `first` on in blocks of `size`, level by level. The first of the `threads` is that of the
    search; the others run from the first batch that is asked for until they `rest`."""

    def __init__(self, threads: Sequence[ExpanderThread], first: int, size: int) -> None:
        self.own, *self.others = map(_Share, threads)
        self.size = size
        self.given = self.level_end = self.found = first
        """The end of the blocks that were given out, of the level, and of the states that the store has."""
        self.order = deque[_Share]()
        """Who has each of the blocks that were given out, and not taken in yet."""
        self.changed = threading.Condition()
        self.running: list[threading.Thread] = []
        self.is_resting = False

    def batches(self, end: int, found: Callable[[], int]) -> Batches:
        """The successors of the level that ends there. `found` says how many states the store has."""
        self.level_end = end
        self._start()
        while True:
            worker, batch = self._next(found())
            worker.own.taken = batch.counted
            yield batch
            is_last = batch.ends_block and batch.end == end
            if batch.ends_block:
                self.order.popleft()
            # the one that was used last is still in the cache
            worker.free.append(batch)
            if is_last:
                return

    def _next(self, found: int) -> tuple[_Share, Batch]:
        """The next batch in order, and whose it is."""
        while True:
            with self.changed:
                self.found = found
                self.changed.notify_all()
                while not (self.order and self.order[0].full) and not self._has_work(self.own):
                    self.changed.wait()
            worker = self.order[0]
            if worker.full:
                batch = worker.full.popleft()
                if isinstance(batch, BaseException):
                    raise batch
                return worker, batch
            self.own.expand()

    def _has_work(self, worker: _Share) -> bool:
        """True if a worker can fill a batch. It gets the next block if it has none, and that is known."""
        if worker.has_ended or not worker.free:
            return False
        if worker.block is None:
            end = self.given + self.size
            if self.given < self.level_end:
                end = min(end, self.level_end)
            elif end > self.found:
                return False
            worker.block = worker.own.expanded(self.given, end, worker.free.pop)
            self.given = end
            self.order.append(worker)
        return True

    def _work(self, worker: _Share) -> None:
        while True:
            with self.changed:
                self.changed.notify_all()
                while not self.is_resting and not self._has_work(worker):
                    self.changed.wait()
                if self.is_resting:
                    return
            worker.expand()

    def _start(self) -> None:
        if not self.running:
            self.is_resting = False
            for worker in self.others:
                thread = threading.Thread(target=self._work, args=(worker,), name="quorate-expander", daemon=True)
                thread.start()
                self.running.append(thread)

    def rest(self) -> None:
        """End the other threads, each behind its batch. They go on with the next level."""
        with self.changed:
            self.is_resting = True
            self.changed.notify_all()
        while self.running:
            self.running[-1].join()
            self.running.pop()
