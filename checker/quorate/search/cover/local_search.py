"""The common driver of the engines that work on local states: it compiles the model's steps, and runs an engine."""

import ctypes
import functools
import math
import sys
import time
from abc import ABC, abstractmethod
from array import array
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Protocol

from quorate.codegen.coverage import plan_coverage
from quorate.codegen.llvm.jit import CompiledModule, compile_module
from quorate.codegen.native.primitives import Words
from quorate.codegen.native.program import WORD, NativeProgram
from quorate.codegen.packing.buffers import split_words
from quorate.codegen.units import SystemSource
from quorate.language.types import NodeType
from quorate.search.cover.engine.model_code import FUNCTION_NAMES, HAS_NEW, SEEN, ModelCode
from quorate.search.cover.engine.parts import StateParts
from quorate.search.cover.engine_setup import (
    TooManyMessagesError,
    zeros,
)
from quorate.search.cover.layout import CoverLayout
from quorate.search.cover.plan import CoverPlan
from quorate.search.cover.steps_codegen import emit_model_code
from quorate.search.pruned_sends import SendCoverage, decode_sends

if TYPE_CHECKING:
    from concurrent.futures import Executor, Future

WORK_BEFORE_OPTIMIZING = 500_000
"""The engine is optimized early, since the cache then has it for every model."""
CALLS_PER_SAVED_SECOND = 10_000_000
"""The approximate number of calls in which optimizing a model's code saves a second."""
WORK_PER_SLICE = 100_000
"""The work between two decisions on whether to continue."""
POLL_SECONDS = 0.01
MAX_WORK_PER_POLL = 1 << 13


class LocalEngine(Protocol):
    parts: StateParts
    passes: int
    stored: int

    def add_initial(self, state: Words, codes: Words, count: int, /) -> None: ...

    def run(self, max_stored: int, work: int) -> bool: ...


class LocalSearch[Engine: LocalEngine](ABC):
    """A search from packed `initial` states, of a model that is symmetric in the `nodes`.

    `poll` is called several times a second, and `on_growth` with each further piece of memory. Either may raise, after
    which the search cannot continue.
    """

    entry_points: Sequence[Callable[..., Any]]
    first_message_room = 16
    """The words in a bitset of messages at first. A search that meets more messages starts again with larger ones."""

    def __init__(
        self,
        plan: CoverPlan,
        initial: Sequence[Sequence[int]],
        nodes: Sequence[NodeType],
        cache_dir: Path | None,
        poll: Callable[[], None] = lambda: None,
        on_growth: Callable[[int], None] = lambda size: None,
    ) -> None:
        self.initial = initial
        self._cache_dir = cache_dir
        self.poll = poll
        self._on_growth = on_growth
        self._ahead: Future[bool] | None = None
        self._follow(plan, nodes)
        self._start(self.first_message_room)

    def _follow(self, plan: CoverPlan, nodes: Sequence[NodeType]) -> None:
        """Lay out the local states of a plan, and compile its steps."""
        self.nodes = nodes
        self.layout = self._new_layout(plan, nodes)
        source = SystemSource(emit_model_code, self.layout.system, self.layout.shapes)
        self._compile = functools.partial(compile_module, source, self._cache_dir, unroll=False)
        self._code = self._compile(quick=True)
        self._coverage_plans = plan_coverage(self.layout.system)[: len(plan.system.actions)]
        self._coverage_words = sum(action.words for action in self._coverage_plans)
        possible = 1 + sum(plan.cells[cell].cardinality for cell in plan.channels)
        self._max_room = -(-possible // 64)

    @abstractmethod
    def _new_layout(self, plan: CoverPlan, nodes: Sequence[NodeType]) -> CoverLayout: ...

    @abstractmethod
    def _new_engine(self, code: ModelCode, message_room: int) -> Engine:
        """Return an engine without states, in the heap of `program`."""

    @abstractmethod
    def covers(self, state: Sequence[int]) -> bool:
        """Return True if the stored states stand for a packed state of the model."""

    def _link(self, code: CompiledModule) -> None:  # noqa: B027 - only stubs share memory
        """Connect the model's code to the memory that it shares with Python."""

    def _coverage_section(self, section: int) -> list[int]:
        words = self._coverage_words
        return [self.engine.parts.code.coverage[section * words + word] for word in range(words)]

    def coverage_bounds(self) -> tuple[list[int], list[int]]:
        """Return the coverage words with the outcomes that runs of the model are known to have, and those with all that
        runs may have. The search must be complete. It has then run the code of every real step, and perhaps more."""
        return [0] * self._coverage_words, self._coverage_section(SEEN)

    def send_coverage(self) -> Iterator[SendCoverage]:
        return decode_sends(self.layout.system, self._coverage_plans, self._coverage_section(SEEN))

    @property
    def memory_bytes(self) -> int:
        return self.program.memory_bytes

    def _start(self, message_room: int) -> None:
        self._link(self._code)
        functions: list[Any] = [self._code.address(name) for name in FUNCTION_NAMES]
        coverage = self._coverage_words, zeros(HAS_NEW * self._coverage_words + 1)
        code = ModelCode(self.layout.local.words, len(self.layout.swaps), *coverage, _PollPacer(self.poll), *functions)
        self.program = NativeProgram(self.entry_points, self._cache_dir)
        self.engine = self._new_engine(code, min(message_room, self._max_room))
        self.program.on_growth = self._on_growth

    def run(self, max_stored: int, work: int = sys.maxsize) -> bool:
        """Continue until there is a new finding, `max_stored` states, or more `work`. Return True once complete."""
        while True:
            try:
                return self._run_engine(max_stored, work)
            except TooManyMessagesError:
                self._restart(2 * self.engine.parts.message_room)

    def _run_engine(self, max_stored: int, work: int) -> bool:
        if self._ahead is not None:
            ahead, self._ahead = self._ahead, None
            return ahead.result()
        for state in () if self.engine.passes else self.initial:
            self.poll()
            self.engine.add_initial(*self._arguments(state))
        return self.engine.run(max_stored, work)

    def run_ahead(self, pool: Executor, max_stored: int, work: int) -> None:
        """Start the next call of `run` on another thread. The engine must not be touched until that call.
        It must have begun a pass, since this adds no initial states."""
        self._ahead = pool.submit(self.engine.run, max_stored, work)

    @property
    def is_ahead(self) -> bool:
        return self._ahead is not None

    @property
    def work(self) -> int:
        return self.engine.parts.code.work

    def _restart(self, message_room: int) -> None:
        outgrown = self.program
        self._start(message_room)
        outgrown.close()

    def optimize_if_due(self, time_left: float | None) -> float:
        """Optimize the engine or the model's code, once that would have paid off. Return the seconds that this took.
        The search must be paused."""
        code = self.engine.parts.code
        start = time.perf_counter()
        limit = math.inf if time_left is None else time_left
        if (
            self.program.code.quick
            and code.work >= WORK_BEFORE_OPTIMIZING
            and self.program.code.optimize_seconds < limit
        ):
            self.program.optimize()
        if self._code.quick and self._code.optimize_seconds < min(code.calls / CALLS_PER_SAVED_SECOND, limit):
            self._code = self._compile(quick=False)
            self._link(self._code)
            for name in FUNCTION_NAMES:
                setattr(code, name, self._code.address(name))
        return time.perf_counter() - start

    def _arguments(self, state: Sequence[int]) -> tuple[Any, Any, int]:
        local, codes = self.layout.split(state)
        return pointer_to(split_words(local, self.layout.local.words)), pointer_to([*codes, 0]), len(codes)

    def close(self) -> None:
        if self._ahead is not None:
            # The thread still uses the heap.
            self._ahead.exception()
        self.program.close()


class _PollPacer:
    """A callback that polls, and returns the work until its next call. What a unit costs depends on the model."""

    def __init__(self, poll: Callable[[], None]) -> None:
        self.poll = poll
        self.work = 1
        self.last = time.perf_counter()

    def __call__(self) -> int:
        is_early = time.perf_counter() - self.last < POLL_SECONDS
        self.work = min(2 * self.work, MAX_WORK_PER_POLL) if is_early else 1 + self.work // 8
        self.poll()
        self.last = time.perf_counter()
        return self.work


def pointer_to(words: Sequence[int]) -> Any:
    return ctypes.pointer(WORD.from_buffer(array("Q", words)))


def generators(nodes: Sequence[NodeType], max_order: int) -> list[tuple[NodeType, int]]:
    """Return the swaps of adjacent nodes that generate the symmetry group, or a subgroup of at most `max_order`."""
    swaps = []
    order = 1
    for node in sorted(nodes, key=lambda node: -node.n):
        for first in range(node.n - 1):
            if order * (first + 2) > max_order:
                break
            order *= first + 2
            swaps.append((node, first))
    return swaps
