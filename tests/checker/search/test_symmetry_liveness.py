"""Tests for temporal properties in a search with symmetry reduction."""

import pytest

from quorate import Int, Map, Model, Node, Param, action, check, eventually, invariant, require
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
