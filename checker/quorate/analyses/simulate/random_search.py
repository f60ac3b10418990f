"""A search that takes random walks, for models with too many states to visit them all."""

from __future__ import annotations

import random
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from typing import TypeAlias

from quorate.analyses.simulate.shrink import Packed, WalkFailure
from quorate.analyses.simulate.walks import BLOCK, Sight, WalkBlock, Walker, Walkers, WalkResults
from quorate.codegen.kernel import Kernel
from quorate.compiler.ir_walk import written
from quorate.compiler.never_enabled import switched_off
from quorate.data.errors import UsageError
from quorate.data.results import Walks
from quorate.language.display_hints import hidden_variables
from quorate.language.model import Model
from quorate.search.bfs import PROGRESS_SECONDS, ROOT, Search
from quorate.search.explosion_diagnosis import constant
from quorate.search.limits import Limits

Run: TypeAlias = Sequence[Packed]
MOST = 64
"""How many runs up to each stage are gone on with."""
BLOCK_OF_STAGE = 128
"""How many walks begin behind a stage before others go on from where the first of them has come to."""


class Simulation(Search):
    """Random walks, and what they found in the form of a search: the store has the runs that are to be shown.

    `stages` are the numbers of `@reachable` properties that are to come true one after the other. For each that has,
    other walks begin there. So a run through all of them is found, though no single walk would ever come so far. What
    leads to each is an action in `named`; until its turn has come it is taken seldom, for it may be possible only once.
    """

    def __init__(
        self,
        kernel: Kernel,
        initial: list[Packed],
        dropped: list[int],
        limits: Limits,
        *,
        seed: int,
        depth: int,
        walks: int | None,
        deadlock: bool = False,
        threads: int = 1,
        stages: Sequence[int] = (),
        named: Sequence[str] = (),
    ) -> None:
        """At most so many `walks` are taken, of at most `depth` steps each; of the limits only the time counts.

        Raises UsageError for a number that is not positive."""
        for name, value in (("depth", depth), ("walks", walks), ("threads", threads)):
            if value is not None and value < 1:
                raise UsageError(f"{name} must be positive, not {value}")
        super().__init__(kernel, initial, dropped, limits, deadlock=deadlock, threads=threads)
        self.seed, self.depth, self.walks, self.threads = seed, depth, walks, threads
        self.stages, self.named = stages, named
        self.block_size = BLOCK_OF_STAGE if stages else BLOCK
        self.random = random.Random(seed)
        self.seen = WalkResults.nothing(kernel)
        self.runs: dict[int, dict[Packed, Run]] = {0: {state: [state] for state in initial}}
        self.tracer = self._walker()
        self.on_walks: Callable[[Walks], None] = lambda walks: None
        self.shorten: Callable[[WalkFailure], WalkFailure] = lambda found: found

    def run(self) -> None:
        """Take walks until there were enough, time is up, or something is found."""
        tally, found = self.tally, None
        for block, seen in self._blocks() if self.initial else ():
            self.seen += seen
            for number, sight in seen.witnesses.items():
                if number not in tally.witnesses:
                    tally.witnesses[number] = self._keep(self._run(block, sight))
            if seen.found is not None:
                found = WalkFailure(self._run(block, seen.found), seen.found.violation)
            now = time.perf_counter()
            if now - self.reported >= PROGRESS_SECONDS:
                self.reported = now
                self.on_walks(self.taken(now - self.began))
            is_last = seen.found is not None or self.seen.walks == self.walks or self._is_over()
            if self.kernel.code.quick and self._is_long() and not is_last:
                self._optimise()
        all_ = self.seen
        tally.enabled, tally.generated = list(all_.counts[::2]), list(all_.counts[1::2])
        tally.cuts, tally.terminal = list(all_.cuts), all_.ended
        tally.dropped = [before + now for before, now in zip(tally.dropped, all_.dropped, strict=True)]
        if found is not None:
            found = self.shorten(found)
            tally.violations.append(found.violation.at(self._keep(found.path)))

    # -- blocks of walks

    def _blocks(self) -> Iterator[tuple[WalkBlock, WalkResults]]:
        """The blocks of walks, with what was seen in each."""
        numbers = iter(range(0, sys.maxsize if self.walks is None else self.walks, self.block_size))
        walkers = Walkers(self._walker, self.threads)
        if not self.stages:
            yield from walkers.seen((self._block(number, 0) for number in numbers), self._is_over)
            return
        while not self._is_over():
            blocks = [self._block(number, stage) for stage, number in zip(sorted(self.runs), numbers, strict=False)]
            if not blocks:
                return
            come: list[tuple[int, Run]] = []
            for block, seen in walkers.seen(blocks, self._is_over):
                yield block, seen
                if seen.found is not None:
                    return
                for stage, number in enumerate(self.stages[block.stage :], start=block.stage + 1):
                    if number in seen.witnesses:
                        come.append((stage, self._run(block, seen.witnesses[number])))
            for stage, run in come:
                self._remember(stage, run)

    def _block(self, number: int, stage: int) -> WalkBlock:
        """The block of walks from a number on, which begin behind a stage."""
        count = self.block_size if self.walks is None else min(self.block_size, self.walks - number)
        later = {*self.named[stage + 1 :]} - {*self.named[stage : stage + 1]}
        rare = (number for number, action in enumerate(self.kernel.system.actions) if action.name in later)
        return WalkBlock(number, count, list(self.runs[stage]), stage, frozenset(rare))

    def _remember(self, stage: int, run: Run) -> None:
        """Have walks go on where a run has come to; where there are many, any other one makes room."""
        runs = self.runs.setdefault(stage, {})
        if len(runs) >= MOST:
            del runs[max(self.random.sample(list(runs), 4), key=lambda state: len(runs[state]))]
        runs[run[-1]] = run

    def _walker(self) -> Walker:
        return Walker(self.kernel, self.seed, self.depth, deadlock=self.deadlock)

    def _run(self, block: WalkBlock, sight: Sight) -> Run:
        """The run up to what was seen in a walk."""
        first, *rest = self.tracer.path(block, sight.walk, sight.steps)
        return [*self.runs[block.stage][first], *rest]

    def _is_over(self) -> bool:
        limit = self.limits.max_time
        return self.interrupted() or (limit is not None and time.perf_counter() - self.began >= limit)

    def _keep(self, run: Run) -> int:
        """Put the states of a run into the store; the id of the last one."""
        batch, number = self.expander.batch, ROOT
        for state in run:
            batch.buffer[: batch.words] = list(state)
            batch.origins[0] = number
            batch.sift(self.store, 1)
            self._absorb(batch)
            number = self.store.find(state)
        return number

    # -- in the form of a search

    def taken(self, seconds: float) -> Walks:
        """The walks that were taken."""
        seen = self.seen
        return Walks(self.seed, seen.walks, seen.longest, sum(seen.taken), seconds)

    def unchanged(self, model: Model) -> tuple[str, ...]:
        """The variables that had one value in all walks, without those of actions that are switched off."""
        bits = list(self.seen.changed)
        for state in self.initial:
            bits = [bit | word ^ first for bit, word, first in zip(bits, state, self.initial[0], strict=True)]
        system = self.kernel.system
        idle = written(tuple(action.body for action in system.actions if switched_off(model, action)))
        names = [system.variables[index][0] for index in idle]
        names += hidden_variables(model)
        return tuple(name for name in constant(self.kernel, bits) if name not in names) if self.initial else ()

    @property
    def finished(self) -> bool:
        """True if nothing can ever happen. Else a walk more may always see something new. Where the time was up before
        the first step, nothing is known."""
        seen = self.seen
        came_to_an_end = not self.initial or seen.ended or any(seen.cuts) or any(seen.dropped)
        return seen.found is None and not any(seen.counts) and bool(came_to_an_end)

    @property
    def generated(self) -> int:
        """Successors and initial states generated so far."""
        return self.tally.initial + sum(self.seen.counts[1::2])

    @property
    def coverage(self) -> list[int]:
        """The words of `quorate.codegen.coverage`."""
        return list(self.seen.coverage)
