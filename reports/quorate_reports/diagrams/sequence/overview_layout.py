"""Pixel layout of the overview's panels. A node has the same height in all of them, so that rows read across."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import accumulate, chain

from quorate_reports.diagrams.sequence.diagram_data import MessageArrow, SequenceDiagram
from quorate_reports.diagrams.sequence.labels import message_label, milestone_label, new_step_mark, remark_label
from quorate_reports.diagrams.sequence.overview import MAX_STEPS_WITHOUT_OVERVIEW, OverviewPanel, build_overview
from quorate_reports.diagrams.sequence.overview_grid import ValueGrid
from quorate_reports.diagrams.sequence.shapes import Rect, Shape, ShapeBlock, Stroke, flow, framed, paragraph, stack

PANEL_WIDTH, PANEL_GAP, PADDING = 238, 8, 7
INNER_WIDTH = PANEL_WIDTH - 2 * PADDING
MAX_INLINE_NAME = 40
"""A wider lane name stands above its values, unless they fit beside it."""
MAX_UNFILTERED_LANES = 5
GUTTER = 13
"""The space at the left of a panel, for the arrows of its messages."""
NAME_HEIGHT, NAME_GAP = 19, 5


def overview_panels(diagram: SequenceDiagram, max_short: int = MAX_STEPS_WITHOUT_OVERVIEW) -> list[ShapeBlock]:
    """Return the framed panels of a long trace, all of one size."""
    panels = build_overview(diagram, max_short)
    if not panels:
        return []
    cells = _lane_cells(diagram, panels)
    columns = [
        [_heading(diagram, panel), *(own[number] for own in cells.values()), stack(_story(diagram, panel), 4)]
        for number, panel in enumerate(panels)
    ]
    heights = [max(cell.height for cell in row) + 2 * PADDING for row in zip(*columns, strict=True)]
    name_ys = {lane: top + PADDING + NAME_HEIGHT / 2 for lane, top in zip(cells, accumulate(heights), strict=False)}
    blocks = []
    for panel, column in zip(panels, columns, strict=True):
        block = _framed_column(column, heights, _tone(diagram, panel))
        blocks.append(replace(block, shapes=(*block.shapes, *_arrows(panel.messages, name_ys))))
    return blocks


def _lane_cells(diagram: SequenceDiagram, panels: Sequence[OverviewPanel]) -> dict[int, list[ShapeBlock]]:
    """Return the cell of each lane in each panel."""
    cells = {}
    width = INNER_WIDTH - GUTTER
    for lanes in _lanes_with_common_variables(diagram, _shown_lanes(diagram, panels)):
        names = {lane: paragraph(diagram.lanes[lane].name, width, "head") for lane in lanes}
        widest = max(name.width for name in names.values())
        steps = [panel.last for panel in panels]
        grid = ValueGrid(diagram, lanes, steps, width - (widest + NAME_GAP if widest <= MAX_INLINE_NAME else 0))
        states = {lane: [grid.draw(step, lane) for step in steps] for lane in lanes}
        is_inline = all(widest + NAME_GAP + state.width <= width for own in states.values() for state in own)
        x, y = (widest + NAME_GAP, 0) if is_inline else (0, max(name.height for name in names.values()) + NAME_GAP)
        for lane, name in names.items():
            cells[lane] = [_named_cell(name, state, x, y) for state in states[lane]]
    return dict(sorted(cells.items()))


def _shown_lanes(diagram: SequenceDiagram, panels: Sequence[OverviewPanel]) -> list[int]:
    """Return the lanes that have values or arrows. Of many, omit the variables that play no part in the violation."""
    ends = {lane for panel in panels for arrow in panel.messages for lane in (arrow.source, arrow.target)}
    lanes = [lane for lane, values in enumerate(diagram.rows[-1].lane_values) if values or lane in ends]
    marked = {
        lane
        for panel in panels
        for lane, values in enumerate(diagram.rows[panel.last].lane_values)
        if any(value.is_blamed or value.is_edited for value in values)
    }
    inputs = (enumerate(row.lane_values) for row in diagram.rows)
    marked |= {lane for lane, values in chain(*inputs) if any(value.is_input for value in values)}
    if len(lanes) <= MAX_UNFILTERED_LANES or not marked:
        return lanes
    variables = {number: lane.variable.variable for number, lane in enumerate(diagram.lanes) if lane.variable}
    relevant = {variables.get(lane) for lane in marked}
    return [lane for lane in lanes if lane not in variables or lane in ends or variables[lane] in relevant]


def _lanes_with_common_variables(diagram: SequenceDiagram, lanes: Sequence[int]) -> list[list[int]]:
    names = {lane: {value.variable for value in diagram.rows[-1].lane_values[lane]} for lane in lanes}
    groups: list[list[int]] = []
    for lane in lanes:
        related = [group for group in groups if any(names[lane] & names[other] for other in group)]
        groups = [*(group for group in groups if group not in related), sorted(chain([lane], *related))]
    return groups


def _named_cell(name: ShapeBlock, state: ShapeBlock, x: float, y: float) -> ShapeBlock:
    height = max(y + state.height, name.height)
    return ShapeBlock(INNER_WIDTH, height, (*name.at(GUTTER, 2), *state.at(GUTTER + x, y)))


def _arrows(messages: Sequence[MessageArrow], name_ys: Mapping[int, float]) -> Iterator[Shape]:
    """Yield an arrow from the name of each sender to that of its receiver."""
    right = PADDING + GUTTER - 2
    for number, arrow in enumerate(messages):
        if arrow.source is not None and arrow.target is not None:
            # Two arrows between the same nodes must not coincide.
            shift = 7 * number - 3.5 * (len(messages) - 1)
            start = name_ys[arrow.source] + shift - 4 * (arrow.source == arrow.target)
            end = name_ys[arrow.target] + shift + 4 * (arrow.source == arrow.target)
            reach = right - 3 - 4 * number
            yield Stroke(f"wire {arrow.status}", right, start, f"h{-reach} v{end - start:.0f} h{reach - 5}")
            yield Stroke("tip", right, end, "l-6 -3 v6 z")


def _tone(diagram: SequenceDiagram, panel: OverviewPanel) -> str:
    if panel.last == len(diagram.rows) - 1:
        return "here" if diagram.is_undecided else "good" if diagram.is_witness else "bad"
    return "edit" if diagram.rows[panel.last].is_new else "cycle"


def _framed_column(cells: Sequence[ShapeBlock], heights: Sequence[float], tone: str) -> ShapeBlock:
    shapes: list[Shape] = [Rect(f"band {tone}", 0, 0, PANEL_WIDTH, heights[0])]
    top = 0.0
    for cell, height in zip(cells, heights, strict=True):
        shapes += [Stroke("panel", 0, top, f"h{PANEL_WIDTH}"), *cell.at(PADDING, top + PADDING)]
        top += height
    return ShapeBlock(PANEL_WIDTH, top, (*shapes, Rect(f"panel {tone}", 0, 0, PANEL_WIDTH, top)))


def _heading(diagram: SequenceDiagram, panel: OverviewPanel) -> ShapeBlock:
    row = diagram.rows[panel.last]
    title = paragraph(f"step {panel.last} fails" if row.fails else f"after step {panel.last}", INNER_WIDTH, "head")
    return flow([title, new_step_mark()], INNER_WIDTH) if row.is_new else title


def _story(diagram: SequenceDiagram, panel: OverviewPanel) -> Iterator[ShapeBlock]:
    """Yield a panel's messages, its caption, its remarks and its milestones."""
    yield from (_message_box(diagram, panel, arrow) for arrow in panel.messages)
    steps = f"step {panel.last}" if panel.first == panel.last else f"steps {panel.first} to {panel.last}"
    repeats = diagram.returns and panel.first > (diagram.loop or 0)
    yield paragraph(f"↻ {steps}, in the loop" if repeats else steps, INNER_WIDTH, "new bad" if repeats else "soft")
    yield from (paragraph(line, INNER_WIDTH) for line in panel.caption)
    for row in diagram.rows[panel.first : panel.last + 1]:
        if row.remark:
            yield remark_label(f"step {row.label}, {row.action}: {row.remark}", INNER_WIDTH)
        yield from (milestone_label(text, INNER_WIDTH) for text in row.milestones)
    if diagram.loop == panel.last and not diagram.returns:
        yield paragraph("↻ the run stays here forever", INNER_WIDTH, "new bad")


def _message_box(diagram: SequenceDiagram, panel: OverviewPanel, arrow: MessageArrow) -> ShapeBlock:
    """Return a message with its ends, all its fields, and the steps that send and receive it."""
    width = INNER_WIDTH - 10
    source, target = ("" if lane is None else diagram.lanes[lane].name for lane in (arrow.source, arrow.target))
    ends = f"{source} → {target} " if source and target else f"{source} sends " if source else ""
    times = [f"sent in step {arrow.start}"] if arrow.start else []
    if arrow.end is not None and arrow.end <= panel.last:
        times.append(f"{arrow.status if arrow.status in ('lost', 'read') else 'arrives'} in {arrow.end}")
    label = message_label(replace(arrow, tag=ends + arrow.tag, is_deciding=True), width)
    return framed(stack([label, paragraph(", ".join(times), width)]), "box")
