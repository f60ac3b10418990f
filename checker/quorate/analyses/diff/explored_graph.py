"""All states and steps of a model, for a comparison."""

from __future__ import annotations

import math
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from typing import Any

from quorate.analyses.diff.shared_numbering import Ids
from quorate.compiler.build import Build
from quorate.data.errors import UsageError
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive
from quorate.language.state import State
from quorate.search.exploration import Exploration, why_stopped
from quorate.search.limits import Limits
from quorate.search.liveness.graph import Graph, packed_states
from quorate.search.liveness.lasso import path_to
from quorate.search.liveness.mapped_states import Words
from quorate.search.replay import Replay


def explored(build: Build, limits: Limits, interrupted: Callable[[], bool]) -> AbstractContextManager[Exploration]:
    """All states of a model: those that a check has left, or a search of its own."""
    known: Exploration | None = build.space
    if known is not None and known.search.store.count <= (limits.max_states or math.inf):
        return nullcontext(known)
    return Exploration(build, (), limits, interrupted, threads=1)


class ExploredModel:
    """All states and steps of a model: see `AllSteps`."""

    def __init__(self, run: Exploration) -> None:
        """Raises UsageError if they cannot all be found."""
        self.run, self.model, self.kernel, self.search = run, run.model, run.kernel, run.search
        self.name = type(run.model).__name__
        self._refuse_a_part((None if run.is_whole else run.run()) or why_stopped(self._connect))
        system, tally = self.kernel.system, self.search.tally
        cuts = [system.sites[number].span.text() for number, cut in enumerate(tally.cuts) if cut]
        cuts += [one.name for one, dropped in zip(system.constraints, tally.dropped, strict=False) if dropped]
        self.bounded = tuple(f"{self.name}: {cut}" for cut in cuts)
        self._replay = Replay(self.model, self.kernel, self.search, ())

    def _connect(self) -> None:
        """Find the steps between the states."""
        if self.search.finished:
            self.graph = Graph(self.search, {}, self.run.cache_dir)

    def _refuse_a_part(self, stopped: Inconclusive | None) -> None:
        """Raise UsageError unless everything was reached."""
        if stopped is None and self.search.finished:
            return
        reason = "a step fails" if self.search.tally.violations else "not all states were reached"
        if stopped is not None:
            reason = stopped.reason
        hint = "`quorate check` tells more; smaller parameters or larger limits may let it end"
        raise UsageError(f"exploring {self.name} stopped early: {reason}", hint=hint)

    @property
    def count(self) -> int:
        return self.search.store.count

    @property
    def initial(self) -> int:
        return self.search.level_ends[0] if self.search.level_ends else self.count

    def states(self) -> Words:
        """The packed states, a row each."""
        return packed_states(self.search)

    def state(self, number: int) -> State:
        """One of the states."""
        return self._replay.decode(self.search.store.state(number))

    def view(self, number: int) -> Any:
        """The model in one of its states."""
        return self.model.at(self.state(number))

    def steps(self) -> tuple[Ids, Ids, Ids]:
        return self.graph.taken()

    def action(self, number: int) -> str:
        return self.graph.labelling[number].action

    def path(self, state: int) -> tuple[int, ...]:
        return path_to(self.graph, state)

    def trace(self, path: tuple[int, ...], other: str) -> Trace:
        states = self._replay.grown([self.state(number) for number in path])
        return self._replay.trace("difference", other, states)
