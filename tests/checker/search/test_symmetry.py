"""Tests for symmetry reduction on small models, compared with unreduced searches and hand counts."""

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
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.symmetry import StoredWithoutSymmetry
from quorate.host.deadline import Deadline, DeadlineExceeded, WorkLimit, WorkLimitExceeded, check_deadline
from quorate.language.loading.finder import find_model
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.symmetry import reduction, smt_check
from quorate.smt.encoding import ModelEncoding


@pytest.fixture(autouse=True)
def from_the_first_state_on(monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_TO_REDUCE", 1)
    # Also run the z3 symmetry check immediately.
    monkeypatch.setattr(reduction, "MIN_STATES_FOR_SMT", 1)
    monkeypatch.setattr(reduction, "SMT_TIME_FRACTION", float("inf"))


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
def test_symmetry_reduction_preserves_verdict_and_trace_length(name):
    """With no property, the trace ends when a third turn overflows `taken`. `check` replays each trace in Python."""
    full, reduced = (check(Relay, properties=[name] if name else [], symmetry=enabled) for enabled in (False, True))
    traces = [result.trace or result.properties[name].witness for result in (full, reduced)]
    assert reduced.symmetry.nodes == ("N",)
    assert len(traces[0]) == len(traces[1]) > 3
    assert full.verdict.name == reduced.verdict.name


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
def test_asymmetric_model_is_searched_without_reduction(model):
    result = check(model, properties=[])
    assert not result.symmetry.nodes
    assert result.symmetry.kept == result.states.distinct == (4 if model is First else 8)
    assert result.symmetry.reason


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


def test_order_independent_loop_is_proved_symmetric_by_z3():
    full, reduced = (check(Votes, properties=[], symmetry=enabled) for enabled in (False, True))
    assert reduced.symmetry.nodes == ("N",)
    assert reduced.symmetry.kept < reduced.states.distinct
    assert (reduced.states, reduced.levels, reduced.actions) == (full.states, full.levels, full.actions)


def test_cached_z3_result_does_not_change_whether_reduction_is_used(monkeypatch):
    """Regression test: a check printed a different trace after a disk-based search had cached z3's result."""
    assert check(Votes, properties=[]).symmetry.nodes
    monkeypatch.setattr(reduction, "MIN_STATES_FOR_SMT", 1_000)
    monkeypatch.setattr(reduction, "EARLY_SMT_STEPS", 10)
    assert not check(Votes, properties=[]).symmetry.nodes


@pytest.mark.slow
def test_auto_asks_for_a_rewrite_only_once_more_time_would_not_help_z3(monkeypatch):
    monkeypatch.setattr(reduction, "MIN_STATES_FOR_SMT", 1_000)
    assert check(First, properties=[], strategy="auto").symmetry.breaks
    monkeypatch.setattr(reduction, "EARLY_SMT_STEPS", 10)
    assert check(Votes, properties=[], strategy="exact").symmetry.breaks
    assert not check(Votes, properties=[], strategy="auto").symmetry.breaks


@pytest.mark.slow
@pytest.mark.parametrize(("model", "nodes"), [(Votes, ("N",)), (First, ())])
def test_the_early_attempt_needs_no_time_and_is_cached(model, nodes, monkeypatch, tmp_path):
    monkeypatch.setattr(reduction, "MIN_STATES_FOR_SMT", 1_000)
    monkeypatch.setattr(reduction, "MIN_SMT_SECONDS", 0.0)
    monkeypatch.setattr(reduction, "SMT_TIME_FRACTION", 0.0)
    cold = check(model, properties=[], cache_dir=tmp_path)
    assert cold.symmetry.nodes == nodes
    assert cold.states == check(model, properties=[], symmetry=False).states
    monkeypatch.delattr(smt_check, "prove_symmetric")
    assert check(model, properties=[], cache_dir=tmp_path).symmetry == cold.symmetry


@pytest.mark.slow
def test_the_work_of_a_symmetry_proof_repeats_and_is_limited():
    system = ModelBuild(Votes(), None).system()

    def steps_used(limit):
        work = WorkLimit(limit)
        assert smt_check.prove_symmetric(system, system.actions[0], system.actions[0].choices[0].domain.type, 0.0, work)
        return limit - work.steps_left

    steps = steps_used(100_000)
    assert steps_used(100_000) == steps
    with pytest.raises(WorkLimitExceeded):
        steps_used(steps - 10)


def test_a_browser_does_not_import_z3(monkeypatch):
    monkeypatch.setattr(reduction, "CAN_USE_SMT", False)
    monkeypatch.delattr(smt_check, "prove_symmetric")
    assert [entry.part for entry in check(Votes, properties=[]).symmetry.breaks] == ["elect"]


@pytest.mark.slow
def test_a_search_that_was_stored_without_reduction_resumes_without_it(monkeypatch, tmp_path):
    """An earlier release, or a slower machine, may have missed a symmetry."""
    options = {"properties": ["all_had_a_turn"], "store": tmp_path / "levels"}
    with monkeypatch.context() as earlier:
        earlier.setattr(reduction, "MIN_PERMUTATIONS", 7)
        assert not check(Relay, max_depth=2, **options).symmetry.nodes
    resumed = check(Relay, max_depth=3, resume=True, **options)
    assert resumed.symmetry.why_not == StoredWithoutSymmetry()
    fresh = check(Relay, properties=["all_had_a_turn"], max_depth=3)
    assert fresh.symmetry.nodes == ("N",)
    assert resumed.symmetry.kept == resumed.states.distinct == fresh.states.distinct


@pytest.mark.parametrize("what", ["its share of the search", "Ctrl-C"])
def test_z3_symmetry_check_stops_on_timeout_or_interrupt(what, monkeypatch, tmp_path):
    """Regression test: a check hung for minutes while building the formula for the symmetry query."""
    calls = []

    def without_an_end(*_):
        calls.append(what)
        while True:
            check_deadline()

    monkeypatch.setattr(smt_check, "encode_action", without_an_end)
    by_timeout = what != "Ctrl-C"
    monkeypatch.setattr(reduction, "SMT_TIME_FRACTION", 0.001 if by_timeout else float("inf"))
    monkeypatch.setattr(reduction, "MIN_SMT_SECONDS", 0.05)
    result = check(Votes, cache_dir=tmp_path, interrupted=lambda: not by_timeout and bool(calls))
    assert calls
    assert result.states.distinct == 13 if by_timeout else result.verdict.cause == "interrupted"


def test_smt_encoding_aborts_when_the_deadline_has_passed(tmp_path):
    build = ModelBuild(find_model("paxos")(), tmp_path)
    with pytest.raises(DeadlineExceeded), Deadline(0.0).activate():
        ModelEncoding(build, build.model._meta.model_properties())


@pytest.mark.slow
def test_queue_of_a_stopped_search_is_counted_once(monkeypatch):
    """Counting canonicalizes every queued state, which can take as long as the search."""
    ranges, count_states = [], BreadthFirstSearch.count_states

    def record(search, first, end):
        ranges.append((first, end))
        return count_states(search, first, end)

    monkeypatch.setattr(BreadthFirstSearch, "count_states", record)
    result = check(find_model("paxos"), properties=["agreement"], max_depth=6)
    assert result.symmetry.nodes
    assert result.states.left_on_queue > 0
    assert ranges.count(ranges[-1]) <= 2
