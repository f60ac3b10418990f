"""The author of lemmas gets a counterexample without waiting for inference."""

import json
from pathlib import Path

import pytest

ONCE = """\
from quorate import *


@invariant
def weak(m):
    return m.charges >= 1 or not m.done


@invariant
def wrong(m):
    return not m.done


class Once(Model):
    done = Bool(init=False)
    charges = Int(0, 2, init=0)

    @action
    def charge(self):
        require(not self.done)
        self.charges += 1
        self.done = True

    @invariant
    def charged_once(self):
        return self.charges <= 1
"""


@pytest.fixture
def prove_once(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    Path("once.py").write_text(ONCE)
    return lambda *options: quorate("prove", "once.py", "--workers", 1, *options)


@pytest.mark.slow
def test_the_counterexample_precedes_inference_and_stays_out_of_the_report(prove_once):
    outcome = prove_once("--with", "once.py:weak", "--format", "json")
    assert outcome.code == 0
    assert json.loads(outcome.out)
    assert outcome.err.index("charges = 2") < outcome.err.index("inferring lemmas")


@pytest.mark.slow
def test_no_infer_ignores_the_lemmas_of_an_earlier_run(prove_once):
    inferred = prove_once()
    assert inferred.code == 0
    assert "counterexample" not in inferred.err
    outcome = prove_once("--no-infer")
    assert outcome.code == 20
    assert "Counterexample to induction" in outcome.out
    assert "inferring" not in outcome.err


@pytest.mark.slow
def test_no_infer_tests_the_written_lemmas(prove_once):
    outcome = prove_once("--no-infer", "--with", "once.py:wrong")
    assert outcome.code == 20
    assert "the lemma wrong is false after charge" in outcome.err


def test_no_infer_excludes_find_lemmas(quorate):
    outcome = quorate("prove", "paxos", "--no-infer", "--find-lemmas")
    assert outcome.code == 2
    assert "does not take --no-infer" in outcome.err
