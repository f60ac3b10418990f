"""The compiled model: machine code for its steps and properties, and the codec for its states."""

from __future__ import annotations

import ctypes
import functools
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any, TypeVar

from quorate.codegen.coverage import plans
from quorate.codegen.fan_out import fan_out
from quorate.codegen.llvm.jit import Compiled, compile_module
from quorate.codegen.llvm.module import Module
from quorate.codegen.packing.codec import StateCodec
from quorate.codegen.packing.layout import StateLayout, state_layout
from quorate.compiler import ir
from quorate.compiler.build import Build
from quorate.data.errors import LoadError
from quorate.host.cache import source_digest
from quorate.host.digest import digest
from quorate.language.properties.base import Property

ADDRESS = ctypes.c_void_p
MOST_CHOICES = 1 << 20
Code = TypeVar("Code")
EMITTERS = ("compiler", "data", "host", "language", "codegen")
"""The packages that the machine code of a model is made by."""


class Kernel:
    """The machine code of a model at given parameters.

    `expand_all(job)`, `expand_canonical(job)`, `expand[k](job)` and `check[k](job)` are the entry points described in
    `quorate.codegen.entry_points`; `check` has None in the place of a step invariant.
    """

    def __init__(
        self,
        system: ir.System,
        layout: StateLayout,
        compiled: Callable[..., Compiled],
        quick: bool,
        cache_dir: Path | None = None,
    ) -> None:
        """`compiled(quick=...)` is the machine code of the system, with or without optimisation. `cache_dir` is where
        the code lies that it shares with others (`build_search`)."""
        self.system, self.layout, self.cache_dir = system, layout, cache_dir
        self.codec = StateCodec(system.variables, layout)
        self.plans = plans(system)
        self.fan_out = max((fan_out(action) for action in system.actions), default=1)
        self._compiled = compiled
        self._beside: dict[object, Any] = {}
        self._use(compiled(quick=quick))

    def beside(self, name: object, make: Callable[[], Code]) -> Code:
        """More machine code for the same system, under a name: made once, since its text takes long to compare."""
        made: Code = self._beside[name] if name in self._beside else self._beside.setdefault(name, make())
        return made

    def optimise(self) -> None:
        """Have the code optimised that was compiled quickly. It does the same; other threads may be running the old."""
        if self.code.quick:
            self._use(self._compiled(quick=False))

    def _use(self, code: Compiled) -> None:
        def entry(name: str) -> Callable[[int], int]:
            return code.function(name, ctypes.c_int64, [ADDRESS])

        self.code = code
        self.expand_all, self.expand_canonical = entry("expand"), entry("expand_canonical")
        self.expand = [entry(f"expand_{k}") for k in range(len(self.system.actions))]
        self.check = [
            None if prop.kind == "step_invariant" else entry(f"property_{k}")
            for k, prop in enumerate(self.system.properties)
        ]


def build_kernel(system: ir.System, cache_dir: Path | None, *, quick: bool = True) -> Kernel:
    """Compile a system, or load it from the cache. With `quick`, code that is not in the cache is not optimised before
    `Kernel.optimise`. Raises LoadError when a type has no packed form."""
    layout = state_layout(system.variables)
    for action in system.actions:
        if fan_out(action) > MOST_CHOICES:
            raise LoadError(
                f"{action.name} has {fan_out(action):,} choices of its arguments, to be tried in every state; "
                f"at most {MOST_CHOICES:,} are allowed",
                hint="lower a parameter, or give an argument a smaller type",
            )
    # temporal properties are no part of this code
    searched = replace(system, temporal=())
    key = digest(f"{emitter_digest()}\n{searched!r}")

    @functools.cache
    def text() -> str:
        # what emits code is only loaded when something is compiled
        from quorate.codegen.entry_points import emit_steps
        from quorate.codegen.llvm.lookup_tables import emit_prepare

        module = Module()
        emit_steps(module, system, layout)
        emit_prepare(module)
        return str(module)

    return Kernel(system, layout, functools.partial(compile_module, text, key, cache_dir), quick, cache_dir)


def kernel_of(build: Build, chosen: tuple[Property, ...] | None = None) -> Kernel:
    """The machine code of a build with all its properties, or only the chosen ones."""
    return build_kernel(build.system(chosen), build.cache_dir)


def emitter_digest(*folders: str) -> str:
    """A digest of the code that emits code: that of `EMITTERS`, and of the folders that add some of their own."""
    return source_digest(*EMITTERS, *folders)
