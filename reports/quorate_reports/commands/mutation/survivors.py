"""The `--survivors` file: reviewed surviving mutants, each with the reason why no property kills it."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.analyses.suite.config import read_toml, require_list
from quorate.analyses.suite.config_schema import format_parameter
from quorate.data.errors import UsageError, did_you_mean

if TYPE_CHECKING:
    from quorate.analyses.mutation.mutants import Mutant
    from quorate.analyses.mutation.mutation_testing import MutationScore

TOP_LEVEL_KEYS = ("parameters", "at_most", "survivor")
ENTRY_KEYS = ("method", "was", "now", "why")
type MutantKey = tuple[str, str, str]
"""A mutant's method name, removed lines and added lines, without indentation."""


@dataclass(frozen=True)
class AcceptedSurvivors:
    """The mutants that are allowed to survive, each with a reason, and the settings for the mutation run."""

    reasons: Mapping[MutantKey, str] = field(default_factory=dict)
    parameters: Mapping[str, str] = field(default_factory=dict)
    max_mutants: int | None = None

    def reason_for(self, mutant: Mutant) -> str | None:
        return self.reasons.get(mutant_key(mutant))

    def find_stale(self, score: MutationScore) -> list[MutantKey]:
        """Return the entries that match no surviving mutant, or an empty list if only a sample of mutants was run."""
        if score.skipped:
            return []
        surviving = {mutant_key(result.mutant) for result in score.results if result.status in ("survived", "unknown")}
        return [key for key in self.reasons if key not in surviving]


def mutant_key(mutant: Mutant) -> MutantKey:
    """Return a key that identifies a mutant independently of its line number."""
    hunks = mutant.hunks()
    removed = [line for old, _ in hunks for line in old]
    added = [line for _, new in hunks for line in new]
    return mutant.method, _strip_lines("\n".join(removed)), _strip_lines("\n".join(added))


def read_survivors(path: Path) -> AcceptedSurvivors:
    """Read a TOML file with optional `at_most` and `[parameters]`, and `[[survivor]]` tables with `method`, `was` and
    `now` (the lines before and after the mutation) and `why`. Raise UsageError naming any invalid entry."""
    data = read_toml(path)
    for key in data:
        if key not in TOP_LEVEL_KEYS:
            hint = did_you_mean(key, TOP_LEVEL_KEYS) or f"use one of {', '.join(TOP_LEVEL_KEYS)}"
            raise UsageError(f"{path}: unknown key {key}", hint=hint)
    parameters, max_mutants = data.get("parameters", {}), data.get("at_most")
    if not isinstance(parameters, dict) or not isinstance(max_mutants, int | None) or isinstance(max_mutants, bool):
        raise UsageError(f"{path}: parameters must be a table, and at_most an integer")
    if max_mutants is not None and max_mutants < 1:
        raise UsageError(f"{path}: at_most must be at least 1", hint="remove it to check all mutants")
    reasons = {}
    entries = require_list(path, data.get("survivor", []), dict, "each survivor must be a [[survivor]] table")
    for number, entry in enumerate(entries, start=1):
        mutant, reason = _parse_survivor(entry, f"{path}, survivor {number}")
        if mutant in reasons:
            raise UsageError(f"{path}, survivor {number}: this mutant is listed twice")
        reasons[mutant] = reason
    return AcceptedSurvivors(reasons, {name: format_parameter(v) for name, v in parameters.items()}, max_mutants)


def _parse_survivor(entry: Mapping[str, Any], source: str) -> tuple[MutantKey, str]:
    for key, v in entry.items():
        if key not in ENTRY_KEYS or not isinstance(v, str):
            raise UsageError(f"{source}: {key} = {v!r} is invalid", hint=f"give strings for {', '.join(ENTRY_KEYS)}")
    missing = [part for part in ENTRY_KEYS if part not in entry]
    if missing or not entry["why"].strip():
        raise UsageError(f"{source}: `{missing[0] if missing else 'why'}` is missing")
    return (entry["method"], _strip_lines(entry["was"]), _strip_lines(entry["now"])), " ".join(entry["why"].split())


def _strip_lines(text: str) -> str:
    return "\n".join(line.strip() for line in text.strip().splitlines())
