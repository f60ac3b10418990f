"""The violations that a check finds although its verdict does not depend on them."""

from __future__ import annotations

from dataclasses import replace

from quorate.analyses.suite.checks import PropertyCheck
from quorate.analyses.suite.outcome import BaselineCounts, CheckOutcome
from quorate.data.errors import join_names
from quorate.data.trace import violation_name
from quorate.data.verdict import Verdict, Violated, exit_code
from quorate.language.properties.base import violates


def with_further_violations(outcome: CheckOutcome, recorded: BaselineCounts | None) -> CheckOutcome:
    """Report each violation beside the expected result.

    A correct model fails if it violates more than its known violation, unless its baseline has always recorded that.
    A broken variant's other violations, and a lasso that a proof of safety happens to find, are warnings.
    """
    further = {} if outcome.problems else _further_violations(outcome)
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
            problems=(problem,),
            has_further_violation=True,
        )
    warning = f"{outcome.check.label} also found a violation of {join_names(list(further))}"
    return replace(outcome, warning="; ".join(filter(None, (outcome.warning, warning))))


def _further_violations(outcome: CheckOutcome) -> dict[str, Violated]:
    check = outcome.check
    if not isinstance(check, PropertyCheck):
        return {}
    verdicts = {item.name: item.verdict for item in outcome.properties}
    expected: list[str] = []
    if check.verdict == Violated.name:
        # A check that names no property expects any violation.
        expected = [
            name for name in verdicts if check.violates is None or _is_named(check.violates, name, verdicts[name])
        ]
    if outcome.proof is not None:
        verdicts |= {item.name: item.verdict for item in outcome.proof.liveness}
        verdicts |= {item.name: item.verdict for item in outcome.proof.lemmas if not expected}
    return {
        name: verdict for name, verdict in verdicts.items() if isinstance(verdict, Violated) and name not in expected
    }


def _is_named(expected: str, name: str, verdict: Verdict) -> bool:
    names = [name]
    if isinstance(verdict, Violated):
        names += [violation_name(verdict.trace), verdict.trace.property or verdict.trace.kind]
    return any(map(violates(expected).matches, names))
