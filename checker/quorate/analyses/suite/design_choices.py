"""Design choices: the rules of a model from which a correct protocol may depart.

A check that violates one runs again without it, so that the rule cannot hide a bug. The run then still fails with
exit code 10, until the suite file waives the rule.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace

from quorate.analyses.suite.checks import PropertyCheck, SuiteCheck
from quorate.analyses.suite.claim import rule_of
from quorate.analyses.suite.outcome import CheckOutcome, RuleDeparture
from quorate.data.errors import QuorateError, UsageError, did_you_mean
from quorate.data.lenient_parsing import normalize_if_identifier
from quorate.data.trace import violation_name
from quorate.language.derived.waivers import rule_names
from quorate.language.loading.finder import find_model


def run_past_departures(check: SuiteCheck, run: Callable[[SuiteCheck], CheckOutcome]) -> CheckOutcome:
    """Run a check, dropping each design choice that it violates, until it passes or fails for another reason."""
    departures: list[RuleDeparture] = []
    outcome = run(check)
    while (departure := _find_departure(outcome)) is not None:
        departures.append(departure)
        outcome = run(check.without(item.rule for item in departures))
    return replace(outcome, check=replace(outcome.check, waived=check.waived), departures=tuple(departures))


def _find_departure(outcome: CheckOutcome) -> RuleDeparture | None:
    trace = outcome.counterexample
    if trace is None or outcome.verdict != "violated" or not outcome.is_unexpected_violation:
        return None
    # A property that cannot be evaluated is an error, not a departure.
    if trace.fault is not None and trace.fault.kind != "assert":
        return None
    rule = normalize_if_identifier(violation_name(trace)) if trace.fault else rule_of(violation_name(trace))
    check = outcome.check
    is_choice = rule in check.origin.notes.design_choices and rule not in check.waived
    return RuleDeparture(rule, trace) if is_choice else None


def unselect_waived(check: SuiteCheck) -> SuiteCheck:
    """Return the check for a model that already lacks the waived rules. Raises UsageError if it selects only those."""
    if isinstance(check, PropertyCheck) and check.properties:
        kept = tuple(name for name in check.properties if rule_of(name) not in check.waived)
        if not kept:
            hint = "add other properties to the check, or remove it"
            raise UsageError(f"without the rule {check.properties[0]}, the check has no property left", hint=hint)
        check = replace(check, properties=kept)
    return replace(check, waived=())


def validate_design_choices(checks: Sequence[SuiteCheck]) -> None:
    """Raise UsageError if a suite marks a rule that none of its models has."""
    marked = [check for check in checks if check.origin.notes.design_choices]
    wanted = {rule for check in marked for rule in check.origin.notes.design_choices}
    known: set[str] = set()
    for spec in dict.fromkeys(check.spec for check in marked):
        try:
            known |= rule_names(find_model(spec))
        except QuorateError:
            # Running the check will report this error.
            return
        if known >= wanted:
            return
    for rule in sorted(wanted - known):
        hint = did_you_mean(rule, known) or "name a property, or the message of an `assert` in a method"
        raise UsageError(f'{checks[0].origin.suite}: no model has the design choice "{rule}"', hint=hint)
