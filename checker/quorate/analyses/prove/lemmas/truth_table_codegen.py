"""LLVM code generation for truth tables: evaluate an atom in many states under every variable assignment."""

import ctypes
from collections.abc import Callable
from pathlib import Path

from quorate.codegen.coverage import CoveragePlan
from quorate.codegen.kernel_abi import Job
from quorate.codegen.llvm.jit import ModuleSource, compile_module
from quorate.codegen.llvm.lookup_tables import emit_module_init
from quorate.codegen.llvm.module import I8, I64, POINTER, Module, Value, i64
from quorate.codegen.loops import nested_loops
from quorate.codegen.packing.layout import StateLayout, state_layout
from quorate.codegen.state_scans import StateScanEmitter
from quorate.compiler import ir

EVALUATION_FAILED = 2
"""The byte stored instead of 0 or 1 when evaluating an atom raises a runtime error."""


class TruthTableEmitter(StateScanEmitter):
    """The emitter of `truths_K(job)`, which writes one byte per loop iteration of a property `any(atom for ...)`. The
    bytes for state `i` start at `BUFFER + i * ROOM`."""

    def __init__(self, module: Module, system: ir.System, layout: StateLayout, number: int) -> None:
        super().__init__(module, system, layout, number, CoveragePlan(0, ()), "truths")

    def visit_state(self) -> None:
        b, fold = self.b, self.property.condition
        assert isinstance(fold, ir.Fold)
        buffer = b.load_at(self.job, int(Job.BUFFER), POINTER)
        offset = b.variable(I64, b.mul(self.current.get(), self.load_job(Job.CAPACITY)))
        self.next_iteration = self.done
        with nested_loops(self.ctx, fold.loops):
            target = b.gep(buffer, offset.get(), I8)
            offset.add(i64(1))
            b.store(Value(I8, str(EVALUATION_FAILED)), target)
            with b.region("turn") as self.next_iteration:
                b.store(b.zext(self.ctx.emit(fold.element), I8), target)

    def emit_fault(self, site: int) -> None:
        self.b.branch(self.next_iteration)


def compile_truth_functions(system: ir.System, cache_dir: Path | None) -> list[Callable[[int], int]]:
    """JIT-compile one truth table function for each property of `system`."""
    code = compile_module(ModuleSource(_emit_module, system), cache_dir, quick=True)
    return [code.function(f"truths_{n}", ctypes.c_int64, [ctypes.c_void_p]) for n in range(len(system.properties))]


def _emit_module(system: ir.System) -> Module:
    layout = state_layout(system.variables)
    module = Module()
    for index in range(len(system.properties)):
        TruthTableEmitter(module, system, layout, index).emit_function()
    emit_module_init(module)
    return module
