"""The two functions that a level is made with: they read files and write files, and keep nothing.

`expand` makes sorted runs of the successors of a part of a level; `merge` makes a range of the next level out of all
runs, without what earlier levels have. So they can run anywhere, in any order, and again if one is lost.
"""

from __future__ import annotations

import ctypes
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import numpy as np

from quorate.analyses.disk_search.disjointness_filter import UNKNOWN, Census, are_apart
from quorate.analyses.disk_search.sorted_arrays import Arrays, State, States, row
from quorate.analyses.disk_search.state_files import StatesFile, write_states
from quorate.analyses.disk_search.task_kernel import Front, TaskEngine, Work, engine_of
from quorate.codegen.kernel_abi import STRIP, Finding, Job
from quorate.search.batches import Batch
from quorate.search.bfs import Violation

PAGES = 32
"""About so many pages of a file make a block. The smaller they are, the more of them a new level need not look at."""


@dataclass(frozen=True)
class StatesPart:
    """A file of sorted states: the `count` of them, in how many `blocks` tasks read them, how many states they stand
    for (`size`), the first and the last."""

    name: str
    count: int
    blocks: int
    size: int
    first: State
    last: State


@dataclass(frozen=True)
class Sighting:
    """Something that ends the search, or a state that was asked for, and the state in which it was seen."""

    state: State
    what: Violation


@dataclass
class Expanded:
    """The expansion of a part of a level: its successors in `runs`, the counters of `quorate.search.batches`, the
    number of terminal states, the first violation."""

    runs: list[StatesPart] = field(default_factory=list)
    counters: list[list[int]] = field(default_factory=list)
    terminal: int = 0
    seen: list[Sighting] = field(default_factory=list)


@dataclass
class Merged:
    """A range of a new level: its file, if it has states, the conditions that its properties met, the first state at
    which each has something to say, and the bits that are not the same in all states."""

    part: StatesPart | None
    coverage: list[int]
    seen: list[Sighting]
    variation: list[int]


# -- a level becomes successors


def expand(work: Work, part: StatesPart, begin: int, end: int) -> Expanded:
    """Expand some blocks of a part of a level. It ends at a step that violates a property or fails."""
    machine, made = engine_of(work), Expanded()
    front, runs = Front(machine), _Runs(work, machine)
    with StatesFile(work.folder / part.name, machine.arrays) as level:
        for states in (level.block(number, part.blocks) for number in range(begin, end)):
            for batch in front.batches(states, again=False):
                if batch.finding != Finding.NONE:
                    made.seen.append(_first_finding(front, states, batch))
                    return made
                runs.add(batch)
                if batch.ends_block:
                    made.terminal += batch.terminal
                    if work.deadlock and not made.seen:
                        looked_at = states[batch.first :]
                        stuck = machine.kernel.codec.stuck(batch.live, partial(row, looked_at))
                        if stuck is not None:
                            made.seen.append(Sighting(row(looked_at, stuck), Violation("deadlock", 0)))
    runs.write()
    made.runs, made.counters = runs.written, [list(array) for array in front.worker.counters.arrays]
    return made


def _first_finding(front: Front, states: States, batch: Batch) -> Sighting:
    """The first state at which an expansion stops. That of the batch need not be it: actions take turns."""
    for position in range(batch.state // STRIP * STRIP, batch.state + 1):
        for alone in front.batches(states[position : position + 1]):
            if alone.finding == Finding.FAULT:
                return Sighting(row(states, position), Violation("fault", 0, action=alone.action, site=alone.detail))
            if alone.finding == Finding.STEP:
                found = Violation("step_invariant", 0, alone.detail, alone.action, alone.successor)
                return Sighting(row(states, position), found)
    raise AssertionError("the finding of a batch is gone")


class _Runs:
    """Collects successors, and writes them as sorted runs."""

    def __init__(self, work: Work, machine: TaskEngine) -> None:
        self.work, self.machine = work, machine
        self.states, self.filled = machine.arrays.empty(work.room), 0
        self.written: list[StatesPart] = []

    def add(self, batch: Batch) -> None:
        """Copy the successors in a batch."""
        if self.filled + batch.pending > len(self.states):
            self.write()
        target = self.states[self.filled : self.filled + batch.pending]
        ctypes.memmove(target.ctypes.data, batch.buffer, target.nbytes)
        self.filled += batch.pending

    def write(self) -> None:
        """Write what was collected."""
        if self.filled:
            run = self.machine.arrays.sorted(self.states[: self.filled])
            self.written.append(written(self.work, "run", run, self.machine))
            self.filled = 0


def written(
    work: Work, name: str, states: States, machine: TaskEngine, size: int = 0, census: Census = UNKNOWN
) -> StatesPart:
    """Write a sorted array that is not empty into the folder."""
    file = write_states(work.folder, name, states, work.block // PAGES + 1, machine.arrays, census)
    return StatesPart(file, len(states), -(-len(states) // work.block), size, row(states, 0), row(states, -1))


# -- runs become a level


def merge(
    work: Work,
    name: str,
    runs: Sequence[str],
    old: Sequence[str],
    low: State | None,
    high: State | None,
    watched: Sequence[int],
) -> Merged:
    """Make the states from `low` on and below `high` of the next level: those of `runs` that no file of `old` has. Look
    at them with the `watched` properties."""
    machine = engine_of(work)
    arrays = machine.arrays
    pieces = []
    for run in runs:
        with StatesFile(work.folder / run, arrays) as file:
            pieces.append(file.between(low, high))
    states = arrays.merged(pieces)
    del pieces
    count, censuses = len(states), [_census_of(work.folder / known, arrays) for known in old]
    census = machine.census.of(states) if machine.census.is_of_use(states, censuses) else UNKNOWN
    for known, (_, theirs) in zip(old, censuses, strict=True):
        if not are_apart(census, theirs):
            with StatesFile(work.folder / known, arrays) as file:
                states = file.taken_out_of(states)
    if not len(states):
        return Merged(None, [], [], [])
    coverage, seen = _looked_at(machine, states, watched)
    census = machine.census.of(states) if len(census) and len(states) < count else census
    part = written(work, name, states, machine, machine.size(states), census)
    return Merged(part, coverage, seen, arrays.variation(states))


def _census_of(path: Path, arrays: Arrays) -> tuple[int, Census]:
    """The number of states in a file, and their census."""
    with StatesFile(path, arrays) as file:
        return file.count, file.census


def _looked_at(machine: TaskEngine, states: States, watched: Sequence[int]) -> tuple[list[int], list[Sighting]]:
    """Evaluate properties; which conditions they met, and for each the first state at which it has something to say."""
    kernel, found = machine.kernel, []
    observed = (ctypes.c_uint64 * sum(plan.words for plan in kernel.plans))()
    job = (ctypes.c_uint64 * Job.CELLS)()
    job[Job.STORE], job[Job.COVERAGE] = states.ctypes.data, ctypes.addressof(observed)
    for number in watched:
        check = kernel.check[number]
        assert check is not None
        job[Job.FIRST], job[Job.END], job[Job.FINDING] = 0, len(states), Finding.NONE
        at = check(ctypes.addressof(job))
        if at < len(states):
            fault = int(job[Job.DETAIL]) if job[Job.FINDING] == Finding.FAULT else None
            kind = "invariant" if fault is None else "fault"
            found.append(Sighting(row(states, at), Violation(kind, 0, number, site=fault)))
    return list(observed), found


# -- from a level back to the one before


def find_before(work: Work, part: StatesPart, begin: int, end: int, wanted: State) -> State | None:
    """The first state in some blocks of a part of a level that has a step to the wanted state."""
    machine = engine_of(work)
    front, target = Front(machine), np.array(wanted, np.uint64)
    with StatesFile(work.folder / part.name, machine.arrays) as level:
        for states in (level.block(number, part.blocks) for number in range(begin, end)):
            found = []
            for batch in front.batches(states):
                successors = np.ctypeslib.as_array(batch.buffer)[: batch.pending * batch.words].reshape(-1, batch.words)
                found += [int(batch.origins[int(at)]) for at in np.flatnonzero((successors == target).all(axis=1))]
            if found:
                return row(states, min(origin & 0xFFFF_FFFF for origin in found))
    return None
