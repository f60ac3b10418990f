"""Paxos refines Voting, and Voting refines Consensus, as Lamport's TLA+ modules state."""

import pytest

from quorate import check, refines
from quorate.data.verdict import Holds, Violated
from quorate_models.paxos import ForgetfulAcceptor, Paxos
from quorate_models.voting import Consensus, PaxosVotes, Voting, VotingChooses


def votes_and_promises(voting, state):
    """Map a Paxos state to a Voting state (the definition of `votes` in Lamport's module Paxos)."""
    votes = {str(a): [] for a in state.promised}
    for message in state.to_data()["network"]["#set"]:
        if message["tag"] == "Accepted":
            vote = message["value"]
            votes[vote["acc"]].append({"bal": vote["bal"], "val": vote["val"]})
    data = {
        "votes": {"#map": [[str(a), {"#set": votes[str(a)]}] for a in state.promised]},
        "promised": state.to_data()["promised"],
    }
    return voting._interpreter.state_from_data(data)


def chosen_values(model):
    """Return the refinement mapping from Voting to Consensus (`chosen` in Lamport's module Voting)."""

    def stands_for(consensus, state):
        chosen = [str(v) for v in model._meta.types["Value"] if model.at(state).chosen(v)]
        return consensus._interpreter.state_from_data({"chosen_values": {"#set": chosen}})

    return stands_for


def strangers(model, abstract, stands_for):
    """Return the steps of `model` that map to neither a step of `abstract` nor a stuttering step."""
    steps = {}
    level = model.initial_states()
    seen, violations, non_stuttering = set(level), [], 0
    assert {stands_for(abstract, state) for state in level} <= set(abstract.initial_states())
    while level:
        following = []
        for old in level:
            mapped = stands_for(abstract, old)
            if mapped not in steps:
                steps[mapped] = {step.state for step in abstract._interpreter.transitions(mapped)}
            for step in model._interpreter.transitions(old):
                new = stands_for(abstract, step.state)
                non_stuttering += new != mapped
                if new != mapped and new not in steps[mapped]:
                    violations.append(step)
                if step.state not in seen:
                    seen.add(step.state)
                    following.append(step.state)
        level = following
    assert non_stuttering
    return violations


SMALL = {"acceptors": 2, "values": 2, "ballots": 2}
LARGER = {"acceptors": 3, "values": 2, "ballots": 2}


@pytest.mark.slow
@pytest.mark.parametrize("parameters", [SMALL, pytest.param(LARGER, marks=pytest.mark.full)])
def test_paxos_refines_voting(parameters):
    assert not strangers(Paxos(**parameters), Voting(**parameters), votes_and_promises)


@pytest.mark.slow
def test_forgetful_acceptor_does_not_refine_voting():
    assert strangers(ForgetfulAcceptor(**SMALL), Voting(**SMALL), votes_and_promises)


@pytest.mark.parametrize("parameters", [SMALL, pytest.param(LARGER, marks=pytest.mark.full)])
def test_voting_refines_consensus(parameters):
    voting = Voting(**parameters)
    assert not strangers(voting, Consensus(values=2), chosen_values(voting))


@pytest.mark.slow
def test_checker_agrees_with_brute_force_refinement_check(cache):
    class ForgetfulVotes(ForgetfulAcceptor):
        properties = []
        refines_voting = refines(Voting, PaxosVotes.as_voting)

    verdicts = {
        model: check(model(**SMALL), cache_dir=cache, strategy="exact").verdict
        for model in (PaxosVotes, VotingChooses, ForgetfulVotes)
    }
    assert [type(verdict) for verdict in verdicts.values()] == [Holds, Holds, Violated]
