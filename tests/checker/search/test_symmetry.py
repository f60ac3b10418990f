"""A search that keeps one state for all that differ only in which node is which: models small enough to count."""

import pytest

from quorate import (
    Int,
    Map,
    Model,
    Node,
    Option,
    Set,
    action,
    check,
    init,
    invariant,
    reachable,
    require,
    step_invariant,
)
from quorate.compiler.build import Build
from quorate.host.deadline import OutOfPatience, Patience, go_on
from quorate.language.loading.finder import find_model
from quorate.search.symmetry import reduction, smt_check
from quorate.smt.encoding import Encoding


@pytest.fixture(autouse=True)
def from_the_first_state_on(monkeypatch):
    monkeypatch.setattr(reduction, "LARGE", 1)
    # z3 is asked at once, too
    monkeypatch.setattr(reduction, "HUGE", 1)
    monkeypatch.setattr(reduction, "ASKING_SHARE", float("inf"))


class Relay(Model):
    """Nodes take turns, each as often as it likes; the one that a node hands on to is any other."""

    N = Node(3)
    turn = Option(N, init=None)
    taken = Map(N, Int(0, 2), init=0)

    @action(i=N)
    def begin(self, i):
        require(self.turn is None)
        self.turn = i

    @action(j=N)
    def hand_on(self, j):
        require(self.turn is not None and self.turn != j)
        self.taken[self.turn] += 1
        self.turn = j

    @invariant
    def nobody_is_done(self):
        return not any(self.taken[i] == 2 for i in self.N)

    @step_invariant
    def the_tired_rest(self, new):
        return not any(self.taken[i] == 1 and new.taken[i] == 2 for i in new.N)

    @reachable
    def all_had_a_turn(self):
        return all(self.taken[i] > 0 for i in self.N)


@pytest.mark.parametrize("name", ["nobody_is_done", "the_tired_rest", "all_had_a_turn", None])
def test_a_trace_is_a_real_run_and_as_short(name):
    """Without a property, a third turn is one more than fits. Each trace has been taken again by native Python."""
    every, kept = (check(Relay, properties=[name] if name else [], symmetry=way) for way in (False, True))
    traces = [found.trace or found.properties[name].witness for found in (every, kept)]
    assert kept.symmetry.nodes == ("N",)
    assert len(traces[0]) == len(traces[1]) > 3
    assert every.verdict.name == kept.verdict.name


class First(Model):
    """The first node that is free is taken."""

    N = Node(3)
    busy = Set(N, init=set())

    @action()
    def take(self):
        for i in self.N:
            if i not in self.busy:
                self.busy.add(i)
                break


class Chosen(Model):
    """Only the first states tell nodes apart."""

    N = Node(3)
    leader = Option(N, init=None)
    heard = Set(N, init=set())

    @init
    def start(self):
        for i in self.N:
            if self.leader is None:
                self.leader = i

    @action(i=N)
    def hear(self, i):
        self.heard.add(i)


@pytest.mark.parametrize("model", [First, Chosen])
def test_nodes_that_are_told_apart_are_all_looked_at(model):
    found = check(model, properties=[])
    assert not found.symmetry.nodes
    assert found.symmetry.kept == found.states.distinct == (4 if model is First else 8)
    assert found.symmetry.reason


class Votes(Model):
    """All vote for one at once; who has a majority leads. Each vote may be the one that decides."""

    N = Node(3)
    vote = Map(N, Option(N), init=None)
    leader = Option(N, init=None)

    @action(i=N)
    def elect(self, i):
        require(self.leader is None)
        for j in self.N:
            self.vote[j] = i
            if sum(1 for k in self.N if self.vote[k] == i) > 1:
                self.leader = i

    @action(i=N)
    def forget(self, i):
        require(self.leader is not None)
        self.leader = None
        self.vote[i] = None


def test_z3_sees_that_the_order_of_a_loop_does_not_matter():
    every, kept = (check(Votes, properties=[], symmetry=way) for way in (False, True))
    assert kept.symmetry.nodes == ("N",)
    assert kept.symmetry.kept < kept.states.distinct
    assert (kept.states, kept.levels, kept.actions) == (every.states, every.levels, every.actions)


def test_what_z3_has_found_out_before_changes_nothing(monkeypatch):
    """A check showed another trace once a search in a folder had asked z3 about the same model."""
    assert check(Votes, properties=[]).symmetry.nodes
    monkeypatch.setattr(reduction, "HUGE", 1_000)
    assert not check(Votes, properties=[]).symmetry.nodes


@pytest.mark.parametrize("what", ["its share of the search", "Ctrl-C"])
def test_asking_z3_comes_to_an_end(what, monkeypatch, tmp_path):
    """A check stood still for minutes: it made a formula, to ask z3 whether nodes are interchangeable."""
    made = []

    def without_an_end(*_):
        made.append(what)
        while True:
            go_on()

    monkeypatch.setattr(smt_check, "execute", without_an_end)
    by_share = what != "Ctrl-C"
    monkeypatch.setattr(reduction, "ASKING_SHARE", 0.001 if by_share else float("inf"))
    monkeypatch.setattr(reduction, "ASKING_LEAST", 0.05)
    result = check(Votes, cache_dir=tmp_path, interrupted=lambda: not by_share and bool(made))
    assert made
    assert result.states.distinct == 13 if by_share else result.verdict.cause == "interrupted"


def test_a_formula_that_nobody_waits_for_is_not_made(tmp_path):
    build = Build(find_model("paxos")(), tmp_path)
    with pytest.raises(OutOfPatience), Patience(0.0).over():
        Encoding(build, build.model.model_properties())
