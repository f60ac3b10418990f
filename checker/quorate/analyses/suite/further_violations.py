"""The violations that a check finds although its verdict does not depend on them."""

from collections.abc import Sequence
from dataclasses import replace

from quorate.analyses.suite.checks import PropertyCheck, SuiteCheck
from quorate.analyses.suite.outcome import BaselineCounts, CheckOutcome
from quorate.data.errors import join_names
from quorate.data.trace import violation_name
from quorate.data.verdict import Violated, exit_code
from quorate.language.properties.base import violates


def with_further_violations(
    outcome: CheckOutcome, checks: Sequence[SuiteCheck], recorded: BaselineCounts | None
) -> CheckOutcome:
    """Report each violation that none of the suite's `checks` of the same model instance expects.

    A correct model fails if it violates more than its known violation, unless its baseline has always recorded that.
    A broken variant's other violations, and a lasso that a proof of safety happens to find, are warnings.
    """
    further = {} if outcome.problems else _further_violations(outcome, checks)
    if not further:
        return outcome
    verdicts = {} if recorded is None else recorded.properties
    unknown = [name for name in further if verdicts.get(name) != Violated.name]
    if unknown and outcome.check.is_known_violation and outcome.proof is None:
        verdict = further[unknown[0]]
        problem = f"violated: {join_names(unknown)}, beside the known violation"
        return replace(
            outcome,
            counterexample=verdict.trace,
            exit_code=exit_code(verdict),
            problems=(problem, "if that is known too, add a check that expects it"),
            has_further_violation=True,
        )
    warning = f"{outcome.check.label} also found a violation of {join_names(list(further))}"
    return replace(outcome, warning="\n".join(filter(None, (outcome.warning, warning))))


def _further_violations(outcome: CheckOutcome, checks: Sequence[SuiteCheck]) -> dict[str, Violated]:
    check = outcome.check
    # A check that expects a violation, but names no property, expects every violation.
    if not isinstance(check, PropertyCheck) or (check.verdict == Violated.name and check.violates is None):
        return {}
    verdicts = {item.name: item.verdict for item in outcome.properties}
    if outcome.proof is not None:
        verdicts |= {item.name: item.verdict for item in outcome.proof.liveness}
        verdicts |= {item.name: item.verdict for item in outcome.proof.lemmas if check.verdict != Violated.name}
    instance = (check.spec, check.parameters, check.faults)
    siblings = [other for other in checks if (other.spec, other.parameters, other.faults) == instance]
    expected = [other.violates for other in siblings if isinstance(other, PropertyCheck) and other.violates]
    return {
        name: verdict
        for name, verdict in verdicts.items()
        if isinstance(verdict, Violated) and not any(_is_named(target, name, verdict) for target in expected)
    }


def _is_named(expected: str, name: str, verdict: Violated) -> bool:
    names = [name, violation_name(verdict.trace), verdict.trace.property or verdict.trace.kind]
    return any(map(violates(expected).matches, names))
