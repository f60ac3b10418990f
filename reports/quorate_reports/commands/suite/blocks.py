"""The short form of a summary: one block for a model whose listed properties are all proved for any size."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from quorate.data.errors import join_names
from quorate_reports.commands.suite.evidence import PropertyEvidence
from quorate_reports.text.values import printable


@dataclass(frozen=True)
class SummaryBlock:
    """A `subject`, such as "Raft", with its `properties`. Each of the `entries` is a label and its text."""

    subject: str
    properties: str
    entries: tuple[tuple[str, str], ...]


def fits_one_block(own: Sequence[PropertyEvidence], evidence: Sequence[PropertyEvidence]) -> bool:
    """Return True if the properties of one model have the same proof, and no other model reports on them."""
    names = {item.name for item in own}
    is_alone = sum(item.name in names for item in evidence) == len(own)
    is_proved = all(item.is_settled and item.is_proved_for_any_size for item in own)
    return is_alone and is_proved and len({item.describe_proofs() for item in own}) == 1


def summary_block(
    label: str, own: Sequence[PropertyEvidence], searched: Sequence[str], omitted: Sequence[str]
) -> SummaryBlock:
    """Return the block of the model `label`, with the phrases of its largest searches and its `omitted` topics."""
    subject, titles = _subject_and_titles(label, own)
    options = list(dict.fromkeys(option for item in own for option in item.narrower_options))
    scope = own[0].describe_proofs().removeprefix("proved ")
    entries = [("proved", f"{scope}, with {join_names(options)}" if options else scope)]
    entries += [("" if number else "searched", phrase.removeprefix("on ")) for number, phrase in enumerate(searched)]
    entries += [("assumes", "; ".join(_assumptions(own, titles))), ("unchecked", ", ".join(omitted))]
    shown = tuple((name, printable(text)) for name, text in entries if text)
    return SummaryBlock(printable(subject), printable(", ".join(titles)), shown)


def _subject_and_titles(label: str, own: Sequence[PropertyEvidence]) -> tuple[str, list[str]]:
    """Split off a first word that all titles share, as in "Raft log matching". Otherwise the model is the subject."""
    titles = [item.check.origin.notes.titles.get(item.name, item.name) for item in own]
    first_words, _, remainders = zip(*(title.partition(" ") for title in titles), strict=True)
    if len(titles) > 1 and len(set(first_words)) == 1 and all(remainders):
        return first_words[0], list(remainders)
    return label, titles


def _assumptions(own: Sequence[PropertyEvidence], titles: Sequence[str]) -> Iterator[str]:
    """Yield the assumptions of all properties, and then those that only some need."""
    common = [phrase for phrase in own[0].assumptions if all(phrase in item.assumptions for item in own)]
    if common:
        yield join_names(common)
    by_extras: dict[str, list[str]] = {}
    for item, title in zip(own, titles, strict=True):
        if extras := [phrase for phrase in item.assumptions if phrase not in common]:
            by_extras.setdefault(join_names(extras), []).append(title)
    for phrases, names in by_extras.items():
        yield f"for {join_names(names)}, {'also ' if common else ''}{phrases}"
