"""Tests that common Django ORM idioms either work or produce a diagnostic with a source location and a hint."""

import pytest

from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

HEAD = """\
from enum import Enum
from quorate import *
from quorate import DoesNotExist, F, OperationalError, Postgres, autocommit, table, transaction


class Status(Enum):
    NEW = "new"
    TAKEN = "taken"


class Shop(Model):
    Worker = Node(2)
    Job = Record(status=Status, owner=Worker | None, tries=Int(0, 2))
    db = Postgres()
    jobs = table(Job, count=2)
    done = Int(0, 3, init=0)

    def helper(self, job):
        self.jobs.filter(id=job).update(status="taken")

    @autocommit(w=Worker, j=jobs)
    def work(self, w, j):
"""
REFUSED = {
    "jobs = self.jobs.filter(Q(owner=w))": ("Q704", "Q(owner=w)"),
    "job = self.jobs.get(1)": ("Q704", "1"),
    "job = self.jobs.last()": ("Q704", "self.jobs.last()"),
    "self.jobs[j].status = Status.TAKEN": ("Q704", "self.jobs[j]"),
    "self.jobs.filter(state=1).delete()": ("Q705", "self.jobs.filter(state=1)"),
    "self.jobs.filter(status='old').delete()": ("Q705", "'old'"),
    "self.helper(j, j)": ("Q706", "self.helper(j, j)"),
    "return self.jobs.first()": ("Q706", "return self.jobs.first()"),
    "with open('jobs'): self.jobs.delete()": ("Q706", "open('jobs')"),
    "x = self.done == 0 and self.jobs.exists()": ("Q707", "self.jobs.exists()"),
    "x = [self.jobs.get(id=i).tries for i in self.jobs_id]": ("Q707", "self.jobs.get(id=i)"),
}
MEANT = {
    "a query with a name": """
        new = self.jobs.filter(status="new").exclude(owner=w)
        if new.exists() and self.done == 0:
            new.first().update(status="taken")""",
    "each row": """
        for job in self.jobs.filter(owner__isnull=True).order_by("id"):
            job.update(owner=w, tries=F("tries"))""",
    "two at once": """
        a, b = self.jobs.first(), self.jobs.count()
        if a and b:
            a.update(status="taken")""",
    "until there is none": """
        while self.jobs.filter(status="new").exists():
            self.jobs.filter(status="new").delete()""",
    "a question in another one": """
        self.jobs.first().delete()
        self.jobs.create(owner=w, tries=self.jobs.filter(tries=self.jobs.count()).count(), status="new")""",
    "a look at all rows": """
        x = max(row.tries for row in self.jobs.all()) > 1""",
}


def load(tmp_path, line):
    path = tmp_path / "shop.py"
    path.write_text(f"{HEAD}        {line.strip()}\n")
    return find_model(str(path))


@pytest.mark.slow_after_first
@pytest.mark.parametrize("line", REFUSED)
def test_unsupported_idiom_is_reported_with_span_and_hint(tmp_path, line):
    with pytest.raises(LoadError) as refused:
        load(tmp_path, line)
    [diagnostic] = refused.value.diagnostics
    assert (diagnostic.code, diagnostic.span.text()) == REFUSED[line]
    assert diagnostic.hint


@pytest.mark.slow_after_first
@pytest.mark.parametrize("what", MEANT)
def test_supported_idiom_runs_to_completion(tmp_path, what):
    model = load(tmp_path, MEANT[what])()
    [state] = model.initial_states()
    # Regression test: methods got stuck on a nested statement, and on an argument that was dropped in a loop.
    for _ in range(30):
        worker_steps = [step for step in model.successors(state) if repr(step.arguments["w"]) == "w1"]
        state = worker_steps[0].state
        if all(program_point.name == "idle" for program_point in state["_doing"].values()):
            return
    pytest.fail("the method does not come to its end")


OUTSIDE = ["self.jobs.update(tries=0)", "self.jobs[j].tries = 0", "self.jobs[j] = None"]


@pytest.mark.parametrize("line", OUTSIDE)
def test_plain_action_may_read_tables_but_not_write_them(tmp_path, line):
    other = (
        "self.jobs.delete()\n\n    @action(j=jobs)\n    def other(self, j):\n        require(self.jobs[j].tries == 1)"
    )
    load(tmp_path, other)
    with pytest.raises(LoadError) as refused:
        load(tmp_path, f"{other}\n        {line}")
    assert [diagnostic.code for diagnostic in refused.value.diagnostics] == ["Q710"]
