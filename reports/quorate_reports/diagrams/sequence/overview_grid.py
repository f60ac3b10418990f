"""The places of the values in the overview. A variable has the same place for every node and in every panel."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import chain
from math import inf

from quorate_reports.diagrams.sequence.diagram_data import SequenceDiagram
from quorate_reports.diagrams.sequence.labels import outlined, sequence_cell, sequence_cells, value_label
from quorate_reports.diagrams.sequence.lane_values import LaneValue
from quorate_reports.diagrams.sequence.shapes import ShapeBlock, Stroke, flow, paragraph

GAP, LINE_GAP = 6, 5
MIN_SPARE_LINES = 2
LINES_PER_PANEL = 12
"""The lines that the lanes share. A variable that does not decide the verdict is drawn only if it fits into them."""
POINTER = "△"


class ValueGrid:
    """The layout of some lanes that have the same variables, after each of the `steps`."""

    def __init__(self, diagram: SequenceDiagram, lanes: Sequence[int], steps: Sequence[int], width: float) -> None:
        self._width = width
        self._values = {(step, lane): _values_so_far(diagram, step, lane) for step in steps for lane in lanes}
        values_in_run = (value for row in diagram.rows for lane in lanes for value in row.lane_values[lane])
        self._inputs = {value.variable for value in values_in_run if value.is_input}
        self._by_variable: dict[str, list[LaneValue]] = {}
        for value in chain(*(values.values() for values in self._values.values())):
            self._by_variable.setdefault(value.variable, []).append(value)
        self._cell_widths = {
            name: max((sequence_cell(cell, width).width for value in values for cell in value.cells), default=0)
            for name, values in self._by_variable.items()
        }
        self._labels = {
            key: {name: self._label(value, diagram.lanes[key[1]].name) for name, value in values.items()}
            for key, values in self._values.items()
        }
        self._places = self._arrange(self._choose_variables(LINES_PER_PANEL // diagram.node_lane_count))

    def draw(self, step: int, lane: int) -> ShapeBlock:
        labels = self._labels[step, lane]
        placed = [(labels[name], place) for name, place in self._places.items() if name in labels]
        right = max((x + label.width for label, (x, _) in placed), default=0)
        bottom = max((y + label.height for label, (_, y) in placed), default=0)
        return ShapeBlock(right, bottom, tuple(shape for label, place in placed for shape in label.at(*place)))

    def _choose_variables(self, spare_lines: int) -> list[str]:
        def is_essential(value: LaneValue) -> bool:
            return value.is_blamed or value.is_edited or value.variable in self._inputs or value.kind == "enum"

        chosen = [name for name, values in self._by_variable.items() if any(map(is_essential, values))]
        lines = max(MIN_SPARE_LINES, spare_lines, self._line_count(chosen))
        ranks = {name: min(value.cause_rank for value in values) for name, values in self._by_variable.items()}
        for name in sorted(ranks, key=ranks.__getitem__):
            if name not in chosen and self._line_count([*chosen, name]) <= lines:
                chosen.append(name)
        return chosen

    def _line_count(self, names: Sequence[str]) -> int:
        return len({y for _, y in self._arrange(names).values()})

    def _arrange(self, names: Sequence[str]) -> dict[str, tuple[float, float]]:
        """Put each variable into the first line with room for its largest label. The enum leads, and sequences are
        placed last."""
        kinds = {name: self._by_variable[name][0].kind for name in self._by_variable if name in names}
        lines: list[dict[str, ShapeBlock]] = []
        for name in sorted(kinds, key=lambda name: (kinds[name] != "enum", kinds[name] == "sequence")):
            labels = [labels[name] for labels in self._labels.values() if name in labels]
            size = ShapeBlock(max(label.width for label in labels), max(label.height for label in labels))
            room = self._width - size.width
            line = next((line for line in lines if sum(other.width + GAP for other in line.values()) <= room), {})
            lines += [] if line else [line]
            line[name] = size
        places = {}
        y = 0.0
        for line in lines:
            x = 0.0
            for name, size in line.items():
                places[name] = x, y
                x += size.width + GAP
            y += max(size.height for size in line.values()) + LINE_GAP
        return places

    def _label(self, value: LaneValue, lane_name: str) -> ShapeBlock:
        if value.kind == "sequence":
            label = self._sequence_label(value, lane_name)
        else:
            named = replace(value, variable=POINTER + value.variable) if value.is_index else value
            label = value_label(named, lane_name, self._width)
        return outlined(label, "edited") if value.is_edited and not value.is_blamed else label

    def _sequence_label(self, value: LaneValue, lane_name: str) -> ShapeBlock:
        """Return a sequence whose cells all have one width, with a pointer below each position unless it wraps."""
        title = paragraph("" if value.variable == lane_name else value.variable, self._width, "soft")
        cell_width = self._cell_widths[value.variable]
        cells = sequence_cells(value.cells, self._width, cell_width) if value.cells else paragraph("[]", self._width)
        is_one_line = len(value.cells) * cell_width <= self._width
        xs = [place * cell_width for place in value.pointers if is_one_line]
        pointers = [Stroke("pointer", x, cells.height - 1, "l4.5 7 h-9 z") for x in xs if 0 < x <= self._width]
        label = flow([title, replace(cells, shapes=(*cells.shapes, *pointers))], self._width, 4, 1)
        is_blamed_whole = value.is_blamed and not any(cell.is_blamed for cell in value.cells)
        return outlined(_padded(label), "blamed") if is_blamed_whole else _padded(label)


def _padded(block: ShapeBlock) -> ShapeBlock:
    return ShapeBlock(block.width + 6, max(block.height, 19) + 4, tuple(block.at(3, 2 + max(0, 19 - block.height) / 2)))


def _is_unchanged_cause(history: Sequence[LaneValue]) -> bool:
    is_constant = not any(value.is_changed for value in history)
    return any(value.is_input for value in history) or (is_constant and history[0].cause_rank < inf)


def _values_so_far(diagram: SequenceDiagram, number: int, lane: int) -> dict[str, LaneValue]:
    """Return a lane's values after a step, except those that have always been blank and cause nothing."""
    histories = zip(*(row.lane_values[lane] for row in diagram.rows), strict=True)
    return {
        history[number].variable: history[number]
        for history in histories
        if history[number].is_blamed
        or history[number].is_edited
        or _is_unchanged_cause(history)
        or any(value.is_changed for value in history[: number + 1])
    }
