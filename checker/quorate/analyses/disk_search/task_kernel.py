"""The engine of a task: the machine code of the model whose search is in a folder."""

from __future__ import annotations

import ctypes
import functools
import os
import pickle
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import numpy as np

import quorate.host.cache
from quorate.analyses.disk_search.disjointness_filter import CensusTaker
from quorate.analyses.disk_search.kernel_serialization import to_bytes
from quorate.analyses.disk_search.sorted_arrays import Arrays, States
from quorate.codegen.kernel import EMITTERS, Kernel, build_kernel
from quorate.codegen.kernel_abi import Job
from quorate.compiler import ir
from quorate.data.errors import UsageError
from quorate.language.types import NodeType
from quorate.search.batches import Batches, ExpanderThread
from quorate.search.symmetry.canonical import CanonicalForm
from quorate.search.visited_set import SIFT_ARGUMENTS, build_search


@dataclass(frozen=True)
class Work:
    """The part of a task that all have in common: the folder, the file there that has the compiled `model`, the version
    of Quorate that wrote it, how many states a task may have in memory (`room`), and how many it reads at once (a
    `block`).

    With `deadlock` it looks for states without a step. Nodes of the types `symmetric` are interchangeable: one state is
    kept for all that differ only in which of them is which. `quick` code is not optimised. `cache_dir` is where machine
    code is kept, by default the user's cache.
    """

    folder: Path
    model: str
    version: str
    room: int
    block: int
    deadlock: bool
    symmetric: tuple[NodeType, ...]
    quick: bool
    cache_dir: Path | None

    def without_symmetry(self) -> Work:
        """The same with every state kept."""
        return replace(self, symmetric=())


class TaskEngine:
    """The machine code of a model, and what works on arrays of its states. Any thread may use it."""

    def __init__(self, kernel: Kernel, symmetric: tuple[NodeType, ...], cache_dir: Path) -> None:
        self.kernel, words = kernel, kernel.layout.words
        self.arrays = Arrays(words, cache_dir)
        self.census = CensusTaker(kernel.system.variables, self.arrays)
        self.canonical = CanonicalForm(kernel.system.variables, symmetric, cache_dir) if symmetric else None
        self.sift = build_search(words, cache_dir).function("sift", ctypes.c_int64, SIFT_ARGUMENTS)

    def first_states(self, states: Sequence[Sequence[int]]) -> States:
        """The initial states as a sorted array."""
        found = np.array(states, np.uint64)
        if self.canonical is not None:
            self.canonical.canonicalise(found.ctypes.data, len(found))
        return self.arrays.sorted(found)

    def size(self, states: States) -> int:
        """The number of states that those of an array stand for."""
        if self.canonical is None:
            return len(states)
        sizes = np.empty(len(states), np.uint64)
        self.canonical.canonicalise(states.ctypes.data, len(states), sizes.ctypes.data)
        # their sum may need more than 64 bits
        return sum(sizes.tolist())


def version() -> str:
    """The version of Quorate, as far as it matters to those that work on one search together."""
    return quorate.host.cache.source_digest(*EMITTERS, "search", "analyses/disk_search")


def write_model(folder: Path, system: ir.System) -> str:
    """Write a compiled model for the workers, and return the name of the file. It lasts as long as the search."""
    handle, path = tempfile.mkstemp(dir=folder, prefix="model-")
    with os.fdopen(handle, "wb") as file:
        file.write(to_bytes(system))
    return Path(path).name


@functools.lru_cache(maxsize=8)
def _engine(
    folder: Path, model: str, made_by: str, symmetric: tuple[NodeType, ...], quick: bool, cache_dir: Path
) -> TaskEngine:
    if made_by != version():
        raise UsageError("a worker has another version of Quorate", hint="install the same one on all machines")
    system = pickle.loads((folder / model).read_bytes())
    return TaskEngine(build_kernel(system, cache_dir, quick=quick), symmetric, cache_dir)


def engine_of(work: Work) -> TaskEngine:
    """The engine that a task needs; it is kept for the next one. Raises UsageError for a search of another version."""
    cache_dir = work.cache_dir or quorate.host.cache.default_cache_dir()
    return _engine(work.folder, work.model, work.version, work.symmetric, work.quick, cache_dir)


class ArrayOfStates:
    """An array of states, as a source of states to expand."""

    def __init__(self, engine: TaskEngine) -> None:
        self.sift, self.states = engine.sift, engine.arrays.empty(0)

    @property
    def count(self) -> int:
        """The number of states."""
        return len(self.states)

    @property
    def states_address(self) -> int:
        """The address of the first state."""
        return self.states.ctypes.data

    def address(self, number: int) -> int:
        """The address of a state."""
        return self.states_address + self.states.strides[0] * number


class Front:
    """Expands arrays of states, on one thread. Nothing in it leads back to it, so its buffers are free as soon as its
    task ends."""

    def __init__(self, engine: TaskEngine) -> None:
        self.source = ArrayOfStates(engine)
        self.worker = ExpanderThread(engine.kernel, self.source, 1, engine.canonical)

    def batches(self, states: States, *, again: bool = True) -> Batches:
        """The successors of the states. Those that came lately from other states may be left out, unless they are
        wanted `again`."""
        self.source.states = states
        if again:
            self.worker.forget()
        self.worker.job[Job.STORE] = self.source.states_address
        return self.worker.expanded(0, len(states))
