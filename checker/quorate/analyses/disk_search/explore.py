"""The entry point of a disk search: it opens the directory, sets up symmetry reduction and builds the result."""

import errno
import time
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Self

from quorate.analyses.disk_search.checkpoint import CheckpointCodec
from quorate.analyses.disk_search.external_bfs import ExternalBFS
from quorate.analyses.disk_search.resume_key import compute_resume_key
from quorate.analyses.disk_search.search_directory import SearchDirectory
from quorate.analyses.disk_search.task_kernel import TaskConfig, code_digest, write_model_file
from quorate.analyses.disk_search.task_runner import WorkersLost
from quorate.codegen.packing.buffers import buffer_capacity
from quorate.compiler.fingerprint import canonical_type
from quorate.compiler.pick_refusal import refuse_picks
from quorate.data.errors import UsageError
from quorate.data.reasons.inconclusive import DiskFailure, Interrupted, NoWorkersLeft
from quorate.data.reasons.symmetry import StoredWithoutSymmetry
from quorate.data.verdict import Inconclusive
from quorate.host.deadline import Deadline
from quorate.language.types import NodeType
from quorate.search.batches import MIN_BATCH_CAPACITY
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.engine import ExactSearch
from quorate.search.exploration import Exploration, FinishedSearch
from quorate.search.limits import Limits, run_until_stopped
from quorate.search.symmetry.permutations import symmetric_node_types
from quorate.search.symmetry.reduction import MIN_STATES_FOR_SMT, SMT_TIME_FRACTION
from quorate.search.visited_set import estimate_memory

BASELINE_BYTES = 200_000_000
"""The memory that Python, the compiler and a small model use."""
DEFAULT_MAX_MEMORY = 2_000_000_000
"""The default memory limit of a disk search, in bytes."""
BLOCK_STATES = 1 << 15
"""The number of states that a task reads at a time."""
SYMMETRY_CHECK_SECONDS = 20.0
"""The time that z3 gets to prove node symmetry before the search starts."""
MAX_TASK_STATES = 1 << 23
"""The cap on a task's state buffer. A larger buffer is no faster."""


class DiskExploration:
    """A context manager for one disk search. `search` is the search that produces the result.

    Tasks run on local threads or on an executor that shares the directory, each with a thread's share of memory.
    """

    def __init__(self, run: Exploration, path: Path) -> None:
        """Open the directory for `run`, the equivalent in-memory exploration, which must not have started. Raises
        UsageError if the search cannot run on disk, or not in this directory."""
        self.in_memory, self.path = run, path
        options, threads = run.options, run.search.threads
        if options.deadlock:
            refuse_picks(run.kernel.system, "a search for deadlocks on disk")
        self.max_memory = options.store_memory or DEFAULT_MAX_MEMORY
        capacity = _task_capacity(run, threads, self.max_memory)
        # The in-memory search may run later, so it keeps its own symmetry finder.
        self.finder = run.new_symmetry_finder()
        with ExitStack() as cleanup:
            self.folder = cleanup.enter_context(self._open_directory())
            nodes = self._symmetric_node_types()
            model = write_model_file(self.folder.path, run.kernel.system)
            self.folder.pinned.add(model)
            cleanup.callback(self.folder.remove_data_files, [model])
            executor = options.executor or cleanup.enter_context(ThreadPoolExecutor(threads, "quorate-level"))
            folder, cache_dir = self.folder.path, run.cache_dir
            block_size = buffer_capacity(BLOCK_STATES, run.kernel.layout.words)
            config = TaskConfig(
                folder, model, code_digest(), capacity, block_size, options.deadlock, nodes, True, cache_dir
            )
            self.bfs = self._create_bfs(config, executor)
            self.cleanup = cleanup.pop_all()
        self.search: ExactSearch = self.bfs

    def _open_directory(self) -> SearchDirectory:
        run, options = self.in_memory, self.in_memory.options
        flags = {"deadlock": options.deadlock, "keep_going": options.keep_going, "symmetry": self.finder.is_pending}
        make_key = partial(compute_resume_key, run.model, run.kernel.system, run.compiled, flags)
        codec = CheckpointCodec(run.kernel.system, run.kernel.coverage_plans)
        return SearchDirectory(self.path, make_key, codec, resume=options.resume)

    def _create_bfs(self, config: TaskConfig, pool: Executor) -> ExternalBFS:
        """Create the search from the last checkpoint. Raises UsageError if the initial states have changed."""
        run = self.in_memory
        bfs = ExternalBFS(run.kernel, run.initial, run.options, self.folder, pool, config, self.finder)
        if run.initial.stopped is None and not bfs.has_same_initial_states():
            name = type(run.model).__name__
            raise UsageError(
                f"--store {self.path}: the initial states of {name} have changed since this search began",
                hint="name a new folder",
            )
        return bfs

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.cleanup.close()

    def _symmetric_node_types(self) -> tuple[NodeType, ...]:
        """Return the node types for symmetry reduction. A resumed search reuses the stored types, because z3's time
        limit or another release may lead to other types."""
        finder, initial, metadata = self.finder, self.in_memory.initial.states, self.folder.metadata
        limit = self.in_memory.search.limits.max_time
        seconds = SYMMETRY_CHECK_SECONDS if limit is None else min(SYMMETRY_CHECK_SECONDS, limit * SMT_TIME_FRACTION)
        deadline = Deadline(seconds, self.in_memory.search.interrupted, time.process_time)
        if metadata is None:
            try:
                canonical = (
                    finder.build_canonicalizer(initial, MIN_STATES_FOR_SMT, deadline)
                    if finder.is_pending and initial
                    else None
                )
            except KeyboardInterrupt:
                # The search has not started yet.
                self.in_memory.initial.stopped = Inconclusive(Interrupted(at_start=True))
                return ()
            nodes = () if canonical is None else canonical.nodes
            self.folder.write_metadata(symmetric=[canonical_type(node) for node in nodes])
            return nodes
        by_name = {
            canonical_type(node): node
            for _, kind in self.in_memory.kernel.system.variables
            for node in symmetric_node_types(kind)
        }
        if metadata["symmetric"]:
            finder.resume_with([by_name[name] for name in metadata["symmetric"]])
        elif finder.is_pending and initial and finder.build_canonicalizer(initial, 0, deadline) is not None:
            # Otherwise, that call has recorded why the model is not reduced.
            finder.why_not = StoredWithoutSymmetry()
        return tuple(by_name[name] for name in metadata["symmetric"])

    def explore(self) -> FinishedSearch:
        """Run the search, and prepare the traces of its violations and witnesses."""
        bfs = self.bfs
        limits = bfs.limits
        stopped = self.in_memory.initial.stopped or self._run_bfs()
        is_cut_short = stopped is not None and stopped.cause not in ("depth", "states")
        depths = [level for level, _ in bfs.checkpoint.witnesses.values()]
        bfs.report_witnesses = not is_cut_short
        if bfs.checkpoint.violations and not is_cut_short and self._fits_in_memory(len(bfs.levels)):
            # Repeat the search in memory to show the same trace, which depends on the order of discovery.
            bfs.memory_search = self._in_memory_search(limits.max_depth)
            memory_stopped = self.in_memory.run()
            # That search starts without symmetry reduction, so it may hit its limit before the violation.
            if bfs.memory_search.stats.violations:
                self.search = bfs.memory_search
                return self.in_memory.finish(memory_stopped)
        elif depths and bfs.report_witnesses and not bfs.checkpoint.paths and self._fits_in_memory(max(depths) + 1):
            bfs.memory_search = self._in_memory_search(max(depths) + 1)
            run_until_stopped(bfs.memory_search.run)
        return self.in_memory.summarize(bfs, stopped, self.in_memory.compile_end - self.in_memory.start_time)

    def _run_bfs(self) -> Inconclusive | None:
        """Run the search, and return the reason if it stopped early."""
        try:
            return run_until_stopped(self.bfs.run)
        except WorkersLost:
            return Inconclusive(NoWorkersLeft())
        except OSError as error:
            full = error.errno in (errno.ENOSPC, errno.EDQUOT, errno.EFBIG)
            return Inconclusive(DiskFailure(str(self.path), None if full else str(error.strerror)))

    def _fits_in_memory(self, depth: int) -> bool:
        """Return True if an in-memory search, which starts without symmetry reduction, can hold `depth` levels."""
        count = sum(part.count for parts in self.bfs.checkpoint.levels[:depth] for part in parts)
        count = max(count, min(MIN_STATES_FOR_SMT, sum(self.bfs.levels[:depth])))
        return estimate_memory(self.in_memory.kernel.layout.words, count) + BASELINE_BYTES < self.max_memory

    def _in_memory_search(self, depth: int | None) -> BreadthFirstSearch:
        """Return the equivalent in-memory search, limited to `depth` and not yet started."""
        search = self.in_memory.search
        search.limits = Limits(search.limits.max_states, depth, None, self.max_memory)
        search.on_progress = self.bfs.on_progress
        return search


def _task_capacity(exploration: Exploration, threads: int, max_bytes: int) -> int:
    """Return the number of states that each task may buffer so that the process stays within `max_bytes`."""
    # Sorting and merging need two copies of a task's states.
    words = exploration.kernel.layout.words
    bytes_per_state = threads * 2 * 8 * words
    batch = buffer_capacity(MIN_BATCH_CAPACITY, words) + buffer_capacity(exploration.kernel.fan_out, words)
    minimum = 4 * batch + 4 * buffer_capacity(BLOCK_STATES, words)
    capacity = (max_bytes - BASELINE_BYTES) // bytes_per_state
    if capacity < minimum:
        needed = -(-(BASELINE_BYTES + minimum * bytes_per_state) // 10**6)
        raise UsageError(
            f"{max_bytes // 10**6} MB of memory is not enough for a disk search with {threads} threads",
            hint=f"use --max-memory {needed}MB",
        )
    return min(capacity, MAX_TASK_STATES)
