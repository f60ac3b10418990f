"""Random simulation: reproducible seeds, unbiased choice of actions, and shrinking of counterexamples."""

import itertools
from dataclasses import replace

import pytest

import quorate
from quorate import Int, Map, Model, Node, action, constraint, eventually, init, invariant, reachable, require, within
from quorate import step_invariant as of_steps
from quorate.analyses.simulate import shrink, walks
from quorate.analyses.simulate.walks import Walker
from quorate.codegen.kernel import build_kernel
from quorate.compiler.compile import compile_model
from quorate.data.errors import Exit, ParameterError, UsageError
from quorate.data.search_statistics import Seconds
from quorate.language.loading.finder import find_model


class Locks(Model):
    """A combination lock: four wheels, and one way to open it. Everything else that is turned is noise."""

    Wheel = Node(4, symmetric=False)
    dial = Map(Wheel, Int(0, 5), init=0)
    noise = Int(0, 50, init=0)
    quiet = Int(0, 1, init=0)

    @action(w=Wheel)
    def turn(self, w):
        require(self.dial[w] < 5)
        self.dial[w] += 1

    @action(by=Int(1, 3))
    def hum(self, by):
        within(self.noise < 45)
        self.noise += by

    @action()
    def rest(self):
        require(self.noise > 50)
        self.quiet = 1

    @reachable
    def half_open(self):
        return any(self.dial[w] == 2 for w in self.Wheel)

    @reachable
    def deafening(self):
        return self.noise > 49


class Opened(Locks):
    """One that should stay closed."""

    @invariant
    def closed(self):
        return not all(self.dial[w] == w.index + 1 for w in self.Wheel)


class Jumps(Locks):
    """A rule about steps, which the last turn of a wheel breaks."""

    @of_steps
    def no_last_turn(self, new):
        return all(self.dial[w] < 4 or new.dial[w] == self.dial[w] for w in self.Wheel)


class Bursts(Locks):
    """A wheel that can be turned too far."""

    @action(w=Locks.Wheel)
    def turn(self, w):
        self.dial[w] += 1


class Corner(Model):
    """Steps to the right and down, to a corner where nothing goes on."""

    x = Int(0, 3, init=0)
    y = Int(0, 3, init=0)

    @action()
    def right(self):
        require(self.x < 3)
        self.x += 1

    @action()
    def down(self):
        require(self.y < 3)
        self.y += 1

    @invariant
    def inside(self):
        return self.x + self.y <= 6


def without_time(result):
    return replace(result, seconds=Seconds(0, 0, 0, 0), memory_bytes=0, walks=replace(result.walks, seconds=0))


@pytest.mark.slow
@pytest.mark.parametrize("model", [Opened, Jumps, Bursts, Locks, Corner])
def test_result_for_a_seed_is_independent_of_thread_count(model):
    alone, *others = [quorate.simulate(model, seed=3, walks=5_000, depth=30, threads=threads) for threads in (1, 2, 3)]
    assert [without_time(other) for other in others] == [without_time(alone)] * 2
    assert alone.walks.steps > 1_000


def test_seeds_give_different_walks_and_the_default_seed_is_random():
    one, other = (quorate.simulate(Locks, seed=seed, walks=100) for seed in (1, 2))
    assert one.actions != other.actions
    seeds = {quorate.simulate(Locks, walks=1).walks.seed for _ in range(5)}
    assert len(seeds) > 1


@pytest.mark.parametrize(
    ("model", "options", "steps", "code"),
    [
        # Lengths computed by hand: only the necessary turns, with no `hum` steps.
        (Opened, {}, 1 + 2 + 3 + 4, Exit.SAFETY),
        (Jumps, {}, 5, Exit.SAFETY),
        (Bursts, {}, 5, Exit.MODEL_FAULT),
        (Corner, {"deadlock": True}, 6, Exit.DEADLOCK),
    ],
)
def test_counterexample_is_shrunk_to_minimal_length(model, options, steps, code):
    result = quorate.simulate(model, seed=1, walks=100_000, **options)
    assert result.exit_code == code
    assert len(result.trace) == 1 + steps


def test_simulation_without_a_violation_is_inconclusive():
    result = quorate.simulate(Corner, seed=1, walks=2_000)
    assert (result.exit_code, result.verdict.name) == (Exit.INCONCLUSIVE, "inconclusive")
    assert not result
    assert (result.walks.count, result.walks.longest, result.walks.steps) == (2_000, 6, 12_000)
    assert result.states.terminal == 2_000


def test_uncovered_actions_variables_and_conditions_are_reported():
    result = quorate.simulate(Locks, seed=1, walks=3_000, depth=40)
    assert [stats.name for stats in result.actions if not stats.generated] == ["rest"]
    assert result.unchanged == ("quiet",)
    assert [(item.name, item.verdict.name) for item in result.properties] == [
        ("half_open", "holds"),
        ("deafening", "inconclusive"),
    ]
    assert 2 in result.properties["half_open"].witness[-1].state.dial.values()
    assert {point.condition: point.suspicion for point in result.coverage}["self.noise > 50"] == "never true"
    assert result.cuts


class Draws(Model):
    """One step, of one of two actions, one of which has four choices."""

    drawn = Int(0, 5, init=0)

    @action()
    def one(self):
        require(self.drawn == 0)
        self.drawn = 1

    @action(which=Int(2, 5))
    def another(self, which):
        require(self.drawn == 0)
        self.drawn = which


def walker(model, depth):
    kernel = build_kernel(compile_model(model), None)
    return Walker(kernel, 7, depth), kernel, [kernel.codec.encode(state) for state in model.initial_states()]


class Climbs(Model):
    height = Int(0, 9, init=0)

    @action()
    def climb(self):
        require(self.height < 9)
        self.height += 1

    @invariant
    def is_low(self):
        return self.height < 3


def test_visits_continue_after_the_violation_that_ends_the_results():
    taker, _, starts = walker(Climbs(), 6)
    block = walks.WalkBlock(0, 4, starts)
    visited = []
    results = taker.visit_block(block, lambda states: visited.extend(map(tuple, states)))
    assert results.failure.steps == 3
    assert results == taker.run_block(block)
    assert visited == [(height,) for height in range(7)]


def test_an_action_is_drawn_first_and_then_its_arguments():
    """An action with many argument choices must not crowd out the other actions."""
    taker, _, starts = walker(Draws(), 1)
    block = walks.WalkBlock(0, 1, starts)
    ends = [taker.replay_walk(block, number, 1)[-1][0] for number in range(8_000)]
    shares = [ends.count(value) / len(ends) for value in range(1, 6)]
    # The weights are powers of two, drawn from the same distribution for both actions.
    assert shares == pytest.approx([1 / 2, *[1 / 8] * 4], abs=0.02)


class Starts(Corner):
    @init(x=Int(0, 3), y=Int(0, 3))
    def anywhere(self, x, y):
        require(x != y)
        self.x, self.y = x, y


def test_each_walk_is_a_valid_execution_and_replays_outside_its_batch():
    model = Starts()
    taker, kernel, initial = walker(model, 4)
    batched = {}
    block = walks.WalkBlock(0, 50, initial)
    for steps, active in taker._step_in_lockstep(block):
        for slot in range(active):
            number = taker.walks[slot * walks.WalkField.CELLS]
            batched[number, steps] = tuple(taker.states[slot * taker.words : (slot + 1) * taker.words])
    starts = set()
    for number in range(50):
        path = taker.replay_walk(block, number, 4)
        assert path == [batched[number, steps] for steps in range(len(path))]
        states = [kernel.codec.decode(words, model._meta.variables) for words in path]
        starts.add(states[0])
        assert states[0] in model.initial_states()
        for old, new in itertools.pairwise(states):
            assert new in [step.state for step in model.successors(old)]
    assert len(starts) == 12


class Anywhere(Model):
    """It begins in any of nearly 16 million states."""

    Lamp = Node(6)
    hue = Map(Lamp, Int(0, 15), init=...)

    @init(hue=Map(Lamp, Int(0, 15)))
    def shone(self, hue):
        require(sum(hue[lamp] for lamp in self.Lamp) > 20)
        self.hue = hue

    @action(lamp=Lamp)
    def dim(self, lamp):
        require(self.hue[lamp] > 0)
        self.hue[lamp] -= 1

    @invariant
    def some_light(self):
        return sum(self.hue[lamp] for lamp in self.Lamp) > 20 or any(self.hue[lamp] == 0 for lamp in self.Lamp)


@pytest.mark.slow
def test_initial_states_are_sampled_if_too_many_to_enumerate():
    first, again, other = (quorate.simulate(Anywhere, seed=seed, walks=2_000) for seed in (1, 1, 2))
    assert first.trace == again.trace != other.trace
    assert first.exit_code == Exit.SAFETY


class Crowded(Locks):
    @constraint
    def calm(self):
        return self.noise < 4


@pytest.mark.slow
def test_walks_stay_within_constraints(monkeypatch):
    monkeypatch.setattr(walks, "BUFFER_CAPACITY", 2)
    result = quorate.simulate(Crowded, seed=1, walks=2_000, properties=["half_open"])
    assert result.cuts[0].condition == "calm"


@pytest.mark.slow_after_first
@pytest.mark.never_demoted
@pytest.mark.parametrize("bug", ["paxos:HalfIsEnough", "two-phase-commit:EagerCommit", "raft-election:ForgetfulVoter"])
def test_known_bugs_are_found(bug):
    model = find_model(bug)
    result = quorate.simulate(model(**model.expected.found_at), seed=1, walks=50_000)
    shortest = quorate.check(model(**model.expected.found_at), properties=[result.trace.property])
    assert len(shortest.trace) <= len(result.trace) <= len(shortest.trace) + 2


class Arrives(Model):
    """Asks about runs only."""

    x = Int(0, 3, init=0)

    @action()
    def go(self):
        require(self.x < 3)
        self.x += 1

    @eventually
    def arrives(self):
        return self.x == 3


def test_temporal_properties_are_not_simulated():
    result = quorate.simulate(Arrives, seed=1, walks=10)
    assert (result.exit_code, result.properties) == (Exit.VACUOUS, ())
    with pytest.raises(ParameterError, match="arrives"):
        quorate.simulate(Arrives, seed=1, walks=10, properties=["arrives"])


class Stuck(Corner):
    """Nothing can ever happen."""

    x = Int(0, 3, init=3)
    y = Int(0, 3, init=3)


class Unborn(Starts):
    """No state is an initial one."""

    @init(x=Int(0, 3), y=Int(0, 3))
    def anywhere(self, x, y):
        require(x > y and y > x)


@pytest.mark.parametrize("model", [Stuck, Unborn])
def test_model_without_steps_or_initial_states_is_vacuous(model):
    assert quorate.simulate(model, seed=1, walks=10).exit_code == Exit.VACUOUS


def test_bad_input_is_refused():
    for wrong in ({"depth": 0}, {"threads": 0}, {"max_time": 0.0}, {"walks": 0}):
        with pytest.raises(UsageError):
            quorate.simulate(Corner, **wrong)


def test_interrupt_returns_a_partial_result():
    polls = itertools.count()
    result = quorate.simulate(Locks, seed=1, interrupted=lambda: next(polls) > 20, threads=1)
    assert result.exit_code == Exit.INCONCLUSIVE
    assert result.walks.count > 0


class Waiting(Model):
    """One property of states, and one of runs, which walks cannot decide: they once said nothing of it."""

    n = Int(0, 2, init=0)

    @action(fair="weak")
    def step(self):
        require(self.n < 1)
        self.n += 1

    @invariant
    def small(self):
        return self.n <= 2

    @eventually
    def gets_there(self):
        return self.n == 2


def test_unchecked_temporal_property_is_listed_as_inconclusive():
    result = quorate.simulate(Waiting, seed=1, walks=10)
    assert {item.name: item.verdict.name for item in result.properties} == {
        "small": "inconclusive", "gets_there": "inconclusive",
    }  # fmt: skip
    assert "gets_there" in str(result)
    assert [item.name for item in quorate.simulate(Waiting, seed=1, walks=10, properties=["small"]).properties] == [
        "small"
    ]


class TwoWaysDown(Model):
    """Without `block`, which the shrinker removes, `slip` violates the invariant too and precedes `fall`."""

    x = Int(0, 2, init=0)
    blocked = Int(0, 1, init=0)

    @action
    def block(self):
        require(self.x == 0)
        self.blocked = 1

    @action
    def climb(self):
        require(self.x < 2)
        self.x += 1

    @action
    def slip(self):
        require(self.x == 2 and self.blocked == 0)
        self.x = 1

    @action
    def fall(self):
        require(self.x == 2)
        self.x = 0

    @of_steps
    def never_falls(self, new):
        return new.x >= self.x


class SlipFails(TwoWaysDown):
    def slip(self):
        require(self.x == 2 and self.blocked == 0)
        self.x += 1


class UndefinedUnlessBlocked(TwoWaysDown):
    @constraint
    def defined(self):
        return self.x < 2 or 1 // self.blocked == 1


@pytest.mark.slow_after_first
@pytest.mark.parametrize("model", [TwoWaysDown, SlipFails, UndefinedUnlessBlocked])
def test_a_shrunk_walk_may_pass_another_failure(monkeypatch, model):
    """The kernel stops at a state's first failing step, so it could not repeat the later step of a shrunk walk."""
    monkeypatch.setattr(shrink, "_shrink_by_shortcuts", lambda kernel, failure, *_: failure)
    traces = [quorate.simulate(model, seed=seed, walks=1, threads=1).trace for seed in range(6)]
    assert any(trace.steps[-1].action == "fall" for trace in traces)
