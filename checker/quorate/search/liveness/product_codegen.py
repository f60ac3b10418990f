"""The machine code that lets an automaton read the runs of a graph: its nodes are pairs of a state and an entry, which
is where the automaton is after it has read that state, and what it earned there."""

from __future__ import annotations

import ctypes
import enum
import hashlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from quorate.codegen.kernel import ADDRESS, emitter_digest
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.jit import compile_module
from quorate.codegen.llvm.module import I8, I16, I32, I64, POINTER, Module, Value, i64
from quorate.search.liveness.edges_codegen import NOWHERE


class ProductCell(enum.IntEnum):
    """The argument block of the two functions: cells (u64) with addresses and numbers."""

    OFFSETS = 0  # of the graph, as `graph_code` has them
    TARGETS = 1
    LABELS = 2
    LETTERS = 3  # what is true of each state, as a number (u16)
    WAYS = 4  # for each entry and letter where the entries lie that the automaton goes on to (u32), and one more
    ENTRIES = 5  # these entries (u16)
    IDS = 6  # for each state and entry the number of the node, and one more; 0 for none (u32)
    STATE = 7  # the state of each node (u32)
    ENTRY = 8  # its entry (u16)
    STAYS = 9  # whether the automaton may read the state again and be where it is (u8)
    ENDS = 10  # where the edges of each node begin, and where the last ones end (u64)
    NEW_TARGETS = 11
    NEW_LABELS = 12
    COUNT = 13  # number: the nodes
    KINDS = 14  # number: the entries that there are
    ALPHABET = 15  # number: the letters that there are
    RESTS = 16  # number: the label of a run that rests
    CELLS = 17


class ProductCode:
    """The machine code, the same for every model and formula.

    `explore(reading) -> count` goes through the nodes that are there, and all that they lead to: it numbers them, and
    says where their edges will be. `fill(reading)` then writes these edges. A step that the automaton cannot read is an
    edge to `NOWHERE`: fairness must know that it is possible. So is a run that rests, where the automaton goes on.
    """

    def __init__(self, cache_dir: Path | None) -> None:
        key = hashlib.sha256(f"product\n{emitter_digest('search')}".encode()).hexdigest()
        code = compile_module(_module, key, cache_dir)
        self.explore: Callable[[int], int] = code.function("explore", ctypes.c_int64, [ADDRESS])
        self.fill: Callable[[int], int] = code.function("fill", ctypes.c_int64, [ADDRESS])


def _module() -> Module:
    module = Module()
    _ReadingEmitter(module, "explore", fills=False).emit()
    _ReadingEmitter(module, "fill", fills=True).emit()
    return module


class _ReadingEmitter:
    """Emits one of the functions."""

    def __init__(self, module: Module, name: str, *, fills: bool) -> None:
        self.b, (reading,) = begin_function(module, name, I64, reading=POINTER)
        numbers = (ProductCell.COUNT, ProductCell.KINDS, ProductCell.ALPHABET, ProductCell.RESTS)
        self.cells = [
            self.b.load_at(reading, cell, I64 if cell in numbers else POINTER) for cell in range(ProductCell.CELLS)
        ]
        self.fills = fills
        self.count = self.b.variable(I64, self.cells[ProductCell.COUNT])
        self.edges = self.b.variable(I64, i64(0))

    def emit(self) -> None:
        b, count, offsets = self.b, self.count, self.cells[ProductCell.OFFSETS]
        node = b.variable(I64, i64(0))
        with b.while_(lambda: b.icmp_unsigned("<", node.get(), count.get())):
            here = node.get()
            state = self.wide(ProductCell.STATE, here, I32)
            ways = b.mul(self.wide(ProductCell.ENTRY, here, I16), self.cells[ProductCell.ALPHABET])
            with b.for_range(b.load_at(offsets, state), b.load_at(offsets, b.add(state, i64(1)))) as edge:
                self.follow(ways, edge)
            with self.read(ways, state) as way:
                found = self.node(state, way)
                with b.if_else(b.icmp_unsigned("==", found, here)) as (stays, moves):
                    with stays:
                        b.store_at(self.cells[ProductCell.STAYS], here, b.trunc(i64(1), I8))
                    with moves:
                        self.edge(found, self.cells[ProductCell.RESTS])
            node.add(i64(1))
            if not self.fills:
                b.store_at(self.cells[ProductCell.ENDS], node.get(), self.edges.get())
        b.ret(count.get())
        b.finish()

    def follow(self, ways: Value, edge: Value) -> None:
        """Emits the way from a pair along an edge of the graph."""
        b = self.b
        label, target = self.wide(ProductCell.LABELS, edge, I16), self.wide(ProductCell.TARGETS, edge, I32)
        before = self.edges.get()
        with b.if_(b.icmp_unsigned("!=", target, i64(NOWHERE))), self.read(ways, target) as way:
            self.edge(self.node(target, way), label)
        with b.if_(b.icmp_unsigned("==", self.edges.get(), before)):
            self.edge(i64(NOWHERE), label)

    @contextmanager
    def read(self, ways: Value, state: Value) -> Iterator[Value]:
        """A loop over the ways to read a state."""
        letter = self.b.add(ways, self.wide(ProductCell.LETTERS, state, I16))
        first, end = (self.wide(ProductCell.WAYS, self.b.add(letter, i64(more)), I32) for more in (0, 1))
        with self.b.for_range(first, end) as way:
            yield way

    def node(self, state: Value, way: Value) -> Value:
        """The number of the node that a way to read a state leads to. While nodes are explored it may be a new one."""
        b, ids = self.b, self.cells[ProductCell.IDS]
        entry = self.wide(ProductCell.ENTRIES, way, I16)
        place = b.add(b.mul(state, self.cells[ProductCell.KINDS]), entry)
        number = b.variable(I64, b.load_wide(ids, place, I32))
        if not self.fills:
            with b.if_(b.icmp_unsigned("==", number.get(), i64(0))):
                b.store_at(self.cells[ProductCell.STATE], self.count.get(), b.trunc(state, I32))
                b.store_at(self.cells[ProductCell.ENTRY], self.count.get(), b.trunc(entry, I16))
                self.count.add(i64(1))
                number.set(self.count.get())
                b.store_at(ids, place, b.trunc(number.get(), I32))
        return b.sub(number.get(), i64(1))

    def edge(self, target: Value, label: Value) -> None:
        """One more edge of the node that is looked at."""
        if self.fills:
            self.b.store_at(self.cells[ProductCell.NEW_TARGETS], self.edges.get(), self.b.trunc(target, I32))
            self.b.store_at(self.cells[ProductCell.NEW_LABELS], self.edges.get(), self.b.trunc(label, I16))
        self.edges.add(i64(1))

    def wide(self, cell: ProductCell, index: Value, kind: str) -> Value:
        """An element of a narrow array, as an i64."""
        return self.b.zext(self.b.load_at(self.cells[cell], index, kind), I64)
