"""Grouping of properties by their cone of influence."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from quorate.analyses.reduce.slicing import Slice, slice_system
from quorate.codegen.packing.layout import occupied_bits
from quorate.compiler.build import ModelBuild
from quorate.data.results import Removed
from quorate.language.properties.base import Property


@dataclass(frozen=True)
class PropertyGroup:
    """Properties with the same cone of influence. `slice` is None if the cone is the whole model."""

    properties: tuple[Property, ...]
    slice: Slice | None


def group_by_cone(build: ModelBuild, properties: Sequence[Property]) -> list[PropertyGroup]:
    """Group non-temporal properties, starting with the smallest states and ending with the whole model."""
    by_cone: dict[Removed, list[Property]] = {}
    sizes: dict[Removed, float] = {Removed(): float("inf")}
    constant: list[Property] = []
    for prop in properties:
        sliced = slice_system(build.system((prop,)))
        if sliced is None:
            by_cone.setdefault(Removed(), []).append(prop)
        elif sliced.variables:
            by_cone.setdefault(sliced.removed, []).append(prop)
            sizes[sliced.removed] = sum(map(occupied_bits, sliced.variables.values()))
        else:
            constant.append(prop)
    if not by_cone:
        return [PropertyGroup(tuple(properties), None)]
    members = [by_cone[removed] for removed in sorted(by_cone, key=sizes.__getitem__)]
    # A property that reads no variable fits into any cone.
    members[0] += constant
    ordered = (tuple(prop for prop in properties if prop in group) for group in members)
    return [PropertyGroup(group, slice_system(build.system(group))) for group in ordered]
