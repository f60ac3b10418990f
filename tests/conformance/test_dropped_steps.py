"""Every engine checks invariants and step invariants on a step that a `@constraint` drops, as TLC does.

Regression: such a step was discarded unchecked, so a constraint hid exactly the states that showed a bug. The expected
results come from `brute_force`, which shares no code with Quorate.
"""

import itertools
from fractions import Fraction

import pytest

from quorate import (
    Int,
    Map,
    Message,
    Model,
    Network,
    Node,
    Param,
    action,
    bounded_check,
    check,
    constraint,
    init,
    invariant,
    mend,
    prove,
    reachable,
    receive,
    require,
    rerun,
    simulate,
    state_graph,
    step_invariant,
)
from quorate.compiler.build import ModelBuild
from quorate.data.errors import Exit, InternalError, UsageError
from quorate.data.verdict import HoldsWithinBounds, Proved, Violated
from quorate.execution.rerun_outcome import Blocked, Still

pytestmark = pytest.mark.never_sampled

BUDGET = 3
SAFE = {"start": 0, "max_total": 9, "max_peak": 9, "max_jump": 9, "pole": 9}


class Loads(Model):
    """Servers take on load, one or two units at a time. The search ends beyond a total of `BUDGET`."""

    start = Param(0)
    max_total = Param(9)
    max_peak = Param(9)
    max_jump = Param(9)
    pole = Param(9)
    Server = Node(3)
    Job = Message(dst=Server)

    load = Map(Server, Int(0, 5), init=0)
    noise = Int(0, 1, init=0)
    network = Network(Job)

    @init(first=Server, is_loaded=Int(0, 1))
    def begin(self, first, is_loaded):
        self.load = {i: self.start * is_loaded if i == first else 0 for i in self.Server}

    def total(self):
        return sum(self.load[i] for i in self.Server)

    @constraint
    def within_budget(self):
        return self.total() <= BUDGET

    @action(i=Server)
    def assign(self, i):
        self.network.send(self.Job(dst=i))

    @receive(Job)
    def work(self, m):
        self.load[m.dst] += 1

    @action(i=Server)
    def burst(self, i):
        require(self.total() == BUDGET)
        self.load[i] += 2

    @action
    def flip(self):
        self.noise = 1 - self.noise

    @invariant
    def total_is_low(self):
        return self.total() <= self.max_total

    @invariant
    def peak_is_low(self):
        return all(self.load[i] <= self.max_peak for i in self.Server)

    @invariant
    def has_ratio(self):
        return 10 // (self.pole - self.total()) <= 10

    @step_invariant
    def grows_slowly(self, new):
        return new.total() - self.total() <= self.max_jump


class InterpretedAction(Loads):
    @receive(Loads.Job)
    def work(self, m):
        self.load[m.dst] += int(Fraction(2, 2))


class InterpretedInvariant(Loads):
    @invariant
    def total_is_low(self):
        return Fraction(self.total(), 1) <= self.max_total


def brute_force(start, max_total, max_peak, max_jump, pole):
    """Return the number of states of `Loads`, and the states on a shortest counterexample of each failing property."""
    loads = {(0, 0, 0), *itertools.permutations((start, 0, 0))}
    level = {(load, frozenset(), 0) for load in loads}
    seen, shortest = set(), {}
    for depth in itertools.count(1):
        for load, _, _ in level:
            holds = {"total_is_low": sum(load) <= max_total, "peak_is_low": max(load) <= max_peak}
            for name, value in {**holds, "has_ratio": sum(load) != pole}.items():
                if not value:
                    shortest.setdefault(name, depth)
        kept = {state for state in level if sum(state[0]) <= BUDGET} - seen
        if not kept:
            return len(seen), shortest
        seen |= kept
        level = set()
        for (load, jobs, noise), i in itertools.product(kept, range(3)):
            level |= {(load, jobs | {i}, noise), (load, jobs, 1 - noise)}
            for amount in [1] * (i in jobs) + [2] * (sum(load) == BUDGET):
                level.add(((*load[:i], load[i] + amount, *load[i + 1 :]), jobs, noise))
                if amount > max_jump:
                    shortest.setdefault("grows_slowly", depth + 1)
    raise AssertionError


FAILING = {
    "invariant": {"max_total": 3},
    "only-after-burst": {"max_peak": 4},
    "step-invariant": {"max_jump": 1},
    "error": {"pole": 5},
    "initial-state": {"start": 4, "max_peak": 3},
    "error-in-initial-state": {"start": 4, "pole": 4},
}
SEARCHES = {
    "exact": lambda model, _, **options: check(model, strategy="exact", symmetry=False, threads=1, **options),
    "symmetry": lambda model, _, **options: check(model, strategy="exact", threads=2, **options),
    "auto": lambda model, _, **options: check(model, z3_time=0.1, **options),
    "audit": lambda model, _, **options: check(model, audit=True, **options),
    "store": lambda model, folder, **options: check(model, store=folder, **options),
    "cover": lambda model, _, **options: check(model, strategy="cover", **options),
    "reduce": lambda model, _, **options: check(model, reduce=True, **options),
    "python-action": lambda model, _, **options: check(InterpretedAction(**values_of(model)), **options),
    "python-invariant": lambda model, _, **options: check(InterpretedInvariant(**values_of(model)), **options),
}
INCOMPLETE = {
    "walks": lambda model, _: simulate(model, seed=1, walks=200),
    "bmc": lambda model, _: bounded_check(model, max_depth=7),
}


def values_of(model):
    return {name: getattr(model, name) for name in SAFE}


def failures(result):
    """Return the trace of each property that is false or has no value."""
    traces = [prop.verdict.trace for prop in result.properties if isinstance(prop.verdict, Violated)]
    return {trace.property or trace.fault.action: trace for trace in traces}


@pytest.fixture(autouse=True)
def like_a_large_search(every_optimization, monkeypatch):
    """Also make a disk search reconstruct its traces from the files."""
    monkeypatch.setattr("quorate.search.batches.MAX_BLOCK_SIZE", 4)
    monkeypatch.setattr("quorate.analyses.disk_search.explore.estimate_memory", lambda words, count: float("inf"))
    monkeypatch.setattr("quorate.analyses.disk_search.search_directory.sync_to_disk", lambda path: None)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("case", FAILING)
@pytest.mark.parametrize("engine", SEARCHES | INCOMPLETE)
def test_failure_in_a_dropped_step_is_found_and_reruns(engine, case, tmp_path):
    values = SAFE | FAILING[case]
    model = Loads(**values)
    found = failures((SEARCHES | INCOMPLETE)[engine](model, tmp_path))
    assert {name: len(trace) for name, trace in found.items()} == brute_force(**values)[1]
    [trace] = found.values()
    assert isinstance(rerun(model, trace).outcome, Still)
    assert not isinstance(rerun(Loads(**SAFE | {"start": values["start"]}), trace).outcome, Still)


@pytest.mark.slow
@pytest.mark.parametrize("engine", SEARCHES)
@pytest.mark.parametrize(
    "failing",
    [{}, {"max_total": 3, "max_peak": 4}, {"max_total": 1, "max_peak": 3}, {"start": 4, "max_total": 3, "max_peak": 4}],
)
def test_keep_going_finds_each_violation_and_counts_no_dropped_state(engine, failing, tmp_path):
    values = SAFE | failing
    count, shortest = brute_force(**values)
    result = SEARCHES[engine](Loads(**values), tmp_path, keep_going=True)
    assert {name: len(trace) for name, trace in failures(result).items()} == shortest
    assert isinstance(result.properties["grows_slowly"].verdict, HoldsWithinBounds)
    if engine not in ("cover", "reduce"):
        assert result.states.distinct == count
        assert result.states == check(Loads(**SAFE | {"start": values["start"]}), strategy="exact").states


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["exact", "cover", "reduce", "walks", "bmc"])
def test_dropped_state_is_no_witness_and_has_no_steps(engine, tmp_path):
    class WithGoal(Loads):
        @reachable
        def over_budget(self):
            return self.total() > BUDGET

    # Only a step from a dropped state could exceed this total.
    result = (SEARCHES | INCOMPLETE)[engine](WithGoal(start=4, max_total=5), tmp_path)
    assert not failures(result)
    assert result.properties["over_budget"].witness is None


@pytest.mark.slow
@pytest.mark.parametrize("case", FAILING)
@pytest.mark.parametrize("k", [1, 2])
def test_proof_assumes_the_constraint_only_before_the_step(case, k):
    values = SAFE | FAILING[case]
    result = prove(Loads(**values), properties=list(brute_force(**values)[1]), k=k, workers=1)
    assert result.exit_code != Exit.HOLDS
    assert not isinstance(result.verdict, Proved)


@pytest.mark.slow
def test_proof_still_assumes_the_constraint():
    assert isinstance(prove(Loads(max_total=5), properties=["total_is_low"], workers=1).verdict, Proved)


@pytest.mark.slow
@pytest.mark.parametrize("failing", [{"max_total": 3}, {"max_jump": 1}, {"start": 5, "max_peak": 4, "max_total": 9}])
def test_recheck_notices_a_search_that_misses_it(failing, monkeypatch):
    monkeypatch.setattr("quorate.search.python_parts.runs._ConditionRunner._holds", lambda *_: True)
    monkeypatch.setattr("quorate.search.initial_states._first_violations", lambda *_: ())
    monkeypatch.setattr("quorate.analyses.check.recheck.recheck.CALL_COST", 0)
    model = Loads(**failing)
    with pytest.raises(InternalError, match="is violated"):
        check(ModelBuild(model, interpreted=[prop.name for prop in model._meta.model_properties()]), z3_time=0.1)


@pytest.mark.slow
def test_trace_is_blocked_if_a_constraint_drops_an_earlier_state():
    class Tighter(Loads):
        @constraint
        def below_budget(self):
            return self.total() < BUDGET

    assert isinstance(rerun(Tighter(max_total=3), check(Loads(max_total=3)).trace).outcome, Blocked)


@pytest.mark.slow
@pytest.mark.parametrize("failing", [{"max_peak": 4}, {"max_jump": 1}])
def test_dropped_step_can_end_a_scenario_but_not_continue_it(failing):
    assert failures(check(Loads(**failing), along="..., burst"))
    assert not failures(check(Loads(**failing), along="..., burst, flip"))


@pytest.mark.slow
def test_mend_repairs_nothing_while_a_dropped_initial_state_is_wrong():
    with pytest.raises(UsageError, match="initial state"):
        mend(Loads(start=4, max_peak=3))


@pytest.mark.slow
def test_graph_has_only_the_dropped_states_that_show_a_violation():
    count, _ = brute_force(**SAFE)
    assert len(state_graph(Loads()).nodes) == count
    # One server has the whole budget and a burst. It has a job, each other server may have one, and `noise` is free.
    assert len(state_graph(Loads(max_peak=4)).nodes) == count + 3 * 4 * 2


@pytest.mark.slow
@pytest.mark.parametrize("case", ["invariant", "step-invariant", "error", "initial-state"])
def test_command_saves_shows_and_reruns_the_trace(quorate, case, tmp_path):
    assignments = [word for name, value in FAILING[case].items() for word in ("-p", f"{name}={value}")]
    expected = Exit.MODEL_FAULT if case == "error" else Exit.SAFETY
    outcome = quorate("check", f"{__file__}:Loads", *assignments, "--out", tmp_path, "--report", tmp_path / "a.html")
    assert (outcome.code, outcome.err) == (expected, "")
    [saved] = tmp_path.rglob("*.trace.json")
    assert quorate("show", saved, "--out", tmp_path / "a.svg").code == 0
    assert quorate("show", saved, "--model", f"{__file__}:Loads").code == expected
