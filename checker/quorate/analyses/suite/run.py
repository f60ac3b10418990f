"""`run_suite`: load suites, run their checks, compare the results with the baselines, and decide the answer."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Literal

from quorate.analyses.suite.answer import SuiteAnswer, decide_answer
from quorate.analyses.suite.base_comparison import compare_with_base
from quorate.analyses.suite.behavior import describe_changes
from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.claim_comparison import newly_big_checks
from quorate.analyses.suite.claims import LostClaim
from quorate.analyses.suite.config import Suite, find_suite, read_suite
from quorate.analyses.suite.edits.examiner import EditExaminer
from quorate.analyses.suite.hunt import BugHunter
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.outgrown_bounds import BoundAdviser
from quorate.analyses.suite.preparation import prepare_suite
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.analyses.suite.result import SuiteResult
from quorate.analyses.suite.reuse.outcomes import OutcomeCache, result_folder
from quorate.analyses.suite.review import SuiteBaselines
from quorate.analyses.suite.runner import CheckResources, run_check
from quorate.analyses.suite.scheduler import likely_failures_first, run_checks, skipped_outcome
from quorate.analyses.suite.shipped import resolve_suite
from quorate.analyses.suite.vacuity import find_vacuous_invariants
from quorate.data.errors import Exit, LoadError, NothingCheckedError, StoppedError, UsageError, join_names
from quorate.data.results import Progress
from quorate.data.verdict import Inconclusive
from quorate.host.cache import ResultStore
from quorate.host.interrupt import AbortableStep, DeferredInterrupt, forbid_abort, stop_signal
from quorate.host.optional_step import OptionalStep
from quorate.host.processes import default_workers
from quorate.language.loading.snapshot import CHANGED, SourceSnapshot

PREVIOUS_VERSION_STEP = "the comparison with the previous version"
MAX_LOADS = 3


class SuiteObserver:
    """A receiver of a run's progress. This base class ignores it."""

    def on_start(self, checks: Sequence[SuiteCheck]) -> None:
        """Receive the checks that will run."""

    def on_progress(self, name: str, progress: Progress | str | None) -> None:
        """Receive None when a check starts, and then its progress a few times per second, as text for a proof."""

    def on_tick(self) -> None:
        """Receive a sign of life. This is called very often, possibly on other threads and in forked processes."""

    def on_finished(self, outcome: CheckOutcome) -> None:
        """Receive the outcome of a check."""

    def on_checks_done(self) -> None:
        """Stop any thread, because the remaining steps may fork."""

    def on_hunt(self, activity: str) -> None:
        """Receive the description of an extra search: for a larger bound, or for the bug behind a lost proof."""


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
    baselines = SuiteBaselines(suites, checks, is_update=bool(update))
    base_records = {suite.path: previous.base_records(suite) for suite in suites}
    checks = [baselines.with_needed_claims(check, base_records[check.origin.suite]) for check in checks]
    with (
        snapshot.copy().in_use(),
        stop_signal(interrupted) as is_interrupted,
    ):

        def stopped() -> bool:
            # Every long step polls this.
            observer.on_tick()
            return is_interrupted()

        cache = OutcomeCache(ResultStore(result_folder(checks), is_fresh=fresh))
        later = _LaterSteps(stopped)
        check_run = _SelectedRun(baselines, previous, cache, snapshot, stopped, observer, fail_fast, later)
        workers = workers or default_workers()
        outcomes = check_run.run(checks, workers)
        # The baseline describes the commit that last changed it. In a shallow clone, `base` may have the same code.
        examiner = EditExaminer([previous] if base is None else [PreviousVersions(None, snapshot), previous], stopped)
        with later.step(PREVIOUS_VERSION_STEP):
            outcomes = baselines.with_examined_edits(outcomes, examiner)
        adviser = BoundAdviser(workers, stopped, observer.on_hunt)
        with later.step("the search with larger bounds"):
            outcomes = adviser.advise(outcomes)
        outcomes += tuple(map(check_run.point_at_edit, adviser.bugs))
        hunter = BugHunter(outcomes, stopped, observer.on_hunt)
        with later.step("the hunt for a bug"):
            outcomes += tuple(map(check_run.point_at_edit, hunter.find_bugs()))
        result = SuiteResult(
            suites=suites,
            outcomes=outcomes,
            answer=decide_answer(outcomes),
            left_out=0 if patterns else sum(len(suite.checks) for suite in suites) - len(checks),
            is_partial=bool(patterns) and len(checks) < sum(len(suite.checks) for suite in suites),
            notes=(*_warnings(outcomes), *examiner.notes, *adviser.notes, *hunter.notes),
        )
        if update and result.answer is SuiteAnswer.VERIFIED and stopped():
            # An interrupt can cut short a part of a passing check, and then overstate its claims.
            raise StoppedError("interrupted, so the baseline was not updated")
        result = baselines.update(result, accepts_losses=update != "behavior") if update else baselines.review(result)
        if base is not None:
            result = replace(result, base=compare_with_base(previous, suites, outcomes, stopped))
        # Next to a counterexample or a departure, changes of behavior are only noise.
        if explain_changes and result.answer is not SuiteAnswer.BROKEN and not result.departures:
            since_base = () if result.base is None else result.base.changed
            with later.step(PREVIOUS_VERSION_STEP):
                result = replace(result, changes=describe_changes(result.outcomes, since_base, previous, stopped))
        if not patterns:
            with later.step("the vacuity check"):
                result = _with_vacuous_invariants(result, stopped)
    result = replace(result, notes=tuple(dict.fromkeys((*result.notes, *later.notes))))
    if change := _describe_changed_files(snapshot):
        result = replace(result, notes=(*result.notes, f"{change}; this result is for the version at its start"))
    return replace(result, seconds=time.perf_counter() - start)


def _load_one_version(paths: Sequence[str | Path]) -> tuple[tuple[Suite, ...], SourceSnapshot]:
    """Load suites and their models. A checkout that is under way could mix two versions, so try again after one."""
    for _ in range(MAX_LOADS):
        with SourceSnapshot().in_use() as snapshot:
            suites = load_suites(paths)
        if (change := _describe_changed_files(snapshot)) is None:
            return suites, snapshot
    raise LoadError(f"{change}, each time that the models were loaded", hint="run the command again")


def _describe_changed_files(snapshot: SourceSnapshot) -> str | None:
    names = [path.name for path in snapshot.changed_files()]
    return f"{join_names(names)} {CHANGED}" if names else None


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


class _LaterSteps:
    """The steps that explain or extend the outcomes of checks. `notes` names those that Ctrl-C cut short."""

    def __init__(self, interrupted: Callable[[], bool]) -> None:
        self.interrupted = interrupted
        self.notes: list[str] = []

    @contextmanager
    def step(self, name: str) -> Iterator[None]:
        note = f"{name} was cut short"
        was_interrupted = self.interrupted()
        with AbortableStep(self.interrupted, lambda: self.notes.append(note)):
            yield
            # After an earlier Ctrl-C, a step that returns may have had nothing to do.
            if self.interrupted() and not was_interrupted:
                self.notes.append(note)


@dataclass
class _SelectedRun:
    """The execution of the selected checks."""

    baselines: SuiteBaselines
    previous: PreviousVersions
    cache: OutcomeCache
    snapshot: SourceSnapshot
    interrupted: Callable[[], bool]
    observer: SuiteObserver
    fail_fast: bool
    later: _LaterSteps
    is_stopping: bool = False

    def run(self, checks: Sequence[SuiteCheck], workers: int) -> tuple[CheckOutcome, ...]:
        """Run the checks, and return their outcomes in suite order."""
        ordered = likely_failures_first(checks, self.cache.failed_last_time(checks), self.baselines.recorded_steps)
        by_name = {}
        self.observer.on_start(checks)
        try:
            for outcome in run_checks(ordered, workers, self._should_stop, self.observer.on_progress, self.cache):
                forbid_abort()
                by_name[outcome.check.origin.suite, outcome.check.name] = self._finish(outcome)
        finally:
            self.observer.on_checks_done()
        outcomes = tuple(by_name[check.origin.suite, check.name] for check in checks)
        self.cache.record_failures(outcomes)
        return outcomes

    def point_at_edit(self, outcome: CheckOutcome) -> CheckOutcome:
        if outcome.departures or outcome.is_unexpected_violation:
            with self.later.step(PREVIOUS_VERSION_STEP):
                outcome = self.previous.point_at_edit(outcome)
        return outcome

    def _should_stop(self) -> bool:
        return self.interrupted() or self.is_stopping

    def _change_behind(self, outcome: CheckOutcome) -> str | None:
        """Name the changed files that may have caused a check's error."""
        if outcome.error is None:
            return None
        # Only the check's own process knows the files that a model reads after it was loaded.
        reported = (line for line in outcome.error.splitlines() if CHANGED in line)
        return _describe_changed_files(self.snapshot) or next(reported, None)

    def _finish(self, outcome: CheckOutcome) -> CheckOutcome:
        if self.is_stopping:
            return skipped_outcome(outcome.check, "skipped after the first failure")
        if change := self._change_behind(outcome):
            # The snapshot cannot stand in for a deleted module or an edited data file.
            outcome = CheckOutcome(outcome.check, Inconclusive.name, Exit.INCONCLUSIVE, problems=(change,))
        if outcome.exit_code == Exit.INCONCLUSIVE and outcome.has_run and self.interrupted():
            outcome = replace(outcome, is_interrupted=True, problems=outcome.problems or ("interrupted",))
        outcome = self.point_at_edit(self.baselines.compare(outcome))
        # A record shows that the previous version passed.
        if outcome.is_unexpected_violation and not self.baselines.is_recorded(outcome.check):
            with self.later.step(PREVIOUS_VERSION_STEP):
                outcome = self.previous.search_old_version(outcome, self.interrupted)
        if outcome.has_run:
            self.observer.on_finished(outcome)
            self.is_stopping = self.fail_fast and bool(outcome.problems)
        return outcome


def _warnings(outcomes: Sequence[CheckOutcome]) -> list[str]:
    # The reader of a shipped suite's summary has no use for the further symptoms of its planted bugs.
    relevant = [
        outcome for outcome in outcomes if outcome.check.origin.has_baseline or not outcome.check.is_broken_variant
    ]
    return list(dict.fromkeys(line for outcome in relevant for line in (outcome.warning or "").splitlines()))


def _with_vacuous_invariants(result: SuiteResult, interrupted: Callable[[], bool]) -> SuiteResult:
    errors: list[str] = []
    with OptionalStep("the search for invariants that cannot fail did not finish", errors.append):
        result = replace(result, vacuous=find_vacuous_invariants(result.suites, result.outcomes, interrupted))
        if result.vacuous is None and result.answer is not SuiteAnswer.BROKEN and interrupted():
            errors.append("the vacuity check was cut short")
    return replace(result, notes=(*result.notes, *errors))
