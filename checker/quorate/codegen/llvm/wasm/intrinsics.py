"""The WebAssembly of the functions that stand for one instruction (`quorate.codegen.llvm.module.Module.define`).

Each is given the locals that hold its arguments, and the number behind the dot in its name.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator

from quorate.codegen.llvm.wasm.binary import ARITHMETIC, COMPARISONS, CONST, LOAD, STORE, Op, signed, unsigned


def _put(opcode: int, *numbers: int) -> bytes:
    return bytes([opcode]) + b"".join(map(unsigned, numbers))


def _constant(value: int) -> bytes:
    return _put(CONST[0]) + signed(value)


def _word(array: int, word: int) -> bytes:
    return _put(Op.GET, array) + _put(*LOAD[64], 8 * word)


def _add_words(sums: int, more: int, count: int) -> Iterator[bytes]:
    for word in range(count):
        yield _put(Op.GET, sums) + _word(sums, word) + _word(more, word) + _put(ARITHMETIC["add"][1])
        yield _put(*STORE[64], 8 * word)


def _copy_twice(source: int, compared: int, target: int, count: int) -> Iterator[bytes]:
    yield _constant(0)
    for word in range(count):
        yield _word(source, word) + _word(compared, word) + _put(COMPARISONS["ne"][1]) + _put(ARITHMETIC["or"][0])
        for array in (compared, target):
            yield _put(Op.GET, array) + _word(source, word) + _put(*STORE[64], 8 * word)


def _claim(address: int, value: int) -> Iterator[bytes]:
    """There is no other thread."""
    yield _put(Op.GET, address) + _put(Op.GET, value) + _put(*STORE[32], 0) + _constant(1)


DEFINED: dict[str, Callable[..., Iterator[bytes]]] = {
    "add_words": _add_words,
    "copy_twice": _copy_twice,
    "claim": _claim,
}
