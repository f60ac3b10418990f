"""The phase of a check that decides the temporal properties, after the search has decided all others."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

from quorate.data.reasons.inconclusive import Interrupted, OutOfMemory, StoppedAtViolation
from quorate.data.reasons.trace_notes import HoldsBeforeCutoff
from quorate.data.results import PropertyResult
from quorate.data.verdict import Cut, Holds, Inconclusive, Verdict
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.limits import StopAtLimit, run_until_stopped
from quorate.search.results import ExploredSpace


def can_check_temporal(search: ExploredSpace) -> bool:
    """Return True if a search found states, and either finished or stopped at `max_states` or `max_depth`."""
    return (search.is_fully_expanded or search.is_at_limit) and bool(search.levels)


class TemporalChecker:
    """A checker of temporal properties that searches again without symmetry reduction if it needs the full graph."""

    def __init__(
        self, model: Model, temporal: tuple[Property, ...], cuts: tuple[Cut, ...], cache_dir: Path | None
    ) -> None:
        self.model, self.temporal, self.cuts, self.cache_dir = model, temporal, cuts, cache_dir
        self.results: dict[int, PropertyResult] = {}
        self.peak_bytes = 0

    def check(self, search: BreadthFirstSearch, stopped: Inconclusive | None) -> list[PropertyResult]:
        """Return the result of each property. `stopped` is the reason why the search ended early, or None."""
        self.peak_bytes = search.memory_bytes
        if search.canonicalizer is None:
            self._check_on_graph(search, stopped)
        else:
            self._check_on_full_graph(search)
        return [self.results[index] for index in range(len(self.temporal))]

    @property
    def _undecided(self) -> list[int]:
        return [index for index in range(len(self.temporal)) if index not in self.results]

    def _check_on_full_graph(self, reduced: BreadthFirstSearch) -> None:
        with closing(reduced.without_symmetry()) as search:
            stopped = run_until_stopped(search.run)
            self.peak_bytes = max(self.peak_bytes, search.memory_bytes)
            if stopped is None and not search.is_fully_expanded:
                stopped = Inconclusive(StoppedAtViolation())
            if stopped is None or can_check_temporal(search):
                self._check_on_graph(search, stopped)
            else:
                self._give_up(stopped)

    def _check_on_graph(self, search: BreadthFirstSearch, stopped: Inconclusive | None) -> None:
        # Imported lazily because loading NumPy takes longer than a small check.
        from quorate.search.liveness.liveness import LivenessChecker

        try:
            liveness = LivenessChecker(self.model, search, self.temporal, self.cuts, stopped, self.cache_dir)
            self.peak_bytes = max(self.peak_bytes, search.memory_bytes + liveness.graph.memory_bytes)
            for index in self._undecided:
                prop, (verdict, fairness) = self.temporal[index], liveness.check_property(index)
                note = self._cutoff_note(verdict, stopped)
                self.results[index] = PropertyResult(prop.name, prop.kind, verdict, prop.doc, note, fairness=fairness)
        except StopAtLimit as stop:
            self._give_up(Inconclusive(stop.why))
        except KeyboardInterrupt:
            self._give_up(Inconclusive(Interrupted()))
        except MemoryError:
            self._give_up(Inconclusive(OutOfMemory(for_graph=True)))

    def _give_up(self, verdict: Inconclusive) -> None:
        for index in self._undecided:
            prop = self.temporal[index]
            self.results[index] = PropertyResult(prop.name, prop.kind, verdict, prop.doc)

    def _cutoff_note(self, verdict: Verdict, stopped: Inconclusive | None) -> HoldsBeforeCutoff | None:
        """Return a note if a temporal property holds unconditionally although the search was pruned or stopped."""
        if not isinstance(verdict, Holds) or not (self.cuts or stopped):
            return None
        return HoldsBeforeCutoff(tuple(cut.condition for cut in self.cuts), None if stopped is None else stopped.why)
