"""LLVM code generation for the functions that sort successors into the queues of `queues.py`."""

from collections.abc import Mapping

from quorate.codegen import collections
from quorate.codegen.llvm.builder import LLVMBuilder, begin_function
from quorate.codegen.llvm.module import I1, I32, I64, POINTER, VOID, Module, Value, i64
from quorate.codegen.llvm.words import ALL_BITS, WordArray, copy_words, differing_bits, each_word
from quorate.codegen.packing import access
from quorate.codegen.packing.layout import StateLayout, state_layout
from quorate.codegen.property_memo import emit_table_hash
from quorate.language.types import Type
from quorate.search.chains.queues import POSITION_BITS, SLOT_BITS, QueueCell

_TAG_BITS = 32 - POSITION_BITS
_HASH_BITS = SLOT_BITS + _TAG_BITS
"""The high bits of a hash select a slot. The low bits are its tag, which the slot holds beside the position."""
_SLOT_AHEAD = 8
"""The prefetch distance, in states."""


def emit_split(variables: tuple[tuple[str, Type], ...], network: str) -> Module:
    """Return a module with two functions. A queue must have room for `count` more states.

    `split(states, origins, hashes, count, roots, limit, transient, ends, store, varying)`
        Adds the states with more than `limit` messages to the queue `transient`, and the others to `ends` unless they
        equal their root. An origin is an index into `roots` or, if that is null, the ID of a root in `store`.
        `varying` accumulates the bits in which a transient state differs from the first state of `store`. `hashes`
        is scratch space for a u32 per state.
    `select(states, roots, count, selected)`
        Adds the states that differ in more than the network to the queue `selected`.
    """
    module = Module()
    layout = state_layout(variables)
    _emit_split(module, layout, network, dict(variables)[network])
    _emit_select(module, layout, layout.masks(network, dict(variables)[network]))
    return module


class _QueueEmitter:
    """An emitter of lookups in, and additions to, the queue whose `QueueCell` array is at `address`."""

    def __init__(self, b: LLVMBuilder, address: Value, words: int) -> None:
        self.b = b
        self.address = address
        self.words = words

    def _array(self, cell: QueueCell) -> Value:
        return self.b.load_at(self.address, int(cell), POINTER)

    def _state(self, position: Value) -> Value:
        return self.b.gep(self._array(QueueCell.STATES), self.b.mul(position, i64(self.words)))

    def _slot(self, state_hash: Value) -> Value:
        return self.b.gep(self._array(QueueCell.SLOTS), self.b.lshr(state_hash, i64(_TAG_BITS)), I32)

    def _tag(self, state_hash: Value) -> Value:
        return self.b.shl(self.b.and_(state_hash, i64((1 << _TAG_BITS) - 1)), i64(POSITION_BITS))

    def prefetch_slot(self, state_hash: Value) -> None:
        self.b.prefetch(self._slot(state_hash))

    def lacks(self, state: Value, state_hash: Value, masks: Mapping[int, int]) -> Value:
        """Emit a test that is false only if a state of the queue equals `state` in the bits of `masks`."""
        b = self.b
        difference = b.variable(I64, i64(1))
        # With another tag the position is out of range, as it is in a slot from before the queue was cleared.
        position = b.xor(b.zext(b.load(self._slot(state_hash), I32), I64), self._tag(state_hash))
        with b.if_(b.icmp_unsigned("<", position, b.load_at(self.address, int(QueueCell.COUNT)))):
            difference.set(differing_bits(b, state, self._state(position), masks))
        return b.icmp_unsigned("!=", difference.get(), i64(0))

    def append(self, state: Value, state_hash: Value, root: Value) -> None:
        b = self.b
        position = b.load_at(self.address, int(QueueCell.COUNT))
        WordArray.load(b, state, self.words).store(self._state(position))
        b.store_at(self._array(QueueCell.ROOTS), position, root)
        b.store(b.trunc(b.or_(self._tag(state_hash), position), I32), self._slot(state_hash))
        b.store_at(self.address, int(QueueCell.COUNT), b.add(position, i64(1)))


def _emit_split(module: Module, layout: StateLayout, network: str, kind: Type) -> None:
    inputs = {"states": POINTER, "origins": POINTER, "hashes": POINTER, "count": I64, "roots": POINTER, "limit": I64}
    outputs = {"transient": POINTER, "ends": POINTER, "store": POINTER, "varying": POINTER}
    b, (states, origins, hashes, count, roots, limit, transient, ends, store, varying) = begin_function(
        module, "split", VOID, **inputs, **outputs
    )
    words = layout.words
    all_bits = dict.fromkeys(range(words), ALL_BITS)

    def classification(position: Value) -> tuple[Value, _QueueEmitter, Value]:
        """Emit whether a state is transient, its queue and its hash."""
        entry = b.load_zext(hashes, position, I32)
        is_transient = b.trunc(entry, I1)
        return is_transient, _QueueEmitter(b, b.select(is_transient, transient, ends), words), b.lshr(entry, i64(1))

    # This loop has no branch to mispredict, and lets the next one fetch the queues' memory ahead.
    with b.for_range(0, count) as i:
        state = b.gep(states, b.mul(i, i64(words)))
        messages = collections.length(b, access.state_var_ref(b, layout, network, kind, state))
        state_hash = emit_table_hash(b, WordArray.load(b, state, words), _HASH_BITS)
        entry = b.or_(b.shl(state_hash, i64(1)), b.zext(b.icmp_signed(">", messages, limit), I64))
        b.store_at(hashes, i, b.trunc(entry, I32))
    last = b.sub(count, i64(1))
    with b.for_range(0, count) as i, b.region("sorted") as done:
        _, queue, state_hash = classification(b.signed_min(b.add(i, i64(_SLOT_AHEAD)), last))
        queue.prefetch_slot(state_hash)
        state = b.gep(states, b.mul(i, i64(words)))
        is_transient, queue, state_hash = classification(i)
        b.branch_if(b.not_(queue.lacks(state, state_hash, all_bits)), done)
        root = b.variable(I64, b.zext(b.trunc(b.load_at(origins, i), I32), I64))
        with b.if_(b.icmp_unsigned("!=", b.ptrtoint(roots, I64), i64(0))):
            root.set(b.load_at(roots, root.get()))
        with b.if_else(is_transient) as (then, otherwise):
            with then:
                for word in each_word(b, words):
                    difference = b.xor(b.load_at(state, word), b.load_at(store, word))
                    b.store_at(varying, word, b.or_(b.load_at(varying, word), difference))
            with otherwise:
                changed = differing_bits(b, state, b.gep(store, b.mul(root.get(), i64(words))), all_bits)
                b.branch_if(b.icmp_unsigned("==", changed, i64(0)), done)
        queue.append(state, state_hash, root.get())
    b.ret_void()


def _emit_select(module: Module, layout: StateLayout, network_bits: Mapping[int, int]) -> None:
    b, (states, roots, count, selected) = begin_function(
        module, "select", VOID, states=POINTER, roots=POINTER, count=I64, selected=POINTER
    )
    words = layout.words
    masks = {word: ALL_BITS & ~network_bits.get(word, 0) for word in range(words)}
    queue = _QueueEmitter(b, selected, words)
    key = b.stack_array(I64, words)
    with b.for_range(0, count) as i:
        state = b.gep(states, b.mul(i, i64(words)))
        copy_words(b, key, state, words)
        for word in network_bits:
            b.store_at(key, word, b.and_(b.load_at(key, word), i64(masks[word])))
        state_hash = emit_table_hash(b, WordArray.load(b, key, words), _HASH_BITS)
        with b.if_(queue.lacks(state, state_hash, masks)):
            queue.append(state, state_hash, b.load_at(roots, i))
    b.ret_void()
