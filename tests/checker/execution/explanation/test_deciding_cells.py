"""Equivalent properties have the same deciding cells. The expected cells follow from reading each property."""

import itertools
import textwrap

import pytest

from quorate import explain_property
from quorate.execution.explanation.causes import deciding_cells
from quorate.execution.native_run import Execution
from quorate.execution.trace_building.participants import Participants
from quorate.language.loading.finder import find_model

MODEL = """
from quorate import *

class Cluster(Model):
    N = Node(3)
    Peer = Record(leads=Bool(), term=Int(0, 3), spare=Int(0, 3))
    Dot = Record(node=N, count=Int(0, 99))
    peer = Map(N, Peer, init=Peer(leads=False, term=0, spare=0))
    acks = Map(Int(0, 7), Int(0, 2), init=0)
    synced = Map(N, Bool(), init=False)
    log = Seq(Int(0, 3), 4, init=())
    acked = Set(Int(0, 3), init=set())
    dots = Set(Dot, init=set())
    a = Int(0, 40, init=5)
    b = Int(0, 9, init=5)
    done = Bool(init=False)

    @action()
    def step(self):
        first, _, third = self.N
        self.peer[first] = self.Peer(leads=True, term=1, spare=2)
        self.peer[third] = self.Peer(leads=True, term=1, spare=3)
        self.acks[1] = 2
        self.log = [0, 3, 1]
        self.acked = {0, 2}
        self.dots.add(self.Dot(node=first, count=57))
        self.done = True

    def leaders(self):
        return [n for n in self.N if self.peer[n].leads]

    def has_twin(self, node):
        return any(n != node and self.peer[n] == self.peer[node] for n in self.N)

    @invariant
    def holds(self):
"""


@pytest.fixture
def explained(tmp_path):
    numbers = itertools.count()

    def explain(body):
        path = tmp_path / f"cluster{next(numbers)}.py"
        path.write_text(MODEL + textwrap.indent(body, " " * 8) + "\n")
        model = find_model(str(path))()
        [start] = model.initial_states()
        run = Execution(start).extended(*model.successors(start))
        [prop] = model._meta.model_properties()
        assert not prop(model.at(run.last_state))
        reason = explain_property(prop, model.at(run.last_state))
        return Participants(model).trace("invariant", "holds", run, reason=reason)

    return explain


SPELLINGS = {
    "peer.n1.leads peer.n3.leads": [
        "return len(self.leaders()) <= 1",
        "return sum(p.leads for p in self.peer.values()) < 2",
        "found = []\nfor n, p in self.peer.items():\n  if p.leads:\n    found.append(n)\nreturn not found[1:]",
        "return all(i == j or not (self.peer[i].leads and self.peer[j].leads) for i in self.N for j in self.N)",
    ],
    "peer.n1.leads peer.n1.term peer.n3.leads peer.n3.term": [
        "terms = [self.peer[n].term for n in self.leaders()]\nreturn len(terms) == len(set(terms))",
        "by = {}\nfor n in self.leaders():\n  if by.setdefault(self.peer[n].term, n) != n:\n    return False\nreturn 1",
    ],
    "acks.1": [
        "return max(self.acks.values()) <= 1",
        "return 2 not in list(self.acks.values())",
        "ok = True\nfor k in self.acks:\n  if self.acks[k] > 1:\n    ok = False\nreturn ok",
        "k = 0\nwhile k < 8 and self.acks[k] < 2:\n  k += 1\nreturn k == 8",
    ],
    "log.1": [
        "return all(self.log[k] <= k + 1 for k in range(len(self.log)))",
        "for k, entry in enumerate(self.log):\n  if entry > k + 1:\n    return False\nreturn True",
    ],
    # Independent causes, none of which ever changed.
    "synced.n1 synced.n2 synced.n3 done": [
        "return not self.done or all(self.synced.values())",
        "if self.done:\n  for n in self.N:\n    if not self.synced[n]:\n      return False\nreturn True",
    ],
    "a b": ["return self.a < 3 and self.b < 3", "return self.b < 3 and self.a < 3", "return max(self.a, self.b) < 3"],
    "done": [
        "return not self.done or self.b > 9",
        "return any([not self.done, self.b > 9])",
        "if self.done:\n  if self.b == 1:\n    pass\n  return False\nreturn True",
    ],
}


@pytest.mark.parametrize("cells", SPELLINGS)
def test_equivalent_properties_mark_the_same_cells(explained, cells):
    for body in SPELLINGS[cells]:
        assert " ".join(map(".".join, explained(body).decided_by)) == cells, body


@pytest.mark.parametrize(
    ("body", "lines"),
    [
        (SPELLINGS["log.1"][1], ["Violated for k = 1, entry = 3:", "entry > k + 1 is true"]),
        (SPELLINGS["acks.1"][2], ["Violated for k = 1:", "acks[k] > 1 is true", "acks[1] = 2 (step 1)"]),
        ("return self.acked.issubset(self.log)", ["Violated:", "acked.issubset(log) is false"]),
        ("return 2 not in self.acked", ["Violated:", "2 in acked is true", "acked = {0, 2} (step 1)"]),
        ("return False if self.done else True", ["Violated:", "done is true"]),
        ("b = self.b + 1\nreturn b < self.b", ["Violated:", "b < self.b is false", "where b = self.b + 1 = 6"]),
        ("try:\n  return self.log[3] == 0\nexcept IndexError:\n  return self.b == 0", ["Violated:", "b == 0 is false"]),
        (
            "return all(self.synced[d.node] for d in self.dots)",
            [
                "Violated for d = Dot(node=n1, count=57):",
                "synced[d.node] is false",
                "synced[n1] = False (from the start)",
                "dots = {d} (step 1)",
            ],
        ),
        (
            "return all(self.has_twin(n) for n in self.N)",
            ["Violated for n = n1:", "any(n' != n and peer[n'] == peer[n] for n' in N) is false"],
        ),
        # A second evaluation of these conditions would give another value.
        ("n = 0\nif (n := n + self.b) == 5:\n  return False\nreturn True", ["Violated:", "holds is false"]),
        ("rest = [0, self.b]\nreturn rest.pop() == 0", ["Violated:", "holds is false"]),
    ],
)
def test_the_explanation_has_the_condition_as_written(explained, body, lines):
    assert [" ".join(line.split()) for line in explained(body).reasons[: len(lines)]] == lines


@pytest.mark.parametrize(
    "body",
    [
        "k = self.b\nwhile k != 5:\n  k += 10\nreturn not self.done",
        "return sum(range(2**self.a)) >= 0 and not self.done",
        "print(1 // (self.b - 4))\nreturn not self.done",
    ],
)
def test_a_property_may_diverge_or_fail_in_an_edited_state(explained, body):
    assert explained(body).decided_by == (("done",),)


def test_a_search_that_is_cut_short_says_so_and_starts_with_the_changed_cells(explained, monkeypatch):
    monkeypatch.setattr(deciding_cells, "MAX_EVALUATIONS", 3)
    trace = explained(SPELLINGS["acks.1"][0])
    assert trace.decided_by == (("acks", "1"),)
    assert "reached its limit" in trace.reasons[-1]
