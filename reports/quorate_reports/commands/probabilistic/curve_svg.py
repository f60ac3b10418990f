"""Curves as an SVG document that needs nothing beside itself, with a light and a dark look."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from html import escape

from quorate_reports.diagrams.palette import DARK, FONT, LIGHT, Palette

LEFT, TOP, WIDTH, HEIGHT, BELOW = 70, 52, 520, 260, 56
LINE = 20
COLOURS = ("node", "good", "warn", "bad", "soft")
"""Of one curve after the other, by their names in the palette."""


@dataclass(frozen=True)
class Curve:
    """A named curve: for each place on the axis below, the least and the greatest value there. Infinity is left out."""

    name: str
    points: Sequence[tuple[float, float, float]]


def curves_to_svg(title: str, below: str, curves: Sequence[Curve], shown: Callable[[float], str]) -> str:
    """The curves in one frame. `below` says what the lower axis counts, and `shown` writes a value beside the other."""
    drawn = [[point for point in curve.points if math.isfinite(point[2])] for curve in curves]
    places = [x for points in drawn for x, _, _ in points] or [0.0]
    first, last = min(places), max(max(places), min(places) + 1)
    most = _rounded_up(max((high for points in drawn for _, _, high in points), default=1.0))

    def at(x: float, y: float) -> str:
        return f"{LEFT + WIDTH * (x - first) / (last - first):.1f},{TOP + HEIGHT * (1 - y / most):.1f}"

    height = TOP + HEIGHT + BELOW + LINE * len(curves)
    body = [f'<rect class="ground" width="{LEFT + WIDTH + 30}" height="{height}"/>']
    body.append(f'<text class="title" x="20" y="30">{escape(title)}</text>')
    body += _axes(first, last, most, below, shown)
    for number, (curve, points) in enumerate(zip(curves, drawn, strict=True)):
        colour = COLOURS[number % len(COLOURS)]
        upper, lower = ([at(x, values[side]) for x, *values in points] for side in (1, 0))
        body.append(f'<polygon class="{colour} band" points="{" ".join([*upper, *reversed(lower)])}"/>')
        body += [
            f'<polyline class="{colour}" points="{" ".join(side)}"/>'
            for side in dict.fromkeys(map(tuple, (upper, lower)))
        ]
        for x, low, high in points:
            value = shown(low) if shown(low) == shown(high) else f"{shown(low)} to {shown(high)}"
            place = at(x, high).replace(",", '" cy="')
            body.append(f'<circle class="{colour}" cx="{place}" r="3"><title>{x:g}: {value}</title></circle>')
        y = TOP + HEIGHT + BELOW + LINE * number
        body.append(f'<line class="{colour}" x1="{LEFT}" x2="{LEFT + 24}" y1="{y - 4}" y2="{y - 4}"/>')
        body.append(f'<text x="{LEFT + 32}" y="{y}">{escape(curve.name)}</text>')
    style = f"{SHAPES}{_colours(LIGHT)}@media (prefers-color-scheme: dark) {{{_colours(DARK)}}}"
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" class="c" viewBox="0 0 {LEFT + WIDTH + 30} {height}" '
        f'width="{LEFT + WIDTH + 30}" height="{height}" role="img">\n<title>{escape(title)}</title>\n'
        f"<style>{style}</style>\n" + "\n".join(body) + "\n</svg>\n"
    )


def _axes(first: float, last: float, most: float, below: str, shown: Callable[[float], str]) -> Iterator[str]:
    for part in range(5):
        y = TOP + HEIGHT * (1 - part / 4)
        yield f'<line class="axis" x1="{LEFT}" x2="{LEFT + WIDTH}" y1="{y}" y2="{y}"/>'
        yield f'<text class="left" x="{LEFT - 8}" y="{y + 4}">{escape(shown(most * part / 4))}</text>'
    step = max(1, math.ceil((last - first) / 12))
    for x in range(math.ceil(first), math.floor(last) + 1, step):
        place = LEFT + WIDTH * (x - first) / (last - first)
        yield f'<text class="middle" x="{place:.1f}" y="{TOP + HEIGHT + 18}">{x}</text>'
    yield f'<text class="middle soft" x="{LEFT + WIDTH / 2}" y="{TOP + HEIGHT + 36}">{escape(below)}</text>'


def _rounded_up(value: float) -> float:
    """The next number that is 1, 2, 4 or 8 with zeros; 1 for a chance that is nearly sure."""
    unit = 10.0 ** math.floor(math.log10(value)) if value > 0 else 1.0
    return next(unit * digit for digit in (1, 2, 4, 8, 10) if value <= unit * digit * (1 + 1e-9))


SHAPES = f"""
.c text {{ font: 13px {FONT}; }} .c .title {{ font-size: 17px; font-weight: 600; }}
.c .left {{ text-anchor: end; }} .c .middle {{ text-anchor: middle; }}
.c polyline, .c line {{ stroke-width: 2.5; }} .c line.axis {{ stroke-width: 1; }} .c .band {{ fill-opacity: .15; }}
"""


def _colours(of: Palette) -> str:
    curves = "".join(
        f".c polyline.{name}, .c line.{name} {{ stroke: {colour}; fill: none; }} "
        f".c polygon.{name}, .c circle.{name} {{ fill: {colour}; }}\n"
        for name, colour in ((name, getattr(of, name)) for name in COLOURS)
    )
    return (
        f"{curves}.c .ground {{ fill: {of.ground}; }} .c .axis {{ stroke: {of.line}; }} "
        f".c text {{ fill: {of.text}; }} .c text.soft {{ fill: {of.soft}; }}\n"
    )
