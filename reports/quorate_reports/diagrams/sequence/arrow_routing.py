"""Routing of a sequence diagram's message arrows around the boxes of intervening steps."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypeAlias

Point: TypeAlias = tuple[float, float]
BoundingBox: TypeAlias = tuple[float, float, float, float]
"""A rectangle as (left, top, right, bottom)."""


def route_around(start: Point, end: Point, boxes: Sequence[BoundingBox], margin: float = 4.0) -> list[Point]:
    """Return the bend points that keep an arrow from `start` to `end` at least `margin` away from `boxes`. The route
    never doubles back, even if it must then cross a box."""
    rightward = end[0] > start[0]
    for box in sorted(boxes, key=lambda box: box[0], reverse=not rightward):
        if not intersects_box(start, end, box):
            continue
        left, top, right, bottom = box
        near, far = (left - margin, right + margin) if rightward else (right + margin, left - margin)
        # Arrows only descend, so one that passes above the far corner clears the whole box.
        corners = [
            (x, y)
            for x, y in ((far, top - margin), (near, bottom + margin))
            if start[1] < y < end[1] and min(start[0], end[0]) < x < max(start[0], end[0])
        ]
        if corners:
            bend = min(corners, key=lambda corner: abs(_interpolate_y(start, end, corner[0]) - corner[1]))
            others = [other for other in boxes if other != box]
            return [*route_around(start, bend, others, margin), bend, *route_around(bend, end, others, margin)]
    return []


def intersects_box(start: Point, end: Point, box: BoundingBox) -> bool:
    """Return True if the line segment from `start` to `end` touches `box`."""
    left, top, right, bottom = box
    min_x, max_x = sorted((start[0], end[0]))
    min_x, max_x = max(min_x, left), min(max_x, right)
    if min_x > max_x:
        return False
    if start[0] == end[0]:
        return start[1] <= bottom and end[1] >= top
    heights = sorted((_interpolate_y(start, end, min_x), _interpolate_y(start, end, max_x)))
    return heights[0] <= bottom and heights[1] >= top


def _interpolate_y(start: Point, end: Point, x: float) -> float:
    """Return the y coordinate at `x` of the line through `start` and `end`."""
    if start[0] == end[0]:
        return end[1]
    return start[1] + (end[1] - start[1]) * (x - start[0]) / (end[0] - start[0])
