"""The top-level keys of a suite file that supply what the summary cannot derive from results."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from quorate.analyses.suite.config_schema import as_list
from quorate.data.errors import UsageError, did_you_mean
from quorate.data.lenient_parsing import normalize_if_identifier, normalize_name

NOTE_KEYS = ("titles", "wording", "assumptions", "not_checked", "design_choices", "waived")


@dataclass(frozen=True)
class SuiteNotes:
    """A suite author's notes: the display `titles` of highlighted properties, the main `assumptions` of the models,
    what is `not_checked`, the rules that are `design_choices`, and those of them that are `waived`."""

    titles: Mapping[str, str] = field(default_factory=dict)
    assumptions: tuple[str, ...] = ()
    not_checked: tuple[str, ...] = ()
    design_choices: tuple[str, ...] = ()
    waived: tuple[str, ...] = ()
    wording: Mapping[str, str] = field(default_factory=dict)
    """The plain words for a parameter, for some settings or for an assumption, in the short summary."""


def parse_notes(path: Path, data: Mapping[str, Any], highlight: list[str]) -> SuiteNotes:
    """Parse the notes of the suite file `path`, whose content is `data`. Raises UsageError for an invalid value."""
    titles = _parse_table(path, data, "titles", example='agreement = "Paxos agreement"')
    titles = {normalize_name(name): title for name, title in titles.items()}
    for name in titles:
        if name not in highlight:
            hint = did_you_mean(name, highlight) or "add it to `highlight`"
            raise UsageError(f"{path}: {name} has a title, but is not highlighted", hint=hint)
    notes = SuiteNotes(
        titles,
        assumptions=_parse_phrases(path, data, "assumptions"),
        not_checked=_parse_phrases(path, data, "not_checked"),
        design_choices=tuple(map(normalize_if_identifier, _parse_phrases(path, data, "design_choices"))),
        waived=tuple(map(normalize_if_identifier, _parse_phrases(path, data, "waived"))),
        wording=_parse_table(path, data, "wording", example='max_term = "term"'),
    )
    for rule in notes.design_choices:
        if rule in highlight:
            raise UsageError(
                f"{path}: {rule} is highlighted, so it cannot be a design choice", hint="list it only once"
            )
    for rule in notes.waived:
        if rule not in notes.design_choices:
            hint = did_you_mean(rule, notes.design_choices) or "only the rules in `design_choices` can be waived"
            raise UsageError(f'{path}: "{rule}" is waived, but is not a design choice', hint=hint)
    return notes


def _parse_table(path: Path, data: Mapping[str, Any], key: str, example: str) -> dict[str, str]:
    table = data.get(key, {})
    if not isinstance(table, dict) or not all(map(_is_phrase, table.values())):
        raise UsageError(f"{path}: {key} must map names to nonempty strings", hint=f"write {key} = {{ {example} }}")
    return table


def _parse_phrases(path: Path, data: Mapping[str, Any], key: str) -> tuple[str, ...]:
    phrases = as_list(data.get(key, []))
    if not all(map(_is_phrase, phrases)):
        raise UsageError(f"{path}: {key} must be a list of nonempty strings", hint=f'write {key} = ["a short phrase"]')
    return tuple(phrases)


def _is_phrase(value: Any) -> bool:
    return isinstance(value, str) and bool(value.strip())
