"""The author of lemmas gets a counterexample without waiting for inference."""

import json
from pathlib import Path

import pytest

from quorate.data.errors import Exit

LEMMAS = """\
from quorate import *


@invariant
def weak(m):
    return m.charges >= 1 or not m.done


@invariant
def wrong(m):
    return not m.done
"""
ONCE = """\
from quorate import *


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
    Path("lemmas.py").write_text(LEMMAS)
    return lambda *options: quorate("prove", "once.py", "--workers", 1, *options)


@pytest.mark.slow
def test_the_counterexample_precedes_inference_and_stays_out_of_the_report(prove_once):
    outcome = prove_once("--with", "lemmas.py:weak", "--format", "json")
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
    outcome = prove_once("--no-infer", "--with", "lemmas.py:wrong")
    assert outcome.code == 20
    assert "the lemma wrong is false after charge" in outcome.err


USES_FALSE_LEMMA = """\
from quorate import *


@invariant
def nobody_is_done(m):
    return not m.done


class Workers(Model):
    workers = Param(2)
    Worker = Node(workers)
    done = Set(Worker, init=set())
    lemmas = [nobody_is_done]
{finish}
        self.done.add(w)
        assert {assertion}

    @invariant(uses=[nobody_is_done])
    def safe(self):
        return {invariant}
"""
LOCAL_STEP = """
    @action(w=Worker)
    def finish(self, w):"""
HANDLER = """
    asked = Set(Worker, init=set())
    Finish = Message(dst=Worker)
    network = Network(Finish)

    @action(w=Worker)
    def request(self, w):
        self.asked.add(w)
        self.network.send(self.Finish(dst=w))

    @receive(Finish)
    def finish(self, m):
        w = m.dst"""
SUITE = '[[check]]\nmodel = "workers.py"\nengine = "prove"\nverdict = "{verdict}"\n'
ANY_SIZE = 'parameters = { workers = "any" }\n'
ONE_IS_DONE = "len(self.done) < 2"


@pytest.fixture
def write_workers(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def write(
        finish, invariant="all(m.dst in self.asked for m in self.network)", assertion="w in self.done", verdict="proved"
    ):
        Path("workers.py").write_text(USES_FALSE_LEMMA.format(finish=finish, invariant=invariant, assertion=assertion))
        Path("quorate.toml").write_text(SUITE.format(verdict=verdict))

    return write


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("command", [["prove", "workers.py"], ["test"]], ids=["prove", "test"])
@pytest.mark.parametrize(
    ("edit", "code"),
    [
        ({}, Exit.HOLDS),
        ({"invariant": "self.done <= self.asked"}, Exit.HOLDS),
        ({"invariant": ONE_IS_DONE}, Exit.SAFETY),
        ({"assertion": ONE_IS_DONE}, Exit.ASSERTION),
    ],
    ids=["proof", "inferred_lemma", "invariant", "failing_step"],
)
def test_a_false_lemma_hides_no_verdict(quorate, write_workers, command, edit, code):
    """The proof may not need the lemma, inference may replace it, or the model may have a bug."""
    write_workers(HANDLER, **edit)
    assert quorate(*command, "--workers", 1).code == code


@pytest.mark.slow
@pytest.mark.parametrize(
    ("finish", "verdict", "code", "is_found_by_hunt"),
    [
        (HANDLER, "proved", Exit.SAFETY, True),
        (HANDLER, "violated", Exit.HOLDS, False),
        (LOCAL_STEP, "proved", Exit.SAFETY, False),
    ],
    ids=["hunts", "violation_expected", "no_covering"],
)
def test_fail_fast_hunts_after_a_false_lemma_only_where_covering_applies(
    quorate, write_workers, finish, verdict, code, is_found_by_hunt
):
    write_workers(finish, invariant=ONE_IS_DONE, verdict=verdict)
    Path("quorate.toml").write_text(SUITE.format(verdict=verdict) + ANY_SIZE)
    outcome = quorate("test", "-x", "--workers", 1)
    assert outcome.code == code
    assert ("The suite misses this bug" in outcome.out) == is_found_by_hunt


@pytest.mark.slow
@pytest.mark.parametrize("parameters", ["", ANY_SIZE], ids=["default", "any"])
def test_fail_fast_keeps_a_proof_that_does_without_its_false_lemma(quorate, write_workers, parameters):
    write_workers(HANDLER)
    # The first query about this invariant fails, because it lacks `safe`. That starts the search of the lemmas.
    asked_first = "\n    @invariant(uses=[])\n    def asked_first(self):\n        return self.done <= self.asked\n"
    Path("workers.py").write_text(Path("workers.py").read_text() + asked_first)
    Path("quorate.toml").write_text(SUITE.format(verdict="proved") + parameters)
    outcome = quorate("test", "-x", "--workers", 1)
    assert outcome.code == Exit.HOLDS
    assert "The lemma nobody_is_done is false, and the proof does without it" in outcome.out


def test_no_infer_excludes_find_lemmas(quorate):
    outcome = quorate("prove", "paxos", "--no-infer", "--find-lemmas")
    assert outcome.code == 2
    assert "does not take --no-infer" in outcome.err
