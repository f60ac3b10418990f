"""Every invariant of a shipped protocol can fail in at least one configuration that the protocol's suite checks."""

from dataclasses import replace

import pytest

from quorate.analyses.suite.checks import SearchCheck
from quorate.analyses.suite.preparation import prepare_suite
from quorate.analyses.suite.shipped import read_shipped_suite
from quorate.analyses.suite.vacuity import find_vacuous_invariants
from quorate.language.loading.finder import installed_model_names

THEOREMS = {
    # `voted_for` holds one vote for each follower, so its type already rules out two majorities.
    "heartbeats": {"one_leader_a_term"},
}
"""The invariants that the types imply at all parameter values."""
IN_CI = ("gossip", "heartbeats", "paxos", "proof-of-stake", "raft")


@pytest.mark.parametrize(
    "name",
    [
        pytest.param(name, marks=pytest.mark.slow if name in IN_CI else pytest.mark.full)
        for name in installed_model_names()
    ],
)
def test_no_invariant_is_vacuous_throughout_the_searches_of_a_suite(name):
    suite = prepare_suite(read_shipped_suite(name))
    searches = tuple(entry for entry in suite.checks if isinstance(entry, SearchCheck) and not entry.is_big)
    vacuous = find_vacuous_invariants([replace(suite, checks=searches)], [], lambda: False)
    assert vacuous is not None
    assert {item.name for item in vacuous} == THEOREMS.get(name, set())
