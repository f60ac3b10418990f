"""Lazy explicit-state searches that support proofs by classifying CTIs and finding real violations."""

import sys
from collections.abc import Callable, Container, Sequence
from contextlib import ExitStack, suppress
from functools import cached_property, partial

from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.property_kinds import ViolationKind
from quorate.data.reasons.inconclusive import StoppedAtViolation
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive
from quorate.extension_table import BACK_ENDS
from quorate.host.deadline import Deadline
from quorate.language.fair_loss import default_networks
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.options import SearchOptions
from quorate.search.replay import TraceReplayer


def is_coverable(build: ModelBuild, properties: Sequence[Property]) -> bool:
    """Return True if the model has a default network, and a covering search can decide the properties."""
    # A browser does not load the covering search.
    if sys.platform in BACK_ENDS or not default_networks(build.model._meta.variables):
        return False
    from quorate.analyses.cover.refusals import covering_applies

    with suppress(LoadError):
        return covering_applies(build, properties)
    return False


class ReachableSet:
    """The states that a search reaches within `max_states` and the `deadline`, and the violations of `properties`
    among them. The search runs once, on first use. Use as a context manager."""

    def __init__(
        self, build: ModelBuild, properties: Sequence[Property], max_states: int | None, deadline: Deadline
    ) -> None:
        self.build, self.properties = build, tuple(properties)
        self.max_states, self.deadline = max_states, deadline
        self.hit_limit = False
        self._step_violations: dict[str, Callable[[], Trace]] = {}
        """A trace factory for each violated step invariant, by name."""
        self._exit_stack = ExitStack()

    def __enter__(self) -> ReachableSet:
        return self

    def __exit__(self, *_: object) -> None:
        self._exit_stack.close()

    def __contains__(self, state: State) -> bool:
        search = self.search
        return search.store.find(search.kernel.codec.encode(state)) >= 0

    @property
    def is_complete(self) -> bool:
        """True if the search visited every reachable state."""
        return self.search.is_fully_expanded and not self.hit_limit

    @property
    def search(self) -> BreadthFirstSearch:
        """The state space search, which does not stop at violations. It may be incomplete if it hit a limit."""
        return self._full_exploration.search

    def first_violated(self, names: Container[str]) -> str | None:
        """Return the first property in `names` that the search finds violated, or None."""
        violated = _violation_traces(self._first_violation_search)
        if violated and not any(name in names for name in violated):
            # One of the named properties may be violated deeper in the state space.
            violated = self._step_violations | _violation_traces(self._full_exploration)
        return next((name for name in violated if name in names), None)

    def first_violation_trace(self, names: Container[str]) -> Trace | None:
        """Return a shortest trace that violates one of the properties `names`, or None if the search finds none."""
        name = self.first_violated(names)
        if name is None:
            return None
        first = _violation_traces(self._first_violation_search)
        return first[name]() if name in first else self.violation_trace(name)

    def violation_trace(self, name: str) -> Trace | None:
        """Return a shortest trace that violates the named property, or None if the search finds none."""
        violated = self._step_violations | _violation_traces(self._full_exploration)
        return violated[name]() if name in violated else None

    def failure_trace(self) -> Trace | None:
        """Return a shortest trace to a step that fails, if the search finds one."""
        run = self._full_exploration
        for event in run.search.stats.violations:
            is_step_failure = event.kind == "fault" and event.action is not None and event.property is None
            # An integer beyond 2**61 is a limit of the kernel, not a failure of the model.
            if is_step_failure and run.kernel.system.sites[event.site or 0].kind != "overflow":
                return TraceReplayer(run.model, run.kernel, run.search, run.selected).counterexample(event)
        return None

    @property
    def never_fails(self) -> bool:
        """True if the search visited all reachable states without a fault."""
        return self.is_complete and not any(violation.kind == "fault" for violation in self.search.stats.violations)

    @cached_property
    def _first_violation_search(self) -> Exploration:
        return self._explore(self.properties, keep_going=False)

    @cached_property
    def _full_exploration(self) -> Exploration:
        run: Exploration | None = vars(self).get("_first_violation_search")
        if run is None or run.search.stats.violations or run.initial.violations:
            run = self._explore(self.properties, keep_going=True)
        # A violated step invariant aborts the search, so restart without that property.
        while violated := _violation_traces(run, "step_invariant"):
            self._step_violations |= violated
            run = self._explore(tuple(prop for prop in run.selected if prop.name not in violated), keep_going=True)
        return run

    def _explore(self, properties: tuple[Property, ...], *, keep_going: bool) -> Exploration:
        limits = Limits(self.max_states, max_memory=default_memory_limit())
        run = Exploration(self.build, properties, SearchOptions(limits, self.deadline, keep_going=keep_going))
        self._exit_stack.enter_context(run)
        self.hit_limit |= run.run() not in (None, Inconclusive(StoppedAtViolation()))
        return run


def _violation_traces(run: Exploration, *kinds: ViolationKind) -> dict[str, Callable[[], Trace]]:
    """Map the name of each violated property of the given `kinds` (default: all invariants) to a trace factory."""
    replay = TraceReplayer(run.model, run.kernel, run.search, run.selected)
    found = (*run.search.stats.violations, *run.initial.violations)
    violations = [v for v in found if v.kind in (kinds or ("invariant", "step_invariant"))]
    return {
        run.selected[v.property].name: partial(replay.counterexample, v) for v in violations if v.property is not None
    }


class StateSpaceCache:
    """A cache of the reachable states of each instance of a model. Use as a context manager."""

    def __init__(self, properties: Sequence[Property]) -> None:
        self.properties = properties
        self._by_build: dict[ModelBuild, ReachableSet] = {}

    def __enter__(self) -> StateSpaceCache:
        return self

    def __exit__(self, *_: object) -> None:
        for reachable in self._by_build.values():
            reachable.__exit__()

    def reachable(self, build: ModelBuild, deadline: Deadline, max_states: int | None = None) -> ReachableSet:
        """Return the reachable states of `build`, explored lazily within the given limits. A cached search that hit a
        limit is discarded if `max_states` has changed."""
        cached = self._by_build.get(build)
        if cached is None or (cached.hit_limit and max_states != cached.max_states):
            if cached is not None:
                cached.__exit__()
            cached = self._by_build[build] = ReachableSet(build, self.properties, max_states, deadline)
        # Searches that have not run yet use the new limits.
        cached.max_states, cached.deadline = max_states, deadline
        return cached
