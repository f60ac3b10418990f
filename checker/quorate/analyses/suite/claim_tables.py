"""The form of claims in a baseline: one table for all the claims of a check that share their evidence and scope."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from quorate.analyses.suite.claims import ClaimScope, EvidenceKind, Fingerprinted, SuiteClaim
from quorate.data.proof_scope import ParameterRange
from quorate.host.files import portable_path


def claims_to_tables(claims: Sequence[SuiteClaim]) -> list[dict[str, Any]]:
    tables: dict[str, dict[str, Any]] = {}
    for claim in claims:
        scope = {key: value for key, value in claim.scope.to_data(_format_fingerprint).items() if value}
        shared = {"model": portable_path(claim.model), "evidence": claim.evidence.value, **scope}
        table = tables.setdefault(repr(shared), {**shared, "subjects": []})
        table["subjects"].append(_format_fingerprint(claim.subject))
    return list(tables.values())


def parse_claims(tables: Sequence[Mapping[str, Any]]) -> tuple[SuiteClaim, ...]:
    """Invert `claims_to_tables`. Raises AttributeError, KeyError, TypeError or ValueError for a damaged table."""

    claims = []
    for table in tables:
        scope = ClaimScope(
            fixed=dict(table.get("fixed", {})),
            free=tuple(_parse_range(name, limits) for name, limits in table.get("free", {}).items()),
            conditions=tuple(table.get("conditions", ())),
            faults=table.get("faults", ""),
            bounds=tuple(map(_parse_fingerprint, table.get("bounds", ()))),
            fairness=tuple(map(_parse_fingerprint, table.get("fairness", ()))),
            possible_failures=tuple(table.get("possible_failures", ())),
            assumptions=tuple(table.get("assumptions", ())),
        )
        claims += [
            SuiteClaim(table["model"], _parse_fingerprint(key), EvidenceKind(table["evidence"]), scope)
            for key in table["subjects"]
        ]
    return tuple(claims)


def _parse_range(name: str, limits: Mapping[str, Any]) -> ParameterRange:
    numbers = {key: int(value) for key, value in limits.items()}
    return ParameterRange(name, numbers.get("minimum"), numbers.get("maximum"))


def _format_fingerprint(subject: Fingerprinted) -> str:
    """Return `name # digest variables`. Each record repeats it, so that git can merge records independently."""
    return " ".join((subject.name, "#", subject.digest, *subject.variables))


def _parse_fingerprint(text: str) -> Fingerprinted:
    name, fingerprint = text.rsplit(" # ", 1)
    digest, *variables = fingerprint.split()
    return Fingerprinted(name, digest, tuple(variables))
