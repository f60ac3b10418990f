"""The way of an arrow that goes down a sequence diagram, past the boxes of the steps between its ends."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeAlias

Point: TypeAlias = tuple[float, float]
Box: TypeAlias = tuple[float, float, float, float]
"""Left, top, right and bottom."""


def way_past(start: Point, end: Point, boxes: Sequence[Box], apart: float = 4.0) -> list[Point]:
    """The points between two others at which an arrow bends so as not to pass behind any of the boxes, from which it
    keeps some way `apart`. It never turns back, even if it has to pass behind one then."""
    is_right = end[0] > start[0]
    for box in sorted(boxes, key=lambda box: box[0], reverse=not is_right):
        if not crosses(start, end, box):
            continue
        left, top, right, bottom = box
        near, far = (left - apart, right + apart) if is_right else (right + apart, left - apart)
        # an arrow falls all the way: one that is above the far corner was above the whole box
        corners = [
            (x, y)
            for x, y in ((far, top - apart), (near, bottom + apart))
            if start[1] < y < end[1] and min(start[0], end[0]) < x < max(start[0], end[0])
        ]
        if corners:
            bend = min(corners, key=lambda corner: abs(_height(start, end, corner[0]) - corner[1]))
            others = [other for other in boxes if other != box]
            return [*way_past(start, bend, others, apart), bend, *way_past(bend, end, others, apart)]
    return []


def crosses(start: Point, end: Point, box: Box) -> bool:
    """True if the line between two points touches a box."""
    left, top, right, bottom = box
    first, last = sorted((start[0], end[0]))
    first, last = max(first, left), min(last, right)
    if first > last:
        return False
    if start[0] == end[0]:
        return start[1] <= bottom and end[1] >= top
    heights = sorted((_height(start, end, first), _height(start, end, last)))
    return heights[0] <= bottom and heights[1] >= top


def _height(start: Point, end: Point, x: float) -> float:
    """Where the line between two points is at a place."""
    if start[0] == end[0]:
        return end[1]
    return start[1] + (end[1] - start[1]) * (x - start[0]) / (end[0] - start[0])
