"""Tests that loops with `else`, tuple assignments and `raise` in a transaction behave as in Python, or are rejected."""

import textwrap

import pytest

from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

HEAD = """\
from collections import Counter

from quorate import Bool, DatabaseError, DoesNotExist, Int, IntegrityError, Model, Node, Postgres, Record
from quorate import Set, autocommit, table


class Shop(Model):
    Worker = Node(1)
    db = Postgres()
    jobs = table(Record(taken=Bool()), count=2)
    done = Int(0, 2, init=0)

    @autocommit(w=Worker)
    def work(self, w):
"""
LOOPS = ['for job in self.jobs.order_by("id"):', "for i in range(2):", "while self.done == 0:"]


def load(tmp_path, body):
    path = tmp_path / "shop.py"
    path.write_text(HEAD + textwrap.indent(body, " " * 8))
    return find_model(str(path))


def final_state(tmp_path, body):
    """Run the method once, and return the state in which it ends."""
    model = load(tmp_path, body)()
    [state] = model.initial_states()
    for _ in range(20):
        [step] = model.successors(state)
        state = step.state
        if all(point.name == "idle" for point in state["_doing"].values()):
            break
    return state


@pytest.mark.parametrize("loop", LOOPS)
@pytest.mark.parametrize(("last", "expected"), [("pass", 2), ("break", 1)])
def test_else_runs_unless_the_loop_breaks(tmp_path, loop, last, expected):
    body = f"{loop}\n    self.jobs.count()\n    self.done = 1\n    {last}\nelse:\n    self.done = self.jobs.count()"
    assert final_state(tmp_path, body).done == expected


@pytest.mark.parametrize(
    ("inner", "outer"),
    [
        ("raise", "DoesNotExist"),
        ("raise IntegrityError", "DatabaseError"),
        ("raise IntegrityError()", "IntegrityError"),
    ],
)
def test_outer_handler_catches_an_error_raised_in_a_handler(tmp_path, inner, outer):
    body = f"try:\n    try:\n        self.jobs.get(taken=True)\n    except DoesNotExist:\n        {inner}\n"
    assert final_state(tmp_path, f"{body}except {outer}:\n    self.done = 2").done == 2


@pytest.mark.parametrize(
    "body",
    [
        "while self.jobs.exists():\n    self.jobs.delete()\nelse:\n    self.done = 1",
        "a = self.jobs.count()\nself.jobs.delete()\na, self.done = self.jobs.count(), a",
        "try:\n    try:\n        self.jobs.get()\n    except Exception:\n        raise\nexcept DoesNotExist:\n    pass",
        "self.done, n = 1, self.jobs.count()",
        "a = set()\nb: Set(Worker) = a\na |= {w}\nself.jobs.delete()\nself.done = len(b)",
        "a: Set(Worker) = set()\nb: Set(Worker) = a\nself.jobs.delete()\na.add(w)\nself.done = len(b)",
        "a = self.jobs.count()\nself.jobs.delete()\nself.done = a\nif a := 1:\n    self.done = a",
        "a = self.jobs.count()\nself.jobs.delete()\nself.done = a + sum(a for i in range(2) if (a := i))",
        "a = 0\ntry:\n    a, job = 1, self.jobs.get(taken=True)\nexcept DoesNotExist:\n    self.done = a",
    ],
)
def test_construct_that_would_change_meaning_is_rejected(tmp_path, body):
    with pytest.raises(LoadError) as refused:
        load(tmp_path, body)
    assert [diagnostic.code for diagnostic in refused.value.diagnostics] == ["Q706"]


@pytest.mark.parametrize(
    ("steps", "expected"), [("b: Set(Worker) = set(a)\na.add(w)", 0), ("a.add(w)\nb: Set(Worker) = a", 1)]
)
def test_a_copy_and_an_alias_that_no_longer_changes_are_accepted(tmp_path, steps, expected):
    body = f"a: Set(Worker) = set()\n{steps}\nself.jobs.delete()\nself.done = len(b)"
    assert final_state(tmp_path, body).done == expected


def test_hint_for_a_counter_that_a_later_step_uses_works(tmp_path):
    with pytest.raises(LoadError) as refused:
        load(tmp_path, "c = Counter([1, 1])\nself.jobs.delete()\nself.done = c[1]")
    keep_count = "count: Int(0, 9) = c[key]"
    assert keep_count in refused.value.diagnostics[0].hint
    body = f"c = Counter([1, 1])\nkey = 1\n{keep_count}\nself.jobs.delete()\nself.done = count"
    assert final_state(tmp_path, body).done == 2
