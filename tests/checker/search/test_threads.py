"""Tests that state order, counts and traces depend on neither the thread count nor the point at which the search
switches to optimized code."""

import random
import threading
import time
from dataclasses import replace
from types import SimpleNamespace

import pytest

import quorate
from quorate.codegen import kernel
from quorate.codegen.kernel import Kernel, build_kernel
from quorate.codegen.packing.layout import state_layout
from quorate.data.errors import UsageError
from quorate.data.search_statistics import Seconds
from quorate.search import batches, bfs, engine, expander
from quorate_models.two_phase_commit import TwoPhaseCommit


@pytest.fixture
def in_small_batches(monkeypatch):
    """Shrink blocks and batches so that even a small model needs many of each."""
    monkeypatch.setattr(batches, "BLOCK_WORK", 0)
    monkeypatch.setattr(batches, "MIN_BLOCK_SIZE", 4)
    monkeypatch.setattr(batches, "MIN_BATCH_CAPACITY", 2)
    monkeypatch.setattr(expander, "BATCH_WORDS", 0)
    monkeypatch.setattr(expander, "MIN_PARALLEL_BLOCKS", 0)


def found(model, options, threads):
    result = quorate.check(model, threads=threads, with_digest=True, **options)
    return replace(result, seconds=Seconds(0.0, 0.0, 0.0, 0.0), memory_bytes=0)


@pytest.mark.slow_after_first
def test_result_is_independent_of_thread_count(in_small_batches, searched_in_memory):
    model, options = searched_in_memory
    single, two, three = (found(model, options, threads) for threads in (1, 2, 3))
    assert single == two == three
    assert single.states.generated > 100
    # The worker threads must have exited when the check returns.
    assert [thread.name for thread in threading.enumerate() if thread.name.startswith("quorate-expander")] == []


def test_multithreaded_search_fits_in_a_tight_memory_limit():
    """Regression test: batch buffers used up most of the limit. The state count is from TLC."""
    result = quorate.check(TwoPhaseCommit(resource_managers=7), threads=2, symmetry=False, max_memory=25_000_000)
    assert result.assert_holds().states.distinct == 296_448


NOTHING = pytest.mark.parametrize("searched", ["nothing"], indirect=True)


@NOTHING
def test_interrupt_stops_a_multithreaded_search(in_small_batches, searched):
    (model, options), polls = searched, []

    def interrupted():
        polls.append(True)
        return len(polls) > 30

    result = quorate.check(model, threads=2, interrupted=interrupted, **options)
    assert result.verdict.name == "inconclusive"
    assert 0 < result.states.left_on_queue < result.states.distinct


@NOTHING
def test_worker_thread_exception_propagates_to_the_caller(in_small_batches, searched, monkeypatch):
    model, options = searched

    def fail(self, batch, *, has_more):
        raise OSError("no more")

    monkeypatch.setattr(batches.ExpanderThread, "finish_batch", fail)
    with pytest.raises(OSError, match="no more"):
        quorate.check(model, threads=2, **options)


@NOTHING
def test_zero_threads_is_a_usage_error(searched):
    with pytest.raises(UsageError, match="threads"):
        quorate.check(searched[0], threads=0)


class Switching:
    """A harness for searches that start with unoptimized code. Its fake clock advances by one on each read, and the
    search reads it between blocks."""

    def __init__(self, monkeypatch):
        self.monkeypatch, self.now = monkeypatch, 0
        self.code, self.kernel = {}, None
        monkeypatch.setattr(kernel, "build_kernel", self.build)
        clock = SimpleNamespace(perf_counter=time.perf_counter, process_time=self.look)
        for module in bfs, engine:
            monkeypatch.setattr(module, "time", clock)

    def look(self):
        self.now += 1
        return self.now

    def build(self, system, folder):
        if not self.code:
            self.code = {quick: build_kernel(system, None, quick=quick).code for quick in (True, False)}
        self.kernel = Kernel(system, state_layout(system.variables), lambda quick: self.code[quick], quick=True)
        return self.kernel

    def found(self, model, options, threads=1, *, long=float("inf")):
        """The result when a search is `long` after so much time."""
        self.now = 0
        self.monkeypatch.setattr("quorate.search.engine.LONG_SEARCH_SECONDS", 0.0)
        self.monkeypatch.setattr(Kernel, "optimize_seconds", long)
        self.monkeypatch.setattr(bfs.BreadthFirstSearch, "_ends_before_optimized", lambda _: False)
        result = found(model, options, threads)
        assert self.kernel.code.quick == (long == float("inf"))
        return result


@pytest.mark.slow_after_first
def test_optimized_code_gives_same_result(in_small_batches, monkeypatch, searched_in_memory, request):
    model, options = searched_in_memory
    switching = Switching(monkeypatch)
    baseline = switching.found(model, options)
    # The search reads the clock once more when it has finished.
    end = switching.now - 2
    middle = random.Random(request.node.name).randrange(end // 3, end // 2)
    for switch_time in (1, middle, end):
        assert switching.found(model, options, long=switch_time) == baseline
    assert switching.found(model, options, threads=2, long=middle) == baseline


@NOTHING
def test_interrupt_after_switch_to_optimized_code_gives_the_same_result(in_small_batches, monkeypatch, searched):
    (model, options), switching, polls = searched, Switching(monkeypatch), []

    def switched():
        polls.append(switching.kernel is not None and not switching.kernel.code.quick)
        return polls[-1]

    result = switching.found(model, options | {"interrupted": switched}, long=30)
    answers = iter([False] * (len(polls) - 1))
    assert result == switching.found(model, options | {"interrupted": lambda: next(answers, True)})
    assert result.verdict.name == "inconclusive"
    assert 0 < result.states.left_on_queue < result.states.distinct


@NOTHING
def test_compile_time_does_not_count_toward_max_time(searched, tmp_path, monkeypatch):
    seconds = [0.0]
    clock = SimpleNamespace(perf_counter=lambda: seconds[0], process_time=time.process_time)
    for module in bfs, engine:
        monkeypatch.setattr(module, "time", clock)
    monkeypatch.setattr("quorate.search.engine.LONG_SEARCH_SECONDS", 0.0)
    monkeypatch.setattr(Kernel, "optimize_seconds", 0.0)
    optimise = Kernel.optimize

    def slowly(kernel):
        seconds[0] += 1000.0
        optimise(kernel)

    monkeypatch.setattr(Kernel, "optimize", slowly)
    result = quorate.check(searched[0], properties=["full"], max_time=1.0, cache_dir=tmp_path)
    assert (seconds, result.states.left_on_queue) == ([1000.0], 0)


@NOTHING
def test_a_repeated_search_counts_its_earlier_runs_toward_optimization(searched, tmp_path, monkeypatch):
    # Each search lasts one second on this clock, and optimizing takes two and a half.
    def start(self, *args, **kwargs):
        seconds[0] = 0.0
        init(self, *args, **kwargs)
        seconds[0] = 1.0

    seconds, optimized, init = [0.0], [], engine.SearchEngine.__init__
    clock = SimpleNamespace(perf_counter=time.perf_counter, process_time=lambda: seconds[0])
    monkeypatch.delenv("QUORATE_NO_OPTIMIZE", raising=False)
    monkeypatch.setattr(engine, "time", clock)
    monkeypatch.setattr(engine.SearchEngine, "__init__", start)
    monkeypatch.setattr(Kernel, "optimize_seconds", 2.5)
    monkeypatch.setattr(Kernel, "optimize", lambda kernel: optimized.append(kernel))
    has_optimized = []
    for _ in range(3):
        quorate.check(searched[0], properties=["full"], strategy="exact", cache_dir=tmp_path)
        has_optimized.append(bool(optimized))
    assert has_optimized == [False, False, True]


@NOTHING
@pytest.mark.parametrize(("max_states", "is_optimized"), [(39, False), (10**9, True)])
def test_a_search_near_its_state_limit_is_not_optimized(
    in_small_batches, searched, max_states, is_optimized, monkeypatch
):
    # Each state takes one second on this clock, and optimizing takes twenty.
    def check_limits(search):
        seconds[0] = search.store.count
        original(search)

    seconds, optimized, original = [0.0], [], bfs.BreadthFirstSearch._check_limits
    clock = SimpleNamespace(perf_counter=time.perf_counter, process_time=lambda: seconds[0])
    monkeypatch.delenv("QUORATE_NO_OPTIMIZE", raising=False)
    monkeypatch.setattr(engine, "time", clock)
    monkeypatch.setattr(bfs, "time", clock)
    monkeypatch.setattr(bfs.BreadthFirstSearch, "_check_limits", check_limits)
    monkeypatch.setattr(Kernel, "optimize_seconds", 20.0)
    monkeypatch.setattr(Kernel, "optimize", lambda kernel: optimized.append(kernel))
    quorate.check(searched[0], properties=["full"], strategy="exact", max_states=max_states, cache_dir=None)
    assert bool(optimized) == is_optimized
