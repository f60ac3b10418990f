"""The source line of each action in a saved trace."""

import json
from pathlib import Path

import pytest

from quorate.execution.trace_files.trace_file import trace_from_data

MODELS = """\
from quorate import Int, Map, Model, Node, Record, action, invariant, process, table, transaction


class Plain(Model):
    Server = Node(2)
    x = Map(Server, Int(0, 2), init=0)

    @action(
        s=Server,
    )
    def add(self, s):
        self.x[s] += 1

    @invariant
    def small(self):
        return all(self.x[s] < 2 for s in self.Server)


class Overriding(Plain):
    def add(self, s):  # at once
        self.x[s] = 2


class Worker(Model):
    x = Int(0, 1, init=0)

    @process()
    def work(self):
        yield "write"
        self.x = 1

    @invariant
    def small(self):
        return self.x == 0


class Shop(Model):
    Customer = Node(1)
    orders = table(Record(customer=Customer), count=1, rows=None)

    @transaction(c=Customer)
    def buy(self, c):
        self.orders.create(customer=c)

    @invariant
    def small(self):
        return self.orders.count() == 0
"""


def saved_trace(quorate, name, *options):
    path = Path("mine.py").resolve()
    path.write_text(MODELS)
    outcome = quorate("check", f"{path}:{name}", "--format", "json", *options)
    return json.loads(outcome.out)["trace"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "lines"),
    [
        (["Plain"], ["def add(self, s):  (mine.py:11)"]),
        (["Plain", "--faults", "crash=1"], ["def add(self, s):  (mine.py:11)"]),
        (["Overriding"], ["def add(self, s):  # at once  (mine.py:20)"]),
        (["Worker"], ['yield "write"  (mine.py:29)']),
        (["Shop"], ["self.orders.create(customer=c)  (mine.py:43)", "def buy(self, c):  (mine.py:42)"]),
    ],
)
def test_trace_has_the_line_of_each_action_without_its_folder(quorate, arguments, lines):
    assert list(trace_from_data(saved_trace(quorate, *arguments)).source_lines.values()) == lines


@pytest.mark.slow
@pytest.mark.parametrize("malformed", [["add"], {"add": 11}])
def test_malformed_source_lines_are_refused(quorate, malformed):
    with pytest.raises(ValueError, match="source_lines"):
        trace_from_data(saved_trace(quorate, "Plain") | {"source_lines": malformed})
