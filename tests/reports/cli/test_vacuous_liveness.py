"""The commands report a liveness property that checks nothing as `cannot fail`, and exit with 10 if it is alone."""

import json

import pytest

from quorate.data.errors import Exit

pytestmark = pytest.mark.never_sampled

MODEL = """\
from quorate import Bool, Model, action, always_eventually, eventually, leads_to, require


class Recovery(Model):
    failed = Bool(init=False)
    repaired = Bool(init=False)

    @action
    def fail(self):
        require(not self.failed)
        self.failed = True

    @action
    def repair(self):
        require(self.failed)
        self.repaired = True

    @eventually
    def recovers(self):
        return not self.failed or self.repaired


class Advised(Recovery):
    @always_eventually
    def recovers(self):
        return not self.failed or self.repaired


class Fair(Model):
    failed = Bool(init=False)
    repaired = Bool(init=False)

    @action
    def fail(self):
        self.failed = True

    @action(fair="weak")
    def repair(self):
        require(self.failed)
        self.repaired = True

    def has_failed(self):
        return self.failed

    def is_repaired(self):
        return self.repaired

    def is_touched(self):
        return self.failed or self.repaired

    idle = leads_to(has_failed, is_touched)
    real = leads_to(has_failed, is_repaired)
"""


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    (tmp_path / "recovery.py").write_text(MODEL, encoding="utf-8")
    monkeypatch.chdir(tmp_path)


def test_check_is_vacuous_and_suggests_another_form(quorate):
    outcome = quorate("check", "recovery.py:Recovery")
    assert outcome.code == Exit.VACUOUS
    assert "cannot fail" in outcome.out.splitlines()[0]
    assert "@always_eventually" in outcome.out
    assert "type-correct" not in outcome.out


@pytest.mark.slow
def test_the_suggested_form_finds_the_bug(quorate):
    assert quorate("check", "recovery.py:Advised").code == 13


def test_json_has_the_cause(quorate):
    (item,) = json.loads(quorate("check", "recovery.py:Recovery", "--format", "json").out)["properties"]
    assert item["verdict"] == "holds"
    assert item["cannot_fail"] == {"unless": {}, "cause": "initial", "within_bounds": False}


@pytest.mark.slow
@pytest.mark.parametrize(("name", "is_vacuous"), [("idle", True), ("real", False)])
def test_a_proof_of_a_vacuous_property_does_not_pass(quorate, name, is_vacuous):
    outcome = quorate("prove", "recovery.py:Fair", "--only", name)
    assert outcome.code == (Exit.VACUOUS if is_vacuous else Exit.HOLDS)
    assert ("cannot fail" in outcome.out) == is_vacuous


@pytest.mark.slow
@pytest.mark.parametrize(("name", "is_vacuous"), [("idle", True), ("real", False)])
def test_a_suite_does_not_count_a_vacuous_property_as_progress(quorate, tmp_path, name, is_vacuous):
    suite = f'[[check]]\nmodel = "recovery.py:Fair"\nproperties = ["{name}"]\n'
    (tmp_path / "quorate.toml").write_text(suite, encoding="utf-8")
    outcome = quorate("test")
    assert outcome.code == (Exit.VACUOUS if is_vacuous else Exit.HOLDS)
    assert ("cannot fail" in outcome.out) == is_vacuous
    assert ("Not checked: progress" in outcome.out) == is_vacuous
