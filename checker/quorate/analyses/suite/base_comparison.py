"""The comparison of a run with the baseline of another revision, such as the base of a pull request.

It informs a reviewer. Only the baseline in the working tree affects the exit code.
"""

from __future__ import annotations

import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from quorate.analyses.suite.baseline import Baseline, CheckRecord, parse_baseline
from quorate.analyses.suite.claim_comparison import compare_with_record, find_lost_claims, removed_checks
from quorate.analyses.suite.claims import LostClaim
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.outcome import BaselineChanges, CheckOutcome
from quorate.data.errors import UsageError
from quorate.data.optional_step import OptionalStep
from quorate.host import git
from quorate.host.input import read_input_text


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


def compare_with_base(revision: str, suites: Sequence[Suite], outcomes: Sequence[CheckOutcome]) -> BaseComparison:
    compared: list[CheckOutcome] = []
    lost: list[LostClaim] = []
    gained: list[str] = []
    notes: list[str] = []
    for suite in suites:
        with OptionalStep(f"not compared with {revision}", notes.append):
            records = _read_baseline(suite, revision).records
            if any(record.claims is None for record in records.values()):
                notes.append(f"the baseline of {revision} is too old to compare claims")
            lost += () if suite.unloadable else removed_checks(suite, records).values()
            own = [outcome for outcome in outcomes if outcome.check.origin.suite == suite.path]
            for outcome in (outcome for outcome in own if not outcome.problems):
                record = records.get(outcome.check.name)
                plain = replace(outcome, differences=(), changes=BaselineChanges(), upgrade_note=None)
                compared.append(compare_with_record(plain, record or CheckRecord()))
                gained += _gained_claims(record, compared[-1])
    lost += (loss for outcome in compared for loss in outcome.lost)
    changed = tuple(outcome for outcome in compared if outcome.differences)
    return BaseComparison(revision, changed, tuple(lost), tuple(dict.fromkeys(gained)), tuple(notes))


def _read_baseline(suite: Suite, revision: str) -> Baseline:
    if suite.protocol is not None:
        raise UsageError(f"the shipped suite {suite.protocol} has no baseline")
    commit = git.find_commit(suite.path.parent, revision)
    if commit is None:
        raise UsageError("that revision is missing from the git history; check its name, or fetch it")
    content = git.read_committed_file(suite.lock, commit)
    if content is None:
        raise UsageError(f"it has no {suite.lock}")
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder, suite.lock.name)
        copy.write_bytes(content)
        return parse_baseline(read_input_text(copy), suite.lock)


def _gained_claims(record: CheckRecord | None, outcome: CheckOutcome) -> Iterator[str]:
    """Describe the claims that would be lost on the way back from the outcome to the record."""
    if record is None:
        yield f'the check "{outcome.check.label}" is new'
    if record is None or record.claims is None or outcome.model is None:
        return
    current = CheckRecord(claims=outcome.claims, variables=outcome.model.variable_names)
    previous = replace(outcome, claims=record.claims, model=replace(outcome.model, variable_names=record.variables))
    weakened = {loss.subject for loss in outcome.lost}
    gains = {"removed": "is now checked", "narrower": "covers more instances", "assumption": "needs fewer assumptions"}
    for loss in find_lost_claims(current, previous, has_same_states=outcome.counts is not None):
        if loss.kind in gains and loss.subject not in weakened:
            yield f"{loss.subject} {gains[loss.kind]}"
