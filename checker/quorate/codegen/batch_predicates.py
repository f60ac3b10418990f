"""Batch evaluation of state predicates over arrays of packed states, with one result byte per state."""

import ctypes
from collections.abc import Callable
from pathlib import Path

from quorate.codegen.coverage import CoveragePlan, plan_coverage
from quorate.codegen.kernel_abi import Job
from quorate.codegen.llvm.jit import CompiledModule, compile_module
from quorate.codegen.llvm.module import I1, I8, I64, POINTER, Module
from quorate.codegen.packing.layout import StateLayout, state_layout
from quorate.codegen.property_memo import MEMO_INDEX_BITS, PropertyMemo
from quorate.codegen.state_scans import StateScanEmitter
from quorate.codegen.units import SystemSource
from quorate.compiler import ir


class BatchPredicateEmitter(StateScanEmitter):
    """Emitter of `values_K(job)`, which writes the truth value of property K in each state to `Job.BUFFER`."""

    def __init__(self, module: Module, system: ir.System, layout: StateLayout, number: int, plan: CoveragePlan) -> None:
        super().__init__(module, system, layout, number, plan, "values")
        self.memo = PropertyMemo.for_property(self.b, system, layout, self.property)
        self.memoized_values = self.b.stack_array(I64, 1 << MEMO_INDEX_BITS)

    def visit_state(self) -> None:
        b = self.b
        if self.memo is None:
            holds = self.ctx.emit(self.property.condition)
        else:
            with self.memo.if_unseen(self.state) as slot:
                b.store_at(self.memoized_values, slot, b.zext(self.ctx.emit(self.property.condition), I64))
            holds = b.trunc(b.load_at(self.memoized_values, slot), I1)
        target = b.load_at(self.job, int(Job.BUFFER), POINTER)
        b.store(b.zext(holds, I8), b.gep(target, b.sub(self.current.get(), self.load_job(Job.FIRST)), I8))


def _emit_predicates(module: Module, system: ir.System) -> None:
    layout = state_layout(system.variables)
    plans = plan_coverage(system)
    for index in range(len(system.properties)):
        BatchPredicateEmitter(module, system, layout, index, plans[len(system.actions) + index]).emit_function()


class BatchPredicates:
    """The properties of a system, compiled for batch evaluation. `quick` skips LLVM's optimizer."""

    def __init__(self, system: ir.System, cache_dir: Path | None, *, quick: bool = False) -> None:
        plans = plan_coverage(system)
        self.code: CompiledModule = compile_module(SystemSource(_emit_predicates, system), cache_dir, quick=quick)
        self._coverage = (ctypes.c_uint64 * max(1, sum(plan.words for plan in plans)))()

    def evaluate(self, index: int, states: int, count: int) -> bytes:
        """Evaluate property `index` in the `count` packed states at address `states`; return a 0 or 1 byte for each.
        After a runtime error, the result covers only the preceding states."""
        result = (ctypes.c_uint8 * max(1, count))()
        job = (ctypes.c_uint64 * Job.CELLS)()
        job[Job.STORE] = states
        job[Job.END] = count
        job[Job.BUFFER] = ctypes.addressof(result)
        job[Job.COVERAGE] = ctypes.addressof(self._coverage)
        entry: Callable[[int], int] = self.code.function(f"values_{index}", ctypes.c_int64, [ctypes.c_void_p])
        return ctypes.string_at(result, entry(ctypes.addressof(job)))
