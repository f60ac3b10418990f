"""The result of an attempt to prove one liveness claim."""

from dataclasses import dataclass, field

from quorate.data.liveness_proof import LivenessExplanation, LivenessOutcome
from quorate.data.proof_results import PossibleFailure
from quorate.data.results import FoundLemma, PropertyResult


@dataclass(frozen=True)
class LivenessResult:
    """A claim's verdict and proof (`property`), with the invariants that the proof uses (`lemmas`), of which `found`
    were inferred. `possible_failures` is as in `ProofResult`."""

    property: PropertyResult
    explanation: LivenessExplanation = field(default_factory=LivenessExplanation)
    lemmas: tuple[PropertyResult, ...] = ()
    found: tuple[FoundLemma, ...] = ()
    possible_failures: tuple[PossibleFailure, ...] = ()

    def outcome(self, *, is_goal: bool) -> LivenessOutcome:
        result = self.property
        assert result.proof is not None
        return LivenessOutcome(
            result.name, result.verdict, result.proof, self.explanation, is_goal, result.assumes_delivery
        )
