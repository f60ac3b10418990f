"""The proof of `raft` at every size. The suite, which the README test runs, proves the five properties of figure 3."""

import json

import pytest

import quorate
from quorate.analyses.disk_search.resume_key import compute_resume_key
from quorate.analyses.prove.options import ProofOptions
from quorate.analyses.prove.parameterized.prover import prove_parameterized
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.queries import Query
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate.host.deadline import Deadline
from quorate_models.raft import CommitsOlderTerms, DoubleVote, Raft, bugs
from quorate_models.raft.history import TermHistory
from quorate_models.raft.state_machine import StateMachines
from quorate_reports.cli.app import run
from quorate_reports.commands.new.protocol_copy import protocol_files

SIZES = ["servers", "values", "max_term", "max_log", "crashes", "in_flight"]
FIGURE_3 = ["election_safety", "leader_append_only", "log_matching", "leader_completeness", "state_machine_safety"]
BROKEN = [model for model in vars(bugs).values() if isinstance(model, type) and model.expected is not None]
VARIANTS = [model for model in BROKEN if model.expected.property in FIGURE_3]


def prove_for_any(model, name):
    # The entries of `lemmas` carry the properties' `uses`.
    goal = {prop.name: prop for prop in (*model._meta.model_properties(), *model.lemmas)}[name]
    return prove_parameterized(
        ModelBuild(model()).with_history(), [goal], model._meta.model_lemmas(), SIZES, ProofOptions(), Deadline()
    ).validated()


@pytest.mark.full
@pytest.mark.parametrize("order", ["any", "fifo"])
def test_copy_is_proved_without_assumptions(order, tmp_path, monkeypatch, capsys):
    for path, text in protocol_files("raft").items():
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(text, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    parameters = [f"-p{name}=any" for name in SIZES]
    assert run(["prove", "./raft", "--format", "json", "-p", f"order={order}", *parameters]) == Exit.HOLDS
    report = json.loads(capsys.readouterr().out)
    assert {prop["name"] for prop in report["properties"]} >= set(FIGURE_3)
    assert report["possible_failures"] == []
    assert all(bound["lifted_by"] for bound in report["bounds"])


@pytest.mark.full
@pytest.mark.parametrize("model", VARIANTS)
def test_violated_property_of_a_variant_is_not_proved(model):
    result = prove_for_any(model, model.expected.property)
    assert not result.unsupported
    assert not result.goals
    assert result.gaps


@pytest.mark.parametrize(
    "parameters",
    [
        pytest.param({"servers": 2, "max_term": 2, "max_log": 2, "in_flight": 1}, marks=pytest.mark.slow),
        pytest.param({"max_term": 2, "max_log": 2, "in_flight": 1, "crashes": 0}, marks=pytest.mark.full),
    ],
)
def test_lemmas_hold_in_a_search(parameters):
    names = [lemma.name for lemma in Raft._meta.model_lemmas()]
    result = quorate.check(Raft(**parameters), properties=names, strategy="exact")
    assert result.verdict.name == "holds within bounds"
    assert {prop.name for prop in result.properties} >= set(names)


@pytest.mark.slow
def test_history_does_not_invalidate_a_stored_search():
    plain, extended = (
        compute_resume_key(model, ModelBuild(model).system(()), (), {}) for model in (StateMachines(), TermHistory())
    )
    assert extended | {"model": "StateMachines"} == plain


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variant", "lemma", "action"),
    [
        (DoubleVote, "counted_votes_were_cast", "request_vote"),
        (CommitsOlderTerms, "committed_ends_in_own_term", "advance_commit_index"),
    ],
)
def test_bug_breaks_a_proof_step_that_raft_passes(variant, lemma, action):
    statuses = []
    for model in (Raft, variant):
        by_name = {prop.name: prop for prop in model._meta.model_lemmas()}
        needed = [by_name[name] for name in (lemma, *by_name[lemma].used_names)]
        solver = ParameterizedSolver(ModelBuild(model()).with_history(), needed, SIZES)
        step = [item.name for item in solver.system.actions].index(action)
        statuses.append(solver.answer(Query("step", 0, step, tuple(range(len(needed))), strategies=(True,))).status)
    assert statuses == ["yes", "unknown"]
