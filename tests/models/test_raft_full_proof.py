"""The proof of `raft-full` at every size."""

import json

import pytest

import quorate
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.queries import Query
from quorate.analyses.suite.checks import ProofCheck
from quorate.analyses.suite.runner import run_check
from quorate.analyses.suite.shipped import read_shipped_suite
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate_models import raft_full
from quorate_models.raft_full import RaftFull
from quorate_reports.cli.app import run

SIZES = ["servers", "values", "max_term", "max_log", "late", "crashes", "reads", "changes"]
SWITCHES = ["async_disk", "transfer", "learners", "snapshots", "check_quorum", "pre_vote"]


@pytest.mark.parametrize(
    ("model", "membership"),
    [
        pytest.param("raft-full:Widened", "fixed", marks=pytest.mark.full),
        pytest.param("raft-full", "joint", marks=pytest.mark.slow),
        pytest.param("raft-full", "single", marks=pytest.mark.full),
        pytest.param("raft-full", "fixed", marks=pytest.mark.full),
    ],
)
def test_suite_proves_the_properties_with_every_feature(model, membership):
    proofs = [entry for entry in read_shipped_suite("raft-full").checks if isinstance(entry, ProofCheck)]
    [entry] = [entry for entry in proofs if (entry.spec, entry.parameters["membership"]) == (model, membership)]
    assert entry.parameters.items() >= (dict.fromkeys(SIZES, "any") | dict.fromkeys(SWITCHES, "true")).items()
    outcome = run_check(entry)
    assert (outcome.verdict, outcome.problems) == ("proved", ())
    assert {prop.name for prop in outcome.properties} >= {prop.name for prop in RaftFull.properties}
    assert outcome.proof.possible_failures == ()


@pytest.mark.full
@pytest.mark.parametrize("membership", ["fixed", "single", "joint"])
def test_properties_are_proved_without_optional_features(membership, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    parameters = [f"-p{name}=any" for name in SIZES] + [f"-p{name}=false" for name in SWITCHES]
    assert run(["prove", "raft-full", "--format", "json", f"-pmembership={membership}", *parameters]) == Exit.HOLDS
    report = json.loads(capsys.readouterr().out)
    assert {prop["name"] for prop in report["properties"]} >= {prop.name for prop in RaftFull.properties}
    assert report["possible_failures"] == []


def is_preserved(model, lemma, action):
    """Return True if z3 proves that the action preserves the lemma, given the lemmas that it uses."""
    lemmas = {prop.name: prop for prop in model._meta.model_lemmas()}
    properties = [lemmas[name] for name in (lemma, *lemmas[lemma].used_names)]
    solver = ParameterizedSolver(ModelBuild(model).with_history(), properties, SIZES)
    number = [step.name for step in solver.system.actions].index(action)
    query = Query("step", 0, number, tuple(range(len(properties))), seconds=10, is_exact=True, strategies=(True,))
    return solver.answer(query).status == "yes"


@pytest.mark.full
@pytest.mark.parametrize(
    ("variant", "membership", "lemma", "action"),
    [
        ("CommitsOlderTerms", "fixed", "commits_exist", "advance_commit_index"),
        ("ChangesBeforeItCommits", "single", "single_changes_follow_own_commit", "add_server"),
        ("JointIgnoresOutgoing", "joint", "replicas_are_quorums", "advance_commit_index"),
    ],
)
def test_a_bug_breaks_the_lemma_that_rules_it_out(variant, membership, lemma, action):
    assert is_preserved(RaftFull(membership=membership), lemma, action)
    assert not is_preserved(getattr(raft_full, variant)(membership=membership), lemma, action)


@pytest.mark.full
def test_lemmas_hold_in_a_search():
    names = [lemma.name for lemma in RaftFull._meta.model_lemmas()]
    model = RaftFull(servers=2, max_log=2, late=0, membership="joint", snapshots=True, reads=1)
    result = quorate.check(model, properties=names, strategy="exact")
    assert result.verdict.name == "holds within bounds"
    assert {prop.name for prop in result.properties} >= set(names)
