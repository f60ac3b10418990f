"""The captions of the overview: the steps between two panels, with a line for each run of steps by one node."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby, pairwise, product
from typing import NamedTuple

from quorate.data.nouns import name_words
from quorate_reports.diagrams.sequence.diagram_data import SequenceDiagram
from quorate_reports.diagrams.sequence.lane_values import LaneValue

MAX_LINES = 5
MAX_EVENTS_PER_LINE = 6
MAX_VALUE_CHARS = 30
FAULT_WORDS = frozenset({"crash", "crashes", "restart", "restarts", "reboot"})
"""The words by which a model's own action names a fault."""


class Phrase(NamedTuple):
    """An event or a line of a caption. Abridging never omits one that `is_kept`."""

    text: str
    is_kept: bool = False
    is_implied: bool = False


class Captions:
    def __init__(self, diagram: SequenceDiagram) -> None:
        self._diagram = diagram
        self._contradicted = _contradicted_writes(diagram)

    def lines(self, numbers: range) -> tuple[str, ...]:
        """Return the caption of the steps `numbers`."""
        rows = self._diagram.rows
        events = [(rows[number].lane, event) for number in numbers for event in self._events(number, numbers)]
        named = [(lane, event.text) for lane, event in events if not event.is_implied]
        # A count such as "gets Ack 3 times" must include the implied deliveries.
        counted = {first for first, second in pairwise(named) if first == second}
        events = [(lane, event) for lane, event in events if not event.is_implied or (lane, event.text) in counted]
        lines = []
        for lane, group in groupby(events, key=lambda pair: pair[0]):
            phrases = list(_counted(event for _, event in group))
            name = "" if lane is None else f"{self._diagram.lanes[lane].name}: "
            text = name + ", ".join(_abridged(phrases, MAX_EVENTS_PER_LINE))
            lines.append(Phrase(text, any(phrase.is_kept for phrase in phrases)))
        return tuple(_abridged(lines, MAX_LINES))

    def _events(self, number: int, numbers: range) -> Iterator[Phrase]:
        """Describe one of the steps `numbers`. A delivery is implied if one of them has sent the message."""
        diagram = self._diagram
        row = diagram.rows[number]
        arrows = diagram.incoming_arrows.get(number, ())
        arrow = next((arrow for arrow in arrows if arrow.status not in ("read", "lost")), None)
        lost = [arrow.tag for arrow in arrows if arrow.status == "lost"]
        is_fault = row.failure is not None or not FAULT_WORDS.isdisjoint(name_words(row.action))
        is_cause = row.is_new or row.is_last_write or is_fault or bool(row.remark) or number in self._contradicted
        if arrow is None:
            names = " ".join(diagram.lanes[lane].name for lane in row.partners)
            # A loss is told by its message. Any other step that empties a link is the reason for the loss.
            if row.failure != "loss" or not lost:
                yield Phrase(f"{row.action} to {names}" if names else row.short_call, is_cause or bool(lost))
        elif arrow.status == "ignored" and not row.remark:
            yield Phrase(f"ignores {arrow.tag} {arrow.cause}".rstrip(), is_cause or bool(arrow.cause))
        elif arrow.status == "again" or (arrow.is_delayed and arrow.start and arrow.start < numbers[0]):
            again = " again" if arrow.status == "again" else ""
            yield Phrase(f"gets {arrow.tag} of step {arrow.start or 0}{again}", is_cause)
        else:
            yield Phrase(f"gets {arrow.tag}", is_cause, is_implied=number != numbers[-1] and not is_cause)
        yield from (Phrase(f"{tag} is lost", is_kept=True) for tag in lost)
        if (value := self._contradicted.get(number)) is not None:
            yield Phrase(f"sets {value.variable} to {value.text} in step {number}", is_kept=True)
        if arrow is not None and row.lane is not None:
            enums = [value for value in row.lane_values[row.lane] if value.kind == "enum" and value.is_changed]
            for value in (value for value in enums if value.text not in ("True", "False")):
                subject = "" if value.is_self_explanatory else f"{value.variable} "
                yield Phrase(f"{subject}becomes {value.text}", is_cause)


def _contradicted_writes(diagram: SequenceDiagram) -> dict[int, LaneValue]:
    """Return the earlier steps that a faulty step contradicts, such as a broken promise, each with a value it wrote.

    Each is the previous write of a value that the faulty step changes, or that disables it in the previous version.
    A step is *faulty* if the model's previous version would not take it (`is_new`). If none is, the last step counts.
    """
    rows = diagram.rows
    faulty = [number for number, row in enumerate(rows) if row.is_new] or [len(rows) - 1]
    writes: dict[int, LaneValue] = {}
    for number, lane in product(faulty, range(len(diagram.lanes))):
        for *history, value in zip(*(row.lane_values[lane] for row in rows[: number + 1]), strict=True):
            is_suspect = value.is_edited or (value.is_blamed and value.is_changed)
            step = max((step for step, earlier in enumerate(history) if earlier.is_changed), default=0)
            # The caption already names a new enum member, and it attributes each event to the acting node.
            is_worth_naming = value.kind != "enum" and rows[step].lane == lane
            if is_suspect and is_worth_naming and len(history[step].text) <= MAX_VALUE_CHARS:
                writes.setdefault(step, history[step])
    return writes


def _counted(phrases: Iterable[Phrase]) -> Iterator[Phrase]:
    """Merge each series of equal phrases."""
    for text, group in groupby(phrases, key=lambda phrase: phrase.text):
        marks = [phrase.is_kept for phrase in group]
        yield Phrase(f"{text} {len(marks)} times" if marks[1:] else text, any(marks))


def _abridged(phrases: Sequence[Phrase], limit: int) -> Iterator[str]:
    """Yield the texts. Of more than `limit`, yield the first, the last few and the kept ones, and "…" for each gap."""
    tail = 0 if len(phrases) <= limit else len(phrases) - (limit - 2)
    shown = [(place == 0 or place >= tail or phrase.is_kept, phrase.text) for place, phrase in enumerate(phrases)]
    for is_shown, group in groupby(shown, key=lambda pair: pair[0]):
        yield from (text for _, text in group) if is_shown else ["…"]
