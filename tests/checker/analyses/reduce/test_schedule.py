"""The interleaving of the dead-cell analysis with a search."""

import time
from math import comb
from types import SimpleNamespace

import pytest

from quorate import check
from quorate.analyses.reduce import schedule
from quorate.analyses.reduce.dead_cells.sweep import DeadCellAnalysis, sweep_dead_cells
from quorate.analyses.reduce.schedule import RestartWithRules, SweepSchedule, forecast_states
from quorate.compiler.build import ModelBuild
from quorate.host.deadline import Deadline
from quorate.language.loading.finder import find_model
from quorate.language.loading.property_selection import select_properties
from quorate.search.limits import Limits

SECONDS_PER_STATE = 1e-6


class Simulation:
    """A search with given level sizes, and an analysis that uses all its time and proves `rules` in its first turn."""

    is_finished = False
    lost_units = 0
    spent_units = 0

    def __init__(self, monkeypatch, rules=()):
        self.rules = rules
        self.search_seconds = 0.0
        self.analysis_seconds = 0.0
        monkeypatch.setattr(schedule, "seconds_per_state", lambda search: SECONDS_PER_STATE)

    def advance(self, deadline, units):
        self.spent_units += units
        self.analysis_seconds += units / schedule.UNITS_PER_SECOND

    def run(self, sizes):
        search = SimpleNamespace(
            stats=SimpleNamespace(expanded=0),
            store=SimpleNamespace(count=0),
            expander=SimpleNamespace(pause=lambda: None),
            level_ends=[],
            canonicalizer=None,
            symmetry_finder=None,
            limits=Limits(),
            start_time=0.0,
            interrupted=lambda: False,
        )
        SweepSchedule(lambda: self, 100_000).attach(search)
        for size in sizes:
            search.store.count += size
            search.level_ends.append(search.store.count)
            search.on_level()
            search.stats.expanded += size
            self.search_seconds += size * SECONDS_PER_STATE


def hypercube(bits):
    """Return the level sizes of a model that sets independent bits."""
    return [comb(bits, level) for level in range(bits + 1)]


@pytest.mark.parametrize("bits", range(10, 32, 2))
def test_a_fruitless_analysis_costs_a_fraction_of_the_search(bits, monkeypatch):
    simulation = Simulation(monkeypatch)
    simulation.run(hypercube(bits))
    assert simulation.analysis_seconds <= 0.3 * simulation.search_seconds + 1


@pytest.mark.parametrize("bits", [24, 26, 27])
def test_a_search_that_a_bound_ends_early_pays_little_for_its_forecast(bits, monkeypatch):
    """The first levels grow like those of a search that is about fifty times as long."""
    levels = hypercube(bits)
    reached = next(depth for depth in range(bits) if sum(levels[:depth]) > 2**bits / 200)
    simulation = Simulation(monkeypatch)
    simulation.run([*levels[:reached], *reversed(levels[:reached])])
    assert simulation.analysis_seconds <= 0.3 * simulation.search_seconds + 1


@pytest.mark.parametrize("depth", range(4, 12))
def test_an_early_violation_loses_at_most_the_advance(depth, monkeypatch):
    simulation = Simulation(monkeypatch)
    simulation.run(hypercube(40)[:depth])
    assert simulation.analysis_seconds <= 0.15 * simulation.search_seconds + 5.21


def test_only_a_long_search_restarts_and_does_so_early(monkeypatch):
    Simulation(monkeypatch, rules=["rule"]).run(hypercube(19))
    simulation = Simulation(monkeypatch, rules=["rule"])
    with pytest.raises(RestartWithRules):
        simulation.run(hypercube(30))
    assert simulation.search_seconds < 1


@pytest.mark.parametrize("depth", range(6, 24))
def test_the_forecast_of_a_bell_curve_does_not_overshoot_by_much(depth):
    sizes = hypercube(24)
    assert sizes[depth] <= forecast_states(sizes[: depth + 1]) <= 2 * sum(sizes[depth:])


@pytest.mark.slow
def test_an_interrupted_analysis_resumes_and_proves_the_same_places():
    model = find_model("paxos")(acceptors=2, ballots=2)
    system = ModelBuild(model).system(select_properties(model, ["agreement"]))
    initial = model.initial_states()[0]
    analysis = DeadCellAnalysis(system, initial)
    units = 10_000
    while not analysis.rules:
        analysis.advance(Deadline(), units)
        units *= 1.5
    assert analysis.lost_units
    assert not analysis.is_finished
    analysis.advance(Deadline())
    assert [rule.place for rule in analysis.rules] == [rule.place for rule in sweep_dead_cells(system, initial).rules]


@pytest.mark.full
def test_the_advance_covers_the_rules_of_a_large_paxos(monkeypatch):
    """Regression: the first turn was too short, and the search stored 15 million states before the second."""
    searches = []
    attach = SweepSchedule.attach
    monkeypatch.setattr(SweepSchedule, "attach", lambda self, search: (searches.append(search), attach(self, search)))
    result = check(find_model("paxos")(acceptors=7, ballots=3), properties=["agreement"], reduce=True)
    assert len(result.reductions[0].dead_cells) == 2
    assert max(search.stats.expanded for search in searches) < 1_000_000


@pytest.mark.slow
def test_the_analysis_runs_at_a_state_limit_even_if_it_has_earned_no_time():
    model = find_model("paxos")(acceptors=2, ballots=2)
    full = check(model, properties=["agreement"], reduce=True)
    limited = check(model, properties=["agreement"], reduce=True, max_states=full.states.distinct - 1)
    assert not full.reductions[0].dead_cells
    assert limited.reductions[0].dead_cells
    assert limited.verdict == full.verdict


@pytest.mark.slow
def test_state_counts_do_not_depend_on_the_clock(monkeypatch):
    monkeypatch.setattr("quorate.analyses.reduce.group_search.MIN_STATES_TO_SWEEP", 100)
    monkeypatch.setattr(schedule, "STEP_SECONDS", 1e-4)
    model = find_model("paxos")(acceptors=3, ballots=3)
    results = []
    for speed in (0.001, 1000):
        monkeypatch.setattr(time, "process_time", lambda speed=speed: speed * time.thread_time())
        results.append(check(model, properties=["agreement"], reduce=True, symmetry=False).reductions)
    assert results[0] == results[1]
    assert results[0][0].dead_cells
