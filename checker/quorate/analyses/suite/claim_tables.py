"""The form of claims in a baseline: one table for all the claims of a check that share their evidence and scope."""

from __future__ import annotations

import itertools
import re
from collections.abc import Mapping, Sequence
from typing import Any

from quorate.analyses.suite.claims import ClaimScope, Evidence, Fingerprinted, SuiteClaim
from quorate.data.proof_scope import ParameterRange
from quorate.host.files import portable_path


class DefinitionTable:
    """The fingerprints of a baseline, stored once for all its checks. A key is a name, numbered if ambiguous."""

    def __init__(self) -> None:
        self.entries: dict[str, str] = {}

    def key(self, subject: Fingerprinted) -> str:
        """Add a fingerprint if it is new, and return its key."""
        value = " ".join((subject.digest, *subject.variables))
        keys = (subject.name if number == 1 else f"{subject.name} #{number}" for number in itertools.count(1))
        return next(key for key in keys if self.entries.setdefault(key, value) == value)


def claims_to_tables(claims: Sequence[SuiteClaim], definitions: DefinitionTable) -> list[dict[str, Any]]:
    tables: dict[str, dict[str, Any]] = {}
    for claim in claims:
        scope = {key: value for key, value in claim.scope.to_data(definitions.key).items() if value}
        shared = {"model": portable_path(claim.model), "evidence": claim.evidence.value, **scope}
        table = tables.setdefault(repr(shared), {**shared, "subjects": []})
        table["subjects"].append(definitions.key(claim.subject))
    return list(tables.values())


def parse_claims(tables: Sequence[Mapping[str, Any]], definitions: Mapping[str, str]) -> tuple[SuiteClaim, ...]:
    """Invert `claims_to_tables`. Raises AttributeError, KeyError, TypeError or ValueError for a damaged table."""

    def look_up(key: str) -> Fingerprinted:
        digest, *variables = definitions[key].split()
        return Fingerprinted(re.sub(r" #\d+$", "", key), digest, tuple(variables))

    claims = []
    for table in tables:
        scope = ClaimScope(
            fixed=dict(table.get("fixed", {})),
            free=tuple(_parse_range(name, limits) for name, limits in table.get("free", {}).items()),
            conditions=tuple(table.get("conditions", ())),
            faults=table.get("faults", ""),
            bounds=tuple(map(look_up, table.get("bounds", ()))),
            fairness=tuple(map(look_up, table.get("fairness", ()))),
            possible_failures=tuple(table.get("possible_failures", ())),
            assumptions=tuple(table.get("assumptions", ())),
        )
        claims += [
            SuiteClaim(table["model"], look_up(key), Evidence(table["evidence"]), scope) for key in table["subjects"]
        ]
    return tuple(claims)


def _parse_range(name: str, limits: Mapping[str, Any]) -> ParameterRange:
    numbers = {key: int(value) for key, value in limits.items()}
    return ParameterRange(name, numbers.get("minimum"), numbers.get("maximum"))
