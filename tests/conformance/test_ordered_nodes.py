"""`max(self.Server)` was refused, though servers with an order compare, and so was `self.leader.index` of a leader that
may be None.

All ways to choose a node by its order are compared with others, and mean what native Python makes of them, faults
included.
"""

import itertools

import pytest

from quorate.data.errors import LoadError

MODEL = """
class M(Model):
    Rank = Node(3{order})
    up = Set(Rank, init=set())
    leader = Var(Rank | None, init=None)
    other = Var(Rank, init=...)

    @init(r=Rank)
    def start(self, r):
        self.other = r

    @action(r=Rank)
    def rise(self, r):
        self.up.add(r)
        self.leader = r

{properties}
"""

NODES = [
    "m.leader", "m.other", "max(m.Rank)", "min(m.up)", "max({r for r in m.Rank if r not in m.up})",
    "max(m.up | {m.other})",
    "min((r for r in m.up if r != m.other), default=m.other)", "max(m.up, default=None)", "max(m.other, m.leader)",
    "min([m.leader, m.other, min(m.Rank)])",
]  # fmt: skip
FORMS = ["{0} < {1}", "{0} >= {1}", "{0}.index == {1}.index + 1", "max({0}, {1}) == {0}"]


def model_of(texts, probe, folder, order=", symmetric=False"):
    properties = (
        f"    @invariant\n    def p{number}(m):\n        return {text}\n\n" for number, text in enumerate(texts)
    )
    return probe.load(MODEL.format(order=order, properties="".join(properties)), folder)()


@pytest.mark.slow
def test_the_order_of_nodes_is_that_of_python(probe, folder):
    texts = [form.format(*pair) for form in FORMS for pair in itertools.product(NODES, NODES[:2])]
    # nobody is up, or some are, one of them came last, and any is the other one
    assert probe.agree(probe.Probe(model_of(texts, probe, folder))) == 3 * (1 + 3 * 4)


def test_nodes_without_an_order_have_no_greatest(probe, folder):
    texts = ["max(m.Rank) == m.other", "min(m.other, m.leader) == m.other", "m.leader < m.other"]
    with pytest.raises(LoadError) as caught:
        probe.compile_model(model_of(texts, probe, folder, order=""))
    assert [one.code for one in caught.value.diagnostics] == ["Q305", "Q305", "Q307"]
    assert all("symmetric=False" in one.hint for one in caught.value.diagnostics)
