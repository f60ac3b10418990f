"""A proof does no work that cannot matter, repeats none, and reports each finding when it is known."""

import itertools
import json
import time
from pathlib import Path

import pytest
from git_projects import commit_project

from quorate import run_suite
from quorate.analyses.prove import prove as stages
from quorate.analyses.prove import session
from quorate.analyses.prove.lemma_test import find_false_lemmas
from quorate.analyses.prove.parameterized import prover, small_instance_check
from quorate.analyses.prove.parameterized.validation.validate import _SubjectValidator
from quorate.analyses.prove.workers import SolverProcessPool
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model
from quorate_reports.commands.suite import progress

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

NOTES = """\
from quorate import *


@invariant(uses=[])
def notes_are_old(m):
    return all(note.n <= m.sent for note in m.net.of(m.Note))


class Notes(Model):
    last = Bound(2)
    Note = Message(n=Int(0, last))
    net = Network(Note)
    sent = Int(0, last, init=0)
    got = Int(0, last, init=0)
    lemmas = [notes_are_old]

    @action
    def send(self):
        within(self.sent < self.last)
        self.sent += 1
        self.net.send(self.Note(n=self.sent))

    @receive(Note)
    def take(self, m):
        self.got = m.n

    @invariant(uses=[notes_are_old])
    def safe(self):
        return self.got <= self.sent
"""
FALSE_LEMMA = ("note.n <= m.sent", "note.n < m.sent")
BUG = ("self.got = m.n", "self.got = self.last")
PROOF = '[[check]]\nmodel = "notes.py"\nengine = "prove"\nparameters = { last = "any" }\n'
SEARCH = '[[check]]\nmodel = "notes.py"\n'


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("notes.py").write_text(NOTES)


@pytest.fixture
def prove(quorate):
    return lambda *options: quorate("prove", "notes.py", "--workers", 1, *options)


@pytest.fixture
def spy(monkeypatch):
    """A function that returns the growing list of the arguments with which a function is called."""

    def calls_of(owner, name):
        calls, original = [], getattr(owner, name)

        def record(*arguments, **keywords):
            calls.append(arguments)
            return original(*arguments, **keywords)

        monkeypatch.setattr(owner, name, record)
        return calls

    return calls_of


def edit(old, new):
    assert old in NOTES
    Path("notes.py").write_text(NOTES.replace(old, new))


def test_the_lemmas_are_searched_only_after_a_failed_query(prove, spy):
    searches = spy(stages, "find_false_lemmas")
    assert prove().code == Exit.HOLDS
    assert not searches
    edit(*FALSE_LEMMA)
    assert "the lemma notes_are_old is false after send" in prove().err
    assert len(searches) == 1


def test_a_lemma_that_reads_messages_and_has_uses_is_searched():
    edit(*FALSE_LEMMA)
    build = ModelBuild(find_model("notes.py"))
    # Covering applies to the invariant, but not to the lemma.
    lemmas = [*build.model._meta.model_properties(), *build.model._meta.model_lemmas()]
    assert [item.property for item in find_false_lemmas(build, lemmas, Deadline())] == ["notes_are_old"]


def test_a_false_lemma_ends_the_work_that_needs_it(prove, spy):
    edit(*FALSE_LEMMA)
    validations, inductions_at_one_size = spy(prover, "validate_encoding"), spy(session, "Prover")
    outcome = prove()
    assert outcome.code == Exit.INCONCLUSIVE
    assert "notes_are_old after send: false in a reachable state" in outcome.out
    assert "inferring" not in outcome.err
    assert validations == inductions_at_one_size == []


def test_a_false_lemma_hides_no_violation_at_the_given_size(prove):
    Path("notes.py").write_text(NOTES.replace(*FALSE_LEMMA).replace("self.got <= self.sent", "self.got < 2"))
    assert prove("-p", "last=2").code == Exit.SAFETY


@pytest.mark.parametrize("bound", ["Bound(2)", "2"], ids=["any_size", "one_size"])
@pytest.mark.parametrize("lemmas", ["notes_are_old, first_only", "first_only, notes_are_old"])
def test_a_false_lemma_that_is_not_needed_loses_no_proof(prove, lemmas, bound):
    first_only = "@invariant(uses=[])\ndef first_only(m):\n    return all(x.n < 2 and x.n <= m.sent for x in m.net)\n"
    text = NOTES.replace("class Notes", f"{first_only}\n\nclass Notes").replace("(uses=[notes_are_old])", "")
    Path("notes.py").write_text(text.replace("[notes_are_old]", f"[{lemmas}]").replace("Bound(2)", bound))
    assert prove().code == Exit.HOLDS


def test_a_second_proof_repeats_nothing_unless_it_is_fresh(prove, spy):
    queries = spy(SolverProcessPool, "answers")
    validations = spy(_SubjectValidator, "validate")
    cross_checks = spy(small_instance_check, "find_contradicting_instance")

    def work_of(*options):
        for calls in queries, validations, cross_checks:
            calls.clear()
        assert prove(*options).code == Exit.HOLDS
        return sum(len(batch) for _, batch, _ in queries), len(validations), len(cross_checks)

    first = work_of()
    assert all(first)
    assert work_of() == (0, 0, 0)
    assert work_of("--fresh") == first
    assert work_of("--save-queries", "queries") == first


def test_an_edit_is_not_answered_from_an_earlier_proof(prove):
    assert prove().code == Exit.HOLDS
    edit(*BUG)
    assert prove().code == Exit.SAFETY


def test_a_slow_wall_clock_loses_no_proof(prove, monkeypatch):
    """To a process on a busy machine, minutes pass between two instructions."""
    minutes = itertools.count(step=600.0)
    monkeypatch.setattr(time, "perf_counter", lambda: next(minutes))
    monkeypatch.setattr(Deadline.__init__, "__defaults__", (*Deadline.__init__.__defaults__[:-1], time.perf_counter))
    assert json.loads(prove("--format", "json").out)["unbounded"] == ["last"]


def test_a_long_proof_reports_its_findings_early(prove, monkeypatch):
    monkeypatch.setattr(session, "LONG_PROOF_SECONDS", 0.0)
    assert "the induction passed for Notes; confirming its encoding" in prove().err
    edit(*FALSE_LEMMA)
    errors = prove().err
    assert "the induction passed" not in errors
    assert "net += Note(n=1)" in errors


@pytest.mark.parametrize(
    ("search", "searched"),
    [
        (SEARCH, ("safe",)),
        (SEARCH + "parameters = { last = 3 }\n", ()),
        (SEARCH + 'size = "big"\n', ()),
        (SEARCH + 'max_states = 2\nverdict = "inconclusive"\n', ()),
    ],
    ids=["same_instance", "other_instance", "not_run", "not_finished"],
)
def test_only_a_search_of_the_same_instance_stands_in_for_the_cross_check(spy, search, searched):
    Path("quorate.toml").write_text(search + PROOF)
    cross_checks = spy(small_instance_check, "find_contradicting_instance")
    assert run_suite("quorate.toml", workers=1).exit_code == Exit.HOLDS
    assert [arguments[-1] for arguments in cross_checks] == [searched]


@pytest.mark.parametrize("selection", ["", 'properties = ["safe", "in_order"]\n'], ids=["all", "listed"])
def test_a_search_does_not_stand_in_for_a_rule_that_it_waives(spy, selection):
    in_order = "\n    @invariant\n    def in_order(self):\n        return self.sent > 0 or self.got == 0\n"
    Path("notes.py").write_text(NOTES + in_order)
    Path("searches.toml").write_text('design_choices = ["in_order"]\nwaived = ["in_order"]\n' + SEARCH + selection)
    Path("quorate.toml").write_text('include = ["searches.toml"]\n' + PROOF)
    cross_checks = spy(small_instance_check, "find_contradicting_instance")
    assert run_suite("quorate.toml", workers=1).exit_code == Exit.HOLDS
    assert [arguments[-1] for arguments in cross_checks] == [("safe",)]


def test_a_suite_says_that_its_searches_hold_before_its_proof_ends(quorate, monkeypatch):
    monkeypatch.setattr(progress, "MIN_SECONDS_FOR_EARLY_ANSWER", 0.0)
    monkeypatch.setattr(session, "LONG_PROOF_SECONDS", 0.0)
    Path("quorate.toml").write_text(SEARCH + 'parameters = { last = "1..2" }\n' + PROOF)
    errors = quorate("test", "--workers", 1).err
    assert errors.index("all 2 searches hold") < errors.index("the induction passed")
    edit(*BUG)
    assert "searches hold" not in quorate("test", "--workers", 1).err


def test_a_hunt_that_found_nothing_is_not_repeated(spy):
    from quorate.analyses.hunt import hunt

    Path("quorate.toml").write_text(PROOF + 'max_time = "5s"\n')
    edit(*FALSE_LEMMA)
    searches = spy(hunt, "run_strategy")

    def hunts(**options):
        searches.clear()
        assert any("a hunt in" in note for note in run_suite("quorate.toml", workers=1, **options).notes)
        return bool(searches)

    assert [hunts(), hunts(), hunts(fresh=True)] == [True, False, True]
    edit("note.n <= m.sent", "note.n < 1")
    assert hunts()


def test_the_same_two_versions_are_compared_once(spy):
    from quorate.analyses.suite.edits.examiner import _ClassExaminer

    Path("quorate.toml").write_text(SEARCH)
    run_suite("quorate.toml", workers=1, update=True)
    commit_project()
    comparisons = spy(_ClassExaminer, "_examine")

    def compare(**options):
        comparisons.clear()
        return run_suite("quorate.toml", workers=1, **options).exit_code, len(comparisons)

    edit("self.sent += 1", "self.sent = min(self.sent + 1, self.last)")
    assert [compare(), compare(), compare(fresh=True)] == [(Exit.HOLDS, 1), (Exit.HOLDS, 0), (Exit.HOLDS, 1)]
    edit("self.got <= self.sent", "self.got <= self.sent + 1")
    assert [compare(), compare()] == [(Exit.VACUOUS, 1), (Exit.VACUOUS, 0)]
