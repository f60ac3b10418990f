"""The checks with which `quorate mutate SUITE` tries to kill each mutant."""

import inspect
import os
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.analyses.mutation.checks import CheckSetup, MutationCheck
from quorate.analyses.mutation.mutants import Mutant, generate_mutants
from quorate.analyses.suite.checks import (
    CheckOrigin,
    ProofCheck,
    ReplayCheck,
    SimulationCheck,
    SuiteCheck,
)
from quorate.analyses.suite.config import SUITE_FILENAME, find_suite, read_suite
from quorate.analyses.suite.known_violations import checks_of_correct_models
from quorate.analyses.suite.preparation import prepare_suite
from quorate.analyses.suite.scheduler import run_checks
from quorate.data.errors import NothingCheckedError, UsageError
from quorate.host import shell
from quorate.language.loading.fault_budgets import load_with_faults
from quorate.language.loading.finder import find_model, is_model_spec
from quorate.language.loading.importer import is_user_file

SHIPPED_PACKAGES = ("quorate_models", "quorate_invariants")


@dataclass(frozen=True)
class SuiteChecks:
    """The `checks` of the suite at `path` that run on mutants, and the checks of correct models that are `not_run`.

    `not_mutated` names the correct models whose own code gets no mutants.
    """

    path: Path
    checks: tuple[MutationCheck, ...]
    not_run: tuple[SuiteCheck, ...]
    has_own_models: bool
    not_mutated: tuple[str, ...] = ()

    def may_mutate(self, mutant: Mutant) -> bool:
        """Return False for the installed code that a user's models inherit."""
        return not self.has_own_models or _is_own_code(mutant.module, str(mutant.path))


def find_suite_argument(argument: str | None) -> Path | None:
    """Return the suite file that the argument names, or None if it names a model. Raises UsageError."""
    if argument is None:
        try:
            return find_suite(None)
        except UsageError as error:
            raise UsageError(error.message, hint="name a model or a suite: quorate mutate jobs.py") from None
    path = Path(argument)
    # Unlike Path.is_file, os.path.isfile does not raise for a name that is too long.
    is_suite = path.suffix == ".toml" or os.path.isfile(path / SUITE_FILENAME)  # noqa: PTH113
    return find_suite(path) if is_suite and not is_model_spec(argument) else None


def load_suite_checks(path: Path, workers: int, interrupted: Callable[[], bool]) -> SuiteChecks:
    """Read a suite, and run it once without its proofs and big checks.

    Raises UsageError if it does not pass, and NothingCheckedError if none of its checks could kill a mutant.
    """
    suite = prepare_suite(read_suite(path))
    _require_passing([check for check in suite.checks if _runs_by_default(check)], workers, interrupted, path)
    correct = checks_of_correct_models(suite)
    used = [check for check in correct if _runs_by_default(check) and _runs_on_mutants(check)]
    checks = tuple(map(_to_check, used))
    if all(check.expected is not None for check in checks):
        message = f"{path} has no passing search, scenario or simulation of a correct model"
        raise NothingCheckedError(message, hint='add a [[check]] with model = "..."')
    traces = [check for check in suite.checks if isinstance(check, ReplayCheck)]
    not_run = (*(check for check in correct if check not in used), *traces)
    selected = SuiteChecks(path, checks, not_run, has_own_models=any(_is_own_model(check.spec) for check in used))
    return replace(selected, not_mutated=_find_unmutated_models(selected, correct))


def _find_unmutated_models(suite: SuiteChecks, checks: Sequence[SuiteCheck]) -> tuple[str, ...]:
    """Return the models of `checks` that are skipped as installed code, or have a mutant that no passing check has."""
    names = {check.spec: check.model for check in checks}
    mutants = {
        spec: {(m.path.resolve(), m.edits) for m in generate_mutants(find_model(spec)) if suite.may_mutate(m)}
        for spec in names
    }
    checked = {mutant for check in suite.checks if check.expected is None for mutant in mutants[check.setup.spec]}
    return tuple(
        name
        for spec, name in names.items()
        if not mutants[spec] <= checked or (suite.has_own_models and not _is_own_model(spec))
    )


def _runs_by_default(check: SuiteCheck) -> bool:
    return not isinstance(check, ProofCheck) and not check.is_big


def _runs_on_mutants(check: SuiteCheck) -> bool:
    # A simulation that is expected to fail can neither kill a mutant nor show equivalence.
    return not isinstance(check, SimulationCheck) or check.expects_to_hold


def _require_passing(checks: Sequence[SuiteCheck], workers: int, interrupted: Callable[[], bool], path: Path) -> None:
    # Digests and highlights serve only the baseline and the summary.
    plain = [replace(check, origin=CheckOrigin(folder=check.origin.folder)) for check in checks]
    failures = [outcome for outcome in run_checks(plain, workers, interrupted) if outcome.problems]
    if interrupted():
        raise KeyboardInterrupt
    if failures:
        first = min(failures, key=lambda outcome: plain.index(outcome.check))
        hint = f"make it pass first: {shell.join_command(['quorate', 'test', str(path)])}"
        raise UsageError(f"{path} does not pass unmutated ({first.check.name}: {first.problems[0]})", hint=hint)


def _to_check(check: SuiteCheck) -> MutationCheck:
    _, (point,) = check.expand_parameters(load_with_faults(check.spec, check.faults))
    return MutationCheck(CheckSetup(check.spec, point, check.faults or {}), check, check.name)


def _is_own_model(spec: str) -> bool:
    model = find_model(spec)
    return _is_own_code(model.__module__, inspect.getfile(model))


def _is_own_code(module: str, file: str) -> bool:
    # In an editable install, the shipped packages lie outside site-packages.
    return is_user_file(file) and module.partition(".")[0] not in SHIPPED_PACKAGES
