"""The outcome of one check of a suite, and its comparison with the result that the suite expects."""

from collections.abc import Iterable, Mapping
from dataclasses import KW_ONLY, dataclass, field

from quorate.analyses.suite.checks import PropertyCheck, SearchCheck, SuiteCheck
from quorate.analyses.suite.claim import LostClaim, StepCode, SuiteClaim
from quorate.analyses.suite.config_schema import SAMPLED
from quorate.analyses.suite.model_facts import ModelFacts
from quorate.analyses.suite.step_sequence import SequenceResult
from quorate.data.errors import Exit, Span, did_you_mean
from quorate.data.obligations import FailedObligation, Finding
from quorate.data.proof_results import ProofResult
from quorate.data.results import CheckResult, PropertyResult, action_labels
from quorate.data.search_statistics import Covered, Walks
from quorate.data.trace import TEMPORAL_KINDS, Trace, violation_name
from quorate.data.verdict import Inconclusive, Vacuous, Verdict, Violated, exit_code, stopping_actions
from quorate.language.properties.base import violates

VIOLATION_CODES = (Exit.MODEL_FAULT, Exit.ASSERTION, Exit.SAFETY, Exit.DEADLOCK, Exit.LIVENESS)


@dataclass(frozen=True)
class BaselineCounts:
    """The results of one check as a baseline records them.

    `actions` maps each action to its counts of enabling states and generated steps, `properties` maps each property to
    its verdict, and `coverage` maps each suspicious condition to a warning such as "never false". If the search
    `stopped_early` (a flag that is not stored), its counts depend on where it stopped and are not compared. The
    counts of a check with `reduce` or covering (which is part of its name) are neither stored nor compared.
    """

    verdict: str
    property: str | None
    steps: int | None
    generated: int
    distinct: int
    depth: int
    terminal: int
    cut: int
    digest: str
    levels: tuple[int, ...]
    actions: Mapping[str, tuple[int, int]]
    properties: Mapping[str, str]
    coverage: Mapping[str, str]
    stopped_early: bool = False
    is_reduced: bool = False
    labels: Mapping[str, str] = field(default_factory=dict, compare=False)
    """The names that reports use for the steps of database transactions. They are not stored."""
    corrections: tuple[str, ...] = ()
    """The corrected results that concerned the model in the version of Quorate that ran the check."""
    conditional: tuple[str, ...] = field(default=(), compare=False)
    """The properties that hold only if actions stop at their bounds. They are not stored."""

    def allows_verdict(self, name: str) -> bool:
        """Return True for the verdict, and for the one that versions up to 1.4 gave in its place."""
        was_inconclusive = bool(self.conditional) and self.verdict != Violated.name
        return name == self.verdict or (was_inconclusive and name == Inconclusive.name)


@dataclass(frozen=True)
class BaselineChanges:
    """The differences from a baseline without their counts: `facts` such as a removed action or a changed verdict,
    the actions whose number of steps changed, and those that differ only according to z3."""

    facts: tuple[str, ...] = ()
    recounted_actions: tuple[str, ...] = ()
    differing_actions: tuple[str, ...] = ()
    gained: Trace | None = None
    """A run that only the new version allows, if walks have found one."""
    lost: Trace | None = None


@dataclass(frozen=True)
class RuleDeparture:
    """An execution that violates a `rule` which the suite marks as a design choice."""

    rule: str
    trace: Trace


@dataclass(frozen=True)
class CheckOutcome:
    """The result of running one check. `result` is that of its engine, unless the check is a replay or did not run."""

    check: SuiteCheck
    verdict: str
    exit_code: Exit
    seconds: float = 0.0
    _: KW_ONLY
    result: CheckResult | ProofResult | SequenceResult | None = None
    model: ModelFacts | None = None
    claims: tuple[SuiteClaim, ...] = ()
    code: StepCode = field(default_factory=StepCode)
    older_fingerprints: Mapping[int, tuple[tuple[SuiteClaim, ...], StepCode | None]] = field(default_factory=dict)
    """The claims and the code in each of the check's `older_versions`."""
    renamed_actions: tuple[tuple[str, str], ...] = ()
    counts: BaselineCounts | None = None
    counterexample: Trace | None = None
    error: str | None = None
    error_span: Span | None = None
    problems: tuple[str, ...] = ()
    """The deviations from the expected result."""
    warning: str | None = None
    """A finding that does not make the check fail."""
    differences: tuple[str, ...] = ()
    """The deviations from the behavior that the baseline records."""
    changes: BaselineChanges = BaselineChanges()
    uncompared: tuple[LostClaim, ...] = ()
    """The edits of claims and actions that were not compared with the recorded version, each with its obstacle."""
    reachably_equal: tuple[str, ...] = ()
    """The edited actions that equal their recorded versions in the states that the searches reach, and only there."""
    upgrade_note: str | None = None
    """The corrections of Quorate that may explain the differences."""
    lost: tuple[LostClaim, ...] = ()
    """The claims of the baseline that the check no longer makes. An update lists them as `accepted` instead."""
    accepted: tuple[LostClaim, ...] = ()
    departures: tuple[RuleDeparture, ...] = ()
    """The design choices that the model violates. The other fields describe a run without them."""
    has_further_violation: bool = False
    """True if `counterexample` is an unexpected violation that was found beside the expected one."""
    is_interrupted: bool = False
    is_skipped: bool = False
    """True for a proof whose model is already known to be unsafe, and for the checks that `fail_fast` omits."""
    is_reused: bool = False
    """True if the outcome is that of an earlier run. Its `result` then has no witnesses or coverage."""
    check_to_add: str | None = None
    """The `[[check]]` table of this search, if it found a bug at parameter values that the suite lacks."""

    @property
    def properties(self) -> tuple[PropertyResult, ...]:
        return self.result.properties if isinstance(self.result, CheckResult | ProofResult) else ()

    @property
    def proof(self) -> ProofResult | None:
        return self.result if isinstance(self.result, ProofResult) else None

    @property
    def walks(self) -> Walks | None:
        return self.result.walks if isinstance(self.result, CheckResult) else None

    @property
    def is_as_expected(self) -> bool:
        return not self.problems and not (self.differences or self.lost or self.uncompared or self.departures)

    @property
    def last_check(self) -> SuiteCheck:
        """The check as it last ran, without the rules that the model departs from."""
        return self.check.without(departure.rule for departure in self.departures)

    @property
    def label(self) -> str:
        """The verdict, with its relation to the expectation and the baseline."""
        if self.is_as_expected:
            return "violated as expected" if self.verdict == "violated" else self.verdict
        if self.departures and not self.problems:
            return f"{self.verdict}, departs from a rule"
        if self.uncompared and not self.lost and not self.differences:
            return f"{self.verdict}, edit not compared"
        return self.verdict if self.problems else f"{self.verdict}, baseline differs"

    @property
    def has_run(self) -> bool:
        return not self.is_interrupted and not self.is_skipped

    @property
    def is_out_of_memory(self) -> bool:
        verdicts: list[Verdict | None] = (
            [self.result.stopped]
            if isinstance(self.result, SequenceResult)
            else [item.verdict for item in self.properties]
        )
        if isinstance(self.result, CheckResult):
            verdicts.append(self.result.verdict)
        return any(isinstance(verdict, Inconclusive) and verdict.cause == "memory" for verdict in verdicts)

    @property
    def is_sampled(self) -> bool:
        """True if a simulation took all its walks without a violation."""
        return self.verdict == SAMPLED

    @property
    def is_unexpected_violation(self) -> bool:
        return self.error is None and outcome_exit_code(self) in VIOLATION_CODES

    @property
    def is_expected_violation(self) -> bool:
        """True if the check caught a broken variant or found a known violation, as the suite expects."""
        return self.check.verdict == "violated" and self.counterexample is not None and not self.problems

    @property
    def is_lost_proof(self) -> bool:
        """True if a proof that the suite expects to pass ended with neither a proof nor a counterexample."""
        is_inconclusive = self.proof is not None and isinstance(self.proof.verdict, Inconclusive)
        return is_inconclusive and bool(self.problems) and self.has_run and self.check.verdict != "violated"

    @property
    def false_lemmas(self) -> list[FailedObligation]:
        """The lemmas of a lost proof that a run violates."""
        obligations = self.proof.diagnosis.obligations if self.proof is not None and self.is_lost_proof else ()
        return [item for item in obligations if item.finding is Finding.FALSE]


def outcome_exit_code(outcome: CheckOutcome) -> Exit:
    """Return 0 if all is as expected, the check's own code for an unexpected failure, and 10 for any other mismatch."""
    if outcome.is_as_expected:
        return Exit.HOLDS
    if outcome.is_interrupted or (outcome.uncompared and not outcome.lost):
        return Exit.INCONCLUSIVE
    check, trace = outcome.check, outcome.counterexample
    wrong_property = trace is not None and not _violates_as_expected(check, trace, outcome.properties)
    is_unexpected = outcome.problems and (
        outcome.verdict != check.verdict or wrong_property or outcome.has_further_violation
    )
    return outcome.exit_code if is_unexpected and outcome.exit_code != Exit.HOLDS else Exit.VACUOUS


def build_outcome(
    check: PropertyCheck, result: CheckResult | ProofResult, counts: BaselineCounts | None = None
) -> CheckOutcome:
    """Compare the result of a search, a proof or a simulation with what the check expects."""
    return CheckOutcome(
        check,
        result.verdict.name,
        result.exit_code,
        result=result,
        counts=counts,
        counterexample=result.verdict.trace if isinstance(result.verdict, Violated) else None,
        problems=_unmet_expectations(check, result, counts),
    )


def baseline_counts(result: CheckResult) -> BaselineCounts:
    """Extract the values that a baseline records. The digest is empty if the check did not compute one."""
    states, trace = result.states, result.verdict.trace if isinstance(result.verdict, Violated) else None
    return BaselineCounts(
        verdict=result.verdict.name,
        property=None if trace is None else trace.property or trace.kind,
        steps=None if trace is None or not result.has_exact_counts else len(trace.steps) - 1,
        generated=states.generated,
        distinct=states.distinct,
        depth=states.depth,
        terminal=states.terminal,
        cut=states.cut,
        digest=result.digest or "",
        levels=result.levels,
        actions={action.name: (action.enabled, action.generated) for action in result.actions},
        properties={item.name: item.verdict.name for item in result.properties},
        coverage=coverage_warnings(result.coverage),
        labels=action_labels(result),
        conditional=tuple(item.name for item in result.properties if stopping_actions(item.verdict)),
        is_reduced=result.counted in ("reduced states", "covering states"),
        stopped_early=states.left_on_queue > 0 or (trace is not None and trace.kind not in TEMPORAL_KINDS),
    )


def coverage_warnings(coverage: Iterable[Covered]) -> dict[str, str]:
    """Return the coverage warnings keyed by the condition's source, so that moving a line does not change them."""
    by_condition: dict[str, set[str]] = {}
    for point in coverage:
        if point.suspicion is not None:
            by_condition.setdefault(f"{point.kind}: {point.condition}", set()).add(point.suspicion)
    return {condition: ", ".join(sorted(warnings)) for condition, warnings in sorted(by_condition.items())}


def _violates_as_expected(check: SuiteCheck, trace: Trace, results: Iterable[PropertyResult]) -> bool:
    """Return True if the check names no property, or one that the counterexample or the `results` show violated."""
    # Several temporal properties can fail at once, and a per-node property has several instances.
    violated = [item.name for item in results if isinstance(item.verdict, Violated)]
    names = [violation_name(trace), trace.property or trace.kind, *violated]
    if not isinstance(check, PropertyCheck) or check.violates is None:
        return True
    return any(map(violates(check.violates).matches, names))


def _unmet_expectations(
    check: PropertyCheck, result: CheckResult | ProofResult, counts: BaselineCounts | None
) -> tuple[str, ...]:
    """Describe each way in which a result deviates from what the check expects."""
    problems = []
    name = result.verdict.name
    trace = result.verdict.trace if isinstance(result.verdict, Violated) else None
    violated = None if trace is None else violation_name(trace)
    summary = f"{name}: {violated}" if violated else name
    if check.verdict is None:
        if exit_code(result.verdict) != Exit.HOLDS:
            problems.append(summary)
    elif check.verdict != name and not (counts and counts.allows_verdict(check.verdict)):
        problems.append(f"{summary} (expected: {check.verdict})")
    if isinstance(result.verdict, Inconclusive | Vacuous) and problems:
        # The reason refers to the property only as "it", so name the property.
        names = [item.name for item in result.properties if item.verdict == result.verdict]
        needs_names = 0 < len(names) < len(result.properties) or len(names) == 1
        problems.append(f"{', '.join(names)}: {result.verdict.reason}" if needs_names else result.verdict.reason)
    if check.violates is not None and trace is not None and not _violates_as_expected(check, trace, result.properties):
        hint = did_you_mean(check.violates, [violation_name(trace), *(item.name for item in result.properties)])
        problems.append(f"expected a violation of {check.violates}, but found {violated}{f'; {hint}' if hint else ''}")
    if not isinstance(check, SearchCheck) or (problems and counts is not None and counts.stopped_early):
        return tuple(problems)
    for pin, expected in check.expected_counts.items():
        actual = getattr(counts, pin, None)
        if actual is not None and actual != expected:
            problems.append(f"{pin} is {actual:,} (expected: {expected:,})")
    return tuple(problems)
