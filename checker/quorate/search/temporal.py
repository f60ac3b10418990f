"""The phase of a check that decides the temporal properties, after the search has decided all others."""

import sys
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Any, TypeGuard

from quorate.compiler import ir
from quorate.data.reasons.inconclusive import Interrupted, OutOfMemory, StoppedAtViolation
from quorate.data.reasons.symmetry import FullGraphCause, FullGraphUse
from quorate.data.reasons.trace_notes import HoldsBeforeCutoff
from quorate.data.results import CannotFail, PropertyResult
from quorate.data.verdict import Cut, Holds, HoldsWithinBounds, Inconclusive, Verdict
from quorate.host.interrupt import AbortableStep
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.refinement import Refinement
from quorate.language.types import NodeType
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.engine import SearchEngine
from quorate.search.limits import StopAtLimit, limiting_steps, run_until_stopped
from quorate.search.symmetry.reduction import NotSymmetric

CAN_BUILD_QUOTIENT = sys.platform != "emscripten"
"""False in a browser, whose substitute for NumPy has only one-dimensional arrays."""


def can_check_temporal(search: SearchEngine) -> TypeGuard[BreadthFirstSearch]:
    """Return True if a search has states in memory, and either finished or stopped at `max_states` or `max_depth`."""
    if not isinstance(search, BreadthFirstSearch):
        return False
    return (search.is_fully_expanded or search.is_at_limit) and bool(search.levels)


def without_partial_vacuity(results: list[PropertyResult]) -> list[PropertyResult]:
    """Clear `cannot_fail` on the instances of a quantified property, such as `served(c1)`, unless all have it."""
    # That one node starts with the token is no flaw in "every node eventually has the token".
    exercised = {item.name.partition("(")[0] for item in results if item.cannot_fail is None}
    return [replace(item, cannot_fail=None) if item.name.partition("(")[0] in exercised else item for item in results]


class TemporalChecker:
    """A checker of temporal properties. After a search with symmetry reduction it uses the quotient graph where it
    can, and searches again without the reduction for the remaining properties."""

    def __init__(
        self, model: Model, temporal: tuple[Property, ...], cuts: tuple[Cut, ...], cache_dir: Path | None
    ) -> None:
        self.model, self.temporal, self.cuts, self.cache_dir = model, temporal, cuts, cache_dir
        self.results: dict[int, PropertyResult] = {}
        self.unreduced: dict[int, FullGraphCause] = {}
        """The properties that the quotient graph of a reduced search cannot decide."""
        self.peak_bytes = 0

    def check(self, search: BreadthFirstSearch, stopped: Inconclusive | None) -> list[PropertyResult]:
        """Return the result of each property. `stopped` is the reason why the search ended early, or None."""
        self.peak_bytes = search.memory_bytes
        if search.canonicalizer is not None:
            assert search.symmetry_finder is not None
            self._find_asymmetric_properties(
                search.symmetry_finder.system, search.canonicalizer.nodes, search.kernel.runs
            )
        try:
            with limiting_steps(search.limits.max_time, search.interrupted):
                indices = [index for index in self._undecided if index not in self.unreduced]
                self._check_on_graph(search, stopped, indices)
        except StopAtLimit as stop:
            self._give_up(Inconclusive(stop.why), self._undecided)
        if self._undecided:
            self._check_on_full_graph(search)
        return without_partial_vacuity([self.results[index] for index in range(len(self.temporal))])

    @property
    def _undecided(self) -> list[int]:
        return [index for index in range(len(self.temporal)) if index not in self.results]

    @property
    def full_graph_uses(self) -> tuple[FullGraphUse, ...]:
        return tuple(FullGraphUse(self.temporal[index].name, cause) for index, cause in sorted(self.unreduced.items()))

    def _find_asymmetric_properties(self, system: ir.System, nodes: tuple[NodeType, ...], runs: Any) -> None:
        from quorate.search.symmetry.static_check import find_asymmetries

        has_picks = any(action.picks for action in system.actions) or (runs is not None and runs.has_picked)
        for index, (prop, compiled) in enumerate(zip(self.temporal, system.temporal, strict=True)):
            breaks = find_asymmetries(replace(system, actions=(), constraints=(), properties=compiled.conditions))
            if isinstance(prop, Refinement):
                self.unreduced[index] = "refinement"
            elif any(breaks[node] for node in nodes):
                self.unreduced[index] = "property"
            elif has_picks:
                self.unreduced[index] = "picks"
            elif not CAN_BUILD_QUOTIENT:
                self.unreduced[index] = "browser"

    def _check_on_full_graph(self, reduced: BreadthFirstSearch) -> None:
        with closing(reduced.without_symmetry()) as search:
            stopped = run_until_stopped(search.run)
            self.peak_bytes = max(self.peak_bytes, search.memory_bytes)
            if stopped is None and not search.is_fully_expanded:
                stopped = Inconclusive(StoppedAtViolation())
            if stopped is None or can_check_temporal(search):
                self._check_on_graph(search, stopped, self._undecided)
            else:
                self._give_up(stopped, self._undecided)

    def _check_on_graph(self, search: BreadthFirstSearch, stopped: Inconclusive | None, indices: list[int]) -> None:
        if not indices:
            return
        # Imported lazily because loading NumPy takes longer than a small check.
        from quorate.search.liveness.edge_permutations import NeedsFullGraph
        from quorate.search.liveness.edges_codegen import LabelLimitError
        from quorate.search.liveness.liveness import LivenessChecker

        try:
            # This compiles code for the graph's edges, which is slow for a large model.
            liveness = None
            with AbortableStep():
                liveness = LivenessChecker(self.model, search, self.temporal, self.cuts, stopped, self.cache_dir)
            if liveness is None:
                raise KeyboardInterrupt
            self.peak_bytes = max(self.peak_bytes, search.memory_bytes + liveness.graph.memory_bytes)
            for index in indices:
                try:
                    with search.checking_symmetry():
                        verdict, fairness = liveness.check_property(index)
                except NotSymmetric:
                    self.unreduced[index] = "property"
                    continue
                except NeedsFullGraph:
                    self.unreduced[index] = "fairness"
                    continue
                except LabelLimitError as error:
                    # A refinement also labels the graph of its abstract model.
                    verdict, fairness = Inconclusive(error.why), ()
                prop, note = self.temporal[index], self._cutoff_note(verdict, stopped)
                # The states that a stopped search did not reach may exercise the property.
                has_passed = stopped is None and isinstance(verdict, Holds | HoldsWithinBounds)
                cause = liveness.vacuity.get(prop.name) if has_passed else None
                vacuity = None if cause is None else CannotFail(cause=cause, within_bounds=bool(self.cuts))
                self.results[index] = PropertyResult(
                    prop.name, prop.kind, verdict, prop.doc, note, fairness=fairness, cannot_fail=vacuity
                )
        except NeedsFullGraph:
            for index in indices:
                self.unreduced[index] = "messages"
        except (StopAtLimit, LabelLimitError) as stop:
            self._give_up(Inconclusive(stop.why), indices)
        except KeyboardInterrupt:
            self._give_up(Inconclusive(Interrupted()), self._undecided)
        except MemoryError:
            self._give_up(Inconclusive(OutOfMemory(for_graph=True)), indices)

    def _give_up(self, verdict: Inconclusive, indices: list[int]) -> None:
        for index in indices:
            prop = self.temporal[index]
            self.results.setdefault(index, PropertyResult(prop.name, prop.kind, verdict, prop.doc))

    def _cutoff_note(self, verdict: Verdict, stopped: Inconclusive | None) -> HoldsBeforeCutoff | None:
        """Return a note if a temporal property holds unconditionally although the search was pruned or stopped."""
        if not isinstance(verdict, Holds) or not (self.cuts or stopped):
            return None
        return HoldsBeforeCutoff(tuple(cut.condition for cut in self.cuts), None if stopped is None else stopped.why)
