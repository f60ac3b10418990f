"""A program that really runs, with servers, sockets and clocks, is followed by the model of Raft: what it logs is a
behaviour of `raft-tla`, message for message; and a fault in it is found at the line where it shows."""

import json
import logging
import subprocess
import sys
from pathlib import Path

import pytest

from quorate import schedules
from quorate.analyses.conformance.simulation.event_loop import NeverEnds
from quorate.analyses.conformance.simulation.pytest_context import REPLAY
from quorate.data.errors import Exit

HERE = Path(__file__).parent


@pytest.fixture
def followed(tmp_path):
    """A run of the program with a fault, or none, and what its model says of the log."""

    def run(fault=""):
        log = tmp_path / "log.ndjson"
        # all warnings, but not `-X dev`: asyncio would complain of each step that a busy machine makes slow
        program = [sys.executable, "-W", "default", str(HERE / "replicated_log.py"), str(log), "--fault", fault]
        done = subprocess.run(program, capture_output=True, text=True, check=False)
        assert done.stderr == ""
        command = [sys.executable, "-c", "from quorate_reports.cli.main import main; main()", "check-log"]
        words = [str(HERE / "replicated_log_adapter.py"), str(log), "--format", "json"]
        answer = subprocess.run([*command, *words], capture_output=True, text=True, check=False)
        lines = [json.loads(line) for line in log.read_text().splitlines()]
        return done.returncode, lines, answer.returncode, json.loads(answer.stdout)

    return run


@pytest.mark.slow
def test_the_log_is_a_behaviour_of_raft_with_no_doubt_about_the_state(followed):
    ended, lines, code, answer = followed()
    assert ended == 0
    assert (code, answer["conforms"], answer["events"]) == (0, True, len(lines))
    assert answer["most_possible"] == 1
    # all that matters has happened: a leader was lost, and what was committed before and after is on those who live
    assert sum(line["event"] == "lead" for line in lines) >= 2
    assert {entry["value"] for line in lines for entry in line.get("log", [])} == {"v1", "v2", "v3", "v4"}


def test_a_server_that_votes_twice_is_found_where_it_does(followed):
    _, lines, code, answer = followed("double-vote")
    assert code == Exit.SAFETY
    line = lines[answer["line"] - 1]
    assert (line["event"], answer["unlike"]) == ("vote", ["voted_for"])
    earlier = [one for one in lines[: answer["line"] - 1] if one["event"] == "vote" and one["server"] == line["server"]]
    assert earlier[-1]["voted_for"] not in (None, line["voted_for"])
    assert earlier[-1]["term"] == line["term"]


@pytest.mark.slow
def test_a_leader_that_commits_too_early_is_found_where_it_does(followed):
    _, lines, code, answer = followed("eager-commit")
    assert code == Exit.SAFETY
    assert lines[answer["line"] - 1]["event"] == "commit"
    assert answer["unlike"] == ["commit_index"]


# -- the same program, in other circumstances each time


@pytest.fixture(scope="module")
def replicated(module):
    """A test of the program with a fault, or none, under schedules."""
    program, adapter = module("replicated_log"), module("replicated_log_adapter")

    class Out:
        def write(self, line):
            logging.getLogger(adapter.ReplicatedLog.logger).info(line)

    def test(fault="", runs=1):
        async def scenario():
            await program.Cluster(Out(), fault).run()

        schedules(adapter.ReplicatedLog, runs=runs, longest=0.1, within=5)(scenario)()

    return test


@pytest.mark.full
def test_a_client_that_asks_only_once_may_wait_for_ever(replicated, monkeypatch, tmp_path):
    """A leader does not commit an entry of an earlier term before it has one of its own. Nobody gave it one, and it
    beat on and on. That takes three messages that are late."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(REPLAY, "25:3,52:3,56:3")
    with pytest.raises(NeverEnds):
        replicated("asks-once")
    replicated()


@pytest.mark.slow
def test_the_log_is_a_behaviour_of_raft_whatever_is_late(replicated):
    replicated(runs=15)


@pytest.mark.full
def test_the_log_is_a_behaviour_of_raft_in_500_schedules(replicated):
    replicated(runs=500)


@pytest.mark.full
def test_a_schedule_is_found_in_which_a_client_waits_for_ever(replicated):
    with pytest.raises(NeverEnds):
        replicated("asks-once", runs=100)
