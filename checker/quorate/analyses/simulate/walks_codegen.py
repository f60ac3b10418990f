"""LLVM code generation for the inner loops of random walks, specialized to the state width in 64-bit words.

Walks advance in lockstep: one expansion generates the successors of all walks, and `choose` picks one for each. Every
walk has its own random generator, seeded from the global seed and the walk's number, so it is independent of the other
walks and can be replayed alone.
"""

import enum
from pathlib import Path

from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.jit import CompiledModule, ModuleSource, compile_module
from quorate.codegen.llvm.module import I8, I64, POINTER, VOID, Module, Value, i64
from quorate.codegen.llvm.words import each_word
from quorate.search.visited_set_codegen import load_state, store_state

WEIGHT_LEVELS = 8
"""Each walk gives every action a random weight 2**k, with k below this number."""

_GOLDEN_GAMMA = 0x9E37_79B9_7F4A_7C15


class WalkField(enum.IntEnum):
    """Indices into the array of 64-bit integers that holds one random walk's bookkeeping."""

    NUMBER = 0
    RNG_STATE = 1
    TOTAL_WEIGHT = 2  # the total weight of the enabled actions; 0 if none is enabled
    ACTION = 3  # the index, plus 1, of the action whose successors are being scanned
    SUCCESSOR_COUNT = 4  # the number of that action's successors scanned so far
    IS_CHOSEN = 5  # 1 if that action is the current choice
    CHOSEN_ACTION = 6  # the action that leads to the next state
    CELLS = 7


def compile_walk_kernel(words: int, cache_dir: Path | None) -> CompiledModule:
    """Compile, or load from the cache, the walk functions shared by all models whose states have `words` words."""
    return compile_module(ModuleSource(_emit_module, words), cache_dir)


def _emit_module(words: int) -> Module:
    module = Module()
    _emit_begin_walks(module, words)
    _emit_choose_successors(module, words)
    _emit_advance_walks(module, words)
    return module


def _emit_random_below(b: LLVMBuilder, walk: Value, limit: Value) -> Value:
    """Emit a draw from the walk's generator in the range [0, `limit`). `limit` must fit in 32 bits."""
    state = b.add(b.load_at(walk, int(WalkField.RNG_STATE)), i64(_GOLDEN_GAMMA))
    b.store_at(walk, int(WalkField.RNG_STATE), state)
    return b.lshr(b.mul(b.lshr(_emit_splitmix64(b, state), i64(32)), limit), i64(32))


def _emit_splitmix64(b: LLVMBuilder, value: Value) -> Value:
    """Emit SplitMix64's mixer (Steele, Lea, Flood, Fast splittable pseudorandom number generators, 2014)."""
    value = b.mul(b.xor(value, b.lshr(value, i64(30))), i64(0xBF58_476D_1CE4_E5B9))
    value = b.mul(b.xor(value, b.lshr(value, i64(27))), i64(0x94D0_49BB_1331_11EB))
    return b.xor(value, b.lshr(value, i64(31)))


def _emit_begin_walks(module: Module, words: int) -> None:
    """Emit `begin(states, walks, weights, actions, first, count, seed, starts, start_count)`. It initializes `count`
    walks, numbered from `first`. Each gets a random state out of the `start_count` at `starts`, and its own random
    weights for the `actions`."""
    b, (states, walks, weights, actions, first, count, seed, starts, start_count) = begin_function(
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
        start_count=I64,
    )
    with b.for_range(0, count) as slot:
        number = b.add(first, slot)
        walk = _walk_address(b, walks, slot)
        for cell in range(WalkField.CELLS):
            b.store_at(walk, cell, i64(0))
        b.store_at(walk, int(WalkField.NUMBER), number)
        rng = _emit_splitmix64(b, b.add(b.mul(b.add(number, i64(1)), i64(_GOLDEN_GAMMA)), _emit_splitmix64(b, seed)))
        b.store_at(walk, int(WalkField.RNG_STATE), rng)
        store_state(b, states, slot, load_state(b, starts, _emit_random_below(b, walk, start_count), words))
        with b.for_range(0, actions) as action:
            weight = b.trunc(_emit_random_below(b, walk, i64(WEIGHT_LEVELS)), I8)
            b.store_at(weights, b.add(b.mul(slot, actions), action), weight)
    b.ret_void()


def _emit_choose_successors(module: Module, words: int) -> None:
    """Emit `choose(successors, origins, filled, walks, weights, actions, next)`.

    It scans `filled` successors, grouped by action within each walk, and leaves one per walk in `next`: the action is
    drawn by weight and its successor uniformly. Reservoir sampling lets the successors arrive in several batches.
    """
    b, (successors, origins, filled, walks, weights, actions, next_states) = begin_function(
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
        slot, action = b.and_(origin, i64(0xFFFF_FFFF)), b.lshr(origin, i64(32))
        walk = _walk_address(b, walks, slot)
        with b.if_(b.icmp_unsigned("!=", b.load_at(walk, int(WalkField.ACTION)), b.add(action, i64(1)))):
            b.store_at(walk, int(WalkField.ACTION), b.add(action, i64(1)))
            b.store_at(walk, int(WalkField.SUCCESSOR_COUNT), i64(0))
            exponent = b.load_at(weights, b.add(b.mul(slot, actions), action), I8)
            weight = b.shl(i64(1), b.zext(exponent, I64))
            total = b.add(b.load_at(walk, int(WalkField.TOTAL_WEIGHT)), weight)
            b.store_at(walk, int(WalkField.TOTAL_WEIGHT), total)
            is_chosen = b.icmp_unsigned("<", _emit_random_below(b, walk, total), weight)
            b.store_at(walk, int(WalkField.IS_CHOSEN), b.zext(is_chosen, I64))
        with b.if_(b.icmp_unsigned("!=", b.load_at(walk, int(WalkField.IS_CHOSEN)), i64(0))):
            seen = b.add(b.load_at(walk, int(WalkField.SUCCESSOR_COUNT)), i64(1))
            b.store_at(walk, int(WalkField.SUCCESSOR_COUNT), seen)
            with b.if_(b.icmp_unsigned("==", _emit_random_below(b, walk, seen), i64(0))):
                store_state(b, next_states, slot, load_state(b, successors, successor, words))
                b.store_at(walk, int(WalkField.CHOSEN_ACTION), action)
    b.ret_void()


def _emit_advance_walks(module: Module, words: int) -> None:
    """Emit `advance(states, walks, weights, actions, count, next, taken, changed) -> remaining`. It moves each of
    `count` walks to its next state, drops the walks that have none, and compacts the rest. `taken` counts the steps by
    action, and `changed` accumulates the state bits that change."""
    b, (states, walks, weights, actions, count, next_states, taken, changed) = begin_function(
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
    active = b.variable(I64, i64(0))
    with b.for_range(0, count) as slot, b.region("ended") as ended:
        walk = _walk_address(b, walks, slot)
        b.branch_if(b.icmp_unsigned("==", b.load_at(walk, int(WalkField.TOTAL_WEIGHT)), i64(0)), ended)
        old, new = load_state(b, states, slot, words), load_state(b, next_states, slot, words)
        for word in each_word(b, words):
            b.store_at(changed, word, b.or_(b.load_at(changed, word), b.xor(old[word], new[word])))
        chosen = b.load_at(walk, int(WalkField.CHOSEN_ACTION))
        b.store_at(taken, chosen, b.add(b.load_at(taken, chosen), i64(1)))
        new_slot = active.get()
        store_state(b, states, new_slot, new)
        moved = _walk_address(b, walks, new_slot)
        for cell in (WalkField.NUMBER, WalkField.RNG_STATE, WalkField.CHOSEN_ACTION):
            b.store_at(moved, int(cell), b.load_at(walk, int(cell)))
        for cell in (WalkField.TOTAL_WEIGHT, WalkField.ACTION):
            b.store_at(moved, int(cell), i64(0))
        with b.if_(b.icmp_unsigned("!=", new_slot, slot)), b.for_range(0, actions) as action:
            weight = b.load_at(weights, b.add(b.mul(slot, actions), action), I8)
            b.store_at(weights, b.add(b.mul(new_slot, actions), action), weight)
        active.add(i64(1))
    b.ret(active.get())


def _walk_address(b: LLVMBuilder, walks: Value, slot: Value) -> Value:
    return b.gep(walks, b.mul(slot, i64(int(WalkField.CELLS))))
