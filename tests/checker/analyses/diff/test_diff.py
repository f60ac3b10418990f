"""Comparison of two model versions, checked against sets of natively computed states and transitions."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from quorate import (
    Bound,
    Int,
    Map,
    Model,
    Node,
    Param,
    Var,
    Version,
    action,
    compare,
    init,
    process,
    require,
    within,
)
from quorate.data.errors import UsageError
from quorate_models.paxos import ForgetfulAcceptor, HalfIsEnough, Paxos
from quorate_models.two_phase_commit import AbortAfterPrepared, EagerCommit, TwoPhaseCommit

SIZE = 6


def explored(model):
    """Return the initial states, reachable states and non-stuttering transitions, computed in native Python."""
    initial = {repr(state.to_data()) for state in model.initial_states()}
    todo, states, steps = list(model.initial_states()), {}, set()
    while todo:
        old = todo.pop()
        if old in states:
            continue
        states[old] = repr(old.to_data())
        for step in model.successors(old):
            todo.append(step.state)
            if step.state != old:
                steps.add((repr(old.to_data()), repr(step.state.to_data())))
    return initial, set(states.values()), steps


def same_as_by_sets(old, new, found):
    (old_initial, old_states, old_steps), (new_initial, new_states, new_steps) = explored(old), explored(new)
    assert found.common == len(old_states & new_states)
    assert (found.gained.states, found.gained.steps) == (len(new_states - old_states), len(new_steps - old_steps))
    assert (found.lost.states, found.lost.steps) == (len(old_states - new_states), len(old_steps - new_steps))
    # A model without transitions does not count as a refinement.
    assert found.refines == (new_initial <= old_initial and new_steps <= old_steps and bool(new_steps))
    assert found.same == ((old_initial, old_states, old_steps) == (new_initial, new_states, new_steps))
    for side, mine, states, theirs in (
        (found.gained, new_steps, old_states, old_steps),
        (found.lost, old_steps, new_states, new_steps),
    ):
        if side.trace is not None and len(side.trace.steps) > 1:
            *_, last, end = [repr(dict(step.state)) for step in side.trace.steps]
            assert (last, end) in mine - theirs
            assert last in states


PAIRS = [
    (TwoPhaseCommit, EagerCommit, {"resource_managers": 2}),
    (EagerCommit, TwoPhaseCommit, {"resource_managers": 2}),
    (TwoPhaseCommit, AbortAfterPrepared, {"resource_managers": 2}),
    (AbortAfterPrepared, EagerCommit, {"resource_managers": 2}),
    (Paxos, Paxos, {"acceptors": 2, "values": 1}),
    (Paxos, HalfIsEnough, {"acceptors": 2, "values": 1}),
    (Paxos, ForgetfulAcceptor, {"acceptors": 2, "values": 1}),
]


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("old", "new", "parameters"), PAIRS, ids=[f"{a.__name__}-{b.__name__}" for a, b, _ in PAIRS])
def test_diff_of_bundled_models_matches_native_sets(old, new, parameters, cache):
    diff = compare(old(**parameters), new(**parameters), cache_dir=cache)
    same_as_by_sets(old(**parameters), new(**parameters), diff)


class Roads(Model):
    """A walk whose roads are bits of parameters."""

    starts = Param(1, minimum=1, maximum=2**SIZE - 1)
    roads = Param(0, minimum=0, maximum=2 ** (SIZE * SIZE) - 1)
    Spot = Int(0, SIZE - 1)
    here = Int(0, SIZE - 1, init=...)

    @init(start=Spot)
    def begin(self, start):
        require(self.starts >> start & 1 == 1)
        self.here = start

    @action(to=Spot)
    def go(self, to):
        require(self.roads >> (self.here * SIZE + to) & 1 == 1)
        self.here = to


ROADS = st.integers(0, 2 ** (SIZE * SIZE) - 1)
STARTS = st.integers(1, 2**SIZE - 1)


@pytest.mark.slow
@settings(max_examples=40, deadline=None)
@given(STARTS, ROADS, STARTS, ROADS, st.booleans())
def test_diff_of_random_graphs_matches_native_sets(cache, starts, roads, others, more, is_near):
    old = Roads(starts=starts, roads=roads)
    # With `is_near`, the new graph has a superset of the old graph's edges.
    new = Roads(starts=starts, roads=roads | more) if is_near else Roads(starts=others, roads=more)
    same_as_by_sets(old, new, compare(old, new, cache_dir=cache))


class Counter(Model):
    """Counts to six."""

    n = Int(0, 6, init=0)

    @action()
    def up(self):
        require(self.n < 6)
        self.n += 1


class Halves(Model):
    """The same with a half step between, in variables of its own."""

    N = Node(1)
    whole = Map(N, Int(0, 6), init=0)
    half = Int(0, 1, init=0)

    @action()
    def up(self):
        require(all(self.whole[n] < 6 for n in self.N))
        self.half = 1 - self.half
        for n in self.N:
            self.whole[n] += 1 - self.half


class Doubling(Halves):
    """Goes two steps at once at the end."""

    def up(self):
        require(all(self.whole[n] < 6 for n in self.N))
        self.half = 1 - self.half
        for n in self.N:
            if self.half == 0:
                self.whole[n] = min(6, self.whole[n] + (2 if self.whole[n] >= 3 else 1))


def as_counter(m):
    return {"n": sum(m.whole[n] for n in m.N)}


def test_refinement_mapping_allows_stuttering_steps(cache):
    diff = compare(Counter(), Halves(), mapping=as_counter, cache_dir=cache)
    assert diff.refines
    assert diff.same


def test_refinement_failure_shows_first_bad_step(cache):
    diff = compare(Counter(), Doubling(), mapping=as_counter, cache_dir=cache)
    assert not diff.refines
    # 0, ½, 1, 1½, 2, 2½, 3, 3½, and then 5
    assert len(diff.gained.trace.steps) == 9
    assert diff.gained.roots == {"up": 1}


@pytest.mark.parametrize("mapping", [lambda m: {}, lambda m: {"n": 9}, lambda m: {"n": 1, "k": 2}, lambda m: m.nothing])
def test_invalid_refinement_mapping_is_rejected(mapping, cache):
    with pytest.raises(UsageError):
        compare(Counter(), Halves(), mapping=mapping, cache_dir=cache)


def test_different_variables_require_mapping(cache):
    with pytest.raises(UsageError):
        compare(Counter(), Halves(), cache_dir=cache)


def test_exceeding_state_limit_is_rejected(cache):
    with pytest.raises(UsageError):
        compare(TwoPhaseCommit(), EagerCommit(), max_states=20, cache_dir=cache)


def test_pruning_by_bound_is_reported(cache):
    class Bounded(Counter):
        most = Bound(3)

        def up(self):
            within(self.n < self.most)
            self.n += 1

    diff = compare(Counter(), Bounded(), cache_dir=cache)
    assert diff.bounded == ("Bounded: self.n < self.most",)
    assert (diff.refines, diff.lost.states) == (True, 3)


class Copies(Model):
    """A row that is written, and then copied."""

    Ver = Version(4)
    row = Var(Ver, init=0)
    copy = Var(Ver | None, init=None)

    @process
    def write(self):
        while True:
            yield "update"
            self.row = self.Ver.new()
            yield "publish"
            self.copy = self.row


class Forgets(Copies):
    """Nothing is copied."""

    def write(self):
        while True:
            yield "update"
            self.row = self.Ver.new()
            yield "publish"
            self.copy = None


class AtOnce(Copies):
    """There is one place less."""

    def write(self):
        while True:
            yield "update"
            self.row = self.copy = self.Ver.new()


def test_version_values_are_monotonic_in_diff_traces(cache):
    # Regression: versions were ranked per state, so a row appeared to go from 1 back to 0.
    diff = compare(Copies(), Forgets(), cache_dir=cache)
    for side in (diff.gained, diff.lost):
        rows = [step.state["row"] for step in side.trace.steps]
        assert rows == [0, 1, 1]


def test_mismatched_process_labels_are_reported_as_process_error(cache):
    with pytest.raises(UsageError, match="yield points of write"):
        compare(Copies(), AtOnce(), cache_dir=cache)
