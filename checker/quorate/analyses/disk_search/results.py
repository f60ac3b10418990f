"""Queries over the stored levels of a disk search: counts, samples, membership and trace reconstruction."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from operator import add

import numpy as np

from quorate.analyses.disk_search.checkpoint import Checkpoint
from quorate.analyses.disk_search.search_directory import SearchDirectory
from quorate.analyses.disk_search.sorted_arrays import PackedState, state_at
from quorate.analyses.disk_search.state_files import StateFileReader
from quorate.analyses.disk_search.task_kernel import ArrayStateSource, TaskConfig, get_engine
from quorate.analyses.disk_search.task_runner import TaskRunner
from quorate.analyses.disk_search.tasks import StateSegment, find_parent
from quorate.codegen.kernel import Kernel
from quorate.data.search_statistics import Symmetry
from quorate.host.memory import peak_memory
from quorate.search.batches import ThreadCounters
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.engine import ExactSearch
from quorate.search.expander import Expander
from quorate.search.initial_states import InitialStates
from quorate.search.options import SearchOptions
from quorate.search.results import SearchStats
from quorate.search.symmetry.canonical import Canonicalizer
from quorate.search.symmetry.reduction import SymmetryFinder, concretize_path

TASKS_PER_LEVEL = 16
"""The target number of tasks per level, subject to `MIN_TASK_BLOCKS` and `MAX_TASK_BLOCKS`."""
MIN_TASK_BLOCKS, MAX_TASK_BLOCKS = 4, 32
MAX_SAMPLED_BLOCKS = 500
"""The maximum number of blocks that are read to sample the states of a level."""


class StoredLevels(ExactSearch):
    """The completed BFS levels on disk."""

    def __init__(
        self,
        kernel: Kernel,
        first: InitialStates,
        options: SearchOptions,
        folder: SearchDirectory,
        runner: TaskRunner,
        config: TaskConfig,
        symmetry_finder: SymmetryFinder,
    ) -> None:
        super().__init__(kernel, first.states, first.dropped, options)
        self.first = first
        self.folder, self.runner, self.config, self.symmetry_finder = folder, runner, config, symmetry_finder
        self.expander = Expander(kernel, ArrayStateSource(get_engine(config)), [], 1)
        self.expander.ignore_in_dropped_states(range(len(kernel.check)))
        self.checkpoint = folder.load_checkpoint() or self.empty_checkpoint()
        if not self.checkpoint.has_symmetry:
            self.disable_symmetry()
        # Witnesses can be omitted, because their traces are slow to reconstruct.
        self.report_witnesses = True
        # The in-memory search, if it has repeated the first levels.
        self.memory_search: BreadthFirstSearch | None = None

    def has_same_initial_states(self) -> bool:
        """Return True if the stored first level, if there is one, equals the model's current initial states."""
        if not self.checkpoint.levels or not self.first.states:
            return not self.checkpoint.levels and not (self.checkpoint.is_over and self.first.states)
        engine, stored = get_engine(self.config), []
        for part in self.checkpoint.levels[0]:
            with self._open_segment(part) as file:
                stored.append(file.read_range(None, None))
        return np.array_equal(np.concatenate(stored), engine.initial_level(self.first.states))

    def empty_checkpoint(self) -> Checkpoint:
        return Checkpoint(
            counters=[[0] * len(array) for array in ThreadCounters(self.kernel).arrays],
            coverage=[0] * sum(plan.words for plan in self.kernel.coverage_plans),
            variation=[0] * self.kernel.layout.words,
            watched=[number for number, check in enumerate(self.kernel.check) if check is not None],
        )

    def disable_symmetry(self) -> None:
        self.symmetry_finder.give_up()
        self.config = replace(self.config, symmetric=())

    @property
    def canonicalizer(self) -> Canonicalizer | None:  # type: ignore[override]
        return get_engine(self.config).canonical

    @property
    def levels(self) -> tuple[int, ...]:
        return tuple(sum(part.size for part in parts) for parts in self.checkpoint.levels)

    @property
    def stats(self) -> SearchStats:  # type: ignore[override]
        """The statistics of the complete levels. Violations and witnesses are numbered as in `path_to`."""
        checkpoint, first = self.checkpoint, self.first
        counts, cuts, dropped, _ = checkpoint.counters
        return SearchStats(
            counts[::2],
            counts[1::2],
            cuts,
            list(map(add, dropped, first.dropped)),
            initial=len(first.states) + sum(first.dropped),
            depth=len(checkpoint.levels),
            expanded=checkpoint.expanded,
            terminal=checkpoint.terminal,
            violations=[finding.what.with_state(number) for number, (_, finding) in enumerate(checkpoint.violations)],
            witnesses={
                number: len(checkpoint.violations) + i
                for i, number in enumerate(checkpoint.witnesses)
                if self.report_witnesses
            },
        )

    @property
    def step_counts(self) -> list[int]:
        return self.checkpoint.counters[0][1::2]

    @property
    def frontier_size(self) -> int:
        return self.state_count - self.checkpoint.expanded

    @property
    def is_fully_expanded(self) -> bool:
        return self.checkpoint.expanded == self.state_count

    @property
    def coverage(self) -> list[int]:
        action_words = self.checkpoint.counters[3]
        return [*action_words, *self.checkpoint.coverage[len(action_words) :]]

    @property
    def memory_bytes(self) -> int:
        return peak_memory()

    @property
    def symmetry(self) -> Symmetry:
        """The symmetric node types, the number of stored representatives, and the reason if symmetry is not used."""
        stored = sum(part.count for parts in self.checkpoint.levels for part in parts)
        nodes = tuple(node.describe() for node in self.config.symmetric)
        return Symmetry(nodes, stored, self.symmetry_finder.why_not, breaks=self.symmetry_finder.breaks)

    def varying_bits(self, limit: int | None = None) -> tuple[int, ...]:
        if self.canonicalizer is None:
            return tuple(self.checkpoint.variation)
        return self.canonicalizer.varying_bits(self.checkpoint.variation, self.checkpoint.levels[0][0].first)

    def sample_level(self, level: int, limit: int) -> list[PackedState]:
        """Return a bounded sample of a level's states, spread evenly over the blocks of its files."""
        blocks = [(part, number) for part in self.checkpoint.levels[level] for number in range(part.blocks)]
        chosen = blocks[:: max(1, -(-len(blocks) // MAX_SAMPLED_BLOCKS))]
        step = max(1, -(-len(chosen) * self.config.block_size // limit)) if len(chosen) > 1 else 1
        samples = []
        for part, number in chosen:
            with self._open_segment(part) as file:
                states = file.read_block(number, part.blocks)
            samples += [state_at(states, position) for position in range(0, len(states), step)]
        return samples[:: max(1, -(-len(samples) // limit))]

    def has_state(self, state: PackedState) -> bool:
        """Return True if the state, or a symmetric one, has been visited."""
        if self.canonicalizer is not None:
            state = self.canonicalizer.representative(state)
        for parts in self.checkpoint.old:
            for part in parts:
                if part.first <= state <= part.last:
                    with self._open_segment(part) as file:
                        if file.contains(state):
                            return True
        return False

    def state_arrays(self) -> Iterator[tuple[int, int]]:
        for parts in self.checkpoint.levels:
            for part in parts:
                with self._open_segment(part) as file:
                    for states in (file.read_block(number, part.blocks) for number in range(part.blocks)):
                        yield states.ctypes.data, len(states)

    def _open_segment(self, segment: StateSegment) -> StateFileReader:
        return StateFileReader(self.folder.path / segment.name, get_engine(self.config).arrays)

    def path_to(self, state_id: int) -> list[PackedState]:
        """Return the packed states of a shortest trace, up to symmetry, to a violation or witness listed in `stats`.

        The trace is saved in the checkpoint for a resumed search.
        """
        violations, witnesses = self.checkpoint.violations, self.checkpoint.witnesses
        if state_id < len(violations):
            level, finding = violations[state_id]
            return self._cached_trace(f"violation {state_id}", lambda: self._reconstruct_trace(level, finding.state))
        number = list(witnesses)[state_id - len(violations)]
        return self._cached_trace(f"witness {number}", lambda: self._witness_trace(number))

    def _cached_trace(self, name: str, find: Callable[[], list[PackedState]]) -> list[PackedState]:
        if name not in self.checkpoint.paths:
            self.checkpoint.paths[name] = find()
            self.folder.save_checkpoint(self.checkpoint)
        return self.checkpoint.paths[name]

    def _witness_trace(self, number: int) -> list[PackedState]:
        """Return a witness trace for a reachability property, preferring the one from the in-memory search."""
        if self.memory_search is not None and number in self.memory_search.stats.witnesses:
            return self.memory_search.path_to(self.memory_search.stats.witnesses[number])
        return self._reconstruct_trace(*self.checkpoint.witnesses[number])

    def _reconstruct_trace(self, level: int, last: PackedState) -> list[PackedState]:
        """Return a trace to `last`. Parents are not stored, so each earlier level is expanded again to find one."""
        path = [last]
        for parts in reversed(self.checkpoint.levels[:level]):
            parent = self.runner.find_first(
                [(find_parent, self.config, *span, path[-1]) for span in split_level(parts)]
            )
            assert parent is not None, "a state has no predecessor in the previous level"
            path.append(parent)
        path.reverse()
        if self.canonicalizer is None:
            return path
        return concretize_path(path, self.initial, self.canonicalizer, self.expander.successors)


def chunk_size(count: int, max_size: int) -> int:
    """Return the number of items per task that splits `count` items into about `TASKS_PER_LEVEL` tasks."""
    return min(max_size, max(MIN_TASK_BLOCKS, -(-count // TASKS_PER_LEVEL)))


def split_level(parts: list[StateSegment]) -> list[tuple[StateSegment, int, int]]:
    """Split a level into (segment, first block, end block) ranges, one per task."""
    step = chunk_size(sum(part.blocks for part in parts), MAX_TASK_BLOCKS)
    return [(part, begin, min(part.blocks, begin + step)) for part in parts for begin in range(0, part.blocks, step)]
