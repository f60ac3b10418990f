"""A module as a shared library of WebAssembly, which `ctypes` loads where Python itself is WebAssembly (Pyodide)."""

from __future__ import annotations

import ctypes
import tempfile
from collections.abc import Callable, Iterable

from quorate.codegen.llvm.module import VOID
from quorate.codegen.llvm.wasm.binary import register, section, sized, unsigned, vector
from quorate.codegen.llvm.wasm.function_translator import FunctionCode, stride
from quorate.codegen.llvm.wasm.llvm_parser import ParsedFunction, ParsedModule, read

OPTIMISES = False
"""The browser does, while the code runs."""


def machine_key() -> str:
    """WebAssembly is the same everywhere."""
    return "wasm32"


def object_code(text: str, *, quick: bool = False, unroll: bool = False) -> bytes:
    """The library of a module of LLVM text: it has the memory of whoever loads it, and exports what is not internal.

    Raises InternalError for an instruction that the kernel did not have when this was written.
    """
    module = read(text)
    functions = module.functions
    numbers = {function.name: number for number, function in enumerate(functions)}
    places, size = _places(module)
    bodies = [FunctionCode(one, numbers, places[one.name]).body() for one in functions]
    exported = [one for one in functions if not one.is_internal]
    # section 0 says how much memory it wants, aligned to 2**3 bytes, and that it wants no table (`dylink.0`, tool
    # conventions, "Dynamic linking")
    wanted = unsigned(size) + unsigned(3) + unsigned(0) + unsigned(0)
    imports = [_name("env") + _name("memory") + b"\2\0\0", _name("env") + _name("__memory_base") + b"\3\x7f\0"]
    return b"".join(
        [
            b"\0asm\1\0\0\0",
            section(0, _name("dylink.0") + b"\1" + sized(wanted)),
            section(1, vector(map(_signature, functions))),
            section(2, vector(imports)),
            section(3, vector(map(unsigned, range(len(functions))))),
            section(7, vector(_name(one.name) + b"\0" + unsigned(numbers[one.name]) for one in exported)),
            section(10, vector(bodies)),
        ]
    )


def load(library: bytes) -> Callable[[str], int]:
    """Load a library into this process. Returns what gives the address of a function, or 0 if there is none of that
    name."""
    with tempfile.NamedTemporaryFile(suffix=".so") as file:
        file.write(library)
        file.flush()
        loaded = ctypes.CDLL(file.name)

    def address(name: str) -> int:
        try:
            return ctypes.cast(loaded[name], ctypes.c_void_p).value or 0
        except AttributeError:
            return 0

    return address


def _places(module: ParsedModule) -> tuple[dict[str, dict[str, int]], int]:
    """Where the arrays that each function knows lie, and the bytes that all take.

    Those on the stack have places of their own: recursive functions have none, and there is one thread.
    """
    shared, size = {}, 0
    for name, length in module.arrays.items():
        shared[name] = size
        size += 8 * length
    places = {}
    for function in module.functions:
        places[function.name] = own = dict(shared)
        for name, slot in function.stack.items():
            own[name] = size
            size += -(-slot.length * stride(slot.type) // 8) * 8
    return places, size


def _signature(function: ParsedFunction) -> bytes:
    results: Iterable[bytes] = [] if function.result == VOID else [register(function.result)]
    return b"\x60" + vector(register(one.type) for one in function.arguments) + vector(results)


def _name(text: str) -> bytes:
    return sized(text.encode())
