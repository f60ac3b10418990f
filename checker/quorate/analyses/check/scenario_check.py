"""Checks that are kept to a sequence of steps: only runs that take all of these steps count.

A search also meets states from which the sequence can no longer come to its end, and stops at the first violation. So a
property that fails, or a state that is reached, before the sequence is complete is asked about once more by itself.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import TypeAlias

from quorate.codegen.kernel import kernel_of
from quorate.compiler.build import Build
from quorate.data.reasons.inconclusive import OnlyInOtherRuns
from quorate.data.reasons.vacuous import NeverReached
from quorate.data.results import CheckResult, PropertyResult
from quorate.data.trace import Trace
from quorate.data.verdict import Holds, Inconclusive, Vacuous, Violated
from quorate.language.loading.property_selection import chosen_properties
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.search.bfs import Search
from quorate.search.exploration import why_stopped
from quorate.search.limits import Limits
from quorate.search.scenario_search import Along

Check: TypeAlias = Callable[[Model, Sequence[str], float | None], CheckResult]
"""Checks properties of a model, given by name, in so many seconds at most."""


class InOrder:
    """A check of `model` along a sequence of steps. `check` does the same without one. `max_time` is in seconds."""

    def __init__(
        self,
        model: Model,
        text: str,
        check: Check,
        *,
        keep_going: bool,
        max_time: float | None,
        cache_dir: Path,
        interrupted: Callable[[], bool],
    ) -> None:
        self.model, self.check, self.keep_going = model, check, keep_going
        self.cache_dir, self.interrupted = cache_dir, interrupted
        self.kept = Along(model, text)
        self.deadline = None if max_time is None else time.perf_counter() + max_time

    def result(self, properties: Sequence[str] | None) -> CheckResult:
        """The result of the check of these properties, or of all."""
        chosen = {prop.name: prop for prop in chosen_properties(self.model, properties)}
        steps, settled = [prop.name for prop in self.kept.taken], dict[str, PropertyResult]()
        while True:
            names = [name for name in chosen if name not in settled]
            found = self.check(self.kept.model, [*names, *steps], self._left())
            early = [item for item in found.properties if self._is_early(item)]
            settled |= {item.name: self._settled(item, chosen.get(item.name)) for item in early}
            told = self.kept.told(found, settled, [*chosen])
            is_over = self._left() == 0 or self.interrupted()
            is_enough = isinstance(told.verdict, Violated) and not self.keep_going
            # else the search has ended at a violation that does not count, and begins again without that property
            if is_over or is_enough or not any(isinstance(item.verdict, Violated) for item in early):
                return told

    def _left(self) -> float | None:
        """The seconds that are left."""
        return None if self.deadline is None else max(0.0, self.deadline - time.perf_counter())

    def _is_early(self, item: PropertyResult) -> bool:
        """True if a finding may belong to no run that takes all steps. A step that fails is a mistake in any run."""
        trace = item.verdict.trace if isinstance(item.verdict, Violated) else item.witness
        ours = any(item.name == prop.name for prop in self.kept.taken)
        return trace is not None and not ours and item.kind != "fault" and self.kept.is_early(trace)

    def _settled(self, item: PropertyResult, prop: Property | None) -> PropertyResult:
        """The result for a property of which it is not known whether it fails, or comes true, in a run that counts."""
        if prop is not None and prop.kind in ("invariant", "reachable"):
            return self._watched(item, prop)
        if isinstance(item.verdict, Violated) and item.kind == "step_invariant" and self._goes_on(item.verdict.trace):
            return replace(item, verdict=Violated(self.kept.trace(item.verdict.trace)))
        return replace(item, verdict=Inconclusive(OnlyInOtherRuns()))

    def _watched(self, item: PropertyResult, prop: Property) -> PropertyResult:
        """The result of a search for a run that takes all steps, and violates or reaches something on the way."""
        watching = Along(self.model, self.kept.text, prop)
        assert watching.unseen is not None
        found = self.check(watching.model, [watching.unseen.name], self._left()).verdict
        item = replace(item, witness=None)
        match found:
            case Violated(trace) if trace.fault is None:
                shown = watching.up_to(trace, prop)
                if prop.kind == "reachable":
                    return replace(item, verdict=Holds(), witness=shown)
                return replace(item, verdict=Violated(shown))
            case Violated():
                return replace(item, verdict=Inconclusive(OnlyInOtherRuns()))
            case Inconclusive():
                return replace(item, verdict=found)
        return replace(item, verdict=Vacuous(NeverReached(within_bounds=True)) if prop.kind == "reachable" else Holds())

    def _goes_on(self, trace: Trace) -> bool:
        """True if the sequence can be completed from the end of a trace."""
        model = self.kept.model
        kernel = kernel_of(Build(model, self.cache_dir), (self.kept.unfinished,))
        last = kernel.codec.encode(model.state_from_data(trace.steps[-1].state))
        with closing(Search(kernel, [last], [], Limits(max_time=self._left()))) as search:
            search.interrupted = self.interrupted
            why_stopped(search.run)
            return any(found.kind == "invariant" for found in search.tally.violations)
