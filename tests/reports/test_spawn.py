"""Commands that use child processes give the same results under spawn (macOS, Windows) as under fork."""

import json
import multiprocessing
import subprocess
import sys
from contextlib import closing
from functools import partial
from pathlib import Path

import pytest

from quorate.host import processes, spawn
from quorate.language.loading.finder import find_model
from quorate_reports.commands.explore.limited_worker import LimitedWorker
from quorate_reports.commands.explore.page import PageRequest, handle_request
from quorate_reports.html.interactive_walk import ModelExplorer

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the reference answers need fork")

PHASES = """
import enum

class Phase(enum.Enum):
    IDLE = 0
    BUSY = 1
"""
MUTEX = """
from quorate import Bool, Map, Model, Node, action, invariant, require
from phases import Phase

class Mutex(Model):
    Client = Node(2)
    phase = Map(Client, Phase, init=Phase.IDLE)
    locked = Bool(init=False)

    @action(c=Client)
    def enter(self, c):
        require(not self.locked)
        self.locked = True
        self.phase[c] = Phase.BUSY

    @action(c=Client)
    def leave(self, c):
        require(self.phase[c] == Phase.BUSY)
        self.phase[c] = Phase.IDLE
        self.locked = False

    @invariant
    def exclusive(self):
        return all(a == b or self.phase[a] == Phase.IDLE or self.phase[b] == Phase.IDLE
                   for a in self.Client for b in self.Client)
"""
# z3 may return any shortest counterexample, so this variant has exactly one: c1 enters, then c2.
ONE_COUNTEREXAMPLE = MUTEX.replace("Node(2)", "Node(2, symmetric=False)").replace(
    "not self.locked", "self.locked == (c.index == 1)"
)
LEMMA = """
    @invariant
    def busy_is_locked(self):
        return all(self.locked or self.phase[c] == Phase.IDLE for c in self.Client)
"""
TAUTOLOGY = """
    @invariant
    def has_a_phase(self):
        return all(self.phase[c] == Phase.IDLE or self.phase[c] == Phase.BUSY for c in self.Client)
"""
CLASSES = """
from dataclasses import dataclass, field
from typing import Literal
from quorate import Map, Model, Node, action, invariant, require

Client = Node(2)

@dataclass
class Peer:
    phase: Literal["idle", "busy"] = "idle"
    waits_for: set[Client] = field(default_factory=lambda: set(Client))

    def enter(self):
        self.phase = "busy"

class Mutex(Model):
    peers = Map(Client, Peer, init=Peer())

    @action(c=Client)
    def enter(self, c):
        require(all(peer.phase == "idle" for peer in self.peers.values()))
        me = self.peers[c]
        me.enter()
        me.waits_for.clear()

    @invariant
    def exclusive(self):
        return all(a == b or self.peers[a].phase == "idle" or self.peers[b].phase == "idle"
                   for a in Client for b in Client)
"""
INTERPRETED = CLASSES.replace(
    "me.waits_for.clear()", "while me.waits_for: me.waits_for.remove(next(iter(me.waits_for)))"
)


@pytest.fixture
def both(tmp_path, monkeypatch):
    """A function that calls its argument under fork and spawn, with empty proof caches, and returns both results."""
    monkeypatch.chdir(tmp_path)
    Path("phases.py").write_text(PHASES)
    Path("mutex.py").write_text(MUTEX + LEMMA)
    spawned, original = [], spawn.SpawnedProcess
    monkeypatch.setattr(spawn, "SpawnedProcess", lambda task: spawned.append(task) or original(task))

    def call(function):
        results = []
        for method in ("fork", "spawn"):
            monkeypatch.setattr(multiprocessing, "get_start_method", lambda allow_none, method=method: method)
            monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / method))
            results.append(function())
            assert bool(spawned) == (method == "spawn")
        return results

    return call


def without_times(data):
    if isinstance(data, dict):
        return {key: without_times(value) for key, value in data.items() if "seconds" not in key}
    return [without_times(value) for value in data] if isinstance(data, list) else data


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "command", "expected"),
    [
        (MUTEX + LEMMA, "prove mutex.py --workers 1 --fresh", '"proved"'),
        (MUTEX, "prove mutex.py --workers 1 --fresh", '"proved"'),
        (ONE_COUNTEREXAMPLE, "prove mutex.py --engine bmc --max-depth 4", '"violated"'),
        (MUTEX + LEMMA + TAUTOLOGY, "check mutex.py --z3-time 60", '"cannot_fail": {'),
        (MUTEX + LEMMA, "mutate mutex.py --at-most 2 --workers 1", '"killed"'),
    ],
    ids=["prove", "found lemmas", "bmc", "check", "mutate"],
)
def test_command_output_is_same_under_fork_and_spawn(text, command, expected, both, quorate):
    Path("mutex.py").write_text(text)

    def report():
        outcome = quorate(*command.split(), "--format", "json")
        assert expected in outcome.out, outcome
        return outcome.code, without_times(json.loads(outcome.out))

    forked, spawned = both(report)
    assert spawned == forked


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "command", "expected"),
    [
        (CLASSES, "prove mutex.py --workers 1 --fresh", '"proved"'),
        (INTERPRETED, "mutate mutex.py --at-most 3 --workers 1", '"killed"'),
    ],
    ids=["prove", "mutate"],
)
def test_classes_and_interpreted_code_reach_a_spawned_child(text, command, expected, both, quorate):
    test_command_output_is_same_under_fork_and_spawn(text, command, expected, both, quorate)


@pytest.mark.slow
def test_explorer_page_is_same_under_fork_and_spawn(both):
    def page():
        explorer = ModelExplorer(find_model("mutex.py")())
        with closing(LimitedWorker(partial(handle_request, explorer), 10.0)) as answers:
            return answers.call(PageRequest(True, "0.0", "[phase[c] == Phase.BUSY for c in Client]", None))

    forked, spawned = both(page)
    assert forked[0] == 200
    assert spawned == forked


@pytest.mark.slow
def test_a_script_without_a_main_guard_runs_once(tmp_path):
    script = f"""
import multiprocessing, os, sys, quorate
multiprocessing.set_start_method("spawn")
print("script runs")
{PHASES}{MUTEX.replace("from phases import Phase", "")}{LEMMA}
print(quorate.prove(Mutex, workers=1).exit_code)
"""
    (tmp_path / "script.py").write_text(script)
    # The child must not import this file in place of the standard `pickle` module.
    (tmp_path / "work").mkdir()
    (tmp_path / "work" / "pickle.py").write_text("raise SystemExit('shadowed')")
    result = subprocess.run([sys.executable, "../script.py"], cwd=tmp_path / "work", capture_output=True, text=True)
    assert result.stdout == "script runs\n0\n", result.stderr


def test_linux_forks_unless_multiprocessing_is_set_to_spawn(monkeypatch):
    monkeypatch.setattr(multiprocessing, "get_start_method", lambda allow_none: "forkserver")
    assert processes.uses_fork()
    monkeypatch.setattr(sys, "platform", "darwin")
    assert not processes.uses_fork()
