"""The whole suite of a copy of `raft-full` accepts the correct changes in `raft_changes/`.

A suite takes minutes, so independent changes share a copy.
"""

import json
import subprocess
from pathlib import Path

import pytest

from quorate.analyses.suite.shipped import read_shipped_suite
from quorate.data.errors import Exit

PATCHES = Path(__file__).with_name("raft_changes")
pytestmark = pytest.mark.full


@pytest.fixture
def run_changed(quorate, tmp_path, monkeypatch):
    """A function that applies patches to a new copy, runs its suite, and returns the JSON report."""
    monkeypatch.chdir(tmp_path)
    assert quorate("new", "mine", "--like", "raft-full").code == Exit.HOLDS
    monkeypatch.chdir("mine")

    def run(names, *options):
        for name in names:
            subprocess.run(["git", "apply", "-C1", PATCHES / f"{name}.patch"], check=True)
        return json.loads(quorate("test", "--format", "json", "-q", "--workers", "1", *options).out)

    return run


def problems(report):
    return {check["label"]: check["problems"] for check in report["checks"] if check["problems"]}


def departures(report):
    return {departure["rule"] for check in report["checks"] for departure in check["departures"]}


def test_the_rules_of_etcd_are_departures(run_changed):
    report = run_changed(
        [
            "vote_refused_if_leader_known",
            "old_append_answered_with_commit",
            "pre_vote_lease_needs_check_quorum",
            "only_followers_obey_timeout_now",
            "voter_added_directly",
        ]
    )
    assert problems(report) == {}
    assert (report["answer"], report["exit_code"]) == ("verified", 10)
    assert departures(report) == set(read_shipped_suite("raft-full").checks[0].origin.notes.design_choices)


def test_optimizations_are_verified(run_changed):
    report = run_changed(["commit_in_reply_handler", "heartbeat_with_commit", "conflict_hint_and_pipelining"])
    assert problems(report) == {}
    assert (report["answer"], departures(report)) == ("verified", set())


def test_a_no_op_on_election_keeps_the_proof_and_needs_longer_logs(run_changed):
    report = run_changed(["no_op_on_election"])
    assert report["answer"] == "undecided"
    assert "proof with joint consensus" not in problems(report)
    assert "four servers" in problems(report)
    assert {name: lines for name, lines in problems(report).items() if "max_log" not in " ".join(lines)} == {}


def test_naive_pipelining_is_a_livelock(run_changed):
    report = run_changed(["control_naive_pipelining"], "--only", "progress with conflicting logs")
    assert (report["answer"], report["exit_code"]) == ("broken", 13)
