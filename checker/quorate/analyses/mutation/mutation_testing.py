"""Mutation testing: check each mutant in a child process and compute the fraction that the properties kill."""

from __future__ import annotations

import sys
import tempfile
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from enum import Enum
from multiprocessing.connection import Connection, wait
from pathlib import Path
from typing import Any, Literal, TypeAlias

from quorate.analyses.check.check import check
from quorate.analyses.diff.diff import compare
from quorate.analyses.mutation.mutants import Mutant, generate_mutants
from quorate.compiler.build import ModelBuild
from quorate.data.errors import InternalError, LoadError, NothingCheckedError, QuorateError, UsageError
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive, Violated, exit_code
from quorate.host.processes import ChildProcess, start_child, stop_child
from quorate.language.faults.injection import with_faults
from quorate.language.loading.finder import find_model
from quorate.language.loading.importer import FileOverride
from quorate.language.model import Model

MutantStatus: TypeAlias = Literal["killed", "survived", "equivalent", "unknown", "invalid"]
TIMEOUT_FACTOR = 10.0
"""A mutant's time limit, as a multiple of the time that the original model's check took."""
MIN_MUTANT_SECONDS = 5.0
GRACE_SECONDS = 20.0
"""The time allowed for compilation, on top of a mutant's time limit, before its process is killed."""


@dataclass(frozen=True)
class MutantResult:
    """The result of checking one mutant. Its `status` is `killed` if the check fails (`reason` names the property, the
    runtime error or the vacuous properties); `equivalent` if it has the same states and the same transitions between
    distinct states, so that no state or step property can distinguish it; `unknown` if a limit was reached; `invalid`
    if it does not load or compile; and `survived` otherwise.

    `violated` lists the properties that a killed mutant violates: the first one found, and any that are tracked.
    `failed_action` names the action in which a runtime error killed the mutant.
    """

    mutant: Mutant
    status: MutantStatus
    reason: str
    seconds: float
    violated: tuple[str, ...] = ()
    failed_action: str = ""


@dataclass(frozen=True)
class MutationScore:
    """The results for a model's mutants at fixed parameters. `skipped` counts the mutants left out by sampling."""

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


@dataclass(frozen=True)
class CheckSetup:
    """The configuration for checking a model and its mutants. `spec` identifies the model as on the command line."""

    spec: str
    parameters: Mapping[str, Any]
    faults: Mapping[str, int]
    cache_dir: Path | None = None

    def load_model(self, spec: str) -> Model:
        """Load and instantiate the model that `spec` currently resolves to, with these faults and parameters."""
        model = find_model(spec)
        if self.faults:
            model = with_faults(model, **self.faults)
        return model(**self.with_enum_values().parameters)

    def with_enum_values(self) -> CheckSetup:
        """Return a copy with enum parameters replaced by their values, because a mutated module redefines its enums."""
        values = {name: value.value if isinstance(value, Enum) else value for name, value in self.parameters.items()}
        return CheckSetup(self.spec, values, self.faults, self.cache_dir)

    def check(self, build: ModelBuild, **limits: Any) -> CheckResult:
        # Use one thread, because several mutants are checked in parallel.
        return check(build, with_digest=True, threads=1, **limits)


def run_mutation_tests(
    setup: CheckSetup,
    *,
    workers: int = 1,
    max_mutants: int | None = None,
    tracked: Iterable[str] = (),
    min_seconds: float = MIN_MUTANT_SECONDS,
    on_result: Callable[[MutantResult], None] = lambda result: None,
    interrupted: Callable[[], bool] = lambda: False,
) -> MutationScore:
    """Check all mutants of a model, `workers` at a time, each in its own process.

    `max_mutants` samples evenly across the source. A check stops at the first violation, but then continues for the
    `tracked` properties that no mutant has violated yet. A mutant may take ten times as long as the original model, and
    at least `min_seconds`. `on_result` receives the results in the order of the mutants, for any number of workers.

    Raises UsageError if the original model does not hold, NothingCheckedError if it has no mutants, KeyboardInterrupt
    once `interrupted`, and any error from loading or checking the model.
    """
    with ModelBuild(setup.load_model(setup.spec), setup.cache_dir) as build:
        result = setup.check(build, interrupted=interrupted)
        baseline = _MutationBaseline(build, result, min_seconds)
        if exit_code(result.verdict) != 0:
            hint = "mutation testing needs a model whose properties hold; fix the model first"
            raise UsageError(f"{setup.spec} does not pass unmutated (verdict: {result.verdict.name})", hint=hint)
        mutants = generate_mutants(find_model(setup.spec))
        sample = mutants if max_mutants is None else mutants[:: max(1, -(-len(mutants) // max_mutants))]
        if not sample:
            raise NothingCheckedError(f"{setup.spec} has no action that can be mutated")
        outcomes, unreported = {}, deque(sample)
        for outcome in _MutantRunner(setup, baseline, interrupted, set(tracked)).run(sample, workers):
            outcomes[outcome.mutant] = outcome
            while unreported and unreported[0] in outcomes:
                on_result(outcomes[unreported.popleft()])
    return MutationScore(setup.spec, result.parameters, tuple(outcomes[m] for m in sample), len(mutants) - len(sample))


class _MutationBaseline:
    """The original model's state space, with which mutants are compared, and the limits derived from its check."""

    def __init__(self, build: ModelBuild, result: CheckResult, min_seconds: float) -> None:
        self.build: ModelBuild | None = build
        if build.space is not None:
            build.space.search.store.inherit_on_fork()
        self.digest, self.cut = result.digest, result.states.cut
        self.max_time = max(min_seconds, TIMEOUT_FACTOR * result.seconds.total)
        self.max_states = 20 * result.states.distinct + 1_000_000

    def __getstate__(self) -> dict[str, Any]:
        # A spawned process reloads the model, and explores it only if a comparison needs its states.
        return vars(self) | {"build": None}

    def classify(self, mutant: ModelBuild, result: CheckResult) -> tuple[MutantStatus, str]:
        """Return the status of a mutant, and the reason for it, from the result of its check."""
        verdict = result.verdict
        if isinstance(verdict, Violated):
            fault = verdict.trace.fault
            reason = verdict.trace.property or verdict.trace.kind
            return "killed", reason if fault is None else f"{fault.transaction or fault.action}: {fault.kind}"
        if isinstance(verdict, Inconclusive):
            return "unknown", verdict.reason
        if exit_code(verdict) != 0:
            vacuous = [item.name for item in result.properties if item.verdict.name == "vacuous"]
            return "killed", f"vacuous: {', '.join(vacuous)}"
        if (result.digest, result.states.cut) != (self.digest, self.cut):
            return "survived", ""
        # The states are the same, so compare the transitions. Duplicate transitions make no difference.
        assert self.build is not None
        try:
            comparison = compare(self.build, mutant, max_time=self.max_time, max_states=self.max_states)
        except UsageError as error:
            return "unknown", error.message
        return ("equivalent", "") if comparison.same else ("survived", "")


class _MutantRunner:
    """A runner that checks each mutant in a child process, which imports the mutated source instead of the module."""

    def __init__(
        self, setup: CheckSetup, baseline: _MutationBaseline, interrupted: Callable[[], bool], unviolated: set[str]
    ) -> None:
        self.setup, self.baseline, self.interrupted, self.unviolated = setup, baseline, interrupted, unviolated

    def run(self, mutants: Sequence[Mutant], workers: int) -> Iterator[MutantResult]:
        """Yield the result of each mutant in order of completion."""
        pending, running = list(reversed(mutants)), dict[Connection, tuple[ChildProcess, Mutant, float]]()
        # The parent owns the directory, because a child is killed as soon as it reports and cannot clean up.
        scratch = tempfile.TemporaryDirectory(prefix="quorate-")
        try:
            while pending or running:
                if self.interrupted():
                    raise KeyboardInterrupt
                while pending and len(running) < max(1, workers):
                    mutant = pending.pop()
                    task = _MutantTask(self.setup, self.baseline, frozenset(self.unviolated))
                    process, connection = start_child(task.run, mutant, Path(scratch.name) / f"{len(pending)}")
                    running[connection] = (process, mutant, time.perf_counter())
                ready = wait(list(running), timeout=0.2)
                for pipe, (process, mutant, started) in list(running.items()):
                    seconds = time.perf_counter() - started
                    if pipe in ready:
                        yield self._receive_result(mutant, pipe, seconds)
                    elif seconds > self.baseline.max_time + GRACE_SECONDS:
                        yield MutantResult(mutant, "unknown", "the time limit was reached", seconds)
                    else:
                        continue
                    stop_child(process, pipe)
                    del running[pipe]
        finally:
            for pipe, (process, _, _) in running.items():
                stop_child(process, pipe)
            scratch.cleanup()

    def _receive_result(self, mutant: Mutant, pipe: Connection, seconds: float) -> MutantResult:
        try:
            reply = pipe.recv()
        except (EOFError, OSError):
            reply = "unknown", "the worker process died", (), ""
        if isinstance(reply, InternalError):
            return MutantResult(mutant, "unknown", reply.message, seconds)
        if isinstance(reply, QuorateError):
            raise reply
        status, reason, violated, failed_action = reply
        self.unviolated.difference_update(violated)
        return MutantResult(mutant, status, reason, seconds, violated, failed_action)


class _MutantTask:
    """The check of one mutant in a child process. `unviolated` names properties that no mutant has violated yet."""

    def __init__(self, setup: CheckSetup, baseline: _MutationBaseline, unviolated: frozenset[str]) -> None:
        self.setup, self.baseline, self.unviolated = setup.with_enum_values(), baseline, unviolated

    def run(self, mutant: Mutant, folder: Path, pipe: Connection) -> None:
        """Write the mutant's source to the new directory `folder`, check it, and send the result through `pipe`."""
        folder.mkdir()
        if self.baseline.build is None:
            self.baseline.build = ModelBuild(self.setup.load_model(self.setup.spec), self.setup.cache_dir)
        with ExitStack() as stack:
            pipe.send(self._check(mutant, folder, stack))

    def _check(self, mutant: Mutant, folder: Path, stack: ExitStack) -> tuple[MutantStatus, str, tuple[str, ...], str]:
        copy = folder / mutant.path.name
        copy.write_bytes(mutant.content())
        _redirect_import(mutant, copy)
        try:
            build = stack.enter_context(ModelBuild(self.setup.load_model(self.setup.spec), self.setup.cache_dir))
            result = self.setup.check(build, max_time=self.baseline.max_time, max_states=self.baseline.max_states)
        except LoadError as error:
            return "invalid", error.message, (), ""
        except QuorateError as error:
            return "killed", error.message, (), ""
        status, reason = self.baseline.classify(build, result)
        violated = tuple(self._find_violated(build, result)) if status == "killed" else ()
        fault = result.verdict.trace.fault if isinstance(result.verdict, Violated) else None
        return status, reason, violated, "" if fault is None else fault.action

    def _find_violated(self, build: ModelBuild, result: CheckResult) -> Iterator[str]:
        """Yield the properties that a mutant violates, rechecking it for undecided tracked properties."""
        declared = {prop.name for prop in build.model._meta.model_properties()}
        while True:
            violated = declared & {p.name for p in result.properties if isinstance(p.verdict, Violated)}
            yield from sorted(violated)
            undecided = self.unviolated & {p.name for p in result.properties if isinstance(p.verdict, Inconclusive)}
            if not violated or not undecided:
                # A runtime error ends every search, whichever properties it checks.
                return
            seconds, states = self.baseline.max_time, self.baseline.max_states
            result = check(build, properties=sorted(undecided), threads=1, max_time=seconds, max_states=states)


def _redirect_import(mutant: Mutant, copy: Path) -> None:
    """Make imports read `copy` instead of the mutated module's file, and remove its package from `sys.modules`."""
    sys.meta_path.insert(0, FileOverride(mutant.path.resolve(), copy.resolve()))
    package = mutant.module.partition(".")[0]
    for name in list(sys.modules):
        if name == package or name.startswith(f"{package}."):
            del sys.modules[name]
