"""A receipt in words: a row for each thing that it speaks of, with what is known of it and what speaks against it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal, TypeAlias

from quorate.analyses.mutation.mutants import Mutant
from quorate.analyses.receipt.code_evidence import TestedCode
from quorate.analyses.receipt.results import Receipt, Teeth
from quorate.data.errors import listed
from quorate.data.reasons import receipt_findings as doubts
from quorate.data.reasons.receipt_findings import Doubt, NotAllTried, NoticesNothing, TrueByDefinition
from quorate.data.results import ProofResult
from quorate.data.verdict import Holds, HoldsWithinBounds, Proved
from quorate_reports.commands.prove.text import are_all_for_any, for_any, names_for_any
from quorate_reports.text.values import printable
from quorate_reports.text.wording import assuming, count

Topic: TypeAlias = Literal["design", "teeth", "code"]
OF_TEETH = (TrueByDefinition, NoticesNothing, NotAllTried)
LONGEST = 60
"""The most letters of a line of a model that a row shows."""


@dataclass(frozen=True)
class Row:
    """What is known of a topic, the doubts about it, and what to do about each."""

    topic: Topic
    said: str
    doubts: tuple[str, ...] = ()
    cures: tuple[str, ...] = ()

    @property
    def is_good(self) -> bool:
        """True if nothing speaks against it."""
        return not self.doubts


def rows_of(receipt: Receipt) -> list[Row]:
    """The rows of a receipt, without those of which nothing is known."""
    return [
        row
        for row in (
            _row(receipt, "design", _design(receipt)),
            _row(receipt, "teeth", "" if receipt.teeth is None else _teeth(receipt.teeth)),
            _row(receipt, "code", _code(receipt.code)),
        )
        if row.said or row.doubts
    ]


def topic_of(doubt: Doubt) -> Topic:
    """The row that a doubt belongs to."""
    if isinstance(doubt, doubts.OfCode):
        return "code"
    return "teeth" if isinstance(doubt, OF_TEETH) else "design"


def _row(receipt: Receipt, topic: Topic, said: str) -> Row:
    own = [doubt for doubt in receipt.doubts if topic_of(doubt) == topic]
    cures = dict.fromkeys(cure for doubt in own if (cure := doubts.cure(doubt)) is not None)
    return Row(topic, printable(said), tuple(printable(doubts.in_words(doubt)) for doubt in own), tuple(cures))


def _design(receipt: Receipt) -> str:
    result = receipt.check
    if not isinstance(result.verdict, Holds | HoldsWithinBounds):
        return ""
    where = " within its bounds" if isinstance(result.verdict, HoldsWithinBounds) else ""
    proved = "" if receipt.proof is None else _proved(receipt.proof)
    return f"holds in {count(result.states.distinct, 'state')}{where}{proved}"


def _proved(proof: ProofResult) -> str:
    """What a proof adds to a search of all states."""
    some = names_for_any(proof)
    proofs = [item.proof for item in proof.properties if item.proof is not None and item.proof.for_any]
    bounds = list(dict.fromkeys(bound for one in proofs for bound in one.bounds))
    scope = for_any(proof) + assuming(proofs) + (f" (bounds: {listed(bounds)})" if bounds else "")
    if isinstance(proof.verdict, Proved) and are_all_for_any(proof):
        return f", and is proved {scope}"
    return f"; {listed(some)} {'is' if len(some) == 1 else 'are'} proved {scope}" if some else ""


def _teeth(teeth: Teeth) -> str:
    if not teeth.tried:
        return "there is no step whose text could be wrong"
    share = f"{100 * teeth.noticed / teeth.tried:.0f} % of {count(teeth.tried, 'small mistake')} would be noticed"
    return share if teeth.missed is None else f"{share}; not this one: {in_short(teeth.missed.mutant)}"


def _code(tests: Sequence[TestedCode]) -> str:
    judging = [one for one in tests if one.runs]
    if not judging:
        return ""
    seen = {action for one in judging for action, _ in one.callers}
    hidden = {action for one in judging for action in one.hidden} - seen
    never = {action for one in judging for action in one.never} - seen
    kinds = f"{len(seen)} of {len(seen) + len(never)} kinds of steps were seen"
    if not never:
        kinds = f"all {len(seen)} kinds of steps were seen" if len(seen) > 1 else "its one kind of step was seen"
    whole = f"{count(sum(one.runs for one in judging), 'schedule')}; {kinds}"
    return f"{whole}, and {listed(sorted(hidden))} may happen at any time" if hidden else whole


def in_short(mutant: Mutant) -> str:
    """A small mistake in a few words: `stop() without require(self.runs)`."""
    lines = [(" ".join(" ".join(part).split()) for part in change) for change in mutant.changes()]
    was, now = (next(iter(parts), "") for parts in zip(*lines, strict=True))
    if now == "pass":
        return f"{mutant.method}() without {_short(was)}"
    return f"{mutant.method}() with {_short(now)}"


def _short(text: str) -> str:
    return text if len(text) <= LONGEST else f"{text[: LONGEST - 1]}…"
