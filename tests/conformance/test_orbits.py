"""A search with symmetry keeps as many states as there are structures but for the names of their nodes, in a browser
too. There the function that tries all orders calls itself, and once had one place for the states of all its calls."""

import sys

import pytest

from quorate import Int, Map, Message, Model, Network, Node, Option, action, check, invariant, require
from quorate.codegen.llvm.jit import backend
from quorate.search.symmetry import canonical_codegen, reduction


@pytest.fixture(autouse=True)
def from_the_first_state_on(monkeypatch):
    monkeypatch.setattr(reduction, "LARGE", 1)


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
    """2**12 graphs on 4 nodes; 218 but for the names of the nodes (OEIS A000273)."""
    found = check(Digraphs)
    assert (found.states.distinct, found.symmetry.kept) == (2**12, 218)
    assert found.states.generated == 1 + 12 * 2**11


def test_partial_functions_up_to_isomorphism():
    """6**5 partial functions on 5 nodes; 121 but for their names (OEIS A126285)."""
    found = check(Functions)
    assert (found.states.distinct, found.symmetry.kept) == (6**5, 121)


def test_it_is_given_up_where_too_many_nodes_look_alike(monkeypatch, tmp_path):
    """In a ring of five each node points to one and one points to it, and exchanging two changes the ring."""
    monkeypatch.setattr(canonical_codegen, "MOST_ORDERS", 100)
    found = check(Functions, cache_dir=tmp_path)
    assert found.states.distinct == found.symmetry.kept == 6**5
    assert not found.symmetry.nodes
    assert found.symmetry.reason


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


def test_graphs_with_loops_whose_colours_are_kept():
    """2**9 relations on 3 nodes; 104 but for the names of the nodes (OEIS A000595)."""
    found = check(Notes, deadlock=True)
    assert (found.states.distinct, found.symmetry.kept) == (2**9, 104)


@pytest.mark.skipif(sys.platform == "emscripten", reason="a browser has no LLVM")
def test_a_processor_without_wide_vectors_finds_the_same(monkeypatch, tmp_path):
    generic = backend().host_target()._replace(cpu="generic", features="")
    monkeypatch.setattr(backend(), "host_target", lambda: generic)
    found = check(Notes, deadlock=True, cache_dir=tmp_path)
    assert (found.states.distinct, found.symmetry.kept) == (2**9, 104)
