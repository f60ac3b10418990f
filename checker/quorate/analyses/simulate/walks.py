"""Random walks through a model, thousands side by side.

Walks are taken in blocks, and each block is alike whichever thread takes it and whenever. So the same seed gives the
same walks, and the same failure, with any number of threads.
"""

from __future__ import annotations

import ctypes
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain, islice, repeat, takewhile
from operator import add, or_
from queue import SimpleQueue
from typing import Any

from quorate.analyses.simulate.walks_codegen import WalkCell, build_walks
from quorate.codegen.fan_out import fan_out
from quorate.codegen.kernel import ADDRESS, Kernel
from quorate.codegen.kernel_abi import STRIP, Finding, Job
from quorate.search.bfs import Violation

BLOCK = 1024
"""How many walks go side by side at most."""
ROOM = 1 << 14
"""For how many successors there is room."""
WORD = ctypes.c_int64


@dataclass(frozen=True)
class Sight:
    """What was seen in a walk after so many steps: a violation, or a state that a `@reachable` property asks for. The
    `state` of the violation is without meaning."""

    walk: int
    steps: int
    violation: Violation


@dataclass(frozen=True)
class WalkResults:
    """What a block of walks saw. `found` is the first failure, if there was one; `witnesses` are by property.

    `counts`, `cuts`, `dropped` and `coverage` are as in `quorate.codegen.kernel_abi`. `taken` are the steps by action,
    `changed` has the bits of a state that ever changed, `longest` the steps of the longest walk; `ended` walks came to
    a state without any step.
    """

    walks: int
    found: Sight | None
    witnesses: dict[int, Sight]
    longest: int
    ended: int
    counts: tuple[int, ...]
    cuts: tuple[int, ...]
    dropped: tuple[int, ...]
    coverage: tuple[int, ...]
    taken: tuple[int, ...]
    changed: tuple[int, ...]

    @staticmethod
    def nothing(kernel: Kernel) -> WalkResults:
        """What no walk at all saw."""
        return WalkResults(0, None, {}, 0, 0, *((0,) * size for size in _sizes(kernel)))

    def __add__(self, other: WalkResults) -> WalkResults:
        """Both together, this one first."""
        together = {
            name: tuple(map(operator, getattr(self, name), getattr(other, name)))
            for name, operator in _TOGETHER.items()
        }
        return WalkResults(
            walks=self.walks + other.walks,
            found=self.found or other.found,
            witnesses=other.witnesses | self.witnesses,
            longest=max(self.longest, other.longest),
            ended=self.ended + other.ended,
            **together,
        )


_TOGETHER = {"counts": add, "cuts": add, "dropped": add, "coverage": or_, "taken": add, "changed": or_}


def _sizes(kernel: Kernel) -> tuple[int, ...]:
    """How many numbers each of the counters has."""
    system, actions = kernel.system, len(kernel.system.actions)
    observed = sum(plan.words for plan in kernel.plans)
    return 2 * actions, len(system.sites), len(system.constraints), observed, actions, kernel.layout.words


@dataclass(frozen=True)
class WalkBlock:
    """Walks that are taken side by side: `count` of them, from number `first` on. Each begins in any one of the packed
    states `starts`, which lie behind a `stage`. The actions with the numbers `rare` are taken seldom."""

    first: int
    count: int
    starts: Sequence[tuple[int, ...]]
    stage: int = 0
    rare: frozenset[int] = frozenset()


class Walker:
    """Takes walks on one thread."""

    def __init__(self, kernel: Kernel, seed: int, depth: int, *, deadlock: bool = False) -> None:
        """`depth` is how many steps a walk has at most; `deadlock` asks for states without any step, too."""
        self.kernel, self.seed, self.depth, self.deadlock = kernel, seed, depth, deadlock
        system, self.words = kernel.system, kernel.layout.words
        self.actions = len(system.actions)
        self.states, self.following = ((ctypes.c_uint64 * (BLOCK * self.words))() for _ in range(2))
        self.walks = (ctypes.c_uint64 * (BLOCK * WalkCell.CELLS))()
        self.weights = (ctypes.c_uint8 * (BLOCK * self.actions))()
        room = ROOM + max(map(fan_out, system.actions), default=1)
        self.buffer = (ctypes.c_uint64 * ((room + 1) * self.words))()
        self.origins = (ctypes.c_uint64 * (room + 1))()
        self.live = (ctypes.c_uint8 * BLOCK)()
        invariants = sum(prop.kind == "step_invariant" for prop in system.properties)
        self.still = (ctypes.c_uint8 * (STRIP * invariants))()
        self.counters = tuple((ctypes.c_uint64 * size)() for size in _sizes(kernel))
        self.job = (ctypes.c_uint64 * Job.CELLS)()
        arrays: dict[Job, Any] = {
            Job.STORE: self.states, Job.LIVE: self.live, Job.BUFFER: self.buffer, Job.ORIGINS: self.origins,
            Job.STILL: self.still,
            **dict(zip((Job.COUNTS, Job.CUTS, Job.DROPPED, Job.COVERAGE), self.counters, strict=False)),
        }  # fmt: skip
        for cell, array in arrays.items():
            self.job[cell] = ctypes.addressof(array)
        self.job[Job.ROOM] = room
        code = build_walks(self.words, kernel.cache_dir)
        self.found: Sight | None = None
        self.ended = 0
        self._begin = code.function("begin", None, [*[ADDRESS] * 3, *[WORD] * 4, ADDRESS, WORD])
        self._choose = code.function("choose", None, [*[ADDRESS] * 2, WORD, *[ADDRESS] * 2, WORD, ADDRESS])
        self._advance = code.function("advance", WORD, [*[ADDRESS] * 3, *[WORD] * 2, *[ADDRESS] * 3])

    def take(self, block: WalkBlock, stopped: Callable[[], bool] = lambda: False) -> WalkResults:
        """Take the walks of a block to their end, to the first failure, or until `stopped`."""
        for array in self.counters:
            ctypes.memset(array, 0, ctypes.sizeof(array))
        self.found, self.ended, longest = None, 0, 0
        watched = [k for k, check in enumerate(self.kernel.check) if check is not None]
        witnesses: dict[int, Sight] = {}
        for steps, left in self._steps(block):
            longest = steps
            self.found = self._look_at(left, steps, watched, witnesses)
            if self.found is not None or stopped():
                break
        counted = zip(_TOGETHER, self.counters, strict=True)
        return WalkResults(
            block.count, self.found, witnesses, longest, self.ended, **{name: tuple(one) for name, one in counted}
        )

    def path(self, block: WalkBlock, walk: int, steps: int) -> list[tuple[int, ...]]:
        """The packed states of one walk of a block, up to the one after so many steps."""
        taken = islice(self._steps(replace(block, first=walk, count=1)), steps + 1)
        return [tuple(self.states[: self.words]) for _ in taken]

    def _steps(self, block: WalkBlock) -> Iterator[tuple[int, int]]:
        """Take walks side by side. Before each step: how many steps they have taken, and how many walks still go on."""
        starts = (ctypes.c_uint64 * (len(block.starts) * self.words))(*chain.from_iterable(block.starts))
        numbers = block.first, block.count, self.seed
        self._begin(self.states, self.walks, self.weights, self.actions, *numbers, starts, len(block.starts))
        weights = memoryview(self.weights).cast("B")
        for action in block.rare:
            weights[action : block.count * self.actions : self.actions] = bytes(block.count)
        left = block.count
        for steps in range(self.depth):
            yield steps, left
            self._expand(left, steps)
            if self.found is not None:
                return
            going = self._advance(
                self.states, self.walks, self.weights, self.actions, left, self.following, *self.counters[-2:]
            )
            self.ended += left - going
            left = going
            if not left:
                return
        yield self.depth, left

    def _expand(self, left: int, steps: int) -> None:
        """Choose the next state of each walk, among all successors."""
        job, address = self.job, ctypes.addressof(self.job)
        ctypes.memset(self.live, 0, left)
        job[Job.BLOCK], job[Job.FINDING] = 0, Finding.NONE
        job[Job.STRIP], job[Job.FIRST], job[Job.LIMIT], job[Job.ACTION] = 0, 0, left, 0
        more = 1
        while more:
            job[Job.FILLED] = 0
            more = self.kernel.expand_all(address)
            if job[Job.FINDING] != Finding.NONE:
                self.found = self._sight(int(job[Job.FIRST]), steps, self._step_found())
                return
            self._choose(
                self.buffer, self.origins, job[Job.FILLED], self.walks, self.weights, self.actions, self.following
            )
        if self.deadlock:
            words = self.words
            at = self.kernel.codec.stuck(
                bytes(self.live[:left]), lambda walk: self.states[walk * words : (walk + 1) * words]
            )
            if at is not None:
                self.found = self._sight(at, steps, Violation("deadlock", 0))

    def _step_found(self) -> Violation:
        """What the expansion stopped at."""
        job = self.job
        action, detail = int(job[Job.ACTION]), int(job[Job.DETAIL])
        if job[Job.FINDING] == Finding.FAULT:
            return Violation("fault", 0, action=action, site=detail)
        # the new state lies behind the successors
        behind = job[Job.FILLED] * self.words
        return Violation("step_invariant", 0, detail, action, tuple(self.buffer[behind : behind + self.words]))

    def _look_at(self, left: int, steps: int, watched: list[int], witnesses: dict[int, Sight]) -> Sight | None:
        """Ask the properties of the states that the walks are in. Returns the first walk that violates one."""
        job, address = self.job, ctypes.addressof(self.job)
        first, found = left, None
        for number in list(watched):
            check = self.kernel.check[number]
            assert check is not None
            job[Job.FIRST], job[Job.END], job[Job.FINDING] = 0, left, Finding.NONE
            at = check(address)
            if at == left:
                continue
            if job[Job.FINDING] == Finding.FAULT:
                violation = Violation("fault", 0, number, site=int(job[Job.DETAIL]))
            elif self.kernel.system.properties[number].kind == "reachable":
                witnesses[number] = self._sight(at, steps, Violation("reachable", 0, number))
                watched.remove(number)
                continue
            else:
                violation = Violation("invariant", 0, number)
            if at < first:
                first, found = at, self._sight(at, steps, violation)
        return found

    def _sight(self, place: int, steps: int, violation: Violation) -> Sight:
        return Sight(int(self.walks[place * WalkCell.CELLS + WalkCell.NUMBER]), steps, violation)


class Walkers:
    """Takes blocks of walks on some `threads`."""

    def __init__(self, make: Callable[[], Walker], threads: int) -> None:
        """`make` makes the walker of one thread."""
        self.threads = threads
        self.free: SimpleQueue[Walker] = SimpleQueue()
        for _ in range(threads):
            self.free.put(make())

    def seen(self, blocks: Iterable[WalkBlock], stopped: Callable[[], bool]) -> Iterator[tuple[WalkBlock, WalkResults]]:
        """Each block with what was seen in it, in order, up to the first failure, or until `stopped`."""
        from concurrent.futures import Future, ThreadPoolExecutor

        done = False
        coming: deque[tuple[WalkBlock, Future[WalkResults]]] = deque()

        def take(block: WalkBlock) -> WalkResults:
            walker = self.free.get()
            try:
                return walker.take(block, lambda: done or stopped())
            finally:
                self.free.put(walker)

        with ThreadPoolExecutor(self.threads, "quorate-walker") as pool:
            try:
                waiting = takewhile(lambda _: not stopped(), blocks)
                for block in chain(waiting, repeat(None)):
                    if block is not None:
                        coming.append((block, pool.submit(take, block)))
                        if len(coming) < 2 * self.threads:
                            continue
                    if not coming:
                        return
                    taken, future = coming.popleft()
                    yield taken, future.result()
                    if future.result().found is not None:
                        return
            finally:
                done = True
