"""A search that samples random walks instead of visiting every state."""

import random
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import takewhile

from quorate.analyses.simulate.shrink import PackedState, WalkFailure
from quorate.analyses.simulate.walks import WALKS_PER_BLOCK, WalkBlock, Walker, WalkerPool, WalkEvent, WalkResults
from quorate.codegen.kernel import Kernel
from quorate.compiler.ir_walk import write_set
from quorate.compiler.never_enabled import is_disabled_by_constant
from quorate.data.errors import UsageError
from quorate.data.search_statistics import Progress, Walks
from quorate.data.verdict import Inconclusive
from quorate.host.interrupt import forbid_abort
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.search.batches import SingleStateSource
from quorate.search.engine import SearchEngine
from quorate.search.expander import Expander
from quorate.search.explosion_diagnosis import constant_variables
from quorate.search.limits import StopAtLimit, limiting_steps
from quorate.search.options import SearchOptions

type PackedPath = Sequence[PackedState]
MAX_PATHS_PER_STAGE = 64
"""The maximum number of paths to each stage that are kept as starting points for further walks."""
STAGE_BLOCK_SIZE = 128
"""The number of walks started from a stage before the starting points are updated with their results."""
INTERPRETED_BLOCK_SIZE = 32
"""Few enough walks in lockstep for CPython to take them to their full depth within a short time limit."""


class RandomWalkSearch(SearchEngine):
    """Seeded random walks, which store only the paths to be reported. A state's id is that of a path.

    `stages` are the indices of `@reachable` properties to be satisfied in order. New walks start from each stage
    reached so far, which finds executions too deep for any single walk. `stage_actions` names the action that leads to
    each stage. It is rarely taken before its stage is due, because it may be enabled only once.
    """

    counted = "no states"

    def __init__(
        self,
        kernel: Kernel,
        initial: list[PackedState],
        dropped: list[int],
        options: SearchOptions,
        *,
        seed: int,
        depth: int,
        walks: int | None,
        stages: Sequence[int] = (),
        stage_actions: Sequence[str] = (),
    ) -> None:
        """Take at most `walks` walks of at most `depth` steps each. Of the limits, only the time limit applies.
        Raises UsageError if `depth`, `walks` or `threads` is not positive."""
        for name, value in (("depth", depth), ("walks", walks), ("threads", options.threads)):
            if value is not None and value < 1:
                raise UsageError(f"{name} must be positive, not {value}")
        super().__init__(kernel, initial, dropped, options)
        self.stats = self._new_stats()
        # It only computes the successors of single states, for traces.
        self.expander = Expander(kernel, SingleStateSource((0,) * kernel.layout.words), [], 1)
        self.deadlock = options.deadlock
        self.reported_paths: list[list[PackedState]] = []
        self.seed, self.depth, self.max_walks = seed, depth, walks
        self.first_walk = 0
        self.stages, self.stage_actions = stages, stage_actions
        self.block_size = STAGE_BLOCK_SIZE if stages else WALKS_PER_BLOCK
        if kernel.fallback is not None:
            self.block_size = INTERPRETED_BLOCK_SIZE
        self.random = random.Random(seed)
        self.totals = WalkResults.empty(kernel)
        self.paths: dict[int, dict[PackedState, PackedPath]] = {0: {state: [state] for state in initial}}
        self.aborted: Inconclusive | None = None
        """The verdict if interpreted code had to be aborted."""
        self.tracer = self._make_walker()
        self.shrink: Callable[[WalkFailure], WalkFailure] = lambda failure: failure

    def run(self) -> None:
        """Take walks until the walk count or the time limit is reached, or a violation is found."""
        tally, failure = self.stats, None
        for block, results in self._run_blocks() if self.initial else ():
            self.totals += results
            for number, event in results.witnesses.items():
                if number not in tally.witnesses:
                    tally.witnesses[number] = self._store_path(self._path_to_event(block, event))
            if results.failure is not None:
                failure = WalkFailure(self._path_to_event(block, results.failure), results.failure.violation)
            self._report_progress()
            is_last = results.failure is not None or self.totals.walks == self.max_walks or self._should_stop()
            if self._should_optimize() and not is_last:
                self._optimize_kernel()
        totals = self.totals
        tally.enabled, tally.generated = list(totals.counts[::2]), list(totals.counts[1::2])
        tally.cuts, tally.terminal = list(totals.cuts), totals.ended
        tally.depth = totals.longest + 1
        tally.dropped = [before + now for before, now in zip(tally.dropped, totals.dropped, strict=True)]
        if failure is not None:
            forbid_abort()
            with suppress(StopAtLimit), limiting_steps(self.limits.max_time, self.interrupted):
                failure = self.shrink(failure)
            tally.violations.append(failure.violation.with_state(self._store_path(failure.path)))

    # -- blocks of walks

    def _run_interpreted(
        self, blocks: Iterable[WalkBlock], stopped: Callable[[], bool]
    ) -> Iterator[tuple[WalkBlock, WalkResults]]:
        """Do the work of `WalkerPool.run_blocks` on this thread, because only one may use the interpreter."""
        walker = self._make_walker()
        for block in takewhile(lambda _: not stopped(), blocks):
            try:
                with limiting_steps(self.limits.max_time, self.interrupted, lambda: self.start_time):
                    results = walker.run_block(block, stopped)
            except StopAtLimit as stop:
                self.aborted = Inconclusive(stop.why)
                return
            yield block, results
            if results.failure is not None:
                return

    def _run_blocks(self) -> Iterator[tuple[WalkBlock, WalkResults]]:
        numbers = iter(
            range(self.first_walk, sys.maxsize if self.max_walks is None else self.max_walks, self.block_size)
        )
        is_compiled = self.kernel.fallback is None
        run_blocks = WalkerPool(self._make_walker, self.threads).run_blocks if is_compiled else self._run_interpreted
        if not self.stages:
            yield from run_blocks((self._make_block(number, 0) for number in numbers), self._should_stop)
            return
        while not self._should_stop():
            blocks = [
                self._make_block(number, stage) for stage, number in zip(sorted(self.paths), numbers, strict=False)
            ]
            if not blocks:
                return
            reached: list[tuple[int, PackedPath]] = []
            for block, results in run_blocks(blocks, self._should_stop):
                yield block, results
                if results.failure is not None:
                    return
                for stage, number in enumerate(self.stages[block.stage :], start=block.stage + 1):
                    if number in results.witnesses:
                        reached.append((stage, self._path_to_event(block, results.witnesses[number])))
            for stage, path in reached:
                self._add_stage_path(stage, path)

    def _make_block(self, number: int, stage: int) -> WalkBlock:
        count = self.block_size if self.max_walks is None else min(self.block_size, self.max_walks - number)
        later = {*self.stage_actions[stage + 1 :]} - {*self.stage_actions[stage : stage + 1]}
        rare = (number for number, action in enumerate(self.kernel.system.actions) if action.name in later)
        return WalkBlock(number, count, list(self.paths[stage]), stage, frozenset(rare))

    def _add_stage_path(self, stage: int, path: PackedPath) -> None:
        """Save a path to a stage as a start for later walks. At capacity, evict the longest of four random paths."""
        stored = self.paths.setdefault(stage, {})
        if len(stored) >= MAX_PATHS_PER_STAGE:
            del stored[max(self.random.sample(list(stored), 4), key=lambda state: len(stored[state]))]
        stored[path[-1]] = path

    def _make_walker(self) -> Walker:
        return Walker(self.kernel, self.seed, self.depth, deadlock=self.deadlock)

    def _path_to_event(self, block: WalkBlock, event: WalkEvent) -> PackedPath:
        first, *rest = self.tracer.replay_walk(block, event.walk, event.steps)
        return [*self.paths[block.stage][first], *rest]

    def _should_stop(self) -> bool:
        limit = self.limits.max_time
        return self.interrupted() or (limit is not None and time.perf_counter() - self.start_time >= limit)

    def _store_path(self, path: PackedPath) -> int:
        """Keep a path without its cycles, and return its id."""
        first_positions: dict[PackedState, int] = {}
        for position, state in enumerate(path):
            first_positions.setdefault(state, position)
        backwards = [path[-1]]
        while position := first_positions[backwards[-1]]:
            backwards.append(path[position - 1])
        self.reported_paths.append(backwards[::-1])
        return len(self.reported_paths) - 1

    # -- results, in the form of a search

    def walk_statistics(self, seconds: float) -> Walks:
        totals = self.totals
        return Walks(self.seed, totals.walks, totals.longest, sum(totals.taken), seconds)

    def unchanged_variables(self, model: Model) -> tuple[str, ...]:
        """Return the variables that had the same value in all walks, unless hidden or written by a disabled action."""
        bits = list(self.totals.changed)
        for state in self.initial:
            bits = [bit | word ^ first for bit, word, first in zip(bits, state, self.initial[0], strict=True)]
        system = self.kernel.system
        idle = write_set(tuple(action.body for action in system.actions if is_disabled_by_constant(model, action)))
        names = [system.variables[index][0] for index in idle]
        names += hidden_variables(model)
        constant = constant_variables(self.kernel, bits) if self.initial else ()
        return tuple(name for name in constant if name not in names)

    @property
    def is_fully_expanded(self) -> bool:
        """True only if the walks showed that no step is possible. In any other case, including a timeout before the
        first step, another walk might find something new."""
        totals = self.totals
        has_ended = not self.initial or totals.ended or any(totals.cuts) or any(totals.dropped)
        return totals.failure is None and self.aborted is None and not any(totals.counts) and bool(has_ended)

    @property
    def generated(self) -> int:
        return self.stats.initial + sum(self.totals.counts[1::2])

    @property
    def coverage(self) -> list[int]:
        return list(self.totals.coverage)

    @property
    def state_count(self) -> int:
        return 0

    @property
    def frontier_size(self) -> int:
        return 0

    @property
    def memory_bytes(self) -> int:
        return self.expander.memory_bytes

    @property
    def symmetry(self) -> None:
        return None

    def path_to(self, state_id: int) -> list[PackedState]:
        return list(self.reported_paths[state_id])

    def has_state(self, state: PackedState) -> None:
        return None

    def has_only_one_state(self) -> bool:
        return self.is_fully_expanded and len(self.initial) == 1

    def progress(self, seconds: float) -> Progress:
        return Progress(self.totals.longest + 1, self.generated, 0, 0, seconds, 0.0, self.memory_bytes)

    def close(self) -> None:
        """Do nothing, because the walkers' threads end with `run`."""
