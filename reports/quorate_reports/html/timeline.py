"""A sequence diagram as a single column of steps, for screens that are too narrow for its lanes."""

from dataclasses import dataclass

from quorate_reports.diagrams.sequence.diagram_data import MessageArrow, SequenceDiagram
from quorate_reports.diagrams.sequence.lane_values import LaneValue
from quorate_reports.diagrams.sequence.text_values import drawn_values
from quorate_reports.text.values import Change


@dataclass(frozen=True)
class TimelineEntry:
    """Template data for one row of a diagram.

    `actors` names the lanes of the step: "s1", or "s1 → s2" for a call or a delivery. `values` holds, by lane name, the
    text and the CSS class of each value that the row draws. `changes` are those that no lane shows. `stutters`
    marks the state in which a lasso stays forever.
    """

    label: str
    actors: str
    call: str
    highlight: str
    is_last_write: bool
    is_new: bool
    messages: tuple[str, ...]
    values: dict[str, list[tuple[str, str]]]
    changes: tuple[Change, ...]
    milestones: tuple[str, ...]
    stutters: bool


def build_timeline(diagram: SequenceDiagram) -> tuple[TimelineEntry, ...]:
    return tuple(_build_entry(diagram, number) for number in range(len(diagram.rows)))


def _build_entry(diagram: SequenceDiagram, number: int) -> TimelineEntry:
    row = diagram.rows[number]
    incoming = diagram.incoming_arrows.get(number, ())
    senders = [arrow.source for arrow in incoming if arrow.status not in ("read", "lost")][:1]
    senders += [row.callee] * row.is_pull
    lanes = dict.fromkeys(lane for lane in (*senders, row.lane, *row.partners) if lane is not None)
    messages = [_describe_arrival(diagram, arrow) for arrow in incoming]
    messages += [_describe_send(diagram, arrow) for arrow in diagram.arrows if arrow.start == number]
    values = dict[str, list[tuple[str, str]]]()
    for lane, text, value in drawn_values(diagram, number):
        values.setdefault(diagram.lanes[lane].name, []).append((text, _value_class(value)))
    actors = " → ".join(diagram.lanes[lane].name for lane in lanes)
    return TimelineEntry(
        label=row.label,
        # The lane of a step that runs on no node may be named after its action.
        actors="" if actors == row.action else actors,
        call=row.short_call,
        highlight=row.highlight,
        is_last_write=row.is_last_write,
        is_new=row.is_new,
        messages=tuple(dict.fromkeys(messages)),
        values=values,
        changes=row.changes,
        milestones=row.milestones,
        stutters=number == diagram.loop and not diagram.returns,
    )


def _describe_arrival(diagram: SequenceDiagram, arrow: MessageArrow) -> str:
    if arrow.status == "lost":
        return f"✗ {arrow.label}{_addressee(diagram, arrow)} is lost"
    return f"{'reads' if arrow.status == 'read' else 'receives'} {arrow.label}"


def _describe_send(diagram: SequenceDiagram, arrow: MessageArrow) -> str:
    outcome = f"lost in step {arrow.end}" if arrow.status == "lost" else arrow.outcome
    return f"sends {arrow.label}{_addressee(diagram, arrow)}{outcome and f' ({outcome})'}"


def _addressee(diagram: SequenceDiagram, arrow: MessageArrow) -> str:
    return "" if arrow.target is None or arrow.status == "read" else f" to {diagram.lanes[arrow.target].name}"


def _value_class(value: LaneValue) -> str:
    if value.is_blamed:
        return "blamed"
    return "last-write" if value.is_last_write else ""
