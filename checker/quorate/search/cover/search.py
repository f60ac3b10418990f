"""The driver of a covering search: it compiles the model, runs the engine, and translates states for it."""

from __future__ import annotations

import ctypes
import functools
import math
import sys
import time
from array import array
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.codegen.coverage import plan_coverage
from quorate.codegen.llvm.jit import CompiledModule, compile_module
from quorate.codegen.native.primitives import Words
from quorate.codegen.native.program import WORD, NativeProgram
from quorate.codegen.packing.buffers import join_words, split_words
from quorate.codegen.units import SystemSource
from quorate.data.covering import RoundObstacle
from quorate.language.types import NodeType
from quorate.search.cover.engine.findings import CoverFinding
from quorate.search.cover.engine.main_loop import CoverEngine
from quorate.search.cover.engine.model_code import FUNCTION_NAMES, ModelCode
from quorate.search.cover.engine.paths import path_to_finding
from quorate.search.cover.engine.rounds import ACTS_IN_OLD_ROUND, LOWERS_RANK, MAY_STOP_UNSEEN, UNDECIDED_STEP_INVARIANT
from quorate.search.cover.engine_setup import (
    CannotSortError,
    CellsMatterError,
    EngineBuilder,
    TooManyMessagesError,
    TooManyValuesError,
)
from quorate.search.cover.layout import CoverLayout
from quorate.search.cover.plan import CoverPlan
from quorate.search.cover.round_plan import RoundPlan, plan_rounds
from quorate.search.cover.steps_codegen import COVERAGE_LINK, emit_model_code
from quorate.search.pruned_sends import SendCoverage, decode_sends

if TYPE_CHECKING:
    from concurrent.futures import Executor, Future

FIRST_MESSAGE_ROOM = 16
"""The words in a bitset of messages at first. A search that meets more messages starts again with larger ones."""
MAX_GROUP_ORDER = 10_080
"""The engine lists the permutations, so it uses only a subgroup of a larger symmetry group."""
WORK_BEFORE_OPTIMIZING = 500_000
"""The engine is optimized early, since the cache then has it for every model."""
CALLS_PER_SAVED_SECOND = 10_000_000
"""The approximate number of calls in which optimizing a model's code saves a second."""
WORK_PER_SLICE = 100_000
"""The work between two decisions on whether to continue."""
POLL_SECONDS = 0.01
MAX_WORK_PER_POLL = 1 << 13
ROUND_CAUSES: dict[int, Any] = {
    LOWERS_RANK: "lowers",
    ACTS_IN_OLD_ROUND: "old round",
    MAY_STOP_UNSEEN: "unseen",
    UNDECIDED_STEP_INVARIANT: "step invariant",
}


class CoveringSearch:
    """A covering search from packed `initial` states, of a model that is symmetric in the `nodes`.

    `poll` is called several times a second, and `on_growth` with each further piece of memory. Either may raise, after
    which the search cannot continue, but keeps its counts and findings.
    """

    entry_points: Sequence[Callable[..., Any]] = (
        CoverEngine.add_initial,
        CoverEngine.run,
        CoverEngine.load,
        CoverEngine.covers,
        path_to_finding,
    )
    may_use_rounds = True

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
        self._start(FIRST_MESSAGE_ROOM)

    def _follow(self, plan: CoverPlan, nodes: Sequence[NodeType]) -> None:
        """Lay out the local states of a plan, and compile its steps."""
        self.nodes = nodes
        rounds = plan_rounds(plan) if self.may_use_rounds else None
        self.round_obstacle = rounds if isinstance(rounds, RoundObstacle) else None
        self.layout = CoverLayout(plan, _generators(nodes), rounds if isinstance(rounds, RoundPlan) else None)
        source = SystemSource(emit_model_code, self.layout.system, self.layout.shapes)
        self._compile = functools.partial(compile_module, source, self._cache_dir, unroll=False)
        self._code = self._compile(quick=True)
        self._send_plans = plan_coverage(self.layout.system, only_sends=True)
        self._send_words = (ctypes.c_uint64 * sum(sends.words for sends in self._send_plans))()
        possible = 1 + sum(plan.cells[cell].cardinality for cell in plan.channels)
        self._max_room = -(-possible // 64)

    def _link(self, code: CompiledModule) -> None:
        """Connect the model's code to the memory that it shares with Python."""
        code.function(COVERAGE_LINK, None, [ctypes.c_uint64])(ctypes.addressof(self._send_words))

    def send_coverage(self) -> Iterator[SendCoverage]:
        return decode_sends(self.layout.system, self._send_plans, list(self._send_words))

    @property
    def memory_bytes(self) -> int:
        return self.program.memory_bytes

    def _start(self, message_room: int) -> None:
        self._link(self._code)
        functions: list[Any] = [self._code.address(name) for name in FUNCTION_NAMES]
        code = ModelCode(self.layout.local.words, len(self.layout.swaps), _PollPacer(self.poll), *functions)
        self.program = NativeProgram(self.entry_points, self._cache_dir)
        room = min(message_room, self._max_room)
        self.engine = self.program.copy(EngineBuilder(self.layout, room).build(code, self.initial))
        self.program.on_growth = self._on_growth

    def run(self, max_stored: int, work: int = sys.maxsize) -> bool:
        """Continue until there is a new finding, `max_stored` states, or more `work`. Return True once complete."""
        while True:
            try:
                is_complete = self._run_engine(max_stored, work)
                if is_complete:
                    self._confirm_budgets()
                return is_complete
            except TooManyMessagesError:
                self._restart(2 * self.engine.parts.message_room)
                continue
            except TooManyValuesError:
                self.layout.plan.tallies.clear()
            except CellsMatterError as error:
                self._keep_cells(*error.args)
            except CannotSortError as error:
                self._give_up_rounds(*error.args)
            self._restart(self.engine.parts.message_room)

    def _run_engine(self, max_stored: int, work: int) -> bool:
        if self._ahead is not None:
            ahead, self._ahead = self._ahead, None
            return ahead.result()
        for state in () if self.engine.passes else self.initial:
            self.poll()
            self.engine.add_initial(*self._arguments(state))
        return self.engine.run(max_stored, work)

    def _confirm_budgets(self) -> None:
        """Raise CannotSortError if a budget's guard has never pruned. It may do so only for a frozen actor."""
        moves = self.engine.moves
        for budget in self.layout.rounds.budgets if self.layout.rounds else ():
            spenders = [action for action in sorted(budget.actions) if moves.fired[action]]
            if spenders and not all(moves.pruned[site] for site in budget.pruning_sites):
                raise CannotSortError(MAY_STOP_UNSEEN, spenders[0])

    def _keep_cells(self, cells: int) -> None:
        rounds = self.layout.rounds
        assert rounds is not None
        reset = tuple(cell for number, cell in enumerate(rounds.reset) if not cells >> number & 1)
        self.layout.rounds = replace(rounds, reset=reset)

    def _give_up_rounds(self, obstacle: int, number: int) -> None:
        plan = self.layout.plan
        name = (plan.system.properties if obstacle == UNDECIDED_STEP_INVARIANT else plan.system.actions)[number].name
        variables = " or ".join(self.round_variables)
        self.round_obstacle = RoundObstacle(ROUND_CAUSES[obstacle], name, plan.span_of(name), variables)
        self.layout.rounds = None

    @property
    def findings(self) -> list[CoverFinding]:
        """The real findings. With rounds, a limit can end the search before it has confirmed the latest ones."""
        log = self.engine.log
        return log.findings[: log.confirmed] if self.engine.moves.rounds.ranks else log.findings[:]

    @property
    def round_variables(self) -> tuple[str, ...]:
        rounds = self.layout.rounds
        return () if rounds is None else tuple(sorted(map(self.layout.plan.name, rounds.variables.values())))

    def run_ahead(self, pool: Executor, max_stored: int, work: int) -> None:
        """Start the next call of `run` on another thread. The engine must not be touched until that call."""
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

    def local_states(self) -> Iterator[Words]:
        """Yield the key of each local state that the search has found."""
        return (antichain.key for antichain in self.engine.store.antichains[:] if antichain.states)

    def covers(self, state: Sequence[int]) -> bool:
        """Return True if a stored state covers a packed state of the model."""
        try:
            return self.engine.covers(*self._arguments(state))
        except TooManyMessagesError:
            return False

    def abstract(self, state: Sequence[int]) -> tuple[int, set[int]]:
        """Return the local state of a packed state as the engine stores it, and the codes of its messages."""
        local, codes = self.layout.split(state)
        return self.normalize(local), set(codes)

    def normalize(self, local: int) -> int:
        """Return a local state with its round, and with its dead fields and those of frozen actors reset."""
        words = _pointer_to(split_words(local, self.layout.local.words))
        self.engine.load(words, words, 0)
        return join_words(words[: self.layout.local.words])

    def _arguments(self, state: Sequence[int]) -> tuple[Any, Any, int]:
        local, codes = self.layout.split(state)
        return _pointer_to(split_words(local, self.layout.local.words)), _pointer_to([*codes, 0]), len(codes)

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


def _pointer_to(words: Sequence[int]) -> Any:
    return ctypes.pointer(WORD.from_buffer(array("Q", words)))


def _generators(nodes: Sequence[NodeType]) -> list[tuple[NodeType, int]]:
    """Return the swaps of adjacent nodes that generate the symmetry group, or a subgroup within the limit."""
    swaps = []
    order = 1
    for node in sorted(nodes, key=lambda node: -node.n):
        for first in range(node.n - 1):
            if order * (first + 2) > MAX_GROUP_ORDER:
                break
            order *= first + 2
            swaps.append((node, first))
    return swaps
