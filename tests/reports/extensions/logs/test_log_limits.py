"""`quorate check-log` always answers: progress, the time limit, and models that are too wide to compile."""

import json
import os
import sys
from itertools import count
from pathlib import Path
from types import SimpleNamespace

import pytest

from quorate.data.errors import Exit
from quorate.extensions.conformance import backtracking, limits, matching_steps
from quorate.extensions.logs import watch

ADAPTERS = """\
from quorate import Adapter, Bool, Int, Model, Var, action, require
from quorate_models.raft_election import RaftElection


class Elections(Adapter):
    model = RaftElection(max_term=16)
    hidden = ("on_request_vote", "on_vote")

    def observe(self, line):
        if line == "noise":
            return None
        _, server, name, term = line.split()
        return {"action": name, "arguments": {"i": server}, "state": {"term": {server: int(term)}}}


class Register(Model):
    Value = Int(0, 10**9)
    value = Var(Value, init=0)

    @action(old=Value, new=Value, swapped=Bool())
    def cas(self, old, new, swapped):
        require(swapped == (self.value == old))
        if swapped:
            self.value = new


class Wide(Adapter):
    model = Register
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("adapters.py").write_text(ADAPTERS)


@pytest.fixture
def clock(monkeypatch):
    """A clock that advances by 10 ms whenever the check reads it."""
    ticks = count()
    monkeypatch.setattr(watch, "time", SimpleNamespace(monotonic=lambda: next(ticks) / 100))


def elections(terms, *more, files=1):
    """Write logs in which s1 and s2 win uncontested elections in turn, and return their names."""
    steps = [f"s{2 - n % 2} {name} {n}" for n in range(1, terms + 1) for name in ("time_out", "become_leader")]
    lines = [f"2026-01-01T00:00:{second:02}Z {step}\n" for second, step in enumerate([*steps, *more])]
    names = [f"{number}.log" for number in range(files)]
    for number, name in enumerate(names):
        Path(name).write_text("".join(line for line in lines if files == 1 or f"s{number + 1}" in line))
    return names


def write_swaps(*arguments):
    Path("run.log").write_text("".join(json.dumps({"action": "cas", "arguments": each}) + "\n" for each in arguments))


@pytest.mark.slow
@pytest.mark.parametrize("files", [1, 2])
def test_log_conforms_although_its_states_are_too_many_to_track(quorate, monkeypatch, files):
    monkeypatch.setattr(limits, "MAX_POSSIBLE_STATES", 100)
    assert quorate("check-log", "adapters.py:Elections", *elections(12, files=files)).code == Exit.HOLDS


@pytest.mark.slow
@pytest.mark.parametrize(("files", "file", "line"), [(1, "0.log", 17), (2, "0.log", 9)])
def test_search_limit_names_the_line_and_the_steps_to_report(quorate, monkeypatch, files, file, line):
    monkeypatch.setattr(limits, "MAX_POSSIBLE_STATES", 100)
    for budget in ("DETOUR_BUDGET", "FULL_BUDGET", "MAX_CONFIGS_PER_EVENT"):
        monkeypatch.setattr(backtracking, budget, 100)
    logs = elections(8, "s1 become_leader 8", files=files)
    result = quorate("check-log", "adapters.py:Elections", *logs, "--format", "json")
    data = json.loads(result.out)
    assert (result.code, data["conforms"], data["events"]) == (Exit.INCONCLUSIVE, False, 16)
    assert (data["file"], data["line"]) == (file, line)
    assert sorted(data["steps_to_report"]) == ["on_request_vote", "on_vote"]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("files", [1, 2])
def test_time_limit_is_inconclusive_and_progress_is_shown_before(quorate, clock, files):
    command = ["check-log", "adapters.py:Elections", *elections(12, files=files), "--max-time", "12"]
    result = quorate(*command)
    assert result.code == Exit.INCONCLUSIVE
    assert "stopped at line" in result.out
    assert "on_request_vote" in result.out
    assert [line.split()[0] for line in result.err.splitlines()] == ["line", "line"]
    assert not quorate(*command, "--quiet").err


def test_time_limit_holds_while_lines_are_ignored(quorate, clock):
    Path("run.log").write_text("noise\n" * 1_000)
    result = quorate("check-log", "adapters.py:Elections", "run.log", "--max-time", "1", "--format", "json")
    assert result.code == Exit.INCONCLUSIVE
    assert 0 < json.loads(result.out)["line"] <= 100


def test_time_limit_does_not_hide_a_violation(quorate, clock):
    (log,) = elections(1, "s2 become_leader 1")
    Path(log).write_text(Path(log).read_text() + "noise\n" * 1_000)
    result = quorate("check-log", "adapters.py:Elections", log, "--max-time", "3", "--explain")
    assert result.code == Exit.SAFETY
    assert "note:" in result.err


@pytest.mark.slow
@pytest.mark.parametrize("source", ["pipe", "follow"])
def test_time_limit_holds_while_waiting_for_input(quorate, monkeypatch, source):
    write_swaps({"old": 0, "new": 1, "swapped": True})
    # The clock stands still until the check waits for more input.
    waits = []
    enforce = watch.LogWatch.enforce_time_limit
    monkeypatch.setattr(watch, "time", SimpleNamespace(monotonic=lambda: len(waits)))
    monkeypatch.setattr(watch.LogWatch, "enforce_time_limit", lambda self: (waits.append(1), enforce(self)))
    reader, writer = os.pipe()
    with os.fdopen(reader) as stdin, os.fdopen(writer, "w") as pipe:
        print(Path("run.log").read_text(), file=pipe, flush=True)
        monkeypatch.setattr(sys, "stdin", stdin)
        log = ["-"] if source == "pipe" else ["run.log", "--follow"]
        result = quorate("check-log", "adapters.py:Wide", *log, "--max-time", "1", "--format", "json")
    assert (result.code, json.loads(result.out)["events"]) == (Exit.INCONCLUSIVE, 1)


@pytest.mark.parametrize(("old", "code"), [(10**9, Exit.HOLDS), (5, Exit.SAFETY), (10**9 + 1, Exit.SAFETY)])
def test_given_arguments_are_not_enumerated(quorate, old, code):
    write_swaps({"old": 0, "new": 10**9}, {"old": str(old), "new": 7, "swapped": True})
    assert quorate("check-log", "adapters.py:Wide", "run.log").code == code


def test_omitted_wide_argument_is_named_at_a_limit(quorate, monkeypatch):
    monkeypatch.setattr(matching_steps, "MAX_MATCHING_STEPS", 10)
    write_swaps({"old": 0})
    result = quorate("check-log", "adapters.py:Wide", "run.log", "--format", "json")
    assert (result.code, json.loads(result.out)["steps_to_report"]) == (Exit.INCONCLUSIVE, ["cas"])


def test_slow_check_says_why_the_model_is_not_compiled(quorate, clock):
    lines = [{"begins": 1, "action": "cas", "arguments": {"new": 1, "swapped": True}}, {"ends": 1}]
    Path("run.log").write_text("".join(json.dumps(line) + "\n" for line in lines))
    result = quorate("check-log", "adapters.py:Wide", "run.log", "--max-time", "2")
    assert result.code == Exit.INCONCLUSIVE
    assert "argument combinations" in " ".join(result.err.split())


@pytest.mark.slow_after_first
@pytest.mark.parametrize("line", ['{"level":"info","msg":"starting"}', '{"event":"start"}', "raft: starting"])
def test_etcd_adapter_names_the_trace_that_it_needs(quorate, line):
    Path("etcd.log").write_text(line + "\n")
    result = quorate("check-log", "quorate_models.etcd_log:EtcdLog", "etcd.log")
    assert result.code == Exit.USAGE
    assert "with_tla" in result.err
