"""Rendering of a sequence diagram as a self-contained SVG document with light and dark themes."""

from __future__ import annotations

import textwrap
from collections import Counter
from collections.abc import Sequence
from itertools import pairwise

from quorate_reports.diagrams.sequence.diagram import DiagramRow, MessageArrow, SequenceDiagram
from quorate_reports.diagrams.sequence.labels import (
    CHAR_PX,
    SMALL_CHAR_PX,
    badge_text,
    badge_width,
    box_lines,
    box_width,
)
from quorate_reports.diagrams.sequence.layout import (
    BOX_HEIGHT,
    GAP,
    LINE_HEIGHT,
    MARGIN,
    SMALL_LINE_HEIGHT,
    ArrowPath,
    DiagramLayout,
    box_height,
    compute_layout,
)
from quorate_reports.diagrams.sequence.style import DIAGRAM_CSS
from quorate_reports.diagrams.text_spans import SpanLine, escape_html

HEADER_HEIGHT = 38
MIN_WIDTH = 460.0
MIN_SCALE = 0.6
"""The smallest scale at which an embedded diagram is still legible."""
TITLE_CHAR_PX, DOC_CHAR_PX = 10.4, 7.6
FOOTER_THRESHOLD = 12
"""A diagram with more rows than this repeats the lane names at the bottom."""


def sequence_to_svg(diagram: SequenceDiagram) -> str:
    """Render a sequence diagram as a standalone SVG document. Rows are `<g class="row" data-row="3">` and arrows are
    `<g class="arrow …" data-start="1" data-end="3">`, with step numbers as values."""
    return _SvgWriter(diagram).render()


def sequence_to_inline_svg(diagram: SequenceDiagram) -> str:
    """Render a diagram without its title, notes and explanation, as an SVG that shrinks to fit an HTML page."""
    return _SvgWriter(diagram, standalone=False).render()


def svg_path(css: str, *points: tuple[float, float]) -> str:
    path = " ".join(f"{'L' if index else 'M'}{x:.0f} {y:.0f}" for index, (x, y) in enumerate(points))
    return f'<path class="{css}" d="{path}"/>'


def svg_text(css: str, x: float, y: float, content: str, anchor: str = "start") -> str:
    anchor_attr = "" if anchor == "start" else f' text-anchor="{anchor}"'
    class_attr = f' class="{css}"' if css else ""
    return f'<text{class_attr} x="{x:.0f}" y="{y:.0f}"{anchor_attr}>{escape_html(content)}</text>'


def svg_rect(css: str, x: float, y: float, width: float, height: float, radius: int = 0) -> str:
    """Return a `<rect>` element centered at (x, y)."""
    corner = f' rx="{radius}"' if radius else ""
    left, top = f'x="{x - width / 2:.0f}"', f'y="{y - height / 2:.0f}"'
    return f'<rect class="{css}" {left} {top} width="{width:.0f}" height="{height:.0f}"{corner}/>'


class _SvgWriter:
    def __init__(self, diagram: SequenceDiagram, *, standalone: bool = True) -> None:
        self.diagram, self.standalone = diagram, standalone
        self.layout: DiagramLayout = compute_layout(diagram, has_notes=standalone)
        self.width = max(self.layout.width, MIN_WIDTH) if standalone else self.layout.width
        self.body: list[str] = []
        self.bottom = self.layout.row_tops[-1]
        self.has_footer = len(diagram.rows) > FOOTER_THRESHOLD

    def render(self) -> str:
        diagram = self.diagram
        title = self._title_lines()
        self._draw_backgrounds()
        self._draw_lifelines()
        self._draw_flag_bars()
        for arrow, path in zip(diagram.arrows, self.layout.paths, strict=True):
            self._draw_arrow(arrow, path)
        # Draw the labels after all arrows, so that no arrow is painted over a label.
        for arrow, path in zip(diagram.arrows, self.layout.paths, strict=True):
            self._draw_arrow_label(arrow, path)
        for number, row in enumerate(diagram.rows):
            self._draw_row(number, row)
        self._draw_loop_bracket()
        end = self.bottom + (28 if self.has_footer else 0)
        end = self._draw_footer(end) if self.standalone else self._draw_remarks(self._legend_entries(), end)
        height = title[-1][1] + HEADER_HEIGHT + end
        size = f'viewBox="0 0 {self.width:.0f} {height:.0f}" width="{self.width:.0f}" height="{height:.0f}"'
        if not self.standalone:
            size += f' style="display:block;max-width:100%;min-width:{self.width * MIN_SCALE:.0f}px;height:auto"'
        return "\n".join(
            [
                f'<svg xmlns="http://www.w3.org/2000/svg" class="q" {size} role="img">',
                f"<title>{escape_html(diagram.headline)}</title>",
                f"<style>{DIAGRAM_CSS}</style>",
                '<rect class="ground" width="100%" height="100%"/>',
                *(content for content, _ in title if content),
                f'<g transform="translate(0 {title[-1][1] + HEADER_HEIGHT:.0f})">',
                *self.body,
                "</g>",
                "</svg>",
                "",
            ]
        )

    # -- title

    def _title_lines(self) -> list[tuple[str, float]]:
        """Return the SVG lines of the headline and the property's docstring, each with its baseline."""
        diagram, y = self.diagram, 12.0
        if not self.standalone:
            return [("", 0.0)]
        lines = [("", y)]
        symbol, css = ("✓", "good") if diagram.is_witness else ("✗", "bad")
        available = self.width - 2 * MARGIN
        for index, line in enumerate(textwrap.wrap(diagram.headline, int(available / TITLE_CHAR_PX) - 2)):
            y += 22
            prefix = f'<tspan class="{css}">{symbol}</tspan> ' if not index else "  "
            lines.append((f'<text class="sans claim" x="{MARGIN}" y="{y:.0f}">{prefix}{escape_html(line)}</text>', y))
        for line in textwrap.wrap(diagram.doc, int(available / DOC_CHAR_PX)):
            y += 20
            lines.append((svg_text("sans doc soft", MARGIN, y, line), y))
        return lines

    # -- background

    def _draw_backgrounds(self) -> None:
        layout = self.layout
        if layout.column_xs:
            left, right = layout.column_edges
            self.body.append(
                svg_rect("tint", (left + right) / 2, (self.bottom - 28) / 2, right - left, self.bottom + 28)
            )
        last = self.diagram.rows[-1]
        if last.highlight != "plain":
            top = layout.row_tops[-2]
            self.body.append(
                svg_rect(
                    f"band {last.highlight}", self.width / 2, (top + self.bottom) / 2, self.width, self.bottom - top
                )
            )

    def _draw_lifelines(self) -> None:
        """Draw each lane's name and lifeline, which is dotted during a crash and dashed during a partition."""
        layout, diagram = self.layout, self.diagram
        for lane, x in enumerate(layout.lane_xs):
            deltas = dict[float, Counter[str]]()
            for start, end, kind in self._outage_ranges(lane):
                deltas.setdefault(start, Counter())[kind] += 1
                deltas.setdefault(end, Counter())[kind] -= 1
            active = Counter[str]()
            for start, stop in pairwise(sorted({0.0, self.bottom, *deltas})):
                active.update(deltas.get(start, {}))
                css = "life down" if active["down"] else "life apart" if active["apart"] else "life"
                self.body.append(svg_path(css, (x, start), (x, stop)))
        names = [*(lane.name for lane in diagram.lanes), *(column.name for column in diagram.columns)]
        for x, name in zip((*layout.lane_xs, *layout.column_xs), names, strict=True):
            self.body.append(svg_text("head", x, -10, name, "middle"))
            if self.has_footer:
                self.body.append(svg_text("head", x, self.bottom + 18, name, "middle"))

    def _draw_flag_bars(self) -> None:
        """Draw a bar on each node's lifeline over the rows in which the tracked boolean variable is true for it."""
        layout, names = self.layout, [lane.name for lane in self.diagram.lanes]
        for flag in self.diagram.flag:
            x = layout.lane_xs[names.index(flag.key)]
            ys = [*layout.row_ys, self.bottom]
            for start, end, value in flag.value_runs():
                if value == "True":
                    top, bottom = ys[start] if start else 0.0, ys[end]
                    self.body.append(svg_rect("flag", x, (top + bottom) / 2, 9, bottom - top))

    def _outage_ranges(self, lane: int) -> list[tuple[float, float, str]]:
        """Return (top, bottom, kind) for each crash or partition of a lane."""
        ys = self.layout.row_ys
        return [
            (ys[outage.start], self.bottom if outage.end is None else ys[outage.end], outage.kind)
            for outage in self.diagram.outages
            if outage.lane == lane
        ]

    # -- arrows

    def _draw_arrow(self, arrow: MessageArrow, path: ArrowPath) -> None:
        css = arrow.status.replace(" ", "-")
        start, end = "" if arrow.start is None else arrow.start, "" if arrow.end is None else arrow.end
        self.body.append(f'<g class="arrow {css}" data-start="{start}" data-end="{end}">')
        self.body.append(f"<title>{escape_html(arrow.full_text)}</title>")
        self.body.append(svg_path("wire", *path.points))
        if path.open_start:
            x, y = path.points[0]
            self.body.append(f'<circle class="open" cx="{x:.0f}" cy="{y:.0f}" r="3.5"/>')
        x, y = path.points[-1]
        if arrow.status == "lost":
            self.body.append(f'<path class="cross" d="M{x - 5:.0f} {y - 5:.0f} l10 10 m0 -10 l-10 10"/>')
        else:
            head_dx = -9 if path.points[-2][0] < x else 9
            tip = "open" if arrow.status == "in flight" else "tip"
            corners = f"{x:.0f},{y:.0f} {x + head_dx:.0f},{y - 4:.0f} {x + head_dx:.0f},{y + 4:.0f}"
            self.body.append(f'<polygon class="{tip}" points="{corners}"/>')
        self.body.append("</g>")

    def _draw_arrow_label(self, arrow: MessageArrow, path: ArrowPath) -> None:
        highlight = self.diagram.rows[(arrow.start or 0) if arrow.end is None else arrow.end].highlight
        halo = "halo" if highlight == "plain" else f"halo on-{highlight}"
        for index, label in enumerate(path.label):
            css = f"small soft {halo}" if index else f"small {halo}"
            self.body.append(
                svg_text(css, path.label_xy[0], path.label_xy[1] + SMALL_LINE_HEIGHT * index, label, path.anchor)
            )

    # -- rows

    def _draw_row(self, number: int, row: DiagramRow) -> None:
        layout, y = self.layout, self.layout.row_ys[number]
        self.body.append(f'<g class="row {row.highlight}" data-row="{number}">')
        self.body.append(svg_text("soft small", MARGIN + layout.bracket_width, y + 4, row.label))
        if row.lane is not None and self.diagram.lanes[row.lane].variable is None:
            self._draw_step_box(number, row, y)
        elif row.lane is None and number:
            self._draw_network_step(row, y)
        for lane, x in enumerate(layout.lane_xs):
            if content := badge_text(self.diagram, lane, number):
                css = f"box {row.highlight}" if row.lane == lane and row.highlight != "plain" else "chip"
                css += " guess" if row.lane == lane and row.is_guess else ""
                self.body.append(svg_rect(css, x, y, badge_width(content), BOX_HEIGHT, 12))
                self.body.append(svg_text("", x, y + 4, content, "middle"))
        for x, column in zip(layout.column_xs, self.diagram.columns, strict=True):
            css = "new value" if column.changes_at(number) or row.highlight != "plain" else "soft"
            self.body.append(svg_text(css, x, y + 4, column.value_at(number), "middle"))
        self.body += [self._note_element(line, y + 4 + LINE_HEIGHT * i) for i, line in enumerate(layout.notes[number])]
        self.body.append("</g>")

    def _draw_step_box(self, number: int, row: DiagramRow, y: float) -> None:
        lane = row.lane or 0
        x = self.layout.lane_xs[lane]
        for other in self.diagram.linked_lanes(number):
            self.body.append(svg_path("link", (x, y), (self.layout.lane_xs[other], y)))
            if other in row.partners:
                self.body.append(f'<circle class="dot" cx="{self.layout.lane_xs[other]:.0f}" cy="{y:.0f}" r="4"/>')
        css: str = row.highlight if row.highlight != "plain" else "fault" if row.failure else ""
        if not css and not self.diagram.lanes[lane].is_node:
            css = "other"
        css = f"box {css}{' guess' if row.is_guess else ''}".rstrip()
        self._draw_box(row, css, x, y, 4)

    def _draw_box(self, row: DiagramRow, css: str, x: float, y: float, radius: int) -> None:
        lines = box_lines(row)
        first = y + 4 - LINE_HEIGHT * (len(lines) - 1) / 2
        self.body.append(svg_rect(css, x, y, box_width(row), box_height(row), radius))
        self.body += [svg_text("", x, first + LINE_HEIGHT * i, line, "middle") for i, line in enumerate(lines)]

    def _draw_network_step(self, row: DiagramRow, y: float) -> None:
        """Draw a step that has no lane, with a line across the node lanes if it partitions or heals the network."""
        layout = self.layout
        if row.failure == "loss":
            return
        nodes = self.diagram.node_lane_count
        first, last = layout.lane_xs[0], layout.lane_xs[nodes - 1]
        if row.failure in ("partition", "heal"):
            self.body.append(svg_path("cut", (first - 40, y), (last + 40, y)))
        # Center the box between two lanes rather than on one.
        x = (first + last) / 2 + (layout.spacing / 2 if nodes % 2 and nodes > 1 else 0)
        css = f"box {'fault' if row.highlight == 'plain' else row.highlight}{' guess' if row.is_guess else ''}"
        self._draw_box(row, css, x, y, 12)

    def _note_element(self, line: SpanLine, y: float) -> str:
        spans = "".join(f'<tspan class="{style}">{escape_html(content)}</tspan>' for content, style in line)
        return f'<text class="small" x="{self.layout.notes_x:.0f}" y="{y:.0f}" xml:space="preserve">{spans}</text>'

    # -- loop bracket and footer

    def _draw_loop_bracket(self) -> None:
        """Draw a bracket around the rows in the cycle of a lasso."""
        loop = self.diagram.loop
        if loop is None or not self.diagram.returns:
            return
        top, x = self.layout.row_tops[loop + 1] + 4, MARGIN + 8
        self.body.append(svg_path("loop", (x + 8, top), (x, top), (x, self.bottom - 4), (x + 8, self.bottom - 4)))
        transform = f"translate({x - 6} {(top + self.bottom) / 2:.0f}) rotate(-90)"
        self.body.append(f'<text class="small bad" transform="{transform}" text-anchor="middle">forever</text>')

    def _draw_footer(self, y: float) -> float:
        """Draw the explanation, the model's parameters and the legend below `y`, and return the bottom coordinate."""
        diagram, y = self.diagram, y + GAP + 4
        columns = int((self.width - 2 * MARGIN) / CHAR_PX)
        prefix = "false: " if diagram.is_false else ""
        if diagram.reasons:
            self.body.append(svg_text("bad", MARGIN, y, prefix))
        for reason in diagram.reasons:
            for line in textwrap.wrap(reason, columns - len(prefix)):
                self.body.append(svg_text("", MARGIN + len(prefix) * CHAR_PX, y, line))
                y += LINE_HEIGHT + 2
        return self._draw_remarks([diagram.model_call, *self._legend_entries()], y - LINE_HEIGHT) + 2

    def _draw_remarks(self, remarks: Sequence[str], y: float) -> float:
        """Draw `remarks` as one wrapped paragraph below `y`, and return the bottom coordinate."""
        for line in textwrap.wrap(" · ".join(remarks), int((self.width - 2 * MARGIN) / SMALL_CHAR_PX)):
            y += LINE_HEIGHT
            self.body.append(svg_text("small soft", MARGIN, y, line))
        return y + (LINE_HEIGHT if remarks else 0)

    def _legend_entries(self) -> list[str]:
        """Return an explanation of each unlabeled line style that occurs in the diagram."""
        entries = {
            f"wide lane: {''.join({flag.variable for flag in self.diagram.flag})} is true": bool(self.diagram.flag),
            "open arrow: not received in this trace": any(arrow.end is None for arrow in self.diagram.arrows),
            "dotted lane: crashed": any(outage.kind == "down" for outage in self.diagram.outages),
            "dashed step: inferred, not reported": any(row.is_guess for row in self.diagram.rows),
            "dashed lane: partitioned": any(outage.kind == "apart" for outage in self.diagram.outages),
        }
        return [entry for entry, applies in entries.items() if applies]
