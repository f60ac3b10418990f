"""Code generation for bags and bounded sets, whose slots are kept sorted so that each value has one encoding.

Occupied slots come first, in element order. Insertion and removal are emitted as one function per collection type,
because models use them in many places.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import reduce

from quorate.codegen.llvm.builder import LLVMBuilder, MutableLocal, begin_function
from quorate.codegen.llvm.module import I1, I64, POINTER, BasicBlock, Value, bool_constant, i64
from quorate.codegen.llvm.words import WordArray, each_word
from quorate.codegen.packing import access
from quorate.codegen.packing.access import PackedRef
from quorate.codegen.packing.layout import TypeTooWide, cell_layout, is_narrow, slot_type, word_count
from quorate.host.digest import digest
from quorate.language.types import BagType, MapType, OptionType, RecordType, SeqType, SetType, Type, UnionType

FEW_SLOTS = 6
"""Up to this many slots, processing all of them costs less than one mispredicted branch."""


def has_few_slots(kind: Type) -> bool:
    """Return True for a bag or bounded set whose slots each fit in a word and are few enough for branchless code."""
    return (
        isinstance(kind, SetType | BagType)
        and not kind.has_bits
        and kind.slots <= FEW_SLOTS
        and is_narrow(slot_type(kind))
    )


def equal(b: LLVMBuilder, kind: Type, left: Value, right: Value) -> Value:
    if is_narrow(kind):
        return b.icmp_unsigned("==", left, right)
    return WordArray.load(b, left, word_count(kind)).equals(WordArray.load(b, right, word_count(kind)))


def less_than(b: LLVMBuilder, kind: Type, left: Value, right: Value) -> Value:
    """Emit a test that `left` precedes `right` in the order of their type."""
    if is_narrow(kind):
        # Codes are ordered like their values.
        return b.icmp_unsigned("<", access.to_packed(b, kind, left), access.to_packed(b, kind, right))
    is_less = b.variable(I1, bool_constant(False))
    with b.region("compared") as done:
        _compare(b, kind, left, right, is_less, done)
    return is_less.get()


def _compare(b: LLVMBuilder, kind: Type, left: Value, right: Value, is_less: MutableLocal, done: BasicBlock) -> None:
    """Emit a lexicographic comparison that sets `is_less` and branches to `done` at the first difference."""
    if is_narrow(kind):
        return _compare_words(b, access.to_packed(b, kind, left), access.to_packed(b, kind, right), is_less, done)
    left_ref = PackedRef(kind, left)
    right_ref = PackedRef(kind, right)
    match kind:
        case OptionType():
            _compare_words(b, b.load(left), b.load(right), is_less, done)
            with b.if_(access.is_some(b, kind, left)):
                _compare(b, kind.of, access.unwrap(b, kind, left), access.unwrap(b, kind, right), is_less, done)
        case UnionType():
            _compare_words(b, b.load(left), b.load(right), is_less, done)
            for position, option in enumerate(kind.options):
                with b.if_(access.has_tag(b, kind, position, left)):
                    pair = (
                        access.extract_message(b, kind, position, left),
                        access.extract_message(b, kind, position, right),
                    )
                    _compare(b, option, *pair, is_less, done)
        case RecordType():
            for name, field in kind.fields.items():
                pair = (
                    access.load(b, access.field_ref(b, left_ref, name)),
                    access.load(b, access.field_ref(b, right_ref, name)),
                )
                _compare(b, field, *pair, is_less, done)
        case SetType(capacity=None):
            # The greatest element in which the sets differ decides the order.
            last = word_count(kind) - 1
            for index in each_word(b, word_count(kind)):
                word = last - index if isinstance(index, int) else b.sub(i64(last), index)
                _compare_words(b, b.load_at(left, word), b.load_at(right, word), is_less, done)
        case MapType():
            _compare_cells(b, left_ref, right_ref, i64(kind.key_type.cardinality), is_less, done)
        case SeqType():
            length = access.seq_length(b, left_ref)
            _compare_words(b, length, access.seq_length(b, right_ref), is_less, done)
            _compare_cells(b, left_ref, right_ref, length, is_less, done)
        case _:
            raise TypeTooWide(f"values of {kind.describe()} cannot be ordered")
    return None


def _compare_words(b: LLVMBuilder, left: Value, right: Value, is_less: MutableLocal, done: BasicBlock) -> None:
    with b.if_(b.icmp_unsigned("!=", left, right)):
        is_less.set(b.icmp_unsigned("<", left, right))
        b.branch(done)


def _compare_cells(
    b: LLVMBuilder, left: PackedRef, right: PackedRef, count: Value, is_less: MutableLocal, done: BasicBlock
) -> None:
    with b.for_range(i64(0), count) as index:
        pair = access.load(b, access.cell_ref(b, left, index)), access.load(b, access.cell_ref(b, right, index))
        _compare(b, cell_layout(left.type).kind, *pair, is_less, done)


@contextmanager
def each_slot(b: LLVMBuilder, ref: PackedRef) -> Iterator[tuple[Value, Value]]:
    """Emit a loop over the occupied slots, yielding each slot's index and its contents as an option."""
    kind = ref.type
    assert isinstance(kind, SetType | BagType)
    with b.region("slots") as done, b.for_range(0, kind.slots) as index:
        entry = access.load(b, access.cell_ref(b, ref, index))
        b.branch_if(b.not_(access.is_some(b, slot_type(kind), entry)), done)
        yield index, entry


def load_slots(b: LLVMBuilder, ref: PackedRef) -> list[Value]:
    """Load the codes in all slots of a small collection. An empty slot has code 0."""
    return [access.load(b, access.cell_ref(b, ref, i64(index))) for index in range(cell_layout(ref.type).count)]


def insert(b: LLVMBuilder, ref: PackedRef, item: Value) -> Value:
    """Insert `item`, unless a set already contains it; return an i1 that is true if the collection overflowed."""
    return _call_helper(b, "insert", _emit_insert, ref, item)


def remove(b: LLVMBuilder, ref: PackedRef, item: Value) -> None:
    """Remove one occurrence of `item`, if it is present."""
    _call_helper(b, "remove", _emit_remove, ref, item)


def _call_helper(
    b: LLVMBuilder, name: str, emit_body: Callable[[LLVMBuilder, PackedRef, Value], None], ref: PackedRef, item: Value
) -> Value:
    """Call the helper function `name` for this collection type on `ref` and `item`, emitting it on first use."""
    kind = ref.type
    module = b.module
    entry_type = slot_type(kind)
    label = f"{name}.{digest(repr(kind))[:16]}"
    if label not in module.functions:
        llvm_type = I64 if is_narrow(entry_type) else POINTER
        helper, (address, shift, entry) = begin_function(module, label, I1, address=POINTER, shift=I64, item=llvm_type)
        helper.function.internal = True
        if has_few_slots(kind):
            # A real call would force the state out of registers and into memory.
            helper.function.attributes.append("alwaysinline")
        emit_body(helper, PackedRef(kind, address, shift), entry)
    offset = i64(ref.shift) if isinstance(ref.shift, int) else ref.shift
    return b.call(module.functions[label], [ref.address, offset, access.wrap_some(b, entry_type, item)])


def _emit_insert(b: LLVMBuilder, ref: PackedRef, entry: Value) -> None:
    kind = ref.type
    assert isinstance(kind, SetType | BagType)
    if not kind.slots:
        b.ret(bool_constant(True))
        return
    if has_few_slots(kind):
        _emit_branchless_insert(b, ref, entry)
        return
    entry_type = slot_type(kind)
    last = i64(kind.slots - 1)
    position = b.variable(I64, last)
    with b.region("place") as search_end, b.for_range(0, kind.slots) as index:
        current = access.load(b, access.cell_ref(b, ref, index))
        if isinstance(kind, SetType):
            with b.if_(equal(b, entry_type, current, entry)):
                b.ret(bool_constant(False))
        position.set(index)
        b.branch_if(b.not_(access.is_some(b, entry_type, current)), search_end)
        b.branch_if(less_than(b, entry_type, entry, current), search_end)
    with b.if_(access.is_some(b, entry_type, access.load(b, access.cell_ref(b, ref, last)))):
        b.ret(bool_constant(True))
    with b.for_range(position.get(), last) as moved:
        # Shift the later elements up by one slot, starting with the last.
        above = b.sub(b.add(last, position.get()), moved)
        access.store(b, access.cell_ref(b, ref, above), access.load(b, access.cell_ref(b, ref, b.sub(above, i64(1)))))
    access.store(b, access.cell_ref(b, ref, position.get()), entry)
    b.ret(bool_constant(False))


def _emit_branchless_insert(b: LLVMBuilder, ref: PackedRef, entry: Value) -> None:
    codes = load_slots(b, ref)
    if isinstance(ref.type, SetType):
        with b.if_(reduce(b.or_, (b.icmp_unsigned("==", code, entry) for code in codes))):
            b.ret(bool_constant(False))
    with b.if_(b.icmp_unsigned("!=", codes[-1], i64(0)), likely=False):
        b.ret(bool_constant(True))
    for index, code in enumerate(codes):
        # Subtracting 1 makes an empty slot sort last. Each slot keeps the smaller code and passes on the larger.
        stays = b.icmp_unsigned("<", b.sub(code, i64(1)), b.sub(entry, i64(1)))
        access.store(b, access.cell_ref(b, ref, i64(index)), b.select(stays, code, entry))
        entry = b.select(stays, entry, code)
    b.ret(bool_constant(False))


def _emit_branchless_remove(b: LLVMBuilder, ref: PackedRef, entry: Value) -> None:
    codes = load_slots(b, ref)
    is_shifted = bool_constant(False)
    for index, (code, following) in enumerate(zip(codes, [*codes[1:], i64(0)], strict=False)):
        is_shifted = b.or_(is_shifted, b.icmp_unsigned("==", code, entry))
        access.store(b, access.cell_ref(b, ref, i64(index)), b.select(is_shifted, following, code))
    b.ret(bool_constant(False))


def _emit_remove(b: LLVMBuilder, ref: PackedRef, entry: Value) -> None:
    kind = ref.type
    assert isinstance(kind, SetType | BagType)
    if has_few_slots(kind):
        _emit_branchless_remove(b, ref, entry)
        return
    option = slot_type(kind)
    last = i64(kind.slots - 1)
    with (
        b.for_range(0, kind.slots) as index,
        b.if_(equal(b, option, access.load(b, access.cell_ref(b, ref, index)), entry)),
    ):
        with b.for_range(index, last) as later:
            access.store(
                b, access.cell_ref(b, ref, later), access.load(b, access.cell_ref(b, ref, b.add(later, i64(1))))
            )
        access.clear(b, access.cell_ref(b, ref, last))
        b.ret(bool_constant(False))
    b.ret(bool_constant(False))
