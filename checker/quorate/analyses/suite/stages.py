"""The stages of `run_suite`: run the checks, follow up on them, judge the outcomes, and explain the result."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from typing import Literal

from quorate.analyses.suite.answer import SuiteAnswer, decide_answer
from quorate.analyses.suite.base_comparison import compare_with_base
from quorate.analyses.suite.behavior import describe_changes
from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.edited_models import find_edited_models
from quorate.analyses.suite.edits.examiner import EditExaminer
from quorate.analyses.suite.hunt import BugHunter
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.outgrown_bounds import BoundAdviser
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.analyses.suite.result import SuiteResult
from quorate.analyses.suite.reuse.outcomes import OutcomeCache
from quorate.analyses.suite.review import SuiteBaselines
from quorate.analyses.suite.scheduler import likely_failures_first, run_checks, skipped_outcome
from quorate.analyses.suite.vacuity import find_vacuous_invariants
from quorate.data.errors import Exit, StoppedError, join_names
from quorate.data.search_statistics import Progress
from quorate.data.verdict import Inconclusive
from quorate.host.cache import ResultStore
from quorate.host.interrupt import AbortableStep, forbid_abort
from quorate.host.optional_step import OptionalStep
from quorate.language.loading.snapshot import CHANGED, SourceSnapshot

PREVIOUS_VERSION_STEP = "the comparison with the previous version"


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
        """Receive the description of an extra search: for a larger bound, or for a bug beyond the suite."""


@dataclass
class SuiteRun:
    """What the stages share. `cut_short` has a note for each step that Ctrl-C ended."""

    baselines: SuiteBaselines
    previous: PreviousVersions
    snapshot: SourceSnapshot
    observer: SuiteObserver
    stop_signal: Callable[[], bool]
    workers: int
    results: ResultStore
    notes: list[str] = field(default_factory=list)
    cut_short: list[str] = field(default_factory=list)
    is_stopping: bool = False
    failed_hunt: str = ""

    def run_checks(self, checks: Sequence[SuiteCheck], *, fail_fast: bool) -> tuple[CheckOutcome, ...]:
        """Run the checks, and return their outcomes in suite order."""
        cache = OutcomeCache(self.results)
        ordered = likely_failures_first(checks, cache.failed_last_time(checks), self.baselines.recorded_steps)
        by_name = {}
        self.observer.on_start(checks)
        try:
            for outcome in run_checks(
                ordered, self.workers, self._should_stop, self.observer.on_progress, cache, fail_fast=fail_fast
            ):
                forbid_abort()
                by_name[outcome.check.origin.suite, outcome.check.name] = self._finish(outcome, fail_fast=fail_fast)
        finally:
            self.observer.on_checks_done()
        outcomes = tuple(by_name[check.origin.suite, check.name] for check in checks)
        cache.record_failures(outcomes)
        return outcomes

    def follow_up(self, outcomes: tuple[CheckOutcome, ...], *, accepts_losses: bool) -> tuple[CheckOutcome, ...]:
        """Compare edited code with its previous version, and search beyond the suite where that may show a bug."""
        recorded = self.previous.recorded
        # In a shallow clone, `base` may have the same code as the commit that the baseline describes.
        examiner = EditExaminer(list(dict.fromkeys([recorded, self.previous])), self.interrupted, self.results)
        with self._step(PREVIOUS_VERSION_STEP):
            outcomes = self.baselines.with_examined_edits(outcomes, examiner)
        adviser = BoundAdviser(self.workers, self.interrupted, self.observer.on_hunt)
        with self._step("the search with larger bounds"):
            outcomes = adviser.advise(outcomes)
        outcomes += tuple(map(self._point_at_edit, adviser.bugs))
        checks = [check for suite in self.baselines.suites for check in suite.checks]
        hunter = BugHunter(outcomes, checks, self.interrupted, self.observer.on_hunt, self.results)
        with self._step("the hunt for a bug"):
            outcomes += tuple(map(self._point_at_edit, hunter.find_bugs()))
            edits = list(find_edited_models(self.baselines.examined))
            bugs = hunter.find_bugs_in_edits(edits, recorded, accepts_uncompared=accepts_losses)
            outcomes += tuple(map(self._point_at_edit, bugs))
        self.failed_hunt = hunter.failure
        self.notes += [*_warnings(outcomes), *examiner.notes, *adviser.notes, *hunter.notes]
        return outcomes

    def judge(
        self,
        outcomes: tuple[CheckOutcome, ...],
        selected: int,
        *,
        is_filtered: bool,
        update: bool | Literal["behavior"],
    ) -> SuiteResult:
        """Decide the answer for the `selected` number of checks, and review or update the baselines."""
        suites = tuple(self.baselines.suites)
        omitted = sum(len(suite.checks) for suite in suites) - selected
        result = SuiteResult(
            suites=suites,
            outcomes=outcomes,
            answer=decide_answer(outcomes),
            left_out=0 if is_filtered else omitted,
            is_partial=is_filtered and omitted > 0,
            unfinished="the run was interrupted" if self.interrupted() else self.failed_hunt,
            notes=tuple(self.notes),
        )
        if not update:
            return self.baselines.review(result)
        if result.answer is SuiteAnswer.VERIFIED and self.interrupted():
            # An interrupt can cut short a part of a passing check, and then overstate its claims.
            raise StoppedError("interrupted, so the baseline was not updated")
        return self.baselines.update(result, accepts_losses=update != "behavior")

    def explain(
        self, result: SuiteResult, outcomes: Sequence[CheckOutcome], *, with_changes: bool, with_vacuity: bool
    ) -> SuiteResult:
        """Add what informs a reviewer. The `outcomes` are those from before an update."""
        previous = self.previous
        if previous.base is not None:
            result = replace(result, base=compare_with_base(previous, result.suites, outcomes, self.interrupted))
        # Next to a counterexample or a departure, changes of behavior are only noise.
        has_run = result.answer is SuiteAnswer.BROKEN or any(outcome.false_lemmas for outcome in outcomes)
        if with_changes and not has_run and not result.departures:
            since_base = () if result.base is None else result.base.changed
            with self._step(PREVIOUS_VERSION_STEP):
                changes = describe_changes(result.outcomes, since_base, previous, self.interrupted)
                result = replace(result, changes=changes)
        if with_vacuity:
            with self._step("the vacuity check"):
                result = _with_vacuous_invariants(result, self.interrupted)
        notes = [*result.notes, *self.cut_short]
        if change := describe_changed_files(self.snapshot):
            notes.append(f"{change}; this result is for the version at its start")
        return replace(result, notes=tuple(dict.fromkeys(notes)))

    # -- the details of these stages

    def interrupted(self) -> bool:
        # Every long step polls this.
        self.observer.on_tick()
        return self.stop_signal()

    def _should_stop(self) -> bool:
        return self.interrupted() or self.is_stopping

    @contextmanager
    def _step(self, name: str) -> Iterator[None]:
        note = f"{name} was cut short"
        was_interrupted = self.interrupted()
        with AbortableStep(self.interrupted, lambda: self.cut_short.append(note)):
            yield
            # After an earlier Ctrl-C, a step that returns may have had nothing to do.
            if self.interrupted() and not was_interrupted:
                self.cut_short.append(note)

    def _point_at_edit(self, outcome: CheckOutcome) -> CheckOutcome:
        if outcome.departures or outcome.is_unexpected_violation or outcome.false_lemmas:
            with self._step(PREVIOUS_VERSION_STEP):
                outcome = self.previous.point_at_edit(outcome)
        return outcome

    def _change_behind(self, outcome: CheckOutcome) -> str | None:
        """Name the changed files that may have caused a check's error."""
        if outcome.error is None:
            return None
        # Only the check's own process knows the files that a model reads after it was loaded.
        reported = (line for line in outcome.error.splitlines() if CHANGED in line)
        return describe_changed_files(self.snapshot) or next(reported, None)

    def _finish(self, outcome: CheckOutcome, *, fail_fast: bool) -> CheckOutcome:
        if self.is_stopping:
            return skipped_outcome(outcome.check, "skipped after the first failure")
        if change := self._change_behind(outcome):
            # The snapshot cannot stand in for a deleted module or an edited data file.
            outcome = CheckOutcome(outcome.check, Inconclusive.name, Exit.INCONCLUSIVE, problems=(change,))
        if outcome.exit_code == Exit.INCONCLUSIVE and outcome.has_run and self.interrupted():
            outcome = replace(outcome, is_interrupted=True, problems=outcome.problems or ("interrupted",))
        outcome = self._point_at_edit(self.baselines.compare(outcome))
        # A record shows that the previous version passed.
        if outcome.is_unexpected_violation and not self.baselines.is_recorded(outcome.check):
            with self._step(PREVIOUS_VERSION_STEP):
                outcome = self.previous.search_old_version(outcome, self.interrupted)
        if outcome.has_run:
            self.observer.on_finished(outcome)
            self.is_stopping = fail_fast and bool(outcome.problems)
        return outcome


def describe_changed_files(snapshot: SourceSnapshot) -> str | None:
    names = [path.name for path in snapshot.changed_files()]
    return f"{join_names(names)} {CHANGED}" if names else None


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
