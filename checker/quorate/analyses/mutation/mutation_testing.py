"""Mutation testing: check each mutant in a child process and compute the fraction that the checks kill."""

import tempfile
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.analyses.mutation.checks import CheckSetup, MutationCheck
from quorate.analyses.mutation.mutant_task import MutantFinding, MutantStatus, MutantTask
from quorate.analyses.mutation.mutants import Mutant, generate_mutants
from quorate.analyses.mutation.original import OriginalRun, run_originals
from quorate.analyses.suite.checks import SearchCheck
from quorate.data.errors import InternalError, NothingCheckedError
from quorate.host.bug_log import log_if_bug
from quorate.host.supervision import NO_MESSAGE, ChildExitedError, SupervisedChild, wait_for_any
from quorate.language.loading.finder import find_model
from quorate.language.source.edits import TextEdit

MIN_MUTANT_SECONDS = 5.0
GRACE_SECONDS = 20.0
"""The time allowed for compilation, on top of the time limit of each check, before a mutant's process is killed."""


@dataclass(frozen=True)
class MutantResult:
    """The result of checking one mutant. Its `status` is `killed` if a check fails (`reason` names the property, the
    runtime error or the vacuous properties). Otherwise it is `invalid` if it does not load or compile; `unknown` if a
    limit was reached; `equivalent` if every search has the same states and the same transitions between distinct
    states, so that no state or step property can distinguish it; or else `survived`.

    `violated` lists the properties that a killed mutant violates: the first one found, and any that are tracked.
    `failed_action` names the action in which a runtime error killed the mutant. `check` names the check that
    `reason` refers to.
    """

    mutant: Mutant
    status: MutantStatus
    reason: str
    seconds: float
    violated: tuple[str, ...] = ()
    failed_action: str = ""
    check: str = ""


@dataclass(frozen=True)
class MutationScore:
    """The results for all mutants. `model` and `parameters` are those of the first passing check. `skipped` counts the
    mutants left out by sampling."""

    model: str
    parameters: Mapping[str, Any]
    results: tuple[MutantResult, ...]
    skipped: int

    def count(self, status: MutantStatus) -> int:
        return sum(result.status == status for result in self.results)

    @property
    def kill_ratio(self) -> float | None:
        """The fraction of valid, non-equivalent mutants that were killed, or None if there are no such mutants. Mutants
        with an unknown result count as not killed."""
        total = len(self.results) - self.count("equivalent") - self.count("invalid")
        return self.count("killed") / total if total else None


def run_mutation_tests(
    checks: CheckSetup | Sequence[MutationCheck],
    *,
    workers: int = 1,
    max_mutants: int | None = None,
    may_mutate: Callable[[Mutant], bool] = lambda mutant: True,
    tracked: Iterable[str] = (),
    min_seconds: float = MIN_MUTANT_SECONDS,
    on_result: Callable[[MutantResult], None] = lambda result: None,
    interrupted: Callable[[], bool] = lambda: False,
) -> MutationScore:
    """Check all mutants of the models of the passing `checks`, `workers` at a time, each in its own process.

    A `CheckSetup` stands for one search of all properties. The checks run cheapest first, until one kills the mutant.
    `may_mutate` selects mutants, and `max_mutants` samples them evenly across the source. A search stops at the first
    violation, but then continues for the `tracked` properties that no mutant has violated yet. In each check, a mutant
    may take ten times as long as the original model, and at least `min_seconds`. `on_result` receives the results in
    the order of the mutants, for any number of workers.

    Raises UsageError if an original model fails a check, NothingCheckedError if there are no mutants, KeyboardInterrupt
    once `interrupted`, and any error from loading or checking a model.
    """
    checks = [MutationCheck(checks, SearchCheck(checks.spec))] if isinstance(checks, CheckSetup) else checks
    with ExitStack() as stack:
        originals = run_originals(checks, stack, min_seconds, interrupted)
        first = next(original for original in originals if original.check.expected is None)
        plan = _plan_checks(originals)
        mutants = sorted(filter(may_mutate, plan), key=lambda mutant: mutant.source_order)
        sample = mutants if max_mutants is None else mutants[:: max(1, -(-len(mutants) // max_mutants))]
        if not sample:
            raise NothingCheckedError(f"{first.check.setup.spec} has no action that can be mutated")
        outcomes, unreported = {}, deque(sample)
        for outcome in _MutantRunner(plan, interrupted, set(tracked)).run(sample, workers):
            outcomes[outcome.mutant] = outcome
            while unreported and unreported[0] in outcomes:
                on_result(outcomes[unreported.popleft()])
    results = tuple(outcomes[mutant] for mutant in sample)
    return MutationScore(first.check.setup.spec, first.parameters, results, len(mutants) - len(sample))


def _plan_checks(originals: Sequence[OriginalRun]) -> dict[Mutant, list[OriginalRun]]:
    """Return each mutant of a passing check's model with its checks, cheapest first and known violations last.

    A check applies only to mutants of its own model's actions. Other code is either unused or part of its properties.
    """
    specs = dict.fromkeys(original.check.setup.spec for original in originals)
    mutants_by_spec = {spec: generate_mutants(find_model(spec)) for spec in specs}
    # Two models can name a shared file by different paths.
    unique: dict[tuple[Path, tuple[TextEdit, ...]], Mutant] = {}
    plan: dict[Mutant, list[OriginalRun]] = {}
    for original in sorted(originals, key=lambda original: (not original.check.can_kill, original.cost)):
        for mutant in mutants_by_spec[original.check.setup.spec]:
            plan.setdefault(unique.setdefault((mutant.path.resolve(), mutant.edits), mutant), []).append(original)
    return {mutant: runs for mutant, runs in plan.items() if any(run.check.expected is None for run in runs)}


class _MutantRunner:
    """A runner that checks each mutant in a child process, which imports the mutated source instead of the module."""

    def __init__(
        self, plan: Mapping[Mutant, Sequence[OriginalRun]], interrupted: Callable[[], bool], unviolated: set[str]
    ) -> None:
        self.plan, self.interrupted, self.unviolated = plan, interrupted, unviolated

    def run(self, mutants: Sequence[Mutant], workers: int) -> Iterator[MutantResult]:
        """Yield the result of each mutant in order of completion."""
        pending = list(reversed(mutants))
        running: dict[SupervisedChild, tuple[Mutant, float]] = {}
        # The parent owns the directory, because a child is killed as soon as it reports and cannot clean up.
        scratch = tempfile.TemporaryDirectory(prefix="quorate-")
        try:
            while pending or running:
                if self.interrupted():
                    raise KeyboardInterrupt
                while pending and len(running) < max(1, workers):
                    mutant = pending.pop()
                    task = MutantTask(mutant, self.plan[mutant], frozenset(self.unviolated))
                    child = SupervisedChild(task.run, Path(scratch.name) / f"{len(pending)}")
                    running[child] = (mutant, time.perf_counter())
                wait_for_any(running, 0.2)
                for child, (mutant, started) in list(running.items()):
                    result = self._receive_result(mutant, child, time.perf_counter() - started)
                    if result is not None:
                        yield result
                        child.stop()
                        del running[child]
        finally:
            for child in running:
                child.stop()
            scratch.cleanup()

    def _receive_result(self, mutant: Mutant, child: SupervisedChild, seconds: float) -> MutantResult | None:
        """Return the result of a child that has run for `seconds`, or None if it may continue."""
        try:
            reply = child.receive()
        except ChildExitedError:
            reply = MutantFinding("unknown", "the worker process died")
        except InternalError as error:
            log_if_bug(error)
            reply = MutantFinding("unknown", error.message)
        if reply is NO_MESSAGE:
            if seconds <= sum(run.limits["max_time"] + GRACE_SECONDS for run in self.plan[mutant]):
                return None
            reply = MutantFinding("unknown", "the time limit was reached")
        self.unviolated.difference_update(reply.violated)
        return MutantResult(
            mutant, reply.status, reply.reason, seconds, reply.violated, reply.failed_action, reply.check
        )
