"""The rounds of a run, such as terms or ballots. They are read from the trace alone, so a stored trace has them too."""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from quorate.data.trace import Trace
from quorate_reports.diagrams.sequence.message_matching import is_message
from quorate_reports.diagrams.sequence.tracked_variables import TrackedVariable

MIN_STAMPED_SHARE = 0.75
"""The share of its nodes' messages that must carry a variable's value. A request may repeat an older round."""


def round_starts(trace: Trace, groups: Sequence[Sequence[TrackedVariable]]) -> tuple[int, ...]:
    """Return the steps that raise the highest round of any node.

    Each of the `groups` is a variable, with one value per node. The round is an integer that never falls, and that
    stamps the messages of its node. Of several, it is the one that stamps the most messages.
    """
    stamps = [(list(_stamps(trace, group)), group) for group in groups if all(map(_never_falls, group))]
    candidates = [(sum(marks), group) for marks, group in stamps if sum(marks) > MIN_STAMPED_SHARE * len(marks)]
    if not candidates:
        return ()
    _, chosen = max(candidates, key=lambda candidate: candidate[0])
    highest = [max(values) for values in zip(*(tracked.history for tracked in chosen), strict=True)]
    return tuple(number for number in range(1, len(highest)) if highest[number] > highest[number - 1])


def _never_falls(tracked: TrackedVariable) -> bool:
    is_integer = all(type(value) is int for value in tracked.history)
    return is_integer and all(before <= after for before, after in pairwise(tracked.history))


def _stamps(trace: Trace, group: Sequence[TrackedVariable]) -> Iterator[bool]:
    """Yield, for each message that a node of the group sends, whether a field has the node's value."""
    by_node = {tracked.owner: tracked for tracked in group}
    for number, step in enumerate(trace.steps):
        if step.node in by_node:
            value = by_node[step.node].history[number]
            for message in filter(is_message, step.sent):
                yield any(type(field) is int and field == value for field in message["value"].values())
