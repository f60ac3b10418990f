"""The overview of a long trace: the state at a few turning points, and the steps between them."""

from collections.abc import Collection
from dataclasses import dataclass
from itertools import chain, pairwise

from quorate_reports.diagrams.sequence.diagram_data import MessageArrow, SequenceDiagram
from quorate_reports.diagrams.sequence.overview_caption import Captions

MAX_STEPS_WITHOUT_OVERVIEW = 12
MIN_PANELS, MAX_PANELS = 5, 10
MAX_ROUND_PANELS = 6
MIN_ROUND_STEPS = 3
"""A shorter round, such as a timeout that is directly followed by another, shares the panel of the next one."""
MAX_MESSAGES = 2


@dataclass(frozen=True)
class OverviewPanel:
    """The state after step `last`. The `caption` tells the steps from `first` on, with a line per acting node."""

    first: int
    last: int
    caption: tuple[str, ...]
    messages: tuple[MessageArrow, ...] = ()
    """The messages of these steps that the edit has changed, or whose delivery wrote a deciding value."""


def build_overview(diagram: SequenceDiagram, max_short: int = MAX_STEPS_WITHOUT_OVERVIEW) -> list[OverviewPanel]:
    """Return the panels, or none if the trace has at most `max_short` steps or draws no state."""
    if len(diagram.rows) - 1 <= max_short or not any(diagram.rows[-1].lane_values):
        return []
    spans = (range(start + 1, end + 1) for start, end in pairwise(_turning_points(diagram)))
    captions = Captions(diagram)
    return [OverviewPanel(span[0], span[-1], captions.lines(span), _key_messages(diagram, span)) for span in spans]


def _key_messages(diagram: SequenceDiagram, numbers: range) -> tuple[MessageArrow, ...]:
    def rank(arrow: MessageArrow) -> tuple[bool, bool, int]:
        """An edited step matters most, and then the earliest write of a deciding value: later steps follow from it."""
        is_edited = any(diagram.rows[number].is_new for number in numbers if number in (arrow.start, arrow.end))
        is_write = arrow.end is not None and diagram.rows[arrow.end].is_last_write
        return is_edited, is_write, -(arrow.end or 0)

    received = [arrow for arrow in diagram.arrows if arrow.end in numbers and arrow.is_deciding]
    if len(received) > MAX_MESSAGES:
        # A part of the messages that a guard counts would mislead.
        received = [arrow for arrow in received if arrow.status != "read"]
    # Of a broadcast, one message is enough.
    sent = {arrow.tag: arrow for arrow in diagram.arrows[::-1] if _is_edited_send(diagram, arrow, numbers)}
    chosen = sorted(dict.fromkeys((*sent.values(), *received)), key=rank)[-MAX_MESSAGES:]
    return tuple(sorted(chosen, key=lambda arrow: (arrow.end or 0) if arrow in received else (arrow.start or 0) + 0.5))


def _is_edited_send(diagram: SequenceDiagram, arrow: MessageArrow, numbers: range) -> bool:
    """Return True if a new step sends a message that the comparison names, or if no drawn value explains the step."""
    if arrow.start is None or arrow.start not in numbers or not diagram.rows[arrow.start].is_new:
        return False
    values = chain(*diagram.rows[arrow.start].lane_values)
    is_named = diagram.divergence is not None and arrow.tag in diagram.divergence.summary
    return is_named or not any(value.is_edited and value.is_changed for value in values)


def _turning_points(diagram: SequenceDiagram) -> list[int]:
    """Return 0, and the last step of each panel."""
    rows = diagram.rows
    points = {0, len(rows) - 1}
    new = next((number for number, row in enumerate(rows) if row.is_new), 0)
    # The states before and after the first new step show what it does.
    writes = (number for number in range(new) if any(v.is_changed for lane in rows[number].lane_values for v in lane))
    points.update((max(writes, default=0), new))
    points.add(diagram.loop or 0)
    points.update(_round_ends(diagram, points))
    while len(points) <= MIN_PANELS or (len(points) <= MAX_PANELS and _crowded_steps(diagram, points)):
        shown = {member for number in points for member in _deciding_members(diagram, number)}
        crowded = _crowded_steps(diagram, points)
        # The criteria of a step, by priority. The last one prefers the middle of a long stretch.
        scores = {
            number: (
                bool(_deciding_members(diagram, number) - shown),
                number in crowded,
                _writes_deciding_data(diagram, number),
                _importance(diagram, number) * min(number - start, end - number),
            )
            for start, end in pairwise(sorted(points))
            for number in range(start + 1, end)
        }
        points.add(max(scores, key=scores.__getitem__))
    return sorted(points)


def _round_ends(diagram: SequenceDiagram, points: Collection[int]) -> list[int]:
    """Return the last step of each round that has enough steps since the previous turning point."""
    ends: list[int] = []
    for start in diagram.round_starts:
        previous = max(point for point in (*points, *ends) if point < start)
        if start - 1 - previous >= MIN_ROUND_STEPS:
            ends.append(start - 1)
    return ends[-MAX_ROUND_PANELS:]


def _crowded_steps(diagram: SequenceDiagram, points: Collection[int]) -> set[int]:
    """Return the deliveries that write a deciding value, in the panels that have no room for all of them."""
    writes = [
        arrow.end
        for arrow in diagram.arrows
        if arrow.end is not None and arrow.status != "read"
        if diagram.rows[arrow.end].is_last_write or diagram.rows[arrow.end].highlight != "plain"
    ]
    by_panel = ({number for number in writes if start < number <= end} for start, end in pairwise(sorted(points)))
    return {number for numbers in by_panel if len(numbers) > MAX_MESSAGES for number in numbers}


def _writes_deciding_data(diagram: SequenceDiagram, number: int) -> bool:
    """Return True for the last write of a deciding value. A caption is enough for a new role or round."""
    values = chain(*diagram.rows[number].lane_values)
    is_data = any(value.is_last_write and value.kind != "enum" for value in values)
    return is_data and number not in diagram.round_starts


def _deciding_members(diagram: SequenceDiagram, number: int) -> set[tuple[str, str]]:
    """Return the members that the deciding enums of a lasso have after a step. Its loop cycles through them."""
    if not diagram.returns:
        return set()
    pairs = zip(chain(*diagram.rows[number].lane_values), chain(*diagram.rows[-1].lane_values), strict=True)
    return {(value.variable, value.text) for value, last in pairs if last.is_blamed and value.kind == "enum"}


def _importance(diagram: SequenceDiagram, number: int) -> int:
    """Rate the state after a step: by its marks, then by whether it changes a variable that decides the verdict."""
    row = diagram.rows[number]
    if row.milestones or row.is_last_write or row.is_new or row.remark:
        return 8
    deciding = {value.variable for values in diagram.rows[-1].lane_values for value in values if value.is_blamed}
    changed = [value for values in row.lane_values for value in values if value.is_changed]
    if any(value.variable in deciding and value.kind != "enum" for value in changed):
        return 5
    return 2 if changed else 1
