"""The complete state graph of a model, as one side of a comparison."""

import math
from collections.abc import Callable
from contextlib import ExitStack
from typing import Any

from quorate.analyses.diff.shared_numbering import IdArray
from quorate.compiler.build import ModelBuild
from quorate.data.errors import UsageError
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive
from quorate.language.state import State
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, run_until_stopped
from quorate.search.liveness.graph import TransitionGraph, packed_states
from quorate.search.liveness.lasso import bfs_path
from quorate.search.liveness.mapped_states import PackedStates
from quorate.search.options import SearchOptions
from quorate.search.replay import TraceReplayer
from quorate.search.transient_overflow import interpreting_overflows


@interpreting_overflows
def explore_model(
    build: ModelBuild, limits: Limits, interrupted: Callable[[], bool], stack: ExitStack
) -> ExploredModel:
    """Explore a model until `stack` closes, or reuse the exploration on `build` if that is within `limits`."""
    cached: Exploration | None = build.space
    if cached is not None and cached.search.store.count <= (limits.max_states or math.inf):
        return ExploredModel(cached)
    run = Exploration(build, (), SearchOptions(limits, interrupted, threads=1), may_interpret=True)
    return ExploredModel(stack.enter_context(run))


class ExploredModel:
    """A fully explored model that implements the `AllSteps` protocol."""

    def __init__(self, run: Exploration) -> None:
        """Complete the exploration and build its graph. Raises UsageError if the search stops early."""
        self.exploration, self.model, self.kernel, self.search = run, run.model, run.kernel, run.search
        self.name = type(run.model).__name__
        self._replay = TraceReplayer(self.model, self.kernel, self.search, ())
        self._require_complete((None if run.is_complete else run.run()) or run_until_stopped(self._build_graph))
        system, tally = self.kernel.system, self.search.stats
        bounds = [system.sites[i].span.text() for i, cut in enumerate(tally.cuts) if cut]
        bounds += [prop.name for prop, dropped in zip(system.constraints, tally.dropped, strict=False) if dropped]
        self.bounded = tuple(f"{self.name}: {cut}" for cut in bounds)

    def _build_graph(self) -> None:
        if self.search.is_fully_expanded:
            self.graph = TransitionGraph(self.search, {}, self.exploration.cache_dir)

    def _require_complete(self, stopped: Inconclusive | None) -> None:
        if stopped is None and self.search.is_fully_expanded:
            return
        self._replay.confirm_faults()
        reason = "a step raises a runtime error" if self.search.stats.violations else "not all states were reached"
        if stopped is not None:
            reason = stopped.reason
        hint = "run `quorate check` for details, or try smaller parameters or larger limits"
        raise UsageError(f"exploring {self.name} stopped early: {reason}", hint=hint)

    @property
    def count(self) -> int:
        return self.search.store.count

    @property
    def initial(self) -> int:
        return self.search.level_ends[0] if self.search.level_ends else self.count

    def states(self) -> PackedStates:
        """Return the packed states, one per row."""
        return packed_states(self.search)

    def state(self, index: int) -> State:
        """Decode the state at an index."""
        return self._replay.decode(self.search.store.state(index))

    def view(self, index: int) -> Any:
        """Return the model's view of the state at an index, as a property sees it."""
        return self.model._interpreter.at(self.state(index))

    def steps(self) -> tuple[IdArray, IdArray, IdArray]:
        return self.graph.edge_arrays()

    def action(self, number: int) -> str:
        return self.graph.label_ranges[number].action

    def path(self, state: int) -> tuple[int, ...]:
        return bfs_path(self.graph, state)

    def trace(self, path: tuple[int, ...], other: str) -> Trace:
        states = self._replay.restore_versions([self.state(number) for number in path])
        return self._replay.build_trace("difference", other, states)
