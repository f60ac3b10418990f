"""The compiled versions of a model decide whether a claim is lost, where the source would mislead."""

from pathlib import Path

import pytest
from git_projects import commit_project, git, record_project

from quorate import run_suite

pytestmark = [pytest.mark.never_sampled, pytest.mark.slow, pytest.mark.usefixtures("without_hunts")]

MODEL = """\
from dataclasses import dataclass
from typing import Annotated
from quorate import *

size = Param(2)
Server = Node(2)


@dataclass(frozen=True, order=True)
class Position:
    term: Annotated[int, Int(0, 2)]
    offset: Annotated[int, Int(0, 2)]


class Log(Model):
    Note = Message(term=Int(0, 2))
    network = Network(Note)
    epoch = Map(Server, Int(0, 2), init=0)
    last = Var(Position, init=Position(term=0, offset=0))
    length = Int(0, 3, init=0)
    wrote = Set(Int(0, 2), init=set())
    spare = Bag(Bool(), capacity=1, init=[])
    failed = Bool(init=False)

    @action(s=Server, fair="weak")
    def elect(self, s):
        within(self.epoch[s] < 1)
        assert self.last.term < 2, "in range"
        self.epoch[s] += 1
        self.network.send(self.Note(term=1))

    @action(s=Server)
    def write(self, s):
        require(self.epoch[s] > 0 and self.length < min(size, 2))
        self.wrote.add(self.epoch[s])
        self.length += 1

    @receive(Note)
    def on_note(self, m):
        require(m.term > 0)
        self.last = Position(term=m.term, offset=0)
        if self.last.term != m.term:
            self.failed = True

    @invariant
    def elected(self):
        return 0 not in self.wrote

    @invariant
    def stored(self):
        return not self.failed

    @step_invariant
    def advances(old, new):
        return new.last >= old.last

    @invariant
    def limited(self):
        return Position(term=self.length // 3, offset=0) < Position(term=0, offset=1)
"""
SUITE = '[[check]]\nname = "small"\nmodel = "m.py"\n'
RENAME = ("term", "ballot")


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    record_project(MODEL, SUITE)
    commit_project()


def after(*replacements):
    text = MODEL
    for old, new in replacements:
        assert old in text
        text = text.replace(old, new)
    Path("m.py").write_text(text)
    result = run_suite(workers=1)
    assert not any("internal error" in note for note in result.notes)
    return result


EQUAL = {
    "guard of a history": ("self.epoch[s] > 0", "self.epoch[s] >= 1"),
    "guard of a flag": ("m.term > 0", "m.term >= 1"),
    "update of a history": ("self.wrote.add(self.epoch[s])", "self.wrote.add(max(self.epoch[s], 1))"),
    "field": RENAME,
    "parameter": ("size", "entries"),
    "node type": ("Server", "Replica"),
}


@pytest.mark.parametrize("replacement", EQUAL.values(), ids=EQUAL)
def test_equal_behavior_exits_with_0(replacement):
    result = after(replacement)
    assert (result.lost_claims, result.exit_code) == ((), 0)


WEAKER = {
    "history": [("self.wrote.add(self.epoch[s])", "self.wrote.add(1)")],
    "postcondition in a flag": [("!= m.term", "> m.term")],
    "renaming and assertion": [("term < 2", "term < 3"), RENAME],
    "renaming and property": [("new.last >= old.last", "new.last >= new.last"), RENAME],
    "renaming and other field": [("assert self.last.term", "assert self.last.offset"), RENAME],
    "renaming and default": [("size", "entries"), ("Param(2)", "Param(1)")],
}


@pytest.mark.parametrize("replacements", WEAKER.values(), ids=WEAKER)
def test_a_weakening_is_not_cleared(replacements):
    assert after(*replacements).lost_claims


def test_a_renaming_does_not_clear_an_unrecorded_weakening():
    weakening = ("0 not in self.wrote", "len(self.wrote) < 3")
    Path("m.py").write_text(MODEL.replace(*weakening))
    Path("quorate.lock").write_text(Path("quorate.lock").read_text() + "\n")
    git("commit", "-am", "Weaken")
    assert "elected" in [loss.subject for loss in after(weakening, RENAME).uncompared]


def test_the_order_of_fields_is_part_of_a_property():
    result = after(("    term:", "    first:"), ("    offset:", "    term:"), ("    first:", "    offset:"))
    assert {"advances was redefined", "limited is weaker"} <= set(map(str, (*result.lost_claims, *result.uncompared)))


def test_a_wider_range_and_a_new_class_name_hide_no_order():
    swap = [("    term:", "    first:"), ("    offset:", "    term:"), ("    first:", "    offset:")]
    result = after(*swap, ("Position", "Place"), ("Int(0, 3,", "Int(0, 4,"))
    assert "limited" in [loss.subject for loss in result.uncompared]


def test_a_renaming_does_not_clear_an_assertion_that_the_instance_omits():
    assertion = ("self.length += 1", "self.length += 1\n        if size > 2:\n            assert self.length < 3")
    Path("m.py").write_text(MODEL.replace(*assertion))
    Path("quorate.lock").unlink()
    run_suite(update=True, workers=1).assert_verified()
    git("commit", "-am", "Assert")
    assert after(assertion, ("length < 3", "length < 9"), RENAME).lost_claims


def test_a_wider_range_redefines_no_property():
    assert after(("Int(0, 3,", "Int(0, 4,")).lost_claims == ()


def test_mentioning_a_node_type_loses_no_claim():
    invariant = "    @invariant\n    def low(self):\n        return all(self.epoch[s] < 2 for s in Server)\n\n"
    assert after(("    @step_invariant", invariant + "    @step_invariant")).lost_claims == ()


def test_mentioning_a_node_type_keeps_the_initial_state():
    [outcome] = after(("self.epoch[s] > 0", "len(Server) > 0")).outcomes
    assert outcome.counterexample.divergence.steps == (1,)


def test_the_record_follows_a_renamed_file():
    git("mv", "m.py", "log.py")
    Path("quorate.toml").write_text(SUITE.replace("m.py", "log.py"))
    assert run_suite(workers=1).exit_code == 0
    run_suite(update="behavior", workers=1).assert_verified()
    assert "m.py" not in Path("quorate.lock").read_text()
