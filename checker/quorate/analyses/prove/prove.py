"""`prove`: invariants that hold at every depth, by induction over the steps, all of them at once.

The hypotheses are the invariants to be proved and the lemmas together. What is broken by some step is no hypothesis any
longer, and what rested on it is asked again, until the rest supports itself (the greatest fixed point of Houdini;
Flanagan & Leino, "Houdini, an annotation assistant for ESC/Java", FME 2001). k-induction: Sheeran, Singh & Stalmarck,
"Checking safety properties using induction and a SAT-solver", FMCAD 2000.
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

from quorate.analyses.prove.assumptions import Assumptions, bounds_of
from quorate.analyses.prove.failure_search import search_failure
from quorate.analyses.prove.induction import ProofExplainer, Prover, initial_within_constraints
from quorate.analyses.prove.lemmas.vocabulary import read_lemmas
from quorate.analyses.prove.lemmas.work_budget import Effort
from quorate.analyses.prove.parameterized.prover import ForAny, prove_for_any
from quorate.analyses.prove.parameterized.small_instance_check import MOST_STATES, confirm, failing
from quorate.analyses.prove.parameterized.symbolic_parameters import numbers_of_nodes, numbers_without_bound
from quorate.analyses.prove.proof_cache import keep_proofs, kept_lemmas
from quorate.analyses.prove.reachability import Spaces
from quorate.analyses.prove.step_failures import FailureProof, prove_no_failure
from quorate.analyses.prove.workers import answering
from quorate.compiler.build import Build, build_of
from quorate.compiler.never_enabled import switched_off
from quorate.data.errors import LoadError, ParameterError, nearest
from quorate.data.reasons.unproved import ProvedForOne, ReachableFailure
from quorate.data.reasons.vacuous import (
    ActionsNeverTaken,
    NoInitialState,
    NoInvariant,
    NoStep,
    NothingChanges,
    WhyVacuous,
)
from quorate.data.results import FoundLemma, ProofResult, PropertyResult, PropertyResults, SkippedProperty
from quorate.data.trace import Trace
from quorate.data.verdict import Inconclusive, Proof, Proved, Vacuous, Verdict, Violated, worst
from quorate.host.deadline import Patience
from quorate.host.interrupt import Interrupt
from quorate.host.processes import default_workers
from quorate.language.loading.property_selection import chosen_properties
from quorate.language.model import Model, each_initial_state
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.language.unbounded_int import is_endless
from quorate.search.verdicts import fault_result

if TYPE_CHECKING:
    from quorate.analyses.prove.lemmas.inference import Looking

EXPLORE_SECONDS = 30.0
TRYING_SECONDS = 120.0
"""How long a proof for any number is looked for, if nobody insists on it."""


def prove(
    model: Model | type[Model] | Build,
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
    on_progress: Callable[[str], None] | None = None,
    interrupted: Callable[[], bool] | None = None,
    cache_dir: Path | None = None,
) -> ProofResult:
    """Prove the invariants and step invariants of a model by induction, for runs of any length.

    `properties` names those to prove (all by default), `lemmas` the invariants that may help (the model's own by
    default), `without` those that may not. `unbounded` names parameters for whose every value a proof is wanted, and no
    other counts. `for_any` names those that are tried without a value first: how many nodes there are, and other
    numbers. What is not proved then, is proved for the smallest values at which a search finds a violation, or for
    those of the model.
    `k` is the most states before a step that the hypotheses may speak of. `query_time` and `max_time` are seconds, for
    one question to the solver and for all; `workers` processes ask them. A counterexample to induction is looked up
    among the reachable states, searched for at most `explore_time` seconds. For what is not proved and not violated,
    lemmas are looked for, with as much work as takes `lemma_time` seconds on a machine with nothing else to do.

    The result lists the bounds that the proofs rest on. That no step fails is proved too; where it is not, the result
    says so, and a failure that a search finds at the given or at nearby parameter values is a violation.

    Raises LoadError for a model that does not compile or has no formula, ParameterError for an unknown name,
    InternalError when z3 and native Python disagree.
    """
    began, build = time.perf_counter(), build_of(model, cache_dir)
    model = build.model
    chosen = [prop for prop in chosen_properties(model, properties, temporal=False) if prop.kind != "reachable"]
    helpers = list(model.model_lemmas() if lemmas is None else lemmas)
    # an invariant that is not asked about may help all the same
    others = [prop for prop in model.model_properties() if prop.kind == "invariant"]
    everything = list(dict.fromkeys([*chosen, *helpers, *others]))
    _refuse_unknown(model, without, everything)
    chosen, everything = ([prop for prop in some if prop.name not in without] for some in (chosen, everything))
    is_kept = bool(chosen) and properties is None and lemmas is None and not without
    if is_kept:
        # as `check` compiles it: what is kept is found by the numbers of its sites, too
        with suppress(LoadError):
            build.system()
    remembered: tuple[FoundLemma, ...] = ()
    if is_kept and lemma_time > 0:
        remembered = kept_lemmas(build)
        everything += read_lemmas(model, remembered)
    searched = [prop for prop in model.model_properties() if prop in everything]
    with (
        Interrupt() if interrupted is None else nullcontext(interrupted) as asked,
        Spaces(searched, asked) as spaces,
    ):
        deadline = None if max_time is None else began + max_time
        proving = Proving(
            chosen, everything, k, query_time, workers or default_workers(), on_progress or (lambda line: None),
            deadline, spaces,
        )  # fmt: skip
        attempt = partial(proving.attempt, build, unbounded, for_any, explore_time)
        found, looking = attempt(), None
        if lemma_time > 0:
            looking = proving.look(build, found, lemma_time)
            if looking is not None and looking.lemmas:
                proving.everything = [*everything, *looking.lemmas]
                # with more to look at z3 may also prove less in its time
                found = max(attempt(), found, key=lambda one: one.strength)
                remembered += looking.texts
        failure = proving.failure(build, found, explore_time)
    skipped = skipped_properties(model, properties)
    if failure is not None:
        return dataclasses.replace(_failed(chosen, *failure), seconds=time.perf_counter() - began, skipped=skipped)
    proofs = {prop.name: proof for prop in chosen if (proof := found.known[prop.name].proof) is not None}
    used = {name for proof in proofs.values() for name in proof.lemmas}
    used |= {lemma.name for lemma in found.along if isinstance(lemma.verdict, Proved)} if proofs else set()
    remembered = tuple(lemma for lemma in remembered if lemma.name in used)
    if is_kept:
        keep_proofs(found.build, proofs, remembered)
    return dataclasses.replace(
        found.result(chosen),
        seconds=time.perf_counter() - began,
        is_smallest=found.build is not build,
        found=remembered,
        why_no_lemmas=None if looking is None else looking.why,
        skipped=skipped,
    )


def skipped_properties(model: Model, names: Sequence[str] | None) -> tuple[SkippedProperty, ...]:
    """Return those of the named properties (all by default) that an induction does not decide."""
    requested = chosen_properties(model, names)
    return tuple(SkippedProperty(one.name, one.kind) for one in requested if one.is_temporal or one.kind == "reachable")


def _failed(chosen: Sequence[Property], build: Build, trace: Trace) -> ProofResult:
    """Return the result for a model in which a step fails: a violation, and no proof."""
    unproved = Proof("unknown", why=ReachableFailure())
    results = [
        PropertyResult(one.name, one.kind, Inconclusive(ReachableFailure()), one.doc, proof=unproved) for one in chosen
    ]
    model = build.model
    return ProofResult(
        model=type(model).__name__,
        parameters=model.parameter_values,
        unbounded=(),
        verdict=Violated(trace),
        properties=PropertyResults((*results, fault_result(trace))),
        lemmas=(),
        seconds=0.0,
        failing=model._failing,
    )


@dataclass(frozen=True)
class ProofAttempt:
    """What some hypotheses prove. `anywhere` is what they prove for any number, and `build` the model at the values for
    which the rest was asked; `known` has the results on the properties, `along` those on lemmas."""

    build: Build
    anywhere: ForAny
    known: Mapping[str, PropertyResult]
    along: tuple[PropertyResult, ...]
    verdict: Verdict
    assumptions: Assumptions

    @property
    def strength(self) -> tuple[int, int]:
        """How many properties are proved for any number, and how many for any values."""
        proved = sum(isinstance(result.verdict, Proved) for result in self.known.values())
        return len(self.anywhere.goals), proved

    def result(self, chosen: Sequence[Property]) -> ProofResult:
        """The result on the chosen properties."""
        model, anywhere = self.build.model, self.anywhere
        sizes = numbers_of_nodes(model)
        return ProofResult(
            model=type(model).__name__,
            parameters=model.parameter_values,
            unbounded=anywhere.parameters if anywhere.goals else (),
            verdict=self.verdict,
            properties=PropertyResults(tuple(self.known[prop.name] for prop in chosen)),
            lemmas=tuple(lemma for lemma in self.along if lemma.name not in self.known),
            seconds=0.0,
            sizes=tuple(name for name in anywhere.parameters if name in sizes) if anywhere.goals else (),
            tried=anywhere.parameters if len(anywhere.goals) < len(chosen) else (),
            refused=anywhere.refused,
            gaps=anywhere.gaps,
            failing=model._failing,
            bounds=self.assumptions.bounds,
            possible_failures=self.assumptions.failures,
        )


@dataclass
class Proving:
    """What one call of `prove` is to prove, with what help, and how long it may take."""

    chosen: Sequence[Property]
    everything: Sequence[Property]
    k: int
    query_time: float
    workers: int
    told: Callable[[str], None]
    deadline: float | None
    spaces: Spaces

    def stopped(self, deadline: float | None) -> bool:
        """True if there is no time left."""
        return self.spaces.interrupted() or (deadline is not None and time.perf_counter() > deadline)

    def attempt(self, build: Build, insisted: Sequence[str], tried: Sequence[str], explore_time: float) -> ProofAttempt:
        """Prove what can be for any number, and the rest for the smallest values at which it fails, or for those in
        use."""
        found = self.for_any(build, insisted, tried) if self.chosen else ForAny()
        known = {result.name: result for result in found.goals}
        left = [prop for prop in self.chosen if prop.name not in known]
        along, verdict = found.lemmas, _all_for_any(found, build, partial(self.stopped, self.deadline))
        assumptions = found.assumptions
        if left or not known:
            if found.parameters and not found.refused:
                build = self.worse(build, found.parameters, left) or build
            results, lemmas, fixed = self.at_values(build, left, explore_time)
            assumptions |= fixed
            stopped = partial(self.stopped, self.deadline)
            nothing = _nothing(build.model, initial_within_constraints(build.model), stopped)
            known |= {result.name: result for result in results}
            along = tuple({result.name: result for result in (*lemmas, *along)}.values())
            verdict = _together([result.verdict for result in known.values()], nothing)
            if insisted and isinstance(verdict, Proved):
                verdict = Inconclusive(ProvedForOne(str(build.model), tuple(insisted)))
        return ProofAttempt(build, found, known, along, verdict, assumptions)

    def failure(self, build: Build, found: ProofAttempt, explore_time: float) -> tuple[Build, Trace] | None:
        """Search for a failing step, unless that is excluded or a property is already violated."""
        suspects, has_proofs = found.assumptions.failures, found.strength[1] > 0
        if not self.chosen or isinstance(found.verdict, Violated) or (has_proofs and not suspects):
            return None
        free = found.anywhere.parameters if found.anywhere.goals else ()
        return search_failure(build, free, suspects, self.spaces, self.time_to_explore(explore_time))

    def time_to_explore(self, explore_time: float) -> float:
        """Return the seconds that a search may take from now."""
        return explore_time if self.deadline is None else min(explore_time, self.deadline - time.perf_counter())

    def for_any(self, build: Build, insisted: Sequence[str], tried: Sequence[str]) -> ForAny:
        """What is proved for every value of all these parameters, or else of those on which somebody insists."""
        found, began = ForAny(), time.perf_counter()
        attempts = [tuple(dict.fromkeys([*insisted, *tried])), *([tuple(insisted)] if insisted and tried else [])]
        # formulas at the values of the model do not know all integers
        needed = any(map(is_endless, build.model.variables.values()))
        # half of the time is left for a proof at the values of the model
        half = None if self.deadline is None else (began + self.deadline) / 2
        until = half if insisted else min(began + TRYING_SECONDS, half or float("inf"))
        for parameters in attempts if needed else filter(None, attempts):
            found = prove_for_any(
                build, self.chosen, self.everything, parameters, query_time=self.query_time,
                workers=self.workers, stopped=partial(self.stopped, until), told=self.told,
            )  # fmt: skip
            if len(found.goals) == len(self.chosen):
                break
        if found.goals:
            names = [result.name for result in found.goals]
            confirm(build, found.parameters, names, self.spaces, self.deadline)
        return found

    def worse(self, build: Build, parameters: Sequence[str], left: Sequence[Property]) -> Build | None:
        """The model at the smallest sizes at which a search finds a violation, if it finds any."""
        # other numbers may have to fit together, as the sizes of quorums do; and who writes Node(2) may mean two
        rest = {*numbers_without_bound(build.model)} - {*numbers_of_nodes(build.model)} | {*build.model._node_counts()}
        sizes = [name for name in parameters if name not in rest]
        if not sizes:
            return None
        found = failing(build, sizes, [prop.name for prop in left], self.spaces, self.deadline, is_suspect=True)
        return None if found is None else found[0]

    def look(self, build: Build, found: ProofAttempt, seconds: float) -> Looking | None:
        """Look for lemmas for what is not proved, or not for any number. None if there is nothing to look for."""
        proved = {result.name for result in found.anywhere.goals}
        if not found.anywhere.parameters or found.anywhere.refused:
            proved = {name for name, result in found.known.items() if isinstance(result.verdict, Proved)}
        left = [prop for prop in self.chosen if prop.name not in proved]
        is_violated = any(isinstance(result.verdict, Violated) for result in found.known.values())
        if not left or is_violated or self.stopped(self.deadline):
            return None
        # it has dependencies that a proof has not
        from quorate.analyses.prove.lemmas.inference import Looking

        free = dict.fromkeys([*found.anywhere.parameters, *numbers_of_nodes(build.model)])
        others = [prop for prop in self.everything if prop not in left and prop.kind == "invariant"]
        patience = Patience(
            None if self.deadline is None else self.deadline - time.perf_counter(), self.spaces.interrupted
        )
        looking = Looking(
            build, left, others, () if found.anywhere.refused else tuple(free), self.spaces, Effort(seconds, patience),
            self.told,
        )  # fmt: skip
        looking.run()
        return looking

    def at_values(
        self, build: Build, goals: Sequence[Property], explore_time: float
    ) -> tuple[tuple[PropertyResult, ...], tuple[PropertyResult, ...], Assumptions]:
        """Prove the goals at the model's parameter values. Return their results, the lemmas' and the assumptions."""
        stopped = partial(self.stopped, self.deadline)
        prover = Prover(build, self.everything, self.query_time, stopped, self.told)
        system = build.system(self.everything)
        wanted = [number for number in prover.numbers if self.everything[number] in goals]
        with answering(prover.asker, self.workers) as pool:
            prover.run(pool, wanted, self.k)
            has_proofs = bool(prover.proved() & set(wanted))
            no_failure = prove_no_failure(prover, pool, system) if has_proofs else FailureProof()
        left = self.time_to_explore(explore_time)
        others = list(dict.fromkeys([*self.everything, *build.model.model_lemmas()]))
        explainer = ProofExplainer(prover, others, self.spaces.of(build, left) if left > 0 else None)
        results = tuple(prover.result(goal, explainer) for goal in wanted)
        used = {name for result in results if result.proof is not None for name in result.proof.lemmas}
        used |= no_failure.lemmas
        done = all(isinstance(result.verdict, Proved) for result in results)
        # where all is proved, what did not help is of no interest; else what was tried is
        shown = [goal for goal in prover.numbers if self.everything[goal] not in self.chosen]
        shown = [g for g in shown if self.everything[g].name in used or (g in prover.first and not done)]
        tried = tuple(prover.result(goal, explainer) for goal in shown)
        failures = () if no_failure.open and self.never_fails(build, explore_time) else no_failure.open
        assumptions = Assumptions(bounds_of(build.model, system), failures) if has_proofs else Assumptions()
        return assumptions.qualify_all(results), assumptions.qualify_all(tried), assumptions

    def never_fails(self, build: Build, explore_time: float) -> bool:
        """Return True if a search visits all reachable states and no step fails."""
        if (seconds := self.time_to_explore(explore_time)) <= 0:
            return False
        try:
            return self.spaces.of(build, seconds, MOST_STATES).never_fails
        except LoadError:
            return False


def _all_for_any(found: ForAny, build: Build, stopped: Callable[[], bool]) -> Verdict:
    """The verdict on proofs for any number. They say nothing of an action that can never be taken, unless a parameter
    has switched it off."""
    model = build.model
    # a constraint that fails in an initial state is a mistake in the model, for any number too
    next(initial_within_constraints(model), None)
    verdict = _together([result.verdict for result in found.goals], _nothing(model, each_initial_state(model), stopped))
    off = {action.name for action in build.system(()).actions if switched_off(model, action)}
    idle = [name for name in dict.fromkeys(found.idle) if name not in off]
    return Vacuous(ActionsNeverTaken(tuple(idle))) if idle and isinstance(verdict, Proved) else verdict


def _refuse_unknown(model: Model, names: Sequence[str], known: Sequence[Property]) -> None:
    for name in names:
        if name not in {prop.name for prop in known}:
            raise ParameterError(
                f"{type(model).__name__} has no lemma {name}",
                hint=nearest(name, [p.name for p in known]) or f"there are {', '.join(p.name for p in known)}",
            )


def _nothing(model: Model, initial: Iterable[State], stopped: Callable[[], bool]) -> WhyVacuous | None:
    """Why a proof would say nothing of the model; None if it does, or the time is up before that is known."""
    idle = dict[str, None]()
    state = None
    for state in initial:
        if stopped():
            return None
        for step in model.transitions(state):
            if step.state not in (None, state):
                return None
            if step.state is not None:
                idle[step.action] = None
    if state is None:
        return NoInitialState()
    return NothingChanges(tuple(idle)) if idle else NoStep()


def _together(verdicts: Sequence[Verdict], nothing: WhyVacuous | None) -> Verdict:
    """The verdict on several proofs: proved, if all are, by all their lemmas together. `nothing` says why that would be
    worth nothing."""
    if not verdicts:
        return Vacuous(NoInvariant())
    lemmas = [name for verdict in verdicts if isinstance(verdict, Proved) for name in verdict.lemmas]
    found = worst(tuple(verdicts))
    if nothing is not None and isinstance(found, Proved):
        return Vacuous(nothing)
    return Proved(tuple(dict.fromkeys(lemmas))) if isinstance(found, Proved) else found
