"""Conditions evaluated on many states at once: a byte for each condition and state."""

from __future__ import annotations

import ctypes
from collections.abc import Callable
from pathlib import Path

from quorate.codegen.coverage import Plan, plans
from quorate.codegen.entry_points import StateBody
from quorate.codegen.kernel import emitter_digest
from quorate.codegen.kernel_abi import Job
from quorate.codegen.llvm.jit import Compiled, compile_module
from quorate.codegen.llvm.lookup_tables import emit_prepare
from quorate.codegen.llvm.module import I8, POINTER, Module
from quorate.codegen.packing.layout import StateLayout, state_layout
from quorate.compiler import ir
from quorate.host.digest import digest


class ValuesBody(StateBody):
    """Emits `values_K(job)`: for each state, whether property K holds, as a byte of BUFFER."""

    def __init__(self, module: Module, system: ir.System, layout: StateLayout, number: int, plan: Plan) -> None:
        super().__init__(module, system, layout, number, plan, "values")

    def look(self) -> None:
        b, holds = self.b, self.emit(self.property.condition)
        target = b.load_at(self.job, int(Job.BUFFER), POINTER)
        b.store(b.zext(holds, I8), b.at(target, b.sub(self.current.get(), self.get(Job.FIRST)), I8))


class Bulk:
    """The properties of a system, to be evaluated on many states; `quick` as in `compile_module`."""

    def __init__(self, system: ir.System, cache_dir: Path | None, *, quick: bool = False) -> None:
        planned = plans(system)

        def emit() -> Module:
            layout = state_layout(system.variables)
            module = Module()
            for number in range(len(system.properties)):
                ValuesBody(module, system, layout, number, planned[len(system.actions) + number]).emit_function()
            emit_prepare(module)
            return module

        key = digest(f"values\n{emitter_digest()}\n{system!r}")
        self._code: Compiled = compile_module(emit, key, cache_dir, quick=quick)
        self._coverage = (ctypes.c_uint64 * max(1, sum(plan.words for plan in planned)))()

    def values(self, number: int, states: int, count: int) -> bytes:
        """Whether a property holds, 1 or 0, for each of `count` packed states at the address `states`; for those before
        the first in which its evaluation fails, if it does."""
        result = (ctypes.c_uint8 * max(1, count))()
        job = (ctypes.c_uint64 * Job.CELLS)()
        job[Job.STORE], job[Job.END] = states, count
        job[Job.BUFFER], job[Job.COVERAGE] = ctypes.addressof(result), ctypes.addressof(self._coverage)
        entry: Callable[[int], int] = self._code.function(f"values_{number}", ctypes.c_int64, [ctypes.c_void_p])
        return ctypes.string_at(result, entry(ctypes.addressof(job)))
