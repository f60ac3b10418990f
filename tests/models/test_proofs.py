"""The shipped lemmas prove their properties, and each lemma is necessary.

Omitting any lemma yields a counterexample to induction (CTI) that starts in an unreachable state.
"""

import pytest

import quorate
from quorate import Model
from quorate.data.verdict import Proved, Violated
from quorate.language.loading.finder import find_model

# model, parameters, bounds to lift, properties to prove
PROOFS = [
    ("two-phase-commit", {}, [], ["consistent"]),
    ("paxos", {"acceptors": 3, "values": 2}, [], ["agreement", "validity"]),
    ("voting", {}, [], ["agreement", "choice_is_final", "one_value_per_ballot", "votes_follow_quorums"]),
    ("lock-server", {}, [], ["mutual_exclusion"]),
    ("raft-election", {"servers": 3}, [], ["election_safety"]),
    ("raft-tla", {"servers": 2}, ["max_term"], ["election_safety"]),
    ("raft-tla", {"servers": 3}, ["max_term"], ["election_safety"]),
    ("raft-tla", {"values": 2}, [], ["election_safety", "log_matching"]),
    ("gossip", {}, ["max_version"], ["versions_monotone", "owner_is_ahead"]),
]


# The raft-tla proofs are slow.
MARKED = [pytest.param(*case, marks=[pytest.mark.full] if case[0] == "raft-tla" else []) for case in PROOFS]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "values", "unbounded", "properties"), MARKED)
def test_shipped_lemmas_prove_properties(name, values, unbounded, properties):
    result = quorate.prove(find_model(name)(**values), properties=properties, unbounded=unbounded, generalize=False)
    assert isinstance(result.verdict, Proved), [(p.name, p.proof.status) for p in (*result.properties, *result.lemmas)]
    assert [prop.name for prop in result.properties] == properties
    assert all(lemma.proof.status == "inductive" for lemma in result.lemmas)


SIZED = [(name, values, bounds[0], properties) for name, values, bounds, properties in PROOFS if bounds]


@pytest.mark.slow_after_first
@pytest.mark.never_demoted
@pytest.mark.parametrize("size", [1, 2, *(pytest.param(size, marks=pytest.mark.full) for size in (3, 4))])
@pytest.mark.parametrize(("name", "values", "bound", "properties"), SIZED)
def test_unbounded_proof_agrees_with_search_at_small_sizes(name, values, bound, properties, size):
    model = find_model(name)(**values | {bound: size})
    searched = quorate.check(model, properties=properties, max_states=100_000)
    assert not isinstance(searched.verdict, Violated)
    assert searched.states.distinct >= size


def needed():
    """Yield a case for each lemma of each proof that lifts no bound."""
    for name, values, unbounded, properties in PROOFS:
        if not unbounded:
            # Showing that a CTI is unreachable is slow in these state spaces.
            marks = [pytest.mark.full] if name in ("raft-tla", "paxos") else []
            for lemma in find_model(name)._meta.model_lemmas():
                yield pytest.param(name, values, properties, lemma.name, id=f"{name}-{lemma.name}", marks=marks)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("name", "values", "properties", "lemma"), list(needed()))
def test_each_lemma_is_needed(name, values, properties, lemma):
    model = find_model(name)(**values)
    result = quorate.prove(model, properties=properties, without=[lemma], explore_time=60, generalize=False)
    assert not isinstance(result.verdict, Proved)
    ctis = [goal.proof.cti for goal in (*result.properties, *result.lemmas) if goal.proof.cti is not None]
    assert ctis
    assert all(cti.reachable is False for cti in ctis)
    # The result names the omitted lemma as one that the CTI's first state violates.
    assert any(lemma in cti.contradicts for cti in ctis)


def shipped():
    for name in ("two-phase-commit", "paxos", "raft-election", "lock-server"):
        yield name, find_model(name)
    yield pytest.param("raft-tla", find_model("raft-tla"), marks=pytest.mark.full)


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("name", "model"), list(shipped()))
def test_lemmas_hold_in_all_reachable_states(name, model):
    lemma_model: type[Model] = type("Along", (model,), {"properties": list(model._meta.model_lemmas())})
    values = {"paxos": {"ballots": 2}}.get(name, {})
    result = quorate.check(lemma_model(**values), strategy="exact")
    assert result.verdict.name == "holds" or result.verdict.name == "holds within bounds"
    assert len(result.properties) == len(model._meta.model_lemmas()) > 0
    assert result.states.distinct >= 80
