"""A check of the geometry of an SVG sequence diagram that reads only the SVG text."""

import re
import xml.etree.ElementTree as ET

from rich.cells import cell_len

SVG = "{http://www.w3.org/2000/svg}"
CHAR_WIDTHS = {"claim": 10.4, "doc": 7.4}
MONOSPACE_WIDTH = 12 * 1233 / 2048
"""The advance of DejaVu Sans Mono, the widest of the diagram's fonts, at 12 px."""


def layout_faults(svg):
    """Return a description of each text that leaves the canvas or overlaps a text, lane, line or another's box."""
    root = ET.fromstring(svg)
    body = root.find(f"{SVG}g[@transform]")
    shift = float(body.get("transform").removesuffix(")").split()[1])
    placed = [(element, 0) for element in root] + [(element, shift) for element in body.iter()]
    texts, obstacles, frames = [], [], []
    for element, dy in placed:
        css = element.get("class", "").split()
        if element.tag == f"{SVG}text" and "transform" not in element.attrib:
            content = "".join(element.itertext()).rstrip()
            width = cell_len(content) * next((CHAR_WIDTHS[c] for c in css if c in CHAR_WIDTHS), MONOSPACE_WIDTH)
            x, y = float(element.get("x")), float(element.get("y")) + dy
            texts += [((x, y - 9, x + width, y + 2), content)] if content else []
        elif element.tag == f"{SVG}rect" and css[0] not in ("ground", "band"):
            x, y, width, height = (float(element.get(name)) for name in ("x", "y", "width", "height"))
            (obstacles if css[0] == "life" else frames).append(((x, y + dy, x + width, y + dy + height), css[0]))
        elif element.tag == f"{SVG}path":
            obstacles += [(box, css[0]) for box in _segment_boxes(element.get("d"), dy)]
    canvas = (0, 0, float(root.get("width")), float(root.get("height")))
    faults = []
    for number, (box, content) in enumerate(texts):
        # A milestone is opaque and may cover a lane, but nothing else.
        is_milestone = any(name == "milestone" and _contains(frame, box) for frame, name in frames)
        visible = [obstacle for obstacle in obstacles if not (is_milestone and obstacle[1] == "life")]
        others = [*texts[:number], *visible, *(frame for frame in frames if not _contains(frame[0], box))]
        faults += [f"{content!r} overlaps {name!r}" for other, name in others if _overlap(box, other)]
        faults += [] if _contains(canvas, box) else [f"{content!r} leaves the canvas"]
    return faults


def _segment_boxes(path, dy):
    """Yield the bounding box of each segment of a path that has one absolute and then only relative commands."""
    x, y = 0, dy
    for command, arguments in re.findall(r"([a-zM])([^a-zM]*)", path):
        numbers = [float(number) for number in arguments.split()]
        step = {"h": [*numbers, 0], "v": [0, *numbers], "z": [0, 0]}.get(command, numbers)[-2:]
        end_x, end_y = x + step[0], y + step[1]
        if command not in "Mm":
            yield min(x, end_x), min(y, end_y), max(x, end_x), max(y, end_y)
        x, y = end_x, end_y


def _overlap(a, b):
    return a[0] < b[2] and b[0] < a[2] and a[1] < b[3] and b[1] < a[3]


def _contains(outer, inner):
    return outer[0] <= inner[0] and outer[1] <= inner[1] and inner[2] <= outer[2] and inner[3] <= outer[3]
