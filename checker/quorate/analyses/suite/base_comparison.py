"""The comparison of a run with the baseline of another revision, such as the base of a pull request.

It informs a reviewer. Only the baseline in the working tree affects the exit code.
"""

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial

from quorate.analyses.suite.baseline.lock_file import CheckRecord, read_baseline
from quorate.analyses.suite.behavior import COMPARISON_SECONDS, compare_steps, search_size
from quorate.analyses.suite.checks import SearchCheck
from quorate.analyses.suite.claim import LostClaim
from quorate.analyses.suite.claims.code_comparison import CodeComparison
from quorate.analyses.suite.claims.comparison import (
    claims_record,
    compare_counts,
    find_lost_claims,
    find_record,
    former_key,
    newly_big_checks,
    removed_checks,
    with_differing_actions,
)
from quorate.analyses.suite.claims.edit_findings import NO_FINDINGS, EditFindings
from quorate.analyses.suite.claims.loss_entries import group_losses
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.edits.examiner import EditExaminer
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.analyses.suite.unrecorded_claims import declared_checks, unrecorded_claims
from quorate.data.errors import UsageError
from quorate.host.deadline import Deadline
from quorate.host.interrupt import AbortableStep
from quorate.host.optional_step import OptionalStep

GAINS = {"removed": "is now checked", "narrower": "covers more instances", "assumption": "needs fewer assumptions"}
NOT_RUN = EditFindings(obstacle="the check failed or did not run")


@dataclass(frozen=True)
class BaseComparison:
    """The differences of a run from `revision`. `notes` say what could not be compared.

    `changed` holds the checks whose behavior differs, each with its differences from that revision.
    """

    revision: str
    changed: tuple[CheckOutcome, ...] = ()
    lost: tuple[LostClaim, ...] = ()
    gained: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()


def compare_with_base(
    previous: PreviousVersions,
    suites: Sequence[Suite],
    outcomes: Sequence[CheckOutcome],
    interrupted: Callable[[], bool],
) -> BaseComparison:
    review = _BaseReview(previous, interrupted)
    for suite in suites:
        with OptionalStep(f"not compared with {previous.base}", review.notes.append):
            if suite.protocol is not None:
                raise UsageError(f"the shipped suite {suite.protocol} has no baseline")
            records = previous.base_baseline(suite.lock).records
            own = [item for item in outcomes if item.check.origin.suite == suite.path]
            passed = [item for item in own if not item.problems]
            review.examine_edits(records, passed, [previous.recorded_by_base(suite), previous])
            review.compare_claims(suite, records, passed)
            review.compare_behavior(records, passed, with_steps=len(passed) == len(own))
            review.compare_unrecorded_claims(suite, records, passed)
    gained = tuple(dict.fromkeys(review.gained))
    lost = tuple(dict.fromkeys(loss for loss in review.lost if not loss.obstacle))
    uncompared = group_losses([loss for loss in review.lost if loss.obstacle])
    notes = dict.fromkeys([*review.notes, *(f"since {previous.base}, {entry.line}" for entry in uncompared)])
    return BaseComparison(str(previous.base), tuple(review.changed), lost, gained, tuple(notes))


class _BaseReview:
    """The findings of a comparison so far."""

    def __init__(self, previous: PreviousVersions, interrupted: Callable[[], bool]) -> None:
        self.previous = previous
        self.interrupted = interrupted
        self.changed: list[CheckOutcome] = []
        self.lost: list[LostClaim] = []
        self.gained: list[str] = []
        self.notes: list[str] = []
        self.edits: dict[str, EditFindings] = {}

    def examine_edits(
        self, records: Mapping[str, CheckRecord], passed: Sequence[CheckOutcome], versions: Sequence[PreviousVersions]
    ) -> None:
        self.edits = {}
        examiner = EditExaminer(versions, self.interrupted)
        note = f"the edits were not compared with {self.previous.base}: interrupted"
        with AbortableStep(self.interrupted, partial(self.notes.append, note)):
            findings = examiner.examine([(item, find_record(item.check, records)) for item in passed])
            self.edits = dict(zip((item.check.name for item in passed), findings, strict=True))
        self.notes += examiner.notes

    def compare_claims(self, suite: Suite, records: Mapping[str, CheckRecord], passed: Sequence[CheckOutcome]) -> None:
        too_old = f"the baseline of {self.previous.base} is too old to compare"
        if any(record.claims is None for record in records.values()):
            self.notes.append(f"{too_old} claims")
        self.lost += () if suite.unloadable else removed_checks(suite, records).values()
        self.lost += newly_big_checks(suite, records)
        outcomes = {item.check.name: item for item in passed if not item.departures}
        # For a check that failed or did not run, the working tree's baseline has the claims.
        working = read_baseline(suite.lock).records
        for check in suite.checks:
            old = find_record(check, records)
            if old is None:
                is_known = check.name in outcomes or check.name in working
                self.gained += [f'the check "{check.label}" is new'] if is_known else []
                continue
            new = claims_record(outcomes[check.name], old) if check.name in outcomes else find_record(check, working)
            if new is not None and not _has_comparable_fingerprints(old, new):
                self.notes.append(f"{too_old} the claims of checks that failed or did not run")
                continue
            edits = self.edits.get(check.name, NO_FINDINGS) if check.name in outcomes else NOT_RUN
            losses, gains = _compare_claims(check.label, old, new or CheckRecord(), edits)
            self.lost += losses
            self.gained += gains

    def compare_unrecorded_claims(
        self, suite: Suite, records: Mapping[str, CheckRecord], passed: Sequence[CheckOutcome]
    ) -> None:
        """Add the losses of the checks and properties that the base gained after its baseline was written."""
        previous = self.previous
        declared = declared_checks(suite, previous.revision(suite.path))
        # The recorded checks have been compared already, and only a record shows that a check has a new key.
        only_declared = {name: record for name, record in declared.items() if name not in records}
        self.lost += () if suite.unloadable else removed_checks(suite, only_declared).values()
        unrecorded = {}
        for outcome in passed:
            check = outcome.check
            key = former_key(check, records) or check.name
            is_comparable = (
                (key in declared or check.name in declared) and check.expects_to_hold and not outcome.departures
            )
            if is_comparable and outcome.claims and previous.is_users_model(check) and previous.has_edits(check):
                record = unrecorded_claims(outcome, previous.of(check).load(), records.get(key, CheckRecord()))
                if record.claims:
                    unrecorded[check.name] = record
        self.examine_edits(unrecorded, passed, [previous])
        for outcome in passed:
            if old := unrecorded.get(outcome.check.name):
                edits = self.edits.get(outcome.check.name, NO_FINDINGS)
                new = claims_record(outcome, old)
                self.lost += find_lost_claims(outcome.check.label, old, new, edits, has_same_states=True)

    def compare_behavior(
        self, records: Mapping[str, CheckRecord], passed: Sequence[CheckOutcome], *, with_steps: bool
    ) -> None:
        """Compare the counts. An edit can keep them and still redirect a step, so then compare the steps too."""
        edited: dict[str, list[CheckOutcome]] = {}
        for outcome in passed:
            record = find_record(outcome.check, records)
            if record is None or record.counts is None or outcome.counts is None:
                continue
            edits = self.edits.get(outcome.check.name, NO_FINDINGS)
            compared = with_differing_actions(compare_counts(outcome, record, edits), edits, has_losses=bool(self.lost))
            if compared.differences:
                self.changed.append(compared)
            elif (
                not outcome.counts.stopped_early
                and not _is_covering(outcome)
                and self.previous.is_users_model(outcome.check)
            ):
                code = CodeComparison("", record, claims_record(outcome, record))
                is_edited = self.previous.has_edits(outcome.check) if record.code is None else not code.is_unchanged
                if is_edited:
                    edited.setdefault(outcome.check.spec, []).append(compared)
        deadline = Deadline(COMPARISON_SECONDS, self.interrupted, time.process_time)
        for spec, group in edited.items() if with_steps else ():
            if any(item.check.spec == spec for item in self.changed):
                continue
            smallest = min(group, key=search_size)
            subject = f'the steps of "{smallest.check.label}" were not compared with {self.previous.base}'
            on_abort = partial(self.notes.append, f"{subject}: interrupted")
            with AbortableStep(self.interrupted, on_abort), OptionalStep(subject, self.notes.append):
                difference, _ = compare_steps(smallest, self.previous, deadline)
                if not difference.same:
                    self.changed.append(replace(smallest, differences=("the steps changed, but not their number",)))


def _has_comparable_fingerprints(old: CheckRecord, new: CheckRecord) -> bool:
    """Return False if two records may differ only because their versions do."""
    is_equal = (old.claims, old.code) == (new.claims, new.code)
    return old.claims is None or is_equal or old.fingerprint_version == new.fingerprint_version


def _is_covering(outcome: CheckOutcome) -> bool:
    return isinstance(outcome.check, SearchCheck) and outcome.check.strategy == "cover"


def _compare_claims(
    check: str, old: CheckRecord, new: CheckRecord, edits: EditFindings
) -> tuple[Sequence[LostClaim], list[str]]:
    """Return the lost claims, and the gained ones: those that would be lost on the way back."""
    if old.claims is None:
        return (), []
    # A record without levels is that of a reduced search, whose digest does not cover whole states.
    digest = old.counts.digest if old.counts is not None and old.counts.levels else ""
    is_same = new.counts is not None and "" != digest == new.counts.digest
    lost = find_lost_claims(check, old, new, edits, has_same_states=is_same)
    weakened = {loss.subject for loss in lost}
    renamed = EditFindings(renamed_actions={after: before for before, after in edits.renamed_actions.items()})
    reverse = find_lost_claims(check, new, old, renamed, has_same_states=is_same)
    gains = [loss for loss in reverse if loss.kind in GAINS and loss.subject not in weakened]
    return lost, [f"{loss.subject} {GAINS[loss.kind]}" for loss in gains]
