"""LLVM code generation for the profile hashes of `quorate.analyses.disk_search.disjointness_filter`."""

from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.module import I64, POINTER, Module, bool_constant, i64
from quorate.codegen.packing.layout import WORD

_SLOT_BITS = 15
PROFILE_SLOTS = 1 << _SLOT_BITS
MAX_PROFILES = PROFILE_SLOTS // 4
_CHUNK_STATES = 512
"""The number of states that each term is applied to in one loop, which vectorizes on CPUs with SIMD popcount."""


def emit_profile_hash(module: Module, words: int) -> None:
    """Emit the profile hash function for states of `words` 64-bit words.

    `profiles(states, count, terms, length, table) -> distinct`
        Insert the profile hashes into a zeroed table of `PROFILE_SLOTS`, and stop above `MAX_PROFILES`.
        Each of the `length` terms is a triple: a word index, a bit mask, and the weight of its population count.
    """
    b, (states, count, terms, length, table) = begin_function(
        module, "profiles", I64, states=POINTER, count=I64, terms=POINTER, length=I64, table=POINTER
    )
    sums, distinct = b.stack_array(I64, _CHUNK_STATES), b.variable(I64, i64(0))
    with b.for_range(0, count, _CHUNK_STATES) as first:
        chunk_size = b.signed_min(b.sub(count, first), i64(_CHUNK_STATES))
        with b.for_range(0, _CHUNK_STATES) as i:
            b.store_at(sums, i, i64(0))
        with b.for_range(0, b.mul(length, i64(3)), 3) as term:
            word, bits, weight = (b.load_at(b.gep(terms, term), part) for part in range(3))
            column = b.gep(states, b.add(b.mul(first, i64(words)), word))
            with b.for_range(0, chunk_size) as i:
                ones = b.popcount(b.and_(b.load_at(column, b.mul(i, i64(words))), bits))
                b.store_at(sums, i, b.add(b.load_at(sums, i), b.mul(ones, weight)))
        with b.for_range(0, chunk_size) as i:
            # Zero marks an empty slot.
            profile = b.or_(b.load_at(sums, i), i64(1))
            slot = b.variable(I64, b.lshr(profile, i64(WORD - _SLOT_BITS)))
            with b.region("inserted") as inserted, b.while_(lambda: bool_constant(True)):
                stored = b.load_at(table, slot.get())
                b.branch_if(b.icmp_unsigned("==", stored, profile), inserted)
                with b.if_(b.icmp_unsigned("==", stored, i64(0))):
                    b.store_at(table, slot.get(), profile)
                    distinct.add(i64(1))
                    with b.if_(b.icmp_signed(">", distinct.get(), i64(MAX_PROFILES))):
                        b.ret(distinct.get())
                    b.branch(inserted)
                slot.set(b.and_(b.add(slot.get(), i64(1)), i64(PROFILE_SLOTS - 1)))
    b.ret(distinct.get())
