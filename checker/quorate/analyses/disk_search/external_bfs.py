"""External-memory breadth-first search with delayed duplicate detection, which can resume after any level.

An executor builds each level from the previous one with the two tasks of `quorate.analyses.disk_search.tasks`.
"""

import time
from collections.abc import Sequence
from concurrent.futures import Executor
from dataclasses import replace
from functools import reduce
from itertools import pairwise
from operator import or_, xor

from quorate.analyses.disk_search.checkpoint import Checkpoint
from quorate.analyses.disk_search.results import StoredLevels, chunk_size, split_level
from quorate.analyses.disk_search.search_directory import SearchDirectory
from quorate.analyses.disk_search.sorted_arrays import PackedState
from quorate.analyses.disk_search.state_files import StateFileReader
from quorate.analyses.disk_search.task_kernel import TaskConfig, get_engine
from quorate.analyses.disk_search.task_runner import TaskRunner
from quorate.analyses.disk_search.tasks import (
    ExpandTaskResult,
    MergeTaskResult,
    StateSegment,
    expand_blocks,
    first_findings,
    merge_range,
    write_segment,
)
from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import TooManyPermutations
from quorate.data.reasons.inconclusive import LimitReached
from quorate.data.search_statistics import Progress
from quorate.host.deadline import Deadline
from quorate.search.batches import combine_counters
from quorate.search.initial_states import InitialStates
from quorate.search.limits import StopAtLimit
from quorate.search.options import SearchOptions
from quorate.search.results import Violation
from quorate.search.symmetry.reduction import SymmetryFinder

MAX_VISITED_SETS = 24
"""The number of visited sets that a new level is compared with. Beyond it, the smallest neighbors are merged."""
CHECKPOINT_SECONDS = 1.0
"""The minimum interval between checkpoints. Levels that take less time are not worth an fsync."""


class ExternalBFS(StoredLevels):
    """The level-by-level search of one model on disk. `run` starts or resumes it."""

    def __init__(
        self,
        kernel: Kernel,
        first: InitialStates,
        options: SearchOptions,
        folder: SearchDirectory,
        executor: Executor,
        config: TaskConfig,
        symmetry_finder: SymmetryFinder,
    ) -> None:
        runner = TaskRunner(executor, self._check_limits)
        super().__init__(kernel, first, options, folder, runner, config, symmetry_finder)
        self.checkpointed_at = self.start_time
        self.seconds_before = self.checkpoint.seconds
        self.count_before = self.state_count
        # For the current level: expanded states, transitions, new states, and new stored representatives.
        self.level_counts = [0, 0, 0, 0]

    def run(self) -> None:
        """Start or resume the search. It ends and raises like `BreadthFirstSearch.run`, and may also raise OSError, or
        UsageError if an earlier release stored a wrong result."""
        if self.folder.needs_revalidation:
            self._revalidate(self.folder.revalidate_from)
        try:
            while not self.checkpoint.is_over:
                self._check_limits()
                try:
                    self.checkpoint = self._add_next_level() if self.checkpoint.levels else self._add_first_level()
                except TooManyPermutations:
                    self.checkpoint = replace(self.empty_checkpoint(), has_symmetry=False)
                    self.disable_symmetry()
                self.level_counts = [0, 0, 0, 0]
                if time.perf_counter() - self.checkpointed_at >= CHECKPOINT_SECONDS:
                    self._save_checkpoint()
        finally:
            # The files of an incomplete level cannot be reused.
            self.level_counts = [0, 0, 0, 0]
            self.folder.remove_orphans(self.checkpoint)
            self._save_checkpoint()

    def _revalidate(self, first_level: int | None) -> None:
        """Check an older search's symmetry, and any levels from `first_level`. This too can resume after any level."""
        from quorate.analyses.disk_search.revalidation import revalidate_level, revalidate_symmetry

        try:
            revalidate_symmetry(self, Deadline(None, self.interrupted))
            levels = () if first_level is None else range(first_level, len(self.checkpoint.levels))
            for level in levels:
                self._check_limits()
                self._optimize_if_long()
                revalidate_level(self, level)
                if time.perf_counter() - self.checkpointed_at >= CHECKPOINT_SECONDS:
                    self.folder.record_revalidation(next_level=level + 1)
                    self.checkpointed_at = time.perf_counter()
        except BaseException:
            # The stored findings may be wrong, so the result omits them. They remain in the folder.
            self.checkpoint = replace(self.checkpoint, violations=[], witnesses={})
            raise
        self.folder.finish_migration()

    def _optimize_if_long(self) -> None:
        """Switch to optimized machine code once the search has run long enough to pay for compiling it."""
        if self.config.quick and self._is_long_running():
            if self.on_long_search is not None:
                self.on_long_search()
            if self.kernel.can_optimize_within(self.limits.time_left(time.perf_counter() - self.start_time)):
                self.config = replace(self.config, quick=False)
                get_engine(self.config)

    def _save_checkpoint(self) -> None:
        self.checkpoint.seconds = self.seconds_before + time.perf_counter() - self.start_time
        self.folder.save_checkpoint(self.checkpoint)
        self.folder.remove_orphans(self.checkpoint)
        self.checkpointed_at = time.perf_counter()

    def close(self) -> None:
        """Do nothing, because the caller owns the folder and the executor."""

    # -- levels

    def _add_first_level(self) -> Checkpoint:
        if not self.first.states:
            return replace(self.checkpoint, is_over=True)
        engine = get_engine(self.config)
        states = engine.initial_level(self.first.states)
        return self._add_level(self.checkpoint, [write_segment(self.config, "run", states, engine)])

    def _add_next_level(self) -> Checkpoint:
        """Expand the last level, and return the checkpoint with its unvisited successors as a new level."""
        last, depth = self.checkpoint, self.limits.max_depth
        if depth is not None and len(last.levels) >= depth:
            raise StopAtLimit(LimitReached("depth", depth))
        self._optimize_if_long()
        deadlock = self.config.deadlock and not any(finding.what.kind == "deadlock" for _, finding in last.violations)
        config = replace(self.config, deadlock=deadlock)
        calls = [(expand_blocks, config, *blocks, last.watched) for blocks in split_level(last.levels[-1])]
        results: list[ExpandTaskResult] = self.runner.run_all(calls, self._on_expanded)
        findings = sorted((f for result in results for f in result.findings), key=lambda f: f.state)[:1]
        violations = [*last.violations, *((len(last.levels) - 1, f) for f in findings)]
        if findings and self.keep_going and findings[0].what.property in last.watched:
            # An invariant fails in a dropped state. Repeat the level without it.
            watched = [number for number in last.watched if number != findings[0].what.property]
            return replace(last, violations=violations, watched=watched)
        if findings and (findings[0].what.kind != "deadlock" or not self.keep_going):
            return replace(last, violations=violations, is_over=True)
        if any(finding.what.kind != "deadlock" for result in results for finding in result.findings):
            # A failing step has cut a task short. Repeat the level, which no longer looks for a deadlock.
            return replace(last, violations=violations)
        last = replace(
            last,
            violations=violations,
            counters=combine_counters(last.counters, *(result.counters for result in results)),
            terminal=last.terminal + sum(result.terminal for result in results),
            expanded=last.expanded + sum(segment.size for segment in last.levels[-1]),
        )
        return self._add_level(last, [run for result in results for run in result.runs])

    def _add_level(self, last: Checkpoint, runs: list[StateSegment]) -> Checkpoint:
        """Merge `runs` of successors into a new level, check the properties on it, and return the new checkpoint."""
        results = self._merge_runs(f"level-{len(last.levels)}", runs, last.old, last.watched)
        self.folder.remove_data_files(run.name for run in runs)
        segments = [r.segment for r in results if r.segment is not None]
        if not segments:
            return replace(last, is_over=True)
        reference = last.levels[0][0].first if last.levels else segments[0].first
        filled = [r for r in results if r.segment is not None]
        variation = [reduce(or_, bits) for bits in zip(last.variation, *(r.varying_bits for r in filled), strict=True)]
        for segment in segments:
            variation = list(map(or_, variation, map(xor, segment.first, reference)))
        level = len(last.levels)
        findings = first_findings(result.findings for result in results)
        reached = {number: f for number, f in findings.items() if self._is_witness(f.what)}
        violated = sorted((f for number, f in findings.items() if number not in reached), key=lambda f: f.state)
        if not self.keep_going:
            del violated[1:]
        return replace(
            last,
            levels=[*last.levels, segments],
            old=self._compact_visited([*last.old, segments]),
            coverage=[reduce(or_, words) for words in zip(last.coverage, *(r.coverage for r in filled), strict=True)],
            variation=variation,
            watched=[number for number in last.watched if number not in findings],
            violations=[*last.violations, *((level, f) for f in violated)],
            witnesses=last.witnesses | {number: (level, f.state) for number, f in reached.items()},
            is_over=bool(violated) and not self.keep_going,
        )

    def _is_witness(self, violation: Violation) -> bool:
        assert violation.property is not None
        return violation.kind == "invariant" and self.kernel.system.properties[violation.property].kind == "reachable"

    def _merge_runs(
        self, name: str, runs: list[StateSegment], visited: list[list[StateSegment]], watched: Sequence[int]
    ) -> list[MergeTaskResult]:
        """Merge the sorted `runs` and remove the `visited` states, with one task per range of states."""
        calls = []
        for number, (low, high) in enumerate(self._partition_runs(runs)):

            def overlaps(part: StateSegment, low: PackedState | None = low, high: PackedState | None = high) -> bool:
                return (low is None or part.last >= low) and (high is None or part.first < high)

            names = [part.name for part in runs if overlaps(part)]
            visited_names = [part.name for parts in reversed(visited) for part in parts if overlaps(part)]
            calls.append((merge_range, self.config, f"{name}-{number}", names, visited_names, low, high, watched))
        results: list[MergeTaskResult] = self.runner.run_all(calls, self._on_merged)
        return results

    def _partition_runs(self, runs: list[StateSegment]) -> list[tuple[PackedState | None, PackedState | None]]:
        """Split `runs` into state ranges that fit in a task's buffer, or smaller ones for parallelism."""
        samples: list[PackedState] = []
        for run in runs:
            with StateFileReader(self.folder.path / run.name, get_engine(self.config).arrays) as file:
                samples += map(tuple, file.first_states[:: max(1, self.config.block_size // file.page_size)].tolist())
        samples.sort()
        step = chunk_size(len(samples), max(1, self.config.capacity // 2 // self.config.block_size))
        return list(pairwise([None, *sorted(set(samples[step::step])), None])) if runs else []

    def _compact_visited(self, visited: list[list[StateSegment]]) -> list[list[StateSegment]]:
        """Merge the smallest adjacent visited sets until at most `MAX_VISITED_SETS` remain."""
        while len(visited) > MAX_VISITED_SETS:
            sizes = [sum(part.count for part in parts) for parts in visited]
            i = min(range(len(visited) - 1), key=lambda j: sizes[j] + sizes[j + 1])
            both = [*visited[i], *visited[i + 1]]
            results = self._merge_runs(f"old-{len(self.checkpoint.levels)}-{i}", both, [], ())
            visited = [*visited[:i], [r.segment for r in results if r.segment is not None], *visited[i + 2 :]]
        return visited

    # -- progress and limits

    def _on_expanded(self, result: ExpandTaskResult) -> None:
        self.level_counts[0] += result.expanded
        if result.counters:
            self.level_counts[1] += sum(result.counters[0][1::2])

    def _on_merged(self, result: MergeTaskResult) -> None:
        if result.segment is not None and result.segment.name.startswith("level"):
            self.level_counts[2] += result.segment.size
            self.level_counts[3] += result.segment.count

    def _check_limits(self) -> None:
        """Report progress, and raise KeyboardInterrupt, StopAtLimit or OSError if the search must stop."""
        now = time.perf_counter()
        if self.interrupted():
            raise KeyboardInterrupt
        self.folder.require_free_space()
        counted = 0 if self.canonicalizer is None else self.state_count
        # Revalidation adds no states, so their limit does not apply to it.
        stored = self.symmetry.kept + self.level_counts[3] if self.folder.revalidate_from is None else 0
        self.limits.enforce(stored, counted, now - self.start_time)
        self._report_progress()

    def progress(self, seconds: float) -> Progress:
        expanded, generated, new, _ = self.level_counts
        count = self.state_count + new
        used, free = self.folder.disk_usage
        return Progress(
            depth=len(self.checkpoint.levels),
            generated=self.generated + generated,
            distinct=count,
            left_on_queue=count - self.checkpoint.expanded - expanded,
            seconds=seconds,
            rate=(count - self.count_before) / seconds if seconds else 0.0,
            memory_bytes=self.memory_bytes,
            disk_bytes=used,
            disk_free=free,
        )
