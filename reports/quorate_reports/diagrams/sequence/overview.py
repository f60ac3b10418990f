"""The overview of a long trace: the state at a few turning points, and the steps between them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import chain, groupby, pairwise

from quorate_reports.diagrams.sequence.diagram_data import SequenceDiagram

MAX_STEPS_WITHOUT_OVERVIEW = 12
PANEL_COUNT = 5
MAX_CAPTION_LINES = 5
MAX_EVENTS_PER_LINE = 6


@dataclass(frozen=True)
class OverviewPanel:
    """The state after step `last`. The `caption` tells the steps from `first` on, with a line per acting node."""

    first: int
    last: int
    caption: tuple[str, ...]


def build_overview(diagram: SequenceDiagram) -> list[OverviewPanel]:
    """Return the panels, or none if the trace is short or draws no state."""
    if len(diagram.rows) - 1 <= MAX_STEPS_WITHOUT_OVERVIEW or not any(diagram.rows[-1].lane_values):
        return []
    spans = pairwise(_turning_points(diagram))
    return [OverviewPanel(start + 1, end, _caption(diagram, range(start + 1, end + 1))) for start, end in spans]


def _turning_points(diagram: SequenceDiagram) -> list[int]:
    """Return 0, and the last step of each panel."""
    rows = diagram.rows
    points = {0, len(rows) - 1}
    new = next((number for number, row in enumerate(rows) if row.is_new), 0)
    # The states before and after the first new step show what it does.
    writes = (number for number in range(new) if any(v.is_changed for lane in rows[number].lane_values for v in lane))
    points.update((max(writes, default=0), new))
    points.add(diagram.loop or 0)
    while len(points) <= PANEL_COUNT:
        shown = {member for number in points for member in _deciding_members(diagram, number)}
        # A step is worth more if it shows a new member, or is in the middle of a long stretch.
        scores = {
            number: (
                bool(_deciding_members(diagram, number) - shown),
                _importance(diagram, number) * min(number - start, end - number),
            )
            for start, end in pairwise(sorted(points))
            for number in range(start + 1, end)
        }
        points.add(max(scores, key=scores.__getitem__))
    return sorted(points)


def _deciding_members(diagram: SequenceDiagram, number: int) -> set[tuple[str, str]]:
    """Return the members that the deciding enums of a lasso have after a step. Its loop cycles through them."""
    if not diagram.returns:
        return set()
    pairs = zip(chain(*diagram.rows[number].lane_values), chain(*diagram.rows[-1].lane_values), strict=True)
    return {(value.variable, value.text) for value, last in pairs if last.is_blamed and value.kind == "enum"}


def _importance(diagram: SequenceDiagram, number: int) -> int:
    """Rate the state after a step: by its marks, then by whether it changes a variable that decides the verdict."""
    row = diagram.rows[number]
    if row.milestones or row.is_last_write or row.is_new:
        return 8
    deciding = {value.variable for values in diagram.rows[-1].lane_values for value in values if value.is_blamed}
    changed = [value for values in row.lane_values for value in values if value.is_changed]
    if any(value.variable in deciding and value.kind != "enum" for value in changed):
        return 5
    return 2 if changed else 1


def _caption(diagram: SequenceDiagram, numbers: range) -> tuple[str, ...]:
    events = [
        (diagram.rows[number].lane, event)
        for number in numbers
        for event in _events(diagram, number, is_last=number == numbers[-1])
    ]
    lines = []
    for lane, group in groupby(events, key=lambda pair: pair[0]):
        texts = _abridged([text for text, _ in groupby(text for _, text in group)], MAX_EVENTS_PER_LINE)
        name = "" if lane is None else f"{diagram.lanes[lane].name}: "
        lines.append(name + ", ".join(texts))
    return tuple(_abridged(lines, MAX_CAPTION_LINES))


def _events(diagram: SequenceDiagram, number: int, *, is_last: bool) -> Iterator[str]:
    """Describe a step. A prompt delivery is implied by the step that sent the message."""
    row = diagram.rows[number]
    arrow = next((arrow for arrow in diagram.incoming_arrows.get(number, ()) if arrow.status != "read"), None)
    if arrow is None:
        targets = [*row.partners, *(a.target for a in diagram.arrows if a.start == number and a.status != "read")]
        names = dict.fromkeys(diagram.lanes[lane].name for lane in targets if lane is not None)
        yield f"{row.action} to {' '.join(names)}" if names else row.short_call
    elif arrow.status == "lost":
        yield f"{arrow.tag} is lost"
    elif arrow.is_delayed and arrow.start:
        yield f"gets {arrow.tag} of step {arrow.start}{' again' if arrow.status == 'again' else ''}"
    elif is_last or row.is_new:
        yield f"gets {arrow.tag}"
    if arrow is not None and row.lane is not None:
        enums = [value for value in row.lane_values[row.lane] if value.kind == "enum" and value.is_changed]
        for value in (value for value in enums if value.text not in ("True", "False")):
            yield f"becomes {value.text}" if value.is_self_explanatory else f"{value.variable} becomes {value.text}"


def _abridged(items: list[str], limit: int) -> list[str]:
    return items if len(items) <= limit else [items[0], "…", *items[2 - limit :]]
