"""A sequence diagram as an SVG document that needs nothing beside itself, with a light and a dark look."""

from __future__ import annotations

import textwrap
from collections import Counter
from collections.abc import Sequence
from itertools import pairwise

from quorate_reports.diagrams.sequence.diagram import Arrow, Diagram, DiagramRow
from quorate_reports.diagrams.sequence.labels import CHARACTER, SMALL, box_width, chip, chip_width, short_action
from quorate_reports.diagrams.sequence.layout import (
    BOX,
    GAP,
    LINE,
    MARGIN,
    SMALL_LINE,
    ArrowPath,
    DiagramPositions,
    layout,
)
from quorate_reports.diagrams.sequence.style import STYLE
from quorate_reports.diagrams.text_spans import Line, escape

HEAD = 38
"""The height of the names above the lanes."""
NARROWEST = 460.0
SMALLEST = 0.6
"""How much of its own size a drawing in a page must keep to be legible."""
CLAIM, DOC = 10.4, 7.6
"""The width of a character of the claim, and of what is said of it."""
FEET_AFTER = 12
"""With more rows the names of the lanes stand below them too."""


def sequence_svg(diagram: Diagram) -> str:
    """A sequence diagram as an SVG document. Rows are `<g class="row" data-row="3">` with the number of their step,
    arrows `<g class="arrow …" data-start="1" data-end="3">` with those of the rows they join."""
    return _SvgWriter(diagram).document()


def lanes_svg(diagram: Diagram) -> str:
    """The lanes and columns alone, to stand in a page that says the rest. It is as wide as there is room, and shrinks
    as long as its texts can be read."""
    return _SvgWriter(diagram, has_texts=False).document()


def line(look: str, *points: tuple[float, float]) -> str:
    """A line through points."""
    path = " ".join(f"{'L' if number else 'M'}{x:.0f} {y:.0f}" for number, (x, y) in enumerate(points))
    return f'<path class="{look}" d="{path}"/>'


def text(look: str, x: float, y: float, content: str, anchor: str = "start") -> str:
    """A line of text."""
    at = "" if anchor == "start" else f' text-anchor="{anchor}"'
    named = f' class="{look}"' if look else ""
    return f'<text{named} x="{x:.0f}" y="{y:.0f}"{at}>{escape(content)}</text>'


def block(look: str, x: float, y: float, width: float, height: float, round_by: int = 0) -> str:
    """A rectangle around a middle."""
    corner = f' rx="{round_by}"' if round_by else ""
    left, top = f'x="{x - width / 2:.0f}"', f'y="{y - height / 2:.0f}"'
    return f'<rect class="{look}" {left} {top} width="{width:.0f}" height="{height:.0f}"{corner}/>'


class _SvgWriter:
    """Draws the parts of a diagram where its layout has put them."""

    def __init__(self, diagram: Diagram, *, has_texts: bool = True) -> None:
        self.diagram, self.has_texts = diagram, has_texts
        self.layout: DiagramPositions = layout(diagram, has_notes=has_texts)
        self.width = max(self.layout.width, NARROWEST) if has_texts else self.layout.width
        self.body: list[str] = []
        self.bottom = self.layout.tops[-1]
        self.has_feet = len(diagram.rows) > FEET_AFTER

    def document(self) -> str:
        drawn = self.diagram
        above = self._above()
        self._grounds()
        self._lives()
        self._flags()
        for arrow, path in zip(drawn.arrows, self.layout.paths, strict=True):
            self._arrow(arrow, path)
        # above all wires: what lies under a label is hidden by it
        for arrow, path in zip(drawn.arrows, self.layout.paths, strict=True):
            self._label(arrow, path)
        for number, row in enumerate(drawn.rows):
            self._row(number, row)
        self._loop()
        end = self.bottom + (28 if self.has_feet else 0)
        end = self._below(end) if self.has_texts else self._told(self._legend(), end)
        height = above[-1][1] + HEAD + end
        size = f'viewBox="0 0 {self.width:.0f} {height:.0f}" width="{self.width:.0f}" height="{height:.0f}"'
        if not self.has_texts:
            size += f' style="display:block;max-width:100%;min-width:{self.width * SMALLEST:.0f}px;height:auto"'
        return "\n".join(
            [
                f'<svg xmlns="http://www.w3.org/2000/svg" class="q" {size} role="img">',
                f"<title>{escape(drawn.claim)}</title>",
                f"<style>{STYLE}</style>",
                '<rect class="ground" width="100%" height="100%"/>',
                *(content for content, _ in above if content),
                f'<g transform="translate(0 {above[-1][1] + HEAD:.0f})">',
                *self.body,
                "</g>",
                "</svg>",
                "",
            ]
        )

    # -- above the lanes

    def _above(self) -> list[tuple[str, float]]:
        """What the diagram shows, and what the author says of it: lines, each with the height that it ends at."""
        drawn, y = self.diagram, 12.0
        if not self.has_texts:
            return [("", 0.0)]
        found = [("", y)]
        sign, look = ("✓", "good") if drawn.is_good else ("✗", "bad")
        room = self.width - 2 * MARGIN
        for number, part in enumerate(textwrap.wrap(drawn.claim, int(room / CLAIM) - 2)):
            y += 22
            mark = f'<tspan class="{look}">{sign}</tspan> ' if not number else "  "
            found.append((f'<text class="sans claim" x="{MARGIN}" y="{y:.0f}">{mark}{escape(part)}</text>', y))
        for part in textwrap.wrap(drawn.doc, int(room / DOC)):
            y += 20
            found.append((text("sans doc soft", MARGIN, y, part), y))
        return found

    # -- behind everything

    def _grounds(self) -> None:
        at = self.layout
        if at.columns:
            left, right = at.edges
            self.body.append(block("tint", (left + right) / 2, (self.bottom - 28) / 2, right - left, self.bottom + 28))
        last = self.diagram.rows[-1]
        if last.mood != "plain":
            top = at.tops[-2]
            self.body.append(
                block(f"band {last.mood}", self.width / 2, (top + self.bottom) / 2, self.width, self.bottom - top)
            )

    def _lives(self) -> None:
        """The lanes: a name above, a line down, other where the node is down or apart."""
        at, drawn = self.layout, self.diagram
        for number, x in enumerate(at.lanes):
            changes = dict[float, Counter[str]]()
            for start, end, kind in self._stretches(number):
                changes.setdefault(start, Counter())[kind] += 1
                changes.setdefault(end, Counter())[kind] -= 1
            now = Counter[str]()
            for start, stop in pairwise(sorted({0.0, self.bottom, *changes})):
                now.update(changes.get(start, {}))
                look = "life down" if now["down"] else "life apart" if now["apart"] else "life"
                self.body.append(line(look, (x, start), (x, stop)))
        names = [*(lane.name for lane in drawn.lanes), *(column.name for column in drawn.columns)]
        for x, name in zip((*at.lanes, *at.columns), names, strict=True):
            self.body.append(text("head", x, -10, name, "middle"))
            if self.has_feet:
                self.body.append(text("head", x, self.bottom + 18, name, "middle"))

    def _flags(self) -> None:
        """The lanes of nodes are wide where their flag is up."""
        at, names = self.layout, [lane.name for lane in self.diagram.lanes]
        for flag in self.diagram.flag:
            x = at.lanes[names.index(flag.key)]
            ends = [*at.centres, self.bottom]
            for start, end, is_up in flag.stretches():
                if is_up == "True":
                    top, bottom = ends[start] if start else 0.0, ends[end]
                    self.body.append(block("flag", x, (top + bottom) / 2, 9, bottom - top))

    def _stretches(self, lane: int) -> list[tuple[float, float, str]]:
        """Where a lane is down or apart: from, to and which."""
        centres = self.layout.centres
        return [
            (centres[one.start], self.bottom if one.end is None else centres[one.end], one.kind)
            for one in self.diagram.stretches
            if one.lane == lane
        ]

    # -- arrows

    def _arrow(self, arrow: Arrow, path: ArrowPath) -> None:
        look = arrow.fate.replace(" ", "-")
        start, end = "" if arrow.start is None else arrow.start, "" if arrow.end is None else arrow.end
        self.body.append(f'<g class="arrow {look}" data-start="{start}" data-end="{end}">')
        self.body.append(f"<title>{escape(arrow.full)}</title>")
        self.body.append(line("wire", *path.points))
        if path.opens:
            x, y = path.points[0]
            self.body.append(f'<circle class="open" cx="{x:.0f}" cy="{y:.0f}" r="3.5"/>')
        x, y = path.points[-1]
        if arrow.fate == "lost":
            self.body.append(f'<path class="cross" d="M{x - 5:.0f} {y - 5:.0f} l10 10 m0 -10 l-10 10"/>')
        else:
            back = -9 if path.points[-2][0] < x else 9
            tip = "open" if arrow.fate == "in flight" else "tip"
            corners = f"{x:.0f},{y:.0f} {x + back:.0f},{y - 4:.0f} {x + back:.0f},{y + 4:.0f}"
            self.body.append(f'<polygon class="{tip}" points="{corners}"/>')
        self.body.append("</g>")

    def _label(self, arrow: Arrow, path: ArrowPath) -> None:
        mood = self.diagram.rows[(arrow.start or 0) if arrow.end is None else arrow.end].mood
        halo = "halo" if mood == "plain" else f"halo on-{mood}"
        for number, label in enumerate(path.label):
            kind = f"small soft {halo}" if number else f"small {halo}"
            self.body.append(text(kind, path.label_at[0], path.label_at[1] + SMALL_LINE * number, label, path.anchor))

    # -- rows

    def _row(self, number: int, row: DiagramRow) -> None:
        at, y = self.layout, self.layout.centres[number]
        self.body.append(f'<g class="row {row.mood}" data-row="{number}">')
        self.body.append(text("soft small", MARGIN + at.bracket, y + 4, row.label))
        if row.lane is not None and self.diagram.lanes[row.lane].variable is None:
            self._box(number, row, y)
        elif row.lane is None and number:
            self._pill(row, y)
        for lane, x in enumerate(at.lanes):
            if content := chip(self.diagram, lane, number):
                look = f"box {row.mood}" if row.lane == lane and row.mood != "plain" else "chip"
                look += " guess" if row.lane == lane and row.is_guess else ""
                self.body.append(block(look, x, y, chip_width(content), BOX, 12))
                self.body.append(text("", x, y + 4, content, "middle"))
        for x, column in zip(at.columns, self.diagram.columns, strict=True):
            look = "new value" if column.changes(number) or row.mood != "plain" else "soft"
            self.body.append(text(look, x, y + 4, column.at(number), "middle"))
        self.body += [self._note(content, y + 4 + LINE * place) for place, content in enumerate(at.notes[number])]
        self.body.append("</g>")

    def _box(self, number: int, row: DiagramRow, y: float) -> None:
        lane = row.lane or 0
        x = self.layout.lanes[lane]
        for other in self.diagram.wired(number):
            self.body.append(line("link", (x, y), (self.layout.lanes[other], y)))
            if other in row.partners:
                self.body.append(f'<circle class="dot" cx="{self.layout.lanes[other]:.0f}" cy="{y:.0f}" r="4"/>')
        look: str = row.mood if row.mood != "plain" else "fault" if row.failure else ""
        if not look and not self.diagram.lanes[lane].is_node:
            look = "other"
        look = f"box {look}{' guess' if row.is_guess else ''}".rstrip()
        self.body.append(block(look, x, y, box_width(row), BOX, 4))
        self.body.append(text("", x, y + 4, short_action(row), "middle"))

    def _pill(self, row: DiagramRow, y: float) -> None:
        """A step of the network: on no lane, across all of them where it parts or joins them."""
        at = self.layout
        if row.failure == "loss":
            return
        nodes = self.diagram.nodes
        first, last = at.lanes[0], at.lanes[nodes - 1]
        if row.failure in ("partition", "heal"):
            self.body.append(line("cut", (first - 40, y), (last + 40, y)))
        # between two lanes, not on one
        x = (first + last) / 2 + (at.spacing / 2 if nodes % 2 and nodes > 1 else 0)
        look = f"box {'fault' if row.mood == 'plain' else row.mood}{' guess' if row.is_guess else ''}"
        self.body += [block(look, x, y, box_width(row), BOX, 12), text("", x, y + 4, short_action(row), "middle")]

    def _note(self, pieces: Line, y: float) -> str:
        spans = "".join(f'<tspan class="{mark}">{escape(content)}</tspan>' for content, mark in pieces)
        return f'<text class="small" x="{self.layout.beside:.0f}" y="{y:.0f}" xml:space="preserve">{spans}</text>'

    # -- the end

    def _loop(self) -> None:
        """The bracket around the rows that come again and again."""
        loop = self.diagram.loop
        if loop is None or not self.diagram.returns:
            return
        top, x = self.layout.tops[loop + 1] + 4, MARGIN + 8
        self.body.append(line("loop", (x + 8, top), (x, top), (x, self.bottom - 4), (x + 8, self.bottom - 4)))
        middle = f"translate({x - 6} {(top + self.bottom) / 2:.0f}) rotate(-90)"
        self.body.append(f'<text class="small bad" transform="{middle}" text-anchor="middle">for ever</text>')

    def _below(self, y: float) -> float:
        """Why it is so, what the signs mean, and what the diagram is of; returns the height."""
        drawn, y = self.diagram, y + GAP + 4
        columns = int((self.width - 2 * MARGIN) / CHARACTER)
        lead = "false: " if drawn.is_false else ""
        if drawn.reasons:
            self.body.append(text("bad", MARGIN, y, lead))
        for reason in drawn.reasons:
            for part in textwrap.wrap(reason, columns - len(lead)):
                self.body.append(text("", MARGIN + len(lead) * CHARACTER, y, part))
                y += LINE + 2
        return self._told([drawn.subject, *self._legend()], y - LINE) + 2

    def _told(self, remarks: Sequence[str], y: float) -> float:
        """Write remarks below a height; returns that at which they end."""
        for part in textwrap.wrap(" · ".join(remarks), int((self.width - 2 * MARGIN) / SMALL)):
            y += LINE
            self.body.append(text("small soft", MARGIN, y, part))
        return y + (LINE if remarks else 0)

    def _legend(self) -> list[str]:
        """What the signs mean that no word beside them explains."""
        told = {
            f"wide lane: {''.join({flag.variable for flag in self.diagram.flag})}": bool(self.diagram.flag),
            "open arrow: nobody receives it here": any(arrow.end is None for arrow in self.diagram.arrows),
            "dotted lane: down": any(one.kind == "down" for one in self.diagram.stretches),
            "dashed step: nobody reported it": any(row.is_guess for row in self.diagram.rows),
            "dashed lane: parted from the others": any(one.kind == "apart" for one in self.diagram.stretches),
        }
        return [said for said, applies in told.items() if applies]
