"""The stateless tasks of a disk search, which communicate through files.

`expand_blocks` writes the successors of part of a level as sorted runs. `merge_range` merges one range of all runs and
removes visited states. Tasks can run on any worker, in any order, and again if a result is lost.
"""

import ctypes
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import numpy as np

from quorate.analyses.disk_search.disjointness_filter import NO_PROFILES, ProfileSet, are_disjoint
from quorate.analyses.disk_search.sorted_arrays import ArrayOps, PackedState, StateArray, state_at
from quorate.analyses.disk_search.state_files import StateFileReader, write_states
from quorate.analyses.disk_search.task_kernel import ArrayExpander, TaskConfig, TaskEngine, get_engine
from quorate.codegen.kernel_abi import STRIP, ExpansionStop, Job
from quorate.data.property_kinds import ViolationKind
from quorate.search.batches import SuccessorBatch
from quorate.search.bfs import step_violation
from quorate.search.results import Violation

BLOCK_PAGES = 32
"""The approximate number of pages in a block. Smaller pages let duplicate detection skip more of a file."""


@dataclass(frozen=True)
class StateSegment:
    """The metadata of a file of `count` sorted states from `first` to `last`, which tasks read in `blocks` blocks.

    `size` is the number of states represented, including those merged by symmetry reduction.
    """

    name: str
    count: int
    blocks: int
    size: int
    first: PackedState
    last: PackedState


@dataclass(frozen=True)
class StateFinding:
    """A violation, fault, deadlock or reachability witness, and the state in which it was found."""

    state: PackedState
    what: Violation


@dataclass
class ExpandTaskResult:
    """The result of `expand_blocks`: sorted files of successors, search statistics, and findings."""

    runs: list[StateSegment] = field(default_factory=list)
    counters: list[list[int]] = field(default_factory=list)
    expanded: int = 0
    terminal: int = 0
    findings: list[StateFinding] = field(default_factory=list)


@dataclass
class MergeTaskResult:
    """One range of a new BFS level: its file (None if empty), property coverage, first findings and varying bits."""

    segment: StateSegment | None
    coverage: list[int]
    findings: list[StateFinding]
    varying_bits: list[int]


# -- expansion


def expand_blocks(
    config: TaskConfig, segment: StateSegment, begin: int, end: int, watched: Sequence[int]
) -> ExpandTaskResult:
    """Expand the blocks from `begin` up to `end` of a segment. Stop at a step that fails or violates a property."""
    engine, result = get_engine(config), ExpandTaskResult()
    expander, runs = ArrayExpander(engine, watched), _SortedRunWriter(config, engine)
    with StateFileReader(config.folder / segment.name, engine.arrays) as level:
        for states in (level.read_block(number, segment.blocks) for number in range(begin, end)):
            for batch in expander.successor_batches(states, reset_filter=False):
                if batch.finding != ExpansionStop.NONE:
                    result.findings.append(_earliest_step_finding(expander, states, batch))
                    return result
                runs.add(batch)
                if batch.ends_block:
                    result.expanded += batch.expanded_count
                    result.terminal += batch.terminal_count
                    if config.deadlock and not result.findings:
                        expanded = states[batch.first :]
                        stuck = engine.kernel.codec.find_deadlock(batch.live, partial(state_at, expanded))
                        if stuck is not None:
                            result.findings.append(StateFinding(state_at(expanded, stuck), Violation("deadlock", 0)))
    runs.flush()
    result.runs, result.counters = runs.segments, [list(array) for array in expander.worker.counters.arrays]
    return result


def _earliest_step_finding(expander: ArrayExpander, states: StateArray, batch: SuccessorBatch) -> StateFinding:
    """Find the first state with a failing step. The batch may report a later one, because it runs action by action."""
    for i in range(batch.state // STRIP * STRIP, batch.state + 1):
        for solo in expander.successor_batches(states[i : i + 1]):
            if solo.finding != ExpansionStop.NONE:
                return StateFinding(state_at(states, i), step_violation(solo).with_state(0))
    raise AssertionError("no single state reproduces the batch's violation")


class _SortedRunWriter:
    """A buffer of successors that is written as a sorted run whenever it fills up."""

    def __init__(self, config: TaskConfig, engine: TaskEngine) -> None:
        self.config, self.engine = config, engine
        self.states, self.filled = engine.arrays.empty(config.capacity), 0
        self.segments: list[StateSegment] = []

    def add(self, batch: SuccessorBatch) -> None:
        if self.filled + batch.count > len(self.states):
            self.flush()
        if batch.count > len(self.states):
            # The task's capacity does not allow for the worst fan-out, which few models reach.
            self.states = self.engine.arrays.empty(batch.count)
        target = self.states[self.filled : self.filled + batch.count]
        ctypes.memmove(target.ctypes.data, batch.buffer, target.nbytes)
        self.filled += batch.count

    def flush(self) -> None:
        if self.filled:
            run = self.engine.arrays.sort_unique(self.states[: self.filled])
            self.segments.append(write_segment(self.config, "run", run, self.engine))
            self.filled = 0


def write_segment(
    config: TaskConfig,
    prefix: str,
    states: StateArray,
    engine: TaskEngine,
    size: int = 0,
    profiles: ProfileSet = NO_PROFILES,
) -> StateSegment:
    """Write a nonempty sorted array to a new state file, and return its metadata."""
    file = write_states(config.folder, prefix, states, config.block_size // BLOCK_PAGES + 1, engine.arrays, profiles)
    return StateSegment(
        file, len(states), -(-len(states) // config.block_size), size, state_at(states, 0), state_at(states, -1)
    )


# -- merging and duplicate detection


def merge_range(
    config: TaskConfig,
    name: str,
    runs: Sequence[str],
    visited: Sequence[str],
    low: PackedState | None,
    high: PackedState | None,
    watched: Sequence[int],
) -> MergeTaskResult:
    """Build the part `low <= state < high` of the next BFS level, and check the `watched` properties on it. The part
    holds the states that occur in the files `runs` but not in the files `visited`."""
    engine = get_engine(config)
    arrays = engine.arrays
    pieces = []
    for run in runs:
        with StateFileReader(config.folder / run, arrays) as file:
            pieces.append(file.read_range(low, high))
    states = arrays.union(pieces)
    del pieces
    count, summaries = len(states), [_read_count_and_profiles(config.folder / path, arrays) for path in visited]
    profiles = engine.profiler.profile(states) if engine.profiler.is_worthwhile(states, summaries) else NO_PROFILES
    for path, (_, file_profiles) in zip(visited, summaries, strict=True):
        if not are_disjoint(profiles, file_profiles):
            with StateFileReader(config.folder / path, arrays) as file:
                states = file.subtract_from(states)
    if not len(states):
        return MergeTaskResult(None, [], [], [])
    coverage, findings = check_states(engine, states, watched)
    profiles = engine.profiler.profile(states) if len(profiles) and len(states) < count else profiles
    segment = write_segment(config, name, states, engine, engine.represented_count(states), profiles)
    return MergeTaskResult(segment, coverage, findings, arrays.varying_bits(states))


def _read_count_and_profiles(path: Path, arrays: ArrayOps) -> tuple[int, ProfileSet]:
    with StateFileReader(path, arrays) as file:
        return file.count, file.profiles


def check_states(
    engine: TaskEngine, states: StateArray, watched: Sequence[int]
) -> tuple[list[int], list[StateFinding]]:
    """Return the coverage words and the first violation, fault or witness of each `watched` property."""
    kernel, findings = engine.kernel, []
    coverage = (ctypes.c_uint64 * sum(plan.words for plan in kernel.coverage_plans))()
    job = (ctypes.c_uint64 * Job.CELLS)()
    job[Job.STORE], job[Job.COVERAGE] = states.ctypes.data, ctypes.addressof(coverage)
    for number in watched:
        check = kernel.check[number]
        assert check is not None
        job[Job.FIRST], job[Job.END], job[Job.STOP_REASON] = 0, len(states), ExpansionStop.NONE
        index = check(ctypes.addressof(job))
        if index < len(states):
            fault = int(job[Job.DETAIL]) if job[Job.STOP_REASON] == ExpansionStop.FAULT else None
            kind: ViolationKind = "invariant" if fault is None else "fault"
            findings.append(StateFinding(state_at(states, index), Violation(kind, 0, number, site=fault)))
    return list(coverage), findings


def first_findings(by_task: Iterable[list[StateFinding]]) -> dict[int, StateFinding]:
    """Return the first violation, fault or witness of each property, by property number."""
    first: dict[int, StateFinding] = {}
    for findings in by_task:
        for finding in findings:
            assert finding.what.property is not None
            first.setdefault(finding.what.property, finding)
    return first


# -- trace reconstruction


def find_parent(
    config: TaskConfig, segment: StateSegment, begin: int, end: int, child: PackedState
) -> PackedState | None:
    """Return the first state in the given blocks that has a transition to `child`, or None."""
    engine = get_engine(config)
    expander, target = ArrayExpander(engine), np.array(child, np.uint64)
    with StateFileReader(config.folder / segment.name, engine.arrays) as level:
        for states in (level.read_block(number, segment.blocks) for number in range(begin, end)):
            origins = []
            for batch in expander.successor_batches(states):
                successors = np.ctypeslib.as_array(batch.buffer)[: batch.count * batch.words].reshape(-1, batch.words)
                origins += [int(batch.origins[int(i)]) for i in np.flatnonzero((successors == target).all(axis=1))]
            if origins:
                return state_at(states, min(origin & 0xFFFF_FFFF for origin in origins))
    return None
