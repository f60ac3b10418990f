"""The results of a search in a folder, in the form of any other search."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from operator import add

import numpy as np

from quorate.analyses.disk_search.checkpoint import Checkpoint
from quorate.analyses.disk_search.search_directory import Folder
from quorate.analyses.disk_search.sorted_arrays import State, row
from quorate.analyses.disk_search.state_files import StatesFile
from quorate.analyses.disk_search.task_kernel import ArrayOfStates, Work, engine_of
from quorate.analyses.disk_search.task_runner import Crew
from quorate.analyses.disk_search.tasks import StatesPart, find_before
from quorate.codegen.kernel import Kernel
from quorate.data.results import Symmetry
from quorate.host.memory import peak_memory
from quorate.search.batches import Counters
from quorate.search.bfs import Search, Tally
from quorate.search.expander import Expander
from quorate.search.initial_states import Initial
from quorate.search.limits import Limits
from quorate.search.symmetry.canonical import CanonicalForm
from quorate.search.symmetry.reduction import SymmetryFinder, real_run

TASKS = 16
"""How many tasks a level is divided into, if they then have from `LEAST_BLOCKS` to `MOST_BLOCKS` each."""
LEAST_BLOCKS, MOST_BLOCKS = 4, 32
SAMPLED = 500
"""From how many blocks of a level a sample of its states is taken, at most."""


class FoundLevels:
    """The levels in a folder. Its members are those of `quorate.search.results.Explored`."""

    def __init__(
        self,
        kernel: Kernel,
        first: Initial,
        limits: Limits,
        folder: Folder,
        crew: Crew,
        work: Work,
        symmetry_finder: SymmetryFinder,
    ) -> None:
        self.kernel, self.first, self.initial, self.limits = kernel, first, first.states, limits
        self.folder, self.crew, self.work, self.symmetry_finder = folder, crew, work, symmetry_finder
        self.expander = Expander(kernel, ArrayOfStates(engine_of(work)), [], 1)
        self.known = folder.known() or self.nothing_known()
        if not self.known.has_symmetry:
            self.give_up_symmetry()
        # the way to a state that was asked for takes long to find
        self.shows_witnesses = True
        # the first levels once more, in memory, where they have been searched again
        self.nearby: Search | None = None

    def begins_the_same(self) -> bool:
        """True if the first level, if it is known, has the initial states."""
        if not self.known.levels or not self.first.states:
            return not self.known.levels and not (self.known.is_over and self.first.states)
        machine, stored = engine_of(self.work), []
        for part in self.known.levels[0]:
            with self._open(part) as file:
                stored.append(file.between(None, None))
        return np.array_equal(np.concatenate(stored), machine.first_states(self.first.states))

    def nothing_known(self) -> Checkpoint:
        """The results before the first level."""
        return Checkpoint(
            counters=[[0] * len(array) for array in Counters(self.kernel).arrays],
            coverage=[0] * sum(plan.words for plan in self.kernel.plans),
            variation=[0] * self.kernel.layout.words,
            watched=[number for number, check in enumerate(self.kernel.check) if check is not None],
        )

    def give_up_symmetry(self) -> None:
        """Keep every state from now on."""
        self.symmetry_finder.give_up()
        self.work = self.work.without_symmetry()

    @property
    def canonical(self) -> CanonicalForm | None:
        """Finds the state that is kept for others, if there is symmetry."""
        return engine_of(self.work).canonical

    @property
    def count(self) -> int:
        """The number of states in all complete levels."""
        return sum(self.levels)

    @property
    def levels(self) -> tuple[int, ...]:
        """The number of states found at each depth."""
        return tuple(sum(part.size for part in parts) for parts in self.known.levels)

    @property
    def generated(self) -> int:
        """Successors and initial states generated so far."""
        return self.tally.initial + sum(self.steps)

    @property
    def tally(self) -> Tally:
        """The counts of the levels that are complete. A state that was found has a number, as in `path`."""
        known, first = self.known, self.first
        counts, cuts, dropped, _ = known.counters
        return Tally(
            counts[::2],
            counts[1::2],
            cuts,
            list(map(add, dropped, first.dropped)),
            initial=len(first.states) + sum(first.dropped),
            depth=len(known.levels),
            expanded=known.expanded,
            terminal=known.terminal,
            violations=[seen.what.at(number) for number, (_, seen) in enumerate(known.violations)],
            witnesses={
                number: len(known.violations) + at for at, number in enumerate(known.witnesses) if self.shows_witnesses
            },
        )

    @property
    def steps(self) -> list[int]:
        """The number of steps that each action has taken so far."""
        return self.known.counters[0][1::2]

    @property
    def left_on_queue(self) -> int:
        """The number of states found and not expanded."""
        return self.count - self.known.expanded

    @property
    def finished(self) -> bool:
        """True if every state found has been expanded."""
        return self.known.expanded == self.count

    @property
    def full(self) -> bool:
        """True if it holds as many levels as it may."""
        return self.limits.max_depth is not None and len(self.known.levels) >= self.limits.max_depth

    @property
    def coverage(self) -> list[int]:
        """The words of `quorate.codegen.coverage`."""
        of_actions = self.known.counters[3]
        return [*of_actions, *self.known.coverage[len(of_actions) :]]

    @property
    def memory_bytes(self) -> int:
        """The most memory that this process had."""
        return peak_memory()

    @property
    def symmetry(self) -> Symmetry:
        """The symmetry that was used: one state kept for several."""
        kept = sum(part.count for parts in self.known.levels for part in parts)
        return Symmetry(tuple(node.describe() for node in self.work.symmetric), kept, self.symmetry_finder.why_not)

    def variation(self, _: int | None = None) -> tuple[int, ...]:
        """The words of a state with each bit set that is not the same in all states."""
        if self.canonical is None:
            return tuple(self.known.variation)
        return self.canonical.variation(self.known.variation, self.known.levels[0][0].first)

    def sample(self, level: int, most: int) -> list[State]:
        """At most so many states of a level, evenly chosen from blocks of its files."""
        blocks = [(part, number) for part in self.known.levels[level] for number in range(part.blocks)]
        chosen = blocks[:: max(1, -(-len(blocks) // SAMPLED))]
        step = max(1, -(-len(chosen) * self.work.block // most)) if len(chosen) > 1 else 1
        found = []
        for part, number in chosen:
            with self._open(part) as file:
                states = file.block(number, part.blocks)
            found += [row(states, position) for position in range(0, len(states), step)]
        return found[:: max(1, -(-len(found) // most))]

    def has(self, state: State) -> bool:
        """True if the state was found."""
        if self.canonical is not None:
            state = self.canonical.of(state)
        for parts in self.known.old:
            for part in parts:
                if part.first <= state <= part.last:
                    with self._open(part) as file:
                        if file.has(state):
                            return True
        return False

    def arrays(self) -> Iterator[tuple[int, int]]:
        """All packed states: where arrays of them lie, each until the next is asked for, and how many are in each."""
        for parts in self.known.levels:
            for part in parts:
                with self._open(part) as file:
                    for states in (file.block(number, part.blocks) for number in range(part.blocks)):
                        yield states.ctypes.data, len(states)

    def _open(self, part: StatesPart) -> StatesFile:
        return StatesFile(self.folder.path / part.name, engine_of(self.work).arrays)

    def path(self, state: int) -> list[State]:
        """The packed states of a shortest run to the state with this number of the tally, or to a renaming of it.

        It is kept for when the search is resumed.
        """
        violations, witnesses = self.known.violations, self.known.witnesses
        if state < len(violations):
            level, seen = violations[state]
            return self._kept(f"violation {state}", lambda: self._back(level, seen.state))
        number = list(witnesses)[state - len(violations)]
        return self._kept(f"witness {number}", lambda: self._witness(number))

    def _kept(self, name: str, find: Callable[[], list[State]]) -> list[State]:
        if name not in self.known.paths:
            self.known.paths[name] = find()
            self.folder.keep(self.known)
        return self.known.paths[name]

    def _witness(self, number: int) -> list[State]:
        """A run to a state that a property asks for: the one that a search in memory shows, if there is one."""
        if self.nearby is not None and number in self.nearby.tally.witnesses:
            return self.nearby.path(self.nearby.tally.witnesses[number])
        return self._back(*self.known.witnesses[number])

    def _back(self, level: int, last: State) -> list[State]:
        """A run to a state of a level. No parents are stored: each level before is expanded again until it comes."""
        path = [last]
        for parts in reversed(self.known.levels[:level]):
            before = self.crew.first([(find_before, self.work, *each, path[-1]) for each in divided(parts)])
            assert before is not None, "a state of a level has no state before it"
            path.append(before)
        path.reverse()
        return path if self.canonical is None else real_run(path, self.initial, self.canonical, self.expander.steps)


def grain(count: int, most: int) -> int:
    """Into how large parts to divide something for the processors."""
    return min(most, max(LEAST_BLOCKS, -(-count // TASKS)))


def divided(parts: list[StatesPart]) -> list[tuple[StatesPart, int, int]]:
    """A level in parts for tasks: each a file, the first block, and the one after the last."""
    step = grain(sum(part.blocks for part in parts), MOST_BLOCKS)
    return [(part, at, min(part.blocks, at + step)) for part in parts for at in range(0, part.blocks, step)]
