"""Scheduling of a suite's checks, sequentially or in parallel worker processes."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Any, TypeAlias

from quorate.data.errors import Exit, QuorateError, UsageError
from quorate.data.results import Progress
from quorate.language.loading.finder import find_model
from quorate_reports.commands.suite.config import SuiteEntry, resolve_spec
from quorate_reports.commands.suite.outcome import EntryOutcome
from quorate_reports.commands.suite.runner import run_entry

SuiteProgressCallback: TypeAlias = Callable[[str, Progress | None], None]
"""A callback that receives a check's name with None at its start, then with its progress a few times per second."""


def run_entries(
    entries: Sequence[SuiteEntry],
    workers: int,
    interrupted: Callable[[], bool],
    notify: SuiteProgressCallback = lambda name, progress: None,
) -> Iterator[EntryOutcome]:
    """Yield outcomes as checks finish. Once `interrupted`, running checks end as inconclusive and no more start.

    Proofs for any size run last. They are skipped if a check has found a safety violation in their model or a
    subclass, because the answer is then known and a failing proof can take minutes.

    Raises UsageError if a worker process is killed, for example because the system ran out of memory.
    """
    proofs = [entry for entry in entries if _is_general_proof(entry)]
    others = [entry for entry in entries if not _is_general_proof(entry)]
    unsafe_models = set()
    for outcome in _run_batch(others, workers, interrupted, notify):
        if (spec := _unsafe_model(outcome)) is not None:
            unsafe_models.add(spec)
        yield outcome
    skipped = [entry for entry in proofs if any(_is_or_extends(spec, entry.spec) for spec in unsafe_models)]
    for entry in skipped:
        reason = "skipped, because a check found a violation in this model"
        yield EntryOutcome(entry, "not run", Exit.INCONCLUSIVE, 0.0, problems=(reason,), is_skipped=True)
    yield from _run_batch([entry for entry in proofs if entry not in skipped], workers, interrupted, notify)


def _unsafe_model(outcome: EntryOutcome) -> str | None:
    """Return the spec of the model in which a check found an unexpected safety violation of any kind, or None."""
    trace = outcome.counterexample
    # A scenario that has become impossible has a trace too, but violates nothing.
    if not outcome.is_unexpected_violation or outcome.exit_code == Exit.LIVENESS or outcome.verdict == "forbidden":
        return None
    if outcome.entry.engine == "replay":
        return None if trace is None or trace.source is None else resolve_spec(outcome.entry.folder, str(trace.source))
    return outcome.entry.spec


def _is_or_extends(spec: str, base: str) -> bool:
    """Return True if `spec` names the model `base`, or a subclass, as one that adds properties for the searches."""
    try:
        return issubclass(find_model(spec), find_model(base))
    except QuorateError:
        # The proof will report this error.
        return False


def _is_general_proof(entry: SuiteEntry) -> bool:
    return entry.engine == "prove" and "any" in entry.parameters.values() and entry.verdict in (None, "proved")


def _run_batch(
    entries: Sequence[SuiteEntry], workers: int, interrupted: Callable[[], bool], notify: SuiteProgressCallback
) -> Iterator[EntryOutcome]:
    processes = min(workers, len(entries))
    if processes > 1:
        yield from _run_in_parallel(entries, processes, workers // processes, interrupted, notify)
        return
    for entry in entries:
        if interrupted():
            yield _interrupted_outcome(entry)
            continue
        notify(entry.name, None)
        yield run_entry(entry, interrupted, on_progress=partial(notify, entry.name), solvers=workers)


def _run_in_parallel(
    entries: Sequence[SuiteEntry],
    processes: int,
    solvers: int,
    interrupted: Callable[[], bool],
    notify: SuiteProgressCallback,
) -> Iterator[EntryOutcome]:
    from quorate.host.pool import WorkerDied, run_jobs
    from quorate.search.limits import default_memory_limit

    total_memory = default_memory_limit()
    memory = None if total_memory is None else total_memory // processes
    work = partial(_run_in_worker, memory, solvers)
    jobs = run_jobs(work, entries, processes, interrupted, lambda entry, status: notify(entry.name, status))
    try:
        for entry, outcome in jobs:
            yield _interrupted_outcome(entry) if outcome is None else outcome
    except WorkerDied as error:
        hint = "if memory ran out, use --workers 1 or set max_memory"
        raise UsageError(f"the worker process for {error.job.name} was killed", hint=hint) from None
    finally:
        jobs.close()


def _run_in_worker(
    memory: int | None,
    solvers: int,
    entry: SuiteEntry,
    interrupted: Callable[[], bool],
    on_progress: Callable[[Any], None],
) -> EntryOutcome:
    on_progress(None)
    # One thread each, because the checks already run in parallel.
    return run_entry(entry, interrupted, memory, on_progress, threads=1, solvers=solvers)


def _interrupted_outcome(entry: SuiteEntry) -> EntryOutcome:
    return EntryOutcome(entry, "not run", Exit.INCONCLUSIVE, 0.0, problems=("interrupted",))
