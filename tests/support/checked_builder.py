"""Bounds checks on the tables and stack arrays of generated code.

A pointer is followed through `gep` and `select` within one function. Pointers that are arguments or are loaded from
memory are not checked. An invalid access is logged as a hidden bug and redirected, so that it cannot crash pytest.
"""

import ctypes
import inspect
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

import pytest
from llvmlite import binding as llvm

from quorate.analyses.disk_search.sorted_arrays import compile_array_ops
from quorate.analyses.disk_search.task_kernel import _load_engine
from quorate.codegen.llvm import backend, builder
from quorate.codegen.llvm.module import I64, POINTER, Function, Value, i64
from quorate.codegen.llvm.words import as_value
from quorate.host.bug_log import log_if_bug
from quorate.search.compact_set import _compile_conversions
from quorate.search.visited_set import compile_visited_set

SCRATCH = ctypes.create_string_buffer(1 << 20)
"""The target of redirected accesses."""
MEMOIZED_COMPILATIONS = (compile_array_ops, compile_visited_set, _compile_conversions, _load_engine)


class Position(NamedTuple):
    """The place of a pointer in its array, in bytes. An `int` is known at compile time."""

    array: str
    size: Value | int
    offset: Value | int


class CheckedBuilder(builder.LLVMBuilder):
    def __init__(self, function: Function) -> None:
        super().__init__(function)
        self._positions: dict[Value, Position] = {}

    def stack_array(self, kind: str, length: int) -> Value:
        address = super().stack_array(kind, length)
        self._positions[address] = Position(f"the stack array of {emitting_line()}", length * size_of(kind), 0)
        return address

    def gep(self, base: Value, index: Value | int, kind: str = I64, *, inbounds: bool = True) -> Value:
        address = super().gep(base, index, kind, inbounds=inbounds)
        if address != base and (position := self._position(base)):
            self._positions[address] = position._replace(offset=self._advance(position.offset, index, size_of(kind)))
        return address

    def select(self, condition: Value, then: Value, otherwise: Value) -> Value:
        selected = super().select(condition, then, otherwise)
        first = self._position(then)
        second = self._position(otherwise)
        if first and second:
            size = super().select(condition, as_value(first.size), as_value(second.size))
            offset = super().select(condition, as_value(first.offset), as_value(second.offset))
            self._positions[selected] = Position(f"{first.array} or {second.array}", size, offset)
        return selected

    def load(self, address: Value, kind: str = I64) -> Value:
        return super().load(self._checked(address, kind), kind)

    def store(self, value: Value, address: Value) -> None:
        super().store(value, self._checked(address, value.type))

    def load_unaligned(self, address: Value) -> Value:
        return super().load_unaligned(self._checked(address, I64))

    def store_unaligned(self, value: Value, address: Value) -> None:
        super().store_unaligned(value, self._checked(address, I64))

    def call_intrinsic(self, name: str, result: str, arguments: dict[str, Value], *body: str) -> Value:
        # The name of a vector operation ends in the number of words that it accesses through each pointer.
        _, _, words = name.partition(".")
        if words.isdigit():
            arguments = {key: self._checked(value, I64, int(words)) for key, value in arguments.items()}
        return super().call_intrinsic(name, result, arguments, *body)

    def _position(self, address: Value) -> Position | None:
        if address.name.startswith("@"):
            return Position(f"the table {address.name}", 8 * self.module._arrays[address.name[1:]], 0)
        return self._positions.get(address)

    def _advance(self, offset: Value | int, index: Value | int, stride: int) -> Value | int:
        if isinstance(offset, int) and isinstance(index, int):
            return offset + index * stride
        return self.add(as_value(offset), self.mul(as_value(index), i64(stride)))

    def _checked(self, address: Value, kind: str, count: int = 1) -> Value:
        """Emit the check of an access to `count` values of `kind`, and return the address to use."""
        position = self._position(address)
        if position is None:
            return address
        array, size, offset = position
        width = count * size_of(kind)
        if isinstance(size, int) and isinstance(offset, int) and 0 <= offset <= size - width:
            return address
        label = self._string(f"{emitting_line()} accesses {array} out of bounds")
        self.module.declare("report_out_of_bounds", POINTER, "ptr, i64, i64, i64")
        return super().call_intrinsic(
            "checked_address",
            POINTER,
            {
                "address": address,
                "label": label,
                "offset": as_value(offset),
                "width": i64(width),
                "size": as_value(size),
            },
            "%last = sub i64 %size, %width",
            "%below = icmp slt i64 %offset, 0",
            "%above = icmp sgt i64 %offset, %last",
            "%outside = or i1 %below, %above",
            "br i1 %outside, label %invalid, label %valid",
            "valid: ret ptr %address",
            "invalid: %scratch = call ptr @report_out_of_bounds(ptr %label, i64 %offset, i64 %width, i64 %size) cold",
            "ret ptr %scratch",
        )

    def _string(self, text: str) -> Value:
        name = f'@"{text}"'
        self.module._declared[name] = f'{name} = private constant [{len(text.encode()) + 1} x i8] c"{text}\\00"'
        return Value(POINTER, name)


def size_of(kind: str) -> int:
    return 8 if kind == POINTER else (int(kind.removeprefix("i")) + 7) // 8


def emitting_line() -> str:
    """Return the file and line of the code generator that called the builder."""
    frame = inspect.currentframe()
    while frame.f_globals["__name__"].startswith((__name__, "quorate.codegen.llvm.")):
        frame = frame.f_back
    return f"{Path(frame.f_code.co_filename).name}:{frame.f_lineno}"


@ctypes.CFUNCTYPE(ctypes.c_void_p, ctypes.c_char_p, ctypes.c_int64, ctypes.c_int64, ctypes.c_int64)
def report_out_of_bounds(label: bytes, offset: int, width: int, size: int) -> int:
    log_if_bug(IndexError(f"{label.decode()}: {width} bytes at offset {offset} of {size}"))
    return ctypes.addressof(SCRATCH)


def forget_loaded_code() -> None:
    for compilation in MEMOIZED_COMPILATIONS:
        compilation.cache_clear()


@contextmanager
def checking_bounds() -> Iterator[None]:
    """Add bounds checks to the code that this process and its forks compile, and cache it under separate keys."""
    llvm.add_symbol("report_out_of_bounds", ctypes.cast(report_out_of_bounds, ctypes.c_void_p).value)
    machine_key = backend.machine_key
    version = zlib.crc32(Path(__file__).read_bytes())
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(builder, "LLVMBuilder", CheckedBuilder)
        patch.setattr(backend, "machine_key", lambda: f"{machine_key()} bounds checks {version}")
        forget_loaded_code()
        try:
            yield
        finally:
            forget_loaded_code()
