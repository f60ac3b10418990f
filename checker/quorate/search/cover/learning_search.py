"""The search of a system with stubs, by covering or by joins. It starts again whenever a run contradicts its plan."""

import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from quorate.codegen.llvm.jit import CompiledModule
from quorate.compiler import ir
from quorate.compiler.stubs import InterpretedAction
from quorate.language.types import NodeType
from quorate.search.cover.accesses import CellAccess
from quorate.search.cover.engine.main_loop import CoverEngine
from quorate.search.cover.footprints import Footprints
from quorate.search.cover.local_search import LocalEngine, LocalSearch
from quorate.search.cover.plan import CoverPlan
from quorate.search.cover.search import CoveringSearch
from quorate.search.python_parts.orbits import OrbitChecker
from quorate.search.python_parts.runs import Runs, StubRun
from quorate.search.python_parts.tables import Tables
from quorate.search.symmetry.reduction import NotSymmetric

WORK_PER_RUN = 600
"""The time of a run in CPython, in the engine's units of work."""
WORK_PER_PLAN = 100_000


class FootprintGrewError(Exception):
    """A run has accessed a cell in a way that the plan does not expect."""


class LearningSearch[Engine: LocalEngine](LocalSearch[Engine]):
    """`make_plan` may refuse. `find_nodes` returns the symmetric node types, given any newly found asymmetry."""

    def __init__(
        self,
        runs: Runs,
        make_plan: Callable[[ir.System, dict[int, list[CellAccess]]], CoverPlan],
        initial: Sequence[Sequence[int]],
        find_nodes: Callable[[NotSymmetric | None], Sequence[NodeType]],
        cache_dir: Path | None,
        *callbacks: Any,
    ) -> None:
        self.runs = runs
        self.footprints = Footprints(runs)
        self.make_plan = make_plan
        self.find_nodes = find_nodes
        self._earlier_work = 0
        super().__init__(self._new_plan(), initial, find_nodes(None), cache_dir, *callbacks)

    def _new_plan(self) -> CoverPlan:
        return self.make_plan(*self.footprints.for_next_plan())

    def _follow(self, plan: CoverPlan, nodes: Sequence[NodeType]) -> None:
        super()._follow(plan, nodes)
        swaps = self.layout.swaps
        self._run = OrbitChecker(self.runs, swaps, self._cache_dir).run if swaps else self.runs.run
        self.tables = Tables(self.layout.system, self.runs, self._local_run, self._cache_dir)
        # The engine must not take the result of a failed miss for a runtime error of the model.
        self.tables.on_error = lambda error: self.program.abort(error)

    def _link(self, code: CompiledModule) -> None:
        self.tables.link(code)
        self.tables.optimize()

    @property
    def work(self) -> int:
        return self._earlier_work + super().work

    @property
    def memory_bytes(self) -> int:
        return super().memory_bytes + self.tables.memory_bytes + self.runs.memory_bytes

    def run(self, max_stored: int, work: int = sys.maxsize) -> bool:
        try:
            is_complete = super().run(max_stored, work)
        except (FootprintGrewError, NotSymmetric) as error:
            nodes = self.find_nodes(error) if isinstance(error, NotSymmetric) else self.nodes
            self._earlier_work = self.work + WORK_PER_PLAN
            self._follow(self._new_plan(), nodes)
            self._restart(self.engine.parts.message_room)
            return False
        self.tables.after_call()
        return is_complete

    def _local_run(self, table: int, local_key: int) -> StubRun:
        """Return the run for a key of local states, in terms of these."""
        layout = self.layout
        local_bits = 64 * layout.local.words
        is_action = isinstance(self.runs.parts[table], InterpretedAction)

        def convert(bits: int, length: int, new_length: int, of_state: Callable[[int], int]) -> int:
            inputs = bits >> length
            return of_state(bits) | (inputs if is_action else of_state(inputs)) << new_length

        key = convert(local_key, local_bits, self.runs.state_bits, layout.to_full)
        earlier_runs = self.runs.count
        run = self._run(table, key)
        # The engine then ends its slice in time, so that other searches get their turns.
        self.engine.parts.code.work += WORK_PER_RUN * (self.runs.count - earlier_runs)
        if self.footprints.note(table, key, run):
            raise FootprintGrewError
        reads = tuple(convert(mask, self.runs.state_bits, local_bits, layout.to_local) for mask in run.reads)
        if not isinstance(run.result, tuple):
            return run._replace(reads=reads)
        outcomes = (
            outcome._replace(written=layout.to_local(outcome.written), bits=layout.to_local(outcome.bits))
            for outcome in run.result
        )
        return run._replace(reads=reads, result=tuple(outcomes))


class LearningCoverSearch(LearningSearch[CoverEngine], CoveringSearch):
    """A covering search of a system with stubs."""
