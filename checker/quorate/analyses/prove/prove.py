"""`prove`: proofs of invariants for executions of any length, by mutual induction.

All invariants and lemmas start as hypotheses. A hypothesis that some step breaks is dropped and the proofs that used it
are rechecked, until the rest is inductive (Houdini: Flanagan & Leino, "Houdini, an annotation assistant for ESC/Java",
FME 2001). For k-induction, see Sheeran, Singh & Stalmarck, "Checking safety properties using induction and a
SAT-solver", FMCAD 2000.
"""

from __future__ import annotations

import dataclasses
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import nullcontext, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from quorate.analyses.prove.assumptions import ProofAssumptions, instance_scope, proof_bounds
from quorate.analyses.prove.failure_search import find_step_failure
from quorate.analyses.prove.history_failures import require_total_history
from quorate.analyses.prove.induction import FailedProof, ProofExplainer, Prover, constrained_initial_states
from quorate.analyses.prove.lemmas.vocabulary import load_lemmas
from quorate.analyses.prove.lemmas.work_budget import WorkBudget
from quorate.analyses.prove.liveness.request import LivenessOptions, prove_with_liveness, request_liveness
from quorate.analyses.prove.parameterized.parametric_model import generalizable_parameters, node_count_parameters
from quorate.analyses.prove.parameterized.prover import ParameterizedResult, prove_parameterized
from quorate.analyses.prove.parameterized.small_instance_check import (
    MAX_INSTANCE_STATES,
    cross_check_proof,
    find_small_violation,
)
from quorate.analyses.prove.proof_cache import ProofCache
from quorate.analyses.prove.reachability import ReachableSet, StateSpaceCache
from quorate.analyses.prove.step_failures import NoFailureProof, prove_no_failure
from quorate.analyses.prove.workers import open_solver_pool
from quorate.compiler.build import ModelBuild, as_build
from quorate.compiler.never_enabled import is_disabled_by_constant
from quorate.data.errors import LoadError, ParameterError, did_you_mean, join_names
from quorate.data.obligations import CompleteSearch, Diagnosis, Finding
from quorate.data.reasons.parameterized import LemmaNotEncodable, ProofGap
from quorate.data.reasons.unproved import ProvedForInstance, ReachableFailure
from quorate.data.reasons.vacuous import (
    ActionsProvedDead,
    NoEnabledStep,
    NoInitialState,
    NoInvariant,
    OnlyStutteringSteps,
    VacuityReason,
)
from quorate.data.results import FoundLemma, ProofResult, PropertyResult, PropertyResults, SkippedProperty
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Proof, Proved, Vacuous, Verdict, Violated, worst_verdict
from quorate.host.deadline import Deadline
from quorate.host.interrupt import DeferredInterrupt
from quorate.host.processes import default_workers
from quorate.language.generated_steps import step_labels
from quorate.language.lemma_uses import check_uses
from quorate.language.loading.property_selection import select_properties
from quorate.language.model import Model, iter_initial_states
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.language.unbounded_int import has_unbounded_int
from quorate.search.verdicts import fault_result

if TYPE_CHECKING:
    from quorate.analyses.prove.lemmas.inference import LemmaInference

EXPLORE_SECONDS = 30.0
OPTIONAL_PROOF_SECONDS = 120.0
"""The time limit for a parameterized proof that is attempted (`for_any`) but not required (`unbounded`)."""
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
                best = max(attempt(), best, key=lambda tried: (tried.ranking_key, bool(tried.diagnosis.obligations)))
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


@dataclass(frozen=True)
class InstanceProof:
    """The outcome of an induction at fixed parameter values."""

    goals: tuple[PropertyResult, ...] = ()
    lemmas: tuple[PropertyResult, ...] = ()
    assumptions: ProofAssumptions = dataclasses.field(default_factory=ProofAssumptions)
    gaps: tuple[ProofGap, ...] = ()
    failed: FailedProof | None = None
    complete_search: CompleteSearch | None = None


@dataclass(frozen=True)
class ProofAttempt:
    """The outcome of proving the goals with one set of hypotheses. `general` holds the parameterized proofs, and
    `build` is the instance on which the remaining goals were checked. `is_enlarged` means that the diagnosis chose
    that instance, because it violates a goal."""

    build: ModelBuild
    general: ParameterizedResult
    goal_results: Mapping[str, PropertyResult]
    lemma_results: tuple[PropertyResult, ...]
    verdict: Verdict
    assumptions: ProofAssumptions
    instance: InstanceProof
    diagnosis: Diagnosis = dataclasses.field(default_factory=Diagnosis)
    is_enlarged: bool = False

    @property
    def ranking_key(self) -> tuple[int, int]:
        """A key for ranking attempts: (goals proved for all parameter values, goals proved in total)."""
        proved = sum(isinstance(result.verdict, Proved) for result in self.goal_results.values())
        return len(self.general.goals), proved

    def to_result(self, goals: Sequence[Property]) -> ProofResult:
        model, general = self.build.model, self.general
        scope = self.assumptions.scope
        unbounded = () if scope.is_restricted else scope.names
        return ProofResult(
            model=type(model).__name__,
            parameters=model._meta.parameter_values,
            unbounded=unbounded,
            scope=scope,
            verdict=self.verdict,
            properties=PropertyResults(tuple(self.goal_results[prop.name] for prop in goals)),
            lemmas=tuple(lemma for lemma in self.lemma_results if lemma.name not in self.goal_results),
            seconds=0.0,
            sizes=tuple(name for name in unbounded if name in node_count_parameters(model)),
            tried=general.parameters if len(general.goals) < len(goals) else (),
            refused=general.unsupported,
            gaps=general.gaps,
            instance_gaps=self.instance.gaps,
            diagnosis=self.diagnosis,
            complete_search=self.instance.complete_search,
            failing=model._failing,
            bounds=self.assumptions.bounds,
            possible_failures=self.assumptions.failures,
        )


@dataclass
class ProofSession:
    """The goals, candidate hypotheses and resource limits of one call to `prove`."""

    goals: Sequence[Property]
    candidates: Sequence[Property]
    k: int
    query_time: float
    workers: int
    log: Callable[[str], None]
    deadline: float | None
    spaces: StateSpaceCache

    def should_stop(self, deadline: float | None) -> bool:
        return self.spaces.interrupted() or (deadline is not None and time.perf_counter() > deadline)

    def stopped(self) -> bool:
        return self.should_stop(self.deadline)

    def attempt_proof(
        self, build: ModelBuild, required: Sequence[str], optional: Sequence[str], explore_time: float
    ) -> ProofAttempt:
        """Try a parameterized proof, then check the remaining goals on the smallest failing instance or on `build`."""
        general = self.prove_parameterized(build, required, optional) if self.goals else ParameterizedResult()
        for message in dict.fromkeys(item.message for item in general.unsupported_transactions):
            self.log(message)
        proved = {result.name for result in general.goals}
        unproved = [prop for prop in self.goals if prop.name not in proved]
        if (unproved or not proved) and general.parameters and not general.unsupported:
            build = self.find_failing_instance(build, general.parameters, unproved) or build
        return self.complete_attempt(build, general, required, explore_time)

    def complete_attempt(
        self, build: ModelBuild, general: ParameterizedResult, required: Sequence[str], explore_time: float
    ) -> ProofAttempt:
        """Check on `build` the goals that have no parameterized proof."""
        by_name = {result.name: result for result in general.goals}
        unproved = [prop for prop in self.goals if prop.name not in by_name]
        verdict = _parameterized_verdict(general, build, self.stopped)
        if by_name and not unproved:
            return ProofAttempt(build, general, by_name, general.lemmas, verdict, general.assumptions, InstanceProof())
        instance = self.prove_instance(build, unproved, explore_time)
        vacuity = _vacuity_reason(build.model, constrained_initial_states(build.model), self.stopped)
        by_name |= {result.name: result for result in instance.goals}
        lemmas = tuple({result.name: result for result in (*instance.lemmas, *general.lemmas)}.values())
        verdict = _combine_verdicts([result.verdict for result in by_name.values()], vacuity)
        if required and isinstance(verdict, Proved):
            verdict = Inconclusive(ProvedForInstance(str(build.model), tuple(required)))
        assumptions = general.assumptions | instance.assumptions
        return ProofAttempt(build, general, by_name, lemmas, verdict, assumptions, instance)

    def diagnose(
        self, build: ModelBuild, attempt: ProofAttempt, required: Sequence[str], seconds: float, explore_time: float
    ) -> ProofAttempt:
        """Add the causes of a failure that the goals' own counterexamples to induction do not explain."""
        # A lemma that has no parameterized encoding is the cause already, and cannot be assumed.
        lacks_lemma = any(isinstance(gap, LemmaNotEncodable) for gap in attempt.general.gaps)
        general = None if lacks_lemma else attempt.general.failed
        instance = attempt.instance.failed
        if general is not None and (general.has_failed_lemma or (required and instance is None)):
            failed, free = general, attempt.general.parameters
        elif instance is not None and instance.has_failed_lemma:
            failed, free = instance, ()
        else:
            return attempt
        # The diagnosis asks about single steps, which need not preserve a lemma that is k-inductive.
        if seconds <= 0 or self.k > 1 or isinstance(attempt.verdict, Violated) or self.stopped():
            return attempt
        # Imported lazily because a proof that succeeds does not need it.
        from quorate.analyses.prove.diagnosis.diagnose import diagnose

        diagnosis = diagnose(failed, build, free, Deadline(seconds, self.stopped, time.process_time), self.log)
        given = build.model._meta.parameter_values
        for obligation in diagnosis.obligations:
            if obligation.finding is not Finding.FALSE or obligation.property not in attempt.goal_results:
                continue
            raised = {name: value for name, value in (obligation.parameters or {}).items() if given.get(name) != value}
            # A violation at other values refutes the claim only if the claim covers them.
            if raised and raised.keys() <= set(required):
                larger = self.complete_attempt(build.with_parameters(raised), attempt.general, required, explore_time)
                if isinstance(larger.verdict, Violated):
                    return dataclasses.replace(larger, is_enlarged=True)
        return dataclasses.replace(attempt, diagnosis=diagnosis)

    def find_failure(
        self, build: ModelBuild, attempt: ProofAttempt, explore_time: float
    ) -> tuple[ModelBuild, Trace] | None:
        """Search for a failing step, unless failures are ruled out or a property is already violated."""
        suspects, has_proofs = attempt.assumptions.failures, attempt.ranking_key[1] > 0
        if not self.goals or isinstance(attempt.verdict, Violated) or (has_proofs and not suspects):
            return None
        free = attempt.general.parameters if attempt.general.goals else ()
        return find_step_failure(build, free, suspects, self.spaces, self.exploration_seconds(explore_time))

    def exploration_seconds(self, explore_time: float) -> float:
        """Return the time allowed for exploring states: `explore_time`, or the seconds until the deadline if fewer."""
        return explore_time if self.deadline is None else min(explore_time, self.deadline - time.perf_counter())

    def prove_parameterized(
        self, build: ModelBuild, required: Sequence[str], optional: Sequence[str]
    ) -> ParameterizedResult:
        """Prove the goals for all values of the `required` parameters and, if possible, of the `optional` ones too."""
        result, started = ParameterizedResult(), time.perf_counter()
        attempts = [tuple(dict.fromkeys([*required, *optional])), *([tuple(required)] if required and optional else [])]
        # The fixed-size encoding cannot represent unbounded integers.
        has_unbounded_ints = any(map(has_unbounded_int, build.model._meta.variables.values()))
        # Reserve half of the time for a proof at the model's parameter values.
        halfway = None if self.deadline is None else (started + self.deadline) / 2
        deadline = halfway if required else min(started + OPTIONAL_PROOF_SECONDS, halfway or float("inf"))
        for parameters in attempts if has_unbounded_ints else filter(None, attempts):
            result = prove_parameterized(
                build, self.goals, self.candidates, parameters, query_time=self.query_time,
                workers=self.workers, stopped=partial(self.should_stop, deadline), report=self.log,
            )  # fmt: skip
            if len(result.goals) == len(self.goals):
                break
        if result.goals:
            names = [result.name for result in result.goals]
            cross_check_proof(build, result.parameters, names, self.spaces, self.deadline)
        return result

    def find_failing_instance(
        self, build: ModelBuild, parameters: Sequence[str], goals: Sequence[Property]
    ) -> ModelBuild | None:
        """Return the smallest instance in which a search finds a violation of `goals`, or None."""
        # Vary only named node counts: other parameters may be related (quorum sizes), and Node(2) may mean exactly two.
        fixed = {*generalizable_parameters(build.model)} - {*node_count_parameters(build.model)}
        fixed.update(build.model._meta.node_counts())
        sizes = [name for name in parameters if name not in fixed]
        if not sizes:
            return None
        failure = find_small_violation(
            build, sizes, [prop.name for prop in goals], self.spaces, self.deadline, is_suspect=True
        )
        return None if failure is None else failure[0]

    def infer_lemmas(self, build: ModelBuild, attempt: ProofAttempt, seconds: float) -> LemmaInference | None:
        """Infer lemmas for goals that lack a (parameterized) proof. Return None if inference cannot help."""
        proved = {result.name for result in attempt.general.goals}
        if not attempt.general.parameters or attempt.general.unsupported:
            proved = {name for name, result in attempt.goal_results.items() if isinstance(result.verdict, Proved)}
        goals = [prop for prop in self.goals if prop.name not in proved]
        is_violated = any(isinstance(result.verdict, Violated) for result in attempt.goal_results.values())
        # Lemmas with `uses` are tuned to each other, and inference cannot stand in for one that is false.
        tuned = {prop.name for prop in self.candidates if prop.uses is not None}
        is_broken = any(
            item.finding is Finding.FALSE and item.property in tuned for item in attempt.diagnosis.obligations
        )
        if not goals or is_violated or is_broken or self.stopped():
            return None
        # Imported lazily because inference has dependencies that a plain proof does not need.
        from quorate.analyses.prove.lemmas.inference import LemmaInference

        free = dict.fromkeys([*attempt.general.parameters, *node_count_parameters(build.model)])
        others = [prop for prop in self.candidates if prop not in goals and prop.kind == "invariant"]
        time_left = None if self.deadline is None else self.deadline - time.perf_counter()
        budget = WorkBudget(seconds, Deadline(time_left, self.spaces.interrupted))
        parameters = () if attempt.general.unsupported else tuple(free)
        inference = LemmaInference(build, goals, others, parameters, self.spaces, budget, self.log)
        inference.run()
        return inference

    def prove_instance(self, build: ModelBuild, goals: Sequence[Property], explore_time: float) -> InstanceProof:
        """Prove the goals at the model's parameter values."""
        prover = Prover(build, self.candidates, self.query_time, self.stopped, self.log)
        system = build.system(self.candidates)
        targets = [index for index in prover.indices if self.candidates[index] in goals]
        with open_solver_pool(prover.make_solver, self.workers) as pool:
            prover.run(pool, targets, self.k)
            gaps = prover.gaps_of(targets)
            failed = FailedProof(prover, prover.make_solver, targets, dict(prover.gaps)) if gaps else None
            has_proofs = bool(prover.proved_properties() & set(targets))
            no_failure = prove_no_failure(prover, pool, system) if has_proofs else NoFailureProof()
        seconds = self.exploration_seconds(explore_time)
        others = list(dict.fromkeys([*self.candidates, *build.model._meta.model_lemmas()]))
        explainer = ProofExplainer(prover, others, self.spaces.reachable(build, seconds) if seconds > 0 else None)
        results = tuple(prover.result(goal, explainer) for goal in targets)
        used = {name for result in results if result.proof is not None for name in result.proof.lemmas}
        used |= no_failure.lemmas
        all_proved = all(isinstance(result.verdict, Proved) for result in results)
        # If all goals are proved, report only the lemmas used; otherwise report every lemma that was tried.
        shown = [goal for goal in prover.indices if self.candidates[goal] not in self.goals]
        shown = [g for g in shown if self.candidates[g].name in used or (g in prover.base_cases and not all_proved)]
        lemma_results = tuple(prover.result(goal, explainer) for goal in shown)
        failures = () if no_failure.failures and self.never_fails(build, explore_time) else no_failure.failures
        assumptions = ProofAssumptions()
        if has_proofs:
            assumptions = ProofAssumptions(proof_bounds(build.model, system), failures, instance_scope(build.model))
        return InstanceProof(
            assumptions.annotate_all(results),
            assumptions.annotate_all(lemma_results),
            assumptions,
            gaps,
            failed=failed,
            complete_search=_complete_search(results, explainer.reachable),
        )

    def never_fails(self, build: ModelBuild, explore_time: float) -> bool:
        """Return True if a search visits all reachable states and no step fails."""
        if (seconds := self.exploration_seconds(explore_time)) <= 0:
            return False
        try:
            return self.spaces.reachable(build, seconds, MAX_INSTANCE_STATES).never_fails
        except LoadError:
            return False


def _complete_search(results: Sequence[PropertyResult], reachable: ReachableSet | None) -> CompleteSearch | None:
    """Return the unproved goals that hold in all reachable states, if the search for a CTI has visited them all."""
    if reachable is None or not any(result.proof is not None and result.proof.cti is not None for result in results):
        return None
    searched = {prop.name for prop in reachable.properties}
    unproved = [result.name for result in results if isinstance(result.verdict, Inconclusive)]
    try:
        if not reachable.never_fails:
            return None
        holding = tuple(name for name in unproved if name in searched and reachable.violation_trace(name) is None)
    except LoadError:
        return None
    stats = reachable.search.stats
    return CompleteSearch(holding, is_bounded=any(stats.cuts) or any(stats.dropped)) if holding else None


def _parameterized_verdict(general: ParameterizedResult, build: ModelBuild, stopped: Callable[[], bool]) -> Verdict:
    """Combine the goals' verdicts. A proof is vacuous if an action is never enabled, unless a parameter disables it."""
    model = build.model
    # Raise if a constraint fails in an initial state: that is a model error for parameterized proofs too.
    next(constrained_initial_states(model), None)
    verdict = _combine_verdicts(
        [result.verdict for result in general.goals], _vacuity_reason(model, iter_initial_states(model), stopped)
    )
    disabled = {action.name for action in build.system(()).actions if is_disabled_by_constant(model, action)}
    idle = [name for name in dict.fromkeys(general.dead_actions) if name not in disabled]
    return Vacuous(ActionsProvedDead(tuple(idle))) if idle and isinstance(verdict, Proved) else verdict


def _check_lemma_names(model: Model, names: Sequence[str], props: Sequence[Property]) -> None:
    for name in names:
        if name not in {prop.name for prop in props}:
            raise ParameterError(
                f"{type(model).__name__} has no lemma {name}",
                hint=did_you_mean(name, [p.name for p in props]) or f"choose from {', '.join(p.name for p in props)}",
            )


def _vacuity_reason(model: Model, initial: Iterable[State], stopped: Callable[[], bool]) -> VacuityReason | None:
    """Return why a proof would be vacuous if no step leaves the initial states. Return None otherwise or on timeout."""
    idle = dict[str, None]()
    # A step that changes only history is a stuttering step.
    ordinary = [name for name in model._meta.variables if not model._declared[name]._is_history]
    state = None
    for state in initial:
        if stopped():
            return None
        for step in model._interpreter.transitions(state):
            if step.state is not None and any(step.state[name] != state[name] for name in ordinary):
                return None
            if step.state is not None:
                idle[step.action] = None
    if state is None:
        return NoInitialState()
    return OnlyStutteringSteps(tuple(idle)) if idle else NoEnabledStep()


def _combine_verdicts(verdicts: Sequence[Verdict], vacuity: VacuityReason | None) -> Verdict:
    """Return the worst verdict. If all are proofs, merge them, or return Vacuous if `vacuity` gives a reason."""
    if not verdicts:
        return Vacuous(NoInvariant())
    lemmas = [name for verdict in verdicts if isinstance(verdict, Proved) for name in verdict.lemmas]
    combined = worst_verdict(tuple(verdicts))
    if vacuity is not None and isinstance(combined, Proved):
        return Vacuous(vacuity)
    return Proved(tuple(dict.fromkeys(lemmas))) if isinstance(combined, Proved) else combined
