"""Measures the search runtime in isolation, on Lamport's two-phase commit with a hand-written kernel.

`python benchmarks/prototype_search.py 9` explores TLA+ `TwoPhase` (Gray & Lamport, "Consensus on Transaction Commit",
2006) with 9 participants, keeps parents, checks consistency on each new state, and prints the rate. The options vary
the choices open to a model compiler: loop order, block size, words per state, and unrolling.
"""

from __future__ import annotations

import argparse
import ctypes
import resource
import time
from collections.abc import Callable
from dataclasses import dataclass

from quorate.codegen.llvm.builder import LLVMBuilder, MutableLocal, begin_function
from quorate.codegen.llvm.jit import CompiledModule, ModuleSource, compile_module
from quorate.codegen.llvm.module import I1, I64, POINTER, Function, Module, Value, bool_constant, i64
from quorate.search.recent_state_cache import RecentStateCache
from quorate.search.visited_set import VisitedSet
from quorate.search.visited_set_codegen import emit_visited_set

# Distinct states, generated states and depth, as reported by TLC 1.8 for the TLA+ specification.
KNOWN = {
    3: (288, 1_146, 11),
    5: (8_832, 58_146, 17),
    7: (296_448, 2_744_706, 23),
    9: (10_340_352, 123_558_402, 29),
}

WORKING, PREPARED, COMMITTED, ABORTED = range(4)  # a participant, two bits
INIT, TM_COMMITTED, TM_ABORTED = range(3)  # the transaction manager, two bits


@dataclass(frozen=True)
class Layout:
    """The bit offsets of the fields in a state's first word, which uses 4 n + 4 bits for n participants."""

    n: int

    @property
    def manager(self) -> int:
        """The transaction manager's state, which follows two bits for each participant."""
        return 2 * self.n

    @property
    def heard(self) -> int:
        """The set of participants that the manager knows to be prepared."""
        return 2 * self.n + 2

    @property
    def sent(self) -> int:
        """The set of participants that have sent `Prepared`."""
        return 3 * self.n + 2

    @property
    def commit(self) -> int:
        """The bit that records a sent `Commit`."""
        return 4 * self.n + 2

    @property
    def abort(self) -> int:
        """The bit that records a sent `Abort`."""
        return 4 * self.n + 3


def field(b: LLVMBuilder, state: Value, place: Value, width: int) -> Value:
    """Extract the `width` bits at offset `place`."""
    return b.and_(b.lshr(state, place), i64((1 << width) - 1))


def with_field(b: LLVMBuilder, state: Value, place: Value, value: int) -> Value:
    """Return the state with the two bits at offset `place` replaced."""
    cleared = b.and_(state, b.not_(b.shl(i64(3), place)))
    return b.or_(cleared, b.shl(i64(value), place))


def with_bit(b: LLVMBuilder, state: Value, place: Value) -> Value:
    """Return the state with the bit at offset `place` set."""
    return b.or_(state, b.shl(i64(1), place))


@dataclass(frozen=True)
class Action:
    """A guard (one bit) and an effect (the successor's word), both functions of a state and a participant."""

    name: str
    guard: Callable[[LLVMBuilder, Value, Value], Value]
    effect: Callable[[LLVMBuilder, Value, Value], Value]
    of_participant: bool = True


def two_phase(layout: Layout) -> list[Action]:
    """Return the actions in the order of the TLA+ specification."""
    everyone = (1 << layout.n) - 1

    def own(b: LLVMBuilder, r: Value) -> Value:
        return b.shl(r, i64(1))

    def member(b: LLVMBuilder, place: int, r: Value) -> Value:
        return b.add(i64(place), r)

    def is_(b: LLVMBuilder, state: Value, place: Value, value: int) -> Value:
        return b.icmp_unsigned("==", field(b, state, place, 2), i64(value))

    def undecided(b: LLVMBuilder, s: Value) -> Value:
        return is_(b, s, i64(layout.manager), INIT)

    def bit(b: LLVMBuilder, s: Value, place: Value) -> Value:
        return b.trunc(b.lshr(s, place), I1)

    def decide(b: LLVMBuilder, s: Value, decision: int, message: int) -> Value:
        return with_bit(b, with_field(b, s, i64(layout.manager), decision), i64(message))

    def all_heard(b: LLVMBuilder, s: Value) -> Value:
        return b.icmp_unsigned("==", field(b, s, i64(layout.heard), layout.n), i64(everyone))

    return [
        Action(
            "TMRcvPrepared",
            lambda b, s, r: b.and_(undecided(b, s), bit(b, s, member(b, layout.sent, r))),
            lambda b, s, r: with_bit(b, s, member(b, layout.heard, r)),
        ),
        Action(
            "TMCommit",
            lambda b, s, r: b.and_(undecided(b, s), all_heard(b, s)),
            lambda b, s, r: decide(b, s, TM_COMMITTED, layout.commit),
            of_participant=False,
        ),
        Action(
            "TMAbort",
            lambda b, s, r: undecided(b, s),
            lambda b, s, r: decide(b, s, TM_ABORTED, layout.abort),
            of_participant=False,
        ),
        Action(
            "RMPrepare",
            lambda b, s, r: is_(b, s, own(b, r), WORKING),
            lambda b, s, r: with_bit(b, with_field(b, s, own(b, r), PREPARED), member(b, layout.sent, r)),
        ),
        Action(
            "RMChooseToAbort",
            lambda b, s, r: is_(b, s, own(b, r), WORKING),
            lambda b, s, r: with_field(b, s, own(b, r), ABORTED),
        ),
        Action(
            "RMRcvCommitMsg",
            lambda b, s, r: bit(b, s, i64(layout.commit)),
            lambda b, s, r: with_field(b, s, own(b, r), COMMITTED),
        ),
        Action(
            "RMRcvAbortMsg",
            lambda b, s, r: bit(b, s, i64(layout.abort)),
            lambda b, s, r: with_field(b, s, own(b, r), ABORTED),
        ),
    ]


def emit_step(module: Module, number: int, action: Action, n: int, words: int) -> Function:
    """`step(state, origin, successors, origins, position) -> position`: the successors of one state by one action."""
    b, (state, origin, successors, origins, start) = begin_function(
        module, f"step.{action.name}", I64, state=POINTER, origin=I64, successors=POINTER, origins=POINTER, start=I64
    )
    b.function.internal = True
    position = b.variable(I64, start)
    word = b.load_at(state, 0)
    with b.for_range(0, n if action.of_participant else 1) as r, b.if_(action.guard(b, word, r)):
        first = action.effect(b, word, r)
        at = position.get()
        for k in range(words):
            # Derive the extra words from the first, so that they cost as much as in a real model.
            b.store_at(successors, b.add(b.mul(at, i64(words)), i64(k)), b.xor(first, i64(k)))
        b.store_at(origins, at, b.or_(origin, i64(number << 32)))
        position.add(i64(1))
    b.ret(position.get())
    return b.function


def emit_expand(module: Module, layout: Layout, words: int, strip: int) -> None:
    """`expand(store, first, count, successors, origins) -> generated`: each action takes `strip` states in a row."""
    steps = [emit_step(module, k, action, layout.n, words) for k, action in enumerate(two_phase(layout))]
    b, (store, first, count, successors, origins) = begin_function(
        module, "expand", I64, store=POINTER, first=I64, count=I64, successors=POINTER, origins=POINTER
    )
    position = b.variable(I64, i64(0))

    def run(step: Function, number: Value) -> None:
        state = b.gep(store, b.mul(number, i64(words)))
        position.set(b.call(step, [state, number, successors, origins, position.get()]))

    stop = b.add(first, count)
    with b.for_range(first, stop, strip) as begin:
        if strip == 1:
            for step in steps:
                run(step, begin)
        else:
            end = b.add(begin, i64(strip))
            end = b.select(b.icmp_signed("<", end, stop), end, stop)
            for step in steps:
                with b.for_range(begin, end) as number:
                    run(step, number)
    b.ret(position.get())


def emit_consistent(module: Module, layout: Layout, words: int) -> None:
    """`consistent(store, first, stop) -> id`: the first state with both a commit and an abort, or -1."""
    b, (store, first, stop) = begin_function(module, "consistent", I64, store=POINTER, first=I64, stop=I64)
    with b.for_range(first, stop) as number:
        state = b.load_at(store, b.mul(number, i64(words)))
        committed: MutableLocal = b.variable(I1, bool_constant(False))
        aborted: MutableLocal = b.variable(I1, bool_constant(False))
        with b.for_range(0, layout.n) as r:
            here = field(b, state, b.shl(r, i64(1)), 2)
            committed.set(b.or_(committed.get(), b.icmp_unsigned("==", here, i64(COMMITTED))))
            aborted.set(b.or_(aborted.get(), b.icmp_unsigned("==", here, i64(ABORTED))))
        with b.if_(b.and_(committed.get(), aborted.get())):
            b.ret(number)
    b.ret(i64(-1))


def compile_kernel(n: int, words: int, strip: int, unroll: bool) -> CompiledModule:
    """Compile the kernel and the search functions without a cache."""
    module, layout = Module(), Layout(n)
    emit_visited_set(module, words)
    emit_expand(module, layout, words, strip)
    emit_consistent(module, layout, words)
    return compile_module(ModuleSource(str, module), None, unroll=unroll)


def explore(code: CompiledModule, n: int, words: int, block: int) -> tuple[int, int, int, int]:
    """Search breadth-first. Return the distinct and generated state counts, the depth, and peak memory in bytes."""
    i64_, address = ctypes.c_int64, ctypes.c_void_p
    expand = code.function("expand", i64_, [address, i64_, i64_, address, address])
    consistent = code.function("consistent", i64_, [address, i64_, i64_])
    most = block * (5 * n + 2)
    successors, origins = (ctypes.c_uint64 * (most * words))(), (ctypes.c_uint64 * most)()
    tags = (ctypes.c_uint32 * most)()
    to_successors, to_origins, to_tags = (ctypes.addressof(array) for array in (successors, origins, tags))
    recent = RecentStateCache(words)
    with VisitedSet(code, words) as store:
        peak = 0

        def absorb(filled: int) -> None:
            nonlocal peak
            pending = store.filter_duplicates(to_successors, to_origins, filled, to_tags, recent.address)
            done = store.insert(to_successors, to_origins, to_tags, pending)
            while done < pending:
                peak = max(peak, store.bytes_after_grow())
                store.grow()
                done += store.insert(
                    to_successors + 8 * words * done, to_origins + 8 * done, to_tags + 4 * done, pending - done
                )

        successors[:words] = list(range(words))
        absorb(1)
        generated, depth, begin = 1, 0, 0
        while begin < store.count:
            depth, end = depth + 1, store.count
            for first in range(begin, end, block):
                known = store.count
                filled = expand(store.states_address, first, min(block, end - first), to_successors, to_origins)
                generated += filled
                absorb(filled)
                if consistent(store.states_address, known, store.count) >= 0:
                    raise AssertionError("two-phase commit is consistent")
            begin = end
        return store.count, generated, depth, max(peak, store.memory_bytes)


def main() -> None:
    """Parse the options and print one line for each run."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("participants", type=int, nargs="?", default=9, choices=sorted(KNOWN))
    parser.add_argument("--block", type=int, default=4096, help="states expanded before their successors are absorbed")
    parser.add_argument(
        "--strip", type=int, default=1, help="states in a row for one action; 1: all actions of a state"
    )
    parser.add_argument("--words", type=int, default=1, help="64-bit words of a state; all but one are padding")
    parser.add_argument("--no-unroll", action="store_true", help="forbid LLVM to unroll loops")
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    start = time.perf_counter()
    code = compile_kernel(options.participants, options.words, options.strip, not options.no_unroll)
    print(
        f"emitted and compiled in {time.perf_counter() - start:.3f} s, {len(code.object_code):,} bytes of object code"
    )
    for _ in range(options.runs):
        start, before = time.perf_counter(), resource.getrusage(resource.RUSAGE_SELF)
        distinct, generated, depth, peak = explore(code, options.participants, options.words, options.block)
        seconds, after = time.perf_counter() - start, resource.getrusage(resource.RUSAGE_SELF)
        if (distinct, generated, depth) != KNOWN[options.participants]:
            raise AssertionError(f"{distinct:,} distinct, {generated:,} generated, depth {depth}: not what TLC finds")
        user, system = after.ru_utime - before.ru_utime, after.ru_stime - before.ru_stime
        print(
            f"{seconds:.3f} s (user {user:.3f}, system {system:.3f}): {distinct / seconds / 1e6:.2f} M distinct/s, "
            f"{seconds / generated * 1e9:.1f} ns a generated state, {peak / distinct:.1f} bytes a state at the peak"
        )


if __name__ == "__main__":
    main()
