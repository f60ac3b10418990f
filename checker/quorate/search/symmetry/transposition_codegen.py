"""LLVM code generation for a transposition: swapping two adjacent nodes wherever they occur in a packed value."""

from __future__ import annotations

from typing import Any

from quorate.codegen.collections import CollectionEmitter
from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.lookup_tables import has_initializer, table_initializer
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.llvm.words import each_word
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import WORD, cell_layout, is_narrow, slot_type, width, word_count
from quorate.host.digest import digest
from quorate.language.types import BagType, MapType, NodeType, OptionType, RecordType, SeqType, SetType, Type, UnionType
from quorate.search.symmetry.permutations import symmetric_node_types, transposed_ranks

MAX_DELTA_SWAPS = 24
"""A bitset that needs more delta swaps than this is permuted element by element."""
MAX_UNROLLED_SWAPS = 64
"""A map in which more pairs of entries trade places is permuted in a loop."""


class TranspositionEmitter(CollectionEmitter):
    """An emitter of code that swaps the nodes `first` and `first + 1` of one node type."""

    def __init__(self, builder: LLVMBuilder, node: NodeType, first: int) -> None:
        super().__init__(builder)
        self.node, self.first = node, first

    def transpose(self, lvalue: PackedRef) -> None:
        """Emit the in-place transposition of the value at `lvalue`."""
        kind, b = lvalue.type, self.b
        if self.node not in symmetric_node_types(kind):
            return
        match kind:
            case NodeType():
                value, low, high = self.load(lvalue), i64(self.first), i64(self.first + 1)
                moved = b.select(b.icmp_unsigned("==", value, high), low, value)
                self.store(lvalue, b.select(b.icmp_unsigned("==", value, low), high, moved))
            case RecordType():
                for name in kind.fields:
                    self.transpose(self.field_ref(lvalue, name))
            case OptionType() | UnionType():
                self._transpose_payload(lvalue)
            case MapType():
                self._transpose_map(lvalue)
            case SeqType():
                with b.for_range(i64(0), self.seq_length(lvalue)) as index:
                    self.transpose(self.cell_ref(lvalue, index))
            case SetType() if kind.has_bits:
                self._transpose_bitset(lvalue)
            case SetType() | BagType():
                self._transpose_slots(lvalue)
            case _:
                raise TypeError(kind)

    def _transpose_payload(self, lvalue: PackedRef) -> None:
        kind: Any = lvalue.type
        b, value = self.b, self.load(lvalue)
        if isinstance(kind, OptionType):
            with b.if_(self.is_some(kind, value)):
                if is_narrow(kind):
                    self.store(lvalue, self.wrap_some(kind, self._transpose_value(kind.of, self.unwrap(kind, value))))
                else:
                    self.transpose(self.payload_ref(kind, kind.of, value))
            return
        for tag, option in enumerate(kind.options):
            if self.node in symmetric_node_types(option):
                with b.if_(self.has_tag(kind, tag, value)):
                    if is_narrow(kind):
                        inner = self._transpose_value(option, self.extract_message(kind, tag, value))
                        self.store(lvalue, self.wrap_message(kind, option, inner))
                    else:
                        self.transpose(self.payload_ref(kind, option, value))

    def _transpose_value(self, kind: Type, value: Value) -> Value:
        """Emit the transposition of a register value and return the result. A multi-word value is changed in place."""
        lvalue = self.spill(kind, value)
        self.transpose(lvalue)
        return self.load(lvalue)

    def _transpose_map(self, lvalue: PackedRef) -> None:
        """Emit code that moves a map's entries to their transposed keys, then transposes their values."""
        kind: Any = lvalue.type
        b = self.b
        images = enumerate(transposed_ranks(kind.key_type, self.node, self.first))
        swaps = [(rank, image) for rank, image in images if rank < image]
        if len(swaps) <= MAX_UNROLLED_SWAPS:
            for swap in swaps:
                self._swap_cells(*(self.cell_ref(lvalue, i64(key)) for key in swap))
        else:
            table = self._rank_table(kind.key_type)
            with b.for_range(0, kind.key_type.cardinality, hint="short") as rank:
                image = b.load_at(table, rank)
                with b.if_(b.icmp_unsigned("<", rank, image)):
                    self._swap_cells(self.cell_ref(lvalue, rank), self.cell_ref(lvalue, image))
        if self.node in symmetric_node_types(kind.value_type):
            with self.b.for_range(0, kind.key_type.cardinality) as key:
                self.transpose(self.cell_ref(lvalue, key))

    def _swap_cells(self, left: PackedRef, right: PackedRef) -> None:
        b = self.b
        if is_narrow(left.type):
            bits = width(left.type)
            values = [self.load_bits(cell.address, cell.shift, bits) for cell in (left, right)]
            self.store_bits(left.address, left.shift, bits, values[1])
            self.store_bits(right.address, right.shift, bits, values[0])
            return
        for word in each_word(b, word_count(left.type)):
            saved = b.load_at(left.address, word)
            b.store_at(left.address, word, b.load_at(right.address, word))
            b.store_at(right.address, word, saved)

    def _transpose_slots(self, lvalue: PackedRef) -> None:
        """Emit code that rebuilds a bag or bounded set, since transposing its elements changes their sort order."""
        kind: Any = lvalue.type
        optional, b, result = slot_type(kind), self.b, self.allocate_zeroed(kind)
        if not is_narrow(optional):
            with self.each_element(lvalue) as element:
                self.insert(result, self._transpose_value(kind.element, element))
            self.store(lvalue, self.load(result))
            return
        codes, count = b.stack_array(I64, kind.slots), b.variable(I64, i64(0))
        with self.each_slot(lvalue) as (_, content):
            code = self.wrap_some(optional, self._transpose_value(kind.element, self.unwrap(optional, content)))
            self._insert_sorted(codes, count.get(), code)
            count.add(i64(1))
        with b.for_range(0, count.get()) as index:
            self.store(self.cell_ref(result, index), b.load_at(codes, index))
        self.store(lvalue, self.load(result))

    def _insert_sorted(self, codes: Value, count: Value, code: Value) -> None:
        b = self.b
        position = b.variable(I64, count)
        with b.region("place") as done, b.while_(lambda: b.icmp_unsigned("!=", position.get(), i64(0))):
            previous = b.sub(position.get(), i64(1))
            other = b.load_at(codes, previous)
            b.branch_if(b.icmp_unsigned("<=", other, code), done)
            b.store_at(codes, position.get(), other)
            position.set(previous)
        b.store_at(codes, position.get(), code)

    def _transpose_bitset(self, lvalue: PackedRef) -> None:
        """Emit the permutation of a bitset by delta swaps: bits that move the same distance are swapped together."""
        kind: Any = lvalue.type
        b, bits = self.b, cell_layout(kind)
        moves: dict[tuple[int, int, int], int] = {}
        for source, image in enumerate(transposed_ranks(kind.element, self.node, self.first)):
            if source < image:
                (word, shift), (to, to_shift) = (divmod(bits.offset(rank), WORD) for rank in (source, image))
                moves[word, to, to_shift - shift] = moves.get((word, to, to_shift - shift), 0) | 1 << shift
        if len(moves) > MAX_DELTA_SWAPS:
            self._transpose_sparse_bitset(lvalue)
            return
        if is_narrow(kind):
            value = self.load(lvalue)
            for (_, _, distance), mask in moves.items():
                changed = b.and_(b.xor(value, b.lshr(value, i64(distance))), i64(mask))
                value = b.xor(value, b.or_(changed, b.shl(changed, i64(distance))))
            self.store(lvalue, value)
            return
        for (word, to, distance), mask in moves.items():
            low, high = b.load_at(lvalue.address, word), b.load_at(lvalue.address, to)
            moved = b.lshr(high, i64(distance)) if distance >= 0 else b.shl(high, i64(-distance))
            changed = b.and_(b.xor(low, moved), i64(mask))
            b.store_at(lvalue.address, word, b.xor(low, changed))
            back = b.shl(changed, i64(distance)) if distance >= 0 else b.lshr(changed, i64(-distance))
            b.store_at(lvalue.address, to, b.xor(b.load_at(lvalue.address, to), back))

    def _transpose_sparse_bitset(self, lvalue: PackedRef) -> None:
        """Emit the permutation of a bitset one member at a time. Sets of compound elements usually have few members."""
        kind: Any = lvalue.type
        b, table, result = self.b, self._rank_table(kind.element), self.allocate_zeroed(kind)
        for iteration in self.bitset_word_loops(kind, self.load(lvalue)):
            with iteration as rank:
                address, bit = self.locate_bit(result, b.load_at(table, rank))
                b.store(b.or_(b.load(address), b.shl(i64(1), bit)), address)
        self.store(lvalue, self.load(result))

    def _rank_table(self, kind: Type) -> Value:
        """Return a table, filled at load time, that maps the rank of each value of a type to its transposed rank."""
        module = self.b.module
        name = f"ranks_{self.first}_{digest(f'{self.node!r}{kind!r}')[:16]}"
        table = module.global_array(name, kind.cardinality)
        if not has_initializer(module, name):
            with table_initializer(module, name, attribute="optnone") as b, b.for_range(0, kind.cardinality) as rank:
                emitter = TranspositionEmitter(b, self.node, self.first)
                image = emitter._transpose_value(kind, emitter.unrank(kind, rank))
                b.store_at(table, rank, emitter.rank(kind, image))
        return table
