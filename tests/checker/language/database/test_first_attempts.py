"""What people who know Django write first: it means what it says, or is refused at its place, with a cure."""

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
    "self.helper(j)": ("Q706", "self.helper(j)"),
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
        for job in self.jobs.filter(owner__isnull=True):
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
def test_refused_at_its_place(tmp_path, line):
    with pytest.raises(LoadError) as refused:
        load(tmp_path, line)
    [mistake] = refused.value.diagnostics
    assert (mistake.code, mistake.span.text()) == REFUSED[line]
    assert mistake.hint


@pytest.mark.slow_after_first
@pytest.mark.parametrize("what", MEANT)
def test_understood(tmp_path, what):
    model = load(tmp_path, MEANT[what])()
    [state] = model.initial_states()
    # a statement inside of another one, and an argument that a loop had forgotten, once left a method where it stood
    for _ in range(30):
        mine = [step for step in model.successors(state) if repr(step.arguments["w"]) == "w1"]
        state = mine[0].state
        if all(place.name == "idle" for place in state["_doing"].values()):
            return
    pytest.fail("the method does not come to its end")


OUTSIDE = ["self.jobs.update(tries=0)", "self.jobs[j].tries = 0", "self.jobs[j] = None"]


@pytest.mark.parametrize("line", OUTSIDE)
def test_a_plain_action_only_reads(tmp_path, line):
    other = (
        "self.jobs.delete()\n\n    @action(j=jobs)\n    def other(self, j):\n        require(self.jobs[j].tries == 1)"
    )
    load(tmp_path, other)
    with pytest.raises(LoadError) as refused:
        load(tmp_path, f"{other}\n        {line}")
    assert [mistake.code for mistake in refused.value.diagnostics] == ["Q710"]
