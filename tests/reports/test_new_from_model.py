"""`quorate new DIR --like FILE.py` turns a user's model into a suite."""

import tomllib
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate_reports.commands.new import model_suite

MODEL = """\
from room_rules import has_room

from quorate import Model, Node, Set, action, invariant, require


class Room(Model):
    Guest = Node(2)
    inside = Set(Guest, init=set())

    @action(g=Guest)
    def enter(self, g):
        require(has_room(self))
        self.inside.add(g)

    @invariant
    def at_most_one(self):
        return all(a == b for a in self.inside for b in self.inside)
"""


@pytest.fixture
def new(quorate, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(guard):
        Path("room.py").write_text(MODEL)
        Path("room_rules.py").write_text(f"def has_room(m):\n    return {guard}\n")
        return quorate("new", "mine", "--like", "room.py")

    return run


def check_names():
    return [check["name"] for check in tomllib.loads(Path("mine/quorate.toml").read_text())["check"]]


@pytest.mark.slow
def test_the_folder_is_self_contained_and_has_a_proof_and_a_baseline(new, quorate):
    assert new("not m.inside").code == Exit.HOLDS
    assert check_names() == ["default size", "Guest=3", "proof"]
    assert {".gitignore", "quorate.lock"} <= {path.name for path in Path("mine").iterdir()}
    Path("room_rules.py").unlink()
    assert quorate("test", "mine").code == Exit.HOLDS


@pytest.mark.slow
def test_a_bug_at_a_nearby_size_is_reported(new):
    outcome = new("len(m.inside) + 1 < len(m.Guest)")
    assert "violated: quorate check room.py -p Guest=3" in outcome.err
    assert check_names() == ["default size"]


def test_a_broken_model_gets_no_suite(new):
    assert "quorate check room.py" in new("True").err
    assert not Path("mine").exists()


@pytest.mark.slow
def test_a_size_that_only_covering_reaches_uses_it(quorate, monkeypatch):
    monkeypatch.setattr("quorate_reports.commands.new.model_suite.MAX_NEARBY_STATES", 20)
    Path("notes.py").write_text(
        "from quorate import *\n"
        "class Notes(Model):\n"
        "    kinds = Param(4)\n"
        "    Note = Message(n=Int(1, kinds))\n"
        "    net = Network(Note)\n"
        "    @action(n=Int(1, kinds))\n"
        "    def post(self, n): self.net.send(self.Note(n=n))\n"
        "    @receive(Note)\n"
        "    def read(self, m): assert m.n > 0\n"
    )
    assert quorate("new", "mine", "--like", "notes.py").code == 0
    tables = Path("mine/quorate.toml").read_text().split("[[check]]")[1:]
    assert ['strategy = "cover"' in table for table in tables] == [False, False, True]


@pytest.mark.parametrize("limit", ["MAX_TRIAL_SECONDS", "MAX_TRIAL_BYTES"])
def test_a_default_size_beyond_the_budget_gets_a_suite_without_a_baseline(new, monkeypatch, limit):
    monkeypatch.setattr(model_suite, limit, 0)
    outcome = new("not m.inside")
    assert outcome.code == Exit.INCONCLUSIVE
    assert "quorate test --update" in outcome.err
    assert check_names() == ["default size"]
    assert not Path("mine/quorate.lock").exists()


@pytest.mark.slow
def test_a_trial_that_exceeds_its_share_is_left_out_and_the_next_one_runs(new, monkeypatch):
    used = [0.0]

    def endless_proof(*_, interrupted, **__):
        while not interrupted():
            used[0] += 1
        raise KeyboardInterrupt

    monkeypatch.setattr(model_suite.UsageMeter, "cpu_seconds", lambda _: used[0])
    monkeypatch.setattr("quorate.prove", endless_proof)
    outcome = new("not m.inside")
    assert (outcome.code, used[0]) == (Exit.HOLDS, model_suite.MAX_TRIAL_SECONDS / 2)
    assert "trying Guest=3" in outcome.err
    assert check_names() == ["default size", "Guest=3"]
