"""The result of `prove`: the verdict, with its lemmas, scope and assumptions."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Self

from quorate.data.errors import Diagnostic, Exit, Span
from quorate.data.liveness_proof import LivenessOutcome
from quorate.data.next_steps import FalseElsewhere, MissingLemma
from quorate.data.obligations import CompleteSearch, Diagnosis, IncompleteUses
from quorate.data.proof_scope import AtomicSteps, ProofScope
from quorate.data.property_kinds import PropertyKind
from quorate.data.reasons import parameterized
from quorate.data.reasons.parameterized import InferenceFailure, ProofGap
from quorate.data.reasons.unproved import SkippedUndecided
from quorate.data.renderer_hook import Renderable
from quorate.data.results import FoundLemma, PropertyResult, PropertyResults
from quorate.data.trace import Data
from quorate.data.validation import Mistranslation, ValidationCoverage
from quorate.data.verdict import Inconclusive, Proof, Verdict, exit_code


@dataclass(frozen=True)
class ProofBound:
    """A bound that a proof assumes. `kind` is "within" or "constraint", and `condition` is its source or its name.

    If `lifted_by` is nonempty, the bound is no restriction: its limits are these parameters, and the proof holds for
    all their values. `varies_with` has those parameters even if the model also uses them in other ways. The proof then
    covers every value of the bound, but not the model without it.
    """

    kind: str
    condition: str
    span: Span | None = None
    lifted_by: tuple[str, ...] = ()
    varies_with: tuple[str, ...] = ()


@dataclass(frozen=True)
class PossibleFailure:
    """A failure of an action that a proof does not exclude. `kind` is as in `Fault`, or "unknown". `variable` names a
    collection whose capacity the proof does not encode. `in_history` is true if a history update is what may fail.
    `is_at_limit` is true if z3 gave up at its limit on a failure of this action. `may_be_assert` is true if the
    failure may be that of an `assert` that the model's author wrote."""

    action: str
    kind: str
    span: Span | None = None
    variable: str | None = None
    in_history: bool = False
    is_at_limit: bool = field(default=False, compare=False)
    may_be_assert: bool = field(default=False, compare=False)


@dataclass(frozen=True)
class SkippedProperty:
    """A liveness, refinement or reachability property, which `prove` has neither proved nor seen to fail."""

    name: str
    kind: PropertyKind


@dataclass(frozen=True, repr=False)
class ProofResult(Renderable):
    """The result of `prove`. It is truthy if every property is proved.

    `properties` are the goals, and `lemmas` the auxiliary invariants proved with them; each has its proof. Proofs
    marked `for_any` hold for all values of the `unbounded` parameters, of which `sizes` are the node counts.
    `scope` is that of the most general proof; if a declaration restricts it, no parameter is `unbounded`. If the
    parameterized proof failed, `tried` names its parameters, `refused` lists the constructs that could not be encoded,
    and `gaps` the obligations that z3 did not prove, in order of failure. `instance_gaps` are those of the proof at
    fixed parameter values. `is_smallest` means that the parameters are the smallest at which a search finds a
    violation. `failing` is the type of the nodes that may crash or be partitioned. `found` lists the inferred lemmas,
    and `why_no_lemmas` explains why inference failed. `diagnosis` has the obligations that cause a failure among
    the lemmas, and `complete_search` the unproved goals that a search has decided at these parameter values.

    `bounds` are the `within` conditions and constraints that the proofs assume. `possible_failures` has the
    step failures that were not excluded; the proofs then assume that no step fails. `skipped` are the properties that
    got only a short search. A failing step that a search finds is a violation, and the last of `properties`.
    `step_labels` has the name that reports use for each action that is a step of a database transaction.
    """

    model: str
    parameters: Mapping[str, Data]
    unbounded: tuple[str, ...]
    verdict: Verdict
    properties: PropertyResults
    lemmas: tuple[PropertyResult, ...]
    seconds: float
    sizes: tuple[str, ...] = ()
    tried: tuple[str, ...] = ()
    refused: tuple[Diagnostic, ...] = ()
    gaps: tuple[ProofGap, ...] = ()
    is_smallest: bool = False
    failing: str | None = None
    atomic_steps: AtomicSteps = field(default_factory=AtomicSteps)
    found: tuple[FoundLemma, ...] = ()
    why_no_lemmas: InferenceFailure | None = None
    bounds: tuple[ProofBound, ...] = ()
    possible_failures: tuple[PossibleFailure, ...] = ()
    skipped: tuple[SkippedProperty, ...] = ()
    step_labels: Mapping[str, str] = field(default_factory=dict)
    instance_gaps: tuple[ProofGap, ...] = ()
    scope: ProofScope = field(default_factory=ProofScope)
    diagnosis: Diagnosis = field(default_factory=Diagnosis)
    complete_search: CompleteSearch | None = None
    liveness: tuple[LivenessOutcome, ...] = ()
    """The outcome of each liveness property that was attempted."""
    incomplete_uses: tuple[IncompleteUses, ...] = ()
    mistranslation: Mistranslation | None = None
    """The fault in Quorate's encoding for which a parameterized proof was withdrawn."""
    weak_spots: tuple[Diagnostic, ...] = ()
    """The constructs that a failed parameterized proof had to ignore, or could encode only weakly."""
    missing_lemma: MissingLemma | None = None
    false_elsewhere: FalseElsewhere | None = None
    only_at: tuple[tuple[str, int], ...] = ()
    """The parameters that a parameterized proof was meant to cover, but covers only at these values."""
    obstacles: Mapping[str, ProofGap | Diagnostic] = field(default_factory=dict)
    """For each parameter whose other values were tried in vain, the first failure of the last such attempt."""
    cut_short: tuple[str, ...] = ()
    """The steps after the induction that Ctrl-C or the time limit ended or prevented."""
    warnings: tuple[Diagnostic, ...] = ()
    """The places where the code uses a Map like a dict (Q913)."""
    fixed_constants: tuple[Diagnostic, ...] = ()
    """The constants that fix a number of nodes or an integer range, each with the edit that frees it."""
    omits_losses: bool = False
    """True if the `lemmas` are about a fair-loss link without its losses, which cannot affect the goals."""

    @property
    def missing(self) -> tuple[str, ...]:
        """Descriptions of the parameterized proof obligations that z3 did not prove."""
        return tuple(map(parameterized.describe_proof_gap, self.gaps))

    @property
    def undecided(self) -> tuple[str, ...]:
        """The skipped properties that no search has decided, if they alone keep the proof from passing."""
        why = self.verdict.why if isinstance(self.verdict, Inconclusive) else None
        return why.names if isinstance(why, SkippedUndecided) else ()

    @property
    def uncompared(self) -> tuple[str, ...]:
        """The live actions and undecided properties that the validation of some proof could not compare with Python."""
        return tuple(dict.fromkeys(name for proof in self._proofs() for name in proof.uncompared))

    @property
    def validation(self) -> ValidationCoverage:
        """The actions and properties that the validation of some proof covered only in part."""
        coverage = ValidationCoverage()
        for proof in self._proofs():
            coverage |= proof.validation
        return coverage

    def _proofs(self) -> list[Proof]:
        proofs = [*(item.proof for item in self.properties), *(item.proof for item in self.liveness)]
        return [proof for proof in proofs if proof is not None]

    @property
    def exit_code(self) -> Exit:
        """The command-line exit code for the verdict."""
        return exit_code(self.verdict)

    def __bool__(self) -> bool:
        return self.exit_code is Exit.HOLDS

    def assert_proved(self) -> Self:
        """Raise AssertionError, with the proof report as its message, unless every property is proved."""
        __tracebackhide__ = True
        if not self:
            raise AssertionError(str(self))
        return self
