"""PNG output has a size limit. Regression: the renderer aborted the process on a trace of 12,000 steps."""

import shutil
import struct

import pytest

from quorate.data.errors import UsageError
from quorate_reports.diagrams import png
from quorate_reports.diagrams.state_graph.graphviz import render_dot


def svg(width, height):
    size = f'viewBox="0 0 {width} {height}" width="{width}" height="{height}"'
    return f'<svg xmlns="http://www.w3.org/2000/svg" class="q" {size}></svg>'


def test_huge_diagram_is_refused():
    with pytest.raises(UsageError, match="too large") as refusal:
        png.svg_to_png(svg(600, 500_000))
    assert ".svg" in refusal.value.hint


@pytest.mark.slow
@pytest.mark.parametrize(("height", "pixels"), [(25, (200, 50)), (26, (100, 26)), (100, (100, 100))])
def test_large_diagram_has_a_lower_resolution(height, pixels, monkeypatch):
    pytest.importorskip("resvg_py")
    monkeypatch.setattr(png, "MAX_PIXELS", 10_000)
    # A PNG header starts with the width and height.
    assert struct.unpack(">II", png.svg_to_png(svg(100, height))[16:24]) == pixels


@pytest.mark.skipif(shutil.which("dot") is None, reason="graphviz is not installed")
def test_huge_state_graph_is_refused():
    with pytest.raises(UsageError, match="too large"):
        render_dot("digraph { a [width=200, height=200] }", "png")
