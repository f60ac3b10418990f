"""A search that stores only the varying bits of its states has the results of one that stores whole states."""

import ctypes
import itertools
import random
import weakref
from dataclasses import replace
from enum import Enum

import pytest

from quorate import (
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    Set,
    action,
    check,
    invariant,
    reachable,
    receive,
    require,
    step_invariant,
)
from quorate.codegen.packing.buffers import split_words
from quorate.data.search_statistics import Seconds
from quorate.search import batches, compact_set, compacting_search, expander, exploration, visited_set
from quorate.search.symmetry import reduction

pytestmark = pytest.mark.never_sampled


Failure = Enum("Failure", "NEVER IN_STEP IN_STATE BETWEEN_STATES")
RUN = 20
"""The number of marks that one step adds."""


class Marks(Model):
    """Each level sets bits that no earlier level touches, so the rows are extended and widened repeatedly."""

    fails = Param(Failure.NEVER)
    Peer = Node(3)
    marks = Map(Peer, Set(Int(0, 1023)), init=set())
    level = Int(0, 5, init=0)

    @action(p=Peer, choice=Int(0, 1))
    def mark(self, p, choice):
        require(self.level < 5)
        for offset in range(RUN):
            self.marks[p].add(200 * self.level + 64 * choice + offset)
        self.level += 1
        if self.fails == Failure.IN_STEP:
            assert len(self.marks[p]) < 4 * RUN

    @invariant
    def few(self):
        limit = 4 * RUN if self.fails == Failure.IN_STATE else 6 * RUN
        return all(len(marks) < limit for marks in self.marks.values())

    @step_invariant
    def stays_small(self, after):
        return self.fails != Failure.BETWEEN_STATES or all(len(marks) < 4 * RUN for marks in after.marks.values())


@pytest.fixture
def widths(monkeypatch):
    """Compact from the first level on, in small pieces. Return the widths of the tables that are created."""
    monkeypatch.setattr(compacting_search, "MIN_BYTES_TO_COMPACT", 1)
    monkeypatch.setattr(compacting_search, "SCAN_STATES", 5)
    monkeypatch.setattr(compact_set, "MAX_SHRINKAGE", 64)
    monkeypatch.setattr(compact_set, "CHUNK_STATES", 7)
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    monkeypatch.setattr(batches, "BLOCK_WORK", 0)
    monkeypatch.setattr(batches, "MIN_BLOCK_SIZE", 4)
    monkeypatch.setattr(batches, "MIN_BATCH_CAPACITY", 2)
    monkeypatch.setattr(expander, "BATCH_WORDS", 0)
    monkeypatch.setattr(expander, "MIN_PARALLEL_BLOCKS", 0)
    created = []
    compile_visited_set = compact_set.compile_visited_set
    monkeypatch.setattr(
        compact_set,
        "compile_visited_set",
        lambda width, cache: created.append(width) or compile_visited_set(width, cache),
    )
    return created


def comparable(result):
    return replace(result, seconds=Seconds(0.0, 0.0, 0.0, 0.0), memory_bytes=0)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fails", "options"),
    [
        (Failure.NEVER, {"symmetry": False}),
        (Failure.NEVER, {"symmetry": True}),
        (Failure.NEVER, {"symmetry": False, "max_states": 3000}),
        (Failure.NEVER, {"symmetry": True, "max_states": 500}),
        (Failure.IN_STATE, {"symmetry": False}),
        (Failure.IN_STATE, {"symmetry": True, "keep_going": True}),
        (Failure.IN_STEP, {"symmetry": False}),
        (Failure.BETWEEN_STATES, {"symmetry": True}),
    ],
)
def test_results_equal_those_of_whole_states(fails, options, widths, monkeypatch):
    results = [check(Marks(fails=fails), threads=threads, with_digest=True, **options) for threads in (1, 3)]
    assert len(set(widths)) >= 2
    monkeypatch.setattr(exploration, "MIN_WORDS_TO_COMPACT", 10**6)
    whole = check(Marks(fails=fails), threads=1, with_digest=True, **options)
    assert (whole.trace is None) == (fails == Failure.NEVER)
    assert list(map(comparable, results)) == [comparable(whole)] * 2


class Echoes(Model):
    """Each property reads another part of the state, and the network shares its last word with the counter."""

    Ping = Message(value=Int(0, 699))
    Pong = Message(value=Int(0, 699))
    network = Network(Ping, Pong)
    history = Set(Int(0, 1023), init={5})
    sent = Int(0, 4, init=0)

    @action(choice=Int(0, 2))
    def ping(self, choice):
        require(self.sent < 4)
        self.network.send(self.Ping(value=699 - 3 * self.sent - choice))
        self.history.add(300 * choice)
        self.sent += 1

    @receive(Ping)
    def answer(self, m):
        self.network.send(self.Pong(value=m.value))

    @reachable
    def all_sent(self):
        return self.sent == 4

    @reachable
    def last_answered(self):
        return self.Pong(value=688) in self.network

    @reachable
    def three_answered(self):
        return sum(1 for m in self.network if isinstance(m, self.Pong)) == 3

    @reachable
    def history_full(self):
        return self.history == {0, 5, 300, 600}


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps", [{"all_sent": 4}, {"three_answered": 6}, {"last_answered": 5}, {"history_full": 3, "last_answered": 5}]
)
def test_a_property_sees_every_bit_that_it_reads(steps, widths):
    """Only those bits are restored. A shortest witness needs one step per ping and one per answer."""
    result = check(Echoes, properties=list(steps), threads=1)
    assert widths
    assert {name: len(result.properties[name].witness) - 1 for name in steps} == steps


@pytest.mark.slow
@pytest.mark.parametrize("is_sorted", [False, True])
@pytest.mark.parametrize(("words", "width"), [(17, 1), (17, 17), (130, 9)])
def test_conversions_in_place_keep_the_states_and_their_neighbors(words, width, is_sorted):
    """Sorted columns form runs, up to whole words if the rows are as wide as the states."""
    generator = random.Random(words + width)
    base = generator.getrandbits(64 * words)
    outside, *columns = generator.sample(range(64 * words), 64 * width)
    if is_sorted:
        columns.sort()
    sizes = [len(columns), *(generator.randrange(40) for _ in range(19))]
    states = [base ^ sum(1 << bit for bit in generator.sample(columns, size)) for size in sizes]
    states.append(base ^ 1 << outside)
    contents = [word for state in states for word in split_words(state, words)]
    buffer = (ctypes.c_uint64 * len(contents))(*contents)
    address = ctypes.addressof(buffer)
    with visited_set.VisitedSet(visited_set.compile_visited_set(width, None), width) as table:
        row_format = compact_set.RowFormat(table, split_words(base, words), columns, None)
        assert not row_format.shrink(address, 21)
        assert buffer[:] == contents
        assert row_format.shrink(address, 20)
        rows = [sum(((state ^ base) >> bit & 1) << column for column, bit in enumerate(columns)) for state in states]
        assert buffer[: 20 * width] == [word for row in rows[:20] for word in split_words(row, width)]
        row_format.restore(address, 20, address)
        assert buffer[:] == contents


@pytest.mark.slow
def test_the_count_is_the_number_of_choices(widths):
    """Each of five levels chooses one of three peers and one of two marks, and no two executions meet."""
    assert check(Marks(), symmetry=False).states.distinct == sum(6**level for level in range(6))
    assert widths


@pytest.mark.slow
@pytest.mark.parametrize("threads", [1, 3])
@pytest.mark.parametrize("finished", [0, 1, 2, 3])
def test_an_aborted_conversion_leaves_a_correct_partial_result(finished, threads, widths, monkeypatch):
    """Ctrl-C can abort the compilation for the first format of the rows, or for a later one."""
    calls = itertools.count()
    compile_conversions = compact_set._compile_conversions

    def compile_or_abort(*arguments):
        if next(calls) == finished:
            raise KeyboardInterrupt
        return compile_conversions(*arguments)

    monkeypatch.setattr(compact_set, "_compile_conversions", compile_or_abort)
    result = check(Marks(), symmetry=False, threads=threads, with_digest=True)
    assert result.verdict.cause == "interrupted"
    *complete, last = result.levels
    assert complete == [6**level for level in range(len(complete))]
    assert 0 < last <= 6 ** len(complete)
    assert result.states.left_on_queue > 0


@pytest.mark.slow
def test_only_a_bounded_number_of_states_is_restored_at_a_time(widths, monkeypatch):
    """A block of four states has 24 new successors."""
    counts = []
    reserve = compact_set.StateBuffer.reserve
    monkeypatch.setattr(
        compact_set.StateBuffer, "reserve", lambda self, count: counts.append(count) or reserve(self, count)
    )
    check(Marks(), symmetry=False, threads=1).assert_holds()
    assert max(counts) == compact_set.CHUNK_STATES


@pytest.mark.slow
def test_a_consumed_batch_does_not_keep_a_replaced_table(widths, monkeypatch):
    tables = weakref.WeakSet()
    alive = []
    extend = compact_set.CompactSet.extend

    def extend_and_count(self, columns):
        tables.add(self.format.table)
        alive.append(len(tables))
        extend(self, columns)

    monkeypatch.setattr(compact_set.CompactSet, "extend", extend_and_count)
    # The batch of the small levels is idle once the levels are large.
    monkeypatch.setattr(expander, "MIN_PARALLEL_BLOCKS", 2)
    check(Marks(), symmetry=False, threads=1).assert_holds()
    assert len(widths) > 2
    assert max(alive) == 1


@pytest.mark.slow
@pytest.mark.parametrize("granted", [0, 100])
def test_whole_states_are_kept_if_address_space_is_short(granted, widths, monkeypatch):
    """As under `ulimit -v`, the first table gets most of the space, and later tables hold `granted` rows."""
    reserve = visited_set._reserve

    def reserve_the_rest(words, capacity):
        if widths and not granted:
            raise MemoryError
        return reserve(words, granted if widths else capacity)

    monkeypatch.setattr(visited_set, "_reserve", reserve_the_rest)
    assert check(Marks(), symmetry=False).assert_holds().states.distinct == sum(6**level for level in range(6))
    assert widths


@pytest.mark.slow
def test_a_compact_search_finishes_within_a_memory_limit_that_whole_states_exceed(monkeypatch):
    class Counters(Model):
        counts = Map(Int(0, 3), Int(0, 19), init=0)
        unused = Map(Int(0, 1), Set(Int(0, 4095)), init=set())

        @action(key=Int(0, 3))
        def count(self, key):
            require(self.counts[key] < 19)
            self.counts[key] += 1

        @invariant
        def empty(self):
            return not any(self.unused.values())

    limits = {"threads": 1, "max_memory": 100_000_000}
    assert check(Counters, **limits).assert_holds().states.distinct == 20**4
    monkeypatch.setattr(exploration, "MIN_WORDS_TO_COMPACT", 10**6)
    assert check(Counters, **limits).verdict.cause == "memory"
