"""Model checking along a scenario (`--along`), where only executions that complete the scenario count.

The search stops at the first violation, even in a state from which the scenario cannot be completed. So each violation
or witness found before the end of the scenario is rechecked in a separate search.
"""

from collections.abc import Callable, Sequence
from contextlib import closing
from dataclasses import replace

from quorate.compiler.build import ModelBuild
from quorate.data.reasons.inconclusive import FailsOutsideScenario
from quorate.data.reasons.vacuous import NeverReached
from quorate.data.results import CheckResult, PropertyResult
from quorate.data.trace import Trace
from quorate.data.verdict import Holds, Inconclusive, Vacuous, Violated
from quorate.execution.conditions import violated_constraint
from quorate.host.deadline import Deadline
from quorate.language.loading.property_selection import select_properties
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.exploration import search_kernel
from quorate.search.limits import Limits, limiting_steps, run_until_stopped
from quorate.search.options import SearchOptions
from quorate.search.scenario_search import ScenarioRestriction

type CheckFunction = Callable[[ModelBuild, Sequence[str], SearchOptions], CheckResult]
"""A function that checks the named properties of a model."""


class ScenarioChecker:
    """A check of a model along a scenario, built on the unrestricted `check` function."""

    def __init__(self, build: ModelBuild, scenario: str, options: SearchOptions, check: CheckFunction) -> None:
        self.model, self.cache_dir, self.check = build.model, build.cache_dir, check
        # No `z3_time`: a proof that covers only the scenario's executions would be useless.
        self.options = replace(options, symmetry=False, z3_time=None)
        self.scenario = ScenarioRestriction(build.model, scenario)
        self.deadline = Deadline(options.limits.max_time, options.interrupted)

    def run(self, properties: Sequence[str] | None) -> CheckResult:
        """Check the named properties, or all of them if `properties` is None."""
        chosen = {prop.name: prop for prop in select_properties(self.model, properties)}
        goals, rechecked = [prop.name for prop in self.scenario.goals], dict[str, PropertyResult]()
        while True:
            names = [name for name in chosen if name not in rechecked]
            raw = self._search(self.scenario.model, [*names, *goals])
            early = [item for item in raw.properties if self._needs_recheck(item)]
            rechecked |= {item.name: self._recheck(item, chosen.get(item.name)) for item in early}
            result = self.scenario.translate_result(raw, rechecked, [*chosen])
            must_stop = self.deadline.is_over()
            is_decided = isinstance(result.verdict, Violated) and not self.options.keep_going
            # Otherwise the search stopped at a premature violation, so repeat it without that property.
            if must_stop or is_decided or not any(isinstance(item.verdict, Violated) for item in early):
                return result
            if any(item.kind == "deadlock" for item in early):
                self.options = replace(self.options, deadlock=False)

    def _search(self, model: Model, properties: Sequence[str]) -> CheckResult:
        limits = replace(self.options.limits, max_time=self.deadline.max_time)
        return self.check(ModelBuild(model, self.cache_dir), properties, replace(self.options, limits=limits))

    def _needs_recheck(self, item: PropertyResult) -> bool:
        """Return True if a violation or witness (not a runtime error) was found before the scenario was complete."""
        trace = item.verdict.trace if isinstance(item.verdict, Violated) else item.witness
        is_goal = any(item.name == prop.name for prop in self.scenario.goals)
        return trace is not None and not is_goal and item.kind != "fault" and self.scenario.is_incomplete(trace)

    def _recheck(self, item: PropertyResult, prop: Property | None) -> PropertyResult:
        """Return a property's result, counting a violation or witness only if the scenario can still be completed."""
        if prop is not None and prop.kind in ("invariant", "reachable"):
            return self._recheck_state_property(item, prop)
        if (
            isinstance(item.verdict, Violated)
            and item.kind == "step_invariant"
            and self._can_finish(item.verdict.trace)
        ):
            return replace(item, verdict=Violated(self.scenario.strip_trace(item.verdict.trace)))
        return replace(item, verdict=Inconclusive(FailsOutsideScenario()))

    def _recheck_state_property(self, item: PropertyResult, prop: Property) -> PropertyResult:
        """Search for an execution that completes the scenario and violates or reaches `prop` on the way."""
        scenario = ScenarioRestriction(self.model, self.scenario.text, prop)
        assert scenario.unseen is not None
        verdict = self._search(scenario.model, [scenario.unseen.name]).verdict
        item = replace(item, witness=None)
        match verdict:
            case Violated(trace) if trace.fault is None:
                prefix = scenario.truncate_trace(trace, prop)
                if prop.kind == "reachable":
                    return replace(item, verdict=Holds(), witness=prefix)
                return replace(item, verdict=Violated(prefix))
            case Violated():
                return replace(item, verdict=Inconclusive(FailsOutsideScenario()))
            case Inconclusive():
                return replace(item, verdict=verdict)
        return replace(item, verdict=Vacuous(NeverReached(within_bounds=True)) if prop.kind == "reachable" else Holds())

    def _can_finish(self, trace: Trace) -> bool:
        """Return True if the scenario can be completed from the last state of a trace."""
        model = self.scenario.model
        kernel = search_kernel(ModelBuild(model, self.cache_dir), (self.scenario.unfinished,))
        state = model._interpreter.state_from_data(trace.steps[-1].state)
        if violated_constraint(model, state) is not None:
            return False
        last = kernel.codec.encode(state)
        options = SearchOptions(Limits(max_time=self.deadline.max_time), self.options.interrupted, threads=1)
        with closing(BreadthFirstSearch(kernel, [last], [], options)) as search:
            run_until_stopped(limiting_steps(options.limits.max_time, options.interrupted)(search.run))
            return any(violation.kind == "invariant" for violation in search.stats.violations)
