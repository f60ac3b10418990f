"""Execution of a suite's checks, sequentially or in parallel worker processes."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any, TypeAlias

from quorate.analyses.corrections import correction_names
from quorate.data.errors import NOTHING_CHECKED, Exit, QuorateError, UsageError, did_you_mean
from quorate.data.results import CheckResult, Progress, ProofResult, PropertyResult
from quorate.data.trace import TEMPORAL_KINDS, Trace
from quorate.data.verdict import Inconclusive, Vacuous, Violated, exit_code
from quorate.language.params import Constant, constant_to_data
from quorate.language.properties.base import violates
from quorate_reports.cli.faults import load_with_faults
from quorate_reports.cli.parameter_sweeps import parse_parameters, split_unbounded_params
from quorate_reports.commands.suite.config import SuiteEntry, disambiguate_names, model_file, resolve_spec
from quorate_reports.commands.suite.config_schema import format_parameter
from quorate_reports.text.step_labels import action_labels

SuiteProgressCallback: TypeAlias = Callable[[str, Progress | None], None]
"""A callback that receives a check's name with None at its start, then with its progress a few times per second."""


@dataclass(frozen=True)
class BaselineCounts:
    """The results of one check as a baseline records them.

    `actions` maps each action to its counts of enabling states and generated steps, `properties` maps each property to
    its verdict, and `coverage` maps each suspicious condition to a warning such as "never false". If the search
    `stopped_early` (a flag that is not stored), its counts depend on where it stopped and are not compared. The
    counts of a check with `reduce` (a flag that is part of its name) are neither stored nor compared.
    """

    verdict: str
    property: str | None
    steps: int | None
    generated: int
    distinct: int
    depth: int
    terminal: int
    cut: int
    digest: str
    levels: tuple[int, ...]
    actions: Mapping[str, tuple[int, int]]
    properties: Mapping[str, str]
    coverage: Mapping[str, str]
    stopped_early: bool = False
    is_reduced: bool = False
    labels: Mapping[str, str] = field(default_factory=dict, compare=False)
    """The names that reports use for the steps of database transactions. They are not stored."""
    corrections: tuple[str, ...] = ()
    """The corrected results that concerned the model in the version of Quorate that ran the check."""


@dataclass(frozen=True)
class EntryOutcome:
    """The result of running one suite entry.

    `problems` lists deviations from the expected result, and `differences` lists deviations from the baseline. `counts`
    is None unless the entry ran a plain check without an `error`. `upgrade_note` names the corrections of Quorate that
    may explain the differences.
    """

    entry: SuiteEntry
    verdict: str
    exit_code: Exit
    seconds: float
    counts: BaselineCounts | None = None
    counterexample: Trace | None = None
    error: str | None = None
    problems: tuple[str, ...] = ()
    differences: tuple[str, ...] = ()
    properties: tuple[PropertyResult, ...] = ()
    is_interrupted: bool = False
    upgrade_note: str | None = None

    @property
    def is_as_expected(self) -> bool:
        return not self.problems and not self.differences


def expand_sweeps(entries: Sequence[SuiteEntry]) -> list[SuiteEntry]:
    """Expand parameter sweeps into uniquely named checks. A model that cannot be loaded fails later, when run."""
    expanded = []
    for entry in entries:
        if entry.engine == "replay":
            expanded.append(entry)
            continue
        try:
            unbounded, points = _expand_parameters(entry, load_with_faults(entry.spec, entry.faults))
        except QuorateError:
            expanded.append(entry)
            continue
        for point in points:
            values = {name: format_parameter(constant_to_data(value)) for name, value in point.items()}
            expanded.append(replace(entry, parameters=values | dict.fromkeys(unbounded, "any")))
    return disambiguate_names(expanded)


def validate_highlights(entries: Sequence[SuiteEntry]) -> None:
    """Raise UsageError if a suite's `highlight` list names a property that none of its models has."""
    highlighted = list(dict.fromkeys(name for entry in entries for name in entry.highlight))
    defined: set[str] = set()
    for entry in (entry for entry in entries if entry.highlight):
        try:
            model = load_with_faults(entry.spec, entry.faults)
            defined |= {prop.name for prop in model(**_expand_parameters(entry, model)[1][0])._meta.model_properties()}
        except QuorateError:
            # Running the check will report this error.
            return
        if defined.issuperset(highlighted):
            return
    for name in highlighted:
        if name not in defined:
            hint = did_you_mean(name, defined) or "remove it from `highlight`"
            raise UsageError(f"{entries[0].suite} highlights {name}, which none of its models has", hint=hint)


def run_entry(
    entry: SuiteEntry,
    interrupted: Callable[[], bool] | None = None,
    memory: int | None = None,
    on_progress: Callable[[Progress], None] | None = None,
    threads: int | None = None,
) -> EntryOutcome:
    """Run one check and compare its result with the expectation.

    `interrupted` is polled to stop early, `memory` is a limit in bytes, and `threads` is passed to `quorate.check`.
    """
    start = time.perf_counter()
    try:
        if entry.engine == "replay":
            return replace(_replay_trace(entry), seconds=time.perf_counter() - start)
        model = load_with_faults(entry.spec, entry.faults)
        unbounded, (point,) = _expand_parameters(entry, model)
        limits = {"max_memory": memory, "threads": threads, **entry.limits}
        match entry.engine:
            case "check":
                outcome = _run_check(entry, model(**point), interrupted, limits, on_progress)
            case "prove":
                outcome = _run_proof(entry, model(**point), unbounded, interrupted)
            case _:
                outcome = _run_sequence(entry, model(**point), interrupted, limits, on_progress)
    except QuorateError as error:
        lines = [diagnostic.render() for diagnostic in getattr(error, "diagnostics", ())] or [error.message]
        details = "\n".join([*lines, *([f"help: {error.hint}"] if error.hint else [])])
        outcome = EntryOutcome(entry, "error", error.exit_code, 0.0, error=details, problems=(error.message,))
    return replace(outcome, seconds=time.perf_counter() - start)


def _run_check(
    entry: SuiteEntry,
    model: Any,
    interrupted: Callable[[], bool] | None,
    limits: Mapping[str, Any],
    on_progress: Callable[[Progress], None] | None,
) -> EntryOutcome:
    from quorate import check
    from quorate.compiler.build import as_build

    build = as_build(model, None)
    result = check(
        build,
        properties=entry.properties or None,
        deadlock=entry.deadlock,
        interrupted=interrupted,
        on_progress=on_progress,
        with_digest=entry.with_digest and not entry.reduce,
        reduce=entry.reduce,
        **limits,
    )
    highlighted = [item.name for item in result.properties if item.name in entry.highlight]
    if highlighted and result:
        from quorate.analyses.check.vacuity.vacuity import vacuous_invariants, with_vacuity

        result = with_vacuity(
            result, vacuous_invariants(build, highlighted, suggest=False, interrupted=interrupted or (lambda: False))
        )
    return _build_outcome(entry, result, replace(baseline_counts(result), corrections=correction_names(build.model)))


def _run_proof(
    entry: SuiteEntry, model: Any, unbounded: Sequence[str], interrupted: Callable[[], bool] | None
) -> EntryOutcome:
    from quorate import prove

    result = prove(
        model,
        properties=entry.properties or None,
        unbounded=unbounded,
        max_time=entry.limits.get("max_time"),
        workers=1,
        interrupted=interrupted,
    )
    return _build_outcome(entry, result, None)


def _build_outcome(entry: SuiteEntry, result: CheckResult | ProofResult, counts: BaselineCounts | None) -> EntryOutcome:
    return EntryOutcome(
        entry,
        result.verdict.name,
        result.exit_code,
        0.0,
        counts,
        counterexample=result.verdict.trace if isinstance(result.verdict, Violated) else None,
        problems=_unmet_expectations(entry, result, counts),
        properties=tuple(result.properties),
    )


def _run_sequence(
    entry: SuiteEntry,
    model: Any,
    interrupted: Callable[[], bool] | None,
    limits: Mapping[str, Any],
    on_progress: Callable[[Progress], None] | None,
) -> EntryOutcome:
    from quorate.analyses.suite.step_sequence import follow_sequence

    result = follow_sequence(model, entry.sequence, interrupted=interrupted, on_progress=on_progress, **limits)
    step = f"step {result.steps + 1}, {result.blocked},"
    if result.stopped is not None:
        reason = f"{result.stopped.reason}, and {step} was not reached"
        return EntryOutcome(entry, result.stopped.name, Exit.INCONCLUSIVE, 0.0, problems=(reason,))
    verdict = "allowed" if result.is_possible else "forbidden"
    if verdict == entry.verdict == "forbidden" and not result.is_forbidden:
        reason = f"{NOTHING_CHECKED}: {step} cannot happen, so the last step was never tested"
        return EntryOutcome(entry, "vacuous", Exit.VACUOUS, 0.0, problems=(reason,))
    if verdict == entry.verdict:
        return EntryOutcome(entry, verdict, Exit.HOLDS, 0.0)
    problems = ["the forbidden sequence can happen"]
    if not result.is_possible:
        problems = [f"{step} cannot happen"]
        if result.nearest_attempt is not None and result.nearest_attempt.blocked is not None:
            problems.append(f"{result.nearest_attempt} is blocked: {result.nearest_attempt.blocked.line()}")
    return EntryOutcome(entry, verdict, Exit.SAFETY, 0.0, None, result.trace, problems=tuple(problems))


def _replay_trace(entry: SuiteEntry) -> EntryOutcome:
    """Replay a saved trace as a regression test: a fixed bug must stay fixed, and a witness must stay valid."""
    from quorate.execution.rerun_outcome import Still
    from quorate_reports.cli.load_trace import read_trace
    from quorate_reports.cli.rerun import replay_saved_trace
    from quorate_reports.cli.trace_model_lookup import is_shipped_model, resolve_trace_model

    path = entry.folder / entry.model
    trace, spec = read_trace(path), None
    source = trace.source
    if source is not None and not is_shipped_model(source):
        spec = resolve_spec(entry.folder, str(source))
        if model_file(spec) not in entry.allowed_files:
            message = f"{path} is a trace of {source}, which the suite does not list"
            raise UsageError(message, hint="add a [[check]] for that model")
    rerun = replay_saved_trace(trace, *resolve_trace_model(trace, spec, None, hint="quorate check MODEL")).result
    outcome = rerun.outcome
    if rerun.exit_code == Exit.HOLDS:
        return EntryOutcome(entry, outcome.name, Exit.HOLDS, 0.0)
    if isinstance(outcome, Still):
        return EntryOutcome(
            entry,
            outcome.name,
            rerun.exit_code,
            0.0,
            None,
            outcome.trace,
            None,
            ("the saved failure still reproduces",),
        )
    return EntryOutcome(entry, outcome.name, rerun.exit_code, 0.0, problems=(f"{outcome.name}: {outcome.reason}",))


def baseline_counts(result: CheckResult) -> BaselineCounts:
    """Extract the values that a baseline records. The digest is empty if the check did not compute one."""
    states, trace = result.states, result.verdict.trace if isinstance(result.verdict, Violated) else None
    return BaselineCounts(
        verdict=result.verdict.name,
        property=None if trace is None else trace.property or trace.kind,
        steps=None if trace is None else len(trace.steps) - 1,
        generated=states.generated,
        distinct=states.distinct,
        depth=states.depth,
        terminal=states.terminal,
        cut=states.cut,
        digest=result.digest or "",
        levels=result.levels,
        actions={action.name: (action.enabled, action.generated) for action in result.actions},
        properties={item.name: item.verdict.name for item in result.properties},
        coverage=_coverage_warnings(result),
        labels=action_labels(result),
        is_reduced=bool(result.reductions),
        stopped_early=states.left_on_queue > 0 or (trace is not None and trace.kind not in TEMPORAL_KINDS),
    )


def _coverage_warnings(result: CheckResult) -> dict[str, str]:
    """Return the coverage warnings keyed by the condition's source, so that moving a line does not change them."""
    by_condition: dict[str, set[str]] = {}
    for point in result.coverage:
        if point.suspicion is not None:
            by_condition.setdefault(f"{point.kind}: {point.condition}", set()).add(point.suspicion)
    return {condition: ", ".join(sorted(warnings)) for condition, warnings in sorted(by_condition.items())}


def _unmet_expectations(
    entry: SuiteEntry, result: CheckResult | ProofResult, counts: BaselineCounts | None
) -> tuple[str, ...]:
    """Describe each way in which a result deviates from what the entry expects."""
    problems = []
    name = result.verdict.name
    trace = result.verdict.trace if isinstance(result.verdict, Violated) else None
    violated = None if trace is None else trace.property or trace.kind
    summary = f"{name}: {violated}" if violated else name
    if entry.verdict is None:
        if exit_code(result.verdict) != Exit.HOLDS:
            problems.append(summary)
    elif entry.verdict != name:
        problems.append(f"{summary} (expected: {entry.verdict})")
    if isinstance(result.verdict, Inconclusive | Vacuous) and problems:
        # The reason refers to the property only as "it", so name the property.
        names = [item.name for item in result.properties if item.verdict == result.verdict]
        needs_names = 0 < len(names) < len(result.properties) or len(names) == 1
        problems.append(f"{', '.join(names)}: {result.verdict.reason}" if needs_names else result.verdict.reason)
    # Several temporal properties can fail at once, and a per-node property has several instances.
    violated_names = [item.name for item in result.properties if isinstance(item.verdict, Violated)]
    is_expected = violates(entry.violates or "").matches
    if entry.violates is not None and violated is not None and not any(map(is_expected, [violated, *violated_names])):
        hint = did_you_mean(entry.violates, [violated, *(item.name for item in result.properties)])
        problems.append(f"expected a violation of {entry.violates}, but found {violated}{f'; {hint}' if hint else ''}")
    if problems and counts is not None and counts.stopped_early:
        return tuple(problems)
    for pin, expected in entry.pins.items():
        actual = getattr(counts, pin, None)
        if actual is not None and actual != expected:
            problems.append(f"{pin} is {actual:,} (expected: {expected:,})")
    return tuple(problems)


def _expand_parameters(entry: SuiteEntry, model: Any) -> tuple[tuple[str, ...], tuple[Mapping[str, Constant], ...]]:
    """Return the names of the parameters set to `any` in a proof, and all value combinations of the other ones."""
    options = [f"{name}={value}" for name, value in entry.parameters.items()]
    unbounded, fixed = split_unbounded_params(model, options) if entry.engine == "prove" else ((), options)
    return unbounded, parse_parameters(model, fixed).points


def _not_run_outcome(entry: SuiteEntry) -> EntryOutcome:
    return EntryOutcome(entry, "not run", Exit.INCONCLUSIVE, 0.0, problems=("interrupted",))


# -- parallel execution


def _run_in_worker(
    memory: int | None, entry: SuiteEntry, interrupted: Callable[[], bool], on_progress: Callable[[Any], None]
) -> EntryOutcome:
    on_progress(None)
    # One thread each, because the checks already run in parallel.
    return run_entry(entry, interrupted, memory, on_progress, threads=1)


def run_entries(
    entries: Sequence[SuiteEntry],
    workers: int,
    interrupted: Callable[[], bool],
    notify: SuiteProgressCallback = lambda name, progress: None,
) -> Iterator[EntryOutcome]:
    """Yield outcomes as checks finish. Once `interrupted`, running checks end as inconclusive and no more start.

    Raises UsageError if a worker process is killed, for example because the system ran out of memory.
    """
    if workers == 1:
        for entry in entries:
            if interrupted():
                yield _not_run_outcome(entry)
                continue
            notify(entry.name, None)
            yield run_entry(entry, interrupted, on_progress=partial(notify, entry.name))
        return
    from quorate.host.pool import WorkerDied, run_jobs
    from quorate.search.limits import default_memory_limit

    total_memory = default_memory_limit()
    memory = None if total_memory is None else total_memory // workers
    jobs = run_jobs(
        partial(_run_in_worker, memory), entries, workers, interrupted, lambda entry, status: notify(entry.name, status)
    )
    try:
        for entry, outcome in jobs:
            yield _not_run_outcome(entry) if outcome is None else outcome
    except WorkerDied as error:
        hint = "if memory ran out, use --workers 1 or set max_memory"
        raise UsageError(f"the worker process for {error.job.name} was killed", hint=hint) from None
    finally:
        jobs.close()
