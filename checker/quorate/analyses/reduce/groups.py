"""Grouping of properties by their cone of influence."""

import math
from collections.abc import Sequence
from dataclasses import dataclass

from quorate.analyses.reduce.cone import KnownSlices
from quorate.analyses.reduce.slicing import ModelSlice, slice_system
from quorate.codegen.packing.layout import occupied_bits
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.ir_walk import walk_ir
from quorate.language.properties.base import Property


@dataclass(frozen=True)
class ConeGroup:
    """Properties with the same cone of influence. `slice` is None if the cone is the whole model.

    `nested` holds the groups with smaller cones whose properties were merged into this one.
    """

    properties: tuple[Property, ...]
    slice: ModelSlice | None
    nested: tuple[ConeGroup, ...] = ()


def group_by_cone(build: ModelBuild, properties: Sequence[Property]) -> list[ConeGroup]:
    """Group non-temporal properties, starting with the smallest states and ending with the whole model.

    Invariants share a group if their cones are equal. A reachability property, or a property that reads no variable,
    joins the first group whose cone contains its own.
    """
    known: KnownSlices = {}
    slices = {prop: slice_system(build.system((prop,)), known) for prop in properties}
    constant = [prop for prop, sliced in slices.items() if sliced is not None and not sliced.variables]
    guests = [prop for prop in properties if prop.kind == "reachable" and prop not in constant] + constant
    groups: list[ConeGroup] = []
    for prop in [prop for prop in properties if prop not in guests] + guests:
        own = slices[prop]
        fitting = (
            group for group in groups if _contains(group.slice, own) and (prop in guests or _contains(own, group.slice))
        )
        if (host := next(fitting, None)) is not None:
            groups[groups.index(host)] = ConeGroup((*host.properties, prop), host.slice)
        else:
            groups.append(ConeGroup((prop,), None if prop in constant else own))
            groups.sort(key=lambda group: _state_bits(group.slice))
    members = [tuple(prop for prop in properties if prop in group.properties) for group in groups]
    return [
        ConeGroup(props, group.slice and slice_system(build.system(props), known))
        for group, props in zip(groups, members, strict=True)
    ] or [ConeGroup((), None)]


def merge_nested(build: ModelBuild, groups: Sequence[ConeGroup], properties: Sequence[Property]) -> list[ConeGroup]:
    """Merge each group into one whose cone contains its own, because that search visits all its states anyway.

    `groups` come from `group_by_cone`. Both cones must have the same bounds, or *holds* could become *holds within
    bounds*.
    """
    hosts: list[ConeGroup] = []
    for group in reversed(groups):
        for position, host in enumerate(hosts):
            if _contains(host.slice, group.slice) and _bounded_actions(build, host) == _bounded_actions(build, group):
                members = tuple(prop for prop in properties if prop in host.properties or prop in group.properties)
                sliced = host.slice and slice_system(build.system(members))
                hosts[position] = ConeGroup(members, sliced, (group, *host.nested))
                break
        else:
            hosts.append(group)
    return hosts[::-1]


def _bounded_actions(build: ModelBuild, group: ConeGroup) -> set[str]:
    """Return the names of the actions in a group's cone that `within` can prune."""
    actions = build.system(group.properties).actions if group.slice is None else group.slice.actions
    return {
        action.name
        for action in actions
        if any(isinstance(node, ir.Guard) and node.kind == "within" for node in walk_ir(action))
    }


def _contains(outer: ModelSlice | None, inner: ModelSlice | None) -> bool:
    return outer is None or (inner is not None and outer.contains(inner))


def _state_bits(sliced: ModelSlice | None) -> float:
    return math.inf if sliced is None else sum(map(occupied_bits, sliced.variables.values()))
