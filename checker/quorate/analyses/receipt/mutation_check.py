"""The mutation testing stage of a receipt, which checks that the properties can detect bugs in the model."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping

from quorate.analyses.mutation.mutants import Mutant
from quorate.analyses.mutation.mutation_testing import CheckSetup, MutantResult, run_mutation_tests
from quorate.analyses.receipt.results import MutationSummary
from quorate.data.errors import UsageError
from quorate.data.reasons.receipt_caveats import NoKillsInSample
from quorate.data.reasons.receipt_findings import KillsNoMutants, MutationTimedOut, ReceiptFinding

FIRST_SAMPLE_SIZE = 20
"""The size of the first sample of mutants. If none violates a property, the rest are tried until one does."""
MIN_SECONDS = 1.0


def run_mutation_stage(
    setup: CheckSetup,
    props: Mapping[str, bool],
    *,
    workers: int,
    seconds: float,
    interrupted: Callable[[], bool],
) -> tuple[MutationSummary, list[ReceiptFinding], list[NoKillsInSample]]:
    """Check a sample of mutants, and return the summary, the findings and the caveats. `props` maps each property name
    to whether the property reads a variable that ever changes."""
    deadline, results = time.perf_counter() + seconds, dict[Mutant, MutantResult]()

    def record(result: MutantResult) -> None:
        results[result.mutant] = result

    def unviolated() -> list[str]:
        violated = {name for result in results.values() for name in result.violated}
        return [name for name in props if name not in violated]

    def should_stop() -> bool:
        return interrupted() or len(unviolated()) < len(props) or time.perf_counter() > deadline

    def run_sample(max_mutants: int | None, stop: Callable[[], bool]) -> bool:
        """Check up to `max_mutants` mutants, and return True if that covered all of them."""
        try:
            score = run_mutation_tests(
                setup, workers=workers, max_mutants=max_mutants, tracked=unviolated(), min_seconds=MIN_SECONDS,
                on_result=record, interrupted=stop,
            )  # fmt: skip
        except (KeyboardInterrupt, UsageError):
            # `stop` ended the run, possibly while the original model was being rechecked.
            if interrupted() or not stop():
                raise
            return False
        return not score.skipped

    exhausted = run_sample(FIRST_SAMPLE_SIZE, interrupted)
    if not exhausted and len(unviolated()) == len(props):
        exhausted = run_sample(None, should_stop)
    counted = [result for result in results.values() if result.status not in ("equivalent", "invalid")]
    # Report the first survivor in source order, because completion order is nondeterministic.
    survivors = (result for result in counted if result.status == "survived")
    missed = min(survivors, key=lambda result: result.mutant.source_order, default=None)
    summary = MutationSummary(sum(result.status == "killed" for result in counted), len(counted), missed)
    vacuous = unviolated() if len(unviolated()) == len(props) else [name for name in unviolated() if not props[name]]
    others = tuple(name for name in unviolated() if name not in vacuous)
    findings: list[ReceiptFinding] = []
    if vacuous:
        is_certain = exhausted or len(vacuous) < len(props)
        names, tries = tuple(vacuous), len(counted)
        findings.append(KillsNoMutants(names, tries) if is_certain else MutationTimedOut(names, tries))
    return summary, findings, [NoKillsInSample(others, len(counted))] if others else []
