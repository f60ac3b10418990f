"""Colours from tables: what a part of a state that takes few values says of the nodes is worked out beforehand.

The tables are filled when the code is loaded, by the same emitter that emits the colours of all other parts. Of a part
that takes many values, such as a message, the rows of those that came last are kept.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from quorate.codegen.llvm.builder import Builder
from quorate.codegen.llvm.lookup_tables import filling
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.llvm.vectors import add_words
from quorate.codegen.packing.layout import WORD, StateLayout, width
from quorate.codegen.property_memo import cell_of
from quorate.codegen.set_masks import is_countable
from quorate.language.types import BagType, MapType, NodeType, SeqType, SetType, Type
from quorate.search.symmetry.permutations import nodes_in, starts
from quorate.search.symmetry.signatures_codegen import Colours, part

MOST_NUMBERS = 4096
"""The size of a table: several fit into the fastest cache."""


class Coloured(Colours):
    """Emits the colours of `Colours`, with tables. A row has a number for each node, and is added as a whole.

    Create it at the start of a function: its cache of rows lasts for one call.
    """

    def __init__(
        self,
        builder: Builder,
        variables: tuple[tuple[str, Type], ...],
        layout: StateLayout,
        colours: dict[NodeType, Value],
    ) -> None:
        super().__init__(builder, variables, layout, colours)
        nodes = sum(node.n for node in colours)
        self.row = 1 << (nodes - 1).bit_length() if nodes < 8 else -(-nodes // 8) * 8
        """The numbers in a row: whole vectors."""
        self.sums = builder.stack_array(I64, self.row)
        self.kept_bits = max(1, (MOST_NUMBERS // self.row).bit_length() - 1)
        self.keys = builder.stack_array(I64, 1 << self.kept_bits)
        self.kept = builder.stack_array(I64, self.row << self.kept_bits)
        with builder.for_range(0, 1 << self.kept_bits) as number:
            builder.store_at(self.keys, number, i64(-1))

    def refine(self, state: Value) -> None:
        b = self.b
        for number in range(self.row):
            b.store_at(self.sums, number, i64(0))
        super().refine(state)
        for node, sums in self._by_type(b, self.sums).items():
            for one in range(node.n):
                b.store_at(self.colours[node], one, b.add(b.load_at(self.colours[node], one), b.load_at(sums, one)))

    def colour_variable(self, kind: Type, value: Value, place: int) -> None:
        """Add what one variable says of the nodes to their colours."""
        b = self.b
        if self.colours.keys().isdisjoint(nodes_in(kind)):
            return
        match kind:
            case _ if is_countable(kind) and self._is_small(1 << min(WORD, width(kind))):
                table = self._table(place, 1 << width(kind), lambda inner, row: _fill_value(inner, row, kind, place))
                self._add(table, self.code(kind, value))
            case SetType() if kind.has_bits and self._is_small(kind.element.cardinality):
                ranks = kind.element.cardinality
                table = self._table(place, ranks, lambda inner, row: _fill_set(inner, row, kind, place))
                for each in self.ranks_in(kind, value):
                    with each as rank:
                        self._add(table, rank)
            case MapType() if is_countable(kind.value_type) and self._is_small(
                kind.key_type.cardinality << min(WORD, width(kind.value_type))
            ):
                bits, keys = width(kind.value_type), kind.key_type.cardinality
                table = self._table(place, keys << bits, lambda inner, row: _fill_map(inner, row, kind, place))
                whole = self.spilled(kind, value)
                for key in range(keys):
                    cell = self.cell(whole, i64(key))
                    self._add(table, b.add(self.load_bits(cell.address, cell.shift, bits), i64(key << bits)))
            case MapType() if self._can_be_kept(width(kind.value_type) + kind.key_type.cardinality.bit_length()):
                whole = self.spilled(kind, value)
                with b.for_range(0, kind.key_type.cardinality) as rank:
                    item = self.load(self.cell(whole, rank))
                    code = b.or_(self.code(kind.value_type, item), b.shl(rank, i64(width(kind.value_type))))
                    with self._unless_kept(code, place):
                        self.colour_entry(kind, self.unrank(kind.key_type, rank), item, place)
            case SetType() | BagType() | SeqType() if self._can_be_kept(width(kind.element)):
                elements = self.each_element(self.spilled(kind, value))
                with elements as element, self._unless_kept(self.code(kind.element, element), place):
                    self.colour(kind.element, element, part(place, 0), lambda: i64(0))
            case _:
                super().colour_variable(kind, value, place)

    def _is_small(self, rows: int) -> bool:
        return rows * self.row <= MOST_NUMBERS

    def _can_be_kept(self, bits: int) -> bool:
        """True if so many bits leave room in a key for the number of a variable, and no key is all ones."""
        return bits + len(self.variables).bit_length() < WORD

    def _by_type(self, b: Builder, row: Value) -> dict[NodeType, Value]:
        """Where the numbers of each type of nodes lie in a row."""
        nodes = tuple(self.colours)
        return {node: b.at(row, start) for node, start in zip(nodes, starts(nodes), strict=True)}

    def _add(self, table: Value, row: Value) -> None:
        """Add a row of a table to the colours."""
        add_words(self.b, self.sums, self.b.at(table, self.b.mul(row, i64(self.row))), self.row)

    @contextmanager
    def _unless_kept(self, code: Value, place: int) -> Iterator[None]:
        """Add the cached row for a code of the variable at `place`. On a miss, the body computes that row first."""
        b = self.b
        key = b.or_(b.shl(code, i64(len(self.variables).bit_length())), i64(place))
        number = cell_of(b, [key], self.kept_bits)
        with b.if_(b.icmp_unsigned("!=", b.load_at(self.keys, number), key), likely=False):
            b.store_at(self.keys, number, key)
            row, colours = b.at(self.kept, b.mul(number, i64(self.row))), self.colours
            for one in range(self.row):
                b.store_at(row, one, i64(0))
            self.colours = self._by_type(b, row)
            yield
            self.colours = colours
        self._add(self.kept, number)

    def _table(self, place: int, rows: int, fill: Callable[[Colours, Callable[[Value], None]], None]) -> Value:
        """A table for the variable at a place, filled by a function of its own."""
        module = self.b.module
        table = module.array(f"colours_{place}", rows * self.row)
        with filling(module, f"colours_{place}", effort="optnone") as b:
            inner = Colours(b, self.variables, self.layout, dict.fromkeys(self.colours, table))
            fill(inner, lambda row: inner.colours.update(self._by_type(b, b.at(table, b.mul(row, i64(self.row))))))
        return table


def _fill_set(inner: Colours, begin_row: Callable[[Value], None], kind: Any, place: int) -> None:
    with inner.b.for_range(0, kind.element.cardinality) as rank:
        begin_row(rank)
        inner.colour(kind.element, inner.unrank(kind.element, rank), part(place, 0), lambda: i64(0))


def _fill_map(inner: Colours, begin_row: Callable[[Value], None], kind: Any, place: int) -> None:
    b, bits = inner.b, width(kind.value_type)
    with b.for_range(0, kind.key_type.cardinality) as key, b.for_range(0, kind.value_type.cardinality) as rank:
        item = inner.unrank(kind.value_type, rank)
        begin_row(b.add(b.shl(key, i64(bits)), inner.code(kind.value_type, item)))
        inner.colour_entry(kind, inner.unrank(kind.key_type, key), item, place)


def _fill_value(inner: Colours, begin_row: Callable[[Value], None], kind: Type, place: int) -> None:
    with inner.b.for_range(0, kind.cardinality) as rank:
        value = inner.unrank(kind, rank)
        begin_row(inner.code(kind, value))
        inner.colour(kind, value, place, lambda: i64(0))
