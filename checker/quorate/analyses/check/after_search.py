"""The steps that amend a result after the search: vacuity checks, the audit, the recheck and advice on size."""

import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from quorate.data.reasons.inconclusive import Interrupted, LimitReached
from quorate.data.results import CheckResult
from quorate.data.verdict import Inconclusive, Violated, worst_verdict
from quorate.host.deadline import Deadline
from quorate.host.optional_step import OptionalStep
from quorate.language.loading.property_selection import non_temporal_properties, select_properties
from quorate.language.properties.base import Property

if TYPE_CHECKING:
    from quorate.compiler.build import ModelBuild
    from quorate.search.engine import SearchEngine
    from quorate.search.exploration import Exploration
    from quorate.search.options import SearchOptions


def unless_vacuous(result: CheckResult, build: ModelBuild, interrupted: Callable[[], bool]) -> CheckResult:
    from quorate.analyses.vacuity.vacuous_check import reject_vacuous_pass

    errors: list[str] = []
    with OptionalStep("the vacuity check", errors.append):
        return reject_vacuous_pass(result, build, interrupted)
    return mark_cut_short(result, errors[0])


def flag_vacuous_properties(
    result: CheckResult, build: ModelBuild, properties: Sequence[str] | None, options: SearchOptions
) -> CheckResult:
    """Mark the vacuous reachability checks and, with `z3_time` and without a violation, the vacuous invariants."""
    errors: list[str] = []
    with OptionalStep("the vacuity check", errors.append):
        return _with_vacuity_findings(result, build, properties, options)
    return mark_cut_short(result, errors[0])


def _with_vacuity_findings(
    result: CheckResult, build: ModelBuild, properties: Sequence[str] | None, options: SearchOptions
) -> CheckResult:
    if result.along or any(item.witness is not None and len(item.witness) == 1 for item in result.properties):
        from quorate.analyses.vacuity.vacuity import flag_initial_witnesses

        result = flag_initial_witnesses(result, build.model, select_properties(build.model, properties))
    if not options.z3_time or isinstance(result.verdict, Violated):
        return result
    if build.fallback(select_properties(build.model, properties)) is not None:
        return result
    from quorate.analyses.vacuity.vacuity import vacuous_invariants, with_vacuity

    if not any(prop.is_any_invariant for prop in select_properties(build.model, properties)):
        return result
    deadline = deadline_after(result, options)
    if not deadline.is_over():
        result = with_vacuity(result, vacuous_invariants(build, properties, interrupted=deadline))
    return mark_cut_short(result, "the vacuity check") if deadline.is_over() else result


def deadline_after(result: CheckResult, options: SearchOptions) -> Deadline:
    """Return the deadline for a step after the search. `max_time` excludes compilation."""
    if isinstance(result.verdict, Inconclusive) and result.verdict.cause == "time":
        return Deadline(0, options.interrupted)
    elapsed = result.seconds.explore + result.seconds.liveness + (result.audit.seconds if result.audit else 0)
    return Deadline(options.limits.time_left(elapsed), options.interrupted)


def with_size_advice(result: CheckResult, build: ModelBuild, selected: Sequence[Property]) -> CheckResult:
    """Add advice to a stopped search: why its state space is large, and which edits may let it finish."""
    cause = result.verdict.cause if isinstance(result.verdict, Inconclusive) else None
    if cause not in ("states", "depth", "time", "memory", "interrupted") or not result.states.distinct:
        return result
    from quorate.analyses.check.size_advice import advise_on_size

    # For example, a property that was not selected may not compile.
    with OptionalStep("no advice", lambda error: None):
        return replace(result, advice=advise_on_size(build, selected))
    return result


def mark_cut_short(result: CheckResult, step: str) -> CheckResult:
    return replace(result, cut_short=tuple(dict.fromkeys((*result.cut_short, step))))


def with_second_opinion(
    result: CheckResult,
    build: ModelBuild,
    selected: Sequence[Property],
    options: SearchOptions,
    search: SearchEngine | None = None,
    *,
    is_partial: bool = False,
) -> CheckResult:
    from quorate.analyses.check.second_opinion import with_recheck

    deadline = deadline_after(result, options)
    if search is not None and isinstance(result.verdict, Violated):
        # The search's own clock also counts the replay, which takes most of the time if the counterexample is long.
        deadline = search.deadline
    result = with_recheck(result, build, selected, options, search, deadline, is_partial=is_partial)
    is_cut_short = result.recheck is not None and result.recheck.is_cut_short
    return mark_cut_short(result, "the recheck in CPython") if is_cut_short else result


def with_audit(result: CheckResult, run: Exploration) -> CheckResult:
    """Audit the search and attach the report. An unfinished audit makes a passing verdict inconclusive."""
    from quorate.analyses.check.audit import audit_search

    max_time = run.options.limits.max_time
    interrupted = run.options.interrupted
    passed = [prop.name for prop in result.properties if not isinstance(prop.verdict, Violated)]
    deadline = Deadline(None if max_time is None else run.start_time + max_time - time.perf_counter(), interrupted)
    report, finished = audit_search(run.build, run.search, non_temporal_properties(run.selected), passed, deadline)
    verdict = result.verdict
    if not finished:
        reason = Interrupted() if max_time is None or interrupted() else LimitReached("time", max_time, "audit")
        verdict = worst_verdict((verdict, Inconclusive(reason)))
    return replace(result, audit=report, verdict=verdict)
