"""The result of `prove` for invariants and liveness properties together."""

import dataclasses
from collections.abc import Sequence

from quorate.analyses.prove.liveness.result import LivenessResult
from quorate.analyses.prove.parameterized.parametric_model import node_count_parameters
from quorate.data.proof_results import ProofResult
from quorate.data.proof_scope import ProofScope
from quorate.data.reasons.unproved import ReachableFailure
from quorate.data.reasons.vacuous import NoVerdicts
from quorate.data.results import PropertyResult, PropertyResults, fault_result
from quorate.data.verdict import Inconclusive, Proof, Proved, Vacuous, Verdict, Violated, worst_verdict
from quorate.language.model import Model
from quorate.language.transform.generated_steps import step_labels


def result_without_invariants(model: Model) -> ProofResult:
    """Return the result to which `add_liveness` adds if only liveness properties were named."""
    return ProofResult(
        model=type(model).__name__,
        parameters=model._meta.parameter_values,
        unbounded=(),
        verdict=Vacuous(NoVerdicts()),
        properties=PropertyResults(),
        lemmas=(),
        seconds=0.0,
        failing=model._failing,
        step_labels=step_labels(model),
    )


def add_liveness(
    safety: ProofResult, results: Sequence[LivenessResult], model: Model, free: Sequence[str], *, are_goals: bool
) -> ProofResult:
    """Add liveness results to those of the invariants. `free` names the parameters that the proofs tried to free.

    A violated property counts as a goal. Other results that are not goals change nothing else, except that a proved
    property is no longer `skipped`.
    """
    goals = [result for result in results if are_goals or isinstance(result.property.verdict, Violated)]
    decided = {result.property.name for result in results if isinstance(result.property.verdict, Proved | Violated)}
    # The instances of a quantified property are named `served(c1)`.
    skipped = tuple(prop for prop in safety.skipped if decided.isdisjoint((prop.name, prop.name.partition("(")[0])))
    outcomes = tuple(result.outcome(is_goal=result in goals) for result in results)
    merged = dataclasses.replace(safety, liveness=outcomes, skipped=skipped)
    return _with_goals(merged, goals, model, free) if goals else merged


def _with_goals(safety: ProofResult, goals: Sequence[LivenessResult], model: Model, free: Sequence[str]) -> ProofResult:
    properties = [*safety.properties, *(item for goal in goals for item in _property_results(goal))]
    verdicts = [*([safety.verdict] if safety.properties else []), *(goal.property.verdict for goal in goals)]
    verdict = _combined(verdicts)
    lemmas = {lemma.name: lemma for lemma in (*(lemma for goal in goals for lemma in goal.lemmas), *safety.lemmas)}
    # Each proof covers either all of the free parameters or only the required ones, so the narrowest scope suits all.
    scopes = [item.proof.scope for item in properties if item.proof is not None and item.proof.scope.free]
    scope = min(scopes, key=lambda scope: len(scope.free), default=ProofScope())
    unbounded = () if scope.is_restricted else scope.names
    failures = (*safety.possible_failures, *(failure for goal in goals for failure in goal.possible_failures))
    return dataclasses.replace(
        safety,
        parameters=verdict.trace.parameters if isinstance(verdict, Violated) else safety.parameters,
        verdict=verdict,
        properties=PropertyResults(properties),
        lemmas=tuple(lemma for name, lemma in lemmas.items() if all(name != item.name for item in properties)),
        scope=scope,
        unbounded=unbounded,
        sizes=tuple(name for name in unbounded if name in node_count_parameters(model)),
        tried=tuple(dict.fromkeys(free)) if len(scopes) < len(properties) else (),
        found=tuple(dict.fromkeys([*safety.found, *(lemma for goal in goals for lemma in goal.found)])),
        possible_failures=tuple(dict.fromkeys(failures)),
    )


def _property_results(goal: LivenessResult) -> list[PropertyResult]:
    """Return the goal's result. A failing step is reported as a violation of its own, as it is for invariants."""
    verdict = goal.property.verdict
    if not isinstance(verdict, Violated) or verdict.trace.fault is None or verdict.trace.property is not None:
        return [goal.property]
    why = ReachableFailure()
    unproved = dataclasses.replace(goal.property, verdict=Inconclusive(why), proof=Proof("unknown", why=why))
    return [unproved, fault_result(verdict.trace)]


def _combined(verdicts: Sequence[Verdict]) -> Verdict:
    worst = worst_verdict(tuple(verdicts))
    lemmas = [name for verdict in verdicts if isinstance(verdict, Proved) for name in verdict.lemmas]
    return Proved(tuple(dict.fromkeys(lemmas))) if isinstance(worst, Proved) else worst
