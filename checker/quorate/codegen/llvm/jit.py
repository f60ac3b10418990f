"""JIT compilation of LLVM modules to callable machine code, with an on-disk cache of the object code.

A cache hit loads in milliseconds, without generating or parsing LLVM IR. The cache is best-effort: if it cannot be read
or written, the module is compiled without a warning.

llvmlite does not report unresolved symbols, and calling one would crash, so compiled models call only the C library's
memory functions and the Windows stack probe.
"""

from __future__ import annotations

import ctypes
import os
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from types import ModuleType
from typing import Any

from quorate.codegen.llvm.module import Module
from quorate.data.errors import InternalError
from quorate.host.cache import write_cache_entry
from quorate.host.digest import digest

# The header of a cache entry. Change it whenever the entry format changes.
CACHE_MAGIC = b"quorate-object-3\n"
INIT_FUNCTION = "quorate_prepare"
NO_OPTIMIZE = "QUORATE_NO_OPTIMIZE"
"""The environment variable that skips LLVM's optimizer when set to 1, for test suites with many small models."""
_DIGEST_LENGTH = len(digest(b""))


def backend() -> ModuleType:
    """Return the back end module that compiles and loads code. Raise UsageError on an unsupported platform."""
    if sys.platform == "emscripten":
        # Under Pyodide there is no LLVM, and Python itself runs as WebAssembly.
        from quorate.codegen.llvm.wasm import shared_library

        return shared_library
    from quorate.codegen.llvm import backend as llvm

    return llvm


class CompiledModule:
    """Machine code loaded into this process. The callables returned by `function` keep it alive.

    Calls release the GIL, so several threads can run the same code. `quick` is True if the code is unoptimized. If the
    module defines `INIT_FUNCTION`, that function runs once on load.
    """

    def __init__(self, object_code: bytes, *, quick: bool = False) -> None:
        """Load `object_code` into this process. Raise InternalError if it is rejected."""
        self.object_code, self.quick = object_code, quick
        self._lookup_symbol: Callable[[str], int] = backend().load(object_code)
        initializer = self._lookup_symbol(INIT_FUNCTION)
        if initializer:
            ctypes.CFUNCTYPE(None)(initializer)()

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
        return callable_


def compile_module(
    emit: Callable[[], Module | str], key: str, cache_dir: Path | None, *, quick: bool = False, unroll: bool = True
) -> CompiledModule:
    """Load an LLVM module from the cache, or else verify, optimize, compile and cache it for this machine.

    `emit` returns the module or its IR text, and is called only on a cache miss. `key` must identify the model, the
    code generator's version and `unroll`. `cache_dir` is created if missing; None disables the cache. `quick` skips
    optimization, which dominates compile time, and yields code that is several times slower. `unroll` enables loop
    unrolling, which halves the cost of a successor when loops range over protocol nodes but compiles several times
    slower. Raise InternalError if the module is invalid.
    """
    compiler = backend()
    if not quick and compiler.OPTIMIZES and os.environ.get(NO_OPTIMIZE) == "1":
        compiled = compile_module(emit, key, cache_dir, quick=True, unroll=unroll)
        # No optimized version will follow, so callers must not request one.
        compiled.quick = False
        return compiled
    quick = quick and compiler.OPTIMIZES
    cached = load_cached(key, cache_dir, quick=quick)
    if cached is not None:
        return cached
    object_code = compiler.object_code(str(emit()), quick=quick, unroll=unroll)
    if cache_dir is not None:
        write_cache_entry(_entry_path(key, cache_dir, quick), CACHE_MAGIC + digest(object_code).encode() + object_code)
    return CompiledModule(object_code, quick=quick)


def load_cached(key: str, cache_dir: Path | None, *, quick: bool = False) -> CompiledModule | None:
    """Return the module cached under `key` for this machine, or None if the entry is missing or corrupt. With `quick`,
    fall back to unoptimized code."""
    if cache_dir is None:
        return None
    for is_quick in (False, True) if quick else (False,):
        object_code = _read_entry(_entry_path(key, cache_dir, is_quick))
        if object_code is not None:
            return CompiledModule(object_code, quick=is_quick)
    return None


def _entry_path(key: str, cache_dir: Path, quick: bool) -> Path:
    name = digest(f"{key}\n{backend().machine_key()}")
    return cache_dir / f"{name}{'.quick' if quick else ''}.object"


def _read_entry(path: Path) -> bytes | None:
    try:
        content = path.read_bytes()
    except OSError:
        return None
    start = len(CACHE_MAGIC) + _DIGEST_LENGTH
    object_code = content[start:]
    if content[:start] != CACHE_MAGIC + digest(object_code).encode():
        return None
    return object_code
