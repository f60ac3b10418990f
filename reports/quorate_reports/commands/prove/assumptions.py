"""The caveats of a proof report: bounds, runtime errors that were not excluded, and skipped properties."""

from collections.abc import Iterator, Sequence
from pathlib import Path

from quorate.data.errors import Diagnostic, Span, join_names
from quorate.data.nouns import pluralize
from quorate.data.proof_results import ProofBound, ProofResult, SkippedProperty
from quorate.data.proof_scope import ProofScope
from quorate.data.reasons.parameterized import ConsecutionUnproved, InitiationUnproved, describe_proof_gap
from quorate.data.reasons.unproved import QueryTimedOut, StepLimitReached
from quorate.data.verdict import Violated
from quorate_reports.commands.prove.validation import validation_remarks
from quorate_reports.text.console import TextPage
from quorate_reports.text.values import format_parameters, printable

FAILURE_DESCRIPTIONS = {
    "assert": "a failed assert",
    "range": "a value out of range",
    "index": "an index out of range",
    "key": "a missing key",
    "none": "a use of None",
    "capacity": "an exceeded capacity",
    "division": "a division by zero",
    "empty": "min(), max() or next() of an empty collection",
    "unassigned": "a variable left unassigned",
    "overflow": "an integer overflow",
}
PROPERTY_KIND_LABELS = {"reachable": "reachability", "refines": "refinement", "invariant": "linearizability"}
HIGHER_LIMIT = 'To raise the limit, pass `--query-time 5m`, or set `query_time = "5m"` in the check of a suite'


def write_assumptions(page: TextPage, result: ProofResult, *, verbose: bool = False) -> None:
    """Write the scope and bounds of a proof, and the failures and properties that it does not cover."""
    # The report explains these two cases in more detail.
    obstacles = () if result.tried or result.false_elsewhere else obstacle_lines(result)
    lines = (*_scope_lines(result.scope), *obstacles, *_bound_lines(result.bounds), *failure_lines(result))
    for line in (*lines, *proof_remarks(result, verbose=verbose), *skipped_property_lines(result.skipped)):
        page.line(printable(line), indent=2, hang=2)


def format_skipped_count(result: ProofResult) -> str:
    """Return the end of a passing headline, which counts the properties that the proof does not cover."""
    return f"; {pluralize(len(result.skipped), 'property', 'properties')} skipped" if result.skipped else ""


def skipped_property_lines(skipped: Sequence[SkippedProperty]) -> list[str]:
    """Return a report line that lists the skipped properties by kind, or no lines if none were skipped."""
    groups: dict[str, list[str]] = {}
    for prop in skipped:
        groups.setdefault(PROPERTY_KIND_LABELS.get(prop.kind, "liveness"), []).append(printable(prop.name))
    names = "; ".join(f"{', '.join(names)} ({kind})" for kind, names in groups.items())
    return [f"Skipped, use `quorate check`: {names}"] if groups else []


def proof_remarks(result: ProofResult, *, with_uses: bool = True, verbose: bool = False) -> Iterator[str]:
    """Yield the `uses` to add, the findings of translation validation, and the steps that were cut short."""
    if with_uses:
        yield from map(str, result.incomplete_uses)
    if result.omits_losses and result.lemmas and with_uses:
        yield "Losses cannot affect the goals, so the lemmas are proved for a network that keeps every message"
    for lemma in result.lemmas if result else ():
        if isinstance(lemma.verdict, Violated):
            yield f"The lemma {lemma.name} is false, and the proof does without it"
    if not isinstance(result.verdict, Violated) and (query := next(_queries_at_limit(result), None)):
        yield f"z3 gave up at its limit on {query}. {HIGHER_LIMIT}"
    yield from validation_remarks(result, verbose=verbose)
    if result.cut_short:
        yield f"Cut short: {join_names(result.cut_short)}"


def obstacle_lines(result: ProofResult) -> Iterator[str]:
    """Yield the reasons why a passing proof covers only one value of some parameters."""
    names: dict[str, list[str]] = {}
    for name, obstacle in result.obstacles.items() if result else ():
        if (finding := result.false_elsewhere) is not None:
            cause = f"{finding.property} is false with {format_parameters(finding.values)}"
        elif isinstance(obstacle, Diagnostic):
            cause = obstacle.message + _location(obstacle.span)
        else:
            cause = f"the proof failed at {describe_proof_gap(obstacle)}"
        names.setdefault(cause, []).append(name)
    for cause, fixed in names.items():
        yield f"Other values of {join_names(fixed)} were tried, but {cause}"


def _queries_at_limit(result: ProofResult) -> Iterator[str]:
    """Describe the queries whose limit may have cost the proof, a part of its scope, or an assumption."""
    is_refuted = result.missing_lemma or result.false_elsewhere or any(o.trace for o in result.diagnosis.obligations)
    for gap in () if is_refuted else (*result.gaps[:1], *result.obstacles.values()):
        match gap:
            case ConsecutionUnproved(name, action, StepLimitReached() | QueryTimedOut()):
                yield f"{name} after {action}"
            case InitiationUnproved(name, StepLimitReached() | QueryTimedOut()):
                yield f"{name} in the base case"
    for failure in () if is_refuted and not result else result.possible_failures:
        if failure.is_at_limit:
            yield f"whether {failure.action} can fail{_location(failure.span)}"


def _scope_lines(scope: ProofScope) -> Iterator[str]:
    if scope.free:
        yield f"Scope: {', '.join([*map(str, scope.free), *scope.conditions])}"


def _bound_lines(bounds: Sequence[ProofBound]) -> Iterator[str]:
    if restricting := [_format_bound(bound) for bound in bounds if not bound.lifted_by]:
        yield f"The proof holds only within these bounds: {join_names(restricting)}"
    if lifted := [_format_bound(bound) for bound in bounds if bound.lifted_by]:
        yield f"These bounds do not restrict the proof, which covers all their values: {join_names(lifted)}"


def _format_bound(bound: ProofBound) -> str:
    return f"@constraint {bound.condition}" if bound.kind == "constraint" else bound.condition + _location(bound.span)


def failure_lines(result: ProofResult) -> Iterator[str]:
    """Yield the failures and overflows that the proof does not rule out, each with its action and line."""
    # Several actions may reach one line through a helper.
    actions: dict[tuple[str, str], dict[str, None]] = {}
    for failure in result.possible_failures:
        if failure.variable is None:
            actions.setdefault((failure.kind, _location(failure.span)), {})[failure.action] = None
    failures = [
        f"{FAILURE_DESCRIPTIONS.get(kind, 'a failure')} in {' or '.join(names)}{location}"
        for (kind, location), names in actions.items()
    ]
    if failures:
        yield f"Not proved that no step fails: z3 cannot rule out {join_names(failures)}"
    overflows = [failure for failure in result.possible_failures if failure.variable is not None]
    if places := [f"{failure.variable} in {failure.action}{_location(failure.span)}" for failure in overflows]:
        yield f"The parameterized proof does not rule out an exceeded capacity of {join_names(places)}"


def _location(span: Span | None) -> str:
    return "" if span is None else f" ({Path(span.path).name}:{span.line})"
