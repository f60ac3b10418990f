"""A kernel that has CPython run some actions and properties, behind the entry points of a compiled one."""

import functools
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from quorate.codegen.kernel import Kernel, PythonCost, build_kernel
from quorate.codegen.llvm.jit import CompiledModule
from quorate.compiler.build import ModelBuild
from quorate.compiler.fallback import Fallback
from quorate.language.types import NodeType
from quorate.search.python_parts.runs import Runs
from quorate.search.python_parts.tables import Tables


def build_mixed_kernel(
    build: ModelBuild, fallback: Fallback, beside: Kernel | None, *, with_deliveries: bool
) -> Kernel:
    runs = (
        beside.runs if isinstance(beside, MixedKernel) and beside.fallback is fallback else Runs(build.model, fallback)
    )
    kernel_type = functools.partial(MixedKernel, Tables(fallback.system, runs, runs.run, build.cache_dir))
    return build_kernel(fallback.system, build.cache_dir, with_deliveries=with_deliveries, kernel_type=kernel_type)


class MixedKernel(Kernel):
    """A kernel whose system has stubs."""

    fallback: Fallback

    def __init__(self, tables: Tables, *arguments: Any) -> None:
        self.tables = tables
        self.runs = tables.runs
        self.fallback = tables.runs.fallback
        self._checked: tuple[tuple[NodeType, ...], int] = ((), 0)
        """The nodes for which all entries of the tables were checked, while these had made this many misses."""
        super().__init__(*arguments)

    @property
    def optimize_seconds(self) -> float:
        """The time spent in CPython does not count toward the time after which optimizing pays off."""
        return super().optimize_seconds + self.runs.seconds if self.code.quick else 0.0

    @property
    def python_cost(self) -> PythonCost:
        tables = self.tables
        return PythonCost(tables.run_count, self.runs.seconds, tables.memory_bytes + self.runs.memory_bytes)

    @contextmanager
    def checking_symmetry(self, nodes: tuple[NodeType, ...]) -> Iterator[None]:
        tables = self.tables
        if not nodes:
            # If this search runs within a reduced one, the entries that it adds are still checked.
            yield
            return
        from quorate.search.python_parts.orbits import OrbitChecker

        if self._checked != (nodes, tables.miss_count):
            tables.clear()
        swaps = [(node, first) for node in nodes for first in range(node.n - 1)]
        tables.source = OrbitChecker(self.runs, swaps, self.cache_dir).run
        try:
            yield
        finally:
            tables.source = self.runs.run
            self._checked = nodes, tables.miss_count

    def link(self, code: CompiledModule) -> None:
        self.tables.link(code)
        if not code.quick:
            self.tables.optimize()
