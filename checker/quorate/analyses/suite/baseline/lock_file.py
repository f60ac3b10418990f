"""Reading and writing of baselines (`quorate.lock`), the recorded results of a suite's checks."""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from quorate.analyses.suite.baseline.claim_tables import (
    claims_to_tables,
    format_fingerprint,
    parse_claims,
    parse_fingerprint,
)
from quorate.analyses.suite.baseline.merge_conflicts import split_conflicts
from quorate.analyses.suite.claim import StepCode, SuiteClaim
from quorate.analyses.suite.config import parse_toml
from quorate.analyses.suite.outcome import BaselineCounts
from quorate.data.errors import UsageError
from quorate.host.input import read_input_text

VERSION = 8
"""Older versions are still compared. Version 7 has other fingerprints of some shipped models. Version 6 also misses
lower constants, fewer faults and dead actions, and version 5 some weakened assertions and detectors."""
FIRST_VERSION = 2
FIRST_VERSION_WITH_CLAIMS = 5
HEADER = "# What the checks of the suite found. Written by `quorate test --update`, to be reviewed like code."
LOSS_PREFIX = "# Lost claim, accepted by --update: "
REGENERATE_HINT = "run `quorate test --update --all` to regenerate it"
MERGE_HINT = "run `quorate test --update-behavior --all`, which keeps the claims of both sides"
COUNT_FIELDS = ("generated", "distinct", "depth", "terminal", "cut")


@dataclass(frozen=True)
class CheckRecord:
    """The record of one check. Only a search has `counts`, and `claims` is None in a record from before version 5."""

    counts: BaselineCounts | None = None
    claims: tuple[SuiteClaim, ...] | None = None
    variables: tuple[str, ...] = ()
    """The model's state variables in declaration order, by which a renamed one is recognized."""
    title: str = ""
    code: StepCode | None = None
    """None in a record from before version 6."""
    is_big: bool = False
    fingerprint_version: int = VERSION
    """The last version with this record's kind of fingerprints: 5, 7 or the current one."""


@dataclass(frozen=True)
class Baseline:
    """The `records` of a suite by check name. `conflicts` has "their" side of those that a merge left ambiguous."""

    records: Mapping[str, CheckRecord] = field(default_factory=dict)
    version: int | None = None
    """None if there is no file."""
    conflicts: Mapping[str, CheckRecord] = field(default_factory=dict)
    damage: str | None = None
    """The reason why an update ignores the existing file."""
    accepted_losses: tuple[str, ...] = ()
    """The sentences for reviewers, oldest first. They are comments, so they are no part of the format."""


def read_baseline(path: Path, *, allows_conflicts: bool = False) -> Baseline:
    """Read a baseline, which is empty if its file is missing. Raises UsageError if it is invalid."""
    if not path.exists():
        return Baseline()
    try:
        text = read_input_text(path)
        sides = split_conflicts(text, path)
        if sides is None:
            return parse_baseline(text, path)
        ours, theirs = (parse_baseline(side, path) for side in sides)
    except UsageError as error:
        raise UsageError(error.message, hint=REGENERATE_HINT) from None
    if not allows_conflicts:
        raise UsageError(f"{path} has an unresolved merge conflict", hint=MERGE_HINT)
    conflicts = {name: record for name, record in theirs.records.items() if ours.records.get(name, record) != record}
    return Baseline({**theirs.records, **ours.records}, ours.version, conflicts, accepted_losses=_accepted_losses(text))


def parse_baseline(text: str, path: Path) -> Baseline:
    data = parse_toml(text, path)
    version = data.get("version")
    if not isinstance(version, int) or not FIRST_VERSION <= version <= VERSION:
        raise UsageError(f"{path} has format version {version!r}; this Quorate reads {FIRST_VERSION} to {VERSION}")
    try:
        tables = data.get("check", [])
        if version == FIRST_VERSION:
            from quorate.analyses.suite.legacy_config import upgrade_baseline_entry

            tables = map(upgrade_baseline_entry, tables)
        records = {table["name"]: _parse_record(table, version) for table in tables}
        return Baseline(records, version, accepted_losses=_accepted_losses(text))
    except KeyError as error:
        problem = f"the key {error.args[0]} is missing"
    except AttributeError, TypeError, ValueError:
        problem = "a value has the wrong type"
    raise UsageError(f"{path} is damaged: {problem}")


def _accepted_losses(text: str) -> tuple[str, ...]:
    return tuple(line.removeprefix(LOSS_PREFIX) for line in text.splitlines() if line.startswith(LOSS_PREFIX))


def _parse_record(table: Mapping[str, Any], version: int) -> CheckRecord:
    if "claims" not in table and "variables" not in table:
        return CheckRecord(_parse_counts(table))
    counts = _parse_counts(table) if "verdict" in table or "digest" in table else None
    claims = parse_claims(table["claims"])
    record = CheckRecord(counts, claims, tuple(table["variables"].split()), str(table.get("title", "")))
    if "code" not in table and "detectors" not in table:
        return replace(record, fingerprint_version=5)
    code = StepCode(tuple(map(parse_fingerprint, table["code"])), tuple(map(parse_fingerprint, table["detectors"])))
    fingerprint_version = 7 if table.get("version", version) <= 7 else VERSION
    return replace(record, code=code, is_big=table.get("size") == "big", fingerprint_version=fingerprint_version)


def _parse_counts(entry: Mapping[str, Any]) -> BaselineCounts:
    return BaselineCounts(
        verdict=entry["verdict"],
        property=entry.get("property"),
        steps=entry.get("steps"),
        **{name: int(entry[name]) for name in COUNT_FIELDS},
        digest=entry["digest"],
        levels=tuple(int(number) for number in entry["levels"]),
        actions={name: (int(enabled), int(generated)) for name, (enabled, generated) in entry["actions"].items()},
        properties=dict(entry["properties"]),
        coverage=dict(entry["coverage"]),
        stopped_early=False,
        is_reduced=False,
        labels={},
        conditional=(),
        corrections=tuple(map(str, entry.get("corrections", ()))),
    )


def format_baseline(records: Mapping[str, CheckRecord], accepted_losses: Sequence[str] = ()) -> str:
    """Serialize a baseline as diff-friendly TOML, sorted by check name and with one value per line."""
    comments = [LOSS_PREFIX + "".join(filter(str.isprintable, sentence)) for sentence in accepted_losses]
    lines = [HEADER, *comments, f"version = {VERSION}"]
    for name in sorted(records):
        lines += ["", "[[check]]", f"name = {_toml_string(name)}", *_format_record(records[name])]
    return "\n".join([*lines, ""])


def _format_record(record: CheckRecord) -> Iterator[str]:
    if record.fingerprint_version == 7:
        # An update keeps the records of the checks that did not run. One of version 5 is recognized by its keys.
        yield "version = 7"
    if record.title:
        yield f"title = {_toml_string(record.title)}"
    if record.claims is not None:
        yield f"variables = {_toml_string(' '.join(record.variables))}"
    if record.is_big:
        yield 'size = "big"'
    if record.code is not None:
        yield f"code = {_toml_value(list(map(format_fingerprint, record.code.actions)))}"
        yield f"detectors = {_toml_value(list(map(format_fingerprint, record.code.detectors)))}"
    if record.claims == ():
        yield "claims = []"
    if record.counts is not None:
        yield from _format_counts(record.counts)
    for table in claims_to_tables(record.claims or ()):
        yield "[[check.claims]]"
        yield from (f"{key} = {_toml_value(value)}" for key, value in table.items())


def _format_counts(counts: BaselineCounts) -> Iterator[str]:
    if counts.is_reduced:
        # The counts depend on the reductions that this version finds.
        counts = replace(
            counts, generated=0, distinct=0, depth=0, terminal=0, cut=0, levels=(), actions={}, coverage={}
        )
    yield f"verdict = {_toml_string(counts.verdict)}"
    if counts.property is not None:
        yield f"property = {_toml_string(counts.property)}"
    if counts.steps is not None:
        yield f"steps = {counts.steps}"
    for key in COUNT_FIELDS:
        yield f"{key} = {getattr(counts, key)}"
    yield f"digest = {_toml_string(counts.digest)}"
    yield f"levels = {list(counts.levels)}"
    if counts.corrections:
        yield f"corrections = [{', '.join(map(_toml_string, counts.corrections))}]"
    yield "[check.actions]"
    for action, numbers in counts.actions.items():
        yield f"{_toml_string(action)} = {list(numbers)}"
    yield "[check.properties]"
    for prop, verdict in counts.properties.items():
        yield f"{_toml_string(prop)} = {_toml_string(verdict)}"
    yield "[check.coverage]"
    for condition, warning in counts.coverage.items():
        yield f"{_toml_string(condition)} = {_toml_string(warning)}"


def _toml_value(value: Any) -> str:
    if isinstance(value, dict):
        return "{" + ", ".join(f"{_toml_string(key)} = {_toml_value(item)}" for key, item in value.items()) + "}"
    if isinstance(value, list) and value:
        return "[\n" + "".join(f"  {_toml_value(item)},\n" for item in value) + "]"
    return _toml_string(value) if isinstance(value, str) else json.dumps(value)


def _toml_string(text: str) -> str:
    """Quote `text` for TOML, which shares JSON's escapes except for surrogate pairs and also requires escaping DEL."""
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")
