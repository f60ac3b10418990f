"""The drawing primitives of a sequence diagram, and measured blocks of them that can be stacked and wrapped."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from math import ceil
from typing import NamedTuple

from quorate_reports.diagrams.text_spans import escape_html
from quorate_reports.text.columns import text_width

CHAR_PX = 7.25
"""The width of a monospace character at 12 px, slightly overestimated to allow for fallback fonts."""
LINE_HEIGHT = 15
BASELINE = 11


class Text(NamedTuple):
    """One line of text. As for all shapes, `css` holds its classes. (x, y) is its top left corner."""

    css: str
    x: float
    y: float
    content: str

    def to_svg(self) -> str:
        css = f' class="{self.css}"' if self.css else ""
        return f'<text{css} x="{self.x:.0f}" y="{self.y + BASELINE:.0f}">{escape_html(self.content)}</text>'


class Rect(NamedTuple):
    """A rectangle whose top left corner is (x, y)."""

    css: str
    x: float
    y: float
    width: float
    height: float
    radius: float = 0

    def to_svg(self) -> str:
        size = f'width="{self.width:.0f}" height="{self.height:.0f}"' + (f' rx="{self.radius:g}"' * bool(self.radius))
        return f'<rect class="{self.css}" x="{self.x:.0f}" y="{self.y:.0f}" {size}/>'


class Stroke(NamedTuple):
    """A path that starts at (x, y) and follows the relative SVG path commands in `moves`."""

    css: str
    x: float
    y: float
    moves: str

    def to_svg(self) -> str:
        return f'<path class="{self.css}" d="M{self.x:.0f} {self.y:.0f} {self.moves}"/>'


type Shape = Text | Rect | Stroke


@dataclass(frozen=True)
class ShapeBlock:
    """Shapes within a rectangle whose top left corner is the origin."""

    width: float = 0
    height: float = 0
    shapes: tuple[Shape, ...] = ()

    def at(self, x: float, y: float) -> list[Shape]:
        """Return the shapes, moved so that the top left corner is at (x, y)."""
        return [shape._replace(x=shape.x + x, y=shape.y + y) for shape in self.shapes]


def stack(blocks: Iterable[ShapeBlock], spacing: float = 0) -> ShapeBlock:
    """Arrange blocks from top to bottom."""
    return flow(blocks, 0, line_spacing=spacing)


def flow(blocks: Iterable[ShapeBlock], width: float, spacing: float = 6, line_spacing: float = 3) -> ShapeBlock:
    """Arrange blocks from left to right, centered vertically, and start a new line where one would exceed `width`."""
    lines: list[list[tuple[float, ShapeBlock]]] = []
    x = 0.0
    for block in blocks:
        if not block.height:
            continue
        if not lines or x + block.width > width:
            lines.append([])
            x = 0.0
        lines[-1].append((x, block))
        x += block.width + spacing
    shapes: list[Shape] = []
    right = y = 0.0
    for line in lines:
        height = max(block.height for _, block in line)
        for x, block in line:
            shapes += block.at(x, y + (height - block.height) // 2)
            right = max(right, x + block.width)
        y += height + line_spacing
    return ShapeBlock(right, y - line_spacing if lines else 0, tuple(shapes))


def paragraph(text: str, width: float, css: str = "") -> ShapeBlock:
    """Return `text` wrapped to `width` pixels."""
    lines = wrap_text(text, int(int(width) / CHAR_PX))
    shapes = tuple(Text(css, 0, LINE_HEIGHT * index, line) for index, line in enumerate(lines))
    return ShapeBlock(ceil(max(map(text_width, lines), default=0) * CHAR_PX), LINE_HEIGHT * len(lines), shapes)


def framed(content: ShapeBlock, css: str, padding: float = 5, radius: float = 4) -> ShapeBlock:
    """Return `content` on a rounded rectangle."""
    width, height = content.width + 2 * padding, max(content.height, LINE_HEIGHT) + 4
    return ShapeBlock(width, height, (Rect(css, 0, 0, width, height, radius), *content.at(padding, 2)))


def wrap_text(text: str, columns: int, *, is_prose: bool = False) -> list[str]:
    """Wrap `text` to `columns` display columns without dropping anything but the spaces at line breaks.

    Unless the text `is_prose`, lines break after commas where possible.
    """
    columns = max(columns, 2)
    if text_width(text) <= columns:
        return [text] if text else []
    lines = [""]
    for piece in _unbreakable_pieces(text, columns, int(is_prose)):
        if lines[-1] and text_width((lines[-1] + piece).rstrip()) > columns:
            lines.append("")
        lines[-1] += piece
    return [line.rstrip() for line in lines]


_BREAKS = (
    r"(?<=, )(?![^{\[]*[}\]])|(?<= )(?=→|waits for)",
    r"(?<= )",
    r"(?<=[=.\[])|(?<=\w\()",
    r"(?<=_)|(?<=[a-z])(?=[A-Z])",
    r"(?<=.)",
)
"""The positions at which a line may break, from the most to the least preferred."""


def _unbreakable_pieces(text: str, columns: int, level: int) -> Iterator[str]:
    if level == len(_BREAKS) or text_width(text.rstrip()) <= columns:
        yield text
        return
    for piece in re.split(_BREAKS[level], text):
        yield from _unbreakable_pieces(piece, columns, level + 1)
