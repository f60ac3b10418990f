"""A search that stores only the varying bytes of its states has the results of one that stores whole states."""

import itertools
import weakref
from dataclasses import replace
from enum import Enum

import pytest

from quorate import Int, Map, Model, Node, Param, Set, action, check, invariant, require, step_invariant
from quorate.data.results import Seconds
from quorate.search import batches, compact_set, compacting_search, expander, exploration, visited_set
from quorate.search.symmetry import reduction

pytestmark = pytest.mark.never_sampled


Failure = Enum("Failure", "NEVER IN_STEP IN_STATE BETWEEN_STATES")


class Marks(Model):
    """Each level sets bits in bytes that no earlier level touches, so the rows are extended and widened repeatedly."""

    fails = Param(Failure.NEVER)
    Peer = Node(3)
    marks = Map(Peer, Set(Int(0, 1023)), init=set())
    level = Int(0, 5, init=0)

    @action(p=Peer, choice=Int(0, 1))
    def mark(self, p, choice):
        require(self.level < 5)
        self.marks[p].add(200 * self.level + 64 * choice + self.level)
        self.level += 1
        if self.fails == Failure.IN_STEP:
            assert len(self.marks[p]) < 4

    @invariant
    def few(self):
        return self.fails != Failure.IN_STATE or all(len(marks) < 4 for marks in self.marks.values())

    @step_invariant
    def stays_small(self, after):
        return self.fails != Failure.BETWEEN_STATES or all(len(marks) < 4 for marks in after.marks.values())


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
