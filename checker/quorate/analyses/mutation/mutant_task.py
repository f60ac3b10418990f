"""The work of a child process: import one mutant, and run checks on it until one kills it."""

import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Literal

from quorate.analyses.check.check import check
from quorate.analyses.diff.diff import compare
from quorate.analyses.mutation.checks import CheckObservation, CheckSetup
from quorate.analyses.mutation.mutants import Mutant
from quorate.analyses.mutation.original import OriginalRun
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, NothingCheckedError, ParameterError, QuorateError, UsageError
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive, Vacuous, Violated
from quorate.execution.rerun import rerun
from quorate.execution.rerun_outcome import Still
from quorate.host.bug_log import log_if_bug
from quorate.language.loading.importer import QUORATE_PACKAGES, FileOverride
from quorate.language.model import Model, user_classes

type MutantStatus = Literal["killed", "survived", "equivalent", "unknown", "invalid"]
MAX_UNSEARCHED_STATES = 100_000
"""The size up to which a mutant is also compared in a configuration that only scenarios and simulations use."""


@dataclass(frozen=True)
class MutantFinding:
    """The status of a mutant in one check or in all, with the fields of `MutantResult`."""

    status: MutantStatus
    reason: str = ""
    check: str = ""
    violated: tuple[str, ...] = ()
    failed_action: str = ""


class MutantTask:
    """The checks of one mutant, in the order of `originals`. `unviolated` names properties that no mutant has violated
    yet."""

    def __init__(self, mutant: Mutant, originals: Sequence[OriginalRun], unviolated: frozenset[str]) -> None:
        self.mutant, self.originals, self.unviolated = mutant, originals, unviolated
        # The configurations in which the mutant is, or will be, compared with the original.
        self.compared: list[CheckSetup] = [run.check.setup for run in originals if run.check.is_search]
        # The status if no check kills the mutant or reaches a limit. Comparisons stop once it is "survived".
        self.likeness = MutantFinding("equivalent" if self.compared else "survived")

    def run(self, folder: Path, pipe: Connection) -> None:
        """Write the mutant's source to the new directory `folder`, check it, and send the finding through `pipe`."""
        folder.mkdir()
        copy = folder / self.mutant.path.name
        copy.write_bytes(self.mutant.content())
        _redirect_import(self.mutant, copy, [type(original.load().model) for original in self.originals])
        pipe.send(self._run_checks())

    def _run_checks(self) -> MutantFinding:
        undecided: list[MutantFinding] = []
        for original in self.originals:
            if original.check.can_kill or (self.likeness.status != "survived" and not undecided):
                finding = self._try_check(original)
                if finding is not None and finding.status == "killed":
                    return finding
                undecided += [] if finding is None else [finding]
        invalid = [finding for finding in undecided if finding.status == "invalid"]
        return next(iter([*invalid, *undecided]), self.likeness)

    def _try_check(self, original: OriginalRun) -> MutantFinding | None:
        """Return None if the mutant passes the check, and otherwise a finding that it is killed, invalid or unknown."""
        name = original.check.name
        try:
            with original.check.setup.build() as build:
                if _shares_classes(build.model, original.load().model, self.mutant.module):
                    return MutantFinding("unknown", "the model did not import the mutated file again", name)
                return self._judge(original, build, original.check.run(build, original.limits, None))
        except (LoadError, ParameterError) as error:
            return MutantFinding("invalid", error.message, name)
        except QuorateError as error:
            log_if_bug(error)
            # A mutant that leaves nothing to check is vacuous. Other errors are Quorate's, and detect no bug.
            is_killed = isinstance(error, NothingCheckedError) and original.check.can_kill
            return MutantFinding("killed" if is_killed else "unknown", error.message, name)

    def _judge(self, original: OriginalRun, build: ModelBuild, observation: CheckObservation) -> MutantFinding | None:
        name, result = original.check.name, observation.result
        if observation.stopped:
            return MutantFinding("unknown", observation.stopped, name)
        if not observation.failure or not original.check.can_kill or observation.verdict == original.check.expected:
            self._compare(original, build, observation)
            return None
        if result is not None and isinstance(result.verdict, Vacuous):
            vacuous = {p.name for p in result.properties if isinstance(p.verdict, Vacuous)}
            if vacuous and vacuous <= original.unreached:
                # The mutant may only have made the search small enough to finish.
                return MutantFinding("unknown", f"the original model may also fail: {observation.failure}", name)
        if result is None or not isinstance(result.verdict, Violated):
            return MutantFinding("killed", observation.failure, name)
        trace = result.verdict.trace
        if not original.check.is_exhaustive and isinstance(rerun(original.load().model, trace).outcome, Still):
            # The mutant only steered the check to an execution that it had missed.
            return MutantFinding("unknown", f"the original model also fails: {observation.failure}", name)
        violated = tuple(self._find_violated(original, build, result))
        return MutantFinding(
            "killed", observation.failure, name, violated, "" if trace.fault is None else trace.fault.action
        )

    def _compare(self, original: OriginalRun, build: ModelBuild, observation: CheckObservation) -> None:
        """Update `likeness` after a check that did not kill the mutant."""
        if observation.fingerprint != original.fingerprint:
            self.likeness = MutantFinding("survived")
        if self.likeness.status == "survived":
            return
        if not original.check.is_search:
            if original.check.setup not in self.compared:
                self.compared.append(original.check.setup)
                if _differs_in_small_instance(original, build):
                    self.likeness = MutantFinding("survived")
            return
        # Equal counts and digests say nothing about the transitions. Duplicate transitions make no difference.
        limits = original.limits
        try:
            if not compare(original.load(), build, max_time=limits["max_time"], max_states=limits["max_states"]).same:
                self.likeness = MutantFinding("survived")
        except UsageError as error:
            self.likeness = MutantFinding("unknown", error.message, original.check.name)

    def _find_violated(self, original: OriginalRun, build: ModelBuild, result: CheckResult) -> Iterator[str]:
        """Yield the properties that a mutant violates, rechecking it for undecided tracked properties."""
        declared = {prop.name for prop in build.model._meta.model_properties()}
        while True:
            violated = declared & {p.name for p in result.properties if isinstance(p.verdict, Violated)}
            yield from sorted(violated)
            undecided = self.unviolated & {p.name for p in result.properties if isinstance(p.verdict, Inconclusive)}
            if not violated or not undecided:
                # A runtime error ends every search, whichever properties it checks.
                return
            result = check(build, properties=sorted(undecided), threads=1, **original.limits)


def _differs_in_small_instance(original: OriginalRun, build: ModelBuild) -> bool:
    """Return True if the original's state graph is small, and the mutant does not have the same one."""

    def has_same_graph(other: ModelBuild) -> bool:
        max_time = original.limits["max_time"]
        try:
            return compare(original.load(), other, max_time=max_time, max_states=MAX_UNSEARCHED_STATES).same
        except UsageError:
            # A graph is too large, or a step fails.
            return False

    return not has_same_graph(build) and has_same_graph(original.load())


def _shares_classes(mutated: Model, original: Model, module: str) -> bool:
    """Return True if the mutated model still has one of the original's classes from `module`."""
    return any(cls.__module__ == module and isinstance(mutated, cls) for cls in user_classes(type(original)))


def _redirect_import(mutant: Mutant, copy: Path, models: Sequence[type[Model]]) -> None:
    """Make imports read `copy` instead of the mutated file, and unload each package that has or extends its classes."""
    sys.meta_path.insert(0, FileOverride(mutant.path.resolve(), copy.resolve()))
    classes = [cls for model in models for cls in user_classes(model)]
    mutated = tuple(cls for cls in classes if cls.__module__ == mutant.module)
    modules = {mutant.module, *(cls.__module__ for cls in classes if issubclass(cls, mutated))}
    packages = {module.partition(".")[0] for module in modules} - {*QUORATE_PACKAGES, "__main__"}
    for name in list(sys.modules):
        if name.partition(".")[0] in packages:
            del sys.modules[name]
