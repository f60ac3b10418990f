"""Joins beside the leading search. They only prove: after an alarm, the other engines continue without them.

Joins (decision 33) over-approximate the reachable states, so an *alarm*, a failure in their search, may be spurious.
The same holds for the goals and the sends that they reach. A proof therefore ends the check only once real runs, of the
leading search or of random walks, have reached each goal and have shown that no send is always pruned.
"""

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from typing import Any

from quorate.analyses.check.auto.covering import CoveringEngine
from quorate.analyses.check.auto.default_network import WAITING_WORK, DefaultNetworkEngine, properties_of
from quorate.analyses.check.auto.related_models import (
    consuming_networks,
    needs_complete_search,
    overflow_advice,
)
from quorate.analyses.check.auto.relaxation import relaxed_build
from quorate.analyses.check.auto.side_engine import SideEngine
from quorate.analyses.check.auto.work import SECOND, work_of_steps
from quorate.analyses.cover.joined_space import JoinedSpace, JoinRun, plan_joins
from quorate.analyses.cover.refusals import validate_cover_code
from quorate.analyses.cover.space import CoverRun
from quorate.compiler import ir
from quorate.data.errors import QuorateError, UsageError, join_names
from quorate.data.reasons.size_advice import SizeAdvice
from quorate.data.results import CheckResult, PropertyResults
from quorate.data.verdict import Holds, HoldsWithinBounds
from quorate.language.loading.property_selection import non_temporal_properties
from quorate.search.cover.joins.plan import without_network_readers
from quorate.search.exploration import SearchRun
from quorate.search.options import SearchOptions

EARLY_WORK = 2 * SECOND
"""The engine of `default_network.py` is faster where it suffices, so joins wait until it has done this much work."""
WORK_BEFORE_BOOST = 1 * SECOND
"""The work after which joins may set `is_reducing`, for which `policy.py` gives them a larger share of the time."""
MAX_WALKING_WORK = 10 * SECOND
"""How long random walks look for goals and for sends with room, once the invariants are proved."""


def may_join(leader: SearchRun[Any]) -> bool:
    # Without an invariant, only the asserts count, and joins cannot tell whether a run reaches any.
    has_subject = any(prop.is_any_invariant for prop in leader.selected)
    # The check for a cycle of locks is compiled as an invariant, but only the exact search reports it.
    return has_subject and bool(consuming_networks(leader.model)) and leader.compiled == leader.selected


def joinable_system(leader: SearchRun[Any]) -> ir.System:
    """Return the system of a check, without any guards that read a bag or a queue. Raises UsageError.

    Omitting guards only adds runs (`relaxation.py`), so a proof carries over.
    """
    system = leader.kernel.system
    validate_cover_code(leader.model, system)
    if leader.is_interpreted:
        return system
    try:
        plan_joins(leader.model, system, {})
    except UsageError:
        networks = tuple(consuming_networks(leader.model))
        indices = {index for index, (name, _) in enumerate(system.variables) if name in networks}
        names = [prop.name for prop in without_network_readers(system.properties, indices, {})]
        with suppress(QuorateError):
            if (relaxed := relaxed_build(leader.build, networks, names, keeps_clear=True)) is not None:
                return relaxed.system(properties_of(relaxed, names))
        raise
    return system


class JoinsEngine(CoveringEngine):
    method = "joins"
    _proof: JoinedSpace | None = None
    _obstacle: str | None = None
    _walking_work = 0.0

    def is_held_back(self, engines: Iterable[SideEngine]) -> bool:
        rivals = (engine for engine in engines if isinstance(engine, DefaultNetworkEngine) and engine.is_running)
        return any(rival.work < EARLY_WORK for rival in rivals)

    def _new_run(self, options: SearchOptions) -> CoverRun:
        return JoinRun(self.exact, joinable_system(self.exact), options)

    def _advance(self) -> CoverRun | None:
        if self._proof is not None:
            self.work += WAITING_WORK
            return self._pass_if_runs_are_known(self._proof)
        safety = non_temporal_properties(self.exact.selected)
        if safety and all(prop.name in self.answers for prop in safety):
            self.close()
            return None
        winner = super()._advance()
        self.is_reducing = self.is_running and self._is_promising()
        return winner

    def _is_promising(self) -> bool:
        """Return True if joins may end the check, and are as deep as the leading search with less work."""
        assert self.run is not None
        is_deep = self.run.search.cover.engine.depth >= self.exact.search.stats.depth
        is_due = self._proof is None and self.work > WORK_BEFORE_BOOST
        return is_deep and is_due and not needs_complete_search(self.exact)

    def _use(self, run: CoverRun, space: Any) -> CoverRun | None:
        """Answer the invariants that a complete search has proved. Continue only if just goals remain."""
        self._proof = space
        results = run.finish(None).verdicts.replay_safety(deadlock=False).declared
        passed = [item for item in results if isinstance(item.verdict, Holds | HoldsWithinBounds)]
        # A check in which some send is always pruned is inconclusive (`search/pruned_sends.py`).
        self._answer(item for item in passed if item.name in space.proved and not space.lacks_room)
        others = (prop for prop in run.selected if prop.name not in space.proved)
        if needs_complete_search(self.exact) or any(prop.kind != "reachable" for prop in others):
            self.close()
            return None
        return self._pass_if_runs_are_known(space)

    def _pass_if_runs_are_known(self, space: JoinedSpace) -> CoverRun | None:
        """Look for the missing real runs for one turn. Return the run of joins once none is missing."""
        if not self.is_alone:
            space.learn_from(self.exact.search)
        if space.needs_runs and self._walking_work < MAX_WALKING_WORK:
            results = space.walk()
            work = work_of_steps(space.kernel, results.walks + sum(results.taken), sum(results.counts[1::2]))
            self._walking_work += work
            self.work += work
        elif space.needs_runs and self.is_alone:
            self.close()
        if space.needs_runs:
            return None
        self.is_running = False
        return self.run

    def complete(self, result: CheckResult) -> CheckResult:
        items = (item if item.kind == "reachable" else replace(item, method=self.method) for item in result.properties)
        return replace(result, properties=PropertyResults(items))

    def _give_up(self, error: QuorateError) -> None:
        self._obstacle = f"Joins do not help: {error.message}."

    def advise(self, advice: SizeAdvice) -> SizeAdvice:
        if self._proof is None:
            return replace(advice, obstacle=self._obstacle or advice.obstacle)
        proved = self._proof.proved
        remaining = [prop.name for prop in self.exact.selected if prop.name not in proved]
        news = None
        if proved and remaining:
            news = f"Joins have proved {join_names(sorted(proved))}, and leave {join_names(remaining)} to this search."
        return overflow_advice(self.exact.model, replace(advice, obstacle=news))
