"""The outcome of one attempt at a proof, and its conversion to a `ProofResult`."""

import dataclasses
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from quorate.analyses.prove.assumptions import ProofAssumptions
from quorate.analyses.prove.induction import FailedProof
from quorate.analyses.prove.parameterized.parametric_model import node_count_parameters
from quorate.analyses.prove.parameterized.prover import ParameterizedResult
from quorate.compiler.build import ModelBuild
from quorate.data.obligations import CompleteSearch, Diagnosis
from quorate.data.proof_results import ProofResult
from quorate.data.reasons.inconclusive import InconclusiveReason
from quorate.data.reasons.parameterized import ProofGap
from quorate.data.results import PropertyResult, PropertyResults
from quorate.data.verdict import Inconclusive, Proof, Proved, Verdict
from quorate.language.inspection.scope_limits import fixed_limits
from quorate.language.properties.base import Property


@dataclass(frozen=True)
class InstanceProof:
    """The outcome of an induction at fixed parameter values."""

    goals: tuple[PropertyResult, ...] = ()
    lemmas: tuple[PropertyResult, ...] = ()
    assumptions: ProofAssumptions = dataclasses.field(default_factory=ProofAssumptions)
    gaps: tuple[ProofGap, ...] = ()
    failed: FailedProof | None = None
    complete_search: CompleteSearch | None = None
    is_too_large: bool = False
    """True if no induction was tried, because a set or a network has too many possible elements."""

    def without_proofs(self, why: InconclusiveReason) -> InstanceProof:
        """Return only the goals, none of them proved. A violation stands, because Python has replayed it."""
        goals = list(self.goals)
        for position, goal in enumerate(goals):
            if isinstance(goal.verdict, Proved):
                goals[position] = dataclasses.replace(goal, verdict=Inconclusive(why), proof=Proof("unknown", why=why))
        return InstanceProof(tuple(goals))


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
        is_general = len(general.goals) == len(goals)
        # The limits are those of the least general proof.
        limits = fixed_limits(model, self.assumptions.scope.names if is_general else ())
        scope = dataclasses.replace(self.assumptions.scope, limits=limits)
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
            tried=() if is_general else general.parameters,
            refused=general.unsupported,
            mistranslation=general.mistranslation,
            gaps=general.gaps,
            weak_spots=general.weak_spots,
            incomplete_uses=general.incomplete_uses,
            instance_gaps=self.instance.gaps,
            diagnosis=self.diagnosis,
            complete_search=self.instance.complete_search,
            failing=model._failing,
            bounds=self.assumptions.bounds,
            possible_failures=self.assumptions.failures,
        )
