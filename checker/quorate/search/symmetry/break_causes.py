"""The cause of a suspected asymmetry in the user's terms, so that the report can suggest a rewrite that works.

The static check has already decided that the code may break symmetry. Nothing here changes that decision.
"""

from __future__ import annotations

import dataclasses

from quorate.compiler import ir
from quorate.compiler.list_uses import ListUses
from quorate.compiler.lowering.loop_order import LoopOrder
from quorate.compiler.lowering.shared_reads import find_shared_read
from quorate.data.reasons.symmetry import LoopedList, SymmetryBreak
from quorate.language.types import NodeType, SetType
from quorate.search.symmetry.static_check import ModelPart, find_causes, first_span


def refine_break(asymmetry: SymmetryBreak, node: NodeType, part: ModelPart, system: ir.System) -> SymmetryBreak:
    """Return the `asymmetry` that the static check found in `part`, with a more specific reason if there is one."""
    cause = next(cause for kind, _, cause in find_causes(part, system) if kind == node)
    if asymmetry.how == "same place" and isinstance(cause, ir.For):
        return _with_shared_read(asymmetry, cause, part, system)
    if asymmetry.how != "lists in order" or not isinstance(cause, ir.Fold):
        return asymmetry
    observers = list(ListUses(part).order_observers(cause))
    if all(isinstance(observer, ir.Index) for observer in observers):
        # `min` and `max` with a key compile to the first element of a list of the ties.
        return dataclasses.replace(asymmetry, how="picks one")
    if len(observers) == 1 and isinstance(observers[0], ir.For):
        return _explain_loop_over_list(asymmetry, cause, observers[0], part, system)
    return asymmetry


def _explain_loop_over_list(
    asymmetry: SymmetryBreak, source: ir.Fold, loop: ir.For, part: ModelPart, system: ir.System
) -> SymmetryBreak:
    """Explain what else would break symmetry if the loop iterated over a set instead of the list `source`."""
    [first, *others] = source.loops
    # Only a list without duplicates can be replaced with a set.
    is_distinct = not others and source.element == ir.Local(first.domain.type, first.slot)
    is_distinct &= isinstance(first.domain, ir.AllOf) or _is_set(first.domain)
    looped = LoopedList(is_distinct, system.sites[source.site].span)
    unordered = dataclasses.replace(loop, domain=ir.AllOf(loop.domain.type))
    how = LoopOrder(unordered, part, system.variables).order_dependence()
    if how is None:
        return dataclasses.replace(asymmetry, how="loops over list", looped_list=looped)
    span = first_span(loop.body, system) or asymmetry.span
    in_loop = dataclasses.replace(asymmetry, how=how, span=span, looped_list=looped)
    return _with_shared_read(in_loop, unordered, part, system) if how == "same place" else in_loop


def _is_set(domain: ir.Domain) -> bool:
    return isinstance(domain, ir.Elements) and isinstance(domain.container.type, SetType)


def _with_shared_read(asymmetry: SymmetryBreak, loop: ir.For, part: ModelPart, system: ir.System) -> SymmetryBreak:
    shared = find_shared_read(loop, part, system.variables, system.sites)
    return asymmetry if shared is None else dataclasses.replace(asymmetry, shared_read=shared, span=shared.span)
