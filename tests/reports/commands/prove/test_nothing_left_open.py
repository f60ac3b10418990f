"""`prove` exits with 0 only if nothing is left open.

Release 2.0.0 passed after Ctrl-C or `--max-time`, with an undecided skipped property, and with an `assert` that holds
only at the default size. Each expected verdict follows from the text of its model.
"""

import json
import signal
from pathlib import Path

import pytest
import z3

from quorate import find_lemmas, prove, run_suite
from quorate.analyses.prove import prove as stages
from quorate.analyses.prove import session, skipped
from quorate.analyses.prove.liveness import request
from quorate.analyses.prove.queries import unknown_reason
from quorate.data.errors import Exit
from quorate.host.deadline import Deadline
from quorate.host.interrupt import DeferredInterrupt
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

MODELS = """\
from quorate import *


class Copying(Model):
    Site = Node(2)
    last = Param(3)
    written = Int(0, last, init=0)
    copied = Int(0, last, init=0)

    @action(fair="weak")
    def write(self):
        require(self.written < self.last)
        self.written += 1

    @action(fair="weak")
    def copy(self):
        require(self.copied < self.written)
        self.copied += 1

    @invariant
    def behind(self):
        return self.copied <= self.written


class Reaching(Copying):
    @reachable
    def done(self):
        return self.copied == self.last


class Recovering(Copying):
    @recoverable
    def done(self):
        return self.copied == self.last


class Lagging(Copying):
    @eventually
    def overtakes(self):
        return self.copied > self.written


class Bitmap(Model):
    Server = Node(3)
    members = Set(Server, init=set())

    @action(s=Server)
    def join(self, s):
        self.members.add(s)
        assert len(self.members) <= 7

    @step_invariant
    def grows(old, new):
        return old.members <= new.members


class Overflowing(Bitmap):
    @action(s=Bitmap.Server)
    def join(self, s):
        self.members.add(s)

    @action
    def overflow(self):
        require(len(self.members) > 7)
        assert False


class Joined(Bitmap):
    @action(s=Bitmap.Server)
    def join(self, s):
        self.members.add(s)
        assert s in self.members
"""
# The model has (last + 1) * (last + 2) / 2 states: 20,301 exceed the first search, and 246,051 also the second.
MEDIUM, LARGE = "last=200", "last=700"


@pytest.fixture(autouse=True)
def models(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("m.py").write_text(MODELS)


@pytest.mark.parametrize("cause", ["interrupted", "time"])
@pytest.mark.parametrize(
    ("owner", "stage"),
    [
        (session, "cross_check_proof"),
        (session.ProofSession, "find_failure"),
        (request, "_decide_claims"),
        (stages, "search_skipped"),
        (stages, "require_no_failure"),
        (stages, "reject_vacuous_proof"),
    ],
)
def test_a_proof_that_is_stopped_at_any_stage_is_inconclusive(monkeypatch, owner, stage, cause):
    original = getattr(owner, stage)

    def stop_first(*arguments):
        if cause == "time":
            monkeypatch.setattr(Deadline, "seconds_left", -1.0)
        else:
            signal.raise_signal(signal.SIGINT)
        return original(*arguments)

    monkeypatch.setattr(owner, stage, stop_first)
    result = prove(find_model("m.py:Lagging" if owner is request else "m.py:Reaching"), workers=1, max_time=3600)
    assert (bool(result), result.exit_code, result.verdict.cause) == (False, Exit.INCONCLUSIVE, cause)


def test_ctrl_c_is_noticed_if_z3_has_caught_it(monkeypatch):
    monkeypatch.setattr(z3.Solver, "reason_unknown", lambda _: "interrupted from keyboard")
    with DeferredInterrupt() as interrupted:
        unknown_reason(z3.Solver(), "unknown")
    assert interrupted()


@pytest.mark.parametrize(
    ("model", "size", "code"),
    [
        ("Lagging", MEDIUM, Exit.LIVENESS),
        ("Lagging", LARGE, Exit.INCONCLUSIVE),
        ("Recovering", MEDIUM, Exit.HOLDS),
        ("Recovering", LARGE, Exit.INCONCLUSIVE),
        ("Reaching", LARGE, Exit.HOLDS),
    ],
)
def test_a_search_must_decide_a_skipped_property_other_than_a_goal(quorate, model, size, code):
    outcome = quorate("prove", f"m.py:{model}", "-p", size, "--workers", 1, "--format", "json")
    report = json.loads(outcome.out)
    assert outcome.code == report["exit_code"] == code
    if code == Exit.INCONCLUSIVE:
        assert report["verdict"] == "inconclusive"
        assert "--only" in report["reason"]
        assert "quorate check" in report["reason"]


def test_the_same_rule_applies_to_a_lemma_search_and_not_to_unselected_properties():
    model = find_model("m.py:Recovering")(last=700)
    assert find_lemmas(model).proof.exit_code == Exit.INCONCLUSIVE
    assert prove(model, properties=["behind"], workers=1)


def test_covering_decides_a_skipped_property(monkeypatch):
    model = find_model("gossip-paper")(sites=3, values=2, max_time=2)
    assert prove(model, workers=1, generalize=False)
    monkeypatch.setattr(skipped, "is_coverable", lambda *_: False)
    assert prove(model, workers=1, generalize=False).undecided == ("convergence",)


@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        (["m.py:Bitmap"], Exit.INCONCLUSIVE),
        (["m.py:Bitmap", "-p", "Server=any"], Exit.INCONCLUSIVE),
        (["m.py:Bitmap", "-p", "Server=3"], Exit.HOLDS),
        (["m.py:Bitmap", "-p", "Server=8"], Exit.ASSERTION),
        (["m.py:Joined"], Exit.HOLDS),
    ],
)
def test_an_assert_must_be_proved_for_the_sizes_of_the_verdict(quorate, arguments, code):
    assert quorate("prove", *arguments, "--workers", 1).code == code


def test_a_suite_falls_back_to_the_default_size_unless_it_requires_any():
    check = '[[check]]\nmodel = "m.py:Bitmap"\nengine = "prove"\n'
    Path("quorate.toml").write_text(f'{check}\n{check}parameters = {{ Server = "any" }}\n')
    default, general = sorted(run_suite(workers=1).outcomes, key=lambda outcome: len(outcome.check.parameters))
    assert (default.exit_code, default.proof.scope.free) == (Exit.HOLDS, ())
    assert general.exit_code == Exit.INCONCLUSIVE


def test_an_action_that_always_fails_is_not_called_dead(quorate):
    assert quorate("prove", "m.py:Overflowing", "--workers", "1").code == Exit.INCONCLUSIVE
