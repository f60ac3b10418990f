"""Routing of a sequence diagram's arrows.

A message leaves its step, descends in a track next to the sender's lane, and turns toward the receiver in the row that
receives it. Labels stay clear of the tracks, so no arrow crosses a label.
"""

from collections.abc import Sequence

from quorate_reports.diagrams.sequence.diagram_data import MessageArrow
from quorate_reports.diagrams.sequence.shapes import Rect, Shape, Stroke

LANE_WIDTH = 12
FIRST_TRACK, TRACK_SPACING = 20, 7
MAX_TRACKS = 6
"""The limit on the tracks on one side of a lane. Further messages share the last one."""
STUB_LENGTH = 22
"""The horizontal length of the arrow of a message that reaches no lane."""


def is_stub(arrow: MessageArrow) -> bool:
    """Return True if an arrow ends next to its sender, because the message reaches no lane."""
    if arrow.status == "lost" or arrow.target is None:
        return True
    return arrow.end is None and (arrow.status != "ignored" or arrow.source in (None, arrow.target))


def home_lane(arrow: MessageArrow) -> int:
    """Return the lane along which an arrow descends: the sender's or, if that is unknown, the receiver's."""
    return (arrow.target or 0) if arrow.source is None else arrow.source


def departure_side(arrow: MessageArrow) -> int:
    """Return the side of its home lane (-1 left, 1 right) on which an arrow descends."""
    return -1 if arrow.target is not None and arrow.target < home_lane(arrow) else 1


def label_gap(arrow: MessageArrow) -> int:
    """Return the lane to the right of which an arrow's label is placed."""
    home = home_lane(arrow)
    if is_stub(arrow) or arrow.target is None:
        return home - (departure_side(arrow) < 0)
    return arrow.target - (arrow.target > home)


class Tracks:
    """The assignment of messages to tracks. The messages that one step sends to one side share a track."""

    def __init__(self, arrows: Sequence[MessageArrow]) -> None:
        last_rows: dict[tuple[int, int, int], int] = {}
        for arrow in arrows:
            if arrow.source is not None or is_stub(arrow):
                key = self._key(arrow)
                last_rows[key] = max(last_rows.get(key, 0), arrow.last_row)
        self._last_rows = last_rows
        self._busy_until: dict[tuple[int, int], list[int]] = {}
        self._numbers: dict[tuple[int, int, int], int] = {}
        # Assigning in order of arrival puts short messages next to the lane.
        for key in sorted(last_rows, key=lambda key: (last_rows[key], -key[0])):
            start, lane, side = key
            busy = self._busy_until.setdefault((lane, side), [])
            number = next((n for n, row in enumerate(busy) if row < start), min(len(busy), MAX_TRACKS - 1))
            busy[number : number + 1] = [last_rows[key]]
            self._numbers[key] = number

    @staticmethod
    def _key(arrow: MessageArrow) -> tuple[int, int, int]:
        return arrow.start or 0, home_lane(arrow), departure_side(arrow)

    def offset(self, arrow: MessageArrow) -> float:
        """Return the signed distance from the center of an arrow's home lane to its track."""
        return departure_side(arrow) * (FIRST_TRACK + TRACK_SPACING * self._numbers.get(self._key(arrow), 0))

    def is_clear(self, lane: int, side: int, row: int) -> bool:
        """Return True if no message descends on one side of a lane in a row."""
        return not any(key[1:] == (lane, side) and key[0] <= row <= last for key, last in self._last_rows.items())

    def clearance(self, lane: int, side: int) -> float:
        """Return the distance from the center of a lane at which labels may begin on one side."""
        count = len(self._busy_until.get((lane, side), ()))
        return FIRST_TRACK + TRACK_SPACING * count if count else LANE_WIDTH / 2 + 10


def descending_wire(x: float, y: float, offset: float, end_x: float, end_y: float) -> Stroke:
    """Return the line from the step at (x, y) down the track at `offset`, and from there horizontally to the end."""
    run = end_x - x - offset
    slope = min(12, end_y - y)
    radius = min(6, end_y - y - slope, abs(run) / 3)
    turn = radius if run > 0 else -radius
    descent = f"l{offset:.0f} {slope:.0f} v{end_y - y - slope - radius:.0f}"
    return Stroke("wire", x, y, f"{descent} q0 {radius:.0f} {turn:.0f} {radius:.0f} h{run - turn:.0f}")


def arrowhead(status: str, x: float, y: float, direction: int) -> Stroke:
    """Return the mark at the end of an arrow that points right (1) or left (-1). Its shape depends on `status`."""
    back = -9 * direction
    match status:
        case "lost":
            return Stroke("cross", x + back, y - 4, f"l{-back} 9 m0 -9 l{back} 9")
        case "ignored":
            return Stroke("stop", x, y - 7, f"v14 m{back / 3:.0f} -7 l{back} -4 v8 z")
        case "read":
            return Stroke("hollow tip", x, y, f"l{back * 2 / 3:.0f} -4 l{back * 2 / 3:.0f} 4 l{-back * 2 / 3:.0f} 4 z")
        case "call":
            return Stroke("wire", x + back, y - 5, f"l{-back} 5 l{back} 5")
    return Stroke("hollow tip" if status == "in flight" else "tip", x, y, f"l{back} -4 v8 z")


def straight_arrow(status: str, x: float, end_x: float, y: float) -> list[Shape]:
    return [Stroke("wire", x, y, f"h{end_x - x:.0f}"), arrowhead(status, end_x, y, 1 if end_x > x else -1)]


def call_arrow(x: float, end_x: float, y: float, *, is_idle: bool) -> list[Shape]:
    """Return the arrow of a call, which is dashed if the call changes nothing at the callee."""
    wire, head = straight_arrow("call", x, end_x, y)
    return [wire._replace(css="wire idle dashed"), head._replace(css="wire idle")] if is_idle else [wire, head]


def pull_arrow(x: float, end_x: float, y: float) -> list[Shape]:
    """Return the arrow from a node that a step reads, which has a hollow dot, to the node that takes the step."""
    return [*straight_arrow("call", x, end_x, y), Rect("dot hollow", x - 4, y - 4, 8, 8, 4)]


def link(x: float, end_x: float, y: float, *, is_write: bool) -> list[Shape]:
    """Return the line from a step to a variable that it writes, or to another node that takes part in it."""
    end = Rect("written", end_x - 3, y - 3, 6, 6) if is_write else Rect("dot hollow", end_x - 4, y - 4, 8, 8, 4)
    return [Stroke("link" if is_write else "wire", x, y, f"h{end_x - x:.0f}"), end]


def open_start(x: float, y: float) -> Rect:
    """Return the ring at the start of a message that was sent before the trace began."""
    return Rect("hollow tip", x - 4, y - 4, 8, 8, 4)
