"""A digest of a set of states that depends only on their values, not on their packing or order of discovery.

The digest is the sum of the states' hashes. Symmetric nodes are hashed by their signatures
(`quorate.search.symmetry.signatures_codegen`), so permuting them does not change a hash. See
`docs/decisions/0008-state-set-digest.md` for the differences that it cannot detect.
"""

import ctypes
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from quorate.codegen.kernel import ADDRESS
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.jit import ModuleSource, compile_module
from quorate.codegen.llvm.module import I64, POINTER, Module, Value, i64
from quorate.codegen.packing import ranking
from quorate.codegen.packing.layout import WORD, is_narrow, state_layout, width
from quorate.codegen.property_memo import emit_table_hash
from quorate.language.types import BagType, IntType, MapType, RecordType, SeqType, SetType, Type
from quorate.search.symmetry.permutations import symmetric_node_types
from quorate.search.symmetry.signatures_codegen import SignatureEmitter

STATES_PER_CALL = 20_000
MEMO_BITS = 10
MAX_MEMOIZED_NODES = 16


class StateHasher:
    """The non-cryptographic hash function for the states of some variables. `expected` states will be hashed."""

    def __init__(self, variables: tuple[tuple[str, Type], ...], cache_dir: Path | None, expected: int = 0) -> None:
        self._compile = partial(compile_module, ModuleSource(_emit_module, variables), cache_dir, unroll=False)
        self._words = state_layout(variables).words
        self._remaining = expected
        self._load(quick=True)
        self._memory = (ctypes.c_uint64 * self._code.function("memory_words", ctypes.c_int64, [])())()

    def _load(self, *, quick: bool) -> None:
        self._code = self._compile(quick=quick)
        self._digest = self._code.function("digest", ctypes.c_uint64, [ADDRESS, ctypes.c_int64, ADDRESS, ADDRESS])

    def sum_hashes(self, address: int, count: int, sizes: Any = None) -> int:
        """Return the sum for the `count` packed states at `address`, each times its orbit size in the array `sizes`."""
        total = 0
        for first in range(0, count, STATES_PER_CALL):
            size = min(STATES_PER_CALL, count - first)
            weights = None if sizes is None else ctypes.addressof(sizes) + 8 * first
            start = time.thread_time()
            total += self._digest(address + 8 * self._words * first, size, weights, self._memory)
            self._remaining -= size
            if self._code.quick and (time.thread_time() - start) * self._remaining / size > self._code.optimize_seconds:
                self._load(quick=False)
        return total % 2**64


class _MemoizingHasher(SignatureEmitter):
    """An emitter that looks up what depends only on one word: the element at a bit, the contribution of a value to the
    signatures, and the hash of a value without nodes. The tables take `memory_words` words at `memory`."""

    memory: Value
    memory_words = 0
    _is_in_miss = False

    @contextmanager
    def _on_miss(self, code: Value, size: int) -> Iterator[Value]:
        """Yield the address of `size` words for a code. The body fills them, and runs only if they are not known."""
        b = self.b
        position = b.mul(emit_table_hash(b, [code], MEMO_BITS), i64(1 + size))
        cell = b.gep(self.memory, b.add(position, i64(self.memory_words)))
        self.memory_words += (1 + size) << MEMO_BITS
        row = b.gep(cell, 1)
        # An empty cell is zero.
        key = b.add(code, i64(1))
        with b.if_(b.icmp_unsigned("!=", b.load(cell), key), likely=False):
            b.store_at(cell, 0, key)
            self._is_in_miss = True
            yield row
            self._is_in_miss = False

    def _is_memoized(self, kind: Type) -> bool:
        # These kinds ignore the context of `add_value`.
        is_compound = isinstance(kind, RecordType | MapType | SetType | BagType | SeqType)
        return is_compound and width(kind) < WORD and not self._is_in_miss

    @contextmanager
    def each_element(self, kind: Any, value: Value) -> Iterator[Value]:
        b = self.b
        if not kind.has_bits or kind.element.is_scalar or not is_narrow(kind.element) or self._is_in_miss:
            with super().each_element(kind, value) as element:
                yield element
            return
        with super().each_element(SetType(IntType(0, kind.element.cardinality - 1)), value) as rank:
            with self._on_miss(rank, 1) as row:
                b.store_at(row, 0, ranking.unrank(b, kind.element, rank))
            yield b.load(row)

    def hash_value(self, kind: Type, value: Value) -> Value:
        if not self._is_memoized(kind) or any(True for _ in symmetric_node_types(kind)):
            return super().hash_value(kind, value)
        with self._on_miss(value, 1) as row:
            self.b.store_at(row, 0, super().hash_value(kind, value))
        return self.b.load(row)

    def add_value(self, kind: Type, value: Value, salt: int, context: Callable[[], Value]) -> None:
        b = self.b
        nodes = dict.fromkeys(symmetric_node_types(kind))
        cells = [(self.signatures[node], index) for node in nodes for index in range(node.n)]
        if not self._is_memoized(kind) or not 0 < len(cells) <= MAX_MEMOIZED_NODES:
            super().add_value(kind, value, salt, context)
            return
        before = [b.load_at(*cell) for cell in cells]
        with self._on_miss(value, len(cells)) as row:
            super().add_value(kind, value, salt, context)
            for column, cell in enumerate(cells):
                b.store_at(row, column, b.sub(b.load_at(*cell), before[column]))
        for column, cell in enumerate(cells):
            b.store_at(*cell, b.add(before[column], b.load_at(row, column)))


def _emit_module(variables: tuple[tuple[str, Type], ...]) -> Module:
    """Emit `digest(states, count, sizes, memory)`, and `memory_words()` for the size of its zeroed memory."""
    module = Module()
    parameters = {"states": POINTER, "count": I64, "sizes": POINTER, "memory": POINTER}
    b, (states, end, sizes, memory) = begin_function(module, "digest", I64, **parameters)
    layout = state_layout(variables)
    kinds = dict.fromkeys(node for _, kind in variables for node in symmetric_node_types(kind))
    hasher = _MemoizingHasher(b, variables, layout, {kind: b.stack_array(I64, kind.cardinality) for kind in kinds})
    hasher.memory = memory
    total = b.variable(I64, i64(0))
    with b.for_range(i64(0), end) as index:
        state = b.gep(states, b.mul(index, i64(layout.words)))
        hasher.emit_signatures(state)
        hasher.labels = hasher.signatures
        size = b.variable(I64, i64(1))
        with b.if_(b.icmp_unsigned("!=", b.ptrtoint(sizes, I64), i64(0))):
            size.set(b.load_at(sizes, index))
        total.add(b.mul(size.get(), hasher.hash_sequence(hasher.load_variables(state))))
    b.ret(total.get())
    b, _ = begin_function(module, "memory_words", I64)
    b.ret(i64(hasher.memory_words))
    return module
