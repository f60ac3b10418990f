"""From an LLVM module to callable machine code, with an on-disk cache of the object code.

A cached object is loaded without building or reading any LLVM text, in some milliseconds. The cache is an aid only:
where it cannot be read or written, the module is compiled and nothing is said.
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
from quorate.host.cache import keep
from quorate.host.digest import digest

# The first bytes of a cache entry; a change of its format changes them.
MAGIC = b"quorate-object-3\n"
PREPARE = "quorate_prepare"
NO_OPTIMIZE = "QUORATE_NO_OPTIMIZE"
"""The environment variable that, set to 1, skips LLVM's optimizer: for test suites with many small models."""
_DIGITS = len(digest(b""))


def backend() -> ModuleType:
    """Import the module that compiles and loads code. Raises UsageError on an unsupported platform."""
    if sys.platform == "emscripten":
        # a browser has no LLVM, and Python itself is WebAssembly there
        from quorate.codegen.llvm.wasm import shared_library

        return shared_library
    from quorate.codegen.llvm import backend as llvm

    return llvm


class Compiled:
    """Machine code in memory, and its object code. The callables it hands out keep it alive.

    Calls release the interpreter lock, so several threads can run in the same code. `quick` code was compiled without
    optimisation. The function `PREPARE`, if there is one, is called first of all.
    """

    def __init__(self, object_code: bytes, *, quick: bool = False) -> None:
        """Load `object_code` into this process. Raises InternalError when it is rejected."""
        self.object_code, self.quick = object_code, quick
        self._address: Callable[[str], int] = backend().load(object_code)
        prepare = self._address(PREPARE)
        if prepare:
            ctypes.CFUNCTYPE(None)(prepare)()

    def address(self, name: str) -> int:
        """The address of an exported function. Raises InternalError when there is none of that name."""
        address = self._address(name)
        if not address:
            raise InternalError(f"the kernel has no function {name!r}")
        return address

    def function(self, name: str, result: type | None, arguments: Sequence[type]) -> Callable[..., Any]:
        """The exported function `name` as a callable with ctypes `result` and `arguments`."""
        callable_ = ctypes.CFUNCTYPE(result, *arguments)(self.address(name))
        callable_._kernel = self  # type: ignore[attr-defined]  # the code must outlive its last caller
        return callable_


def compile_module(
    emit: Callable[[], Module | str], key: str, cache_dir: Path | None, *, quick: bool = False, unroll: bool = True
) -> Compiled:
    """Compile an LLVM module for this machine: from the cache when it is there, else verified, optimised and stored.

    `emit` makes the module, or its text; it is only called when there is something to compile.
    `key` names the content: a digest of the model and of the version of whatever emits it, and of `unroll`.
    `cache_dir` is created when missing; None means no cache. `quick` leaves the optimisation out, which takes nearly
    all of the time; such code runs several times slower. `unroll` lets LLVM unroll loops: where they run over the nodes
    of a protocol, a successor costs half as much, and the compilation several times as much. Raises InternalError when
    the module is not valid.
    """
    machine = backend()
    if not quick and machine.OPTIMISES and os.environ.get(NO_OPTIMIZE) == "1":
        compiled = compile_module(emit, key, cache_dir, quick=True, unroll=unroll)
        # no better code will come, so callers must not ask again
        compiled.quick = False
        return compiled
    quick = quick and machine.OPTIMISES
    cached = load_cached(key, cache_dir, quick=quick)
    if cached is not None:
        return cached
    object_code = machine.object_code(str(emit()), quick=quick, unroll=unroll)
    if cache_dir is not None:
        keep(_entry_path(key, cache_dir, quick), MAGIC + digest(object_code).encode() + object_code)
    return Compiled(object_code, quick=quick)


def load_cached(key: str, cache_dir: Path | None, *, quick: bool = False) -> Compiled | None:
    """The compiled module stored under `key` for this machine, or None when there is none that is intact. `quick` also
    accepts code that is not optimised, where there is no better."""
    if cache_dir is None:
        return None
    for is_quick in (False, True) if quick else (False,):
        object_code = _read_entry(_entry_path(key, cache_dir, is_quick))
        if object_code is not None:
            return Compiled(object_code, quick=is_quick)
    return None


def _entry_path(key: str, cache_dir: Path, quick: bool) -> Path:
    name = digest(f"{key}\n{backend().machine_key()}")
    return cache_dir / f"{name}{'.quick' if quick else ''}.object"


def _read_entry(path: Path) -> bytes | None:
    try:
        content = path.read_bytes()
    except OSError:
        return None
    start = len(MAGIC) + _DIGITS
    object_code = content[start:]
    if content[:start] != MAGIC + digest(object_code).encode():
        return None
    return object_code
