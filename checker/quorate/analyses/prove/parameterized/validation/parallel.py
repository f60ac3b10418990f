"""Validation of subjects on several cores.

The workers are forked, so that they inherit the very formulas that the proof has used. Where processes cannot be
forked, the caller does not use this module.
"""

from collections import Counter
from collections.abc import Callable, Generator, Sequence
from contextlib import closing
from functools import partial
from typing import NamedTuple

from quorate.analyses.prove.parameterized.validation.comparison import PythonComparison
from quorate.analyses.prove.parameterized.validation.incremental import SubjectOutcome
from quorate.analyses.prove.parameterized.validation.subjects import EncodingMismatch, Subject
from quorate.host.pool import run_jobs

type SubjectValidation = Callable[[Subject], SubjectOutcome]


class _ValidatedSubject(NamedTuple):
    """The `outcome` of a subject, and the `counts` of its comparisons with Python."""

    outcome: SubjectOutcome
    counts: Counter[str]


class _ReportedMismatch(NamedTuple):
    """An EncodingMismatch without its sample, which refers to objects of the worker."""

    subject: str
    detail: str


def validate_in_workers(
    validate: SubjectValidation, comparison: PythonComparison, subjects: Sequence[Subject], workers: int
) -> Generator[tuple[Subject, SubjectOutcome]]:
    """Yield each subject with its outcome, in completion order. `validate` must use `comparison`.

    This process repeats a subject for which a worker has no outcome, so that an error has its real type and sample.
    """

    def poll() -> bool:
        # An interrupted validation has no partial result to wait for.
        if comparison.interrupted():
            raise KeyboardInterrupt
        return False

    work = partial(_validate_in_worker, validate, comparison, subjects)
    positions = range(len(subjects))
    with closing(run_jobs(work, positions, workers, poll, on_progress=lambda *_: None, may_fork=True)) as results:
        for position, result in results:
            subject = subjects[position]
            if isinstance(result, _ValidatedSubject):
                comparison.counts += result.counts
                yield subject, result.outcome
                continue
            outcome = validate(subject)
            if isinstance(result, _ReportedMismatch):
                # The mismatch is real, even if this process has not found it again.
                raise EncodingMismatch(result.subject, result.detail)
            yield subject, outcome


def _validate_in_worker(
    validate: SubjectValidation,
    comparison: PythonComparison,
    subjects: Sequence[Subject],
    position: int,
    interrupted: Callable[[], bool],
    report_progress: Callable[[object], None],
) -> _ValidatedSubject | _ReportedMismatch | None:
    # The parent polls its own callback, and kills the workers.
    comparison.interrupted = lambda: False
    earlier_counts = comparison.counts.copy()
    try:
        outcome = validate(subjects[position])
    except EncodingMismatch as mismatch:
        return _ReportedMismatch(mismatch.subject, mismatch.detail)
    except Exception:  # noqa: BLE001 - the parent repeats the subject, and raises the error
        return None
    return _ValidatedSubject(outcome, comparison.counts - earlier_counts)
