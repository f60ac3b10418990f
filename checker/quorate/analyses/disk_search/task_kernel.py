"""The configuration and compiled code that a worker needs to run the tasks of a disk search."""

import ctypes
import functools
import os
import pickle
import tempfile
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from pathlib import Path

import numpy as np

import quorate.host.cache
from quorate.analyses.disk_search.disjointness_filter import StateProfiler
from quorate.analyses.disk_search.kernel_serialization import pickle_portably
from quorate.analyses.disk_search.sorted_arrays import ArrayOps, StateArray
from quorate.codegen.kernel import Kernel, build_kernel
from quorate.codegen.kernel_abi import Job
from quorate.compiler import ir
from quorate.data.errors import UsageError
from quorate.language.types import NodeType
from quorate.search.batches import Batches, ExpanderThread
from quorate.search.symmetry.canonical import Canonicalizer
from quorate.search.visited_set import FILTER_ARGTYPES, compile_visited_set


@dataclass(frozen=True)
class TaskConfig:
    """The settings that all tasks of a disk search share.

    `model_file` in `folder` holds the IR, written by the Quorate `version`. A task buffers up to `capacity` states and
    reads `block_size` at a time. `deadlock` enables deadlock detection, `symmetric` lists the node types for symmetry
    reduction, and `quick` skips code optimization. `cache_dir` holds machine code and defaults to the user's cache.
    """

    folder: Path
    model_file: str
    version: str
    capacity: int
    block_size: int
    deadlock: bool
    symmetric: tuple[NodeType, ...]
    quick: bool
    cache_dir: Path | None


class TaskEngine:
    """A model's compiled kernel, with the array operations and canonicalizer for its states. It is thread-safe."""

    def __init__(self, kernel: Kernel, symmetric: tuple[NodeType, ...], cache_dir: Path) -> None:
        self.kernel, words = kernel, kernel.layout.words
        self.arrays = ArrayOps(words, cache_dir)
        self.profiler = StateProfiler(kernel.system.variables, self.arrays)
        self.canonical = (
            Canonicalizer(kernel.system.variables, symmetric, cache_dir, for_disk=True) if symmetric else None
        )
        visited_set = compile_visited_set(words, cache_dir)
        self.filter_duplicates = visited_set.function("filter_duplicates", ctypes.c_int64, FILTER_ARGTYPES)

    def initial_level(self, states: Sequence[Sequence[int]]) -> StateArray:
        """Return the initial states as a sorted array, canonicalized if symmetry reduction is on."""
        array = np.array(states, np.uint64)
        if self.canonical is not None:
            self.canonical.canonicalize(array.ctypes.data, len(array))
        return self.arrays.sort_unique(array)

    def represented_count(self, states: StateArray) -> int:
        """Return the number of states that the representatives in `states` stand for: the sum of their orbit sizes."""
        if self.canonical is None:
            return len(states)
        sizes = np.empty(len(states), np.uint64)
        self.canonical.canonicalize(states.ctypes.data, len(states), sizes.ctypes.data)
        # Sum in Python, because the total may exceed 64 bits.
        return sum(sizes.tolist())


def code_digest() -> str:
    """Return a digest of the Quorate sources that must be identical on all workers of a search."""
    return quorate.host.cache.source_digest()


def write_model_file(folder: Path, system: ir.System) -> str:
    """Pickle the IR for the workers into a file that lasts as long as the search, and return its name."""
    handle, path = tempfile.mkstemp(dir=folder, prefix="model-")
    with os.fdopen(handle, "wb") as file:
        file.write(pickle_portably(system))
    return Path(path).name


@functools.lru_cache(maxsize=8)
def _load_engine(
    folder: Path, model_file: str, digest: str, symmetric: tuple[NodeType, ...], quick: bool, cache_dir: Path
) -> TaskEngine:
    if digest != code_digest():
        raise UsageError(
            "a worker runs a different version of Quorate", hint="install the same version on all machines"
        )
    system = pickle.loads((folder / model_file).read_bytes())
    return TaskEngine(build_kernel(system, cache_dir, quick=quick), symmetric, cache_dir)


def get_engine(config: TaskConfig) -> TaskEngine:
    """Return the cached engine for a task. Raises UsageError if the search uses a different version of Quorate."""
    cache_dir = config.cache_dir or quorate.host.cache.default_cache_dir()
    return _load_engine(config.folder, config.model_file, config.version, config.symmetric, config.quick, cache_dir)


class ArrayStateSource:
    """An adapter that presents a NumPy array of states as a `StateSource` for expansion."""

    def __init__(self, engine: TaskEngine) -> None:
        self.filter_duplicates, self.states = engine.filter_duplicates, engine.arrays.empty(0)

    @property
    def count(self) -> int:
        return len(self.states)

    @property
    def states_address(self) -> int:
        return self.states.ctypes.data

    def address(self, state_id: int) -> int:
        return self.states_address + int(self.states.strides[0]) * state_id


class ArrayExpander:
    """A single-threaded successor generator. It has no reference cycles, so its buffers are freed with its task."""

    def __init__(self, engine: TaskEngine, watched: Collection[int] = ()) -> None:
        """Only the invariants among the `watched` properties are checked in the successors that a constraint drops."""
        self.source = ArrayStateSource(engine)
        self.worker = ExpanderThread(engine.kernel, self.source, 1, engine.canonical)
        self.worker.ignore_in_dropped_states(set(range(len(engine.kernel.check))).difference(watched))

    def successor_batches(self, states: StateArray, *, reset_filter: bool = True) -> Batches:
        """Return the successors of `states` in batches. Recent duplicates may be omitted unless `reset_filter`."""
        self.source.states = states
        if reset_filter:
            self.worker.clear_duplicate_filters()
        self.worker.job[Job.STORE] = self.source.states_address
        return self.worker.expand(0, len(states))
