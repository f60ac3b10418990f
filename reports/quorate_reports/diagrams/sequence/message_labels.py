"""The choice of the fields that label each message of a diagram."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from quorate.data.trace import RECIPIENT_FIELDS, Data
from quorate_reports.diagrams.sequence.message_matching import is_message
from quorate_reports.text.values import format_value, printable

SENDER_FIELDS = ("src", "sender", "source", "frm", "from_")


class DrawnMessage(NamedTuple):
    """A message with the names of the nodes at the two ends of its arrow, each None if it is not a node."""

    message: Data
    source: str | None
    target: str | None


class MessageLabel(NamedTuple):
    """A message's type, the `fields` that its arrow does not imply, and the fewest of them that distinguish it."""

    tag: str
    fields: str
    short_fields: str


def label_messages(messages: Sequence[DrawnMessage]) -> list[MessageLabel]:
    """Return a label for each message. Different messages between the same two lanes get different labels."""
    by_tag = dict[str, dict[int, DrawnMessage]]()
    labels = dict[int, MessageLabel]()
    for index, drawn in enumerate(messages):
        if is_message(drawn.message):
            by_tag.setdefault(drawn.message["tag"], {})[index] = drawn
        else:
            labels[index] = MessageLabel(format_value(drawn.message), "", "")
    for tag, group in by_tag.items():
        shown = _shown_fields(list(group.values()))
        distinguishing = _distinguishing_fields(shown)
        for index, fields in zip(group, shown, strict=True):
            short = (text for name, text in fields.items() if name in distinguishing)
            labels[index] = MessageLabel(printable(tag), ", ".join(fields.values()), ", ".join(short))
    return [labels[index] for index in range(len(messages))]


def _shown_fields(group: Sequence[DrawnMessage]) -> list[dict[str, str]]:
    """Format the fields of messages of one type, except those that declare the ends of the arrow."""

    def is_implied(name: str) -> bool:
        values = [drawn.message["value"].get(name) for drawn in group]
        if name in SENDER_FIELDS:
            return None not in values and values == [drawn.source for drawn in group]
        return name in RECIPIENT_FIELDS and None not in values and values == [drawn.target for drawn in group]

    implied = set(filter(is_implied, {name for drawn in group for name in drawn.message["value"]}))
    return [
        {
            name: f"{printable(name)}={format_value(value)}"
            for name, value in message["value"].items()
            if name not in implied
            and (name, value) not in (("src", source), ("dst", target), ("src", None), ("dst", None))
        }
        for message, source, target in group
    ]


def _distinguishing_fields(messages: Sequence[Mapping[str, str]]) -> list[str]:
    """Return a minimal set of fields in which all different `messages` differ, preferring fields with short values."""

    def count_distinct(names: Sequence[str]) -> int:
        return len({tuple(fields.get(name) for name in names) for fields in messages})

    def longest_value(name: str) -> int:
        return max(len(fields.get(name, "")) - len(name) for fields in messages)

    kept = list(dict.fromkeys(name for fields in messages for name in fields))
    total = count_distinct(kept)
    for name in sorted(kept, key=longest_value)[::-1]:
        if count_distinct(rest := [other for other in kept if other != name]) == total:
            kept = rest
    return kept
