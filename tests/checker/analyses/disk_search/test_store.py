"""A search in a folder finds what a search in memory finds, and survives whatever ends it."""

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
from quorate.analyses.disk_search.task_kernel import version
from quorate.data.errors import UsageError
from quorate.data.results import Seconds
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
    """Levels of small models in many blocks, of which tasks have few."""
    monkeypatch.setattr(stored, "BLOCK", 16)
    monkeypatch.setattr(found_levels, "LEAST_BLOCKS", 1)
    monkeypatch.setattr(level_search, "MOST_OLD", 5)
    # code that is not optimised, and files that may be lost in a power cut, take less time
    monkeypatch.setattr(level_search, "LONG_SECONDS", float("inf"))
    monkeypatch.setattr(search_directory, "sync", lambda path: None)


def found(model, options, *, with_digest=True, **more):
    result = quorate.check(model, with_digest=with_digest, **options, **more)
    return replace(result, seconds=Seconds(0.0, 0.0, 0.0, 0.0), memory_bytes=0)


@pytest.mark.slow_after_first
def test_a_folder_finds_what_memory_finds(in_small_blocks, searched, tmp_path):
    model, options = searched
    in_memory, on_disk = found(model, options), found(model, options, store=tmp_path)
    # in a folder one state may be kept for several from the beginning
    assert replace(in_memory, symmetry=None, growth=()) == replace(on_disk, symmetry=None, growth=())
    assert in_memory.states.generated > 100
    assert found(model, options, store=tmp_path, resume=True) == on_disk


def test_each_witness_is_its_own(tmp_path):
    options = {"symmetry": False}
    in_memory, on_disk = found(Switch(), options), found(Switch(), options, store=tmp_path)
    assert in_memory == on_disk == found(Switch(), options, store=tmp_path, resume=True)


@pytest.mark.slow
@pytest.mark.parametrize("searched", ["terminal states"], indirect=True)
def test_a_budget_of_states_ends_before_the_level_that_exceeds_it(in_small_blocks, searched, tmp_path):
    model, options = searched
    whole = found(model, options).levels
    result = found(model, {"max_states": 100}, store=tmp_path)
    assert result.verdict.cause == "states"
    assert result.levels == whole[: len(result.levels)]
    assert result.states.distinct < 100 <= sum(whole[: len(result.levels) + 1])
    assert found(model, options, store=tmp_path, resume=True).levels == whole


@pytest.mark.slow_after_first
@pytest.mark.parametrize("searched", ["a property of steps", "all violations", "a fault", "a deadlock"], indirect=True)
def test_levels_alone_lead_back_to_a_shortest_trace(in_small_blocks, monkeypatch, searched, tmp_path):
    """Where the states do not fit into memory, traces are found by way of the files."""
    monkeypatch.setattr(stored, "memory_for", lambda words, count: float("inf"))
    model, options = searched
    in_memory, on_disk = found(model, options), found(model, options, store=tmp_path)
    shortest = [[len(trace.steps) for trace in traces(result)] for result in (in_memory, on_disk)]
    assert shortest[0] == shortest[1]
    assert in_memory.verdict.name == on_disk.verdict.name
    if in_memory.trace is None:
        assert in_memory.states == on_disk.states


@pytest.mark.parametrize("searched", ["nothing"], indirect=True)
def test_a_worker_of_another_version_is_refused(in_small_blocks, searched, tmp_path):
    """What it makes of the packed states could be anything."""
    model, options = searched
    with ThreadPoolExecutor(1) as executor:

        def submit(function, task):
            return executor.submit(function, task.replace(version().encode(), b"0" * len(version())))

        others = type("Others", (), {"submit": staticmethod(submit)})()
        with pytest.raises(UsageError, match="version"):
            quorate.check(model, store=tmp_path, executor=others, **options)


def traces(result):
    """All traces of a result. Each has been replayed natively."""
    found = [(prop.witness, getattr(prop.verdict, "trace", None)) for prop in result.properties]
    return [trace for pair in found for trace in pair if trace is not None]


# a search that ends itself when it touches its folder for the n-th time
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
    """The exit code of such a search, and what it printed if it came to its end."""
    command = [sys.executable, "-c", ENDED, str(path), str(moment)]
    run = subprocess.run(command, capture_output=True, text=True, check=False)
    assert run.returncode in (0, -signal.SIGKILL), run.stderr
    return run.returncode, run.stdout


def resumed_after(moments, tmp_path):
    """Searches are ended at some moments, one after the other, and the last one is not."""
    codes = [ended(tmp_path / "killed", moment)[0] for moment in moments]
    assert codes.count(-signal.SIGKILL) >= len(moments) // 2
    whole = quorate.check(find_model("two-phase-commit")(resource_managers=4), symmetry=False)
    said = f"{whole.states} {whole.levels} {whole.actions} {whole.coverage}\n"
    assert ended(tmp_path / "killed", 0) == (0, said)


@pytest.mark.slow
def test_a_killed_search_is_resumed(tmp_path):
    resumed_after([2, 40, 170], tmp_path)


@pytest.mark.full
def test_a_search_is_killed_twenty_times(tmp_path):
    chance = random.Random(22)
    resumed_after([chance.randrange(1, 150) for _ in range(20)], tmp_path)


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


def test_a_violation_is_not_lost_where_memory_reaches_its_limit_before(in_small_blocks, tmp_path):
    """The search in memory that looks for the trace begins with every state, and had ended inconclusive."""
    result = found(Crowd(), {"max_states": 100}, store=tmp_path, with_digest=False)
    assert result.verdict.name == "violated"
    assert len(result.trace) == 8
