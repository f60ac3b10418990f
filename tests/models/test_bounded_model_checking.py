"""Bounded model checking with z3 finds counterexamples as short as those of breadth-first search."""

import pytest
from sample_sizes import IS_OPEN_ENDED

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
SLOW = ["paxos:ForgetfulAcceptor", "paxos:EarliestVote", "raft-tla:DoubleVote"]
if IS_OPEN_ENDED:
    # z3 is very slow on this trace of 26 states.
    SLOW.append("raft-tla:VoteWithoutLog")


@pytest.mark.slow_after_first
@pytest.mark.never_demoted
@pytest.mark.parametrize("name", [*FAST, *(pytest.param(name, marks=pytest.mark.full) for name in SLOW)])
def test_bmc_counterexample_is_as_short_as_bfs(name):
    model = find_model(name)
    property_name = model.expected.property
    explored = check(model(**model.expected.found_at), properties=[property_name], strategy="exact")
    length = len(explored.verdict.trace.steps)
    unrolled = bounded_check(model(**model.expected.found_at), properties=[property_name], max_depth=length + 2)
    assert unrolled.verdict.name == "violated"
    assert len(unrolled.verdict.trace.steps) == length
