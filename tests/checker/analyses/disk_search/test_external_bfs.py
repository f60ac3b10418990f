"""Disk search gives the same results as in-memory search, and can be resumed after any interruption."""

import random
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest

import quorate
from quorate import Int, Model, Node, Set, action, invariant, reachable, require
from quorate.analyses.disk_search import explore as stored
from quorate.analyses.disk_search import external_bfs as level_search
from quorate.analyses.disk_search import results as found_levels
from quorate.analyses.disk_search import search_directory
from quorate.analyses.disk_search.task_kernel import code_digest
from quorate.data.errors import UsageError
from quorate.data.search_statistics import Seconds
from quorate.language.loading.finder import find_model


class Switch(Model):
    """Two properties are first seen in two states; the one state that comes first in a file has both."""

    place = Int(0, 2, init=0)

    @action()
    def to_two(self):
        require(self.place == 0)
        self.place = 2

    @action()
    def to_one(self):
        require(self.place == 0)
        self.place = 1

    @reachable
    def on(self):
        return self.place > 0

    @reachable
    def at_one(self):
        return self.place == 1


@pytest.fixture
def in_small_blocks(monkeypatch):
    """Split the levels of small models into many blocks, with few blocks per task."""
    monkeypatch.setattr(stored, "BLOCK_STATES", 16)
    monkeypatch.setattr(found_levels, "MIN_TASK_BLOCKS", 1)
    monkeypatch.setattr(level_search, "MAX_VISITED_SETS", 5)
    # Skip code optimization and fsync to save time.
    monkeypatch.setattr("quorate.search.engine.LONG_SEARCH_SECONDS", float("inf"))
    monkeypatch.setattr(search_directory, "sync_to_disk", lambda path: None)


def found(model, options, *, with_digest=True, **more):
    result = quorate.check(model, with_digest=with_digest, **options, **more)
    return replace(result, seconds=Seconds(0.0, 0.0, 0.0, 0.0), memory_bytes=0)


@pytest.mark.slow_after_first
@pytest.mark.never_demoted
def test_disk_search_matches_in_memory_search(in_small_blocks, searched, tmp_path):
    model, options = searched
    in_memory, on_disk = found(model, options), found(model, options, store=tmp_path)
    # Disk search may apply symmetry reduction from the start.
    assert replace(in_memory, symmetry=None, growth=()) == replace(on_disk, symmetry=None, growth=())
    assert in_memory.states.generated > 100
    assert found(model, options, store=tmp_path, resume=True) == on_disk


def test_each_property_gets_its_own_witness(tmp_path):
    options = {"symmetry": False}
    in_memory, on_disk = found(Switch(), options), found(Switch(), options, store=tmp_path)
    assert in_memory == on_disk == found(Switch(), options, store=tmp_path, resume=True)


@pytest.mark.slow
@pytest.mark.parametrize("searched", ["terminal states"], indirect=True)
def test_state_limit_stops_before_level_that_exceeds_it(in_small_blocks, searched, tmp_path):
    model, options = searched
    all_levels = found(model, options).levels
    result = found(model, {"max_states": 100}, store=tmp_path)
    assert result.verdict.cause == "states"
    assert result.levels == all_levels[: len(result.levels)]
    assert result.states.distinct < 100 <= sum(all_levels[: len(result.levels) + 1])
    assert found(model, options, store=tmp_path, resume=True).levels == all_levels


@pytest.mark.slow_after_first
@pytest.mark.parametrize("searched", ["a property of steps", "all violations", "a fault", "a deadlock"], indirect=True)
def test_shortest_trace_is_rebuilt_from_level_files(in_small_blocks, monkeypatch, searched, tmp_path):
    """This is the fallback when the states do not fit in memory."""
    monkeypatch.setattr(stored, "estimate_memory", lambda words, count: float("inf"))
    model, options = searched
    in_memory, on_disk = found(model, options), found(model, options, store=tmp_path)
    shortest = [[len(trace.steps) for trace in traces(result)] for result in (in_memory, on_disk)]
    assert shortest[0] == shortest[1]
    assert in_memory.verdict.name == on_disk.verdict.name
    if in_memory.trace is None:
        assert in_memory.states == on_disk.states


@pytest.mark.parametrize("searched", ["nothing"], indirect=True)
def test_worker_with_different_version_is_rejected(in_small_blocks, searched, tmp_path):
    """Another version could interpret the packed states differently."""
    model, options = searched
    with ThreadPoolExecutor(1) as executor:

        def submit(function, task):
            return executor.submit(function, task.replace(code_digest().encode(), b"0" * len(code_digest())))

        mismatched = type("Others", (), {"submit": staticmethod(submit)})()
        with pytest.raises(UsageError, match="version"):
            quorate.check(model, store=tmp_path, executor=mismatched, **options)


def traces(result):
    """Return all witnesses and counterexamples of a result. Each has already been replayed natively."""
    pairs = [(prop.witness, getattr(prop.verdict, "trace", None)) for prop in result.properties]
    return [trace for pair in pairs for trace in pair if trace is not None]


# A search that kills itself on the n-th access to its directory.
ENDED = """
import os, signal, sys
import quorate
from quorate.language.loading.finder import find_model

folder, moment = sys.argv[1], int(sys.argv[2])
touched = 0

def count(event, arguments):
    global touched
    if event in ("open", "os.rename", "os.remove") and str(arguments[0]).startswith(folder):
        touched += 1
        if touched == moment:
            os.kill(os.getpid(), signal.SIGKILL)

sys.addaudithook(count)
model = find_model("two-phase-commit")(resource_managers=4)
result = quorate.check(model, store=folder, resume=True, symmetry=False)
print(result.states, result.levels, result.actions, result.coverage)
"""


def ended(path, moment):
    """Run the `ENDED` script and return its exit code and output."""
    command = [sys.executable, "-c", ENDED, str(path), str(moment)]
    run = subprocess.run(command, capture_output=True, text=True, check=False)
    assert run.returncode in (0, -signal.SIGKILL), run.stderr
    return run.returncode, run.stdout


def resumed_after(moments, tmp_path):
    """Kill and resume a search at each given file access, then check the result of letting it finish."""
    codes = [ended(tmp_path / "killed", moment)[0] for moment in moments]
    assert codes.count(-signal.SIGKILL) >= len(moments) // 2
    reference = quorate.check(find_model("two-phase-commit")(resource_managers=4), symmetry=False)
    expected = f"{reference.states} {reference.levels} {reference.actions} {reference.coverage}\n"
    assert ended(tmp_path / "killed", 0) == (0, expected)


@pytest.mark.slow
def test_killed_search_resumes(tmp_path):
    resumed_after([2, 40, 170], tmp_path)


@pytest.mark.full
def test_search_survives_twenty_kills(tmp_path):
    rng = random.Random(22)
    resumed_after([rng.randrange(1, 150) for _ in range(20)], tmp_path)


class Crowd(Model):
    """Who has come is one of 2**8 sets, and only how many they are counts."""

    N = Node(8)
    here = Set(N, init=set())

    @action(i=N)
    def come(self, i):
        require(i not in self.here)
        self.here.add(i)

    @invariant
    def seats_for_six(self):
        return len(self.here) <= 6


def test_violation_survives_state_limit_during_trace_search(in_small_blocks, tmp_path):
    """Regression: the in-memory search for the trace starts without symmetry reduction, and hit the state limit."""
    result = found(Crowd(), {"max_states": 100}, store=tmp_path, with_digest=False)
    assert result.verdict.name == "violated"
    assert len(result.trace) == 8
