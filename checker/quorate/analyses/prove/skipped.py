"""The searches that decide the properties that a proof skips, at the given parameters."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from quorate.analyses.prove.assembly import step_failure_result
from quorate.analyses.prove.liveness.decide import GLANCE
from quorate.analyses.prove.parameterized.small_instance_check import MAX_INSTANCE_STATES
from quorate.analyses.prove.reachability import is_coverable
from quorate.analyses.vacuity.vacuity import flag_initial_witnesses
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError, UsageError
from quorate.data.proof_results import ProofResult
from quorate.data.reasons.unproved import SkippedUndecided
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.verdict import Holds, HoldsWithinBounds, Inconclusive, Proof, Vacuous, Violated
from quorate.host.deadline import Deadline
from quorate.language.capacity_bounds import pruning_networks
from quorate.language.loading.property_selection import non_temporal_properties, select_properties
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.liveness.implicit_loss import with_implicit_loss
from quorate.search.options import SearchOptions
from quorate.search.verdicts import find_unexplored_send

MAX_COVERING_WORK = 20_000_000
"""The work after which covering leaves a property undecided: about ten seconds."""
MAX_SKIPPED_DEPTH = 10_000
"""The depth at which the exact search leaves a property undecided. A level costs as much as dozens of states, so a
limit on states does not bound the work on an unbounded counter."""


def search_skipped(result: ProofResult, build: ModelBuild, deadline: Deadline) -> list[PropertyResult]:
    """Return the results of the skipped properties in a search of few states. A longer search follows for those
    that would keep a pass open."""
    if not result.skipped or isinstance(result.verdict, Violated):
        return []
    build = build.without_history()
    items = _search_by_kind(build, [prop.name for prop in result.skipped], deadline, GLANCE.max_states)
    if not result or any(isinstance(item.verdict, Violated) for item in items):
        return items
    # One at a time, because covering may refuse some of them.
    for name in _undecided(result, items):
        longer = _search_by_kind(build, [name], deadline, MAX_INSTANCE_STATES)
        items = list({item.name: item for item in (*items, *longer)}.values())
        if name in _undecided(result, items):
            break
    return items


def _undecided(result: ProofResult, searched: Sequence[PropertyResult]) -> tuple[str, ...]:
    """Return the skipped properties that do not hold in a finished search, apart from reachability goals."""
    holding = {item.name for item in searched if isinstance(item.verdict, Holds | HoldsWithinBounds)}
    return tuple(prop.name for prop in result.skipped if prop.kind != "reachable" and prop.name not in holding)


def _search_by_kind(build: ModelBuild, names: list[str], deadline: Deadline, max_states: int) -> list[PropertyResult]:
    search = partial(_search, deadline=deadline, max_states=max_states)
    skipped = select_properties(build.model, names)
    temporal = tuple(prop for prop in skipped if prop.is_temporal)
    items: list[PropertyResult] = []
    # The two kinds need separate searches, because only temporal properties depend on lost messages.
    for selected in filter(None, (non_temporal_properties(skipped), temporal)):
        if deadline.is_over():
            break
        # Unlike z3, the search needs states that can be packed and arguments that can be enumerated.
        with suppress(LoadError):
            first = search(build.for_safety(selected), [prop.name for prop in selected])
            items += with_implicit_loss(first, build, search).properties
    return items


def _search(build: ModelBuild, names: Sequence[str], deadline: Deadline, max_states: int) -> CheckResult:
    selected = select_properties(build.model, names)
    limits = Limits(max_states, None, deadline.max_time, default_memory_limit())
    options = SearchOptions(limits, deadline.interrupted, keep_going=True, threads=1, with_advice=False)
    # The short search is exact, because it then has shortest counterexamples.
    if max_states > GLANCE.max_states and is_coverable(build, selected):
        from quorate.analyses.cover.space import CoverRun

        with suppress(UsageError), CoverRun(build, selected, options, MAX_COVERING_WORK) as covering:
            if not isinstance((covered := covering.result()).verdict, Inconclusive):
                return covered
    options = replace(options, limits=replace(limits, max_depth=MAX_SKIPPED_DEPTH))
    with Exploration(build, selected, options, may_interpret=True) as run:
        return flag_initial_witnesses(run.result(), build.model, selected)


def require_decided(result: ProofResult, searched: Sequence[PropertyResult]) -> ProofResult:
    """Withdraw a pass if a skipped property stays undecided."""
    names = _undecided(result, searched)
    return replace(result, verdict=Inconclusive(SkippedUndecided(names))) if result and names else result


def require_room_for_sends(result: ProofResult, build: ModelBuild, deadline: Deadline) -> ProofResult:
    """Withdraw a pass within a pruning capacity if a short search reaches some send only in steps that it prunes."""
    if not result or result.scope.free or not pruning_networks(build.model):
        return result
    limits = Limits(MAX_INSTANCE_STATES, None, deadline.max_time, default_memory_limit())
    options = SearchOptions(limits, deadline.interrupted, threads=1, with_advice=False)
    with suppress(LoadError), Exploration(build.without_history(), (), options, may_interpret=True) as run:
        run.run()
        if (unexplored := find_unexplored_send(run.model, run.search, run.initial.cuts)) is not None:
            return replace(result, verdict=Inconclusive(unexplored))
    return result


def with_failed_properties(result: ProofResult, searched: list[PropertyResult], build: ModelBuild) -> ProofResult:
    """Add the skipped properties that fail, each with the verdict that `check` gives it."""
    violated = [item for item in searched if isinstance(item.verdict, Violated)]
    for item in violated:
        if item.kind == "fault" and isinstance(item.verdict, Violated):
            return replace(step_failure_result(result.properties, build, item.verdict.trace), skipped=result.skipped)
    # A proof for any size may have steps where the given size has none, so a search without steps shows nothing.
    vacuous = [item for item in searched if isinstance(item.verdict, Vacuous) and not item.verdict.is_nothing]
    has_passed = bool(result)
    failed = violated or (vacuous if has_passed else [])
    if not failed:
        return result
    proof = Proof("violated" if violated else "skipped")
    names = {item.name for item in failed}
    return replace(
        result,
        verdict=failed[0].verdict,
        parameters=build.model._meta.parameter_values,
        properties=PropertyResults((*result.properties, *(replace(item, proof=proof) for item in failed))),
        skipped=tuple(prop for prop in result.skipped if prop.name not in names),
        liveness=tuple(outcome for outcome in result.liveness if outcome.name not in names),
    )
