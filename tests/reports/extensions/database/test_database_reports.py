"""Reports on database models: deadlocks, uncaught errors, and the absence of generated names."""

import json
import re
from pathlib import Path

import pytest

from quorate.data.errors import Exit
from quorate.language.loading.finder import find_model
from quorate_reports.commands.explore.page import PageRequest, render_state_page
from quorate_reports.html.interactive_walk import ModelExplorer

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


class Counts(Switch):
    def switch(self, c):
        self.rows.update(n=self.rows.count())


class Misspelled(Switch):
    def switch(self, c):
        row = self.rows.first()
        self.failed = row.m == 1


class Starves(Switch):
    @eventually
    def switched(self):
        return self.rows.filter(n=1).exists()
"""
GENERATED_NAME = re.compile(
    r"(?<![\w-])_(Client|Place|doing|waits|rows_|switch_)|(switch|wards)_(step|commit|update|select)|(answer|argument)\d"
)
EMBEDDED_TRACE = re.compile(r'<script type="application/json" id="traces">.*?</script>', re.DOTALL)
"""The trace files inside an HTML report, which keep all variables so that they can be replayed."""


@pytest.fixture(autouse=True)
def models(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("db.py").write_text(MODELS)


@pytest.mark.never_sampled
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


@pytest.mark.slow
@pytest.mark.parametrize("name", ["Opposite", "OppositeOnMySQL"])
def test_deadlock_names_each_waiting_client_its_lock_and_the_holder(quorate, name):
    trace = json.loads(quorate("check", f"db.py:{name}", "--deadlock", "--format", "json").out)["trace"]
    locked = {text: number for number, step in enumerate(trace["steps"]) for text in step.get("milestones", ())}
    for waiter, row, holder in (("left", 2, "right"), ("right", 1, "left")):
        [reason] = [text for text in trace["reasons"] if text.startswith(f"{waiter} waits")]
        assert f"the lock on rows id={row}" in reason
        assert reason.endswith(f"held by {holder} since step {locked[f'{holder} locks rows id={row}']}.")
    assert sorted(trace["decided_by"]) == [["rows", "1"], ["rows", "2"]]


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
        ("check", "db.py:Counts", "--show-layout", "--coverage", "--report", "report.html"),
        ("check", "db.py:Violated", "--report", "report.html", "--format", "junit"),
        ("check", "db.py:Misspelled"),
        ("check", "db.py:Switch", "--along", "swatch"),
        ("simulate", "db.py:Violated", "--seed", "1", "-v"),
        ("show", "db.py:Switch", "--format", "svg"),
        ("show", "db.py:Switch", "--format", "dot"),
        ("diff", "db.py:Switch", "edited.py:Switch"),
        ("mutate", "db.py:Switch", "--at-most", "2", "--workers", "1"),
    ],
    ids=" ".join,
)
def test_reports_and_diagrams_have_no_generated_name(quorate, command):
    Path("edited.py").write_text(MODELS.replace("row.update(n=1)", "row.update(n=0)"))
    run = quorate(*command)
    assert run.code not in (Exit.USAGE, Exit.INTERNAL), run.err
    assert generated_names(run.out, run.err) == []


def generated_names(*outputs):
    """Return the generated names in some outputs, and in the diagrams and pages that have been saved."""
    assert any(outputs)
    files = [path.read_text() for suffix in ("svg", "dot", "html") for path in Path().rglob(f"*.{suffix}")]
    return [match[0] for text in (*outputs, *files) for match in GENERATED_NAME.finditer(EMBEDDED_TRACE.sub("", text))]


def test_views_of_a_trace_have_no_generated_name(quorate):
    quorate("check", "db.py:Violated")
    views = [("--full",), ("--as", "sequence"), ("--why", "switch", "--at", "1")]
    views += [("--format", name) for name in ("mermaid", "dot", "svg", "sql")]
    for options in views:
        run = quorate("show", "--model", "db.py:Violated", *options)
        assert run.code not in (Exit.USAGE, Exit.PARAMETER, Exit.INTERNAL), run.err
        assert generated_names(run.out, run.err) == []
    for options in [("--only", "unknown"), ("--eval", "m.unknown")]:
        assert generated_names(quorate("show", "--model", "db.py:Violated", *options).err) == []


def test_why_takes_the_name_of_a_transaction(quorate):
    quorate("check", "db.py:Opposite", "--deadlock")
    outputs = [quorate("show", "--model", "db.py:Opposite", "--why", "downwards", "--at", at).out for at in "03"]
    assert "line 17 in downwards(p=right)  is enabled" in outputs[0]
    assert "line 18 in downwards(p=right)  is not enabled" in outputs[1]
    assert "waits for a lock" in outputs[1]


def test_explorer_has_no_generated_name():
    explorer = ModelExplorer(find_model("db.py:Switch")())
    requests = [PageRequest(True, path, "", None) for path in ("0", "0.0", "0.0.0", "0.0.0.0")]
    assert generated_names(*(render_state_page(explorer, request) for request in requests)) == []


def test_baseline_differences_have_no_generated_name(quorate):
    Path("quorate.toml").write_text('[[check]]\nmodel = "db.py:Switch"\n')
    quorate("test", "--update")
    Path("db.py").write_text(MODELS.replace("row.update(n=1)", "self.rows.filter(n=0).delete()"))
    run = quorate("test")
    assert "UPDATE in switch was removed" in run.out
    assert generated_names(run.out, run.err) == []


@pytest.mark.slow_after_first
@pytest.mark.never_sampled
@pytest.mark.parametrize(
    "statement",
    ["row.delete()", "row.update(n=1)", "self.rows.update(n=row.n)", "self.rows.filter(n=row.n).delete()"],
)
def test_a_missing_row_fails_in_a_statement_on_an_empty_table(quorate, statement):
    """The kernel evaluated a statement's values only for each row that it visited."""
    Path("db.py").write_text(MODELS.replace("row.update(n=1)", f"{statement}; self.rows.all().delete()"))
    assert quorate("check", "db.py:Switch").code == Exit.MODEL_FAULT


def test_deadlock_of_a_model_without_properties_suggests_no_invariant(quorate):
    Path("bare.py").write_text(MODELS.replace("@invariant", ""))
    assert "Add an invariant" in quorate("check", "bare.py:Opposite").out
    run = quorate("check", "bare.py:Opposite", "--deadlock")
    assert run.code == Exit.DEADLOCK
    assert "Add an invariant" not in run.out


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
