"""What Django does on the client, around a statement. Django's manual gives the expected results."""

import textwrap

import pytest

from quorate import check
from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

HEAD = """\
from enum import Enum
from quorate import *
from quorate import DatabaseError, F, MySQL, Postgres, SQLite, autocommit, table, transaction


class Color(Enum):
    RED = 1


def limit_of(model):
    return model.limit


class Shop(Model):
    Worker = Node(1)
    db = {database}()
    Job = Record(n=Int(0, 3), m=Option(Int(0, 3)))
    jobs = table(Job, id=Int(1, 2), rows={{1: Job(n=1, m=None), 2: None}})
    nothing = Option(Int(0, 3), init=None)
    limit = Int(0, 3, init=2)
    failed = Bool(init=False)

    def current(self):
        return self.limit

    def indirect(self):
        return self.current() + limit_of(self) - 2

    def double(self, n):
        return 2 * n
"""


def load(tmp_path, body, members="", database="Postgres"):
    """Load a model whose `work` method runs `body`."""
    method = "@autocommit(w=Worker)\ndef work(self, w):\n" + textwrap.indent(textwrap.dedent(body), "    ")
    path = tmp_path / "shop.py"
    path.write_text(HEAD.format(database=database) + textwrap.indent(f"{members}\n{method}\n", "    "))
    return find_model(str(path))()


def last_step(model):
    """Return the step that ends the first run of the method, or that fails."""
    [state] = model.initial_states()
    for _ in range(20):
        step, *_ = model._interpreter.transitions(state)
        state = step.state
        if state is None or all(point.name == "idle" for point in state["_doing"].values()):
            return step
    pytest.fail("the method does not end")


FETCH_AND_DELETE = "job = self.jobs.first()\nself.jobs.all().delete()\njob.n = 3\n"


@pytest.mark.parametrize("database", ["Postgres", "MySQL", "SQLite"])
def test_save_reinserts_a_deleted_row(tmp_path, database):
    jobs = last_step(load(tmp_path, FETCH_AND_DELETE + "job.save()", database=database)).state.jobs
    assert (jobs[1].n, jobs[2]) == (3, None)


@pytest.mark.slow
def test_save_resurrects_a_row_that_another_client_deleted(tmp_path):
    members = textwrap.dedent("""
        Admin = Node(1)

        @autocommit(a=Admin)
        def purge(self, a):
            self.jobs.all().delete()
            self.failed = True

        @invariant
        def stays_deleted(self):
            return not (self.failed and self.jobs.exists())
    """)
    result = check(load(tmp_path, "job = self.jobs.first()\nif job:\n    job.save()", members))
    assert any(step.title.startswith("INSERT jobs id=1") for step in result.trace.steps)


def test_save_of_some_fields_raises_if_the_row_is_deleted(tmp_path):
    body = FETCH_AND_DELETE + "try:\n    job.save(update_fields=['n'])\nexcept DatabaseError:\n    self.failed = True"
    state = last_step(load(tmp_path, body)).state
    assert (state.failed, state.jobs[1]) == (True, None)


def test_save_after_the_rows_own_delete_fails(tmp_path):
    step = last_step(load(tmp_path, "job = self.jobs.first()\njob.delete()\njob.save()"))
    assert "save() after the row's own delete()" in str(step.fault)


def test_a_local_can_be_saved_after_it_receives_another_row(tmp_path):
    body = "job = self.jobs.first()\njob.delete()\njob = self.jobs.create(n=2)\njob.n = 3\njob.save()"
    assert last_step(load(tmp_path, body)).state.jobs[1].n == 3


def test_ordering_lookup_refuses_none(tmp_path):
    with pytest.raises(LoadError) as error:
        load(tmp_path, "self.jobs.filter(n__lt=None).count()")
    assert "n__lt= cannot be None" in error.value.diagnostics[0].message


@pytest.mark.parametrize("query", ["filter(n__lt=self.nothing).count()", "exclude(n__lt=self.nothing).delete()"])
def test_ordering_lookup_fails_on_a_value_that_is_none(tmp_path, query):
    assert "n__lt= is None" in str(last_step(load(tmp_path, f"self.jobs.{query}")).fault)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "value"), [("Int(0, 1)", 0), ("Bool()", False), ("Color", "Color.RED"), ("jobs", 1)], ids=str
)
def test_null_in_a_column_that_is_not_nullable_fails_the_step(tmp_path, kind, value):
    members = f"Row = Record(a={kind}, b=Option({kind}))\nrows = table(Row, id=Int(1, 1), rows=Row(a={value}, b=None))"
    result = check(load(tmp_path, "self.rows.update(a=F('b'))", members))
    assert result.exit_code != 0
    assert "None" in result.trace.fault.message


@pytest.mark.parametrize("argument", ["self.current()", "self.indirect()", "limit_of(self)"])
def test_a_statement_that_can_wait_refuses_a_helper_that_reads_the_state(tmp_path, argument):
    with pytest.raises(LoadError) as error:
        load(tmp_path, f"self.jobs.update(n={argument})")
    assert "may change while this statement waits" in error.value.diagnostics[0].message


@pytest.mark.parametrize(
    "body",
    [
        "value: Int(0, 9) = self.current()\nself.jobs.update(n=value)",
        "self.jobs.update(n=self.double(1))",
        "if self.jobs.filter(n__lt=self.current()).exists():\n    self.jobs.update(n=2)",
    ],
)
def test_other_uses_of_a_helper_are_accepted(tmp_path, body):
    assert last_step(load(tmp_path, body)).state.jobs[1].n == 2
