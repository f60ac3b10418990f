"""The cause of a suspected asymmetry in the user's terms, so that the report can suggest a rewrite that works.

The static check has already decided that the code may break symmetry. Nothing here changes that decision.
"""

from __future__ import annotations

import dataclasses

from quorate.compiler import ir
from quorate.compiler.lowering.shared_reads import find_shared_read
from quorate.data.reasons.symmetry import SymmetryBreak
from quorate.language.types import NodeType
from quorate.search.symmetry.node_order import NodeOrder
from quorate.search.symmetry.static_check import ModelPart, find_causes, first_span


def refine_break(asymmetry: SymmetryBreak, node: NodeType, part: ModelPart, system: ir.System) -> SymmetryBreak:
    """Return the `asymmetry` that the static check found in `part`, with a more specific reason if there is one."""
    cause = next(cause for kind, _, cause in find_causes(part, system) if kind == node)
    if asymmetry.how == "same place" and isinstance(cause, ir.For):
        return _with_shared_read(asymmetry, cause, part, system)
    if asymmetry.how != "lists in order" or not isinstance(cause, ir.Fold):
        return asymmetry
    order = NodeOrder(part, system.variables)
    observers = list(order.order_observers(cause))
    if all(isinstance(observer, ir.Index) for observer in observers):
        # `min` and `max` with a key compile to the first element of a list of the ties.
        return dataclasses.replace(asymmetry, how="picks one")
    loop = observers[0]
    if len(observers) == 1 and isinstance(loop, ir.For) and (how := order.loop_dependence(loop)):
        in_loop = dataclasses.replace(asymmetry, how=how, span=first_span(loop.body, system) or asymmetry.span)
        return _with_shared_read(in_loop, loop, part, system) if how == "same place" else in_loop
    return asymmetry


def _with_shared_read(asymmetry: SymmetryBreak, loop: ir.For, part: ModelPart, system: ir.System) -> SymmetryBreak:
    shared = find_shared_read(loop, part, system.variables, system.sites)
    return asymmetry if shared is None else dataclasses.replace(asymmetry, shared_read=shared, span=shared.span)
