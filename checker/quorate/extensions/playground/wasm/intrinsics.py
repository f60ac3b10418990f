"""WebAssembly implementations of the helpers defined with `Module.define_intrinsic`.

Each takes the indices of the locals that hold its arguments, followed by the numeric suffix of its name, if any.
"""

from collections.abc import Callable, Iterator

from quorate.extensions.playground.wasm.binary import (
    ARITHMETIC,
    COMPARISONS,
    CONST,
    LOAD,
    MEMORY_COPY,
    STORE,
    WasmOp,
    sleb128,
    uleb128,
)


def _op(opcode: int, *immediates: int) -> bytes:
    return bytes([opcode]) + b"".join(map(uleb128, immediates))


def _i32_const(value: int) -> bytes:
    return _op(CONST[0]) + sleb128(value)


def _load_word(array: int, word: int) -> bytes:
    return _op(WasmOp.LOCAL_GET, array) + _op(*LOAD[64], 8 * word)


def _add_words(sums: int, addends: int, count: int) -> Iterator[bytes]:
    for word in range(count):
        yield (
            _op(WasmOp.LOCAL_GET, sums) + _load_word(sums, word) + _load_word(addends, word) + _op(ARITHMETIC["add"][1])
        )
        yield _op(*STORE[64], 8 * word)


def _copy_and_compare(source: int, compared: int, target: int, count: int) -> Iterator[bytes]:
    yield _i32_const(0)
    for word in range(count):
        yield (
            _load_word(source, word) + _load_word(compared, word) + _op(COMPARISONS["ne"][1]) + _op(ARITHMETIC["or"][0])
        )
        for array in (compared, target):
            yield _op(WasmOp.LOCAL_GET, array) + _load_word(source, word) + _op(*STORE[64], 8 * word)


def _move_bytes(target: int, source: int, size: int) -> Iterator[bytes]:
    for local in (target, source, size):
        yield _op(WasmOp.LOCAL_GET, local)
    yield MEMORY_COPY


def _bytes_differ(left: int, right: int, size: int) -> Iterator[bytes]:
    """Compare word by word in a loop. The size must be a positive multiple of 8."""
    yield bytes([WasmOp.BLOCK, WasmOp.I32, WasmOp.LOOP, WasmOp.EMPTY])
    yield _load_word(left, 0) + _load_word(right, 0) + _op(COMPARISONS["ne"][1])
    # A difference leaves the `if`, the loop and the block, with the result 1.
    yield bytes([WasmOp.IF, WasmOp.EMPTY]) + _i32_const(1) + _op(WasmOp.BR, 2) + _op(WasmOp.END)
    yield _increment(left, 8) + _increment(right, 8) + _increment(size, -8)
    yield _op(WasmOp.LOCAL_GET, size) + _op(WasmOp.BR_IF, 0) + _op(WasmOp.END)
    yield _i32_const(0) + _op(WasmOp.END)


def _increment(local: int, amount: int) -> bytes:
    return _op(WasmOp.LOCAL_GET, local) + _i32_const(amount) + _op(ARITHMETIC["add"][0]) + _op(WasmOp.LOCAL_SET, local)


def _store_if_zero(address: int, value: int) -> Iterator[bytes]:
    """Implement compare-and-swap from zero as a plain store that succeeds, since no other thread can intervene."""
    yield _op(WasmOp.LOCAL_GET, address) + _op(WasmOp.LOCAL_GET, value) + _op(*STORE[32], 0) + _i32_const(1)


INTRINSICS: dict[str, Callable[..., Iterator[bytes]]] = {
    "add_words": _add_words,
    "bytes_differ": _bytes_differ,
    "copy_and_compare": _copy_and_compare,
    "move_bytes": _move_bytes,
    "store_if_zero": _store_if_zero,
}
