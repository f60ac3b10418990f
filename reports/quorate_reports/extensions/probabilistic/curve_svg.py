"""Render line charts as self-contained SVG documents with light and dark themes."""

import math
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from html import escape

from quorate_reports.diagrams.palette import DARK, FONT, LIGHT, Palette

LEFT, TOP, WIDTH, HEIGHT, BOTTOM = 70, 52, 520, 260, 56
LEGEND_ROW = 20
CURVE_COLORS = ("node", "good", "warn", "bad", "soft")
"""The palette entries that successive curves use."""


@dataclass(frozen=True)
class Curve:
    """A named series of `(x, low, high)` points. Points with an infinite upper value are not drawn."""

    name: str
    points: Sequence[tuple[float, float, float]]


def curves_to_svg(title: str, x_label: str, curves: Sequence[Curve], format_y: Callable[[float], str]) -> str:
    """Draw `curves` in one chart, shading the band between their low and high values. `format_y` formats y values."""
    finite = [[point for point in curve.points if math.isfinite(point[2])] for curve in curves]
    xs = [x for points in finite for x, _, _ in points] or [0.0]
    x_min, x_max = min(xs), max(max(xs), min(xs) + 1)
    y_max = _round_axis_limit(max((high for points in finite for _, _, high in points), default=1.0))

    def to_pixels(x: float, y: float) -> str:
        return f"{LEFT + WIDTH * (x - x_min) / (x_max - x_min):.1f},{TOP + HEIGHT * (1 - y / y_max):.1f}"

    height = TOP + HEIGHT + BOTTOM + LEGEND_ROW * len(curves)
    body = [f'<rect class="ground" width="{LEFT + WIDTH + 30}" height="{height}"/>']
    body.append(f'<text class="title" x="20" y="30">{escape(title)}</text>')
    body += _draw_axes(x_min, x_max, y_max, x_label, format_y)
    for index, (curve, points) in enumerate(zip(curves, finite, strict=True)):
        color = CURVE_COLORS[index % len(CURVE_COLORS)]
        upper, lower = ([to_pixels(x, values[side]) for x, *values in points] for side in (1, 0))
        body.append(f'<polygon class="{color} band" points="{" ".join([*upper, *reversed(lower)])}"/>')
        body += [
            f'<polyline class="{color}" points="{" ".join(side)}"/>'
            for side in dict.fromkeys(map(tuple, (upper, lower)))
        ]
        for x, low, high in points:
            value = format_y(low) if format_y(low) == format_y(high) else f"{format_y(low)} to {format_y(high)}"
            center = to_pixels(x, high).replace(",", '" cy="')
            body.append(f'<circle class="{color}" cx="{center}" r="3"><title>{x:g}: {value}</title></circle>')
        y = TOP + HEIGHT + BOTTOM + LEGEND_ROW * index
        body.append(f'<line class="{color}" x1="{LEFT}" x2="{LEFT + 24}" y1="{y - 4}" y2="{y - 4}"/>')
        body.append(f'<text x="{LEFT + 32}" y="{y}">{escape(curve.name)}</text>')
    style = f"{BASE_CSS}{_palette_css(LIGHT)}@media (prefers-color-scheme: dark) {{{_palette_css(DARK)}}}"
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" class="c" viewBox="0 0 {LEFT + WIDTH + 30} {height}" '
        f'width="{LEFT + WIDTH + 30}" height="{height}" role="img">\n<title>{escape(title)}</title>\n'
        f"<style>{style}</style>\n" + "\n".join(body) + "\n</svg>\n"
    )


def _draw_axes(
    x_min: float, x_max: float, y_max: float, x_label: str, format_y: Callable[[float], str]
) -> Iterator[str]:
    for tick in range(5):
        y = TOP + HEIGHT * (1 - tick / 4)
        yield f'<line class="axis" x1="{LEFT}" x2="{LEFT + WIDTH}" y1="{y}" y2="{y}"/>'
        yield f'<text class="left" x="{LEFT - 8}" y="{y + 4}">{escape(format_y(y_max * tick / 4))}</text>'
    step = max(1, math.ceil((x_max - x_min) / 12))
    for x in range(math.ceil(x_min), math.floor(x_max) + 1, step):
        pixel = LEFT + WIDTH * (x - x_min) / (x_max - x_min)
        yield f'<text class="middle" x="{pixel:.1f}" y="{TOP + HEIGHT + 18}">{x}</text>'
    yield f'<text class="middle soft" x="{LEFT + WIDTH / 2}" y="{TOP + HEIGHT + 36}">{escape(x_label)}</text>'


def _round_axis_limit(value: float) -> float:
    """Round up to 1, 2, 4 or 8 times a power of ten, so that a probability near 1 gives an axis ending at 1."""
    unit = 10.0 ** math.floor(math.log10(value)) if value > 0 else 1.0
    return next(unit * digit for digit in (1, 2, 4, 8, 10) if value <= unit * digit * (1 + 1e-9))


BASE_CSS = f"""
.c text {{ font: 13px {FONT}; }} .c .title {{ font-size: 17px; font-weight: 600; }}
.c .left {{ text-anchor: end; }} .c .middle {{ text-anchor: middle; }}
.c polyline, .c line {{ stroke-width: 2.5; }} .c line.axis {{ stroke-width: 1; }} .c .band {{ fill-opacity: .15; }}
"""


def _palette_css(palette: Palette) -> str:
    curves = "".join(
        f".c polyline.{name}, .c line.{name} {{ stroke: {color}; fill: none; }} "
        f".c polygon.{name}, .c circle.{name} {{ fill: {color}; }}\n"
        for name, color in ((name, getattr(palette, name)) for name in CURVE_COLORS)
    )
    return (
        f"{curves}.c .ground {{ fill: {palette.ground}; }} .c .axis {{ stroke: {palette.line}; }} "
        f".c text {{ fill: {palette.text}; }} .c text.soft {{ fill: {palette.soft}; }}\n"
    )
