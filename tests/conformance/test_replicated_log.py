"""Trace validation of a real Raft implementation against `raft-tla`: its log must conform message by message, and an
injected bug must be reported at the first line that reveals it."""

import json
import logging
import subprocess
import sys
from pathlib import Path

import pytest
from sample_sizes import scaled

from quorate import schedules
from quorate.data.errors import Exit
from quorate.extensions.conformance.simulation.event_loop import NeverEnds
from quorate.extensions.conformance.simulation.pytest_context import REPLAY_VAR

HERE = Path(__file__).parent


@pytest.fixture
def followed(tmp_path):
    """A function that runs the program, optionally with an injected bug, and then runs `check-log` on its log."""

    def run(fault=""):
        log = tmp_path / "log.ndjson"
        # Enable all warnings, but not `-X dev`: asyncio would warn about slow callbacks on a busy machine.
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
def test_log_conforms_to_raft_and_determines_the_state(followed):
    program_code, lines, code, report = followed()
    assert program_code == 0
    assert (code, report["conforms"], report["events"]) == (0, True, len(lines))
    assert report["most_possible"] == 1
    # The run includes a leader change, and entries from both before and after it.
    assert sum(line["event"] == "lead" for line in lines) >= 2
    assert {entry["value"] for line in lines for entry in line.get("log", [])} == {"v1", "v2", "v3", "v4"}


@pytest.mark.slow
def test_double_vote_is_reported_at_its_log_line(followed):
    _, lines, code, report = followed("double-vote")
    assert code == Exit.SAFETY
    line = lines[report["line"] - 1]
    assert (line["event"], report["unlike"]) == ("vote", ["voted_for"])
    earlier = [row for row in lines[: report["line"] - 1] if row["event"] == "vote" and row["server"] == line["server"]]
    assert earlier[-1]["voted_for"] not in (None, line["voted_for"])
    assert earlier[-1]["term"] == line["term"]


@pytest.mark.slow
def test_early_commit_is_reported_at_its_log_line(followed):
    _, lines, code, report = followed("eager-commit")
    assert code == Exit.SAFETY
    assert lines[report["line"] - 1]["event"] == "commit"
    assert report["unlike"] == ["commit_index"]


# -- the same program under deterministic simulation


@pytest.fixture(scope="module")
def replicated(module):
    """A function that tests the program under `schedules`, optionally with an injected bug."""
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
def test_client_without_retries_hangs_in_a_recorded_schedule(replicated, monkeypatch, tmp_path):
    """A leader commits entries of earlier terms only together with one of its own term. With three delayed messages and
    no retry, it never gets one and sends heartbeats forever."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(REPLAY_VAR, "25:3,52:3,56:3")
    with pytest.raises(NeverEnds):
        replicated("asks-once")
    replicated()


@pytest.mark.slow
def test_log_conforms_to_raft_under_injected_delays(replicated):
    replicated(runs=15)


@pytest.mark.full
def test_log_conforms_to_raft_in_many_schedules(replicated):
    replicated(runs=scaled(500))


@pytest.mark.full
def test_simulation_finds_the_hang_of_a_client_without_retries(replicated):
    with pytest.raises(NeverEnds):
        replicated("asks-once", runs=100)
