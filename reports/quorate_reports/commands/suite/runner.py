"""Running the checks of a suite, several at a time, each in a process of its own."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, TypeAlias

from quorate.data.errors import NOTHING, Exit, QuorateError, UsageError, nearest
from quorate.data.results import CheckResult, Progress, ProofResult, PropertyResult
from quorate.data.trace import TEMPORAL, Trace
from quorate.data.verdict import Inconclusive, Vacuous, Violated, exit_code
from quorate.language.params import Constant, constant_data
from quorate.language.properties.base import violates
from quorate_reports.cli.faults import find_faulty
from quorate_reports.cli.parameter_sweeps import parse_points, split_any
from quorate_reports.commands.suite.config import SuiteEntry, file_of, spec_from, tell_apart
from quorate_reports.commands.suite.config_schema import word_of

Tell: TypeAlias = Callable[[str, Progress | None], None]
"""Is told the name of each check that begins, and a few times a second how far it is."""


@dataclass(frozen=True)
class BaselineCounts:
    """The counts of a check, as a baseline keeps them. `actions` has for each the states it was enabled in and the
    steps it generated; `properties` the verdict on each; `coverage` what is strange about the
    conditions of the text that have something strange about them, as "never false". The counts of a search that
    `stopped_early` depend on where it stopped, and are not compared; that flag is not stored."""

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


@dataclass(frozen=True)
class Outcome:
    """The outcome of one entry. `problems` says where it is not what was expected, `differences` where not what the
    baseline has; `facts` is None for a proof, and where the check failed with an `error`."""

    entry: SuiteEntry
    verdict: str
    exit_code: Exit
    seconds: float
    facts: BaselineCounts | None = None
    counterexample: Trace | None = None
    error: str | None = None
    problems: tuple[str, ...] = ()
    differences: tuple[str, ...] = ()
    properties: tuple[PropertyResult, ...] = ()
    is_interrupted: bool = False

    @property
    def is_good(self) -> bool:
        """True if it is as expected, and as the baseline has it."""
        return not self.problems and not self.differences


def points(entries: Sequence[SuiteEntry]) -> list[SuiteEntry]:
    """The entries with each sweep taken apart, each under a name of its own. One whose model does not load stays as it
    is: it fails when it runs."""
    found = []
    for entry in entries:
        if entry.engine == "replay":
            found.append(entry)
            continue
        try:
            unbounded, swept = _parameters(entry, find_faulty(entry.spec, entry.faults))
        except QuorateError:
            found.append(entry)
            continue
        for point in swept:
            words = {name: _word(value) for name, value in point.items()}
            found.append(replace(entry, parameters=words | dict.fromkeys(unbounded, "any")))
    return tell_apart(found)


def refuse_unknown_highlights(entries: Sequence[SuiteEntry]) -> None:
    """Raise UsageError if a suite highlights a property that none of its models has."""
    unknown = list(dict.fromkeys(name for entry in entries for name in entry.highlight))
    known: set[str] = set()
    for entry in (entry for entry in entries if entry.highlight):
        try:
            model = find_faulty(entry.spec, entry.faults)
            known |= {prop.name for prop in model(**_parameters(entry, model)[1][0]).model_properties()}
        except QuorateError:
            # the check itself reports this
            return
        if known.issuperset(unknown):
            return
    for name in unknown:
        if name not in known:
            hint = nearest(name, known) or "remove it from `highlight`"
            raise UsageError(f"{entries[0].suite} highlights {name}, which none of its models has", hint=hint)


def run_entry(
    entry: SuiteEntry,
    interrupted: Callable[[], bool] | None = None,
    memory: int | None = None,
    on_progress: Callable[[Progress], None] | None = None,
    threads: int | None = None,
) -> Outcome:
    """Run one check, and compare it with what is expected. `interrupted` says whether to stop; `memory` is in bytes;
    `threads` are those of the search, as `quorate.check` has them."""
    began = time.perf_counter()
    try:
        if entry.engine == "replay":
            return replace(_replayed(entry), seconds=time.perf_counter() - began)
        model = find_faulty(entry.spec, entry.faults)
        unbounded, (point,) = _parameters(entry, model)
        limits = {"max_memory": memory, "threads": threads, **entry.limits}
        match entry.engine:
            case "check":
                outcome = _checked(entry, model(**point), interrupted, limits, on_progress)
            case "prove":
                outcome = _proved(entry, model(**point), unbounded, interrupted)
            case _:
                outcome = _followed(entry, model(**point), interrupted, limits, on_progress)
    except QuorateError as error:
        lines = [diagnostic.render() for diagnostic in getattr(error, "diagnostics", ())] or [error.message]
        text = "\n".join([*lines, *([f"help: {error.hint}"] if error.hint else [])])
        outcome = Outcome(entry, "error", error.exit_code, 0.0, error=text, problems=(error.message,))
    return replace(outcome, seconds=time.perf_counter() - began)


def _checked(
    entry: SuiteEntry,
    model: Any,
    interrupted: Callable[[], bool] | None,
    limits: Mapping[str, Any],
    on_progress: Callable[[Progress], None] | None,
) -> Outcome:
    from quorate import check
    from quorate.compiler.build import build_of

    build = build_of(model, None)
    result = check(
        build,
        properties=entry.properties or None,
        deadlock=entry.deadlock,
        interrupted=interrupted,
        on_progress=on_progress,
        with_digest=entry.with_digest,
        **limits,
    )
    highlighted = [item.name for item in result.properties if item.name in entry.highlight]
    if highlighted and result:
        from quorate.analyses.check.vacuity.vacuity import vacuous_invariants, with_vacuity

        result = with_vacuity(
            result, vacuous_invariants(build, highlighted, suggest=False, interrupted=interrupted or (lambda: False))
        )
    return _outcome(entry, result, facts_of(result))


def _proved(entry: SuiteEntry, model: Any, unbounded: Sequence[str], interrupted: Callable[[], bool] | None) -> Outcome:
    from quorate import prove

    result = prove(
        model,
        properties=entry.properties or None,
        unbounded=unbounded,
        max_time=entry.limits.get("max_time"),
        workers=1,
        interrupted=interrupted,
    )
    return _outcome(entry, result, None)


def _outcome(entry: SuiteEntry, result: CheckResult | ProofResult, facts: BaselineCounts | None) -> Outcome:
    return Outcome(
        entry,
        result.verdict.name,
        result.exit_code,
        0.0,
        facts,
        counterexample=result.verdict.trace if isinstance(result.verdict, Violated) else None,
        problems=_problems(entry, result, facts),
        properties=tuple(result.properties),
    )


def _followed(
    entry: SuiteEntry,
    model: Any,
    interrupted: Callable[[], bool] | None,
    limits: Mapping[str, Any],
    on_progress: Callable[[Progress], None] | None,
) -> Outcome:
    from quorate.analyses.suite.step_sequence import follow_sequence

    found = follow_sequence(model, entry.sequence, interrupted=interrupted, on_progress=on_progress, **limits)
    if found.stopped is not None:
        why = f"{found.stopped.reason}, and step {found.steps + 1}, {found.blocked}, did not happen"
        return Outcome(entry, found.stopped.name, Exit.INCONCLUSIVE, 0.0, problems=(why,))
    verdict = "allowed" if found.is_possible else "forbidden"
    if verdict == entry.verdict == "forbidden" and not found.is_forbidden:
        why = f"{NOTHING}: step {found.steps + 1}, {found.blocked}, cannot happen, so that the last one was not tried"
        return Outcome(entry, "vacuous", Exit.VACUOUS, 0.0, problems=(why,))
    if verdict == entry.verdict:
        return Outcome(entry, verdict, Exit.HOLDS, 0.0)
    problems = ["it can happen"]
    if not found.is_possible:
        problems = [f"step {found.steps + 1}, {found.blocked}, cannot happen"]
        if found.nearest is not None and found.nearest.blocked is not None:
            problems.append(f"{found.nearest} is blocked: {found.nearest.blocked.line()}")
    return Outcome(entry, verdict, Exit.SAFETY, 0.0, None, found.run, problems=tuple(problems))


def _replayed(entry: SuiteEntry) -> Outcome:
    """A kept trace taken again: a bug that was mended must not come back, a witness must stay one."""
    from quorate.execution.rerun_outcome import Still
    from quorate_reports.cli.load_trace import read_trace
    from quorate_reports.cli.rerun import rerun_saved
    from quorate_reports.cli.trace_model_lookup import is_installed, model_for

    path = entry.folder / entry.model
    trace, spec = read_trace(path), None
    source = trace.source
    if source is not None and not is_installed(source):
        spec = spec_from(entry.folder, str(source))
        if file_of(spec) not in entry.known:
            message = f"{path} is of {source}, which is not run unless the suite names it"
            raise UsageError(message, hint="add a [[check]] of that model")
    rerun = rerun_saved(trace, *model_for(trace, spec, None, cure="quorate check MODEL")).rerun
    outcome = rerun.outcome
    if rerun.exit_code == Exit.HOLDS:
        return Outcome(entry, outcome.name, Exit.HOLDS, 0.0)
    if isinstance(outcome, Still):
        return Outcome(entry, outcome.name, rerun.exit_code, 0.0, None, outcome.trace, None, ("it still happens",))
    return Outcome(entry, outcome.name, rerun.exit_code, 0.0, problems=(f"{outcome.name}: {outcome.reason}",))


def facts_of(result: CheckResult) -> BaselineCounts:
    """The facts of a check that was made with its digest."""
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
        coverage=_coverage_of(result),
        stopped_early=states.left_on_queue > 0 or (trace is not None and trace.kind not in TEMPORAL),
    )


def _coverage_of(result: CheckResult) -> dict[str, str]:
    """The conditions with something strange about them, by their text: a line that moves is no difference."""
    found: dict[str, set[str]] = {}
    for point in result.coverage:
        if point.suspicion is not None:
            found.setdefault(f"{point.kind}: {point.condition}", set()).add(point.suspicion)
    return {condition: ", ".join(sorted(words)) for condition, words in sorted(found.items())}


def _problems(entry: SuiteEntry, result: CheckResult | ProofResult, facts: BaselineCounts | None) -> tuple[str, ...]:
    """The differences between a result and what the entry expects."""
    found = []
    name = result.verdict.name
    trace = result.verdict.trace if isinstance(result.verdict, Violated) else None
    violated = None if trace is None else trace.property or trace.kind
    named = f"{name}: {violated}" if violated else name
    if entry.verdict is None:
        if exit_code(result.verdict) != Exit.HOLDS:
            found.append(named)
    elif entry.verdict != name:
        found.append(f"{named} (expected: {entry.verdict})")
    if isinstance(result.verdict, Inconclusive | Vacuous) and found:
        # the reason speaks of "it"
        names = [item.name for item in result.properties if item.verdict == result.verdict]
        is_of_some = 0 < len(names) < len(result.properties) or len(names) == 1
        found.append(f"{', '.join(names)}: {result.verdict.reason}" if is_of_some else result.verdict.reason)
    # several promises about runs may be broken at once, and one that is made for each node is many
    broken = [item.name for item in result.properties if isinstance(item.verdict, Violated)]
    is_meant = violates(entry.violates or "").is_about
    if entry.violates is not None and violated is not None and not any(map(is_meant, [violated, *broken])):
        cure = nearest(entry.violates, [violated, *(item.name for item in result.properties)])
        found.append(f"{entry.violates} was to be violated, and {violated} is{f'; {cure}' if cure else ''}")
    if found and facts is not None and facts.stopped_early:
        return tuple(found)
    for pin, wanted in entry.pins.items():
        counted = getattr(facts, pin, None)
        if counted is not None and counted != wanted:
            found.append(f"{pin} is {counted:,}, where {wanted:,} was expected")
    return tuple(found)


def _parameters(entry: SuiteEntry, model: Any) -> tuple[tuple[str, ...], tuple[Mapping[str, Constant], ...]]:
    """Return the parameters that a proof leaves unbounded, and each combination of values of the others."""
    options = [f"{name}={value}" for name, value in entry.parameters.items()]
    unbounded, given = split_any(model, options) if entry.engine == "prove" else ((), options)
    return unbounded, parse_points(model, given).points


def _word(value: Constant) -> str:
    return word_of(constant_data(value))


def _not_run(entry: SuiteEntry) -> Outcome:
    return Outcome(entry, "not run", Exit.INCONCLUSIVE, 0.0, problems=("interrupted",))


# -- several at a time


def _work(
    memory: int | None, entry: SuiteEntry, interrupted: Callable[[], bool], tell: Callable[[Any], None]
) -> Outcome:
    tell(None)
    # as many checks run as there are processors
    return run_entry(entry, interrupted, memory, tell, threads=1)


def _silent(name: str, progress: Progress | None) -> None:
    """Tells nobody."""


def run_entries(
    entries: Sequence[SuiteEntry], workers: int, interrupted: Callable[[], bool], tell: Tell = _silent
) -> Iterator[Outcome]:
    """The outcomes of entries, as they come. Once `interrupted`, those that run end inconclusive, and no more begin.

    Raises UsageError when a process was ended from outside, as by a system that is out of memory.
    """
    if workers == 1:
        for entry in entries:
            if interrupted():
                yield _not_run(entry)
                continue
            tell(entry.name, None)
            yield run_entry(entry, interrupted, on_progress=partial(tell, entry.name))
        return
    from quorate.host.pool import WorkerDied, run_jobs
    from quorate.search.limits import memory_to_use

    whole = memory_to_use()
    memory = None if whole is None else whole // workers
    jobs = run_jobs(partial(_work, memory), entries, workers, interrupted, lambda entry, news: tell(entry.name, news))
    try:
        for entry, outcome in jobs:
            yield _not_run(entry) if outcome is None else outcome
    except WorkerDied as error:
        hint = "perhaps memory ran out: run fewer at a time with --workers 1, or set max_memory"
        raise UsageError(f"the process that checked {error.job.name} was ended", hint=hint) from None
    finally:
        jobs.close()
