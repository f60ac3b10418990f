"""LLVM code generation for a transposition: swapping two adjacent nodes wherever they occur in a packed value."""

from functools import partial
from typing import Any

from quorate.codegen import collections
from quorate.codegen.llvm.bit_loops import each_nonzero_word, each_set_bit
from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.lookup_tables import has_initializer, table_initializer
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.llvm.words import each_word
from quorate.codegen.packing import access, ranking, sorted_collections
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import WORD, cell_layout, is_narrow, slot_type, width, word_count
from quorate.codegen.set_masks import is_enumerable
from quorate.host.question import question_digest
from quorate.language.types import BagType, MapType, NodeType, OptionType, RecordType, SeqType, SetType, Type, UnionType
from quorate.search.symmetry.permutations import symmetric_node_types, transposed_ranks

MAX_DELTA_SWAPS = 24
"""A bitset that needs more delta swaps than this is permuted element by element."""
MAX_UNROLLED_SWAPS = 64
"""A map in which more pairs of entries trade places is permuted in a loop."""
MAX_TABLE_BITS = 10
"""A compound value of at most this width is transposed by a table lookup, instead of by a branch for each part."""


class TranspositionEmitter:
    """An emitter of code that swaps the nodes `first` and `first + 1` of one node type."""

    def __init__(self, builder: LLVMBuilder, node: NodeType, first: int, *, use_tables: bool = True) -> None:
        """Pass `use_tables=False` in a table's initializer, which cannot rely on the tables of codes."""
        self.b = builder
        self.use_tables = use_tables
        self.node = node
        self.first = first

    def transpose(self, lvalue: PackedRef) -> None:
        """Emit the in-place transposition of the value at `lvalue`."""
        kind = lvalue.type
        b = self.b
        if self.node not in symmetric_node_types(kind):
            return
        match kind:
            case OptionType() | MapType() | RecordType() if self.use_tables and _has_few_codes(kind):
                code = access.load(b, lvalue)
                access.store(b, lvalue, b.load_at(self._code_table(kind), code))
            case NodeType():
                value = access.load(b, lvalue)
                low = i64(self.first)
                high = i64(self.first + 1)
                moved = b.select(b.icmp_unsigned("==", value, high), low, value)
                access.store(b, lvalue, b.select(b.icmp_unsigned("==", value, low), high, moved))
            case RecordType():
                for name in kind.fields:
                    self.transpose(access.field_ref(b, lvalue, name))
            case OptionType() | UnionType():
                self._transpose_payload(lvalue)
            case MapType():
                self._transpose_map(lvalue)
            case SeqType():
                with b.for_range(i64(0), access.seq_length(b, lvalue)) as index:
                    self.transpose(access.cell_ref(b, lvalue, index))
            case SetType() if kind.has_bits:
                self._transpose_bitset(lvalue)
            case SetType() | BagType():
                self._transpose_slots(lvalue)
            case _:
                raise TypeError(kind)

    def _transpose_payload(self, lvalue: PackedRef) -> None:
        kind: Any = lvalue.type
        b = self.b
        value = access.load(self.b, lvalue)
        if isinstance(kind, OptionType):
            with b.if_(access.is_some(b, kind, value)):
                if is_narrow(kind):
                    inner = self._transpose_value(kind.of, access.unwrap(b, kind, value))
                    access.store(b, lvalue, access.wrap_some(b, kind, inner))
                else:
                    self.transpose(access.payload_ref(b, kind, kind.of, value))
            return
        for tag, option in enumerate(kind.options):
            if self.node in symmetric_node_types(option):
                with b.if_(access.has_tag(b, kind, tag, value)):
                    if is_narrow(kind):
                        inner = self._transpose_value(option, access.extract_message(b, kind, tag, value))
                        access.store(b, lvalue, access.wrap_message(b, kind, option, inner))
                    else:
                        self.transpose(access.payload_ref(b, kind, option, value))

    def _transpose_value(self, kind: Type, value: Value) -> Value:
        """Emit the transposition of a register value and return the result. A multi-word value is changed in place."""
        lvalue = access.spill(self.b, kind, value)
        self.transpose(lvalue)
        return access.load(self.b, lvalue)

    def _transpose_map(self, lvalue: PackedRef) -> None:
        """Emit code that moves a map's entries to their transposed keys, then transposes their values."""
        kind: Any = lvalue.type
        b = self.b
        images = enumerate(transposed_ranks(kind.key_type, self.node, self.first))
        swaps = [(rank, image) for rank, image in images if rank < image]
        if len(swaps) <= MAX_UNROLLED_SWAPS:
            for swap in swaps:
                self._swap_cells(*(access.cell_ref(b, lvalue, i64(key)) for key in swap))
        else:
            table = self._rank_table(kind.key_type)
            with b.for_range(0, kind.key_type.cardinality, hint="short") as rank:
                image = b.load_at(table, rank)
                with b.if_(b.icmp_unsigned("<", rank, image)):
                    self._swap_cells(access.cell_ref(b, lvalue, rank), access.cell_ref(b, lvalue, image))
        if self.node in symmetric_node_types(kind.value_type):
            with self.b.for_range(0, kind.key_type.cardinality) as key:
                self.transpose(access.cell_ref(b, lvalue, key))

    def _swap_cells(self, left: PackedRef, right: PackedRef) -> None:
        b = self.b
        if is_narrow(left.type):
            bits = width(left.type)
            values = [access.load_bits(b, cell.address, cell.shift, bits) for cell in (left, right)]
            access.store_bits(b, left.address, left.shift, bits, values[1])
            access.store_bits(b, right.address, right.shift, bits, values[0])
            return
        for word in each_word(b, word_count(left.type)):
            saved = b.load_at(left.address, word)
            b.store_at(left.address, word, b.load_at(right.address, word))
            b.store_at(right.address, word, saved)

    def _transpose_slots(self, lvalue: PackedRef) -> None:
        """Emit code that rebuilds a bag or bounded set, since transposing its elements changes their sort order."""
        kind: Any = lvalue.type
        optional = slot_type(kind)
        b = self.b
        result = access.allocate_zeroed(self.b, kind)
        if not is_narrow(optional):
            with collections.each_element(b, lvalue) as element:
                sorted_collections.insert(b, result, self._transpose_value(kind.element, element))
            access.store(b, lvalue, access.load(b, result))
            return
        codes = b.stack_array(I64, kind.slots)
        count = b.variable(I64, i64(0))
        with sorted_collections.each_slot(b, lvalue) as (_, content):
            image = self._transpose_value(kind.element, access.unwrap(b, optional, content))
            code = access.wrap_some(b, optional, image)
            self._insert_sorted(codes, count.get(), code)
            count.add(i64(1))
        with b.for_range(0, count.get()) as index:
            access.store(b, access.cell_ref(b, result, index), b.load_at(codes, index))
        access.store(b, lvalue, access.load(b, result))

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
        b = self.b
        bits = cell_layout(kind)
        moves: dict[tuple[int, int, int], int] = {}
        for source, image in enumerate(transposed_ranks(kind.element, self.node, self.first)):
            if source < image:
                (word, shift), (to, to_shift) = (divmod(bits.offset(rank), WORD) for rank in (source, image))
                moves[word, to, to_shift - shift] = moves.get((word, to, to_shift - shift), 0) | 1 << shift
        if len(moves) > MAX_DELTA_SWAPS:
            self._transpose_sparse_bitset(lvalue)
            return
        if is_narrow(kind):
            value = access.load(b, lvalue)
            for (_, _, distance), mask in moves.items():
                changed = b.and_(b.xor(value, b.lshr(value, i64(distance))), i64(mask))
                value = b.xor(value, b.or_(changed, b.shl(changed, i64(distance))))
            access.store(b, lvalue, value)
            return
        for (word, to, distance), mask in moves.items():
            low = b.load_at(lvalue.address, word)
            high = b.load_at(lvalue.address, to)
            moved = b.lshr(high, i64(distance)) if distance >= 0 else b.shl(high, i64(-distance))
            changed = b.and_(b.xor(low, moved), i64(mask))
            b.store_at(lvalue.address, word, b.xor(low, changed))
            back = b.shl(changed, i64(distance)) if distance >= 0 else b.lshr(changed, i64(-distance))
            b.store_at(lvalue.address, to, b.xor(b.load_at(lvalue.address, to), back))

    def _transpose_sparse_bitset(self, lvalue: PackedRef) -> None:
        """Emit the permutation of a bitset one member at a time. Sets of compound elements usually have few members."""
        kind: Any = lvalue.type
        b = self.b
        table = self._rank_table(kind.element)
        result = access.allocate_zeroed(self.b, kind)
        load_word = partial(b.load_at, access.spill(b, kind, access.load(b, lvalue)).address)
        with (
            each_nonzero_word(b, range(word_count(kind)), load_word) as word,
            each_set_bit(b, load_word(word), b.mul(word, i64(WORD))) as rank,
        ):
            address, bit = collections.locate_bit(b, result, b.load_at(table, rank))
            b.store(b.or_(b.load(address), b.shl(i64(1), bit)), address)
        access.store(b, lvalue, access.load(b, result))

    def _rank_table(self, kind: Type) -> Value:
        """Return a table, filled at load time, that maps the rank of each value of a type to its transposed rank."""
        module = self.b.module
        name = self._table_name("ranks", kind)
        table = module.global_array(name, kind.cardinality)
        if not has_initializer(module, name):
            with table_initializer(module, name, attribute="optnone") as b, b.for_range(0, kind.cardinality) as rank:
                emitter = TranspositionEmitter(b, self.node, self.first, use_tables=False)
                image = emitter._transpose_value(kind, ranking.unrank(b, kind, rank))
                b.store_at(table, rank, ranking.rank(b, kind, image))
        return table

    def _code_table(self, kind: Type) -> Value:
        """Return a table, filled at load time, that maps the code of each value of a type to its transposed code."""
        module = self.b.module
        name = self._table_name("images", kind)
        table = module.global_array(name, 1 << width(kind))
        if not has_initializer(module, name):
            with table_initializer(module, name, attribute="optnone") as b, b.for_range(0, kind.cardinality) as rank:
                value = ranking.unrank(b, kind, rank)
                emitter = TranspositionEmitter(b, self.node, self.first, use_tables=False)
                b.store_at(table, value, emitter._transpose_value(kind, value))
        return table

    def _table_name(self, prefix: str, kind: Type) -> str:
        # Distinct node types may have the same `repr`.
        return f"{prefix}_{self.first}_{question_digest(self.node, kind)[:16]}"


def _has_few_codes(kind: Type) -> bool:
    return is_enumerable(kind) and width(kind) <= MAX_TABLE_BITS
