"""The previous version of a suite's models: that of `--base`, or else of the last commit that changed the baseline."""

from __future__ import annotations

from contextlib import ExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path

from quorate.analyses.suite.checks import ProofCheck, PropertyCheck, ScenarioCheck, SuiteCheck, model_file
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.data.divergence import VersionDivergence
from quorate.data.errors import UsageError
from quorate.data.optional_step import OptionalStep
from quorate.data.trace import Trace
from quorate.execution.divergence.compare import OldVersion, with_divergence
from quorate.host import git
from quorate.language.loading.finder import split_spec
from quorate.language.loading.git_revisions import open_model
from quorate.language.model import Model
from quorate.language.waivers import without_rules


class PreviousVersions(ExitStack):
    """A loader of old models. Their files exist until the end of its `with` block."""

    def __init__(self, base: str | None) -> None:
        super().__init__()
        self.base = base
        self._classes: dict[tuple[str, str], type[Model]] = {}

    def commit(self, suite: Path) -> str:
        """Return the commit with the previous version of a suite. Raises UsageError if there is none."""
        if self.base is not None and (commit := git.find_commit(suite.parent, self.base)):
            return commit
        commit = git.last_changed_revision(Suite(suite, ()).lock)
        if commit is None:
            raise UsageError("git does not track the suite's lock file")
        if git.is_cut_off(suite.parent, commit) and git.matches_working_tree(suite.parent, commit):
            raise UsageError("the history is missing from this shallow clone; fetch a revision and pass it as --base")
        return commit

    def of(self, check: SuiteCheck) -> OldVersion:
        commit = self.commit(check.origin.suite)
        return OldVersion(f"commit {commit}", "before this edit", partial(self._load, check, commit))

    def point_at_edit(self, outcome: CheckOutcome) -> CheckOutcome:
        """Compare an outcome's departures and unexpected counterexample with the previous version of its model."""
        check, trace = outcome.check, outcome.counterexample
        if not isinstance(check, PropertyCheck | ScenarioCheck) or not is_users_model(check):
            return outcome
        departures = []
        for departure in outcome.departures:
            departures.append(replace(departure, trace=self._compare(check, departure.trace)))
            check = check.without([departure.rule])
        if trace is not None and outcome.is_unexpected_violation:
            trace = self._compare(check, trace)
        return replace(outcome, counterexample=trace, departures=tuple(departures))

    def _compare(self, check: SuiteCheck, trace: Trace) -> Trace:
        errors: list[str] = []
        with OptionalStep("Not compared with the previous version", errors.append):
            if isinstance(check, ProofCheck):
                # A proof may find its counterexample at any size.
                sizes = {name: str(value) for name, value in trace.parameters.items() if type(value) is int}
                check = replace(check, parameters={**check.parameters, **sizes})
            return with_divergence(trace, check.load_instance(), self.of(check))
        return replace(trace, divergence=VersionDivergence("unknown", f"{errors[0]}."))

    def _load(self, check: SuiteCheck, commit: str) -> Model:
        spec = f"{commit}:{check.spec}"
        key = spec, str(check.faults)
        if key not in self._classes:
            opened = open_model(spec, check.faults, repository=model_file(check.spec).parent)
            self._classes[key] = self.enter_context(opened)
        _, points = check.expand_parameters(self._classes[key])
        return without_rules(self._classes[key], check.waived)(**points[0])


def is_users_model(check: SuiteCheck) -> bool:
    return check.origin.has_baseline and split_spec(check.spec)[0].endswith(".py")
