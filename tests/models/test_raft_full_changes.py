"""A new copy of `raft-full` accepts each correct change in `raft_changes/`.

The whole suite takes minutes, so it runs for one change. Each of the others gets a check that exercises it.
"""

import json
import re
import subprocess
from pathlib import Path

import pytest
from git_projects import commit_project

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
    commit_project()

    def run(names, *options):
        for name in names:
            subprocess.run(["git", "apply", "-C1", PATCHES / f"{name}.patch"], check=True)
        return json.loads(quorate("test", "--format", "json", "-q", "--workers", "1", *options).out)

    return run


def problems(report):
    return {check["label"]: check["problems"] for check in report["checks"] if check["problems"]}


def departures(report):
    return {departure["rule"] for check in report["checks"] for departure in check["departures"]}


DEPARTURES = {
    "vote_refused_if_leader_known": {"a free vote goes to a current candidate exactly if it is up-to-date"},
    "old_append_answered_with_commit": {
        "a follower stores entries that follow its own",
        "a follower adopts the leader's commit index",
    },
    "pre_vote_lease_needs_check_quorum": {"a pre-vote needs an up-to-date log, and a voter without a leader"},
    "only_followers_obey_timeout_now": {"a successor starts an election at once"},
    "voter_added_directly": {"learners_catch_up"},
}
DEPARTING_CHECKS = {
    "vote_refused_if_leader_known": "PreVote",
    "old_append_answered_with_commit": "snapshots with late messages",
    "pre_vote_lease_needs_check_quorum": "PreVote",
    "only_followers_obey_timeout_now": "transfer and PreVote",
    "voter_added_directly": "learners and reads",
}


def test_every_design_choice_is_needed_by_a_correct_change():
    choices = read_shipped_suite("raft-full").checks[0].origin.notes.design_choices
    assert set(choices) == set().union(*DEPARTURES.values())


@pytest.mark.parametrize("name", DEPARTURES)
def test_a_rule_of_etcd_is_a_departure(name, run_changed):
    report = run_changed([name], "--only", DEPARTING_CHECKS[name])
    assert problems(report) == {}
    assert (report["answer"], report["exit_code"]) == ("verified", 10)
    assert departures(report) == DEPARTURES[name]


@pytest.mark.parametrize(
    ("name", "only"),
    [
        ("commit_in_reply_handler", "late messages"),
        ("heartbeat_with_commit", "late messages"),
        ("conflict_hint_and_pipelining", "*"),
    ],
)
def test_an_optimization_is_verified(name, only, run_changed):
    report = run_changed([name], "--only", only)
    assert problems(report) == {}
    assert (report["answer"], departures(report)) == ("verified", set())


def set_max_log(suite, name, value):
    """Return the text of a suite in which the check `name` has this `max_log`."""
    start = suite.index("parameters = {", suite.index(f'name = "{name}"\n'))
    end = suite.index(" }", start)
    others = re.sub(r", max_log = \d+", "", suite[start:end])
    return f"{suite[:start]}{others}, max_log = {value}{suite[end:]}"


def test_a_no_op_on_election_is_verified_with_the_suggested_bounds(run_changed):
    report = run_changed(["no_op_on_election"], "--only", "PreVote")
    assert list(problems(report)) == ["PreVote"]
    suite = Path("quorate.toml").read_text()
    for name, lines in problems(report).items():
        suite = set_max_log(suite, name, int(lines[-1].removeprefix("the check passes if you raise max_log to ")))
    Path("quorate.toml").write_text(suite)
    report = run_changed([], "--only", "PreVote")
    assert problems(report) == {}
    assert (report["answer"], departures(report)) == ("verified", set())


def test_naive_pipelining_is_a_livelock(run_changed):
    report = run_changed(["control_naive_pipelining"], "--only", "progress with conflicting logs")
    assert (report["answer"], report["exit_code"]) == ("broken", 13)
