"""Breadth-first search with its levels in files: it needs memory for the work at hand only, and can always go on.

An executor runs the two functions of `quorate.analyses.disk_search.tasks`, which make a level out of the one before.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from concurrent.futures import Executor
from dataclasses import replace
from functools import reduce
from itertools import pairwise
from operator import add, or_, xor

from quorate.analyses.disk_search.checkpoint import Checkpoint
from quorate.analyses.disk_search.results import FoundLevels, divided, grain
from quorate.analyses.disk_search.search_directory import Folder
from quorate.analyses.disk_search.sorted_arrays import State
from quorate.analyses.disk_search.state_files import StatesFile
from quorate.analyses.disk_search.task_kernel import Work, engine_of
from quorate.analyses.disk_search.task_runner import Crew
from quorate.analyses.disk_search.tasks import Expanded, Merged, Sighting, StatesPart, expand, merge, written
from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import TooManyOrders
from quorate.data.reasons.inconclusive import LimitReached
from quorate.data.results import Progress
from quorate.search.bfs import LONG_SECONDS, PROGRESS_SECONDS, Violation
from quorate.search.initial_states import Initial
from quorate.search.limits import Limits, StopAtLimit
from quorate.search.symmetry.reduction import SymmetryFinder

MOST_OLD = 24
"""How many sets of old states a new level is compared with; beyond that the smallest are united."""
SECURE_SECONDS = 1.0
"""How often it is noted how far the search is: levels that are made in less are not worth waiting for the disk."""


class LevelSearch(FoundLevels):
    """A search of one model in a folder. `run` begins it, or goes on where it ended."""

    def __init__(
        self,
        kernel: Kernel,
        first: Initial,
        limits: Limits,
        folder: Folder,
        executor: Executor,
        work: Work,
        symmetry_finder: SymmetryFinder,
        *,
        keep_going: bool = False,
    ) -> None:
        super().__init__(kernel, first, limits, folder, Crew(executor, self._check_limits), work, symmetry_finder)
        self.keep_going = keep_going
        self.on_progress: Callable[[Progress], None] | None = None
        self.interrupted: Callable[[], bool] = lambda: False
        self.on_long: Callable[[], None] = lambda: None
        self.began = self.reported = self.secured = time.perf_counter()
        self.began_computing = time.process_time()
        self.seconds_before, self.count_before = self.known.seconds, self.count
        # of the level in progress: states that were expanded, their steps, new states, those of them that are kept
        self.now = [0, 0, 0, 0]

    def run(self) -> None:
        """Search until the space is exhausted or something is found. Raises what `Search.run` does, and OSError."""
        try:
            while not self.known.is_over:
                self._check_limits()
                try:
                    self.known = self._next_level() if self.known.levels else self._first_level()
                except TooManyOrders:
                    self.known = replace(self.nothing_known(), has_symmetry=False)
                    self.give_up_symmetry()
                self.now = [0, 0, 0, 0]
                if time.perf_counter() - self.secured >= SECURE_SECONDS:
                    self._secure()
        finally:
            # what there is of a level that is not complete only takes room
            self.now = [0, 0, 0, 0]
            self.folder.tidy(self.known)
            self._secure()

    def _secure(self) -> None:
        """Note how far the search is."""
        self.known.seconds = self.seconds_before + time.perf_counter() - self.began
        self.folder.keep(self.known)
        self.folder.tidy(self.known)
        self.secured = time.perf_counter()

    # -- levels

    def _first_level(self) -> Checkpoint:
        """The initial states."""
        if not self.first.states:
            return replace(self.known, is_over=True)
        machine = engine_of(self.work)
        states = machine.first_states(self.first.states)
        return self._with_level(self.known, [written(self.work, "run", states, machine)])

    def _next_level(self) -> Checkpoint:
        """The successors of the last level that are new."""
        known, depth = self.known, self.limits.max_depth
        if depth is not None and len(known.levels) >= depth:
            raise StopAtLimit(LimitReached("depth", depth))
        if self.work.quick and time.process_time() - self.began_computing >= LONG_SECONDS:
            self.on_long()
            self.work = replace(self.work, quick=False)
            engine_of(self.work)
        deadlock = self.work.deadlock and not any(seen.what.kind == "deadlock" for _, seen in known.violations)
        work = replace(self.work, deadlock=deadlock)
        calls = [(expand, work, *each) for each in divided(known.levels[-1])]
        done: list[Expanded] = self.crew.all(calls, self._expanded)
        seen = sorted((one for part in done for one in part.seen), key=lambda one: one.state)[:1]
        found = [*known.violations, *((len(known.levels) - 1, one) for one in seen)]
        if seen and (seen[0].what.kind != "deadlock" or not self.keep_going):
            return replace(known, violations=found, is_over=True)
        together = (add, add, add, or_)
        counters = [
            [reduce(operator, same) for same in zip(*arrays, strict=True)]
            for operator, arrays in zip(
                together, zip(known.counters, *(part.counters for part in done), strict=True), strict=True
            )
        ]
        known = replace(
            known,
            violations=found,
            counters=counters,
            terminal=known.terminal + sum(part.terminal for part in done),
            expanded=known.expanded + sum(part.size for part in known.levels[-1]),
        )
        return self._with_level(known, [run for part in done for run in part.runs])

    def _with_level(self, known: Checkpoint, runs: list[StatesPart]) -> Checkpoint:
        """Add the level that runs of successors make, and look at its states."""
        made = self._merged(f"level-{len(known.levels)}", runs, known.old, known.watched)
        self.folder.remove(run.name for run in runs)
        parts = [one.part for one in made if one.part is not None]
        if not parts:
            return replace(known, is_over=True)
        reference = known.levels[0][0].first if known.levels else parts[0].first
        full = [one for one in made if one.part is not None]
        variation = [reduce(or_, bits) for bits in zip(known.variation, *(one.variation for one in full), strict=True)]
        for part in parts:
            variation = list(map(or_, variation, map(xor, part.first, reference)))
        level, firsts = len(known.levels), _firsts(made)
        asked_for = {number: one for number, one in firsts.items() if self._is_reachability(one.what)}
        violated = sorted((one for number, one in firsts.items() if number not in asked_for), key=lambda one: one.state)
        if not self.keep_going:
            del violated[1:]
        return replace(
            known,
            levels=[*known.levels, parts],
            old=self._united([*known.old, parts]),
            coverage=[
                reduce(or_, words) for words in zip(known.coverage, *(one.coverage for one in full), strict=True)
            ],
            variation=variation,
            watched=[number for number in known.watched if number not in firsts],
            violations=[*known.violations, *((level, one) for one in violated)],
            witnesses=known.witnesses | {number: (level, one.state) for number, one in asked_for.items()},
            is_over=bool(violated) and not self.keep_going,
        )

    def _is_reachability(self, found: Violation) -> bool:
        assert found.property is not None
        return found.kind == "invariant" and self.kernel.system.properties[found.property].kind == "reachable"

    def _merged(
        self, name: str, runs: list[StatesPart], old: list[list[StatesPart]], watched: Sequence[int]
    ) -> list[Merged]:
        """Merge runs, range by range, without what is old."""
        calls = []
        for number, (low, high) in enumerate(self._ranges(runs)):

            def inside(part: StatesPart, low: State | None = low, high: State | None = high) -> bool:
                return (low is None or part.last >= low) and (high is None or part.first < high)

            names = [part.name for part in runs if inside(part)]
            known = [part.name for parts in reversed(old) for part in parts if inside(part)]
            calls.append((merge, self.work, f"{name}-{number}", names, known, low, high, watched))
        made: list[Merged] = self.crew.all(calls, self._found)
        return made

    def _ranges(self, runs: list[StatesPart]) -> list[tuple[State | None, State | None]]:
        """Ranges in which runs have as many states as a task may hold, or fewer if there are processors for more."""
        firsts: list[State] = []
        for run in runs:
            with StatesFile(self.folder.path / run.name, engine_of(self.work).arrays) as file:
                firsts += map(tuple, file.firsts[:: max(1, self.work.block // file.page)].tolist())
        firsts.sort()
        step = grain(len(firsts), max(1, self.work.room // 2 // self.work.block))
        return list(pairwise([None, *sorted(set(firsts[step::step])), None])) if runs else []

    def _united(self, old: list[list[StatesPart]]) -> list[list[StatesPart]]:
        """The sets of old states, the smallest neighbours united if there are too many."""
        while len(old) > MOST_OLD:
            sizes = [sum(part.count for part in parts) for parts in old]
            at = min(range(len(old) - 1), key=lambda position: sizes[position] + sizes[position + 1])
            both = [*old[at], *old[at + 1]]
            made = self._merged(f"old-{len(self.known.levels)}-{at}", both, [], ())
            old = [*old[:at], [one.part for one in made if one.part is not None], *old[at + 2 :]]
        return old

    # -- what goes on

    def _expanded(self, made: Expanded) -> None:
        if made.counters:
            self.now[1] += sum(made.counters[0][1::2])

    def _found(self, made: Merged) -> None:
        if made.part is not None and made.part.name.startswith("level"):
            self.now[2] += made.part.size
            self.now[3] += made.part.count

    def _check_limits(self) -> None:
        """Raises KeyboardInterrupt, StopAtLimit or OSError if the search should stop; says how far it is."""
        now = time.perf_counter()
        if self.interrupted():
            raise KeyboardInterrupt
        self.folder.refuse_full()
        counted = 0 if self.canonical is None else self.count
        self.limits.check(self.symmetry.kept + self.now[3], counted, now - self.began)
        if self.on_progress is not None and now - self.reported >= PROGRESS_SECONDS:
            self.reported = now
            self.on_progress(self.progress(now - self.began))

    def progress(self, seconds: float) -> Progress:
        """Where the search stands."""
        expanded, generated, found, _ = self.now
        count = self.count + found
        taken, free = self.folder.disk
        return Progress(
            depth=len(self.known.levels),
            generated=self.generated + generated,
            distinct=count,
            left_on_queue=count - self.known.expanded - expanded,
            seconds=seconds,
            rate=(count - self.count_before) / seconds if seconds else 0.0,
            memory_bytes=self.memory_bytes,
            disk_bytes=taken,
            disk_free=free,
        )


def _firsts(made: list[Merged]) -> dict[int, Sighting]:
    """The first state at which each property has something to say."""
    found: dict[int, Sighting] = {}
    for one in made:
        for seen in one.seen:
            assert seen.what.property is not None
            found.setdefault(seen.what.property, seen)
    return found
