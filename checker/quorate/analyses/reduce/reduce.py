"""A check with automatic reduction: one search per cone of influence, and the combination of their results."""

import time
from collections.abc import Sequence
from dataclasses import astuple, replace
from itertools import zip_longest

from quorate.analyses.reduce.group_search import GroupSearch, with_stop_reason
from quorate.analyses.reduce.groups import ConeGroup, group_by_cone, merge_nested
from quorate.compiler.build import ModelBuild
from quorate.compiler.lint import hidden_bug_warnings, lint_warnings
from quorate.data.errors import UsageError, join_names
from quorate.data.reasons.inconclusive import StoppedAtViolation
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.search_statistics import Seconds, States, Symmetry
from quorate.data.trace import Trace
from quorate.data.verdict import Cut, HoldsWithinBounds, Inconclusive, Verdict, Violated, worst_verdict
from quorate.execution.conditions import ConditionError, violated_constraint
from quorate.host import shell
from quorate.language.loading.property_selection import non_temporal_properties
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.search.options import SearchOptions


def validate_reduce_options(options: SearchOptions, properties: Sequence[Property], along: str | None) -> None:
    """Raise UsageError for an option or a property that a reduced search cannot support."""
    conflicts = (
        (options.deadlock, "--deadlock", "a reduction does not preserve deadlocks"),
        (options.store is not None, "--store", "reduced searches run in memory"),
        (options.audit, "--audit", "an audit compares the states of the full model"),
        (along is not None, "--along", "a reduction may remove the steps of the scenario"),
        (options.with_digest, "with_digest", "a reduced search does not visit the states of the full model"),
    )
    for is_set, name, cause in conflicts:
        if is_set:
            raise UsageError(f"--reduce cannot be used with {name}: {cause}", hint=f"leave out --reduce or {name}")
    if temporal := [prop.name for prop in properties if prop.is_temporal]:
        only = [word for prop in non_temporal_properties(properties) for word in ("--only", prop.name)]
        raise UsageError(
            f"--reduce cannot check {join_names(temporal)}: a reduction does not preserve temporal properties",
            hint=f"with --reduce, use {shell.join_command(only)}" if only else "leave out --reduce",
        )


def check_reduced(build: ModelBuild, properties: tuple[Property, ...], options: SearchOptions) -> CheckResult:
    """Decide non-temporal properties group by group. The time limit is for all searches, the others are for each."""
    start_time = time.perf_counter()
    # Compile everything first, so that all compile errors are reported together.
    build.system(properties)
    groups = group_by_cone(build, properties) if _can_move(build.model) else [ConeGroup(properties, None)]
    limits = options.limits
    # A small cone can be decided within a limit, or despite a failing step, that stops the search of a larger one.
    if not (options.keep_going or limits.max_states or limits.max_depth or limits.max_time):
        groups = merge_nested(build, groups, properties)
    results: list[CheckResult] = []
    skipped: list[PropertyResult] = []
    pending = list(groups)
    while pending:
        group = pending.pop(0)
        shortest = min((_step_count(result.trace) for result in results if result.trace is not None), default=None)
        stop = next((result.verdict for result in results if _ends_all_searches(result.verdict)), None)
        if stop is None and shortest == 0 and not options.keep_going:
            stop = Inconclusive(StoppedAtViolation())
        if stop is not None:
            skipped += [PropertyResult(prop.name, prop.kind, stop, prop.doc) for prop in group.properties]
            continue
        if shortest is None or options.keep_going:
            result = GroupSearch(build, group, options, start_time).run()
        else:
            # Only a shorter counterexample could change the verdict.
            result = GroupSearch(build, group, options, start_time, shortest).run()
            result = with_stop_reason(result, Inconclusive(StoppedAtViolation()), ("depth",))
        results.append(result)
        if isinstance(result.verdict, Inconclusive) and result.verdict.cause == "memory":
            pending[:0] = group.nested
    result = _combine(results, skipped, properties)
    if len(groups) > 1 or result.is_reduced:
        result = _without_coverage(result, build, properties)
    return replace(result, seconds=replace(result.seconds, total=time.perf_counter() - start_time))


def _can_move(model: Model) -> bool:
    """Return True if a step changes some initial state. Otherwise the check may be vacuous, which a slice hides."""

    def is_allowed(state: State) -> bool:
        try:
            return violated_constraint(model, state) is None
        except ConditionError:
            return False

    starts = (
        step.state
        for step in model._interpreter.initial_transitions()
        if step.state is not None and is_allowed(step.state)
    )
    steps = ((state, step.state) for state in starts for step in model._interpreter.transitions(state))
    return any(new is not None and new != old and is_allowed(new) for old, new in steps)


def _ends_all_searches(verdict: Verdict) -> bool:
    return isinstance(verdict, Inconclusive) and verdict.cause in ("interrupted", "time")


def _step_count(trace: Trace) -> int:
    """Return the number of steps in a counterexample. A failing step has no successor state in the trace."""
    return len(trace) - (trace.fault is None or trace.property is not None)


def _shortest_first(verdict: Verdict) -> float:
    return _step_count(verdict.trace) if isinstance(verdict, Violated) else float("inf")


def _combine(results: list[CheckResult], skipped: list[PropertyResult], properties: Sequence[Property]) -> CheckResult:
    """Merge the results of the groups. Counts are sums over all searches, and `depth` is the greatest."""
    if len(results) == 1 and not skipped:
        return results[0]
    items = [*(item for result in results for item in result.properties), *skipped]
    by_name: dict[tuple[str, bool], PropertyResult] = {}
    for item in sorted(items, key=lambda item: (_shortest_first(item.verdict), isinstance(item.verdict, Inconclusive))):
        by_name.setdefault((item.name, item.kind == "fault"), item)
    declared = [by_name.pop((prop.name, False)) for prop in properties]
    cuts = _sum_cuts(results)
    verdict = worst_verdict(tuple(sorted((result.verdict for result in results), key=_shortest_first)))
    states = States(*map(sum, zip(*(astuple(result.states) for result in results), strict=True)))
    return replace(
        results[-1],
        verdict=HoldsWithinBounds(cuts) if isinstance(verdict, HoldsWithinBounds) else verdict,
        properties=PropertyResults((*declared, *by_name.values())),
        states=replace(states, depth=max(result.states.depth for result in results)),
        seconds=Seconds(*map(sum, zip(*(astuple(result.seconds) for result in results), strict=True))),
        memory_bytes=max(result.memory_bytes for result in results),
        cuts=cuts,
        growth=next((result.growth for result in results if result.growth and result.verdict == verdict), ()),
        levels=tuple(map(sum, zip_longest(*(result.levels for result in results), fillvalue=0))),
        symmetry=_sum_symmetry([result.symmetry for result in results if result.symmetry is not None]),
        uncaught_errors=tuple(dict.fromkeys(error for result in results for error in result.uncaught_errors)),
        reductions=tuple(search for result in results for search in result.reductions),
    )


def _sum_cuts(results: Sequence[CheckResult]) -> tuple[Cut, ...]:
    counts: dict[Cut, int] = {}
    for cut in (cut for result in results for cut in result.cuts):
        bound = replace(cut, count=0)
        counts[bound] = counts.get(bound, 0) + cut.count
    return tuple(replace(bound, count=count) for bound, count in counts.items())


def _sum_symmetry(reports: Sequence[Symmetry]) -> Symmetry:
    nodes = tuple(dict.fromkeys(node for report in reports for node in report.nodes))
    breaks = tuple(dict.fromkeys(asymmetry for report in reports for asymmetry in report.breaks))
    why_not = None if nodes else reports[-1].why_not
    return Symmetry(nodes, sum(report.kept for report in reports), why_not, breaks=breaks)


def _without_coverage(result: CheckResult, build: ModelBuild, properties: tuple[Property, ...]) -> CheckResult:
    """Replace the coverage of a single search with the static warnings about the full model."""
    is_everything = len(properties) == len(build.model._meta.model_properties())
    find_warnings = lint_warnings if is_everything else hidden_bug_warnings
    warnings = find_warnings(build.model, build.system(properties))
    suspicions = tuple(warning for warning in warnings if warning.code != "Q904" and warning.span is not None)
    return replace(result, actions=(), coverage=(), unchanged=(), suspicions=suspicions)
