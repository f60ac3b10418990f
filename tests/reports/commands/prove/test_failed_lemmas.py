"""A failed proof names the first lemma and step that failed, not the steps that relied on that lemma."""

import json

import pytest

pytestmark = pytest.mark.slow

MODEL = """
from quorate import Bool, Map, Model, Node, Param, action, invariant, require


@invariant
def never_marked(m):
    return not any(m.marked[i] for i in m.Peer)


@invariant
def never_copied(m):
    return not any(m.copied[i] for i in m.Peer)


@invariant
def never_stored(m):
    return not any(m.stored[i] for i in m.Peer)


class Marks(Model):
    nodes = Param(2, minimum=1)
    Peer = Node(nodes)
    allowed = Bool(init=False)
    idle = Bool(init=False)
    marked = Map(Peer, Bool(), init=False)
    copied = Map(Peer, Bool(), init=False)
    stored = Map(Peer, Bool(), init=False)

    properties = [never_stored]
    lemmas = [never_copied, never_marked]

    @action(i=Peer)
    def store(self, i):
        self.stored[i] = self.copied[i]

    @action(i=Peer)
    def copy(self, i):
        self.copied[i] = self.marked[i]

    @action(i=Peer)
    def mark(self, i):
        require(self.allowed and self.nodes > 2)
        self.marked[i] = True

    @action
    def wait(self):
        self.idle = not self.idle
"""


@pytest.mark.parametrize("nodes", ["3", "any"])
def test_the_first_failed_lemma_and_step_are_named(quorate, tmp_path, nodes):
    (tmp_path / "marks.py").write_text(MODEL)
    command = ("prove", str(tmp_path / "marks.py"), "--k", "1", "--workers", "1", "-p", f"nodes={nodes}")
    text = " ".join(quorate(*command).out.split())
    assert "With every lemma assumed, the proof fails here: never_marked after mark: not inductive" in text
    # With two nodes `mark` is disabled, so the counterexample needs a third.
    assert ("A step breaks it with nodes=3" in text) == (nodes == "any")
    assert "never_copied after" not in text, "a consequence is no cause"
    assert "never_marked proved" not in text

    report = json.loads(quorate(*command, "--format", "json").out)
    [obligation] = report["obligations"]
    assert (obligation["property"], obligation["actions"]) == ("never_marked", ["mark"])
    assert [(gap["property"], gap["action"], gap["relies_on"]) for gap in report["unproved"]] == [
        ("never_marked", "mark", []),
        ("never_copied", "copy", ["never_marked"]),
        ("never_stored", "store", ["never_copied"]),
    ]
    assert {gap["for_any"] for gap in report["unproved"]} == {nodes == "any"}
    assert [lemma["verdict"] for lemma in report["lemmas"]] == ["inconclusive", "inconclusive"]


def test_a_lemma_without_a_parameterized_encoding_is_named(quorate, tmp_path):
    loop = (
        "count = 0\n    for i in m.Peer:\n        if m.marked[i]:\n            count = 1 - count\n    return count == 0"
    )
    source = MODEL.replace("return not any(m.marked[i] for i in m.Peer)", loop)
    (tmp_path / "marks.py").write_text(source)
    text = quorate("prove", str(tmp_path / "marks.py"), "--k", "1", "--workers", "1", "-p", "nodes=any").out
    assert "marks.py:8: cannot encode never_marked: unsupported loop that assigns a local" in " ".join(text.split())
