"""A kernel that has CPython run some actions and properties, behind the entry points of a compiled one."""

from __future__ import annotations

import functools
from typing import Any

from quorate.codegen.kernel import Kernel, build_kernel
from quorate.codegen.llvm.jit import CompiledModule
from quorate.compiler.build import ModelBuild
from quorate.compiler.fallback import Fallback
from quorate.execution.pick_orders import can_be_deadlock
from quorate.search.python_parts.runs import Runs
from quorate.search.python_parts.tables import Tables


def build_mixed_kernel(build: ModelBuild, fallback: Fallback, *, with_deliveries: bool) -> Kernel:
    runs = Runs(build.model, fallback)
    kernel_type = functools.partial(MixedKernel, Tables(fallback.system, runs, runs.run, build.cache_dir))
    return build_kernel(fallback.system, build.cache_dir, with_deliveries=with_deliveries, kernel_type=kernel_type)


class MixedKernel(Kernel):
    """A kernel whose system has stubs."""

    fallback: Fallback

    def __init__(self, tables: Tables, *arguments: Any) -> None:
        self.tables = tables
        self.runs = tables.runs
        self.fallback = tables.runs.fallback
        super().__init__(*arguments)

    @property
    def optimize_seconds(self) -> float:
        """The time spent in CPython does not count toward the time after which optimizing pays off."""
        return super().optimize_seconds + self.tables.python_seconds if self.code.quick else 0.0

    @property
    def table_bytes(self) -> int:
        return self.tables.memory_bytes + self.runs.memory_bytes

    def link(self, code: CompiledModule) -> None:
        self.tables.link(code)
        if not code.quick:
            self.tables.optimize()

    def can_be_deadlock(self, state: tuple[int, ...]) -> bool:
        return can_be_deadlock(self.runs.model, self.codec.decode(state, self.runs.model._meta.variables))
