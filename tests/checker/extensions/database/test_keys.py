"""Tests for unique constraints and foreign keys. The expected results are those of the real servers."""

import textwrap

import pytest
from compiled_steps import assume_compiled

from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

pytestmark = [pytest.mark.slow, pytest.mark.never_sampled]

MODEL = """\
from quorate import *
from quorate import IntegrityError, MySQL, OperationalError, Postgres, SQLite, autocommit, table


class Teams(Model):
    Client = Int(1, 2)
    db = {db}
    Team = Record(code=Int(1, 2) | None)
    teams = table(Team, id=Int(1, 2), rows={{1: Team(code=None), 2: None}}, unique=["code"])
    Member = Record(team=teams | None, n=Int(0, 2))
    members = table(Member, id=Int(1, 2), rows={{1: Member(team=1, n=0), 2: None}}, unique=[("n", "team")])
    ends = Map(Client, Int(0, 3), init=0)
"""
METHOD = """
@autocommit(c=Client)
def run{client}(self, c):
    require(c == {client} and self.ends[c] == 0)
    try:
{body}
        self.ends[c] = 1
    except IntegrityError:
        self.ends[c] = 2
    except OperationalError:
        self.ends[c] = 3
"""
OK, VIOLATION, DEADLOCK = 1, 2, 3
DATABASES = ["Postgres()", "Postgres(deferred=True)", "MySQL()", "SQLite()", "SQLite(deferred=True)"]


def atomic(*statements):
    return "with self.db.atomic():\n" + textwrap.indent("\n".join(statements), "    ")


def outcomes(tmp_path, db, *bodies):
    """Return the ways in which the clients can end, if each runs its body once."""
    methods = (METHOD.format(client=n, body=textwrap.indent(body, " " * 8)) for n, body in enumerate(bodies, 1))
    path = tmp_path / "teams.py"
    path.write_text(MODEL.format(db=db) + textwrap.indent("".join(methods), "    "))
    model = assume_compiled(find_model(f"{path}:Teams")())
    stack = list(model.initial_states())
    visited = set(stack)
    while stack:
        steps = list(model.successors(stack.pop()))
        assert all(step.fault is None for step in steps)
        fresh = {step.state for step in steps} - visited
        visited |= fresh
        stack += fresh
    ends = {tuple(state["ends"].values())[: len(bodies)] for state in visited}
    return {end for end in ends if all(end)}


@pytest.mark.parametrize("db", DATABASES)
def test_null_is_neither_a_duplicate_nor_a_reference(tmp_path, db):
    body = "self.teams.create(id=2, code=None)\nself.members.create(id=2, team=None, n=0)"
    assert outcomes(tmp_path, db, body) == {(OK,)}


@pytest.mark.parametrize("db", DATABASES)
def test_upsert_checks_foreign_key(tmp_path, db):
    assert outcomes(tmp_path, db, 'self.members.create(id=1, team=2, n=0, on_conflict="update")') == {(VIOLATION,)}


@pytest.mark.parametrize(("db", "end"), [("Postgres()", VIOLATION), ("SQLite()", VIOLATION), ("MySQL()", OK)])
def test_only_insert_ignore_skips_a_row_without_parent(tmp_path, db, end):
    assert outcomes(tmp_path, db, 'self.members.create(id=2, team=2, n=0, on_conflict="nothing")') == {(end,)}


@pytest.mark.parametrize("db", DATABASES)
def test_child_precedes_parent_only_if_deferred(tmp_path, db):
    body = atomic("self.members.create(id=2, team=2, n=0)", "self.teams.create(id=2, code=1)")
    assert outcomes(tmp_path, db, body) == {(OK if "deferred" in db else VIOLATION,)}


@pytest.mark.parametrize("db", [*DATABASES, "SQLite(foreign_keys=False)"])
def test_deleting_a_parent(tmp_path, db):
    end = OK if "foreign_keys" in db else VIOLATION
    assert outcomes(tmp_path, db, atomic("self.teams.filter(id=1).delete()")) == {(end,)}


@pytest.mark.parametrize("db", ["Postgres()", "Postgres(deferred=True)"])
@pytest.mark.parametrize("updates", [1, 2])
def test_second_update_locks_the_parent(tmp_path, db, updates):
    locks = atomic("self.teams.select_for_update().first()", "self.members.select_for_update().first()")
    ends = outcomes(tmp_path, db, locks, atomic(*["self.members.filter(id=1).update(n=1)"] * updates))
    assert ends == ({(OK, OK), (OK, DEADLOCK), (DEADLOCK, OK)} if updates == 2 else {(OK, OK)})


def test_lost_commit_cannot_bypass_deferred_check(tmp_path):
    body = atomic("self.members.create(id=2, team=2, n=0)")
    observer = "count = self.members.count()\nif count == 2:\n    raise IntegrityError"
    ends = outcomes(tmp_path, "Postgres(deferred=True, lost_commits=1)", body, observer)
    assert {end for _, end in ends} == {OK}


def test_innodb_refuses_gap_locks_in_a_multi_column_index(tmp_path):
    body = "self.members.filter(n=0, team=1).delete()"
    with pytest.raises(LoadError, match="multi-column"):
        outcomes(tmp_path, "MySQL()", body)
    assert outcomes(tmp_path, 'MySQL("read committed")', body) == {(OK,)}
