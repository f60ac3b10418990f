"""The WebAssembly binary format: LEB128 integers, vectors, sections and opcodes (Core Specification 2.0, ch. 5)."""

from collections.abc import Iterable
from enum import IntEnum

from quorate.codegen.llvm.module import I1, I8, I16, I32, I64, POINTER

TYPE_BITS = {I1: 1, I8: 8, I16: 16, I32: 32, I64: 64, POINTER: 32}
MAX_INDIRECT_ARGUMENTS = 7
"""A function that is called by its address has only i64 values. Its signature has the index of its arity."""


class WasmOp(IntEnum):
    """Opcodes that do not come in 32-bit and 64-bit pairs, and the encodings of value types."""

    UNREACHABLE = 0x00
    BLOCK = 0x02
    LOOP = 0x03
    IF = 0x04
    ELSE = 0x05
    END = 0x0B
    BR = 0x0C
    BR_IF = 0x0D
    RETURN = 0x0F
    CALL = 0x10
    CALL_INDIRECT = 0x11
    SELECT = 0x1B
    LOCAL_GET = 0x20
    LOCAL_SET = 0x21
    GLOBAL_GET = 0x23
    WRAP = 0xA7  # i64 to i32
    EXTEND = 0xAD  # i32 to i64, zero-extended
    EMPTY = 0x40  # the type of a block without a result
    I64 = 0x7E
    I32 = 0x7F


CONST = (0x41, 0x42)
"""An (i32, i64) pair of opcodes, as are `IS_ZERO` and the values of `ARITHMETIC` and `COMPARISONS`."""
IS_ZERO = (0x45, 0x50)
ARITHMETIC = {
    "add": (0x6A, 0x7C),
    "sub": (0x6B, 0x7D),
    "mul": (0x6C, 0x7E),
    "sdiv": (0x6D, 0x7F),
    "udiv": (0x6E, 0x80),
    "srem": (0x6F, 0x81),
    "urem": (0x70, 0x82),
    "and": (0x71, 0x83),
    "or": (0x72, 0x84),
    "xor": (0x73, 0x85),
    "shl": (0x74, 0x86),
    "ashr": (0x75, 0x87),
    "lshr": (0x76, 0x88),
}
COMPARISONS = {
    "eq": (0x46, 0x51),
    "ne": (0x47, 0x52),
    "slt": (0x48, 0x53),
    "ult": (0x49, 0x54),
    "sgt": (0x4A, 0x55),
    "ugt": (0x4B, 0x56),
    "sle": (0x4C, 0x57),
    "ule": (0x4D, 0x58),
    "sge": (0x4E, 0x59),
    "uge": (0x4F, 0x5A),
}
BIT_COUNTS = {"@llvm.ctlz.i64": 0x79, "@llvm.cttz.i64": 0x7A, "@llvm.ctpop.i64": 0x7B}
"""The i64 opcode for each of LLVM's bit-counting intrinsics."""
MEMORY_COPY = b"\xfc\x0a\x00\x00"
"""The instruction `memory.copy` within memory 0. Its ranges may overlap."""
LOAD = {1: (0x2D, 0), 8: (0x2D, 0), 16: (0x2F, 1), 32: (0x28, 2), 64: (0x29, 3)}
"""The opcode and log2 of the alignment for each access width in bits."""
STORE = {1: (0x3A, 0), 8: (0x3A, 0), 16: (0x3B, 1), 32: (0x36, 2), 64: (0x37, 3)}


def uleb128(value: int) -> bytes:
    """Encode a non-negative integer as unsigned LEB128."""
    out = bytearray()
    while value > 0x7F:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    out.append(value)
    return bytes(out)


def sleb128(value: int) -> bytes:
    """Encode an integer as signed LEB128."""
    out = bytearray()
    while not -64 <= value < 64:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    out.append(value & 0x7F)
    return bytes(out)


def encode_vector(items: Iterable[bytes]) -> bytes:
    """Concatenate `items`, prefixed with their count."""
    items = list(items)
    return uleb128(len(items)) + b"".join(items)


def length_prefixed(content: bytes) -> bytes:
    return uleb128(len(content)) + content


def encode_section(section_id: int, content: bytes) -> bytes:
    return bytes([section_id]) + length_prefixed(content)


def is_64_bit(kind: str) -> bool:
    """Return True if an LLVM type maps to WebAssembly's i64. All other types map to i32."""
    return TYPE_BITS[kind] == 64


def value_type(kind: str) -> bytes:
    """Return the encoded WebAssembly value type that holds the LLVM type `kind`."""
    return bytes([WasmOp.I64 if is_64_bit(kind) else WasmOp.I32])
