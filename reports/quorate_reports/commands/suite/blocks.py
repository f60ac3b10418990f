"""The short form of a summary: one block for a model whose listed properties are all proved for any size."""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial

from quorate.analyses.suite.claim import EvidenceKind
from quorate.data.errors import join_names
from quorate.data.nouns import name_words
from quorate_reports.commands.suite.evidence import REDELIVERY, PropertyEvidence
from quorate_reports.commands.suite.plain_scopes import describe_plainly
from quorate_reports.commands.suite.scopes import Configuration, as_grids, describe_largest
from quorate_reports.text.values import printable


@dataclass(frozen=True)
class SummaryBlock:
    """A `subject`, such as "Raft", with its `properties`. Each of the `entries` is a label and its text."""

    subject: str
    properties: str
    entries: tuple[tuple[str, str], ...]


def fits_one_block(own: Sequence[PropertyEvidence], evidence: Sequence[PropertyEvidence]) -> bool:
    """Return True if a model's properties have the same proof and searches, and no other model reports on them."""
    names = {item.name for item in own}
    is_alone = sum(item.name in names for item in evidence) == len(own)
    return is_alone and all(map(_needs_no_row, own)) and len(set(map(_coverage, own))) == 1


def _needs_no_row(item: PropertyEvidence) -> bool:
    """Return True for a proved property whose row has no verdict that a block lacks: "sampled", or "within bounds"."""
    is_sampled = any(claim.evidence is EvidenceKind.SAMPLED for claim in item.claims)
    is_bounded = any(claim.evidence is EvidenceKind.SEARCHED and claim.scope.bounds for claim in item.claims)
    is_proved = item.is_settled and item.is_proved_for_any_size
    return is_proved and not is_sampled and (item.is_proved_generally or not is_bounded)


def _coverage(item: PropertyEvidence) -> Hashable:
    """Return the facts that a block states once for all its properties."""
    searches = frozenset(frozenset(values.items()) for values in item.completed_searches)
    proofs = frozenset(frozenset(scope.fixed.items()) for scope in item.proofs)
    return item.describe_proofs(), proofs, searches, bool(item.searched)


def summary_block(
    label: str, own: Sequence[PropertyEvidence], searched: Sequence[Configuration], omitted: Sequence[str]
) -> SummaryBlock:
    """Return the block of the model `label`, with the largest `searched` configurations and its `omitted` topics."""
    subject, titles = subject_and_titles(label, own)
    describe = partial(describe_plainly, model=own[0].model, wording=own[0].check.origin.notes.wording)
    delivery = {engine: [REDELIVERY] for item in own for engine in item.engines_assuming_delivery}
    proofs = own[0].proofs
    free = [parameter.name for parameter in proofs[0].free if parameter.maximum is None]
    options = (
        describe(grid, free=free, conditions=delivery.get("proof", ()))
        for grid in as_grids([scope.fixed for scope in proofs])
    )
    sizes = own[0].describe_proved_sizes() + own[0].proof_caveats
    entries = [("proved", ", ".join(filter(None, [sizes, "; and ".join(options)])))]
    largest = describe_largest(searched, partial(describe, conditions=delivery.get("search", ())))
    entries += [("" if number else "searched", phrase) for number, phrase in enumerate(largest)]
    entries += [("assumes", "; ".join(_assumptions(own, titles))), ("unchecked", ", ".join(omitted))]
    shown = tuple((name, printable(text)) for name, text in entries if text)
    return SummaryBlock(printable(subject), printable(", ".join(titles)), shown)


def subject_and_titles(label: str, own: Sequence[PropertyEvidence]) -> tuple[str, list[str]]:
    """Split off a word of the model's name that starts all titles, as in "Raft log matching", or else use `label`."""
    titles = [item.check.origin.notes.titles.get(item.name, item.name) for item in own]
    first_words, _, remainders = zip(*(title.partition(" ") for title in titles), strict=True)
    # Without a shared word such as "No", the titles would mean something else.
    is_name = first_words[0].lower() in map(str.lower, (label, *name_words(label)))
    if len(titles) > 1 and len(set(first_words)) == 1 and is_name and all(remainders):
        return first_words[0], list(remainders)
    return label, titles


def _assumptions(own: Sequence[PropertyEvidence], titles: Sequence[str]) -> Iterator[str]:
    """Yield the assumptions of all properties, and then those that only some need."""
    wording = own[0].check.origin.notes.wording
    assumed = [[wording.get(phrase, phrase) for phrase in item.model_assumptions] for item in own]
    common = [phrase for phrase in assumed[0] if all(phrase in phrases for phrases in assumed)]
    if common:
        yield join_names(common)
    by_extras: dict[str, list[str]] = {}
    for phrases, title in zip(assumed, titles, strict=True):
        if extras := [phrase for phrase in phrases if phrase not in common]:
            by_extras.setdefault(join_names(extras), []).append(title)
    for text, names in by_extras.items():
        yield f"for {join_names(names)}, {'also ' if common else ''}{text}"
