"""LLVM code generation for the product of a state graph and a Büchi automaton. A node pairs a graph state with an
entry: the automaton's state after reading that graph state, plus the acceptance bits of the transition."""

import ctypes
import enum
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from quorate.codegen.kernel import ADDRESS
from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.jit import ModuleSource, compile_module
from quorate.codegen.llvm.module import I8, I16, I32, I64, POINTER, Module, Value, i64
from quorate.search.liveness.edges_codegen import NO_TARGET
from quorate.search.liveness.graph_codegen import for_each_edge


class ProductArg(enum.IntEnum):
    """Indices into the u64 argument array of `explore` and `fill`. Each holds an address unless marked as a number."""

    OFFSETS = 0  # the state graph, laid out as in `graph_codegen`
    TARGETS = 1
    LABELS = 2
    LETTERS = 3  # the letter of each state (u16)
    ENTRY_OFFSETS = 4  # per entry and letter, the offset of its successors in ENTRIES, plus an end offset (u32)
    ENTRIES = 5  # the successor entries (u16)
    IDS = 6  # per state and entry, the node id plus 1, or 0 for none (u32)
    STATE = 7  # the graph state of each node (u32)
    ENTRY = 8  # the entry of each node (u16)
    CAN_STUTTER = 9  # per node, whether reading its state again leads to the same node (u8)
    NEW_OFFSETS = 10  # the first edge of each node, plus an end offset (u64)
    NEW_TARGETS = 11
    NEW_LABELS = 12
    NODE_COUNT = 13  # number
    ENTRY_COUNT = 14  # number
    LETTER_COUNT = 15  # number
    STUTTER_LABEL = 16  # number
    NODE_LIMIT = 17  # number
    CELLS = 18


class ProductKernel:
    """The compiled product construction, shared by all models and formulas.

    `explore(cells) -> count` numbers all nodes reachable from the initial ones and computes their edge offsets.
    It stops as soon as the count exceeds `NODE_LIMIT`.
    `fill(cells)` then writes the edges. A step that the automaton cannot read becomes an edge to `NO_TARGET`, because
    fairness must see that it is enabled. Stuttering becomes an edge where it changes the automaton's entry.
    """

    def __init__(self, cache_dir: Path | None) -> None:
        code = compile_module(ModuleSource(_build_module), cache_dir)
        self.explore: Callable[[int], int] = code.function("explore", ctypes.c_int64, [ADDRESS])
        self.fill: Callable[[int], int] = code.function("fill", ctypes.c_int64, [ADDRESS])


def _build_module() -> Module:
    module = Module()
    _ProductEmitter(module, "explore", writes_edges=False).emit()
    _ProductEmitter(module, "fill", writes_edges=True).emit()
    return module


class _ProductEmitter:
    """The emitter of the function that numbers the product's nodes or, if `writes_edges`, writes its edges."""

    def __init__(self, module: Module, name: str, *, writes_edges: bool) -> None:
        self.b, (block,) = begin_function(module, name, I64, cells=POINTER)
        numbers = range(ProductArg.NODE_COUNT, ProductArg.CELLS)
        self.cells = [
            self.b.load_at(block, cell, I64 if cell in numbers else POINTER) for cell in range(ProductArg.CELLS)
        ]
        self.writes_edges = writes_edges
        self.node_count = self.b.variable(I64, self.cells[ProductArg.NODE_COUNT])
        self.edge_count = self.b.variable(I64, i64(0))

    def emit(self) -> None:
        b, count, offsets = self.b, self.node_count, self.cells[ProductArg.OFFSETS]
        node = b.variable(I64, i64(0))
        with b.while_(lambda: b.icmp_unsigned("<", node.get(), count.get())):
            with b.if_(b.icmp_unsigned(">", count.get(), self.cells[ProductArg.NODE_LIMIT])):
                b.ret(count.get())
            current = node.get()
            state = self.load(ProductArg.STATE, current, I32)
            row = b.mul(self.load(ProductArg.ENTRY, current, I16), self.cells[ProductArg.LETTER_COUNT])
            with for_each_edge(b, offsets, state) as edge:
                self.follow_edge(row, edge)
            with self.for_each_move(row, state) as move:
                successor = self.lookup_node(state, move)
                with b.if_else(b.icmp_unsigned("==", successor, current)) as (stays, moves):
                    with stays:
                        b.store_at(self.cells[ProductArg.CAN_STUTTER], current, b.trunc(i64(1), I8))
                    with moves:
                        self.append_edge(successor, self.cells[ProductArg.STUTTER_LABEL])
            node.add(i64(1))
            if not self.writes_edges:
                b.store_at(self.cells[ProductArg.NEW_OFFSETS], node.get(), self.edge_count.get())
        b.ret(count.get())
        b.finish()

    def follow_edge(self, row: Value, edge: Value) -> None:
        b = self.b
        label, target = self.load(ProductArg.LABELS, edge, I16), self.load(ProductArg.TARGETS, edge, I32)
        before = self.edge_count.get()
        with b.if_(b.icmp_unsigned("!=", target, i64(NO_TARGET))), self.for_each_move(row, target) as move:
            self.append_edge(self.lookup_node(target, move), label)
        with b.if_(b.icmp_unsigned("==", self.edge_count.get(), before)):
            self.append_edge(i64(NO_TARGET), label)

    @contextmanager
    def for_each_move(self, row: Value, state: Value) -> Iterator[Value]:
        """Emit a loop over the automaton transitions that can read a graph state, yielding indices into ENTRIES."""
        letter = self.b.add(row, self.load(ProductArg.LETTERS, state, I16))
        first, end = (self.load(ProductArg.ENTRY_OFFSETS, self.b.add(letter, i64(delta)), I32) for delta in (0, 1))
        with self.b.for_range(first, end) as move:
            yield move

    def lookup_node(self, state: Value, move: Value) -> Value:
        """Emit the id of the node for a state and an automaton move. `explore` creates the node if it is new."""
        b, ids = self.b, self.cells[ProductArg.IDS]
        entry = self.load(ProductArg.ENTRIES, move, I16)
        index = b.add(b.mul(state, self.cells[ProductArg.ENTRY_COUNT]), entry)
        number = b.variable(I64, b.load_zext(ids, index, I32))
        if not self.writes_edges:
            with b.if_(b.icmp_unsigned("==", number.get(), i64(0))):
                b.store_at(self.cells[ProductArg.STATE], self.node_count.get(), b.trunc(state, I32))
                b.store_at(self.cells[ProductArg.ENTRY], self.node_count.get(), b.trunc(entry, I16))
                self.node_count.add(i64(1))
                number.set(self.node_count.get())
                b.store_at(ids, index, b.trunc(number.get(), I32))
        return b.sub(number.get(), i64(1))

    def append_edge(self, target: Value, label: Value) -> None:
        if self.writes_edges:
            self.b.store_at(self.cells[ProductArg.NEW_TARGETS], self.edge_count.get(), self.b.trunc(target, I32))
            self.b.store_at(self.cells[ProductArg.NEW_LABELS], self.edge_count.get(), self.b.trunc(label, I16))
        self.edge_count.add(i64(1))

    def load(self, cell: ProductArg, index: Value, kind: str) -> Value:
        """Emit a load of one element, zero-extended to i64, from the array argument that `cell` selects."""
        return self.b.zext(self.b.load_at(self.cells[cell], index, kind), I64)
