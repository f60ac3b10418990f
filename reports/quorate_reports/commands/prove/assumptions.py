"""The lines that qualify a proof: its bounds, the step failures that it does not exclude, and skipped properties."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path

from quorate.data.errors import Span, listed
from quorate.data.results import PossibleFailure, ProofBound, ProofResult, SkippedProperty
from quorate_reports.text.console import TextPage
from quorate_reports.text.values import printable

FAILURES = {
    "assert": "an assert",
    "range": "a value out of range",
    "index": "an index out of range",
    "key": "a missing key",
    "none": "a use of None",
    "capacity": "an exceeded capacity",
    "division": "a division by zero",
    "empty": "min() or max() of nothing",
    "overflow": "an integer overflow",
}
KINDS = {"reachable": "reachability", "refines": "refinement"}


def write_assumptions(page: TextPage, result: ProofResult) -> None:
    """Write what the proofs assume and what they leave out."""
    for line in (*_bound_lines(result.bounds), *_failure_lines(result), *skipped_lines(result.skipped)):
        page.line(printable(line), indent=2, hang=2)


def skipped_lines(skipped: Sequence[SkippedProperty]) -> list[str]:
    """Return the line that names the skipped properties by kind, if there are any."""
    groups: dict[str, list[str]] = {}
    for prop in skipped:
        groups.setdefault(KINDS.get(prop.kind, "liveness"), []).append(printable(prop.name))
    names = "; ".join(f"{', '.join(names)} ({kind})" for kind, names in groups.items())
    return [f"Skipped, use `quorate check`: {names}"] if groups else []


def _bound_lines(bounds: Sequence[ProofBound]) -> Iterator[str]:
    if restricting := [_bound(bound) for bound in bounds if not bound.lifted_by]:
        yield f"Bounds, beyond which nothing is proved: {listed(restricting)}"
    if lifted := [_bound(bound) for bound in bounds if bound.lifted_by]:
        yield f"Bounds proved for every value, so no restriction: {listed(lifted)}"


def _bound(bound: ProofBound) -> str:
    return f"@constraint {bound.condition}" if bound.kind == "constraint" else bound.condition + _at(bound.span)


def _failure_lines(result: ProofResult) -> Iterator[str]:
    if failures := [_failure(one) for one in result.possible_failures if one.variable is None]:
        yield f"Not proved that no step fails: z3 does not exclude {listed(failures)}"
    if variables := [one.variable for one in result.possible_failures if one.variable is not None]:
        yield f"Capacities are not checked for any number: {listed(variables)}"


def _failure(failure: PossibleFailure) -> str:
    return f"{FAILURES.get(failure.kind, 'a failure')} in {failure.action}{_at(failure.span)}"


def _at(span: Span | None) -> str:
    return "" if span is None else f" ({Path(span.path).name}:{span.line})"
