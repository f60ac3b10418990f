"""LLVM code generation for the visited set's hash function and hash table, specialized to a state width.

The index is an open-addressing table over the state array. The top k bits of a state's 32-bit hash select its home
among 2**k slots. A slot is a u32: the low k bits hold the state's ID plus one, the high bits hold the rest of the hash,
and zero means empty. Probing tries the other slots of the home's cache line, then the next line. Full states are always
compared, so a hash collision cannot lose a state.
"""

from quorate.codegen.llvm.builder import LLVMBuilder, MutableLocal, begin_function
from quorate.codegen.llvm.module import I32, I64, POINTER, VOID, Module, Value, bool_constant, i64
from quorate.codegen.llvm.vectors import copy_and_compare
from quorate.codegen.llvm.words import WordArray, each_word, fill_words, fold_words, is_unrolled
from quorate.codegen.property_memo import emit_table_hash, emit_weighted_sum, hash_multiplier
from quorate.search.recent_state_cache import recent_cache_slots

# Prefetch distances, in successors, for an index cache line and for the state that it points to.
INDEX_AHEAD = 32
STATE_AHEAD = 12
# The prefetch distance while rehashing. It must be a power of two.
REHASH_AHEAD = 128
SLOTS_PER_CACHE_LINE = 16


def emit_visited_set(module: Module, words: int) -> None:
    """Add the visited set's functions to a module, for states of `words` 64-bit words.

    States are arrays of `words` u64; parents, hashes and index slots are u32. The index has 2**(32 - shift)
    slots, at least one of which must stay empty.

    `filter_duplicates(successors, origins, count, hashes, recent) -> remaining`
        Drops most duplicates among `count` successors, with their origins, and hashes the rest unless `hashes` is null.
        `recent` caches `recent_cache_slots(words)` states across calls, and starts zeroed.
    `hash_states(states, count, hashes)`
        Writes the hashes of `count` states.
    `insert(store, parents, index, shift, count, limit, successors, origins, hashes, pending) -> consumed`
        Inserts the new states among `pending` successors, in order. An origin is a u64 with the parent's ID in its low
        half. `count` points to the number of states; insertion stops early when that reaches `limit`.
    `rehash(store, first, end, index, shift)`
        Rehashes the states `first` .. `end` - 1 into an index that lacks them. Disjoint ranges may run concurrently.
    `lookup(store, index, shift, state) -> id`
        Returns the ID of a state, or -1.
    `varying_bits(store, count, bits)`
        Writes to `bits` a mask of the state bits that differ among the first `count` states.
    """
    _emit_hash_states(module, words)
    _emit_duplicate_filter(module, words)
    _emit_insert(module, words)
    _emit_rehash(module, words)
    _emit_lookup(module, words)
    _emit_varying_bits(module, words)


def emit_state_hash(b: LLVMBuilder, state: WordArray) -> Value:
    """Emit the 32-bit hash of a state, as an i64. Every input bit can affect every output bit, and words are mixed
    independently so that LLVM can vectorize a loop over states."""
    # The xorshift folds the high bits down, so that the multiplication spreads them too.
    total = emit_weighted_sum(b, state, lambda word: b.xor(word, b.lshr(word, i64(31))))
    return b.lshr(b.mul(b.xor(total, b.lshr(total, i64(32))), hash_multiplier(state.count)), i64(32))


def load_state(b: LLVMBuilder, base: Value, position: Value, words: int) -> WordArray:
    return WordArray.load(b, b.gep(base, b.mul(position, i64(words))), words)


def store_state(b: LLVMBuilder, base: Value, position: Value, state: WordArray) -> None:
    state.store(b.gep(base, b.mul(position, i64(state.count))))


class HashIndexEmitter:
    """An emitter of slot addressing, encoding and decoding for the visited set's hash index."""

    def __init__(self, b: LLVMBuilder, address: Value, shift: Value) -> None:
        self.b, self.address, self.shift = b, address, shift
        self.bits = b.sub(i64(32), shift)
        self.mask = b.sub(b.shl(i64(1), self.bits), i64(1))

    def home_slot_address(self, state_hash: Value) -> Value:
        return self.b.gep(self.address, self.b.lshr(state_hash, self.shift), I32)

    def load_slot(self, position: Value) -> Value:
        return self.b.zext(self.b.load_at(self.address, position, I32), I64)

    def encode_slot(self, state_hash: Value, entry: Value) -> Value:
        """Emit the slot value for a state, where `entry` is its ID plus one."""
        return self.b.trunc(self.b.or_(self._stored_hash_bits(state_hash), entry), I32)

    def decode_slot(self, slot: Value, state_hash: Value) -> tuple[Value, Value]:
        """Emit a slot's entry (state ID plus one), and a flag that is true if its hash bits match `state_hash`."""
        entry = self.b.xor(slot, self._stored_hash_bits(state_hash))
        return entry, self.b.icmp_unsigned("<=", entry, self.mask)

    def _stored_hash_bits(self, state_hash: Value) -> Value:
        """Emit the low bits of a hash, shifted to their position in a slot."""
        return self.b.and_(self.b.shl(state_hash, self.bits), i64(0xFFFF_FFFF))


class _ProbeSequence:
    """An emitter of the probe sequence for a hash. `position` is the current slot."""

    def __init__(self, index: HashIndexEmitter, state_hash: Value) -> None:
        b = index.b
        self.b, self.mask, self.home = b, index.mask, b.lshr(state_hash, index.shift)
        self.position, self.probes = b.variable(I64, self.home), b.variable(I64, i64(0))

    def advance(self) -> None:
        """Emit the move to the next slot. A cache line is exhausted first, so most lookups miss the cache only once."""
        b = self.b
        self.probes.add(i64(1))
        offset = b.and_(self.probes.get(), i64(SLOTS_PER_CACHE_LINE - 1))
        line = b.add(self.home, b.sub(self.probes.get(), offset))
        self.position.set(b.and_(b.xor(line, offset), self.mask))


def prefetch_state(index: HashIndexEmitter, store: Value, state_hash: Value, words: int) -> None:
    """Emit a prefetch of the state in the first slot that a hash probes, if the slot's stored hash bits match."""
    b = index.b
    entry, matches = index.decode_slot(index.load_slot(b.lshr(state_hash, index.shift)), state_hash)
    state = b.gep(store, b.mul(b.sub(entry, i64(1)), i64(words)), inbounds=False)
    b.prefetch(b.select(matches, state, index.home_slot_address(state_hash)))


def emit_probe(
    index: HashIndexEmitter, store: Value, hash32: Value, state: WordArray
) -> tuple[MutableLocal, MutableLocal]:
    """Emit a hash table lookup. Return the final slot position and the state's ID plus one, or 0 if it is absent."""
    b, probe = index.b, _ProbeSequence(index, hash32)
    result = b.variable(I64)
    with b.region("found") as done:
        loop = b.append_basic_block("probe")
        b.branch(loop)
        b.position_at_end(loop)
        slot = index.load_slot(probe.position.get())
        result.set(i64(0))
        b.branch_if(b.icmp_unsigned("==", slot, i64(0)), done)
        entry, matches = index.decode_slot(slot, hash32)
        result.set(entry)
        with b.if_(matches):
            stored = load_state(b, store, b.sub(entry, i64(1)), state.count)
            b.branch_if(state.equals(stored), done)
        probe.advance()
        b.branch(loop)
    return probe.position, result


def _emit_hash_states(module: Module, words: int) -> None:
    b, (states, count, hashes) = begin_function(module, "hash_states", VOID, states=POINTER, count=I64, hashes=POINTER)
    with b.for_range(0, count) as i:
        b.store_at(hashes, i, b.trunc(emit_state_hash(b, load_state(b, states, i, words)), I32))
    b.ret_void()


def _emit_duplicate_filter(module: Module, words: int) -> None:
    """Emit a branch-free filter for recently seen successors. Most are repeats, since nearby states share them."""
    b, (successors, origins, count, hashes, recent) = begin_function(
        module, "filter_duplicates", I64, successors=POINTER, origins=POINTER, count=I64, hashes=POINTER, recent=POINTER
    )
    remaining = b.variable(I64, i64(0))
    # The all-zero state maps to cell 0 and would look cached from the start. Put a state there that maps elsewhere.
    first_cell = fold_words(b, words, i64(0), lambda bits, word: b.or_(bits, b.load_at(recent, word)))
    with b.if_(b.icmp_unsigned("==", first_cell, i64(0))):
        b.store(i64(1), recent)
    with b.for_range(0, count) as i:
        state, origin, write_index = load_state(b, successors, i, words), b.load_at(origins, i), remaining.get()
        cell = emit_table_hash(b, state, recent_cache_slots(words).bit_length() - 1)
        arrays = (successors, i), (recent, cell), (successors, write_index)
        source, cached, target = (b.gep(array, b.mul(position, i64(words))) for array, position in arrays)
        remaining.add(b.zext(copy_and_compare(b, source, cached, target, words), I64))
        b.store_at(origins, write_index, origin)
    with b.if_(b.icmp_unsigned("!=", b.ptrtoint(hashes, I64), i64(0))):
        b.call(module.functions["hash_states"], [successors, remaining.get(), hashes])
    b.ret(remaining.get())


def _emit_insert(module: Module, words: int) -> None:
    visited = {"store": POINTER, "parents": POINTER, "index": POINTER, "shift": I64, "count": POINTER, "limit": I64}
    b, (store, parents, index, shift, count, limit, successors, origins, hashes, pending) = begin_function(
        module, "insert", I64, **visited, successors=POINTER, origins=POINTER, hashes=POINTER, pending=I64
    )
    total, slots = b.variable(I64, b.load(count)), HashIndexEmitter(b, index, shift)

    def hash_at(i: Value) -> Value:
        return b.load_zext(hashes, i, I32)

    # A three-stage software pipeline overlaps each successor's two cache misses with the work on other successors.
    with b.for_range(0, b.add(pending, i64(INDEX_AHEAD))) as ahead:
        with b.if_(b.icmp_signed("<", ahead, pending)):
            b.prefetch(slots.home_slot_address(hash_at(ahead)))
        prefetched = b.sub(ahead, i64(INDEX_AHEAD - STATE_AHEAD))
        with b.if_(b.icmp_unsigned("<", prefetched, pending)):
            prefetch_state(slots, store, hash_at(prefetched), words)
        i = b.sub(ahead, i64(INDEX_AHEAD))
        with b.if_(b.icmp_signed(">=", i, i64(0))):
            state_hash, state = hash_at(i), load_state(b, successors, i, words)
            position, entry = emit_probe(slots, store, state_hash, state)
            with b.if_(b.icmp_unsigned("==", entry.get(), i64(0))):
                new_id = total.get()
                with b.if_(b.icmp_unsigned(">=", new_id, limit), likely=False):
                    b.store(new_id, count)
                    b.ret(i)
                store_state(b, store, new_id, state)
                b.store_at(parents, new_id, b.trunc(b.load_at(origins, i), I32))
                total.add(i64(1))
                b.store_at(index, position.get(), slots.encode_slot(state_hash, total.get()))
    b.store(total.get(), count)
    b.ret(pending)


def _emit_rehash(module: Module, words: int) -> None:
    b, (store, first, end, index, shift) = begin_function(
        module, "rehash", VOID, store=POINTER, first=I64, end=I64, index=POINTER, shift=I64
    )
    slots = HashIndexEmitter(b, index, shift)
    hashes = b.stack_array(I64, REHASH_AHEAD)
    with b.for_range(first, b.add(end, i64(REHASH_AHEAD))) as ahead:
        hash_address = b.gep(hashes, b.and_(ahead, i64(REHASH_AHEAD - 1)))
        with b.if_(b.icmp_signed(">=", b.sub(ahead, first), i64(REHASH_AHEAD))):
            hash32 = b.load(hash_address)
            probe, slot = _ProbeSequence(slots, hash32), slots.encode_slot(hash32, b.sub(ahead, i64(REHASH_AHEAD - 1)))
            with b.region("inserted") as done, b.while_(lambda: bool_constant(True)):
                with b.if_(b.icmp_unsigned("==", slots.load_slot(probe.position.get()), i64(0))):
                    b.branch_if(b.store_if_zero(b.gep(index, probe.position.get(), I32), slot), done)
                probe.advance()
        with b.if_(b.icmp_signed("<", ahead, end)):
            hash32 = emit_state_hash(b, load_state(b, store, ahead, words))
            b.store(hash32, hash_address)
            b.prefetch(slots.home_slot_address(hash32))
    b.ret_void()


def _emit_lookup(module: Module, words: int) -> None:
    b, (store, index, shift, state) = begin_function(
        module, "lookup", I64, store=POINTER, index=POINTER, shift=I64, state=POINTER
    )
    key = load_state(b, state, i64(0), words)
    _, entry = emit_probe(HashIndexEmitter(b, index, shift), store, emit_state_hash(b, key), key)
    b.ret(b.sub(entry.get(), i64(1)))


def _emit_varying_bits(module: Module, words: int) -> None:
    b, (store, count, bits) = begin_function(module, "varying_bits", VOID, store=POINTER, count=I64, bits=POINTER)
    first = load_state(b, store, i64(0), words)
    # LLVM keeps a short array on the stack in registers.
    masks = b.stack_array(I64, words) if is_unrolled(words) else bits
    fill_words(b, masks, words)
    with b.for_range(1, count) as position:
        state = load_state(b, store, position, words)
        for word in each_word(b, words):
            b.store_at(masks, word, b.or_(b.load_at(masks, word), b.xor(state[word], first[word])))
    WordArray.load(b, masks, words).store(bits)
    b.ret_void()
