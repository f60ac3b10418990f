"""Tests for temporal properties in a search with symmetry reduction."""

import pytest

from quorate import (
    Bool,
    Int,
    Map,
    Model,
    Node,
    Param,
    Var,
    action,
    check,
    eventually,
    init,
    invariant,
    recoverable,
    refines,
    require,
    strong,
)
from quorate.language.loading.finder import find_model
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.symmetry import reduction


class Workers(Model):
    count = Param(4)
    Worker = Node(count)
    stage = Map(Worker, Int(0, 3), init=0)

    @action(fair="weak", w=Worker)
    def advance(self, w):
        require(self.stage[w] < 3)
        self.stage[w] += 1

    @invariant
    def in_range(self):
        return all(self.stage[w] <= 3 for w in self.Worker)

    @eventually(w=Worker)
    def finishes(self, w):
        return self.stage[w] == 3


@pytest.fixture
def always_reduce(monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)


@pytest.mark.slow
def test_invariants_are_decided_although_the_full_graph_exceeds_a_limit(always_reduce):
    result = check(Workers(count=7), max_states=1000)
    assert result.states.distinct == 4**7
    assert [item.verdict.name for item in result.properties] == ["holds", *["inconclusive"] * 7]
    assert not result
    assert "No symmetry reduction for finishes: the condition may distinguish nodes" in str(result)


@pytest.mark.slow
def test_reduction_changes_no_count_or_verdict(always_reduce):
    full, reduced = (check(Workers, symmetry=enabled) for enabled in (False, True))
    assert (reduced.symmetry.kept, full.symmetry.kept) == (35, 256)
    assert (reduced.states, reduced.actions, reduced.properties) == (full.states, full.actions, full.properties)


@pytest.mark.slow
def test_small_model_is_searched_once(monkeypatch):
    searches, run = [], BreadthFirstSearch.run
    monkeypatch.setattr(BreadthFirstSearch, "run", lambda search: (searches.append(search), run(search)))
    check(Workers).assert_holds()
    assert len(searches) == 1


class Token(Model):
    """The holder of a token passes it on or stops. All states with a token are in one orbit."""

    N = Node(3)
    holder = Var(N, init=...)
    stopped = Bool(init=False)

    @init(i=N)
    def start(self, i):
        self.holder = i

    @action(fair="weak", j=N)
    def hand_over(self, j):
        require(not self.stopped)
        self.holder = j

    @action(fair="weak", fair_per=("i",), i=N)
    def stop(self, i):
        require(self.holder == i)
        self.stopped = True

    @eventually
    def stops(self):
        return self.stopped


class StronglyFairToken(Token):
    @action(fair="strong", fair_per=("i",), i=Token.N)
    def stop(self, i):
        require(self.holder == i)
        self.stopped = True


@pytest.mark.slow
def test_loop_within_one_orbit_is_unfolded(always_reduce):
    """No node holds the token forever, so only strong fairness forces one to stop."""
    result = check(Token)
    assert (result.symmetry.kept, result.symmetry.full_graph) == (2, ())
    assert result.trace.loop == 0
    assert len(result.trace) > 2
    assert check(StronglyFairToken).assert_holds().symmetry.full_graph == ()


def is_first(_, i):
    return i.index == 0


class FairToOneNode(Token):
    fairness = [strong("stop", where=is_first)]

    @action(i=Token.N)
    def stop(self, i):
        require(self.holder == i)
        self.stopped = True

    @recoverable
    def can_stop(self):
        return self.stopped


@pytest.mark.slow
def test_asymmetric_fairness_needs_the_full_graph(always_reduce):
    """The other two nodes can keep the token between them."""
    result = check(FairToOneNode).assert_violates("stops")
    assert [(use.name, use.cause) for use in result.symmetry.full_graph] == [("stops", "fairness")]


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize(("topology", "nodes"), [("complete", ("N",)), ("ring", ())])
def test_ordered_nodes_are_symmetric_only_if_the_order_is_unused(always_reduce, topology, nodes):
    model = find_model("anti-entropy")(nodes=4, topology=topology)
    full, reduced = (check(model, symmetry=enabled) for enabled in (False, True))
    assert (reduced.symmetry.nodes, reduced.symmetry.full_graph) == (nodes, ())
    assert (reduced.states, reduced.properties) == (full.states, full.properties)
    assert check(model, with_digest=True).digest == check(model, with_digest=True, symmetry=False).digest


class Refining(Token):
    same = refines(Token)


@pytest.mark.slow
def test_refinement_needs_the_full_graph(always_reduce):
    full, reduced = (check(Refining, symmetry=enabled) for enabled in (False, True))
    assert [(use.name, use.cause) for use in reduced.symmetry.full_graph] == [("same", "refinement")]
    assert [item.verdict.name for item in reduced.properties] == [item.verdict.name for item in full.properties]


@pytest.mark.slow
def test_browser_uses_the_full_graph(always_reduce, monkeypatch):
    monkeypatch.setattr("quorate.search.temporal.CAN_BUILD_QUOTIENT", False)
    result = check(Token).assert_violates("stops")
    assert [(use.name, use.cause) for use in result.symmetry.full_graph] == [("stops", "browser")]
