"""Symmetry reduction stores one state per isomorphism class. These tests also run in the browser.

Regression: in the browser, the recursive function that tries all node orders shared one buffer between its calls.
"""

import sys

import pytest

from quorate import (
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Option,
    Param,
    Record,
    Set,
    action,
    check,
    invariant,
    require,
)
from quorate.codegen.llvm.jit import backend
from quorate.search.symmetry import canonical_codegen, reduction

pytestmark = pytest.mark.never_sampled


@pytest.fixture(autouse=True)
def from_the_first_state_on(monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)


class Digraphs(Model):
    """Every directed graph, edge by edge."""

    nodes = 4
    N = Node(nodes)
    edge = Map(N, Map(N, Int(0, 1)), init=0)

    @action(i=N, j=N)
    def connect(self, i, j):
        require(i != j and self.edge[i][j] == 0)
        self.edge[i][j] = 1

    @invariant
    def no_node_knows_itself(self):
        return all(self.edge[i][i] == 0 for i in self.N)


class Functions(Model):
    """Every partial function, node by node."""

    N = Node(5)
    to = Map(N, Option(N), init=None)

    @action(i=N, j=N)
    def point(self, i, j):
        require(self.to[i] is None)
        self.to[i] = j


def test_graphs_up_to_isomorphism():
    """The 2**12 digraphs on 4 nodes form 218 isomorphism classes (OEIS A000273)."""
    result = check(Digraphs, strategy="exact")
    assert (result.states.distinct, result.symmetry.kept) == (2**12, 218)
    assert result.states.generated == 1 + 12 * 2**11


def test_partial_functions_up_to_isomorphism():
    """The 6**5 partial functions on 5 nodes form 121 isomorphism classes (OEIS A126285)."""
    result = check(Functions, strategy="exact")
    assert (result.states.distinct, result.symmetry.kept) == (6**5, 121)


def test_reduction_is_abandoned_when_too_many_nodes_share_a_signature(monkeypatch, tmp_path):
    """In a ring of five, all nodes have the same signature, yet swapping any two changes the state."""
    monkeypatch.setattr(canonical_codegen, "MAX_ORDERS", 100)
    result = check(Functions, cache_dir=tmp_path, strategy="exact")
    assert result.states.distinct == result.symmetry.kept == 6**5
    assert not result.symmetry.nodes
    assert result.symmetry.reason


class Notes(Model):
    """Graphs as messages that take too many values for a table, and as many bits of each node."""

    N = Node(3)
    Note = Message(src=N, dst=N, text=Int(0, 5000))
    network = Network(Note, duplicates=False, capacity=6)
    marks = Map(N, Int(0, 5000), init=0)

    @action(i=N, j=N)
    def write(self, i, j):
        require(i != j and self.Note(src=i, dst=j, text=4711) not in self.network)
        self.network.send(self.Note(src=i, dst=j, text=4711))

    @action(i=N)
    def mark(self, i):
        self.marks[i] = 4711


@pytest.mark.never_demoted
def test_relations_in_wide_messages_up_to_isomorphism():
    """The 2**9 relations on 3 nodes form 104 isomorphism classes (OEIS A000595)."""
    result = check(Notes, deadlock=True)
    assert (result.states.distinct, result.symmetry.kept) == (2**9, 104)


class Links(Model):
    """Relations as a bitset, whose elements come and go. `labels` decides how its signatures are computed."""

    labels = Param(1)
    N = Node(3)
    Link = Record(src=N, dst=N, label=Int(1, labels))
    links = Set(Link, init=set())
    # This variable shares a word with the last elements of a wide set.
    nobody = Option(N, init=None)

    @action(i=N, j=N)
    def toggle(self, i, j):
        self.links ^= {self.Link(src=i, dst=j, label=self.labels)}


@pytest.mark.parametrize("labels", [1, 7, 21, 22, 200])
def test_relations_in_bitsets_of_every_size_up_to_isomorphism(labels):
    """The sizes cover a table per byte, up to 21 labels, and a running sum. The counts are those of `Notes`."""
    result = check(Links(labels=labels), deadlock=True)
    assert (result.states.distinct, result.symmetry.kept) == (2**9, 104)


@pytest.mark.skipif(sys.platform == "emscripten", reason="a browser has no LLVM")
def test_generic_cpu_without_wide_vectors_finds_the_same_orbits(monkeypatch, tmp_path):
    generic = backend().host_target()._replace(cpu="generic", features="")
    monkeypatch.setattr(backend(), "host_target", lambda: generic)
    result = check(Notes, deadlock=True, cache_dir=tmp_path)
    assert (result.states.distinct, result.symmetry.kept) == (2**9, 104)
