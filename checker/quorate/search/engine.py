"""The interface of all searches, with their common options, limits, clock and findings."""

import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Sequence, Set
from functools import cached_property
from typing import TYPE_CHECKING, ClassVar

from quorate.codegen.kernel import Kernel
from quorate.data.covering import Covering
from quorate.data.errors import Span
from quorate.data.results import Counted, PropertyResult
from quorate.data.search_statistics import Covered, Progress, Symmetry
from quorate.host.deadline import Deadline
from quorate.search.expander import Expander
from quorate.search.options import SearchOptions
from quorate.search.pruned_sends import SendCoverage, decode_sends
from quorate.search.results import SearchStats

if TYPE_CHECKING:
    from quorate.search.symmetry.canonical import Canonicalizer

PROGRESS_SECONDS = 0.25
LONG_SEARCH_SECONDS = 0.3
"""The CPU time after which a search counts as long, and compiling an optimized kernel pays off."""


class SearchEngine(ABC):
    """A search from packed `initial` states. Call `run` once, and then `close`.

    `dropped` counts the initial states that each constraint rejected. `on_long_search` is called once in a long search,
    while no other thread runs. `compile_seconds` is excluded from the search time.
    """

    counted: ClassVar[Counted]
    stats: SearchStats
    expander: Expander

    def __init__(
        self, kernel: Kernel, initial: list[tuple[int, ...]], dropped: list[int], options: SearchOptions
    ) -> None:
        self.kernel = kernel
        self.initial = initial
        self.dropped = dropped
        self.limits = options.limits
        self.keep_going = options.keep_going
        self.threads = options.thread_count
        self.interrupted = options.interrupted
        self.on_progress: Callable[[Progress], None] | None = None
        self.on_long_search: Callable[[], None] | None = None
        self.start_time = time.perf_counter()
        self.last_report = self.start_time
        self.start_cpu_time = time.process_time()
        self.compile_seconds = 0.0
        self.reserved_bytes = 0
        """The memory that another search holds, which counts toward the limit."""
        self.initial_cuts: dict[Span, int] = {}
        self.decided: dict[str, PropertyResult] = {}
        """The results of temporal properties that are known without the graph of the stored states."""

    @abstractmethod
    def run(self) -> None:
        """Search until the state space is exhausted or a violation ends the search.

        Raises StopAtLimit at a limit, KeyboardInterrupt if the user interrupts, and MemoryError. The partial results
        remain available.
        """

    @property
    @abstractmethod
    def state_count(self) -> int:
        """The number of states discovered so far, of the kind that `counted` names."""

    @property
    @abstractmethod
    def is_fully_expanded(self) -> bool:
        """True if every discovered state has been expanded."""

    @property
    @abstractmethod
    def generated(self) -> int:
        """The number of initial states and successors generated so far, including duplicates."""

    @property
    @abstractmethod
    def frontier_size(self) -> int:
        """The number of states discovered but not yet expanded."""

    @property
    @abstractmethod
    def memory_bytes(self) -> int:
        """The memory in use, including `reserved_bytes`."""

    @property
    @abstractmethod
    def symmetry(self) -> Symmetry | None:
        """A report of the symmetry used, or of why none was. None if symmetry reduction was not requested."""

    @abstractmethod
    def path_to(self, state_id: int) -> list[tuple[int, ...]]:
        """Return the packed states of a run to the state of a violation or a witness, or to a symmetric one."""

    @abstractmethod
    def has_state(self, state: tuple[int, ...]) -> bool | None:
        """Return whether the search has reached a state, or None if it cannot tell."""

    @abstractmethod
    def has_only_one_state(self) -> bool:
        """Return True if a complete search has shown that no step leaves the only initial state."""

    @abstractmethod
    def progress(self, seconds: float) -> Progress: ...

    @abstractmethod
    def close(self) -> None: ...

    def has_witnesses(self, goals: Set[int]) -> bool:
        """Return True if a running search has reached all of some goals. `stats` then has their witnesses."""
        return self.stats.witnesses.keys() >= goals

    # -- findings that only some searches have

    @property
    def exact(self) -> ExactSearch | None:
        """This search, if it lists its states."""
        return None

    @property
    def covering(self) -> Covering | None:
        return None

    @property
    def levels(self) -> tuple[int, ...]:
        """The number of states at each depth. The deepest level may be incomplete."""
        return ()

    @property
    def coverage(self) -> list[int] | None:
        """The condition coverage bits, in the word layout of `quorate.codegen.coverage`."""
        return None

    def note_coverage(self, words: Sequence[int]) -> None:  # noqa: B027 - only a search that omits steps needs them
        """Add the outcomes of some real runs, given in the coverage words of the kernel."""

    def bounded_coverage(self) -> tuple[tuple[Covered, ...], tuple[Covered, ...]]:
        """Return the decided and the undecided conditions of a search that omits steps, and so has no `coverage`."""
        return (), ()

    def send_coverage(self) -> Iterable[SendCoverage]:
        """Return the sends that the steps have reached, if a capacity prunes. A search cannot pass without them."""
        words = self.coverage
        assert words is not None
        return decode_sends(self.kernel.system, self.kernel.coverage_plans, words)

    def digest(self) -> str | None:
        """Return a hash of what the search has reached, in 16 hexadecimal digits."""
        return None

    # -- support for the subclasses

    def _new_stats(self) -> SearchStats:
        actions = len(self.kernel.system.actions)
        initial_count = len(self.initial) + sum(self.dropped)
        return SearchStats([0] * actions, [0] * actions, [], self.dropped, initial=initial_count)

    @property
    def deadline(self) -> Deadline:
        return Deadline(self.limits.time_left(time.perf_counter() - self.start_time), self.interrupted)

    def is_over(self) -> bool:
        """Return True after the time limit or Ctrl-C."""
        return self.deadline.is_over()

    def check_time_and_memory(self) -> None:
        """Enforce the limits that one block of wide states could exceed many times over."""
        if self.interrupted():
            raise KeyboardInterrupt
        self.limits.enforce(0, 0, time.perf_counter() - self.start_time, self.memory_bytes)

    def _report_progress(self) -> None:
        now = time.perf_counter()
        if self.on_progress is not None and now - self.last_report >= PROGRESS_SECONDS:
            self.last_report = now
            self.on_progress(self.progress(now - self.start_time))

    def _is_long_running(self) -> bool:
        return time.process_time() - self.start_cpu_time >= LONG_SEARCH_SECONDS

    def _should_optimize(self) -> bool:
        """Return True once unoptimized code has run for as long as optimizing it would take, in this search and in
        earlier ones. They have then cost at most about twice as much as with the better choice."""
        seconds = time.process_time() - self.start_cpu_time
        if not self.kernel.code.quick or seconds < LONG_SEARCH_SECONDS:
            return False
        return self._earlier_seconds + seconds >= self.kernel.optimize_seconds

    @cached_property
    def _earlier_seconds(self) -> float:
        return float(self.kernel.code.usage.read_json() or 0)

    def _record_usage(self) -> None:
        """Let a repetition of this finished search count its time toward optimization."""
        seconds = time.process_time() - self.start_cpu_time
        if seconds >= LONG_SEARCH_SECONDS:
            self.kernel.code.usage.write_json(self._earlier_seconds + seconds)

    def _optimize_kernel(self) -> None:
        start = time.perf_counter()
        self.kernel.optimize()
        self._exclude_compilation(time.perf_counter() - start)

    def _exclude_compilation(self, seconds: float) -> None:
        self.compile_seconds += seconds
        self.start_time += seconds
        self.last_report += seconds


class ExactSearch(SearchEngine):
    """A search that lists its states level by level, in memory or on disk.

    With a `canonicalizer`, it stores one representative of each orbit, but still counts all members.
    """

    counted: ClassVar[Counted] = "all states"
    canonicalizer: Canonicalizer | None

    @property
    @abstractmethod
    def step_counts(self) -> list[int]:
        """The number of steps that each action has taken so far."""

    @abstractmethod
    def state_arrays(self) -> Iterator[tuple[int, int]]:
        """Yield the address and length of each array of packed states. One is valid until the next is requested."""

    @abstractmethod
    def varying_bits(self, limit: int | None = None) -> tuple[int, ...]:
        """Return a mask, as state words, of the bits that vary across all states. With a `limit`, the mask may cover
        only that many states."""

    @abstractmethod
    def sample_level(self, level: int, limit: int) -> list[tuple[int, ...]]:
        """Return at most `limit` evenly spaced states of a level; -1 is the last level."""

    @property
    def exact(self) -> ExactSearch:
        return self

    @property
    def state_count(self) -> int:
        return sum(self.levels)

    @property
    def generated(self) -> int:
        return self.stats.initial + sum(self.step_counts)

    def has_only_one_state(self) -> bool:
        return self.state_count == 1

    def digest(self) -> str:
        """Hash all discovered states, weighting each representative by the size of its orbit."""
        # Imported lazily because it loads the code generator.
        from quorate.search.state_digest import StateHasher

        stored = self.state_count if self.symmetry is None else self.symmetry.kept
        hasher = StateHasher(self.kernel.system.variables, self.kernel.cache_dir, stored)
        total = 0
        for address, count in self.state_arrays():
            sizes = None if self.canonicalizer is None else self.canonicalizer.orbit_sizes_at(address, count)
            total += hasher.sum_hashes(address, count, sizes)
        return f"{total % 2**64:016x}"
