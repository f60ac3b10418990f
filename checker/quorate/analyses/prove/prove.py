"""`prove`: proofs of invariants for executions of any length, by mutual induction.

All invariants and lemmas start as hypotheses. A hypothesis that some step breaks is dropped and the proofs that used it
are rechecked, until the rest is inductive (Houdini: Flanagan & Leino, "Houdini, an annotation assistant for ESC/Java",
FME 2001). For k-induction, see Sheeran, Singh & Stalmarck, "Checking safety properties using induction and a
SAT-solver", FMCAD 2000.
"""

from __future__ import annotations

import dataclasses
import time
from collections.abc import Callable, Sequence
from contextlib import nullcontext, suppress
from functools import partial
from pathlib import Path

from quorate.analyses.prove.history_failures import require_total_history
from quorate.analyses.prove.lemmas.vocabulary import load_lemmas
from quorate.analyses.prove.liveness.request import LivenessOptions, prove_with_liveness, request_liveness
from quorate.analyses.prove.proof_cache import ProofCache
from quorate.analyses.prove.reachability import StateSpaceCache
from quorate.analyses.prove.session import ProofSession
from quorate.compiler.build import ModelBuild, as_build
from quorate.data.errors import LoadError, ParameterError, did_you_mean, join_names
from quorate.data.obligations import Diagnosis
from quorate.data.proof_results import ProofResult, SkippedProperty
from quorate.data.reasons.unproved import ProvedForInstance, ReachableFailure
from quorate.data.results import FoundLemma, PropertyResult, PropertyResults
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Proof, Proved, Violated
from quorate.host.interrupt import DeferredInterrupt
from quorate.host.processes import default_workers
from quorate.language.generated_steps import step_labels
from quorate.language.lemma_uses import check_uses
from quorate.language.loading.property_selection import select_properties
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.search.verdicts import fault_result

EXPLORE_SECONDS = 30.0
DIAGNOSIS_SECONDS = 60.0
"""The CPU time for finding the obligations that cause a proof to fail."""


def prove(
    model: Model | type[Model] | ModelBuild,
    *,
    properties: Sequence[str] | None = None,
    lemmas: Sequence[Property] | None = None,
    without: Sequence[str] = (),
    unbounded: Sequence[str] = (),
    for_any: Sequence[str] = (),
    k: int = 1,
    query_time: float = 60.0,
    max_time: float | None = None,
    workers: int | None = None,
    explore_time: float = EXPLORE_SECONDS,
    lemma_time: float = 0.0,
    diagnosis_time: float = DIAGNOSIS_SECONDS,
    liveness_time: float = 0.0,
    on_progress: Callable[[str], None] | None = None,
    interrupted: Callable[[], bool] | None = None,
    cache_dir: Path | None = None,
) -> ProofResult:
    """Prove a model's invariants and step invariants by induction, for executions of any length.

    `properties` names the goals (all properties by default; a lemma may be named too). `lemmas` lists the auxiliary
    invariants (the model's own by default), and `without` names properties to leave out. `unbounded` names parameters
    for which only a proof for all values counts. `for_any` names parameters, such as node counts, for which such a
    proof is tried first; goals that remain are checked at the smallest values where a search finds a violation, or
    else at the model's values.

    `k` is the maximum depth of k-induction. `query_time` and `max_time` limit one solver query and the whole call, in
    seconds; `workers` processes run the queries. A counterexample to induction is looked up among the reachable states,
    which are explored for at most `explore_time` seconds. If goals are neither proved nor violated, lemmas are inferred
    with a work budget equal to `lemma_time` seconds on an idle machine. `on_progress` receives status messages,
    `interrupted` is polled to stop early, and `cache_dir` overrides the cache directory.

    If a lemma fails, or a required parameterized proof, at most `diagnosis_time` CPU seconds go into finding the
    obligations that cause this, and their counterexamples in small instances.

    The result lists the bounds that the proofs depend on. `prove` also tries to show that no step fails. If it cannot,
    the result says so, and a failure that a search finds at the given or nearby parameter values is a violation.

    `properties` may also name `eventually`, `always_eventually`, `eventually_always` and `leads_to` properties, which
    are proved under the model's fairness. Without `properties`, they are tried with a work budget of `liveness_time`
    seconds and reported in `liveness`, but do not affect the verdict.

    Raises LoadError if the model cannot be compiled or encoded, ParameterError for an unknown name, and InternalError
    if z3 and native Python disagree.
    """
    started, build = time.perf_counter(), as_build(model, cache_dir).with_selected_lemmas(properties).with_history()
    model = build.model
    if (request := request_liveness(build, properties, without, liveness_time)) is not None:
        prove_safety = partial(
            prove, build, lemmas=lemmas, unbounded=unbounded, for_any=for_any, k=k, query_time=query_time,
            max_time=max_time, workers=workers, explore_time=explore_time, lemma_time=lemma_time,
            diagnosis_time=diagnosis_time, on_progress=on_progress,
        )  # fmt: skip
        options = LivenessOptions(lemmas, unbounded, for_any, query_time, max_time, lemma_time, on_progress)
        return prove_with_liveness(request, options, prove_safety, interrupted)
    goals = [prop for prop in select_properties(model, properties, temporal=False) if prop._is_provable]
    helpers = list(model._meta.model_lemmas() if lemmas is None else lemmas)
    # Invariants that are not goals can still serve as hypotheses.
    invariants = [prop for prop in model._meta.model_properties() if prop.kind == "invariant" and prop._is_provable]
    # A shared property gets its `uses` for this model from an equal entry of `lemmas`.
    with_uses = {prop: prop for prop in model._meta.property_list("lemmas") if prop.uses is not None}
    goals, invariants = ([with_uses.get(prop, prop) for prop in group] for group in (goals, invariants))
    candidates = list(dict.fromkeys([*goals, *helpers, *invariants]))
    _check_lemma_names(model, without, candidates)
    check_uses(type(model), candidates)
    goals, candidates = ([prop for prop in group if prop.name not in without] for group in (goals, candidates))
    use_cache = bool(goals) and properties is None and lemmas is None and not without
    if use_cache:
        # Compile in the same order as `check`, because the cache key includes the site numbers.
        with suppress(LoadError):
            build.system()
    inferred: tuple[FoundLemma, ...] = ()
    if use_cache and lemma_time > 0:
        inferred = ProofCache(build, model._meta.model_properties()).read().found
        candidates += load_lemmas(model, inferred)
    searched = [prop for prop in model._meta.model_properties() if prop in candidates]
    with (
        DeferredInterrupt() if interrupted is None else nullcontext(interrupted) as stopped,
        StateSpaceCache(searched, stopped) as spaces,
    ):
        deadline = None if max_time is None else started + max_time
        session = ProofSession(
            goals, candidates, k, query_time, workers or default_workers(), on_progress or (lambda line: None),
            deadline, spaces,
        )  # fmt: skip
        attempt = partial(session.attempt_proof, build, unbounded, for_any, explore_time)
        best, inference = session.diagnose(build, attempt(), unbounded, diagnosis_time, explore_time), None
        # No lemma leads to a required parameterized proof if a transaction cannot be encoded.
        is_hopeless = bool(unbounded and best.general.unsupported_transactions)
        if lemma_time > 0 and not is_hopeless:
            inference = session.infer_lemmas(build, best, lemma_time)
            if inference is not None and inference.lemmas:
                session.candidates = [*candidates, *inference.lemmas]
                # More hypotheses can make z3 time out on goals that it proved before, so keep the better attempt.
                # Of two equal attempts, a diagnosed one has more to say.
                best = max(attempt(), best, key=lambda tried: (tried.ranking_key, tried.diagnosis != Diagnosis()))
                inferred += inference.rendered
        failure = session.find_failure(build, best, explore_time)
    skipped = skipped_properties(model, properties)
    if failure is not None:
        return dataclasses.replace(
            _failure_result(goals, *failure), seconds=time.perf_counter() - started, skipped=skipped
        )
    proofs = {prop.name: proof for prop in goals if (proof := best.goal_results[prop.name].proof) is not None}
    used = {name for proof in proofs.values() for name in proof.lemmas}
    used |= {lemma.name for lemma in best.lemma_results if isinstance(lemma.verdict, Proved)} if proofs else set()
    inferred = tuple(lemma for lemma in inferred if lemma.name in used)
    result = require_total_history(model, best.to_result(goals))
    if use_cache:
        upheld = {item.name: item.proof for item in result.properties if item.proof is not None}
        ProofCache(best.build, best.build.model._meta.model_properties()).add(upheld, inferred)
    result = _mark_instance_lemmas(result, best.build.model, unbounded)
    if is_hopeless:
        hint = f"Give {join_names(unbounded)} a value to prove the properties for that instance."
        result = dataclasses.replace(result, refused=tuple(dataclasses.replace(d, hint=hint) for d in result.refused))
    return dataclasses.replace(
        result,
        seconds=time.perf_counter() - started,
        is_smallest=best.build is not build and not best.is_enlarged,
        found=inferred,
        why_no_lemmas=None if inference is None else inference.failure,
        skipped=skipped,
        step_labels=step_labels(model),
    )


def skipped_properties(model: Model, names: Sequence[str] | None) -> tuple[SkippedProperty, ...]:
    """Return the named properties (all by default) that induction cannot decide, such as temporal ones."""
    requested = select_properties(model, names)
    return tuple(SkippedProperty(p.name, p.kind) for p in requested if not p._is_provable)


def _mark_instance_lemmas(result: ProofResult, model: Model, required: Sequence[str]) -> ProofResult:
    """Make a lemma inconclusive if it is proved for `model` but failed for all values of the `required` parameters."""
    failed = {gap.property for gap in result.gaps} if required else set()
    verdict = Inconclusive(ProvedForInstance(str(model), tuple(required)))
    lemmas = tuple(
        dataclasses.replace(lemma, verdict=verdict)
        if lemma.name in failed and isinstance(lemma.verdict, Proved)
        else lemma
        for lemma in result.lemmas
    )
    return dataclasses.replace(result, lemmas=lemmas)


def _failure_result(goals: Sequence[Property], build: ModelBuild, trace: Trace) -> ProofResult:
    """Return the result for a model in which a step fails: a violation and no proofs."""
    unproved = Proof("unknown", why=ReachableFailure())
    results = [PropertyResult(p.name, p.kind, Inconclusive(ReachableFailure()), p.doc, proof=unproved) for p in goals]
    model = build.model
    return ProofResult(
        model=type(model).__name__,
        parameters=model._meta.parameter_values,
        unbounded=(),
        verdict=Violated(trace),
        properties=PropertyResults((*results, fault_result(trace))),
        lemmas=(),
        seconds=0.0,
        failing=model._failing,
    )


def _check_lemma_names(model: Model, names: Sequence[str], props: Sequence[Property]) -> None:
    for name in names:
        if name not in {prop.name for prop in props}:
            raise ParameterError(
                f"{type(model).__name__} has no lemma {name}",
                hint=did_you_mean(name, [p.name for p in props]) or f"choose from {', '.join(p.name for p in props)}",
            )
