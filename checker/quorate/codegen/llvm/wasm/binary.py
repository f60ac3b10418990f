"""The binary form of WebAssembly: numbers, lists, and the opcodes that the kernel needs (Core Specification 2.0, 5)."""

from __future__ import annotations

from collections.abc import Iterable
from enum import IntEnum

from quorate.codegen.llvm.module import I1, I8, I16, I32, I64, POINTER

BITS = {I1: 1, I8: 8, I16: 16, I32: 32, I64: 64, POINTER: 32}


class Op(IntEnum):
    """Instructions that are the same for each type, and the types of values."""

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
    SELECT = 0x1B
    GET = 0x20
    SET = 0x21
    GLOBAL = 0x23
    WRAP = 0xA7  # i64 to i32
    EXTEND = 0xAD  # i32 to i64, without a sign
    EMPTY = 0x40  # the type of a block that leaves nothing
    I64 = 0x7E
    I32 = 0x7F


CONST = (0x41, 0x42)
"""Here and below: the opcode for 32 bits, then that for 64."""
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
COUNTS = {"@llvm.ctlz.i64": 0x79, "@llvm.cttz.i64": 0x7A, "@llvm.ctpop.i64": 0x7B}
"""What counts bits; 64 of them."""
LOAD = {1: (0x2D, 0), 8: (0x2D, 0), 16: (0x2F, 1), 32: (0x28, 2), 64: (0x29, 3)}
"""By bits: the opcode, and the power of two that the address is a multiple of."""
STORE = {1: (0x3A, 0), 8: (0x3A, 0), 16: (0x3B, 1), 32: (0x36, 2), 64: (0x37, 3)}


def unsigned(value: int) -> bytes:
    """A number that is not negative, 7 bits in a byte (LEB128)."""
    out = bytearray()
    while value > 0x7F:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    out.append(value)
    return bytes(out)


def signed(value: int) -> bytes:
    """A number with a sign, 7 bits in a byte."""
    out = bytearray()
    while not -64 <= value < 64:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    out.append(value & 0x7F)
    return bytes(out)


def vector(items: Iterable[bytes]) -> bytes:
    """A list: how many, then each."""
    items = list(items)
    return unsigned(len(items)) + b"".join(items)


def sized(content: bytes) -> bytes:
    """Bytes, with their number before them."""
    return unsigned(len(content)) + content


def section(number: int, content: bytes) -> bytes:
    """A section of a module."""
    return bytes([number]) + sized(content)


def is_wide(kind: str) -> bool:
    """True for a type of 64 bits; all others are 32 bits wide in a register."""
    return BITS[kind] == 64


def register(kind: str) -> bytes:
    """The type that a value has in WebAssembly."""
    return bytes([Op.I64 if is_wide(kind) else Op.I32])
