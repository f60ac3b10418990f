"""Scheduling of a suite's checks, sequentially or in parallel worker processes."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Sequence
from contextlib import closing
from functools import partial
from typing import Any, TypeAlias

from quorate.analyses.suite.checks import ProofCheck, ReplayCheck, SimulationCheck, SuiteCheck, resolve_spec
from quorate.analyses.suite.outcome import CheckOutcome
from quorate.analyses.suite.reuse.outcomes import OutcomeCache
from quorate.analyses.suite.runner import CheckResources, run_check
from quorate.data.errors import Exit, QuorateError
from quorate.data.results import Progress
from quorate.data.verdict import Inconclusive
from quorate.host.cache import NO_RESULTS
from quorate.host.pool import WorkerDied, run_jobs
from quorate.language.loading.finder import find_model
from quorate.search.limits import default_memory_limit

SHORT_WALK_STEPS = 1_000_000

SuiteProgressCallback: TypeAlias = Callable[[str, Progress | str | None], None]
"""A callback that receives a check's name with None at its start, then with its progress a few times per second."""


def likely_failures_first(
    checks: Sequence[SuiteCheck], failed_last_time: Container[str], recorded_steps: Callable[[SuiteCheck], int]
) -> list[SuiteCheck]:
    """Order checks so that a bug shows early: earlier failures, short walks, and then the cheapest searches."""

    def priority(check: SuiteCheck) -> tuple[bool, bool, bool, int]:
        steps = recorded_steps(check)
        if isinstance(check, SimulationCheck):
            steps = check.walks * check.depth
            # Walks usually have every feature on.
            steps = -1 if steps <= SHORT_WALK_STEPS else steps
        return check.name not in failed_last_time, check.is_broken_variant, isinstance(check, ProofCheck), steps

    return sorted(checks, key=priority)


def run_checks(
    checks: Sequence[SuiteCheck],
    workers: int,
    interrupted: Callable[[], bool],
    notify: SuiteProgressCallback = lambda name, progress: None,
    cache: OutcomeCache | None = None,
) -> Iterator[CheckOutcome]:
    """Yield outcomes as checks finish. Once `interrupted`, running checks end as inconclusive and no more start.

    Proofs for any size run last. They are skipped if a check has found a safety violation in their model or a
    subclass, because the answer is then known and a failing proof can take minutes.
    """
    proofs = [check for check in checks if _is_general_proof(check)]
    others = [check for check in checks if not _is_general_proof(check)]
    # Even a lone proof gets a worker, so that the other outcomes survive if the system kills it.
    run_all = _run_in_parallel if min(workers, len(checks)) > 1 else _run_in_this_process
    earlier = cache or OutcomeCache(NO_RESULTS)

    def run_batch(batch: Sequence[SuiteCheck]) -> Iterator[CheckOutcome]:
        reused = [earlier.find(check) for check in batch]
        yield from filter(None, reused)
        remaining = [check for check, outcome in zip(batch, reused, strict=True) if outcome is None]
        yield from run_all(remaining, workers, interrupted, notify, earlier)

    unsafe_models = set()
    for outcome in run_batch(others):
        if (spec := _unsafe_model(outcome)) is not None:
            unsafe_models.add(spec)
        yield outcome
    skipped = [check for check in proofs if any(_is_or_extends(spec, check.spec) for spec in unsafe_models)]
    for check in skipped:
        reason = "skipped, because a check found a violation in this model"
        yield skipped_outcome(check, reason)
    yield from run_batch([check for check in proofs if check not in skipped])


def _unsafe_model(outcome: CheckOutcome) -> str | None:
    """Return the spec of the model in which a check found an unexpected safety violation of any kind, or None."""
    trace = outcome.counterexample
    # A scenario that has become impossible has the exit code of a violation, but shows nothing unsafe.
    if not outcome.is_unexpected_violation or outcome.exit_code == Exit.LIVENESS or outcome.verdict == "forbidden":
        return None
    if isinstance(outcome.check, ReplayCheck):
        return (
            None
            if trace is None or trace.source is None
            else resolve_spec(outcome.check.origin.folder, str(trace.source))
        )
    return outcome.check.spec


def _is_or_extends(spec: str, base: str) -> bool:
    """Return True if `spec` names the model `base`, or a subclass, as one that adds properties for the searches."""
    try:
        return issubclass(find_model(spec), find_model(base))
    except QuorateError:
        # The proof will report this error.
        return False


def _is_general_proof(check: SuiteCheck) -> bool:
    return isinstance(check, ProofCheck) and "any" in check.parameters.values() and check.verdict in (None, "proved")


def _run_in_this_process(
    checks: Sequence[SuiteCheck],
    workers: int,
    interrupted: Callable[[], bool],
    notify: SuiteProgressCallback,
    cache: OutcomeCache,
) -> Iterator[CheckOutcome]:
    for check in checks:
        if interrupted():
            yield _interrupted_outcome(check)
            continue
        notify(check.label, None)
        yield run_check(
            check,
            CheckResources(
                cache=cache, solvers=workers, interrupted=interrupted, on_progress=partial(notify, check.label)
            ),
        )


def _run_in_parallel(
    checks: Sequence[SuiteCheck],
    workers: int,
    interrupted: Callable[[], bool],
    notify: SuiteProgressCallback,
    cache: OutcomeCache,
) -> Iterator[CheckOutcome]:
    """Run checks in worker processes. A check that may have lacked memory because of the others is retried alone."""
    if not checks:
        return
    processes = min(workers, len(checks))
    total_memory = default_memory_limit()
    share = None if total_memory is None else total_memory // processes
    work = partial(_run_in_worker, cache, share, workers // processes)
    retries = []
    with closing(
        run_jobs(work, checks, processes, interrupted, lambda check, status: notify(check.label, status))
    ) as jobs:
        for check, outcome in jobs:
            if outcome is None:
                yield _interrupted_outcome(check)
            elif processes > 1 and (isinstance(outcome, WorkerDied) or outcome.is_out_of_memory):
                retries.append(check)
            elif isinstance(outcome, WorkerDied):
                problem = "its worker process was killed while it ran alone; if memory ran out, set max_memory"
                yield CheckOutcome(check, Inconclusive.name, Exit.INCONCLUSIVE, problems=(problem,))
            else:
                yield outcome
    for check in retries:
        yield from _run_in_parallel([check], workers, interrupted, notify, cache)


def _run_in_worker(
    cache: OutcomeCache,
    memory: int | None,
    cpus: int,
    check: SuiteCheck,
    interrupted: Callable[[], bool],
    on_progress: Callable[[Any], None],
) -> CheckOutcome:
    on_progress(None)
    return run_check(
        check,
        CheckResources(
            cache=cache, memory=memory, threads=cpus, solvers=cpus, interrupted=interrupted, on_progress=on_progress
        ),
    )


def skipped_outcome(check: SuiteCheck, reason: str) -> CheckOutcome:
    return CheckOutcome(check, "not run", Exit.INCONCLUSIVE, problems=(reason,), is_skipped=True)


def _interrupted_outcome(check: SuiteCheck) -> CheckOutcome:
    return CheckOutcome(check, "not run", Exit.INCONCLUSIVE, 0.0, problems=("interrupted",))
