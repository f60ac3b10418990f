"""The choice of the engines that run beside an exact search, and the two that only look for violations."""

from contextlib import ExitStack, closing
from dataclasses import replace
from functools import cached_property, partial

from quorate.analyses.check.auto.covering import CoveringEngine
from quorate.analyses.check.auto.default_network import DefaultNetworkEngine, default_network_build
from quorate.analyses.check.auto.joins import JoinsEngine, may_join
from quorate.analyses.check.auto.side_engine import SideEngine
from quorate.analyses.check.auto.smaller_sizes import KINDS_WITHOUT_LASSOS, SmallerSizesEngine
from quorate.analyses.check.auto.work import GRAPH_FACTOR, SECOND, work_of_steps
from quorate.analyses.check.partial_graph import search_partial_graph
from quorate.analyses.cover.refusals import can_cover, covering_applies
from quorate.analyses.simulate.random_search import RandomWalkSearch
from quorate.analyses.simulate.shrink import shrink_failure
from quorate.analyses.simulate.simulate import DEFAULT_DEPTH
from quorate.analyses.simulate.walks import WalkBlock, Walker
from quorate.data.results import PropertyResult
from quorate.data.verdict import Violated
from quorate.language.loading.property_selection import non_temporal_properties
from quorate.search.exploration import Exploration
from quorate.search.options import SearchOptions
from quorate.search.verdicts import CheckResultBuilder

SEED = 1
WALKS_PER_TURN = 64
FIRST_GRAPH_STATES = 2_000
GRAPH_GROWTH = 4


class _WalkEngine(SideEngine):
    method = "random walks"
    work = 0.05 * SECOND

    @cached_property
    def walker(self) -> Walker:
        return Walker(self.exact.kernel, SEED, DEFAULT_DEPTH, deadlock=self.exact.options.deadlock)

    @cached_property
    def search(self) -> RandomWalkSearch:
        exact = self.exact
        options = SearchOptions(exact.options.limits, exact.options.interrupted, exact.options.deadlock, threads=1)
        start = exact.initial
        search = RandomWalkSearch(
            exact.kernel, start.states, start.dropped, options, seed=SEED, depth=DEFAULT_DEPTH, walks=1
        )
        search.block_size = WALKS_PER_TURN
        safety = non_temporal_properties(exact.compiled)
        search.shrink = partial(shrink_failure, exact.model, exact.kernel, safety, deadlock=options.deadlock)
        return search

    def _advance(self) -> None:
        exact = self.exact
        search = self.search
        results = self.walker.run_block(
            WalkBlock(search.first_walk, WALKS_PER_TURN, search.initial), search.interrupted
        )
        self.work += work_of_steps(exact.kernel, WALKS_PER_TURN + sum(results.taken), sum(results.counts[1::2]))
        if results.failure is None:
            search.first_walk += WALKS_PER_TURN
            return
        # Take the same walks again, this time to shrink and report the failure.
        search.max_walks = search.first_walk + WALKS_PER_TURN
        search.run()
        builder = CheckResultBuilder(exact.model, exact.kernel, search, exact.compiled, None, {}, exact.cache_dir)
        declared, implicit = builder.replay_safety(deadlock=search.deadlock)
        self._answer(item for item in (*declared, *implicit) if isinstance(item.verdict, Violated))
        self.close()


class _CycleEngine(SideEngine):
    method = "the partial graph"
    work = 0.05 * SECOND
    states = FIRST_GRAPH_STATES

    def _advance(self) -> None:
        exact = self.exact
        limits = self._remaining_limits()
        found = search_partial_graph(exact.build, exact.selected, replace(exact.options, limits=limits), self.states)
        self._answer(found.violated)
        # A turn cannot be divided, so the next one is paid for in advance.
        self.work += GRAPH_GROWTH * GRAPH_FACTOR * work_of_steps(exact.kernel, found.states, found.steps)
        self.states *= GRAPH_GROWTH
        if not found.can_grow:
            self.close()


def side_engines(exact: Exploration, answers: dict[str, PropertyResult], stack: ExitStack) -> list[SideEngine]:
    """Return the engines that apply to a check. `stack` closes them."""
    if exact.initial.stopped is not None:
        return []
    kinds: dict[type[SideEngine], bool] = {
        CoveringEngine: _can_cover_some_property(exact),
        DefaultNetworkEngine: default_network_build(exact) is not None,
        JoinsEngine: may_join(exact),
        SmallerSizesEngine: _can_search_smaller_sizes(exact),
        _WalkEngine: bool(exact.initial.states) and not exact.options.keep_going,
        _CycleEngine: any(prop.is_temporal for prop in exact.selected),
    }
    return [stack.enter_context(closing(kind(exact, answers))) for kind, applies in kinds.items() if applies]


def _can_search_smaller_sizes(exact: Exploration) -> bool:
    """Return False unless such a search checks all the safety that the check selects, and some property."""
    has_subject = not exact.selected or any(prop.kind not in KINDS_WITHOUT_LASSOS for prop in exact.selected)
    return has_subject and not (exact.options.keep_going or exact.options.deadlock)


def _can_cover_some_property(exact: Exploration) -> bool:
    selected = tuple(prop for prop in exact.selected if can_cover(exact.build, prop))
    if exact.options.deadlock or (exact.selected and not selected):
        return False
    return covering_applies(exact.build, selected)
