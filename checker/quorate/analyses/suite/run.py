"""`run_suite`: load suites, run their checks, compare the results with the baselines, and decide the answer."""

import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Literal

from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.claim import LostClaim
from quorate.analyses.suite.claims.comparison import newly_big_checks
from quorate.analyses.suite.config import Suite, find_suite, read_suite
from quorate.analyses.suite.edits.examiner import EditExaminer
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.preparation import prepare_suite, with_searched_properties
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.analyses.suite.result import SuiteResult
from quorate.analyses.suite.review import SuiteBaselines
from quorate.analyses.suite.runner import CheckResources, run_check
from quorate.analyses.suite.shipped import resolve_suite
from quorate.analyses.suite.stages import SuiteObserver as SuiteObserver
from quorate.analyses.suite.stages import SuiteRun, describe_changed_files
from quorate.data.errors import LoadError, NothingCheckedError, UsageError
from quorate.host.interrupt import DeferredInterrupt, stop_signal
from quorate.host.processes import default_workers
from quorate.host.result_folder import open_results
from quorate.language.loading.snapshot import SourceSnapshot
from quorate.smt.turns import taking_turns

MAX_LOADS = 3


@taking_turns()
def run_suite(
    path: str | Path | Sequence[str | Path] = (),
    *,
    only: str | Sequence[str] = (),
    big: bool = False,
    update: bool | Literal["behavior"] = False,
    base: str | None = None,
    fail_fast: bool = False,
    fresh: bool = False,
    workers: int | None = None,
    max_time: float | None = None,
    explain_changes: bool = True,
    interrupted: Callable[[], bool] | None = None,
    observer: SuiteObserver | None = None,
) -> SuiteResult:
    """Run a suite and compare it with its baseline, as `quorate test` does.

        def test_protocol():
            run_suite("quorate.toml").assert_verified()

    `path` is a suite file, its folder, the name of a shipped protocol, or a list of these (default: the suite in the
    working directory). `only` selects checks by patterns of their names, and `big` adds those with `size = "big"`.
    `update` rewrites the baseline if the run is verified; with "behavior", only if it also loses no claim. No other
    file of the project is written. `fail_fast` stops at the first unexpected result, and `fresh` reuses no result of an
    earlier run. `base` names a git revision to compare with as well, which does not affect the exit code.

    `workers` checks run in parallel (default: one per CPU), each for at most `max_time` seconds. `explain_changes`
    compares a model that differs from the baseline with its version in git. `interrupted` replaces Ctrl-C as the stop
    signal, and `observer` receives the progress.

    Raises UsageError for an invalid suite or baseline, and NothingCheckedError if no check is selected.
    """
    if isinstance(update, str) and update != "behavior":
        # A misspelling would otherwise accept lost claims.
        raise UsageError(f"update cannot be {update!r}", hint='pass True, False or "behavior"')
    start = time.perf_counter()
    observer = SuiteObserver() if observer is None else observer
    patterns = [only] if isinstance(only, str) else only
    suites, snapshot = _load_one_version([path] if isinstance(path, str | Path) else path)
    previous = PreviousVersions(base, snapshot)
    checks = _select_checks(suites, patterns, big=big, max_time=max_time)
    baselines = SuiteBaselines(suites, checks, update=update)
    base_records = {suite.path: previous.base_records(suite) for suite in suites}
    checks = [baselines.with_needed_claims(check, base_records[check.origin.suite]) for check in checks]
    with snapshot.copy().in_use(), stop_signal(interrupted) as stop:
        checks = [with_searched_properties(check, checks) for check in checks]
        checks = [baselines.with_trace_names(check, previous.recorded) for check in checks]
        results = open_results((check.origin.suite for check in checks), is_fresh=fresh)
        run = SuiteRun(baselines, previous, snapshot, observer, stop, workers or default_workers(), results)
        outcomes = run.run_checks(checks, fail_fast=fail_fast)
        outcomes = run.follow_up(outcomes, accepts_losses=update is True)
        result = run.judge(outcomes, len(checks), is_filtered=bool(patterns), update=update)
        result = run.explain(result, outcomes, with_changes=explain_changes, with_vacuity=not patterns)
    return replace(result, seconds=time.perf_counter() - start)


def _load_one_version(paths: Sequence[str | Path]) -> tuple[tuple[Suite, ...], SourceSnapshot]:
    """Load suites and their models. A checkout that is under way could mix two versions, so try again after one."""
    for _ in range(MAX_LOADS):
        with SourceSnapshot().in_use() as snapshot:
            suites = load_suites(paths)
        if (change := describe_changed_files(snapshot)) is None:
            return suites, snapshot
    raise LoadError(f"{change}, each time that the models were loaded", hint="run the command again")


def load_suites(paths: Sequence[str | Path]) -> tuple[Suite, ...]:
    """Read suites, drop duplicates and expand parameter sweeps. Raises UsageError or NothingCheckedError."""
    requested = [resolve_suite(str(path)) for path in paths] or [read_suite(find_suite(None))]
    suites = {suite.protocol or suite.path.resolve(): suite for suite in requested}.values()
    for suite in suites:
        if not suite.checks:
            raise NothingCheckedError(f"{suite.path} has no checks", hint='add a [[check]] with model = "..."')
    return tuple(map(prepare_suite, suites))


def run_single_check(suite: Suite, check: SuiteCheck) -> CheckOutcome:
    """Run one check of a loaded suite and compare it with the baseline, for a test runner with its own scheduler."""
    baselines = SuiteBaselines([suite])
    with SourceSnapshot().in_use() as snapshot, DeferredInterrupt() as interrupted:
        check = baselines.with_trace_names(check, PreviousVersions(None, snapshot))
        outcome = run_check(baselines.with_needed_claims(check, {}), CheckResources(interrupted=interrupted))
    if interrupted():
        # The search absorbed the Ctrl-C, so pass it on.
        raise KeyboardInterrupt
    with snapshot.copy().in_use():
        previous = PreviousVersions(None, snapshot)
        [outcome] = baselines.with_examined_edits([baselines.compare(outcome)], EditExaminer([previous], lambda: False))
        return previous.point_at_edit(outcome)


def find_removed_checks(suite: Suite) -> list[LostClaim]:
    """Return the checks that a loaded suite lacks, although its baseline records their claims."""
    baselines = SuiteBaselines([suite])
    records = baselines.by_suite[suite.path].records
    removed = [loss for name, loss in baselines.removed_checks(suite).items() if records[name].claims is not None]
    return [*removed, *newly_big_checks(suite, records)]


def _select_checks(
    suites: Sequence[Suite], patterns: Sequence[str], *, big: bool, max_time: float | None
) -> list[SuiteCheck]:
    """Return the checks to run, with their time limit. Raises NothingCheckedError if there are none."""
    checks = [check for suite in suites for check in suite.checks]
    if patterns:
        checks = [check for check in checks if any(map(check.matches, patterns))]
    elif not big:
        checks = [check for check in checks if not check.is_big]
    if not checks:
        hint = "give --only a pattern such as 'raft*', or add --all to run big checks"
        raise NothingCheckedError(f"{' '.join(suite.name for suite in suites)} has no checks to run", hint=hint)
    limits = {} if max_time is None else {"max_time": max_time}
    return [replace(check, limits={**limits, **check.limits}) for check in checks]
