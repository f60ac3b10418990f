"""Rendering of a sequence diagram as a self-contained SVG document with light and dark themes."""

from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import groupby

from quorate.data.trace import BLOCKED_HEADING, VIOLATED_HEADING
from quorate_reports.diagrams.sequence.arrow_routing import LANE_WIDTH
from quorate_reports.diagrams.sequence.diagram_data import SequenceDiagram
from quorate_reports.diagrams.sequence.labels import shade_class
from quorate_reports.diagrams.sequence.layout import MARGIN, MAX_WIDTH, compute_layout
from quorate_reports.diagrams.sequence.legend import legend
from quorate_reports.diagrams.sequence.overview_layout import PADDING, PANEL_GAP, overview_panels
from quorate_reports.diagrams.sequence.shapes import (
    CHAR_PX,
    Rect,
    Shape,
    ShapeBlock,
    Stroke,
    Text,
    flow,
    paragraph,
    stack,
    wrap_text,
)
from quorate_reports.diagrams.sequence.style import DIAGRAM_CSS
from quorate_reports.diagrams.text_spans import escape_html
from quorate_reports.text.values import printable

MIN_WIDTH, MIN_INLINE_WIDTH = 640, 320
MAX_TITLE_WIDTH = 860
"""A narrow diagram is widened up to this width to keep its headline on one line."""
MIN_SCALE = 0.6
"""The smallest scale at which an embedded diagram is still legible."""
MAX_STEPS_ON_SCREEN = 8
"""The new step of a longer trace may not be on the first screen of a page, so an overview precedes it."""
TITLE_CHAR_PX, DOC_CHAR_PX = 11.0, 7.6
FOOTER_THRESHOLD = 500
"""A diagram whose lanes are longer than this many pixels repeats their names at the bottom."""


def sequence_to_svg(diagram: SequenceDiagram) -> str:
    """Render a sequence diagram as a standalone SVG document. Rows are `<g class="row" data-row="3">` and arrows are
    `<g class="arrow …" data-start="1" data-end="3">`, with step numbers as values."""
    return _SvgWriter(diagram, MAX_WIDTH, standalone=True).render()


def sequence_to_inline_svg(diagram: SequenceDiagram, max_width: float = MAX_WIDTH) -> str:
    """Render a diagram without its title and explanation, as an SVG that shrinks to fit an HTML page."""
    return _SvgWriter(diagram, max_width, standalone=False).render()


def overview_to_inline_svg(diagram: SequenceDiagram) -> str:
    """Render each panel of a long trace's overview as an SVG of its own, so that a page can wrap them."""
    has_new_step = any(row.is_new for row in diagram.rows)
    panels = overview_panels(diagram, MAX_STEPS_ON_SCREEN) if has_new_step else overview_panels(diagram)
    images = [
        f'<svg xmlns="http://www.w3.org/2000/svg" class="{"q witness" if diagram.is_witness else "q"}" role="img" '
        f'viewBox="-1 -1 {panel.width + 2:.0f} {panel.height + 2:.0f}" xml:space="preserve">'
        f"<title>Panel {number} of the overview</title>{''.join(_elements(panel.shapes))}</svg>"
        for number, panel in enumerate(panels, 1)
    ]
    return f"<style>{DIAGRAM_CSS}</style>{''.join(images)}" if images else ""


def _elements(shapes: Iterable[Shape]) -> list[str]:
    return [shape.to_svg() for shape in shapes]


def _reason_line(line: str, width: float) -> ShapeBlock:
    indent = (len(line) - len(line.lstrip())) * CHAR_PX
    text = paragraph(
        line.lstrip(), width - indent, "new bad" if line.startswith((VIOLATED_HEADING, BLOCKED_HEADING)) else ""
    )
    return ShapeBlock(text.width + indent, text.height, tuple(text.at(indent, 0)))


class _SvgWriter:
    def __init__(self, diagram: SequenceDiagram, max_width: float, *, standalone: bool) -> None:
        self.diagram, self.standalone = diagram, standalone
        self.layout = compute_layout(diagram, max_width)
        title_width = min((len(diagram.headline) + 3) * TITLE_CHAR_PX + 2 * MARGIN, MAX_TITLE_WIDTH)
        self.width = max(self.layout.width, max(MIN_WIDTH, title_width) if standalone else MIN_INLINE_WIDTH)
        self.overview = flow(overview_panels(diagram), MAX_WIDTH, PANEL_GAP) if standalone else ShapeBlock()
        self.width = max(self.width, self.overview.width + 2 * MARGIN)
        self.text_width = self.width - 2 * MARGIN
        self.bottom = self.layout.row_tops[-1]

    def render(self) -> str:
        diagram, names = self.diagram, self._lane_names()
        key = legend(diagram, self.text_width)
        # On a page the legend follows the diagram, so that the diagram starts as high as possible.
        header = (
            stack([self._title(), self._divergence(), *self._overview(), key], 10) if self.standalone else ShapeBlock()
        )
        footer = self._explanation() if self.standalone else key
        top = (header.height + 32 if self.standalone else 8) + names.height + 6
        repeated = names if self.bottom > FOOTER_THRESHOLD else ShapeBlock()
        footer_y = self.bottom + repeated.height + 18
        height = top + footer_y + footer.height + (14 if footer.height else 0)
        size = f'viewBox="0 0 {self.width:.0f} {height:.0f}" width="{self.width:.0f}" height="{height:.0f}"'
        if not self.standalone:
            size += f' style="display:block;max-width:100%;min-width:{self.width * MIN_SCALE:.0f}px;height:auto"'
        css = "q witness" if diagram.is_witness else "q"
        lines = [
            f'<svg xmlns="http://www.w3.org/2000/svg" class="{css}" {size} role="img" xml:space="preserve">',
            f"<title>{escape_html(diagram.headline)}</title>",
            f"<style>{DIAGRAM_CSS}</style>",
            '<rect class="ground" width="100%" height="100%"/>',
            *_elements(header.at(MARGIN, 16)),
            f'<g transform="translate(0 {top:.0f})">',
            *_elements([*self._row_bands(), *self._lanes()]),
            *_elements(repeated.at(0, self.bottom + 6)),
            *self._arrows(),
            *self._rows(),
            *self._loop_bracket(),
            *self._movable_header(names),
            *_elements(footer.at(MARGIN, footer_y)),
            "</g>",
            "</svg>",
        ]
        return "\n".join(lines) + "\n"

    def _title(self) -> ShapeBlock:
        """Return the headline and the property's docstring."""
        diagram = self.diagram
        symbol, css = ("✓", "good") if diagram.is_witness else ("✗", "bad")
        if diagram.is_undecided:
            symbol, css = "?", "soft"
        headline = wrap_text(diagram.headline, int(self.text_width / TITLE_CHAR_PX) - 2, is_prose=True)
        doc = wrap_text(diagram.doc, int(self.text_width / DOC_CHAR_PX), is_prose=True)
        shapes = [Text(f"sans claim {css}", 0, 4, symbol)]
        shapes += [Text("sans claim", 2 * TITLE_CHAR_PX, 4 + 22 * n, line) for n, line in enumerate(headline)]
        top = 22 * max(len(headline), 1) + 4
        shapes += [Text("sans doc soft", 0, top + 19 * n, line) for n, line in enumerate(doc)]
        return ShapeBlock(self.text_width, top + 19 * len(doc), tuple(shapes))

    def _divergence(self) -> ShapeBlock:
        """Return the comparison with the previous version, and the edited lines."""
        divergence = self.diagram.divergence
        if divergence is None or divergence.kind == "unknown":
            return ShapeBlock()
        width = self.text_width - 2 * PADDING
        summary = wrap_text(printable(divergence.summary), int(width / CHAR_PX), is_prose=True)
        lines = [stack(paragraph(line, width, "new") for line in summary)]
        lines += [
            paragraph(printable(str(line)), width, "bad" if line.is_removed else "good") for line in divergence.lines
        ]
        text = stack(lines, 3)
        size = self.text_width, text.height + 2 * PADDING
        return ShapeBlock(*size, (Rect("band edit", 0, 0, *size, 6), *text.at(PADDING, PADDING)))

    def _overview(self) -> list[ShapeBlock]:
        if not self.overview.height:
            return []
        heading = Text("sans claim", 0, 22, f"All {len(self.diagram.rows) - 1} steps")
        return [self.overview, self._reasons(), ShapeBlock(self.text_width, 40, (heading,))]

    def _explanation(self) -> ShapeBlock:
        """Return the reasons for the outcome, and the model with its parameters."""
        return stack([self._reasons(), paragraph(self.diagram.model_call, self.text_width, "soft")], 8)

    def _reasons(self) -> ShapeBlock:
        diagram = self.diagram
        prefix = paragraph("false:" if diagram.is_false and diagram.reasons else "", self.text_width, "new bad")
        indent = prefix.width and prefix.width + CHAR_PX
        lines = (*diagram.fault_context, *diagram.reasons)
        reasons = stack((_reason_line(line, self.text_width - indent) for line in lines), 3)
        return ShapeBlock(self.text_width, reasons.height, (*prefix.shapes, *reasons.at(indent, 0)))

    def _lane_names(self) -> ShapeBlock:
        """Return the names of the lanes. A short name is centered on its lane, and a long one extends to the right."""
        layout = self.layout
        height = max(name.height for name in (*layout.lane_names, layout.notes_title))
        placed = zip(layout.lane_xs, layout.lane_names, strict=True)
        shapes = [shape for x, name in placed for shape in name.at(x - min(name.width / 2, 24), height - name.height)]
        shapes += layout.notes_title.at(layout.notes_x, height - layout.notes_title.height)
        return ShapeBlock(self.width, height, tuple(shapes))

    def _movable_header(self, names: ShapeBlock) -> Iterator[str]:
        """Yield the names above the lanes on an opaque band, which a page moves down as the reader scrolls."""
        top = -names.height - 12
        yield f'<g class="lane-names" data-top="{top:.0f}" data-length="{self.bottom:.0f}">'
        yield from _elements([Rect("ground", 0, top, self.width, -top), *names.at(0, top + 6)])
        yield "</g>"

    def _row_bands(self) -> Iterator[Shape]:
        """Yield the backgrounds of a lasso's cycle, the highlighted row and the rows with a mark."""
        tops, loop = self.layout.row_tops, self.diagram.loop
        if loop is not None and self.diagram.returns:
            yield Rect("band cycle", 0, tops[loop + 1], self.width, self.bottom - tops[loop + 1])
        for number, row in enumerate(self.diagram.rows):
            if row.highlight != "plain" or row.milestones or row.is_new:
                css = row.highlight if row.highlight != "plain" else "edit" if row.is_new else "reached"
                yield Rect(f"band {css}", 0, tops[number] + 1, self.width, tops[number + 1] - tops[number] - 1)

    def _lanes(self) -> Iterator[Shape]:
        """Yield each lane as a band whose style changes at the steps that change its enum or start or end an outage."""
        edges = [0.0, *self.layout.row_ys[1:], self.bottom]
        for lane, x in enumerate(self.layout.lane_xs):
            start = 0
            for css, run in groupby(self._lane_styles(lane)):
                end = start + len(list(run))
                width = LANE_WIDTH if css != "life" else 4 if self.diagram.lanes[lane].variable is None else 2
                yield Rect(css, x - width / 2, edges[start], width, edges[end] - edges[start])
                start = end

    def _lane_styles(self, lane: int) -> Iterator[str]:
        """Yield the CSS classes of a lane after each step."""
        deltas = Counter[tuple[int | None, str]]()
        for outage in self.diagram.outages:
            if outage.lane == lane:
                deltas[outage.start, outage.kind] += 1
                deltas[outage.end, outage.kind] -= 1
        down = apart = 0
        for number, row in enumerate(self.diagram.rows):
            down, apart = down + deltas[number, "down"], apart + deltas[number, "apart"]
            values = row.lane_values[lane] if row.lane_values else ()
            shade = next((f" {shade_class(value)}" for value in values if value.kind == "enum"), "")
            yield "life down" if down else f"life{shade}{' apart' * bool(apart)}"

    def _arrows(self) -> Iterator[str]:
        for arrow, shapes in zip(self.diagram.arrows, self.layout.arrows, strict=True):
            start, end = ("" if row is None else row for row in (arrow.start, arrow.end))
            yield f'<g class="arrow {arrow.status.replace(" ", "-")}" data-start="{start}" data-end="{end}">'
            yield f"<title>{escape_html(arrow.full_text)}</title>"
            yield from _elements(shapes)
            yield "</g>"

    def _rows(self) -> Iterator[str]:
        for number, (row, shapes) in enumerate(zip(self.diagram.rows, self.layout.rows, strict=True)):
            yield f'<g class="row {row.highlight}" data-row="{number}">'
            yield f"<title>{escape_html(row.call)}</title>"
            yield from _elements(shapes)
            yield "</g>"

    def _loop_bracket(self) -> Iterator[str]:
        """Yield an arrow from the last row of a lasso back to the first row of its cycle."""
        loop = self.diagram.loop
        if loop is None or not self.diagram.returns:
            return
        top, bottom, x = self.layout.row_tops[loop + 1] + 2, self.bottom - 2, MARGIN + 6
        yield Stroke("loop", x + 12, bottom, f"h-12 v{top - bottom:.0f} h12 m-5 -4 l5 4 l-5 4").to_svg()
        transform = f"translate({x - 7} {(top + bottom) / 2:.0f}) rotate(-90)"
        text = "repeats forever" if bottom - top > 110 else "forever"
        yield f'<text class="new bad" transform="{transform}" text-anchor="middle">{text}</text>'
