"""The search for a fair cycle among the first states of a model. Such a cycle is one of the whole graph too."""

from dataclasses import replace
from typing import NamedTuple

from quorate.compiler.build import ModelBuild
from quorate.data.results import CheckResult, PropertyResult
from quorate.data.verdict import Inconclusive, Violated
from quorate.language.properties.base import Property
from quorate.search.exploration import Exploration
from quorate.search.options import SearchOptions

LAST_LOOK_STATES = 50_000
LAST_LOOK_SECONDS = 1.0
"""The budget after a search has run out of time or memory."""
MIN_STATES = 100


class PartialGraph(NamedTuple):
    """The temporal properties that are `violated`, after expanding `states` with so many `steps`."""

    violated: list[PropertyResult]
    states: int
    steps: int
    can_grow: bool


def search_partial_graph(
    build: ModelBuild, selected: tuple[Property, ...], options: SearchOptions, max_states: int
) -> PartialGraph:
    own = SearchOptions(replace(options.limits, max_states=max_states), options.interrupted, keep_going=True, threads=1)
    with Exploration(build, selected, own, may_interpret=True) as run:
        verdicts, _ = run.explore()
        results = verdicts.decide_liveness()
        violated = [replace(item, method="the partial graph") for item in results if isinstance(item.verdict, Violated)]
        return PartialGraph(violated, run.search.stats.expanded, run.search.generated, run.search.is_at_limit)


def with_last_look(
    result: CheckResult, build: ModelBuild, selected: tuple[Property, ...], options: SearchOptions
) -> CheckResult:
    """Look for a liveness violation after a search that has run out of time or memory, and has been closed."""
    if not any(
        prop.is_temporal and isinstance(result.properties[prop.name].verdict, Inconclusive) for prop in selected
    ):
        return result
    options = replace(options, limits=replace(options.limits, max_time=LAST_LOOK_SECONDS))
    states = min(result.states.distinct, LAST_LOOK_STATES)
    found = search_partial_graph(build, selected, options, max(MIN_STATES, states))
    if not found.can_grow and not found.violated and found.states >= MIN_STATES:
        # Another limit came first, and only a search that ends at its number of states yields a graph.
        found = search_partial_graph(build, selected, options, found.states // 2)
    return result.with_answers(found.violated)
