"""Bounded search with z3 finds violations as short as the explorer's."""

import pytest

from quorate import bounded_check, check
from quorate.language.loading.finder import find_model

FAST = [
    "two-phase-commit:EagerCommit",
    "two-phase-commit:AbortAfterPrepared",
    "paxos:HalfIsEnough",
    "gossip:OverwritingGossip",
    "lock-server:ImpatientServer",
    "raft-election:ForgetfulVoter",
]
# some seconds, half a minute each, and the last, of 26 states, some minutes
SLOW = ["paxos:ForgetfulAcceptor", "paxos:EarliestVote", "raft-tla:DoubleVote", "raft-tla:VoteWithoutLog"]


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", [*FAST, *(pytest.param(name, marks=pytest.mark.full) for name in SLOW)])
def test_as_short_as_the_explorers(name):
    model = find_model(name)
    wanted = model.expected.property
    explored = check(model(**model.expected.found_at), properties=[wanted])
    length = len(explored.verdict.trace.steps)
    unrolled = bounded_check(model(**model.expected.found_at), properties=[wanted], max_depth=length + 2)
    assert unrolled.verdict.name == "violated"
    assert len(unrolled.verdict.trace.steps) == length
