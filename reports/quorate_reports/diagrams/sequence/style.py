"""The CSS of SVG sequence diagrams, with light and dark themes."""

from quorate_reports.diagrams.palette import DARK, FONT, LIGHT, MONO_FONT, SHADES, Palette, blend

BASE_CSS = f"""
.q text {{ font: 12px {MONO_FONT}; white-space: pre; }}
.q .sans {{ font-family: {FONT}; }} .q .claim {{ font-size: 17px; font-weight: 600; }} .q .doc {{ font-size: 14px; }}
.q .head, .q .new, .q .step, .q .inverse, .q .fate {{ font-weight: 600; }}
.q path {{ fill: none; }} .q .box, .q .wire, .q .cut, .q .tip, .q .dot, .q .link {{ stroke-width: 1.3; }}
.q .loop, .q .cross, .q .frame {{ stroke-width: 2; }} .q .stop, .q .apart, .q .last-write {{ stroke-width: 1.6; }}
.q .blamed, .q .edited {{ stroke-width: 2.6; }} .q .last-write, .q .edited {{ stroke-dasharray: 4 2; }}
.q text.kind {{ font-style: italic; }}
.q .band {{ fill-opacity: 0.09; }}
.q .down {{ stroke-dasharray: 2 3; }} .q .apart, .q .cut {{ stroke-dasharray: 6 4; }}
.q .guess, .q .dashed, .q .in-flight .wire, .q .wire.in-flight {{ stroke-dasharray: 4 3; }}
.q .again .wire, .q .wire.again {{ stroke-dasharray: 9 3 2 3; }}
.q .kept .wire, .q .wire.kept {{ stroke-dasharray: 12 4; }}
.q .read .wire, .q .wire.read {{ stroke-dasharray: 1.5 2.5; }}
"""


def _shade_css(p: Palette) -> str:
    """Return the colors of lanes, of enum members' names and of cells. Cells take the shades in reverse order, so that
    they rarely have the color of their lane."""
    return "".join(
        f".q .life.shade{n} {{ fill: {blend(p.ground, color, 0.9 if n else 0.4)}; }} "
        f".q .member.shade{n} {{ fill: {blend(p.ground, color, 0.3)}; stroke: {color}; }} "
        f".q .cell.shade{n} {{ fill: {blend(p.ground, SHADES[-1 - n], 0.35)}; }}\n"
        for n, color in enumerate(SHADES)
    )


def _theme_css(p: Palette) -> str:
    return f"""
.q text {{ fill: {p.text}; }} .q .ground {{ fill: {p.ground}; }} .q .inverse {{ fill: {p.ground}; }}
.q .soft {{ fill: {p.soft}; }} .q .message, .q .fate {{ fill: {p.node}; }}
.q .life {{ fill: {p.line}; }} .q .down {{ fill: {p.ground}; stroke: {p.soft}; }}
.q .mark {{ fill: {p.text}; stroke: {p.ground}; }} .q .badge {{ fill: {p.shared_fill}; stroke: {p.line}; }}
.q .cell {{ stroke: {p.text}; }} .q .dot {{ fill: {p.text}; stroke: {p.text}; }}
.q .link {{ stroke: {p.line}; }} .q .written, .q .band.cycle {{ fill: {p.shared}; }}
.q .wire {{ stroke: {p.node}; }} .q .tip {{ fill: {p.node}; stroke: {p.node}; }} .q .hollow {{ fill: {p.ground}; }}
.q .box {{ fill: {p.ground}; stroke: {p.soft}; }} .q .box.fault {{ fill: {p.warn_fill}; stroke: {p.warn}; }}
.q .apart, .q .cut, .q .stop, .q .ignored .wire, .q .wire.ignored, .q .wire.idle {{ stroke: {p.warn}; }}
.q .panel {{ fill: none; stroke: {p.line}; }} .q .cut.global {{ stroke: {p.soft}; }}
.q .panel.bad {{ stroke: {p.bad}; }} .q .panel.edit {{ stroke: {p.warn}; }}
.q .fate.ignored, .q .stop, .q .new-step, .q .band.edit {{ fill: {p.warn}; }}
.q .milestone, .q .band.reached {{ fill: {p.milestone}; }} .q .band.here, .q .mark.here {{ fill: {p.node}; }}
.q .band.bad, .q text.bad, .q .mark.bad, .q .fate.lost {{ fill: {p.bad}; }}
.q .band.good, .q text.good, .q .mark.good {{ fill: {p.good}; }}
.q .frame {{ fill: {p.bad_fill}; stroke: {p.bad}; }} .q.witness .frame {{ fill: {p.good_fill}; stroke: {p.good}; }}
.q .blamed {{ fill: none; stroke: {p.bad}; }} .q.witness .blamed {{ stroke: {p.good}; }}
.q .edited {{ fill: none; stroke: {p.warn}; }} .q .pointer {{ fill: {p.ground}; stroke: {p.text}; }}
.q .last-write {{ fill: {p.ground}; stroke: {p.bad}; }} .q.witness .last-write {{ stroke: {p.good}; }}
.q .loop, .q .cross, .q .lost .wire, .q .wire.lost {{ stroke: {p.bad}; }}
{_shade_css(p)}"""


DIAGRAM_CSS = f"{BASE_CSS}{_theme_css(LIGHT)}@media (prefers-color-scheme: dark) {{{_theme_css(DARK)}}}\n"
