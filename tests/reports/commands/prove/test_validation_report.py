"""What a user sees when validation finds a mistranslation, or cannot decide a subject."""

import json

import encoder_models
import pytest
from encoder_faults import FAULTS

from quorate import prove
from quorate.analyses.prove.parameterized.validation import validate
from quorate.analyses.prove.parameterized.validation.equivalence import queries
from quorate.analyses.prove.parameterized.validation.subjects import ActionSubject
from quorate.data.reasons.parameterized import NotValidated

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

RETURNED_VALUE = FAULTS["a loop forgets the value that it returns"]
LOCK = """\
from quorate import Bool, Int, Map, Model, Node, Param, action, eventually, invariant, require


class Lock(Model):
    nodes = Param(3, minimum=1)
    top = Param(1, minimum=1)
    N = Node(nodes)
    holds = Map(N, Bool(), init=False)
    uses = Int(0, top, init=0)

    @action(n=N, fair="weak")
    def acquire(self, n):
        if self.uses > 0:
            require(False)
        require(not any(self.holds.values()))
        self.holds[n] = True

    @action(n=N)
    def release(self, n):
        require(self.holds[n])
        self.holds[n] = False
        self.uses = 1

    @invariant
    def exclusive(self):
        return all(a == b for a in self.N if self.holds[a] for b in self.N if self.holds[b])

    @eventually
    def is_used(self):
        return self.uses > 0 or any(self.holds.values())
"""
SUITE = """\
[[check]]
model = "{model}"
engine = "prove"
parameters = {{ nodes = "any", top = "any" }}
verdict = "proved"
"""


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    """A folder with the model `lock.py`, and a cache of its own, which a planted fault must not outlive."""
    (tmp_path / "project").mkdir()
    monkeypatch.chdir(tmp_path / "project")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    (tmp_path / "project" / "lock.py").write_text(LOCK)
    return tmp_path / "project"


@pytest.fixture
def validated(monkeypatch):
    """The names of the subjects that have been validated, and not taken from an earlier run."""
    names = []
    original = validate._SubjectValidator.validate

    def record(self, subject):
        names.append(subject.name)
        return original(self, subject)

    monkeypatch.setattr(validate._SubjectValidator, "validate", record)
    return names


def undecided_if(monkeypatch, condition):
    check = queries.EquivalenceChecker.check

    def limited(self, subject):
        return queries.NotDecided() if condition(subject, self.reference.model) else check(self, subject)

    monkeypatch.setattr(queries.EquivalenceChecker, "check", limited)


def proof_data(quorate, *arguments):
    result = quorate("prove", *arguments, "--workers", 1, "--format", "json")
    return result.code, json.loads(result.out)


def test_a_mistranslation_leaves_only_the_proof_at_a_fixed_size(quorate, monkeypatch):
    RETURNED_VALUE.plant(monkeypatch)
    model = f"{encoder_models.__file__}:Backoff"
    code, data = proof_data(quorate, model)
    assert (code, data["verdict"], data["unbounded"]) == (0, "proved", [])
    assert not data["properties"][0]["proof"]["for_any"]
    assert data["validation"]["mistranslation"]["subject"] == "action acquire"
    assert not data["validation"]["mistranslation"]["is_shared"]

    required = quorate("prove", model, "-p", "nodes=any", "--workers", 1)
    assert required.code == 20
    assert "mistranslates action acquire: this is a bug in Quorate; please report" in " ".join(required.out.split())


def test_a_suite_that_requires_any_size_is_undecided(quorate, project, monkeypatch):
    RETURNED_VALUE.plant(monkeypatch)
    (project / "quorate.toml").write_text(SUITE.format(model=f"{encoder_models.__file__}:Backoff"))
    result = quorate("test", "--workers", 1)
    assert result.code == 20
    assert "mistranslates action acquire" in " ".join(result.out.split())


def test_a_fault_in_shared_code_withdraws_the_proof_at_a_fixed_size_too(quorate, monkeypatch):
    FAULTS["a require ignores its branch"].plant(monkeypatch)
    code, data = proof_data(quorate, "lock.py", "--only", "exclusive")
    assert (code, data["verdict"]) == (20, "inconclusive")
    assert data["validation"]["mistranslation"]["is_shared"]


def test_a_difference_that_python_does_not_confirm_withdraws_the_proof(quorate, monkeypatch):
    holds = queries.FixedSizeReference.holds
    monkeypatch.setattr(queries.FixedSizeReference, "holds", lambda *arguments: (True, holds(*arguments)[1]))
    code, data = proof_data(quorate, "lock.py", "--only", "exclusive", "-p", "nodes=any")
    assert (code, data["validation"]["mistranslation"]["subject"]) == (20, "property exclusive")


def test_a_mistranslation_in_a_liveness_proof_withdraws_the_invariants_too(quorate, monkeypatch):
    _, data = proof_data(quorate, "lock.py")
    assert [item["proof"]["for_any"] for item in (*data["properties"], *data["liveness"])] == [True, True]
    monkeypatch.setattr("quorate.analyses.prove.liveness.fair_actions.FairStep.guard", True)
    _, data = proof_data(quorate, "lock.py")
    assert data["validation"]["mistranslation"]["subject"] == "action acquire"
    assert [item["proof"]["status"] for item in (*data["properties"], *data["liveness"])] == ["inductive", "unknown"]
    assert not data["properties"][0]["proof"]["for_any"]


def test_check_does_not_show_a_withdrawn_proof(quorate, monkeypatch):
    def is_shown_for_any_size():
        data = json.loads(quorate("check", "lock.py", "--format", "json").out)
        [exclusive] = [item for item in data["properties"] if item["name"] == "exclusive"]
        return exclusive["proof"] is not None and exclusive["proof"]["for_any"]

    proof_data(quorate, "lock.py")
    assert is_shown_for_any_size()
    monkeypatch.setattr("quorate.analyses.prove.liveness.fair_actions.FairStep.guard", True)
    monkeypatch.setattr(
        "quorate.analyses.prove.parameterized.validation.shared_faults._fixed_size_disagrees", lambda *_: True
    )
    _, data = proof_data(quorate, "lock.py")
    assert data["validation"]["mistranslation"]["is_shared"]
    assert not is_shown_for_any_size()


def test_a_proof_whose_validation_is_stopped_does_not_count(validated):
    result = prove(
        encoder_models.Counting, unbounded=["nodes"], workers=1, interrupted=lambda: bool(validated), generalize=False
    )
    assert result.exit_code == 20
    assert result.gaps == (NotValidated("is_bounded"),)
    assert not result.properties[0].proof.for_any


def test_undecided_and_reduced_subjects_are_counted_and_listed(quorate, monkeypatch):
    undecided_if(monkeypatch, lambda subject, model: subject.name == "action release")
    undecided_if(monkeypatch, lambda subject, model: subject.name == "property exclusive" and model.top > 1)
    arguments = ("lock.py", "--only", "exclusive")
    code, data = proof_data(quorate, *arguments)
    assert code == 0
    assert data["validation"]["undecided"] == ["action release"]
    assert data["validation"]["reduced"] == [{"subject": "property exclusive", "parameters": "top=1"}]
    brief = quorate("prove", *arguments, "--workers", 1).out
    assert "could not validate the encoding of 1 action (-v" in brief
    assert "only with top=1" not in brief
    verbose = quorate("prove", *arguments, "--workers", 1, "-v").out
    assert "of 1 action: release" in verbose
    assert "only with top=1: exclusive" in verbose


def test_lower_values_with_three_nodes_alone_are_reported(quorate, monkeypatch):
    undecided_if(monkeypatch, lambda subject, model: subject.name == "action release" and model.nodes * model.top == 6)
    _, data = proof_data(quorate, "lock.py", "--only", "exclusive")
    assert data["validation"]["reduced"] == [{"subject": "action release", "parameters": "nodes=2, or with top=1"}]


def test_an_undecided_subject_is_compared_with_python(quorate, monkeypatch):
    undecided_if(monkeypatch, lambda subject, model: isinstance(subject, ActionSubject))
    monkeypatch.setattr(validate.SamplingRounds, "run", lambda *_: None)
    FAULTS["a conditional write is lost"].plant(monkeypatch)
    _, data = proof_data(quorate, f"{encoder_models.__file__}:Counting")
    assert data["validation"]["mistranslation"]["subject"] == "action toggle"


def test_an_edit_validates_only_what_it_changes_and_decides_nothing_else(quorate, project, validated, monkeypatch):
    undecided_if(monkeypatch, lambda subject, model: subject.name == "action release")
    (project / "quorate.toml").write_text(SUITE.format(model="lock.py") + 'properties = ["exclusive"]\n')
    assert quorate("test", "--workers", 1).code == 0
    assert validated == ["action acquire", "action release", "property exclusive"]

    validated.clear()
    (project / "lock.py").write_text(LOCK.replace("self.uses > 0:", "self.uses >= 1:"))
    result = quorate("test", "--workers", 1, "--format", "json")
    assert validated == ["action acquire"]
    assert json.loads(result.out)["checks"][0]["validation"]["undecided"] == ["action release"]


def test_the_size_of_the_second_induction_is_reported(quorate):
    arguments = ("lock.py", "--only", "exclusive")
    _, data = proof_data(quorate, *arguments)
    reach = {"instance": "Lock(nodes=7, top=2)", "nodes": 7, "has_all_initial_states": True}
    assert data["validation"]["second_induction"] == reach
    verbose = quorate("prove", *arguments, "--workers", 1, "-v").out
    assert "confirmed the proof at 7 nodes, in Lock(nodes=7, top=2)" in " ".join(verbose.split())


def test_a_proof_counts_although_the_second_induction_has_no_budget(quorate, monkeypatch):
    monkeypatch.setitem(
        validate.validate_encoding.__kwdefaults__, "effort", validate.ValidationEffort(induction_budget=0)
    )
    arguments = ("lock.py", "--only", "exclusive", "-p", "nodes=any")
    code, data = proof_data(quorate, *arguments)
    assert (code, data["validation"]["second_induction"]["instance"]) == (0, None)
    assert "finished no instance" in quorate("prove", *arguments, "--workers", 1, "-v").out


def test_a_suite_reports_the_same_size_from_a_warm_cache(quorate, project):
    (project / "quorate.toml").write_text(SUITE.format(model="lock.py") + 'properties = ["exclusive"]\n')
    cold, warm = (json.loads(quorate("test", "--workers", 1, "--format", "json").out)["checks"][0] for _ in range(2))
    assert cold["validation"]["second_induction"]["nodes"] == 7
    assert warm["validation"] == cold["validation"]
