"""The comparison of a run with the baseline of another revision, such as the base of a pull request.

It informs a reviewer. Only the baseline in the working tree affects the exit code.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from quorate.analyses.suite.baseline import CheckRecord, read_baseline
from quorate.analyses.suite.claim_comparison import claims_record, find_lost_claims, removed_checks
from quorate.analyses.suite.claims import LostClaim
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.count_comparison import with_differences
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.previous_version import PreviousVersions
from quorate.data.errors import UsageError
from quorate.data.optional_step import OptionalStep

GAINS = {"removed": "is now checked", "narrower": "covers more instances", "assumption": "needs fewer assumptions"}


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
    previous: PreviousVersions, suites: Sequence[Suite], outcomes: Sequence[CheckOutcome]
) -> BaseComparison:
    revision = str(previous.base)
    changed: list[CheckOutcome] = []
    lost: list[LostClaim] = []
    gained: list[str] = []
    notes: list[str] = []
    for suite in suites:
        with OptionalStep(f"not compared with {revision}", notes.append):
            if suite.protocol is not None:
                raise UsageError(f"the shipped suite {suite.protocol} has no baseline")
            records = previous.base_baseline(suite.lock).records
            if any(record.claims is None for record in records.values()):
                notes.append(f"the baseline of {revision} is too old to compare claims")
            lost += () if suite.unloadable else removed_checks(suite, records).values()
            passed = [item for item in outcomes if item.check.origin.suite == suite.path and not item.problems]
            changed += _changed_behavior(passed, records)
            # For a check that failed or did not run, the working tree's baseline has the claims.
            current = dict(read_baseline(suite.lock).records)
            current |= {item.check.name: claims_record(item) for item in passed if not item.departures}
            for check in suite.checks:
                if check.name not in records:
                    gained += [f'the check "{check.label}" is new'] if check.name in current else []
                    continue
                losses, gains = _compare_claims(
                    check.label, records[check.name], current.get(check.name, CheckRecord())
                )
                lost += losses
                gained += gains
    return BaseComparison(revision, tuple(changed), tuple(lost), tuple(dict.fromkeys(gained)), tuple(notes))


def _changed_behavior(outcomes: Sequence[CheckOutcome], records: Mapping[str, CheckRecord]) -> Iterator[CheckOutcome]:
    for outcome in outcomes:
        recorded = records.get(outcome.check.name, CheckRecord()).counts
        if recorded is not None and (compared := with_differences(outcome, recorded)).differences:
            yield compared


def _compare_claims(check: str, old: CheckRecord, new: CheckRecord) -> tuple[Sequence[LostClaim], list[str]]:
    """Return the lost claims, and the gained ones: those that would be lost on the way back."""
    if old.claims is None:
        return (), []
    is_same = old.counts is not None and new.counts is not None and "" != old.counts.digest == new.counts.digest
    lost = find_lost_claims(check, old, new, has_same_states=is_same)
    weakened = {loss.subject for loss in lost}
    reverse = find_lost_claims(check, new, old, has_same_states=is_same)
    gains = [loss for loss in reverse if loss.kind in GAINS and loss.subject not in weakened]
    return lost, [f"{loss.subject} {GAINS[loss.kind]}" for loss in gains]
