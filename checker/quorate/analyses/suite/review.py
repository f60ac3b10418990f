"""The review of a run against the baselines of its suites."""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Literal

from quorate.analyses.suite.accepted_edits import describe_edits, new_properties
from quorate.analyses.suite.answer import SuiteAnswer
from quorate.analyses.suite.baseline.lock_file import (
    FIRST_VERSION_WITH_CLAIMS,
    VERSION,
    Baseline,
    CheckRecord,
    read_baseline,
)
from quorate.analyses.suite.checks import SuiteCheck
from quorate.analyses.suite.claim import LostClaim
from quorate.analyses.suite.claims.comparison import (
    compare_with_record,
    find_record,
    former_key,
    newly_big_checks,
    removed_checks,
)
from quorate.analyses.suite.claims.edit_findings import NO_FINDINGS, EditFindings
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.edited_models import ExaminedCheck
from quorate.analyses.suite.edits.examiner import EditExaminer
from quorate.analyses.suite.further_violations import with_further_violations
from quorate.analyses.suite.outcome import BaselineChanges, CheckOutcome
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.analyses.suite.renamed_traces import with_new_trace_names
from quorate.analyses.suite.result import SuiteResult
from quorate.analyses.suite.update import read_for_update, update_baseline
from quorate.data.errors import Exit
from quorate.data.reasons.advice import BaselineDiffers, ChecksNotInBaseline, describe_note


class SuiteBaselines:
    """The baselines of a run's suites. An update accepts every difference, but still reports the lost claims."""

    def __init__(
        self,
        suites: Sequence[Suite],
        selected: Sequence[SuiteCheck] = (),
        *,
        update: bool | Literal["behavior"] = False,
    ) -> None:
        self.suites = suites
        self._has_cleared_edits = False
        self.examined: list[ExaminedCheck] = []
        self._compared: list[tuple[CheckOutcome, CheckRecord, EditFindings]] = []
        self.by_suite: dict[Path, Baseline] = {}
        for suite in suites:
            if update:
                names = {check.name for check in selected if check.origin.suite == suite.path}
                baseline = read_for_update(suite, names, accepts_losses=update != "behavior")
            else:
                baseline = Baseline() if suite.protocol else read_baseline(suite.lock)
            self.by_suite[suite.path] = baseline

    def recorded_steps(self, check: SuiteCheck) -> int:
        """Return the number of steps that a check generated when it was recorded, or 0."""
        counts = self.by_suite[check.origin.suite].records.get(check.name, CheckRecord()).counts
        return 0 if counts is None else counts.generated

    def is_recorded(self, check: SuiteCheck) -> bool:
        return check.name in self.by_suite[check.origin.suite].records

    def with_needed_claims(self, check: SuiteCheck, base: Mapping[str, CheckRecord]) -> SuiteCheck:
        """Make a check compute older fingerprints too, if its own record or that of the `base` has them."""
        baseline = self.by_suite[check.origin.suite]
        records = (find_record(check, records) for records in (baseline.records, baseline.conflicts, base))
        versions = {record.fingerprint_version for record in records if record is not None} - {VERSION}
        return replace(check, origin=replace(check.origin, older_versions=tuple(sorted(versions))))

    def with_trace_names(self, check: SuiteCheck, recorded: PreviousVersions) -> SuiteCheck:
        records = self.by_suite[check.origin.suite].records
        return with_new_trace_names(check, self._checks_beside(check), records, recorded)

    def _checks_beside(self, check: SuiteCheck) -> list[SuiteCheck]:
        return [other for suite in self.suites if suite.path == check.origin.suite for other in suite.checks]

    def compare(self, outcome: CheckOutcome) -> CheckOutcome:
        """Add the differences from a check's record to its outcome."""
        record = self._record(outcome) or CheckRecord()
        checks = self._checks_beside(outcome.check)
        return self._compare(with_further_violations(outcome, checks, record.counts), record, NO_FINDINGS)

    def _compare(self, outcome: CheckOutcome, record: CheckRecord, edits: EditFindings) -> CheckOutcome:
        """Compare an outcome with its record, and with the claims of the other side of a merge conflict."""
        compared = compare_with_record(outcome, record, edits)
        theirs = find_record(outcome.check, self.by_suite[outcome.check.origin.suite].conflicts)
        if theirs is None:
            return compared
        # The `edits` start from our version, so they clear nothing on their side.
        other = compare_with_record(outcome, theirs, EditFindings(obstacle="the baseline has a merge conflict"))
        lost = dict.fromkeys((*compared.lost, *other.lost))
        return replace(compared, lost=tuple(lost), uncompared=(*compared.uncompared, *other.uncompared))

    def _record(self, outcome: CheckOutcome) -> CheckRecord | None:
        return find_record(outcome.check, self.by_suite[outcome.check.origin.suite].records)

    def with_examined_edits(self, outcomes: Sequence[CheckOutcome], examiner: EditExaminer) -> tuple[CheckOutcome, ...]:
        """Compare the outcomes again, with what the recorded version of each model reveals."""
        checks = [(outcome, examiner.with_constants(outcome, self._record(outcome))) for outcome in outcomes]
        revised = []
        for (outcome, record), edits in zip(checks, examiner.examine(checks), strict=True):
            compared = outcome if record is None or edits == NO_FINDINGS else self._compare(outcome, record, edits)
            self._has_cleared_edits |= compared.is_as_expected and not outcome.is_as_expected
            revised.append(compared)
            if record is not None and record.code is not None and not outcome.problems:
                self._compared.append((compared, record, edits))
                self._has_cleared_edits |= bool(new_properties(compared, record))
                self.examined += [] if edits.is_textual else [ExaminedCheck(compared, record)]
        # A search that differs shows that its model has changed, so the other checks need no comparison of the actions.
        changed = {outcome.check.spec for outcome in revised if outcome.differences}
        return tuple(
            replace(outcome, uncompared=_claims_in(outcome.uncompared)) if outcome.check.spec in changed else outcome
            for outcome in revised
        )

    def removed_checks(self, suite: Suite) -> dict[str, LostClaim]:
        """Return, by name, the recorded checks that a suite no longer has."""
        return removed_checks(suite, self.by_suite[suite.path].records)

    def review(self, result: SuiteResult) -> SuiteResult:
        """Add the checks that only the suite or only its baseline has, and the advice that follows."""
        # The sweeps of a model that does not load are not expanded, so their records only seem to be stale.
        has_errors = any(outcome.error or not outcome.has_run for outcome in result.outcomes)
        removed = [self.removed_checks(suite) for suite in self.suites if not (has_errors and suite.unloadable)]
        big = [loss for suite in self.suites for loss in newly_big_checks(suite, self.by_suite[suite.path].records)]
        result = replace(
            result,
            stale=tuple(name for checks in removed for name in checks),
            removed=(*(loss for checks in removed for loss in checks.values()), *big),
            new=tuple(outcome.check.name for outcome in result.outcomes if self._is_new(outcome)),
        )
        renamed = dict.fromkeys(pair for outcome in result.outcomes for pair in outcome.renamed_actions)
        notes = [f"the action {old} was renamed to {new}" for old, new in renamed]
        result = replace(result, notes=(*result.notes, *notes, *self._advice(result)))
        is_open = result.unfinished or (result.uncompared and not result.lost_claims and not result.departures)
        return (
            replace(result, answer=SuiteAnswer.UNDECIDED)
            if is_open and result.answer is SuiteAnswer.VERIFIED
            else result
        )

    def update(self, result: SuiteResult, *, accepts_losses: bool) -> SuiteResult:
        """Rewrite the baselines if the run is verified, and loses no claim unless it `accepts_losses`."""
        if not accepts_losses and result.answer is SuiteAnswer.VERIFIED:
            reviewed = self.review(result)
            if reviewed.lost_claims or _claims_in(reviewed.uncompared):
                cause = "claims were lost" if reviewed.lost_claims else "an edited claim was not compared"
                return replace(reviewed, notes=(f"the baseline was not updated, because {cause}", *reviewed.notes))
        result = replace(result, outcomes=tuple(map(_as_accepted, result.outcomes)))
        if result.answer is not SuiteAnswer.VERIFIED:
            return replace(
                result, notes=(*result.notes, f"the baseline was not updated, because the answer is {result.answer}")
            )
        if result.departures:
            return replace(result, notes=(*result.notes, "the baseline was not updated", _waiver_advice(result)))
        updates = []
        for suite in self.suites:
            outcomes = [outcome for outcome in result.outcomes if outcome.check.origin.suite == suite.path]
            removed = {} if result.is_partial or suite.unloadable else self.removed_checks(suite)
            accepted = (*removed.values(), *(loss for outcome in outcomes for loss in outcome.accepted))
            accepted += tuple(newly_big_checks(suite, self.by_suite[suite.path].records))
            former = {former_key(outcome.check, self.by_suite[suite.path].records) for outcome in outcomes}
            # Another check may still have that key.
            former -= {check.name for check in suite.checks}
            update = update_baseline(suite, outcomes, [*removed, *filter(None, former)], accepted)
            edits = describe_edits(item for item in self._compared if item[0].check.origin.suite == suite.path)
            updates.append(replace(update, edits=edits))
        notes = [f"{old.damage}; it was regenerated" for old in self.by_suite.values() if old.damage]
        return replace(result, updates=tuple(updates), notes=(*result.notes, *notes))

    def _is_new(self, outcome: CheckOutcome) -> bool:
        baseline = self.by_suite[outcome.check.origin.suite]
        if baseline.version is None or outcome.check_to_add or outcome.error or not outcome.has_run:
            return False
        if former_key(outcome.check, baseline.records):
            return False
        # Earlier versions record only searches.
        return (
            baseline.version >= FIRST_VERSION_WITH_CLAIMS or outcome.counts is not None
        ) and outcome.check.name not in baseline.records

    def _advice(self, result: SuiteResult) -> Iterator[str]:
        """Yield the reasons to run --update. Only a verified run has any."""
        if result.answer is not SuiteAnswer.VERIFIED:
            return
        for suite in (suite for suite in self.suites if suite.protocol is None):
            baseline = self.by_suite[suite.path]
            if baseline.version is None:
                yield f"{suite.lock} is missing, so only verdicts were compared; `quorate test --update` creates it"
            elif baseline.version < FIRST_VERSION_WITH_CLAIMS or any(
                record.claims is None for record in baseline.records.values()
            ):
                yield f"{suite.lock} is too old to detect lost claims; `quorate test --update --all` upgrades it"
            elif any(record.fingerprint_version == 5 for record in baseline.records.values()):
                yield f"{suite.lock} is too old to detect every lost claim; `quorate test --update --all` upgrades it"
            yield from (
                f"{check.label} does not load, so no record can be removed"
                for check in suite.unloadable
                if result.stale
            )
        if result.new:
            yield describe_note(ChecksNotInBaseline(len(result.new)))
        if result.departures and not result.is_partial:
            yield _waiver_advice(result)
        elif result.exit_code != Exit.HOLDS and not result.unfinished:
            # A check that --only left out, such as the proof, might reject the change.
            if result.is_partial:
                yield "run the whole suite before you accept the change"
            elif _claims_in(result.uncompared) and not result.lost_claims:
                yield "review each edited claim; `quorate test --update` accepts them, and notes that in the baseline"
            else:
                yield describe_note(BaselineDiffers(loses_claims=bool(result.lost_claims)))
        elif self._has_cleared_edits and not result.is_partial and not result.unfinished:
            # Until then, each run needs the history, which a shallow clone lacks.
            yield "the edits lose no claim; record them with `quorate test --update-behavior`"


def _claims_in(uncompared: Sequence[LostClaim]) -> tuple[LostClaim, ...]:
    """Return the edits of properties, assertions and assumptions, without those of actions."""
    return tuple(edit for edit in uncompared if edit.kind != "action")


def _as_accepted(outcome: CheckOutcome) -> CheckOutcome:
    accepted = (*outcome.lost, *_claims_in(outcome.uncompared))
    same = replace(outcome, differences=(), changes=BaselineChanges(), upgrade_note=None)
    return replace(same, accepted=accepted, lost=(), uncompared=())


def _waiver_advice(result: SuiteResult) -> str:
    rules = dict.fromkeys(rule for check, item in result.departures for rule in (*check.origin.notes.waived, item.rule))
    line = f"waived = {json.dumps(list(rules), ensure_ascii=False)}"
    return f"if the departure is intended, write this below `design_choices` in the suite: {line}"
