"""Rasterization of SVG diagrams to PNG, for issue trackers, chats and documents that do not accept SVG."""

import re
from importlib import import_module

from quorate.data.errors import UsageError
from quorate_reports.diagrams.palette import MONO_FONT

PIXELS_PER_UNIT = 2
"""The scale factor from SVG units, chosen so that images are sharp on high-density screens."""
MAX_PIXELS = 100_000_000
"""The size limit of an image. A renderer needs 4 bytes per pixel, and aborts the process if it cannot allocate them."""
SVG_HINT = "use a file name that ends in .svg"
PIXELS_PER_POINT = 96 / 72
_SVG_SIZE = re.compile(r'<svg\b[^>]*? width="(?P<width>[\d.]+)(?P<unit>pt)?" height="(?P<height>[\d.]+)')
PROBE_SVG = f"""<svg xmlns="http://www.w3.org/2000/svg" width="20" height="20">
<style>text {{{{ font: 13px {MONO_FONT}; }}}}</style><text x="2" y="15">{{}}</text></svg>"""


FALLBACK_FONTS = {"monospace_family": "Liberation Mono", "sans_serif_family": "Liberation Sans"}
"""Widely installed substitutes for the generic font families that a diagram requests."""


def require_png_size(svg: str) -> float:
    """Return the number of pixels that an SVG document has at its natural size. Raise UsageError above the limit."""
    size = _SVG_SIZE.search(svg)
    assert size is not None, "every diagram declares its size"
    scale = PIXELS_PER_POINT if size["unit"] else 1
    width = float(size["width"]) * scale
    height = float(size["height"]) * scale
    if width * height > MAX_PIXELS:
        message = f"the diagram is too large for PNG: {width:,.0f} by {height:,.0f} pixels"
        raise UsageError(f"{message}, and the limit is {MAX_PIXELS // 10**6} million", hint=SVG_HINT)
    return width * height


def svg_to_png(svg: str) -> bytes:
    """Render an SVG document as PNG, in the light theme.

    Raises UsageError if resvg-py is not installed, no font is available, or the image is too large.
    """
    zoom = PIXELS_PER_UNIT if require_png_size(svg) * PIXELS_PER_UNIT**2 <= MAX_PIXELS else 1
    try:
        resvg = import_module("resvg_py")
    except ImportError:
        raise UsageError(
            "PNG output needs resvg-py, which is not installed", hint=f"pip install resvg-py, or {SVG_HINT}"
        ) from None
    with_text, blank = (resvg.svg_to_bytes(svg_string=PROBE_SVG.format(text), **FALLBACK_FONTS) for text in ("M", ""))
    if with_text == blank:
        reason = "none of the diagram's fonts is installed, so the PNG would have no text"
        raise UsageError(reason, hint=f"install DejaVu Sans Mono (apt-get install fonts-dejavu-core), or {SVG_HINT}")
    try:
        return bytes(resvg.svg_to_bytes(svg_string=svg, zoom=zoom, **FALLBACK_FONTS))
    except ValueError as error:
        raise UsageError(f"cannot render the diagram as PNG: {error}", hint=SVG_HINT) from None
