"""Symmetry survives lists and loops whose order nothing observes, and only those."""

import textwrap

import pytest

from quorate.compiler.compile import compile_model
from quorate.data.reasons.symmetry import advise_on_asymmetry
from quorate.language.loading.finder import find_model
from quorate.search.symmetry.static_check import find_asymmetries

MODEL = """\
from quorate import *
class M(Model):
    N = Node(3)
    hub = Party()
    Ask = Message(src=hub, dst=N)
    Tell = Message(src=N, dst=hub)
    network = Network(Ask | Tell, order="fifo", capacity=2)
    Link = Record(src=N, dst=N)
    cost = Map(Link, Int(0, 9), init=0)
    term = Map(N, Int(0, 3), init=0)
    x = Int(0, 9, init=0)
    def terms(self):
        return [self.term[k] for k in self.N if self.term[k]]
    @action(a=N, b=N)
    def step(self, a, b):
"""


@pytest.fixture
def breaks(tmp_path):
    def of(body):
        (tmp_path / "m.py").write_text(MODEL + textwrap.indent(body, " " * 8))
        found = find_asymmetries(compile_model(find_model(str(tmp_path / "m.py"))()))
        return [item for parts in found.values() for item in parts.values()]

    return of


@pytest.mark.parametrize(
    "body",
    [
        "behind = [k for k in self.N if self.term[k] < 3]\nrequire(a in behind and len(behind) > 1)",
        "self.x = self.terms().count(1) + max(self.terms(), default=0)",
        "self.x = len([t for t in self.terms() if t > 1])",
        "for k in self.N: self.network.send(self.Ask(self.hub, k))",
        "for k in self.N:\n if self.term[k]: return\nself.x = 1",
        "found = False\nfor k in self.N:\n if self.term[k]: found = True\nrequire(found)",
    ],
)
def test_an_unobserved_order_keeps_the_symmetry(breaks, body):
    assert breaks(body) == []


@pytest.mark.parametrize(
    "body",
    [
        "self.x = self.terms()[0]",
        "for k in self.N: self.x ^= self.term[k]",
        "self.x = [t for t in self.terms()][-1]",
        "require(self.terms() in [[1, 2]])",
        "self.x = max(self.terms(), key=lambda t: t % 2)",
        "self.x = next(t for t in self.terms())",
        "require(any(2 // (t - 1) for t in self.terms()))",
        "for k in self.N:\n if self.term[k] == 1: return\n if self.term[k] == 2: break\nself.x = 1",
        # The iterations for a and b write the same key, which the check used to miss.
        "for k in self.N:\n self.cost[self.Link(k, a)] = 1\n self.cost[self.Link(b, k)] = 2",
    ],
)
def test_an_observed_order_is_reported_with_its_line(breaks, body):
    [asymmetry] = breaks(body)
    assert "(m.py:" in advise_on_asymmetry(asymmetry)
