"""Tests for NULL, query arguments, helper methods and row ids. SQLite and Django's manual give the results."""

import itertools
import sqlite3
import textwrap

import pytest

from quorate import check
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

HEAD = """\
from enum import Enum
from quorate import *
from quorate import DoesNotExist, F, MultipleObjectsReturned, MySQL, OperationalError, Postgres
from quorate import autocommit, table, transaction


class Status(Enum):
    NEW, TAKEN, DONE = "new", "taken", "done"


YES = True
OPEN = ("new", "taken")


class Shop(Model):
    Worker = Node(1)
    flag = Param(True)
    db = Postgres(advisory=Int(1, 1))
    Job = Record(status=Status, n=Int(0, 3))
    jobs = table(Job, count=2, rows={1: Job(status=Status.NEW, n=0), 2: Job(status=Status.TAKEN, n=0)})
    nothing = Option(Int(0, 3), init=None)
    out = Int(0, 9, init=9)
"""


def load(tmp_path, body, members="", *, subclass=""):
    """Load a model whose `work` method runs `body`."""
    method = "@autocommit(w=Worker)\ndef work(self, w):\n" + textwrap.indent(textwrap.dedent(body), "    ")
    source = HEAD + textwrap.indent(f"{textwrap.dedent(members)}\n{method}\n", "    ")
    if subclass:
        source += "class Variant(Shop):\n" + textwrap.indent(textwrap.dedent(subclass), "    ") + "\n"
    path = tmp_path / "shop.py"
    path.write_text(source)
    return find_model(f"{path}:{'Variant' if subclass else 'Shop'}")


def run(model):
    """Return the state after the only client has run its method once."""
    [state] = model.initial_states()
    for _ in range(50):
        [step] = model.successors(state)
        state = step.state
        if all(point.name == "idle" for point in state["_doing"].values()):
            return state
    pytest.fail("the method does not end")


PAIRS = dict(enumerate(itertools.product((None, 1, 2), repeat=2), start=1))
PAIR_TABLE = f"""
Pair = Record(a=Int(0, 3) | None, b=Int(0, 3) | None)
pairs = table(Pair, id=Int(1, 9), rows={{{", ".join(f"{i}: Pair(a={a}, b={b})" for i, (a, b) in PAIRS.items())}}})
"""
CONDITIONS = {
    "filter(a=None)": "a IS NULL",
    "filter(a=self.nothing)": "a IS NULL",
    "filter(a__ne=None)": "a IS NOT NULL",
    "filter(a__ne=1)": "a <> 1",
    "filter(a__lt=2)": "a < 2",
    "filter(a__gte=F('b') + self.nothing)": "a >= b + NULL",
    "filter(a__in=[1, None, self.nothing])": "a IN (1, NULL)",
    "filter(a__in=[])": "0",
    "filter(a__isnull=self.flag)": "a IS NULL",
    "filter(a__isnull=not YES)": "a IS NOT NULL",
    "filter(a=F('b'))": "a = b",
    "filter(a__ne=F('b'))": "a <> b",
    "filter(a__lte=F('b') - 1)": "a <= b - 1",
    "filter(a=(F('b') - 2) % 2)": "a = (b - 2) % 2",
    "filter(a=(F('b') - 2) // 2 + 1)": "a = (b - 2) / 2 + 1",
    "exclude(a=1)": "NOT (a = 1 AND a IS NOT NULL)",
    "exclude(a=None)": "NOT (a IS NULL)",
    "exclude(a__lt=2, b=1)": "NOT (a < 2 AND a IS NOT NULL AND b = 1 AND b IS NOT NULL)",
    "exclude(a__in=[1, None])": "NOT (a IN (1) AND a IS NOT NULL)",
    "exclude(a=F('b'))": "NOT (a = b AND a IS NOT NULL AND b IS NOT NULL)",
    "exclude(a=F('b') + 1)": "NOT (a = b + 1 AND a IS NOT NULL)",
}
"""Query sets, and the conditions that Django generates for them."""


def on_sqlite(statement):
    connection = sqlite3.connect(":memory:")
    connection.execute("CREATE TABLE pairs (id, a, b)")
    connection.executemany("INSERT INTO pairs VALUES (?, ?, ?)", [(i, *pair) for i, pair in PAIRS.items()])
    connection.execute(statement)
    rows = {i: (a, b) for i, a, b in connection.execute("SELECT * FROM pairs")}
    connection.close()
    return rows


def pairs_of(state):
    return {i: (row.a, row.b) for i, row in state.pairs.items() if row is not None}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("query", CONDITIONS)
def test_condition_matches_the_rows_that_sql_matches(tmp_path, query):
    model = load(tmp_path, f"self.pairs.{query}.delete()", PAIR_TABLE)()
    assert pairs_of(run(model)) == on_sqlite(f"DELETE FROM pairs WHERE {CONDITIONS[query]}")


@pytest.mark.slow
def test_compiled_properties_follow_sql(tmp_path):
    properties = "".join(
        f"@invariant\ndef p{i}(self):\n    return self.pairs.{query}.count() == "
        f"{len(PAIRS) - len(on_sqlite(f'DELETE FROM pairs WHERE {sql}'))}\n"
        for i, (query, sql) in enumerate(CONDITIONS.items())
    )
    assert check(load(tmp_path, "self.out = 0", PAIR_TABLE + properties)()).exit_code == 0


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("value", "sql"), [("F('b') + 1", "b + 1"), ("F('a') * self.nothing", "a * NULL")])
def test_arithmetic_on_null_is_null(tmp_path, value, sql):
    model = load(tmp_path, f"self.pairs.update(a={value})", PAIR_TABLE)()
    assert pairs_of(run(model)) == on_sqlite(f"UPDATE pairs SET a = {sql}")


HELPERS = """
WANTED = "new"

def pending(self, status="new"):
    return self.jobs.filter(status=status)

def bump(self, job, by=1):
    job.n = job.n + by
    job.save(update_fields=["n"])

def find(self, n):
    for job in self.jobs.order_by("id"):
        with self.db.atomic():
            if job.n == n:
                return True
    return False

def take(self):
    job = self.pending().first()
    if job is None:
        return None
    job.update(status="taken")
    return job

def size(self):
    total = self.jobs.count()
    return total

def touch(self, n):
    changed = self.jobs.filter(n=n).update(n=1)
    return changed

def forever(self):
    self.jobs.delete()
    self.forever()
"""
GET = """
try:
    self.out = self.jobs.get({}).n
except DoesNotExist:
    self.out = 4
except MultipleObjectsReturned:
    self.out = 5
"""
RESULTS = {
    "self.out = self.jobs.filter(status__in=['new', 'done']).count()": 1,
    "self.out = self.jobs.filter(status__in=OPEN).count()": 2,
    "self.out = self.jobs.filter(status=self.WANTED).count()": 1,
    "self.out = self.jobs.filter(id__gt=1).count()": 1,
    "self.out = len(self.jobs.filter(n__lt=self.jobs.count()))": 2,
    "a = self.jobs.get(id=1)\nb = self.jobs.get(id=2)\nself.out = 1 if a.id < b.id else 0": 1,
    "rows = self.jobs.all()\nrows = rows.filter(status='new')\nself.out = rows.count()": 1,
    "n = 1\nrows = self.jobs.filter(n__lt=n)\nself.jobs.exists()\nself.out = rows.count()": 2,
    GET.format("status='new'"): 0,
    GET.format("status='done'"): 4,
    GET.format("n=0"): 5,
    "self.out = self.pending('taken').count()": 1,
    "job = self.jobs.first()\nself.bump(job)\nself.bump(job, by=2)\nself.out = self.jobs.first().n": 3,
    "self.out = 0\nif self.find(0):\n    self.out += 1\nif not self.find(1):\n    self.out += 2": 3,
    "job = self.take()\nother = self.take()\nself.out = 1 if job is not None and other is None else 0": 1,
    "self.out = 0\nif self.touch(self.out):\n    self.out = 1\nif self.touch(3):\n    self.out = 2": 1,
    "self.take().update(n=2)\nself.out = self.jobs.filter(n=2).count()": 1,
    "total = self.pending().count()\nboth = self.size()\nself.out = total + both + self.size()": 5,
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("body", RESULTS)
def test_result_is_that_of_django(tmp_path, body):
    assert run(load(tmp_path, body, HELPERS)()).out == RESULTS[body]


@pytest.mark.slow
@pytest.mark.parametrize("body", RESULTS)
def test_compiled_result_is_that_of_django(tmp_path, body):
    claim = f"@reachable\ndef result(self):\n    return self.out == {RESULTS[body]}\n"
    once = f"if self.out != 9:\n    return\n{body}"
    assert check(load(tmp_path, once, HELPERS + claim)()).exit_code == 0


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("subclass", "expected"),
    [
        ("WANTED = 'done'", 0),
        ("def pending(self, status):\n    return self.jobs.all()", 2),
        ("def size(self):\n    self.jobs.filter(id=2).delete()\n    return super().size()", 0),
    ],
)
def test_subclass_overrides_helper_or_constant(tmp_path, subclass, expected):
    body = "if self.size() == 2:\n    self.out = self.pending(self.WANTED).count()\nelse:\n    self.out = 0"
    assert run(load(tmp_path, body, HELPERS, subclass=subclass)()).out == expected


@pytest.mark.slow_after_first
@pytest.mark.parametrize(
    ("value", "flag", "skips"),
    [("YES", False, True), ("not YES", True, False), ("self.flag", True, True), ("self.flag", False, False)],
)
def test_lock_option_is_evaluated(tmp_path, value, flag, skips):
    body = f"with self.db.atomic():\n    self.jobs.select_for_update(skip_locked={value}).first()"
    model = load(tmp_path, body, "Worker = Node(2)")(flag=flag)
    seen = {*model.initial_states()}
    for _ in range(4):
        seen |= {step.state for state in seen for step in model.successors(state)}
    assert any(point.name.endswith("_waits") for state in seen for point in state["_doing"].values()) != skips


REFUSED = {
    "self.jobs.select_for_update(skiplocked=True).first()": "Q704",
    "self.jobs.select_for_update(True).first()": "Q704",
    "self.jobs.select_for_update(nowait=True, skip_locked=self.flag).first()": "Q704",
    "self.jobs.select_for_update(of=('owner',)).first()": "Q704",
    "self.jobs.select_for_update(skip_locked=True).update(n=1)": "Q704",
    "self.jobs.select_for_share(no_key=True).first()": "Q704",
    "self.jobs.filter(**{'n': 1}).delete()": "Q704",
    "self.jobs.all(1).delete()": "Q704",
    "self.jobs.first(n=1)": "Q704",
    "self.jobs.delete(n=1)": "Q704",
    "self.jobs.update()": "Q704",
    "self.jobs.update(id=1)": "Q705",
    "self.jobs.update(n=F('m'))": "Q705",
    "self.jobs.filter(id=3).delete()": "Q705",
    "self.jobs.filter(n__isnull='no').delete()": "Q705",
    "self.jobs.filter(status__in=['old']).delete()": "Q705",
    "self.jobs.filter(n=1).create(n=1, status='new')": "Q704",
    "self.jobs.create(n=F('n'), status='new')": "Q705",
    "self.jobs.first().save(update_fields=['m'])": "Q705",
    "self.jobs.first().save(update_fields=[])": "Q704",
    "self.jobs.first().save(force_insert=True)": "Q704",
    "job = self.jobs.first()\njob.refresh_from_db(fields=['n'])": "Q704",
    "job = self.jobs.first()\njob.save().delete()": "Q704",
    "self.db.advisory_lock(1, shared=True)": "Q704",
    "self.db.advisory_unlock(1)": "Q704",
    "with self.db.atomic(savepoint=False):\n    self.jobs.delete()": "Q704",
    "n = 0\nrows = self.jobs.filter(n=n)\nn = 1\nrows.delete()": "Q706",
    "rows = self.jobs.all()\nif self.flag:\n    rows = rows.filter(n=1)\nrows.delete()": "Q706",
    "self.forever()": "Q706",
    "x = self.flag and self.find(0)": "Q707",
}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("body", REFUSED)
def test_unsupported_argument_is_refused(tmp_path, body):
    with pytest.raises(LoadError) as refused:
        load(tmp_path, body, HELPERS)
    [diagnostic] = refused.value.diagnostics
    assert diagnostic.code == REFUSED[body]
    assert diagnostic.hint


def test_mysql_has_no_no_key_lock(tmp_path):
    with pytest.raises(LoadError) as refused:
        load(tmp_path, "self.jobs.select_for_update(no_key=True).first()", "db = MySQL()")
    assert [diagnostic.code for diagnostic in refused.value.diagnostics] == ["Q704"]


def test_caught_error_rolls_back_a_transaction_without_further_statements(tmp_path):
    body = """
        with self.db.atomic():
            try:
                self.jobs.update(n=1)
                self.jobs.create(id=1, status="new", n=0)
            except Exception:
                self.out = 1"""
    state = run(load(tmp_path, body)())
    assert (state.out, [row.n for row in state.jobs.values()]) == (1, [0, 0])


def test_first_parameter_may_have_any_name(tmp_path):
    other = """
        @autocommit(w=Worker)
        def other(this, w):
            before = this.out
            for job in this.jobs.order_by("id"):
                job.update(n=1)
            this.out = before"""
    model = load(tmp_path, "require(False)", other)
    assert [row.n for row in run(model()).jobs.values()] == [1, 1]


@pytest.mark.slow
@pytest.mark.parametrize(
    "statement",
    [
        "self.jobs.filter(id=1).update(n=self.clock)",
        "now = self.clock\nself.jobs.filter(id=1).update(n=now)",
        "self.jobs.filter(id=1, n__in=self.allowed).update(n=1)",
    ],
)
def test_waiting_statement_keeps_its_arguments(tmp_path, statement):
    members = """
        Worker = Node(2, symmetric=False)
        clock = Int(0, 1, init=0)
        allowed = Set(Int(0, 3), init={0})

        @autocommit(w=Worker)
        def hold(self, w):
            with self.db.atomic():
                self.jobs.filter(id=1).update(status="done")

        @action
        def tick(self):
            self.clock = 1
            self.allowed.discard(0)

        @invariant
        def bounded(self):
            return self.clock <= 1"""
    model = load(tmp_path, statement, members)()
    assert check(model).exit_code == 0
    [state] = model.initial_states()
    schedule = [("hold", "w1"), ("work", "w2"), ("tick", "None"), ("hold", "w1"), ("work", "w2")]
    for method, client in schedule:
        steps = (step for step in model.successors(state) if repr(step.arguments.get("w")) == client)
        [state] = (step.state for step in steps if step.action.startswith(method))
    assert next(iter(state.jobs.values())).n == (1 if "allowed" in statement else 0)


@pytest.mark.slow
def test_subclass_may_add_only_a_property_with_a_query(tmp_path):
    added = "@invariant\ndef untouched(self):\n    return not self.jobs.filter(n=1).exists()"
    assert check(load(tmp_path, "self.jobs.update(n=1)", subclass=added)()).exit_code == 12


@pytest.mark.parametrize("decorator", ["invariant", "action"])
def test_helper_with_a_query_is_refused_outside_a_transaction(tmp_path, decorator):
    added = f"@{decorator}\ndef other(self):\n    return self.size() == 2"
    with pytest.raises(LoadError) as refused:
        load(tmp_path, "self.size()", HELPERS, subclass=added)
    assert [diagnostic.code for diagnostic in refused.value.diagnostics] == ["Q710"]
