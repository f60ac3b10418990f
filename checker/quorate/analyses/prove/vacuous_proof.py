"""The rule that a proof is vacuous if no property can fail at any of the parameter values that it covers.

An invariant *cannot fail* if every type-correct state satisfies it, reachable or not. A liveness property cannot fail
if it never has to wait for its goal. The rule only withdraws a pass. A query that z3 cannot decide leaves the pass in
place, but an interrupted test makes the result inconclusive.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace

from quorate.analyses.prove.defaults import QUERY_SECONDS
from quorate.analyses.prove.liveness.claims import declared_claims
from quorate.analyses.prove.liveness.solver import as_invariant
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.queries import Query
from quorate.analyses.vacuity.vacuous_check import find_all_vacuous, vacuous_verdict
from quorate.compiler.build import ModelBuild
from quorate.data.errors import LoadError
from quorate.data.liveness_proof import LivenessOutcome
from quorate.data.proof_results import ProofResult
from quorate.data.results import CannotFail, PropertyResult, PropertyResults
from quorate.data.verdict import Holds, Inconclusive, Proved
from quorate.language.loading.property_selection import select_properties
from quorate.smt.terms import not_
from quorate.smt.values import CannotEncode


def reject_vacuous_proof(
    result: ProofResult, searched: Sequence[PropertyResult], build: ModelBuild, interrupted: Callable[[], bool]
) -> ProofResult:
    """Return a result without violations, with the verdict `Vacuous` if it is certain that no property can fail. A
    skipped property counts if the search, whose results are `searched`, has decided it."""
    items = {item.name: item for item in searched if not isinstance(item.verdict, Inconclusive)}
    for item in result.properties:
        # At fixed sizes, the test of `check` also finds the parameters at which the invariant could fail.
        proof = item.proof
        is_trivial = proof is not None and proof.status == "trivial" and (_free_sizes(item) or proof.for_any)
        items[item.name] = replace(item, cannot_fail=CannotFail()) if is_trivial else item
    for outcome in result.liveness:
        if outcome.is_goal or isinstance(outcome.verdict, Proved):
            if (vacuous_item := _as_vacuous(outcome, result, build.without_history())) is None:
                return result
            items[outcome.name] = vacuous_item
    if any(isinstance(item.verdict, Inconclusive) for item in items.values()):
        return result
    vacuous = find_all_vacuous(build, list(items.values()), interrupted)
    if isinstance(vacuous, Inconclusive):
        return replace(result, verdict=vacuous)
    if vacuous is None or not all(_is_valid_at_any_size(item, build) for item in vacuous if _free_sizes(item)):
        return result
    properties = PropertyResults(
        replace(item, cannot_fail=vacuous[item.name].cannot_fail) for item in result.properties
    )
    return replace(result, properties=properties, verdict=vacuous_verdict(vacuous))


def _free_sizes(item: PropertyResult) -> tuple[str, ...]:
    return () if item.proof is None else item.proof.scope.names


def _is_valid_at_any_size(item: PropertyResult, build: ModelBuild) -> bool:
    """Return True if an invariant holds in all type-correct states, or a step invariant in all pairs of them."""
    if item.proof is not None and item.proof.status == "trivial":
        return True
    solver = ParameterizedSolver(build, select_properties(build.model, [item.name]), _free_sizes(item))
    after = [solver.theory.encoding(kind).unknown(f"any {name}") for name, kind in solver.system.variables]
    return solver.refutes(not_(solver.encode_property(0, after, solver.before)), QUERY_SECONDS)


def _as_vacuous(outcome: LivenessOutcome, result: ProofResult, build: ModelBuild) -> PropertyResult | None:
    """Return a result with `cannot_fail` if a liveness property is vacuous at all sizes of its attempted proof."""
    is_proved = isinstance(outcome.verdict, Proved)
    free = outcome.proof.scope.names if is_proved else result.tried
    searched = outcome.explanation.vacuous
    if is_proved and searched is None:
        return None
    # Without fairness a run may stop anywhere, so such a proof shows that no state has to wait.
    if searched is not None and not (free and outcome.proof.fairness):
        return replace(searched, name=outcome.name)
    [claim] = (claim for claim in declared_claims(build.model) if claim.name == outcome.name)
    if claim.shape == "eventually":
        with suppress(LoadError, CannotEncode):
            solver = ParameterizedSolver(build, [as_invariant(build.model, claim, claim.goal)], free)
            holds_initially = solver.answer(Query("first", 0)).status == "yes"
            if holds_initially:
                return PropertyResult(outcome.name, claim.prop.kind, Holds(), cannot_fail=CannotFail(cause="initial"))
    return None
