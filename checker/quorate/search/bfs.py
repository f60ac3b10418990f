"""Breadth-first search over the packed states of a model.

Levels are contiguous slices of the store. A level is expanded block by block into batches, and
each batch is absorbed into the store; with several threads the others expand meanwhile. The order of the
states, and with it the counterexample and the counts, depends on nothing but the model.
"""

from __future__ import annotations

import ctypes
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from itertools import pairwise, zip_longest
from typing import TYPE_CHECKING

from quorate.codegen.kernel import Kernel
from quorate.codegen.kernel_abi import Finding, Job, TooManyOrders
from quorate.data.reasons.inconclusive import LimitReached
from quorate.data.results import Progress, Symmetry
from quorate.host.deadline import Patience
from quorate.search.batches import Batch
from quorate.search.expander import Expander
from quorate.search.limits import Limits, StopAtLimit
from quorate.search.symmetry import reduction
from quorate.search.symmetry.reduction import SymmetryFinder, real_run
from quorate.search.visited_set import VisitedStates, build_search

if TYPE_CHECKING:
    from quorate.search.symmetry.canonical import CanonicalForm

ROOT = 0xFFFF_FFFF
PROGRESS_SECONDS = 0.25
LONG_SECONDS = 0.3
"""Processor time after which a search is long: then optimised code is worth its compilation."""


@dataclass(frozen=True)
class Violation:
    """A failure that the search found: its state, and the property (None: a fault, or a deadlock).

    `kind` is "invariant", "step_invariant", "fault" or "deadlock"; `action` is the number of the action of a step,
    `successor` the packed new state of a violating step, `site` where a fault happened.
    """

    kind: str
    state: int
    property: int | None = None
    action: int | None = None
    successor: tuple[int, ...] | None = None
    site: int | None = None

    def at(self, state: int) -> Violation:
        """The same in another state."""
        return replace(self, state=state)


class _Anew(Exception):  # noqa: N818 - an outcome, not an error
    """The search is to begin anew, with one state for all that the renamings lead to."""

    def __init__(self, canonical: CanonicalForm) -> None:
        super().__init__()
        self.canonical = canonical


@dataclass
class Tally:
    """Counts of a search; the lists, by action, by site, by constraint, are filled in when it ends."""

    enabled: list[int]
    generated: list[int]
    cuts: list[int]
    dropped: list[int]
    initial: int = 0
    depth: int = 0
    expanded: int = 0
    terminal: int = 0
    violations: list[Violation] = field(default_factory=list)
    witnesses: dict[int, int] = field(default_factory=dict)


class Search:
    """A search of one model. `run` may be called once; the store stays until `close`."""

    def __init__(
        self,
        kernel: Kernel,
        initial: list[tuple[int, ...]],
        dropped: list[int],
        limits: Limits,
        *,
        deadlock: bool = False,
        keep_going: bool = False,
        threads: int = 1,
        symmetry_finder: SymmetryFinder | None = None,
    ) -> None:
        """`initial` are the packed initial states, `dropped` how many more each constraint rejected. `threads`
        expand the states of large levels. `on_long` is called once in a long search, before a level, when no other
        thread is at work. Seconds spent `compiling` meanwhile do not count as time of the search. With a
        `symmetry_finder` a large search may keep one state for all that differ only in which node is which
        (`canonical`); what is counted is the same."""
        self.kernel, self.limits, self.initial, self.dropped = kernel, limits, initial, dropped
        self.deadlock, self.keep_going, self.threads = deadlock, keep_going, threads
        self.symmetry_finder = symmetry_finder
        self.on_progress: Callable[[Progress], None] | None = None
        self.interrupted: Callable[[], bool] = lambda: False
        self.on_long: Callable[[], None] | None = None
        self.job = (ctypes.c_uint64 * Job.CELLS)()
        self.job_address = ctypes.addressof(self.job)
        self.began = time.perf_counter()
        self.reported = self.began
        self.began_computing = time.process_time()
        self.compiling = 0.0
        self._begin(None)

    def _begin(self, canonical: CanonicalForm | None) -> None:
        """Begin with an empty store. With `canonical`, it has one state for all that a renaming leads to."""
        self.canonical = canonical
        kernel, words, actions = self.kernel, self.kernel.layout.words, len(self.kernel.system.actions)
        self.store = VisitedStates(build_search(words, kernel.cache_dir), words)
        if self.limits.max_states is not None:
            self.store.capacity = min(self.store.capacity, self.limits.max_states)
        initial = len(self.initial) + sum(self.dropped)
        self.tally = Tally([0] * actions, [0] * actions, [], self.dropped, initial=initial)
        self.level_ends: list[int] = []
        self.level_sizes: list[int] = []
        self.asks_for_deadlock = self.deadlock
        self.watched = [k for k, check in enumerate(kernel.check) if check is not None]
        self.expander = Expander(kernel, self.store, self.dropped, self.threads, canonical, self.limits.max_memory)
        # the words of the actions stand first, and are those of the expander
        self.observed = (ctypes.c_uint64 * sum(plan.words for plan in kernel.plans))()

    def run(self) -> None:
        """Search until the space is exhausted or something is found.

        Raises StopAtLimit when a limit is reached, KeyboardInterrupt when the user stops it, MemoryError; the tally
        and the store then hold what was found so far.
        """
        while True:
            self.job[Job.STORE], self.job[Job.COVERAGE] = self.store.states_address, ctypes.addressof(self.observed)
            canonical = None
            try:
                self._search()
            except _Anew as anew:
                canonical = anew.canonical
            except TooManyOrders:
                assert self.symmetry_finder is not None
                self.symmetry_finder.give_up()
            else:
                return
            finally:
                self.expander.rest()
                counts, self.tally.cuts, self.tally.dropped, _ = self.expander.counted()
                self.tally.enabled, self.tally.generated = counts[::2], counts[1::2]
            self.store.close()
            self._begin(canonical)

    @property
    def finished(self) -> bool:
        """True if every state found has been expanded."""
        return self.tally.expanded == self.store.count

    @property
    def levels(self) -> tuple[int, ...]:
        """The number of states found at each depth; of the deepest perhaps not all."""
        ends = self._bounds
        left = [self.size(min(max(begin, self.tally.expanded), end), end) for begin, end in pairwise(ends)]
        return tuple(size + more for size, more in zip_longest(self.level_sizes, left, fillvalue=0))

    @property
    def _bounds(self) -> list[int]:
        """The first state of each level in the store, and the end of the last one."""
        return list(dict.fromkeys((0, *self.level_ends, self.store.count)))

    @property
    def left_on_queue(self) -> int:
        """The number of states found and not expanded."""
        return self.size(self.tally.expanded, self.store.count)

    def size(self, first: int, end: int) -> int:
        """The number of states that those in the store from `first` up to `end` stand for."""
        if self.canonical is None:
            return end - first
        return sum(self.canonical.weights(self.store.address(first), end - first))

    def arrays(self) -> Iterator[tuple[int, int]]:
        """All packed states: where arrays of them lie, and how many are in each."""
        yield self.store.states_address, self.store.count

    def sample(self, level: int, most: int) -> list[tuple[int, ...]]:
        """At most so many states of a level, evenly chosen; -1 is the last level."""
        begin, end = list(pairwise(self._bounds))[level]
        return [self.store.state(number) for number in range(begin, end, max(1, -(-(end - begin) // most)))]

    def path(self, state: int) -> list[tuple[int, ...]]:
        """The packed states of a shortest run from an initial state to the one with this id, or to a renaming of it."""
        ids = [state]
        while (parent := self.store.parent(ids[-1])) != ROOT:
            ids.append(parent)
        found = [self.store.state(number) for number in reversed(ids)]
        return found if self.canonical is None else real_run(found, self.initial, self.canonical, self.expander.steps)

    def variation(self, most: int | None = None) -> tuple[int, ...]:
        """The words of a state with each bit set that is not the same in all states, or in the first `most`."""
        bits = self.store.variation(most)
        return bits if self.canonical is None else self.canonical.variation(bits, self.store.state(0))

    @property
    def symmetry(self) -> Symmetry | None:
        """The symmetry that was used, or the reason why none was; None if nobody asked for it."""
        if self.symmetry_finder is None:
            return None
        nodes = () if self.canonical is None else tuple(node.describe() for node in self.canonical.nodes)
        return Symmetry(nodes, self.store.count, self.symmetry_finder.why_not)

    def has(self, state: tuple[int, ...]) -> bool:
        """True if the search found a state, given as its words."""
        return self.store.find(state if self.canonical is None else self.canonical.of(state)) >= 0

    @property
    def full(self) -> bool:
        """True if it holds as many states, or levels, as it may."""
        count, depth = self.limits.max_states, self.limits.max_depth
        return (count is not None and self.store.count >= count) or (depth is not None and self.tally.depth >= depth)

    def _search(self) -> None:
        tally, store = self.tally, self.store
        self.keep_initial()
        if self._look_at(0):
            return
        while tally.expanded < store.count:
            if self.limits.max_depth is not None and tally.depth >= self.limits.max_depth:
                raise StopAtLimit(LimitReached("depth", self.limits.max_depth))
            level, level_end = tally.depth, store.count
            self.level_ends.append(level_end)
            self.level_sizes.append(0)
            if self.on_long is not None and self._is_long():
                self.expander.rest()
                on_long, self.on_long = self.on_long, None
                on_long()
            self._check_limits()
            if self._take(self.expander.batches(tally.expanded, level_end), level, level_end):
                return

    def _take(self, batches: Iterator[Batch], level: int, level_end: int) -> bool:
        """Take in the successors of a level. Whether the search ends here."""
        tally, store = self.tally, self.store
        found = store.count
        for batch in batches:
            if batch.finding != Finding.NONE:
                self._step_found(batch)
            self._absorb(batch)
            if not batch.ends_block:
                continue
            if store.count > level_end:
                tally.depth = level + 1
            if batch.finding != Finding.NONE:
                return True
            tally.expanded = batch.end
            self.level_sizes[-1] += batch.size
            if self._count_terminal(batch) or self._look_at(found):
                return True
            found = store.count
            if batch.end < level_end:
                self._check_limits()
        return False

    def keep_initial(self) -> None:
        """Put the initial states into the store; `run` begins with it."""
        batch = self.expander.batch
        # an initial state has no parent, and no action found it: one more than there are is its own
        origin = ROOT | len(self.kernel.expand) << 32
        for begin in range(0, len(self.initial), batch.room):
            some = self.initial[begin : begin + batch.room]
            batch.buffer[: batch.words * len(some)] = [word for state in some for word in state]
            batch.origins[: len(some)] = [origin] * len(some)
            batch.sift(self.store, len(some), self.canonical)
            self._absorb(batch)
        self.tally.depth = 1 if self.initial else 0

    # -- one batch

    def _step_found(self, batch: Batch) -> None:
        """Note what an expansion stopped at; the search ends there."""
        if batch.finding == Finding.FAULT:
            violation = Violation("fault", batch.state, action=batch.action, site=batch.detail)
        else:
            violation = Violation("step_invariant", batch.state, batch.detail, batch.action, batch.successor)
        self.tally.violations.append(violation)

    def _count_terminal(self, batch: Batch) -> bool:
        terminal = 0 in batch.live
        if terminal:
            self.tally.terminal += batch.terminal
        if not terminal or not self.asks_for_deadlock:
            return False
        stuck = self.kernel.codec.stuck(batch.live, lambda number: self.store.state(batch.first + number))
        if stuck is None:
            return False
        self.tally.violations.append(Violation("deadlock", batch.first + stuck))
        self.asks_for_deadlock = False
        return not self.keep_going

    def _absorb(self, batch: Batch) -> None:
        """Put the successors in a batch into the store, growing its index as needed."""
        done = 0
        buffer, origins, tags = batch.addresses
        while True:
            left = batch.pending - done
            done += self.store.absorb(buffer + 8 * batch.words * done, origins + 8 * done, tags + 4 * done, left)
            if done == batch.pending:
                return
            if self.limits.max_states is not None and self.store.count >= self.limits.max_states:
                raise StopAtLimit(LimitReached("states", self.limits.max_states))
            limit = self.limits.max_memory
            if limit is not None and self.store.bytes_if_index_grows() > limit:
                raise StopAtLimit(LimitReached("memory", limit))
            self.store.grow(self.threads)

    # -- properties of states

    def _look_at(self, first: int) -> bool:
        """Evaluate the properties on the states from `first` on. Whether the search ends."""
        end, found = self.store.count, []
        for number in list(self.watched):
            at, fault = self._first(number, first, end)
            if at == end:
                continue
            if fault is not None:
                found.append(Violation("fault", at, number, site=fault))
            elif self.kernel.system.properties[number].kind == "reachable":
                self.tally.witnesses[number] = at
                self.watched.remove(number)
            else:
                found.append(Violation("invariant", at, number))
        if not found:
            return False
        found.sort(key=lambda violation: violation.state)
        if not self.keep_going:
            del found[1:]
        for violation in found:
            self.tally.violations.append(violation)
            self.watched.remove(violation.property)  # type: ignore[arg-type]
        return not self.keep_going

    def _first(self, number: int, first: int, end: int) -> tuple[int, int | None]:
        """The first state at which a property has something to say, and the site if its evaluation fails there."""
        check = self.kernel.check[number]
        assert check is not None
        self.job[Job.FIRST], self.job[Job.END], self.job[Job.FINDING] = first, end, Finding.NONE
        at = check(self.job_address)
        return at, int(self.job[Job.DETAIL]) if self.job[Job.FINDING] == Finding.FAULT else None

    # -- limits and progress

    def _check_limits(self) -> None:
        now = time.perf_counter()
        if self.interrupted():
            raise KeyboardInterrupt
        if self.symmetry_finder is not None and self.symmetry_finder.is_due(self.store.count):
            self._look_for_symmetry(self.symmetry_finder, now - self.began)
        counted = 0 if self.canonical is None else sum(self.level_sizes)
        self.limits.check(self.store.count, counted, now - self.began, self.memory_bytes)
        if self.on_progress is not None and now - self.reported >= PROGRESS_SECONDS:
            self.reported = now
            self.on_progress(self.progress(now - self.began))
        if self.kernel.code.quick and self._is_long():
            self._optimise()

    def _look_for_symmetry(self, finder: SymmetryFinder, seconds: float) -> None:
        """Begin anew if one state can stand for several. The search has taken so many `seconds` so far."""
        seconds = max(reduction.ASKING_LEAST, seconds * reduction.ASKING_SHARE)
        patience = Patience(seconds, self.interrupted, time.process_time)
        canonical = finder.canonical_form(self.initial, self.store.count, patience)
        if canonical is not None:
            raise _Anew(canonical)

    def _is_long(self) -> bool:
        return time.process_time() - self.began_computing >= LONG_SECONDS

    def _optimise(self) -> None:
        """Go on with optimised code."""
        began = time.perf_counter()
        self.kernel.optimise()
        self._compiled_since(began)

    def _compiled_since(self, began: float) -> None:
        taken = time.perf_counter() - began
        self.compiling += taken
        self.began += taken

    @property
    def steps(self) -> list[int]:
        """The number of steps that each action has taken so far."""
        return self.expander.counted()[0][1::2]

    @property
    def generated(self) -> int:
        """Successors and initial states generated so far."""
        return self.tally.initial + sum(self.steps)

    @property
    def coverage(self) -> list[int]:
        """The words of `quorate.codegen.coverage`."""
        of_actions = self.expander.counted()[3]
        return [*of_actions, *self.observed[len(of_actions) :]]

    @property
    def memory_bytes(self) -> int:
        """Memory of the states, the index and the buffers."""
        return self.store.memory_bytes + self.expander.memory_bytes

    def progress(self, seconds: float) -> Progress:
        """The progress of the search, with its figures so far."""
        left = self.store.count - self.tally.expanded
        count = sum(self.level_sizes) + left
        return Progress(
            depth=self.tally.depth,
            generated=self.generated,
            distinct=count,
            left_on_queue=left,
            seconds=seconds,
            rate=count / seconds if seconds else 0.0,
            memory_bytes=self.memory_bytes,
        )

    def close(self) -> None:
        """Give the memory back."""
        self.store.close()
