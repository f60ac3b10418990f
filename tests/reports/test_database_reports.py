"""Reports on database models: deadlocks, uncaught errors, and the absence of generated names."""

import json
import re
from pathlib import Path

import pytest

from quorate.data.errors import Exit

pytestmark = pytest.mark.slow

MODELS = """\
from quorate import Bool, Int, Model, MySQL, Node, OperationalError, Param, Party, Record
from quorate import autocommit, eventually, invariant, table, transaction


class Opposite(Model):
    left = Party()
    right = Party()
    rows = table(Record(on=Bool()), id=Int(1, 2))

    @transaction(p=left)
    def upwards(self, p):
        self.rows.filter(id=1).update(on=True)
        self.rows.filter(id=2).update(on=True)

    @transaction(p=right)
    def downwards(self, p):
        self.rows.filter(id=2).update(on=False)
        self.rows.filter(id=1).update(on=False)

    @invariant
    def both_rows(self):
        return self.rows.count() == 2


class OppositeOnMySQL(Opposite):
    db = MySQL()


class Ordered(Opposite):
    def downwards(self, p):
        self.rows.filter(id=1).update(on=False)
        self.rows.filter(id=2).update(on=False)


class Switch(Model):
    clients = Param(2, minimum=1)
    Client = Node(clients)
    rows = table(Record(n=Int(0, 1)), count=1)
    failed = Bool(init=False)

    @autocommit(c=Client)
    def switch(self, c):
        try:
            with self.db.atomic():
                row = self.rows.select_for_update().first()
                row.update(n=1)
        except OperationalError:
            self.failed = True

    @invariant
    def not_failed(self):
        return not self.failed


class Violated(Switch):
    @invariant
    def stays_zero(self):
        return not self.rows.filter(n=1).exists()


class Overflows(Switch):
    def switch(self, c):
        row = self.rows.first()
        row.update(n=row.n + 1)


class Starves(Switch):
    @eventually
    def switched(self):
        return self.rows.filter(n=1).exists()
"""
GENERATED_NAME = re.compile(r"(?<![\w-])_(Client|Place|doing|waits|rows_|switch_)|switch_(step|commit|update|select)")


@pytest.fixture(autouse=True)
def models(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("db.py").write_text(MODELS)


@pytest.mark.parametrize(
    "command",
    [
        ("check", "db.py:Opposite"),
        ("check", "db.py:OppositeOnMySQL"),
        ("check", "db.py:Opposite", "--store", "search"),
        ("check", "db.py:Opposite", "--keep-going"),
        ("simulate", "db.py:Opposite", "--seed", "1"),
    ],
    ids=" ".join,
)
def test_opposite_lock_order_deadlocks_after_two_statements_each(quorate, command):
    run = quorate(*command, "--deadlock", "--format", "json")
    assert run.code == Exit.DEADLOCK
    report = json.loads(run.out)
    assert len(report["trace"]["steps"]) == 1 + 4
    assert [item["name"] for item in report["properties"]] == ["both_rows", "no deadlock"]


def test_saved_deadlock_reproduces(quorate):
    quorate("check", "db.py:Opposite", "--deadlock")
    assert quorate("show", "--model", "db.py:Opposite").code == Exit.DEADLOCK


def test_same_lock_order_has_no_deadlock_and_no_uncaught_error(quorate):
    run = quorate("check", "db.py:Ordered", "--deadlock", "--format", "json")
    assert run.code == Exit.HOLDS
    assert json.loads(run.out)["uncaught_errors"] == []


@pytest.mark.parametrize("options", [(), ("--store", "search")])
def test_passing_verdict_lists_uncaught_errors(quorate, options):
    run = quorate("check", "db.py:Opposite", "--format", "json", *options)
    assert run.code == Exit.HOLDS
    errors = json.loads(run.out)["uncaught_errors"]
    assert [(e["transaction"], e["exception"], e["cause"], e["place"]["line"]) for e in errors] == [
        ("upwards", "OperationalError", "deadlock", 13),
        ("downwards", "OperationalError", "deadlock", 18),
    ]
    assert "upwards can end in an uncaught OperationalError" in quorate("check", "db.py:Opposite").out


@pytest.mark.parametrize(
    "command",
    [
        ("check", "db.py:Switch", "-v"),
        ("check", "db.py:Switch", "-v", "--max-states", "6"),
        ("check", "db.py:Violated"),
        ("check", "db.py:Overflows"),
        ("check", "db.py:Starves"),
        ("simulate", "db.py:Switch", "--walks", "10"),
        ("show", "db.py:Switch"),
        ("receipt", "db.py:Switch"),
        ("prove", "db.py:Switch"),
    ],
    ids=" ".join,
)
def test_reports_and_diagrams_have_no_generated_name(quorate, command):
    run = quorate(*command)
    assert run.out
    pictures = [path.read_text() for suffix in ("svg", "dot") for path in Path().rglob(f"*.{suffix}")]
    assert [match[0] for text in (run.out, run.err, *pictures) for match in GENERATED_NAME.finditer(text)] == []


@pytest.mark.parametrize("edit", [("row.update(n=1)", "pass"), ("select_for_update().first()", "first()")])
def test_replay_on_edited_model_has_no_generated_name(quorate, edit):
    quorate("check", "db.py:Violated")
    Path("edited.py").write_text(MODELS.replace(*edit))
    run = quorate("show", "--model", "edited.py:Violated")
    assert "has no such statement in switch" in run.out
    assert not GENERATED_NAME.search(run.out)


def test_diagram_keeps_whole_titles(quorate):
    trace = json.loads(quorate("check", "db.py:Violated", "--format", "json").out)["trace"]
    [picture] = Path().rglob("*.svg")
    text = " ".join(re.findall(r"<text[^>]*>([^<]*)</text>", picture.read_text()))
    assert all(step["title"] in text for step in trace["steps"][1:])


def test_prove_names_the_transaction_that_it_cannot_generalize(quorate):
    run = quorate("prove", "db.py:Switch", "-p", "clients=any")
    assert run.code == Exit.INCONCLUSIVE
    assert "cannot generalize the transaction switch" in " ".join(run.out.split())
    assert "loop" not in run.out
    assert "inferring lemmas" not in run.err
