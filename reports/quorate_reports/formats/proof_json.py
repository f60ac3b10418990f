"""The result of a proof as JSON: keys are stable, new ones may be added."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from quorate.data.errors import Span
from quorate.data.reasons.parameterized import in_words
from quorate.data.results import FoundLemma, ProofResult, PropertyResult, SkippedProperty
from quorate.data.verdict import Inconclusive, Induction, Proof, Vacuous, Violated
from quorate.host.files import portable
from quorate_reports.formats.trace_file import trace_to_data


def proof_result_to_data(result: ProofResult, *, reproduce: str, files: Sequence[Path] = ()) -> dict[str, Any]:
    """A whole proof as JSON objects. `files` are those that were saved, `reproduce` the command that does it again."""
    verdict = result.verdict
    return {
        "model": result.model,
        "parameters": dict(result.parameters),
        "unbounded": list(result.unbounded),
        "tried": list(result.tried),
        "verdict": verdict.name,
        "exit_code": int(result.exit_code),
        "reason": verdict.reason if isinstance(verdict, Inconclusive | Vacuous) else None,
        "properties": [_property(item) for item in result.properties],
        "lemmas": [_property(item) for item in result.lemmas],
        "found": [lemma_to_data(lemma) for lemma in result.found],
        "why_no_lemmas": None if result.why_no_lemmas is None else in_words(result.why_no_lemmas),
        **assumptions_to_data(result),
        "skipped": skipped_to_data(result.skipped),
        "seconds": result.seconds,
        "files": [portable(path) for path in files],
        "reproduce": reproduce,
    }


def assumptions_to_data(result: ProofResult) -> dict[str, Any]:
    """Return the bounds that the proofs rest on, and the step failures that they do not exclude."""
    return {
        "bounds": [
            {"kind": one.kind, "condition": one.condition, "place": _place(one.span), "lifted_by": list(one.lifted_by)}
            for one in result.bounds
        ],
        "possible_failures": [
            {"action": one.action, "kind": one.kind, "place": _place(one.span), "variable": one.variable}
            for one in result.possible_failures
        ],
    }


def skipped_to_data(skipped: Sequence[SkippedProperty]) -> list[dict[str, str]]:
    """Return the properties that `prove` does not decide."""
    return [{"name": one.name, "kind": one.kind} for one in skipped]


def _place(span: Span | None) -> str | None:
    return None if span is None else portable(span.place())


def lemma_to_data(lemma: FoundLemma) -> dict[str, str]:
    """A lemma that a search found, as a JSON object."""
    return {
        "name": lemma.name,
        "source": lemma.source,
        "condition": lemma.condition,
        "sentence": lemma.sentence,
    }


def proof_to_data(proof: Proof | None) -> dict[str, Any] | None:
    """The proof of one property as JSON objects; None of what has none."""
    if proof is None:
        return None
    return {
        "status": proof.status,
        "k": proof.k,
        "for_any": proof.for_any,
        "bounds": list(proof.bounds),
        "possible_failures": list(proof.possible_failures),
        "seconds": proof.seconds,
        "lemmas": list(proof.lemmas),
        "cti": None if proof.cti is None else _induction(proof.cti),
        "actions": [
            {"action": one.action, "status": one.status, "seconds": one.seconds, "reason": one.reason or None}
            for one in proof.actions
        ],
        "reason": proof.reason or None,
    }


def _property(item: PropertyResult) -> dict[str, Any]:
    verdict = item.verdict
    return {
        "name": item.name,
        "kind": item.kind,
        "verdict": verdict.name,
        "proof": proof_to_data(item.proof),
        "trace": trace_to_data(verdict.trace) if isinstance(verdict, Violated) else None,
    }


def _induction(cti: Induction) -> dict[str, Any]:
    return {
        "property": cti.property,
        "action": cti.action,
        "reachable": cti.reachable,
        "contradicts": list(cti.contradicts),
        "finding": cti.finding,
        "trace": trace_to_data(cti.trace),
    }
