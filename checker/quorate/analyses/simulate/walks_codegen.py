"""The inner loops of random walks, emitted as LLVM for states of a fixed number of 64-bit words.

Many walks go side by side. Each step of all of them is one expansion, as in a search, after which `choose` draws one
successor for each walk. Everything random comes from a generator of the walk's own, begun with the seed and the number
of the walk. So a walk does not depend on those beside it, and can be taken again by itself.
"""

from __future__ import annotations

import enum
from pathlib import Path

from quorate.codegen.kernel import emitter_digest
from quorate.codegen.llvm.builder import Builder, begin_function
from quorate.codegen.llvm.jit import Compiled, compile_module
from quorate.codegen.llvm.module import I8, I64, POINTER, VOID, Module, Value, i64
from quorate.search.visited_set_codegen import load_state, store_state

WEIGHTS = 8
"""A walk prefers some actions to others: the weight of each is a power of two, one of so many."""

_STEP = 0x9E37_79B9_7F4A_7C15


class WalkCell(enum.IntEnum):
    """The cells of a walk."""

    NUMBER = 0
    RANDOM = 1  # the state of its random generator
    TOTAL = 2  # the weights of the actions that are possible here; 0: nothing is
    ACTION = 3  # the action whose successors are being looked at, and one
    SEEN = 4  # how many of those have been
    TAKEN = 5  # 1 if one of those is to be the next state
    BY = 6  # the action that leads to the next state
    CELLS = 7


def build_walks(words: int, cache_dir: Path | None) -> Compiled:
    """The functions of this module for states of `words` words, or load them from the cache. All models of that width
    share them."""

    def emit() -> Module:
        module = Module()
        _emit_begin(module, words)
        _emit_choose(module, words)
        _emit_advance(module, words)
        return module

    return compile_module(emit, f"{emitter_digest('search', 'analyses/simulate')}\nwalks {words}", cache_dir)


def _drawn(b: Builder, walk: Value, below: Value) -> Value:
    """The next random number of a walk, from 0 up to, not including, `below`, which has at most 32 bits."""
    state = b.add(b.load_at(walk, int(WalkCell.RANDOM)), i64(_STEP))
    b.store_at(walk, int(WalkCell.RANDOM), state)
    return b.lshr(b.mul(b.lshr(_mixed(b, state), i64(32)), below), i64(32))


def _mixed(b: Builder, value: Value) -> Value:
    """The output function of SplitMix64 (Steele, Lea, Flood, Fast splittable pseudorandom number generators, 2014)."""
    value = b.mul(b.xor(value, b.lshr(value, i64(30))), i64(0xBF58_476D_1CE4_E5B9))
    value = b.mul(b.xor(value, b.lshr(value, i64(27))), i64(0x94D0_49BB_1331_11EB))
    return b.xor(value, b.lshr(value, i64(31)))


def _emit_begin(module: Module, words: int) -> None:
    """Add `begin(states, walks, weights, actions, first, count, seed, starts, several)` to a module.

    It begins the `count` walks from number `first` on, each in one of `several` initial states at `starts`, with
    weights of its own for the `actions`.
    """
    b, (states, walks, weights, actions, first, count, seed, starts, several) = begin_function(
        module,
        "begin",
        VOID,
        states=POINTER,
        walks=POINTER,
        weights=POINTER,
        actions=I64,
        first=I64,
        count=I64,
        seed=I64,
        starts=POINTER,
        several=I64,
    )
    with b.for_range(0, count) as place:
        number = b.add(first, place)
        walk = _walk(b, walks, place)
        for cell in range(WalkCell.CELLS):
            b.store_at(walk, cell, i64(0))
        b.store_at(walk, int(WalkCell.NUMBER), number)
        own = _mixed(b, b.add(b.mul(b.add(number, i64(1)), i64(_STEP)), _mixed(b, seed)))
        b.store_at(walk, int(WalkCell.RANDOM), own)
        store_state(b, states, place, load_state(b, starts, _drawn(b, walk, several), words))
        with b.for_range(0, actions) as action:
            weight = b.trunc(_drawn(b, walk, i64(WEIGHTS)), I8)
            b.store_at(weights, b.add(b.mul(place, actions), action), weight)
    b.ret_void()


def _emit_choose(module: Module, words: int) -> None:
    """Add `choose(successors, origins, filled, walks, weights, actions, next)` to a module.

    It goes through `filled` successors, those of one walk action by action, and leaves in `next` one for each walk: of
    an action drawn by its weight, any one. What comes later takes the place of what was chosen with just the
    probability that makes them all fair (reservoir sampling), so the successors may come in several batches.
    """
    b, (successors, origins, filled, walks, weights, actions, following) = begin_function(
        module,
        "choose",
        VOID,
        successors=POINTER,
        origins=POINTER,
        filled=I64,
        walks=POINTER,
        weights=POINTER,
        actions=I64,
        next=POINTER,
    )
    with b.for_range(0, filled) as successor:
        origin = b.load_at(origins, successor)
        place, action = b.and_(origin, i64(0xFFFF_FFFF)), b.lshr(origin, i64(32))
        walk = _walk(b, walks, place)
        with b.if_(b.icmp_unsigned("!=", b.load_at(walk, int(WalkCell.ACTION)), b.add(action, i64(1)))):
            b.store_at(walk, int(WalkCell.ACTION), b.add(action, i64(1)))
            b.store_at(walk, int(WalkCell.SEEN), i64(0))
            power = b.load_at(weights, b.add(b.mul(place, actions), action), I8)
            weight = b.shl(i64(1), b.zext(power, I64))
            total = b.add(b.load_at(walk, int(WalkCell.TOTAL)), weight)
            b.store_at(walk, int(WalkCell.TOTAL), total)
            taken = b.icmp_unsigned("<", _drawn(b, walk, total), weight)
            b.store_at(walk, int(WalkCell.TAKEN), b.zext(taken, I64))
        with b.if_(b.icmp_unsigned("!=", b.load_at(walk, int(WalkCell.TAKEN)), i64(0))):
            seen = b.add(b.load_at(walk, int(WalkCell.SEEN)), i64(1))
            b.store_at(walk, int(WalkCell.SEEN), seen)
            with b.if_(b.icmp_unsigned("==", _drawn(b, walk, seen), i64(0))):
                store_state(b, following, place, load_state(b, successors, successor, words))
                b.store_at(walk, int(WalkCell.BY), action)
    b.ret_void()


def _emit_advance(module: Module, words: int) -> None:
    """Add `advance(states, walks, weights, actions, count, next, taken, changed) -> count` to a module.

    Each of `count` walks goes on to its next state; those that have none are dropped, and the others move up. It
    returns how many are left. `taken` counts the steps by action, `changed` collects the bits of a state that change.
    """
    b, (states, walks, weights, actions, count, following, taken, changed) = begin_function(
        module,
        "advance",
        I64,
        states=POINTER,
        walks=POINTER,
        weights=POINTER,
        actions=I64,
        count=I64,
        next=POINTER,
        taken=POINTER,
        changed=POINTER,
    )
    left = b.variable(I64, i64(0))
    with b.for_range(0, count) as place, b.region("ended") as ended:
        walk = _walk(b, walks, place)
        b.if_leave(b.icmp_unsigned("==", b.load_at(walk, int(WalkCell.TOTAL)), i64(0)), ended)
        old, new = load_state(b, states, place, words), load_state(b, following, place, words)
        for word, (before, after) in enumerate(zip(old, new, strict=True)):
            b.store_at(changed, word, b.or_(b.load_at(changed, word), b.xor(before, after)))
        by = b.load_at(walk, int(WalkCell.BY))
        b.store_at(taken, by, b.add(b.load_at(taken, by), i64(1)))
        to = left.get()
        store_state(b, states, to, new)
        moved = _walk(b, walks, to)
        for cell in (WalkCell.NUMBER, WalkCell.RANDOM):
            b.store_at(moved, int(cell), b.load_at(walk, int(cell)))
        for cell in (WalkCell.TOTAL, WalkCell.ACTION):
            b.store_at(moved, int(cell), i64(0))
        with b.if_(b.icmp_unsigned("!=", to, place)), b.for_range(0, actions) as action:
            weight = b.load_at(weights, b.add(b.mul(place, actions), action), I8)
            b.store_at(weights, b.add(b.mul(to, actions), action), weight)
        left.add(i64(1))
    b.ret(left.get())


def _walk(b: Builder, walks: Value, place: Value) -> Value:
    return b.at(walks, b.mul(place, i64(int(WalkCell.CELLS))))
