"""Runs of etcd's Raft library are executions of the widened `raft-full`."""

import shutil

import pytest
from etcd_runs import FEATURES, LIBRARY, build_driver, check_runs

from quorate.analyses.suite.shipped import read_shipped_suite

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(not (shutil.which("go") and LIBRARY.is_dir()), reason="needs Go and golang-etcd-server-dev"),
]


@pytest.fixture(scope="module")
def driver(tmp_path_factory):
    return build_driver(tmp_path_factory.mktemp("etcd"))


def test_the_runs_are_checked_against_an_instance_that_the_proof_covers():
    [proof] = [entry for entry in read_shipped_suite("raft-full").checks if entry.spec == "raft-full:Widened"]
    fixed = {name: value for name, value in proof.parameters.items() if value != "any"}
    assert fixed == {"membership": "fixed", "duplication": "true", **dict.fromkeys(FEATURES, "true")}


def test_forty_runs_are_executions_of_the_proved_model(driver):
    rejections, steps = check_runs(driver, range(40))
    assert rejections == {}
    assert steps.keys() >= {
        "advance_commit_index",
        "answer_read",
        "crash_with_commit_index",
        "duplicate",
        "grant_pre_vote",
        "handle_install_snapshot",
        "handle_timeout_now",
        "refuse_vote",
    }


@pytest.mark.parametrize(("forgotten", "variable", "seed"), [("vote", "voted_for", 0), ("entry", "log", 12)])
def test_a_driver_that_forgets_to_persist_is_rejected(driver, forgotten, variable, seed):
    rejections, _ = check_runs(driver, [seed], forget=forgotten)
    [(event, reason)] = rejections.values()
    assert event["action"] == "crash_with_commit_index"
    assert reason.startswith(variable)


@pytest.mark.full
@pytest.mark.parametrize(("membership", "change"), [("single", "add_server"), ("joint", "leave_joint")])
def test_runs_with_changes_differ_only_in_the_reads_of_a_removed_leader(driver, membership, change):
    rejections, steps = check_runs(driver, range(0, 30, 3), membership)
    assert steps[change] > 0
    assert len(rejections) < 5
    for event, _ in rejections.values():
        leader = event["arguments"]["i"]
        [only_voter] = event["state"]["config"][leader]["voters"]
        assert event["action"] == "answer_read"
        assert only_voter != leader
