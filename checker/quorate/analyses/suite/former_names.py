"""Migration of the suites and baselines that call an instance of a property `served(n1)` instead of `served(c1)`.

Up to version 1.6, the name of an instance had the former names of its nodes (see `NodeType.former_prefix`).
"""

import re
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import replace

from quorate.analyses.suite.baseline.lock_file import CheckRecord
from quorate.analyses.suite.checks import PropertyCheck, SuiteCheck
from quorate.data.errors import QuorateError
from quorate.language.loading.property_selection import renamed_properties

FORMER_INSTANCE_NAME = re.compile(r"\w+\(.*\b(n[1-9][0-9]*|party)\b.*\)")


def with_current_names(checks: Sequence[SuiteCheck]) -> list[SuiteCheck]:
    """Rename the properties that checks expect to be violated, highlight or give a title.

    Their `properties` stay, because they are part of a record's key. `select_properties` accepts the former names.
    """
    highlighted = _renamings(checks, {name for check in checks for name in check.origin.highlight})
    migrated = []
    for check in checks:
        highlight = tuple(highlighted.get(name, name) for name in check.origin.highlight)
        titles = {highlighted.get(name, name): title for name, title in check.origin.notes.titles.items()}
        notes = replace(check.origin.notes, titles=titles)
        current = replace(check, origin=replace(check.origin, highlight=highlight, notes=notes))
        if isinstance(current, PropertyCheck) and (name := current.violates):
            current = replace(current, violates=_renamings([check], [name]).get(name, name))
        migrated.append(current)
    return migrated


def with_current_record_names(record: CheckRecord, check: SuiteCheck) -> CheckRecord:
    """Rename the properties in the counts and claims of a check's record."""
    counts, claims = record.counts, record.claims
    names = [*(counts.properties if counts else ()), *(claim.subject.name for claim in claims or ())]
    renamed = _renamings([check], names)
    if not renamed:
        return record
    if counts is not None:
        verdicts = {renamed.get(name, name): verdict for name, verdict in counts.properties.items()}
        counts = replace(counts, properties=verdicts, property=renamed.get(counts.property or "", counts.property))
    if claims is not None:
        claims = tuple(
            replace(claim, subject=replace(claim.subject, name=renamed.get(claim.subject.name, claim.subject.name)))
            for claim in claims
        )
    return replace(record, counts=counts, claims=claims)


def _renamings(checks: Iterable[SuiteCheck], names: Iterable[str]) -> dict[str, str]:
    """Return the renamed properties of the checks' models, which are loaded only if one of `names` may be former."""
    renamed: dict[str, str] = {}
    if not any(map(FORMER_INSTANCE_NAME.fullmatch, names)):
        return renamed
    for check in checks:
        if isinstance(check, PropertyCheck):
            # Running the check will report an error in its model.
            with suppress(QuorateError):
                renamed |= renamed_properties(check.load_instance()._meta.model_properties())
    return renamed
