"""The Pyodide back end: assembles LLVM IR into a WebAssembly shared library and loads it with `ctypes`."""

import ctypes
import tempfile
from collections.abc import Callable, Iterable

from quorate.codegen.llvm.module import I64, VOID
from quorate.extensions.playground.wasm.binary import (
    MAX_INDIRECT_ARGUMENTS,
    encode_section,
    encode_vector,
    length_prefixed,
    uleb128,
    value_type,
)
from quorate.extensions.playground.wasm.function_translator import FunctionTranslator, element_size
from quorate.extensions.playground.wasm.llvm_parser import ParsedModule, parse_module

OPTIMIZES = False
"""False because the browser optimizes the code while it runs."""


def machine_key() -> str:
    """Return a constant cache key, since WebAssembly does not depend on the host."""
    return "wasm32"


def object_code(text: str, *, quick: bool = False, unroll: bool = False) -> bytes:
    """Translate LLVM IR into a library that imports its loader's memory and exports all non-internal functions.

    Raise InternalError for an unsupported instruction.
    """
    module = parse_module(text)
    functions = module.functions
    indices = {function.name: index for index, function in enumerate(functions)}
    offsets, size = _allocate_arrays(module)
    bodies = [FunctionTranslator(function, indices, offsets[function.name]).encode_body() for function in functions]
    exported = [function for function in functions if not function.is_internal]
    # The `dylink.0` section requests `size` bytes of memory, aligned to 2**3, and no table (WebAssembly tool
    # conventions, "Dynamic linking").
    memory_info = uleb128(size) + uleb128(3) + uleb128(0) + uleb128(0)
    imports = [_string("env") + _string("memory") + b"\2\0\0", _string("env") + _string("__memory_base") + b"\3\x7f\0"]
    imports.append(_string("env") + _string("__indirect_function_table") + b"\1\x70\0\0")
    indirect = [_encode_signature([I64] * count, I64) for count in range(MAX_INDIRECT_ARGUMENTS + 1)]
    direct = [_encode_signature([value.type for value in f.arguments], f.result) for f in functions]
    return b"".join(
        [
            b"\0asm\1\0\0\0",
            encode_section(0, _string("dylink.0") + b"\1" + length_prefixed(memory_info)),
            encode_section(1, encode_vector([*indirect, *direct])),
            encode_section(2, encode_vector(imports)),
            encode_section(3, encode_vector(uleb128(len(indirect) + index) for index in range(len(functions)))),
            encode_section(7, encode_vector(_string(f.name) + b"\0" + uleb128(indices[f.name]) for f in exported)),
            encode_section(10, encode_vector(bodies)),
        ]
    )


def load(binary: bytes) -> Callable[[str], int]:
    """Load a library into this process, and return a function from symbol names to addresses (0 if undefined)."""
    with tempfile.NamedTemporaryFile(suffix=".so") as file:
        file.write(binary)
        file.flush()
        library = ctypes.CDLL(file.name)

    def address_of(name: str) -> int:
        try:
            return ctypes.cast(library[name], ctypes.c_void_p).value or 0
        except AttributeError:
            return 0

    return address_of


def _allocate_arrays(module: ParsedModule) -> tuple[dict[str, dict[str, int]], int]:
    """Return the byte offsets of the arrays visible to each function, and the total size in bytes. Stack arrays are
    allocated statically, which is safe because there is one thread and recursive functions have none."""
    shared, size = {}, 0
    for name, length in module.arrays.items():
        shared[name] = size
        size += 8 * length
    offsets = {}
    for function in module.functions:
        offsets[function.name] = visible = dict(shared)
        for name, slot in function.stack.items():
            visible[name] = size
            size += -(-slot.length * element_size(slot.type) // 8) * 8
    return offsets, size


def _encode_signature(arguments: Iterable[str], result: str) -> bytes:
    results: Iterable[bytes] = [] if result == VOID else [value_type(result)]
    return b"\x60" + encode_vector(map(value_type, arguments)) + encode_vector(results)


def _string(text: str) -> bytes:
    return length_prefixed(text.encode())
