"""The checks that can kill a mutant: searches, scenarios and simulations."""

from collections.abc import Callable, Hashable, Mapping
from dataclasses import dataclass, replace
from enum import Enum
from pathlib import Path
from typing import Any

from quorate.analyses.suite.checks import CheckOrigin, ScenarioCheck, SearchCheck, SimulationCheck, SuiteCheck
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.runner import CheckResources, run_on_build
from quorate.analyses.suite.step_sequence import SequenceResult
from quorate.compiler.build import ModelBuild
from quorate.data.reasons.vacuous import NothingCanFail
from quorate.data.results import CheckResult
from quorate.data.trace import violation_name
from quorate.data.verdict import Inconclusive, Vacuous, Violated
from quorate.language.faults.injection import with_faults
from quorate.language.loading.finder import find_model
from quorate.language.model import Model


@dataclass(frozen=True)
class CheckSetup:
    """The configuration for checking a model and its mutants. `spec` identifies the model as on the command line."""

    spec: str
    parameters: Mapping[str, Any]
    faults: Mapping[str, int]
    cache_dir: Path | None = None

    def load_model(self, spec: str) -> Model:
        """Load and instantiate the model that `spec` currently resolves to, with these faults and parameters."""
        model = find_model(spec)
        if self.faults:
            model = with_faults(model, **self.faults)
        return model(**self.with_enum_values().parameters)

    def build(self) -> ModelBuild:
        """Return a new build of the model, from the source that imports currently read."""
        return ModelBuild(self.load_model(self.spec), self.cache_dir)

    def with_enum_values(self) -> CheckSetup:
        """Return a copy with enum parameters replaced by their values, because a mutated module redefines its enums."""
        values = {name: value.value if isinstance(value, Enum) else value for name, value in self.parameters.items()}
        return replace(self, parameters=values)


@dataclass(frozen=True)
class CheckObservation:
    """The result of one check on the original model or on a mutant.

    `failure` names what failed, and `stopped` the limit that ended the check; both are empty if it passed. Different
    `fingerprint`s rule out equivalence. `cost` is the number of generated steps.
    """

    verdict: str
    failure: str = ""
    stopped: str = ""
    fingerprint: Hashable = None
    cost: int = 0
    result: CheckResult | None = None


@dataclass(frozen=True)
class MutationCheck:
    """A search, scenario or simulation that runs on the original model and on each of its mutants."""

    setup: CheckSetup
    definition: SuiteCheck
    name: str = ""

    @property
    def expected(self) -> str | None:
        """The original's verdict if that is not a passing one: "violated", "vacuous" or "inconclusive"."""
        is_passing = isinstance(self.definition, ScenarioCheck) or self.definition.expects_to_hold
        return None if is_passing else self.definition.verdict

    @property
    def is_search(self) -> bool:
        """True for the only kind of check that can show equivalence."""
        return isinstance(self.definition, SearchCheck)

    @property
    def can_kill(self) -> bool:
        """False for a known violation. It can hide further violations that the original has too."""
        return self.expected != "violated"

    @property
    def is_exhaustive(self) -> bool:
        """True if the check has shown that the original has no violation of its kind."""
        return self.expected != "inconclusive" and not isinstance(self.definition, SimulationCheck)

    def run(
        self, build: ModelBuild, limits: Mapping[str, Any], interrupted: Callable[[], bool] | None
    ) -> CheckObservation:
        """Run the check on one thread, because several mutants are checked in parallel."""
        # The original model is the baseline of its mutants, so a search needs its digest.
        check = replace(self.definition, limits=limits, origin=CheckOrigin(has_baseline=True))
        reports: list[Any] = []
        outcome = run_on_build(
            check, build, CheckResources(threads=1, interrupted=interrupted, on_progress=reports.append)
        )
        result = outcome.result
        if isinstance(result, SequenceResult):
            # A scenario has no counts. One that ends before its first progress report is cheap.
            return _observe_scenario(outcome, result, cost=reports[-1].generated if reports else 0)
        assert isinstance(result, CheckResult), f"{check.name} cannot run on mutants"
        observation = _observe(result, _fingerprint(result))
        return replace(observation, stopped="") if outcome.is_sampled else observation


def _observe_scenario(outcome: CheckOutcome, result: SequenceResult, cost: int) -> CheckObservation:
    if result.stopped is not None:
        return CheckObservation(outcome.verdict, stopped=result.stopped.reason)
    failure = ""
    if outcome.problems:
        failure = outcome.problems[0] if result.is_possible else f"{result.blocked} cannot happen"
    return CheckObservation(outcome.verdict, failure, cost=cost)


def _fingerprint(result: CheckResult) -> Hashable:
    if result.walks is not None:
        return result.states.generated, result.states.terminal, result.states.cut
    if isinstance(result.verdict, Violated):
        # The counts depend on where the search stopped.
        return violation_name(result.verdict.trace), len(result.verdict.trace)
    return result.digest, result.states.distinct, result.states.cut


def _observe(result: CheckResult, fingerprint: Hashable) -> CheckObservation:
    verdict, failure = result.verdict, ""
    if isinstance(verdict, Violated):
        fault = verdict.trace.fault
        failure = verdict.trace.property or verdict.trace.kind
        if fault is not None:
            failure = f"{fault.transaction or fault.action}: {fault.kind}"
    # Properties that cannot fail are measured like any other weak ones, by the mutants that survive them.
    elif isinstance(verdict, Vacuous) and not isinstance(verdict.why, NothingCanFail):
        failure = f"vacuous: {', '.join(item.name for item in result.properties if isinstance(item.verdict, Vacuous))}"
    stopped = verdict.reason if isinstance(verdict, Inconclusive) else ""
    return CheckObservation(verdict.name, failure, stopped, fingerprint, result.states.generated, result)
