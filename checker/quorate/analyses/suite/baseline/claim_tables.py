"""The form of claims in a baseline: one table for all the claims of a check that share their evidence and scope."""

from collections.abc import Mapping, Sequence
from typing import Any

from quorate.analyses.suite.claim import ClaimScope, EvidenceKind, Fingerprinted, SuiteClaim
from quorate.data.proof_scope import ParameterRange
from quorate.host.files import portable_path


def claims_to_tables(claims: Sequence[SuiteClaim]) -> list[dict[str, Any]]:
    tables: dict[str, dict[str, Any]] = {}
    for claim in claims:
        scope = {key: value for key, value in claim.scope.to_data(format_fingerprint).items() if value}
        if claim.scope.setting:
            scope["setting"] = dict(claim.scope.setting)
        shared = {"model": portable_path(claim.model), "evidence": claim.evidence.value, **scope}
        table = tables.setdefault(repr(shared), {**shared, "subjects": []})
        table["subjects"].append(format_fingerprint(claim.subject))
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
            bounds=tuple(map(parse_fingerprint, table.get("bounds", ()))),
            fairness=tuple(map(parse_fingerprint, table.get("fairness", ()))),
            possible_failures=tuple(table.get("possible_failures", ())),
            assumptions=tuple(table.get("assumptions", ())),
            setting={key: str(value) for key, value in table.get("setting", {}).items()},
        )
        claims += [
            SuiteClaim(table["model"], parse_fingerprint(key), EvidenceKind(table["evidence"]), scope)
            for key in table["subjects"]
        ]
    return tuple(claims)


def _parse_range(name: str, limits: Mapping[str, Any]) -> ParameterRange:
    numbers = {key: int(value) for key, value in limits.items()}
    return ParameterRange(name, numbers.get("minimum"), numbers.get("maximum"))


def format_fingerprint(subject: Fingerprinted) -> str:
    """Return `name # digest variables @steps`. Each record repeats it, so that git can merge records independently."""
    return " ".join((subject.name, "#", subject.digest, *subject.variables, *(f"@{step}" for step in subject.steps)))


def parse_fingerprint(text: str) -> Fingerprinted:
    name, fingerprint = text.rsplit(" # ", 1)
    digest, *words = fingerprint.split()
    steps = tuple(word[1:] for word in words if word.startswith("@"))
    return Fingerprinted(name, digest, tuple(word for word in words if not word.startswith("@")), steps)
