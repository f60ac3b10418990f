"""Several threads find what one finds: the same states in the same order, the same counts, the same traces. So does a
search that goes on with optimised code after any of its blocks."""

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
from quorate.data.results import Seconds
from quorate.search import batches, bfs, expander
from quorate_models.two_phase_commit import TwoPhaseCommit


@pytest.fixture
def in_small_batches(monkeypatch):
    """Levels of small models in many blocks, and blocks in many batches."""
    monkeypatch.setattr(batches, "BLOCK", 4)
    monkeypatch.setattr(batches, "ROOM", 2)
    monkeypatch.setattr(expander, "BATCH_WORDS", 0)
    monkeypatch.setattr(expander, "LEAST_AHEAD", 0)


def found(model, options, threads):
    result = quorate.check(model, threads=threads, with_digest=True, **options)
    return replace(result, seconds=Seconds(0.0, 0.0, 0.0, 0.0), memory_bytes=0)


@pytest.mark.slow_after_first
def test_more_threads_find_what_one_finds(in_small_batches, searched_in_memory):
    model, options = searched_in_memory
    alone, two, three = (found(model, options, threads) for threads in (1, 2, 3))
    assert alone == two == three
    assert alone.states.generated > 100
    # the others have ended with the check
    assert [one.name for one in threading.enumerate() if one.name.startswith("quorate-expander")] == []


def test_threads_leave_scarce_memory_to_the_states():
    """Batches of whole blocks once took most of such a limit. The count is TLC's."""
    result = quorate.check(TwoPhaseCommit(resource_managers=7), threads=2, symmetry=False, max_memory=25_000_000)
    assert result.assert_holds().states.distinct == 296_448


NOTHING = pytest.mark.parametrize("searched", ["nothing"], indirect=True)


@NOTHING
def test_an_interrupt_ends_both(in_small_batches, searched):
    (model, options), asked = searched, []

    def interrupted():
        asked.append(True)
        return len(asked) > 30

    result = quorate.check(model, threads=2, interrupted=interrupted, **options)
    assert result.verdict.name == "inconclusive"
    assert 0 < result.states.left_on_queue < result.states.distinct


@NOTHING
def test_what_goes_wrong_ahead_is_raised_where_it_is_asked_for(in_small_batches, searched, monkeypatch):
    model, options = searched

    def fail(self, batch, *, more):
        raise OSError("no more")

    monkeypatch.setattr(batches.ExpanderThread, "hand_over", fail)
    with pytest.raises(OSError, match="no more"):
        quorate.check(model, threads=2, **options)


@NOTHING
def test_a_search_needs_a_thread(searched):
    with pytest.raises(UsageError, match="threads"):
        quorate.check(searched[0], threads=0)


class Switching:
    """Searches that begin with code that was compiled quickly. Their time is how often they have looked at the clock,
    which is between any two blocks."""

    def __init__(self, monkeypatch):
        self.monkeypatch, self.now = monkeypatch, 0
        self.code, self.kernel = {}, None
        monkeypatch.setattr(kernel, "build_kernel", self.build)
        clock = SimpleNamespace(perf_counter=time.perf_counter, process_time=self.look)
        monkeypatch.setattr(bfs, "time", clock)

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
        self.monkeypatch.setattr(bfs, "LONG_SECONDS", long)
        result = found(model, options, threads)
        assert self.kernel.code.quick == (long == float("inf"))
        return result


@pytest.mark.slow_after_first
def test_optimised_code_goes_on_where_the_other_was(in_small_batches, monkeypatch, searched_in_memory, request):
    model, options = searched_in_memory
    switching = Switching(monkeypatch)
    alone = switching.found(model, options)
    end = switching.now - 1
    middle = random.Random(request.node.name).randrange(end // 3, end // 2)
    for long in (1, middle, end):
        assert switching.found(model, options, long=long) == alone
    assert switching.found(model, options, threads=2, long=middle) == alone


@NOTHING
def test_an_interrupt_behind_the_switch(in_small_batches, monkeypatch, searched):
    (model, options), switching, asked = searched, Switching(monkeypatch), []

    def switched():
        asked.append(switching.kernel is not None and not switching.kernel.code.quick)
        return asked[-1]

    cut = switching.found(model, options | {"interrupted": switched}, long=30)
    again = iter([False] * (len(asked) - 1))
    assert cut == switching.found(model, options | {"interrupted": lambda: next(again, True)})
    assert cut.verdict.name == "inconclusive"
    assert 0 < cut.states.left_on_queue < cut.states.distinct


@NOTHING
def test_time_that_is_spent_compiling_is_no_time_of_the_search(searched, tmp_path, monkeypatch):
    seconds = [0.0]
    clock = SimpleNamespace(perf_counter=lambda: seconds[0], process_time=time.process_time)
    monkeypatch.setattr(bfs, "time", clock)
    monkeypatch.setattr(bfs, "LONG_SECONDS", 0.0)
    optimise = Kernel.optimise

    def slowly(kernel):
        seconds[0] += 1000.0
        optimise(kernel)

    monkeypatch.setattr(Kernel, "optimise", slowly)
    result = quorate.check(searched[0], properties=["full"], max_time=1.0, cache_dir=tmp_path)
    assert (seconds, result.states.left_on_queue) == ([1000.0], 0)
