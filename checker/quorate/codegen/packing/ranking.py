"""Code generation for the rank of a value, its position among all values of its type, and for the inverse."""

from quorate.codegen.llvm.builder import LLVMBuilder
from quorate.codegen.llvm.lookup_tables import has_initializer, table_initializer
from quorate.codegen.llvm.module import I64, Value, i64
from quorate.codegen.packing import access
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import TypeTooWide, is_narrow
from quorate.host.digest import digest
from quorate.language.types import MapType, OptionType, RecordType, SeqType, Type, UnionType

MAX_UNRANK_TABLE_SIZE = 1 << 14
"""The most values for which `unrank` builds a lookup table. A search reads few of them, but all are filled."""


def rank(b: LLVMBuilder, kind: Type, value: Value) -> Value:
    """Emit the rank of a value: its zero-based position in the order of its type."""
    if kind.cardinality == 0:
        # Unreachable: the value comes from a loop over an empty collection literal.
        return i64(0)
    if kind.is_scalar:
        return access.to_packed(b, kind, value)
    if not is_narrow(kind):
        raise TypeTooWide(f"{kind.describe()} is too wide to be a map key or a set element")
    if kind.has_bits:
        return value
    ref = access.spill(b, kind, value)
    match kind:
        case OptionType() if kind.of.cardinality == 0:
            # The element type of a literal that contains only None.
            return i64(0)
        case OptionType():
            # None has rank 0.
            shifted = b.add(rank(b, kind.of, access.unwrap(b, kind, value)), i64(1))
            return b.select(access.is_some(b, kind, value), shifted, i64(0))
        case UnionType():
            # The payload occupies the same bits for every message type.
            tag = access.tag(b, kind, value)
            code = access.extract_message(b, kind, 0, value)
            total = i64(0)
            for position, option in enumerate(kind.options):
                candidate = b.add(rank(b, option, code), i64(kind.offsets[option.name]))
                total = b.select(b.icmp_unsigned("==", tag, i64(position)), candidate, total)
            return total
        case RecordType():
            total = i64(0)
            for name, field in kind.fields.items():
                digit = rank(b, field, access.load(b, access.field_ref(b, ref, name)))
                total = b.add(b.mul(total, i64(field.cardinality)), digit)
            return total
        case MapType():
            return _rank_cells(b, ref, kind.value_type, i64(kind.key_type.cardinality))
        case SeqType():
            length = access.seq_length(b, ref)
            offset = i64(0)
            for size in range(1, kind.max_len + 1):
                reached = b.icmp_unsigned(">=", length, i64(size))
                offset = b.select(reached, i64(kind.rank_offset(size)), offset)
            return b.add(offset, _rank_cells(b, ref, kind.element, length))
    raise TypeTooWide(f"{kind.describe()} cannot be a map key or a set element")


def _rank_cells(b: LLVMBuilder, ref: PackedRef, element: Type, count: Value) -> Value:
    """Emit the number whose digits are the ranks of the first `count` cells, most significant first."""
    if element.cardinality == 0:
        return i64(0)
    total = b.variable(I64, i64(0))
    with b.for_range(i64(0), count) as index:
        digit = rank(b, element, access.load(b, access.cell_ref(b, ref, index)))
        total.set(b.add(b.mul(total.get(), i64(element.cardinality)), digit))
    return total.get()


def unrank(b: LLVMBuilder, kind: Type, rank: Value, *, use_tables: bool = False) -> Value:
    """Emit the value that has the given rank; the inverse of `rank`. With `use_tables`, a small record or message
    is read from a lookup table, so the module must run its table initializers."""
    if not use_tables or not _needs_unrank_table(kind):
        return _compute_unrank(b, kind, rank, use_tables=use_tables)
    name = "codes_" + digest(repr(kind))[:20]
    table = b.module.global_array(name, kind.cardinality)
    if not has_initializer(b.module, name):
        with table_initializer(b.module, name) as filler, filler.for_range(0, kind.cardinality) as index:
            filler.store_at(table, index, access.to_packed(filler, kind, unrank(filler, kind, index)))
    # A union or an option unranks every alternative before it selects one, so `rank` may be out of range.
    in_range = b.icmp_unsigned("<", rank, i64(kind.cardinality))
    return access.from_code(b, kind, b.load_at(table, b.select(in_range, rank, i64(0))))


def _needs_unrank_table(kind: Type) -> bool:
    """Return True for a small type whose unranking needs division or several candidates, so that a table is faster."""
    if not isinstance(kind, RecordType | UnionType) or not is_narrow(kind):
        return False
    if not 0 < kind.cardinality <= MAX_UNRANK_TABLE_SIZE:
        return False
    if isinstance(kind, UnionType):
        return True
    later_fields = list(kind.fields.values())[1:]
    return any(field.cardinality & (field.cardinality - 1) for field in later_fields)


def _compute_unrank(b: LLVMBuilder, kind: Type, rank: Value, *, use_tables: bool) -> Value:
    if kind.is_scalar:
        return access.from_code(b, kind, rank)
    if kind.has_bits:
        return rank
    match kind:
        case OptionType() if kind.of.cardinality == 0:
            return i64(0)
        case OptionType():
            inner = access.wrap_some(b, kind, unrank(b, kind.of, b.sub(rank, i64(1)), use_tables=use_tables))
            return b.select(b.icmp_unsigned("==", rank, i64(0)), i64(0), inner)
        case UnionType():
            value = i64(0)
            for option in kind.options:
                offset = i64(kind.offsets[option.name])
                message = unrank(b, option, b.sub(rank, offset), use_tables=use_tables)
                candidate = access.wrap_message(b, kind, option, message)
                value = b.select(b.icmp_unsigned(">=", rank, offset), candidate, value)
            return value
        case RecordType():
            ref = access.allocate_zeroed(b, kind)
            for name, field in reversed(kind.fields.items()):
                size = i64(field.cardinality)
                digit = b.urem(rank, size)
                rank = b.udiv(rank, size)
                access.store(b, access.field_ref(b, ref, name), unrank(b, field, digit, use_tables=use_tables))
            return access.load(b, ref)
        case MapType():
            ref = access.allocate_zeroed(b, kind)
            _unrank_cells(b, ref, kind.value_type, i64(kind.key_type.cardinality), rank, use_tables=use_tables)
            return access.load(b, ref)
        case SeqType():
            ref = access.allocate_zeroed(b, kind)
            length = i64(0)
            offset = i64(0)
            for n in range(1, kind.max_len + 1):
                reached = b.icmp_unsigned(">=", rank, i64(kind.rank_offset(n)))
                length = b.select(reached, i64(n), length)
                offset = b.select(reached, i64(kind.rank_offset(n)), offset)
            access.set_seq_length(b, ref, length)
            _unrank_cells(b, ref, kind.element, length, b.sub(rank, offset), use_tables=use_tables)
            return access.load(b, ref)
    raise TypeTooWide(f"{kind.describe()} cannot be a map key or a set element")


def _unrank_cells(
    b: LLVMBuilder, ref: PackedRef, element: Type, count: Value, rank: Value, *, use_tables: bool
) -> None:
    if element.cardinality == 0:
        return
    remaining = b.variable(I64, rank)
    with b.for_range(i64(0), count) as index:
        size = i64(element.cardinality)
        digit = b.urem(remaining.get(), size)
        remaining.set(b.udiv(remaining.get(), size))
        backwards = b.sub(b.sub(count, i64(1)), index)
        access.store(b, access.cell_ref(b, ref, backwards), unrank(b, element, digit, use_tables=use_tables))
