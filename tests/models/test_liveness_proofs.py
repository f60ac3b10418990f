"""The liveness properties of shipped models that have a proof, and the broken variants that must have none."""

import itertools

import pytest

import quorate
from quorate.data.verdict import Proved, Violated
from quorate.language.loading.finder import find_model

MODES = ["push", "pull", "push-pull"]

# The model, its fixed parameters and the property. The proof covers all values of the other integer parameters.
PROOFS = [
    *(("gossip:Convergence", {"mode": mode}, "convergence") for mode in MODES),
    *(("anti-entropy", {"mode": mode}, "all_informed") for mode in MODES),
    ("anti-entropy", {"topology": "ring", "nodes": 6}, "all_informed"),
    *(("replica-repair", {"way": way}, "everybody_has_it") for way in ("hint", "read", "background")),
    ("signed-gossip", {}, "everybody_hears"),
    ("rumour-mongering", {"nodes": 3}, "rumour_dies"),
    ("rumour-backup", {}, "all_are_told"),
    ("membership", {}, "known_at_last"),
    ("tombstones", {}, "deletion_spreads"),
    ("dynamo", {}, "all_catch_up"),
    *(("consistency", {"mode": mode}, "agrees_in_the_end") for mode in ("strong", "eventual")),
    ("nacos", {}, "agrees_in_the_end"),
    ("dubbo", {}, "finds_the_provider"),
    ("two-phase-commit:ManagerCrashes", {"crashes": 0}, "all_decided"),
    ("three-phase-commit", {}, "all_decided"),
    ("zookeeper", {"servers": 3, "crashes": 1}, "leader_comes"),
    ("scuttlebutt:EventualDelivery", {}, "replicas_converge"),
]
BROKEN = [
    ("gossip:IgnoresDistantVersions", {}, "convergence"),
    ("gossip:StopsGossiping", {}, "convergence"),
    ("gossip:KeepsFirstVersion", {}, "convergence"),
    ("gossip:NeverRetries", {}, "convergence"),
    ("anti-entropy:UnfairExchange", {}, "all_informed"),
    ("anti-entropy:QuietRounds", {}, "all_informed"),
    ("replica-repair:NobodyReads", {"way": "read"}, "everybody_has_it"),
    ("replica-repair:LosesHints", {}, "everybody_has_it"),
    ("rumour-mongering:RumoursAlone", {}, "all_are_told"),
    ("dubbo:AsksOnlyAtTheStart", {}, "finds_the_provider"),
    ("two-phase-commit:ManagerCrashes", {}, "all_decided"),
]


def cases(rows, slow):
    """Return the rows as test cases. Those of the `slow` models run in CI, and the others only in the full run."""
    return [
        pytest.param(*row, id=f"{row[0]} {row[1]}", marks=pytest.mark.slow if row[0] in slow else pytest.mark.full)
        for row in rows
    ]


def prove_for_any_size(name, fixed, prop):
    model = find_model(name)(**fixed)
    free = [
        key for key, parameter in model._meta.parameters().items() if parameter.choices is None and key not in fixed
    ]
    return quorate.prove(model, properties=[prop], unbounded=free, generalize=False), free


@pytest.mark.parametrize(("name", "fixed", "prop"), cases(PROOFS, slow={"signed-gossip"}))
def test_shipped_lemmas_prove_liveness(name, fixed, prop):
    result, free = prove_for_any_size(name, fixed, prop)
    assert isinstance(result.verdict, Proved), str(result)
    proof = result.properties[prop].proof
    assert set(proof.scope.names) == set(free)
    assert not proof.scope.is_restricted
    assert proof.fairness
    assert not proof.bounds
    assert not proof.possible_failures


@pytest.mark.parametrize(("name", "fixed", "prop"), cases(BROKEN, slow=()))
def test_broken_variant_gets_a_lasso_instead_of_a_proof(name, fixed, prop):
    result, _ = prove_for_any_size(name, fixed, prop)
    assert isinstance(result.verdict, Violated), str(result)
    assert result.verdict.trace.property == prop
    assert result.verdict.trace.loop is not None


@pytest.mark.full
@pytest.mark.parametrize("name", sorted({name for name, _, _ in PROOFS if find_model(name)._meta.model_lemmas()}))
def test_lemmas_hold_for_every_choice_of_mode(name):
    """A receipt checks lemmas at other parameter values too, so they must not depend on the proved configuration."""
    model = find_model(name)
    choices = {key: parameter.choices for key, parameter in model._meta.parameters().items() if parameter.choices}
    lemmas = [lemma.name for lemma in model._meta.model_lemmas()]
    for values in itertools.product(*choices.values()):
        result = quorate.check(model(**dict(zip(choices, values, strict=True))), properties=lemmas, max_states=20_000)
        assert not isinstance(result.verdict, Violated), values
