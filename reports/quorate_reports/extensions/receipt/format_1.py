"""A receipt's results in format 1, whose keys and wording are frozen.

A receipt stores some claims only as sentences. To verify an old one, the recomputed results are worded as its release
would have worded them. Equal results then give equal sentences, and an edited sentence is still noticed. A result that
format 1 could not express keeps its current wording, so it confirms nothing.
"""

import copy
from collections.abc import Mapping, Sequence
from typing import Any

from quorate.data.errors import join_names
from quorate.data.nouns import pluralize
from quorate.extensions.receipt import receipt_caveats as caveats
from quorate.extensions.receipt import receipt_findings as findings
from quorate.extensions.receipt.code_evidence import ConformanceEvidence
from quorate.extensions.receipt.results import MutationSummary, Receipt
from quorate_reports.extensions.receipt.compare import KEYS_SINCE_FORMAT_2
from quorate_reports.extensions.receipt.rows import action_coverage, describe_mutant
from quorate_reports.text.values import printable

FAULTS = {
    "crash": "what happens if somebody crashes",
    "partition": "what happens if some cannot reach the others for a while",
    "loss": "what happens if a message is lost",
    "duplication": "what happens if a message comes twice",
}


def to_format_1(receipt: Receipt, current: Mapping[str, Any]) -> dict[str, Any]:
    """Convert `current`, the JSON data of `receipt`, to format 1."""
    data = {key: copy.deepcopy(value) for key, value in current.items() if key not in KEYS_SINCE_FORMAT_2}
    # Format 1 stated every proof without assumptions.
    if not any((data["design"]["proof_assumptions"] or {}).values()):
        del data["design"]["proof_assumptions"]
    for test in data["code"]:
        del test["files"]
    for row in data["rows"]:
        if row["topic"] == "teeth" and receipt.mutation is not None:
            row["says"] = printable(_summarize_mutation(receipt.mutation))
        elif row["topic"] == "code" and row["says"]:
            row["says"] = printable(_summarize_tests(receipt.evidence))
    for entry, finding in zip(data["doubts"], receipt.findings, strict=True):
        entry["says"], entry["help"] = _describe_finding(finding)
    # The covered files already show which code the tests ran.
    listed = (caveat for caveat in receipt.caveats if not isinstance(caveat, caveats.OtherCodeUntested))
    data["not_said"] = list(map(_describe_caveat, listed))
    return data


def _summarize_mutation(stats: MutationSummary) -> str:
    if not stats.tried:
        return "there is no step whose text could be wrong"
    score = f"{100 * stats.killed / stats.tried:.0f} % of {pluralize(stats.tried, 'small mistake')} would be noticed"
    return score if stats.survivor is None else f"{score}; not this one: {describe_mutant(stats.survivor.mutant)}"


def _summarize_tests(tests: Sequence[ConformanceEvidence]) -> str:
    seen, hidden, unobserved = action_coverage(tests)
    coverage = f"{len(seen)} of {len(seen) + len(unobserved)} kinds of steps were seen"
    if not unobserved:
        coverage = f"all {len(seen)} kinds of steps were seen" if len(seen) > 1 else "its one kind of step was seen"
    summary = f"{pluralize(sum(test.runs for test in tests), 'schedule')}; {coverage}"
    return f"{summary}, and {join_names(sorted(hidden))} may happen at any time" if hidden else summary


def _describe_caveat(caveat: caveats.ReceiptCaveat) -> str:
    match caveat:
        case caveats.FaultNotModeled(kind):
            return FAULTS[kind]
        case caveats.NoLivenessProperty():
            return "whether anything ever gets done"
        case caveats.LargerSizesUnchecked(parameters):
            return f"whether it holds with more than {_format_parameters(parameters)}"
        case caveats.BeyondBoundsUnchecked(bounds):
            return f"what happens far behind the bound{'s' * (len(bounds) > 1)} {join_names(bounds)}"
        case caveats.DisabledActions(actions):
            return f"what {join_names(actions)} would do, which a parameter switches off"
        case caveats.DeclaredViolation(broken, parameters, name):
            return f"what to do with {_format_parameters(parameters)}, where {broken} fails, as {name} says"
        case caveats.VacuousAtThisSize(properties):
            return f"whether {join_names(properties)} holds: with these parameters it cannot fail"
        case caveats.NoKillsInSample(properties, tried):
            return f"whether {join_names(properties)} would notice a mistake: none of {tried} did harm to it"
        case caveats.NoConformanceTests():
            return "whether the code does what the design says"
    return caveats.describe_caveat(caveat)


def _describe_finding(finding: findings.ReceiptFinding) -> tuple[str, str | None]:
    """Return the sentence and the hint of a finding."""
    stronger_property = "say what must not happen, in words that a wrong step could break"
    match finding:
        case findings.DeadActions(actions):
            return f"{join_names(actions)} can never happen", "mend its require, or take it out"
        case findings.NoFalsifiableProperty():
            return "nothing is promised that a step could break", stronger_property
        case findings.HiddenByBound(broken, bound):
            hint = "mend the design, or say with require why the step cannot happen"
            return f"{broken} fails right behind the bound {bound}", hint
        case findings.ViolatedAtLargerParameter(broken, parameters):
            values = ", ".join(f"{name!r}: {value!r}" for name, value in parameters.items())
            declaration = f"too_many = violates({broken!r}, found_at={{{values}}})"
            hint = f"fix the design; or, if it is not meant for that, say so in the model: {declaration}"
            return f"{broken} fails with {_format_parameters(parameters)}", hint
        case findings.TrueByDefinition(properties):
            verb = "is" if len(properties) == 1 else "are"
            return f"{join_names(properties)} {verb} true by definition, whatever the steps do", stronger_property
        case findings.KillsNoMutants(properties, tried):
            verb = "notices" if len(properties) == 1 else "notice"
            return f"{join_names(properties)} {verb} none of {tried} small mistakes", stronger_property
    return _describe_test_finding(finding)


def _describe_test_finding(finding: findings.ReceiptFinding) -> tuple[str, str | None]:
    match finding:
        case findings.NoMonitoredTests(files):
            hint = "write a test with @schedules, or take it out of --code"
            return f"no test in {join_names(files)} has a model as its judge", hint
        case findings.MonitoredByOtherModel(test, model):
            return f"{test} is judged by another model, {model}", None
        case findings.SingleSchedule(test):
            hint = "put `await pause(...)` into the stand-ins, on each side of a read"
            return f"{test} runs the same each time: nothing in it takes time", hint
        case findings.StepsOnlyFromTest(test):
            hint = "report steps where they take effect: in the code, or in a stand-in that the code calls"
            return f"{test} takes all steps itself, and never calls the code", hint
        case findings.ActionsNotExercised(actions):
            return f"the code never took {join_names(actions)}", "let a test do that, too"
        case findings.UnreportedActions(actions):
            hint = "report them with step(...), and take them out of `hidden`"
            return f"nobody says when the code takes {join_names(actions)}, on which a promise rests", hint
    return findings.describe_finding(finding), findings.finding_hint(finding)


def _format_parameters(parameters: Mapping[str, object]) -> str:
    return join_names([f"{name}={value}" for name, value in parameters.items()])
