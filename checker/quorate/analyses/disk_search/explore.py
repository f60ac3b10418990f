"""A model explored with its levels in a folder, as far as a disk reaches."""

from __future__ import annotations

import errno
import time
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Self

from quorate.analyses.disk_search.checkpoint import CountedPlaces
from quorate.analyses.disk_search.external_bfs import LevelSearch
from quorate.analyses.disk_search.resume_key import identity
from quorate.analyses.disk_search.search_directory import Folder
from quorate.analyses.disk_search.task_kernel import Work, version, write_model
from quorate.analyses.disk_search.task_runner import WorkersLost
from quorate.compiler.fingerprint import spelled
from quorate.data.errors import UsageError
from quorate.data.reasons.inconclusive import DiskFails, Interrupted, NoWorkersLeft
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive
from quorate.host.deadline import Patience
from quorate.host.processes import default_workers
from quorate.language.types import NodeType
from quorate.search.batches import ROOM
from quorate.search.bfs import Search
from quorate.search.exploration import Exploration, why_stopped
from quorate.search.limits import Limits
from quorate.search.symmetry.permutations import nodes_in
from quorate.search.symmetry.reduction import ASKING_SHARE, HUGE, SymmetryFinder
from quorate.search.visited_set import memory_for

PROGRAM_BYTES = 200_000_000
"""What Python, the compiler and a small model take."""
DEFAULT_BYTES = 2_000_000_000
"""The most memory that a search in a folder takes, if nothing else is said."""
BLOCK = 1 << 15
"""States that a task reads at once."""
ASKING_SECONDS = 20.0
"""How long z3 may be asked whether nodes are interchangeable, before the search begins."""
MOST_ROOM = 1 << 23
"""More states at once make the work of a task no faster."""


class StoredExploration:
    """One search in a folder; `search` is what its result comes from. Use it as a context manager.

    Its tasks run on `threads` of this process, or on an `executor` whose workers reach the same folder. As many tasks
    as there are threads together keep to the memory limit of the exploration.
    """

    def __init__(
        self,
        run: Exploration,
        path: Path,
        *,
        resume: bool,
        executor: Executor | None,
        threads: int | None,
        max_memory: int | None,
    ) -> None:
        """`run` is the same exploration in memory, which has not begun.

        Raises UsageError for what cannot be searched in a folder, or not in this one.
        """
        self.run, self.path = run, path
        threads = default_workers() if threads is None else threads
        self.max_memory = max_memory or DEFAULT_BYTES
        room = _room(run, threads, self.max_memory)
        with ExitStack() as closing:
            self.folder = closing.enter_context(self._folder(resume))
            nodes = self._symmetric()
            model = write_model(self.folder.path, run.kernel.system)
            self.folder.in_use.add(model)
            closing.callback(self.folder.remove, [model])
            if executor is None:
                executor = closing.enter_context(ThreadPoolExecutor(threads, "quorate-level"))
            work = Work(self.folder.path, model, version(), room, BLOCK, run.deadlock, nodes, True, run.cache_dir)
            self.levels = self._levels(work, executor)
            self.closing = closing.pop_all()
        self.search: LevelSearch | Search = self.levels

    def _folder(self, resume: bool) -> Folder:
        """The folder, opened for this search."""
        run, search, system = self.run, self.run.search, self.run.kernel.system
        # the search in memory has its own, and may come to use them later
        other = search.symmetry_finder
        why_not = None if other is None or other.is_open else other.why_not
        self.finder = SymmetryFinder(system, run.cache_dir, why_not, None if other is None else other.look)
        options = {"deadlock": run.deadlock, "keep_going": search.keep_going, "symmetry": self.finder.is_open}
        identify = partial(identity, run.model, system, run.chosen, options)
        return Folder(self.path, identify, CountedPlaces(system, run.kernel.plans), resume=resume)

    def _levels(self, work: Work, executor: Executor) -> LevelSearch:
        """The search, from where it ended. Raises UsageError if it began with other states."""
        run, search = self.run, self.run.search
        levels = LevelSearch(
            run.kernel, run.first, search.limits, self.folder, executor, work, self.finder, keep_going=search.keep_going
        )
        if run.first.stopped is None and not levels.begins_the_same():
            name = type(run.model).__name__
            raise UsageError(
                f"--store {self.path}: {name} has other initial states than when this search began",
                hint="name a new folder",
            )
        levels.interrupted = search.interrupted
        return levels

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.closing.close()

    def _symmetric(self) -> tuple[NodeType, ...]:
        """The types of interchangeable nodes. A search goes on with those that it began with: whether z3 finds out in
        time that nodes are alike may change from day to day."""
        finder, initial, about = self.finder, self.run.first.states, self.folder.about
        limit = self.run.search.limits.max_time
        seconds = ASKING_SECONDS if limit is None else min(ASKING_SECONDS, limit * ASKING_SHARE)
        patience = Patience(seconds, self.run.search.interrupted, time.process_time)
        if about is None:
            try:
                canonical = finder.canonical_form(initial, HUGE, patience) if finder.is_open and initial else None
            except KeyboardInterrupt:
                # nothing has begun yet
                self.run.first.stopped = Inconclusive(Interrupted(at_start=True))
                return ()
            nodes = () if canonical is None else canonical.nodes
            self.folder.begin(symmetric=[spelled(node) for node in nodes])
            return nodes
        known = {spelled(node): node for _, kind in self.run.kernel.system.variables for node in nodes_in(kind)}
        if about["symmetric"]:
            finder.why_not = None
        elif finder.is_open and initial:
            # only for the reason
            finder.canonical_form(initial, 0, patience)
        return tuple(known[name] for name in about["symmetric"])

    def result(self) -> CheckResult:
        """Search, and say what was found. Raises InternalError when native Python disagrees."""
        levels, limits = self.levels, self.levels.limits
        stopped = self.run.first.stopped or self._searched()
        is_cut_short = stopped is not None and stopped.cause not in ("depth", "states")
        asked_for = [level for level, _ in levels.known.witnesses.values()]
        levels.shows_witnesses = not is_cut_short
        if levels.known.violations and not is_cut_short and self._fits(len(levels.levels)):
            # there it is the order in which states are found that decides which trace is shown
            levels.nearby = self._in_memory(limits.max_depth)
            stopped_there = self.run.run()
            # it begins with every state, and may come to its limit before symmetry helps
            if levels.nearby.tally.violations:
                self.search = levels.nearby
                return self.run.found(stopped_there)
        elif asked_for and levels.shows_witnesses and not levels.known.paths and self._fits(max(asked_for) + 1):
            levels.nearby = self._in_memory(max(asked_for) + 1)
            why_stopped(levels.nearby.run)
        return self.run.summary(levels, stopped, self.run.compiled - self.run.began)

    def _searched(self) -> Inconclusive | None:
        """Search; why that stopped before its end, or None."""
        try:
            return why_stopped(self.levels.run)
        except WorkersLost:
            return Inconclusive(NoWorkersLeft())
        except OSError as error:
            full = error.errno in (errno.ENOSPC, errno.EDQUOT, errno.EFBIG)
            return Inconclusive(DiskFails(str(self.path), None if full else str(error.strerror)))

    def _fits(self, levels: int) -> bool:
        """True if so many levels fit into memory, where a search begins with every state."""
        count = sum(part.count for parts in self.levels.known.levels[:levels] for part in parts)
        count = max(count, min(HUGE, sum(self.levels.levels[:levels])))
        return memory_for(self.run.kernel.layout.words, count) + PROGRAM_BYTES < self.max_memory

    def _in_memory(self, depth: int | None) -> Search:
        """The same search in memory, down to a depth, which has not begun."""
        search = self.run.search
        search.limits = Limits(search.limits.max_states, depth, None, self.max_memory)
        search.on_progress = self.levels.on_progress
        return search


def _room(run: Exploration, threads: int, most: int) -> int:
    """The number of states that a task may have in memory, if all together take so many bytes at most."""
    # a task has its states twice while it sorts or merges them
    each = threads * 2 * 8 * run.kernel.layout.words
    least = 4 * (ROOM + run.kernel.fan_out) + 4 * BLOCK
    room = (most - PROGRAM_BYTES) // each
    if room < least:
        needed = -(-(PROGRAM_BYTES + least * each) // 10**6)
        raise UsageError(
            f"{most // 10**6} MB of memory are too few for a search in a folder with {threads} threads",
            hint=f"--max-memory {needed}MB",
        )
    return min(room, MOST_ROOM)
