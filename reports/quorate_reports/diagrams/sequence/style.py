"""The CSS of SVG sequence diagrams, with light and dark themes."""

from __future__ import annotations

from quorate_reports.diagrams.palette import DARK, FONT, LIGHT, MONO_FONT, Palette, blend

ALPHA = 0.09
"""The opacity of the colored band behind a highlighted row."""

BASE_CSS = f"""
.q text {{ font: 13px {MONO_FONT}; white-space: pre; }}
.q .sans {{ font-family: {FONT}; }} .q .claim {{ font-size: 17px; font-weight: 600; }} .q .doc {{ font-size: 14px; }}
.q .small {{ font-size: 12px; }} .q .head, .q .new {{ font-weight: 600; }}
.q path {{ fill: none; }} .q .box, .q .chip, .q .wire, .q .cut {{ stroke-width: 1.3; }}
.q .halo {{ stroke-width: 4px; stroke-linejoin: round; paint-order: stroke; }}
.q .box.bad, .q .box.good, .q .box.here, .q .loop, .q .cross, .q .apart {{ stroke-width: 2; }}
.q .band {{ fill-opacity: {ALPHA}; }}
.q .down {{ stroke-dasharray: 1 6; }} .q .apart {{ stroke-dasharray: 7 4; }} .q .cut {{ stroke-dasharray: 4 4; }}
.q .guess {{ stroke-dasharray: 4 3; }}
.q .again .wire, .q .in-flight .wire {{ stroke-dasharray: 5 3; }} .q .kept .wire {{ stroke-dasharray: 2 3; }}
"""


def _theme_css(p: Palette) -> str:
    return f"""
.q text {{ fill: {p.text}; }} .q .ground {{ fill: {p.ground}; }} .q .halo {{ stroke: {p.ground}; }}
.q .on-bad {{ stroke: {blend(p.ground, p.bad, ALPHA)}; }} .q .on-good {{ stroke: {blend(p.ground, p.good, ALPHA)}; }}
.q .soft, .q .old, .q .quiet, .q .place {{ fill: {p.soft}; }} .q .tint {{ fill: {p.tint}; }}
.q .life {{ stroke: {p.line}; }} .q .box {{ fill: {p.node_fill}; stroke: {p.node}; }}
.q .chip, .q .box.other {{ fill: {p.shared_fill}; stroke: {p.shared}; }} .q .link {{ stroke: {p.node}; }}
.q .flag {{ fill: {p.node_fill}; stroke: {p.node}; }} .q .open {{ fill: {p.ground}; stroke: {p.node}; }}
.q .dot, .q .tip {{ fill: {p.node}; }} .q .wire {{ stroke: {p.node}; }}
.q .box.fault {{ fill: {p.warn_fill}; stroke: {p.warn}; }} .q .apart, .q .cut {{ stroke: {p.warn}; }}
.q .box.bad {{ fill: {p.bad_fill}; stroke: {p.bad}; }} .q .box.good {{ fill: {p.good_fill}; stroke: {p.good}; }}
.q .band.bad, .q text.bad, .q tspan.bad, .q .bad .new.value {{ fill: {p.bad}; }}
.q .band.here {{ fill: {p.node}; }}
.q .band.good, .q text.good, .q tspan.good, .q .good .new.value {{ fill: {p.good}; }}
.q .loop, .q .cross, .q .lost .wire {{ stroke: {p.bad}; }}
"""


DIAGRAM_CSS = f"{BASE_CSS}{_theme_css(LIGHT)}@media (prefers-color-scheme: dark) {{{_theme_css(DARK)}}}\n"
