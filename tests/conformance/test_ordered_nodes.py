"""Comparisons, `min`, `max` and `.index` on ordered nodes match native Python, including runtime errors.

Regression: the compiler rejected `max(self.Server)`, and `self.leader.index` for an optional leader.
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
def test_node_ordering_matches_python(probe, folder):
    texts = [form.format(*pair) for form in FORMS for pair in itertools.product(NODES, NODES[:2])]
    # 3 values of `other`, times: no node is up, or one of 3 leaders with any subset of the 2 remaining nodes.
    assert probe.agree(probe.Probe(model_of(texts, probe, folder))) == 3 * (1 + 3 * 4)


def test_ordering_symmetric_nodes_is_rejected(probe, folder):
    texts = ["max(m.Rank) == m.other", "min(m.other, m.leader) == m.other", "m.leader < m.other"]
    with pytest.raises(LoadError) as caught:
        probe.compile_model(model_of(texts, probe, folder, order=""))
    assert [error.code for error in caught.value.diagnostics] == ["Q305", "Q305", "Q307"]
    assert all("symmetric=False" in error.hint for error in caught.value.diagnostics)
