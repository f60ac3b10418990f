"""Machine code that evaluates a condition in many states, at all values of its bound variables."""

from __future__ import annotations

import ctypes
import hashlib
from collections.abc import Callable
from pathlib import Path

from quorate.codegen.coverage import Plan
from quorate.codegen.entry_points import StateBody
from quorate.codegen.kernel import emitter_digest
from quorate.codegen.kernel_abi import Job
from quorate.codegen.llvm.jit import compile_module
from quorate.codegen.llvm.lookup_tables import emit_prepare
from quorate.codegen.llvm.module import I8, I64, POINTER, Module, Value, i64
from quorate.codegen.packing.layout import StateLayout, state_layout
from quorate.compiler import ir

FAILS = 2
"""Stands for a truth value where the evaluation fails."""


class TruthsBody(StateBody):
    """Emits `truths_K(job)` for a property `any(condition for ...)`: a byte for each turn of its loops. Those of the
    first state lie at BUFFER, those of the next one ROOM bytes further."""

    def __init__(self, module: Module, system: ir.System, layout: StateLayout, number: int) -> None:
        super().__init__(module, system, layout, number, Plan(0, ()), "truths")

    def look(self) -> None:
        b, fold = self.b, self.property.condition
        assert isinstance(fold, ir.Fold)
        buffer = b.load_at(self.job, int(Job.BUFFER), POINTER)
        place = b.variable(I64, b.mul(self.current.get(), self.get(Job.ROOM)))
        self.next_turn = self.done
        with self.nested(fold.loops):
            target = b.at(buffer, place.get(), I8)
            place.add(i64(1))
            b.store(Value(I8, str(FAILS)), target)
            with b.region("turn") as self.next_turn:
                b.store(b.zext(self.emit(fold.element), I8), target)

    def fault(self, site: int) -> None:
        self.b.branch(self.next_turn)


def truths_functions(system: ir.System, cache_dir: Path | None) -> list[Callable[[int], int]]:
    """The function of each property of a system."""

    def emit() -> Module:
        layout, module = state_layout(system.variables), Module()
        for number in range(len(system.properties)):
            TruthsBody(module, system, layout, number).emit_function()
        emit_prepare(module)
        return module

    key = hashlib.sha256(f"truths\n{emitter_digest('analyses/prove/lemmas')}\n{system!r}".encode()).hexdigest()
    code = compile_module(emit, key, cache_dir, quick=True)
    return [code.function(f"truths_{n}", ctypes.c_int64, [ctypes.c_void_p]) for n in range(len(system.properties))]
