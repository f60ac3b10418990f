"""A short search for violations of the properties that a proof skips."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from quorate.analyses.prove.assembly import step_failure_result
from quorate.analyses.prove.liveness.decide import GLANCE
from quorate.analyses.vacuity.vacuity import flag_initial_witnesses
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.proof_results import ProofResult
from quorate.data.results import CheckResult, PropertyResult, PropertyResults
from quorate.data.verdict import Proof, Vacuous, Violated
from quorate.host.deadline import Deadline
from quorate.language.loading.property_selection import non_temporal_properties, select_properties
from quorate.search.exploration import Exploration
from quorate.search.limits import Limits, default_memory_limit
from quorate.search.liveness.implicit_loss import with_implicit_loss
from quorate.search.options import SearchOptions


def search_skipped(result: ProofResult, build: ModelBuild, deadline: Deadline) -> list[PropertyResult]:
    """Return the results of the skipped properties in a search of few states, at the given parameters."""
    if not result.skipped or isinstance(result.verdict, Violated):
        return []
    build = build.without_history()
    skipped = select_properties(build.model, [prop.name for prop in result.skipped])
    temporal = tuple(prop for prop in skipped if prop.is_temporal)
    items: list[PropertyResult] = []
    # The two kinds need separate searches, because only temporal properties depend on lost messages.
    for selected in filter(None, (non_temporal_properties(skipped), temporal)):
        if deadline.is_over():
            break
        # Unlike z3, the search needs states that can be packed and arguments that can be enumerated.
        with suppress(LoadError):
            first = _search(build.for_safety(selected), [prop.name for prop in selected], deadline)
            items += with_implicit_loss(first, build, partial(_search, deadline=deadline)).properties
    return items


def _search(build: ModelBuild, names: Sequence[str], deadline: Deadline) -> CheckResult:
    selected = select_properties(build.model, names)
    limits = Limits(GLANCE.max_states, None, deadline.max_time, default_memory_limit())
    options = SearchOptions(limits, deadline.interrupted, keep_going=True, threads=1, with_advice=False)
    with Exploration(build, selected, options, may_interpret=True) as run:
        return flag_initial_witnesses(run.result(), build.model, selected)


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
