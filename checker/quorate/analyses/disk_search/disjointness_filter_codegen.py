"""The profiles of `quorate.analyses.disk_search.disjointness_filter`, emitted as LLVM."""

from __future__ import annotations

from quorate.codegen.llvm.builder import begin_function
from quorate.codegen.llvm.module import I64, POINTER, Module, boolean, i64
from quorate.codegen.packing.layout import WORD

_CELL_BITS = 15
CELLS = 1 << _CELL_BITS
MOST_PROFILES = CELLS // 4
_AT_ONCE = 512
"""So many states go through all terms together, in vector instructions where a processor counts bits in them."""


def emit_profiles(module: Module, words: int) -> None:
    """Add a function for states of `words` 64-bit words to a module.

    `profiles(states, count, terms, length, table) -> found`
        enters the hashes of the profiles into a table of `CELLS` zeros, until it has found more than `MOST_PROFILES`.
        Each of `length` terms is three numbers: a word, the bits that are counted in it, and the weight of a one.
    """
    b, (states, count, terms, length, table) = begin_function(
        module, "profiles", I64, states=POINTER, count=I64, terms=POINTER, length=I64, table=POINTER
    )
    sums, found = b.stack_array(I64, _AT_ONCE), b.variable(I64, i64(0))
    with b.for_range(0, count, _AT_ONCE) as first:
        some = b.least(b.sub(count, first), i64(_AT_ONCE))
        with b.for_range(0, _AT_ONCE) as place:
            b.store_at(sums, place, i64(0))
        with b.for_range(0, b.mul(length, i64(3)), 3) as term:
            word, bits, weight = (b.load_at(b.at(terms, term), part) for part in range(3))
            column = b.at(states, b.add(b.mul(first, i64(words)), word))
            with b.for_range(0, some) as place:
                ones = b.popcount(b.and_(b.load_at(column, b.mul(place, i64(words))), bits))
                b.store_at(sums, place, b.add(b.load_at(sums, place), b.mul(ones, weight)))
        with b.for_range(0, some) as place:
            # zero is an empty cell
            profile = b.or_(b.load_at(sums, place), i64(1))
            cell = b.variable(I64, b.lshr(profile, i64(WORD - _CELL_BITS)))
            with b.region("entered") as entered, b.while_(lambda: boolean(True)):
                there = b.load_at(table, cell.get())
                b.if_leave(b.icmp_unsigned("==", there, profile), entered)
                with b.if_(b.icmp_unsigned("==", there, i64(0))):
                    b.store_at(table, cell.get(), profile)
                    found.add(i64(1))
                    with b.if_(b.icmp_signed(">", found.get(), i64(MOST_PROFILES))):
                        b.ret(found.get())
                    b.branch(entered)
                cell.set(b.and_(b.add(cell.get(), i64(1)), i64(CELLS - 1)))
    b.ret(found.get())
