"""JIT compilation of LLVM modules to callable machine code, with an on-disk cache of the object code.

A cache hit loads without generating or parsing LLVM IR. The cache is best-effort: if it cannot be read
or written, the module is compiled without a warning.

llvmlite does not report unresolved symbols, and calling one would crash, so compiled models call only the C library's
memory functions and the Windows stack probe.
"""

import ctypes
import functools
import os
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from types import ModuleType
from typing import Any

from quorate.codegen.llvm.module import Module
from quorate.data.errors import InternalError
from quorate.extension_table import BACK_ENDS, load_hook
from quorate.host.cache import CacheEntry, cache_entry
from quorate.host.question import question_digest

INIT_FUNCTION = "quorate_prepare"
NO_OPTIMIZE = "QUORATE_NO_OPTIMIZE"
"""The environment variable that skips LLVM's optimizer when set to 1, for test suites with many small models."""
OPTIMIZER_BYTES_PER_SECOND = 40_000
"""The approximate speed of the optimizer, in bytes of unoptimized object code."""


def backend() -> ModuleType:
    """Return the back end module that compiles and loads code. Raise UsageError on an unsupported platform."""
    if sys.platform in BACK_ENDS:
        module: ModuleType = load_hook(BACK_ENDS[sys.platform])
        return module
    from quorate.codegen.llvm import backend as llvm

    return llvm


class CompiledModule:
    """Machine code loaded into this process. The callables returned by `function` keep it alive.

    Calls release the GIL, so several threads can run the same code. `quick` is True if the code is unoptimized. If the
    module defines `INIT_FUNCTION`, that function runs once on load.
    """

    usage = CacheEntry(None)
    """The CPU seconds for which finished searches have run this code without optimization."""
    after_call: Callable[[], None] | None = None
    """A function to run after each call of the callables that `function` returns from now on. It may raise."""

    def __init__(self, *objects: bytes, quick: bool = False) -> None:
        """Load and link object code. Raise InternalError if it is rejected."""
        self.objects, self.quick = objects, quick
        self._lookup_symbol: Callable[[str], int] = backend().load(*objects)
        initializer = self._lookup_symbol(INIT_FUNCTION)
        if initializer:
            ctypes.CFUNCTYPE(None)(initializer)()

    @property
    def optimize_seconds(self) -> float:
        """An estimate of the CPU time that compiling an optimized version takes, or 0 if this is one."""
        return sum(map(len, self.objects)) / OPTIMIZER_BYTES_PER_SECOND if self.quick else 0.0

    def has_function(self, name: str) -> bool:
        return bool(self._lookup_symbol(name))

    def address(self, name: str) -> int:
        """Return the address of an exported function. Raise InternalError if it does not exist."""
        address = self._lookup_symbol(name)
        if not address:
            raise InternalError(f"the kernel has no function {name!r}")
        return address

    def function(self, name: str, result: type | None, arguments: Sequence[type]) -> Callable[..., Any]:
        """Return the exported function `name` as a callable with the given ctypes `result` and `arguments` types."""
        callable_ = ctypes.CFUNCTYPE(result, *arguments)(self.address(name))
        callable_._kernel = self  # type: ignore[attr-defined]  # the code must outlive its last caller
        if self.after_call is not None:
            callable_.errcheck = functools.partial(_result_after, self.after_call)
        return callable_


def _result_after(after_call: Callable[[], None], result: Any, *_: object) -> Any:
    after_call()
    return result


class ModuleSource:
    """The LLVM module, or its text, that `emit(*arguments)` returns.

    The call itself is the cache key, so `emit` must be a module-level function and `arguments` plain data.
    """

    def __init__(self, emit: Callable[..., Module | str], *arguments: object) -> None:
        self._emit = emit
        self._arguments = arguments

    @functools.cached_property
    def key(self) -> str:
        return question_digest(self._emit, *self._arguments)

    @functools.cached_property
    def text(self) -> str:
        """The LLVM IR, which is generated only on a cache miss."""
        return str(self._emit(*self._arguments))

    def units(self) -> Sequence[ModuleSource]:
        """Return modules that together are equivalent to this one. Unoptimized code is compiled and cached in these."""
        return [self]

    def prepare(self, code: CompiledModule) -> None:
        """Complete the loaded code with the data that is not part of the key."""


def compile_module(
    source: ModuleSource, cache_dir: Path | None, *, quick: bool = False, unroll: bool = True
) -> CompiledModule:
    """Load an LLVM module from the cache, or else verify, optimize, compile and cache it for this machine.

    `cache_dir` is created if missing; None disables the cache. `quick` skips optimization, which dominates compile
    time, and yields code that is several times slower. `unroll` enables loop unrolling, which halves the cost of a
    successor when loops range over protocol nodes but compiles several times slower. Raise InternalError if the module
    is invalid.
    """
    compiler = backend()
    if not quick and compiler.OPTIMIZES and os.environ.get(NO_OPTIMIZE) == "1":
        compiled = compile_module(source, cache_dir, quick=True, unroll=unroll)
        # No optimized version will follow, so callers must not request one.
        compiled.quick = False
        return compiled
    quick = quick and compiler.OPTIMIZES
    # Optimized code also satisfies a request for quick code.
    optimized = _object_entry(source, cache_dir, quick=False, unroll=unroll).read() if quick else None
    quick = quick and optimized is None
    # The optimizer needs the whole module, in order to inline calls.
    units = source.units() if quick else [source]
    objects = [optimized or _object_code(unit, cache_dir, quick=quick, unroll=unroll) for unit in units]
    code = CompiledModule(*objects, quick=quick)
    if quick and cache_dir is not None:
        code.usage = cache_entry(cache_dir, "usage", source.key)
    for unit in units:
        unit.prepare(code)
    return code


def _object_code(source: ModuleSource, cache_dir: Path | None, *, quick: bool, unroll: bool) -> bytes:
    entry = _object_entry(source, cache_dir, quick=quick, unroll=unroll)
    code = entry.read()
    if code is None:
        code = backend().object_code(source.text, quick=quick, unroll=unroll)
        entry.write(code)
    return code


def _object_entry(source: ModuleSource, cache_dir: Path | None, *, quick: bool, unroll: bool) -> CacheEntry:
    if cache_dir is None:
        return CacheEntry(None)
    kind = "quick.object" if quick else "object"
    return cache_entry(cache_dir, kind, source.key, unroll, backend().machine_key())
