"""Rasterization of SVG diagrams to PNG, for issue trackers, chats and documents that do not accept SVG."""

from __future__ import annotations

from importlib import import_module

from quorate.data.errors import UsageError
from quorate_reports.diagrams.palette import MONO_FONT

PIXELS_PER_UNIT = 2
"""The scale factor from SVG units, chosen so that images are sharp on high-density screens."""
PROBE_SVG = f"""<svg xmlns="http://www.w3.org/2000/svg" width="20" height="20">
<style>text {{{{ font: 13px {MONO_FONT}; }}}}</style><text x="2" y="15">{{}}</text></svg>"""


FALLBACK_FONTS = {"monospace_family": "Liberation Mono", "sans_serif_family": "Liberation Sans"}
"""Widely installed substitutes for the generic font families that a diagram requests."""


def svg_to_png(svg: str) -> bytes:
    """Render an SVG document as PNG, in the light theme.

    Raises UsageError if resvg-py is not installed, no font is available, or the image is too large.
    """
    hint = "use a file name that ends in .svg"
    try:
        resvg = import_module("resvg_py")
    except ImportError:
        raise UsageError(
            "PNG output needs resvg-py, which is not installed", hint=f"pip install resvg-py, or {hint}"
        ) from None
    with_text, blank = (resvg.svg_to_bytes(svg_string=PROBE_SVG.format(text), **FALLBACK_FONTS) for text in ("M", ""))
    if with_text == blank:
        reason = "none of the diagram's fonts is installed, so the PNG would have no text"
        raise UsageError(reason, hint=f"install DejaVu Sans Mono (apt-get install fonts-dejavu-core), or {hint}")
    try:
        return bytes(resvg.svg_to_bytes(svg_string=svg, zoom=PIXELS_PER_UNIT, **FALLBACK_FONTS))
    except ValueError as error:
        raise UsageError(f"cannot render the diagram as PNG: {error}", hint=hint) from None
