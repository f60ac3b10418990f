"""The update of a baseline after a verified run, which loses no record of another check or of a concurrent run."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from quorate.analyses.suite.baseline.lock_file import (
    MERGE_HINT,
    Baseline,
    CheckRecord,
    format_baseline,
    read_baseline,
)
from quorate.analyses.suite.claim import LostClaim
from quorate.analyses.suite.claims.detectors import DetectorFinder
from quorate.analyses.suite.claims.loss_entries import group_losses
from quorate.analyses.suite.config import Suite
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.result import BaselineUpdate
from quorate.data.errors import UsageError
from quorate.host.user_files import FileChangedError, require_writable, write_user_file

MAX_EARLIER_LOSSES = 20


def read_for_update(suite: Suite, selected: Collection[str], *, accepts_losses: bool = True) -> Baseline:
    """Read a baseline, of which a run will replace the `selected` records.

    Raises UsageError if it cannot be written, or if another record is damaged or has a merge conflict.
    Only an update that `accepts_losses` may replace an unreadable file.
    """
    if suite.protocol is not None:
        hint = f"run `quorate new mine --like {suite.protocol}` for a copy with a baseline"
        raise UsageError(f"the shipped suite {suite.protocol} has no baseline to update", hint=hint)
    require_writable(suite.lock.parent, "--update in")
    omitted = [check for check in suite.checks if check.name not in selected]
    try:
        baseline = read_baseline(suite.lock, allows_conflicts=True)
    except UsageError as error:
        if not accepts_losses:
            hint = "restore it from git; `quorate test --update --all` replaces it without comparing its claims"
            raise UsageError(error.message, hint=hint) from None
        if omitted:
            raise
        return Baseline(damage=error.message)
    for check in omitted:
        if check.name in baseline.conflicts:
            message = f"{suite.lock} has a merge conflict in the record of {check.label}, which this run omits"
            raise UsageError(message, hint=MERGE_HINT)
    return baseline


def update_baseline(
    suite: Suite, outcomes: Sequence[CheckOutcome], removed: Collection[str], accepted: tuple[LostClaim, ...] = ()
) -> BaselineUpdate:
    """Record the `outcomes` of a suite and the `accepted` losses, and delete the records of the `removed` checks."""
    sentences = [entry.line for entry in group_losses(accepted, with_obstacles=False)]
    detectors = DetectorFinder(suite.checks)
    fresh = {outcome.check.name: _record(outcome, detectors) for outcome in outcomes}
    try:
        while (count := _try_update(suite, fresh, removed, sentences)) is None:
            pass
    except OSError as error:
        return BaselineUpdate(suite.lock, error=UsageError(f"{suite.lock} cannot be written: {error.strerror}"))
    except UsageError as error:
        return BaselineUpdate(suite.lock, error=error)
    return BaselineUpdate(suite.lock, count, accepted=accepted)


def _try_update(
    suite: Suite, fresh: Mapping[str, CheckRecord], removed: Collection[str], losses: Sequence[str]
) -> int | None:
    """Merge records into the file as it is now. Return their number, or None if another run wrote it meanwhile."""
    path = suite.lock.resolve()
    content = path.read_bytes() if path.exists() else None
    baseline = read_for_update(suite, fresh)
    kept = {name: record for name, record in baseline.records.items() if name not in removed}
    records = {**kept, **fresh}
    for check in suite.checks:
        if check.name in records and records[check.name].code is not None:
            records[check.name] = replace(records[check.name], is_big=check.is_big)
    # A later update in the same pull request must not hide a loss from its reviewer.
    earlier = baseline.accepted_losses[-MAX_EARLIER_LOSSES:]
    text = format_baseline(records, [*earlier, *losses])
    try:
        write_user_file(path, text.encode(), replaces="nothing" if content is None else content)
    except FileChangedError, FileExistsError:
        if not path.is_file():
            raise
        return None
    return len(records)


def _record(outcome: CheckOutcome, detectors: DetectorFinder) -> CheckRecord:
    claims = tuple(claim for claim in outcome.claims if claim.evidence.is_decided)
    variables = () if outcome.model is None else outcome.model.variable_names
    title = outcome.check.label if outcome.check.title else ""
    return CheckRecord(outcome.counts, claims, variables, title, code=detectors.select(outcome))
