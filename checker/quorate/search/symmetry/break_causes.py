"""The cause of a suspected asymmetry in the user's terms, so that the report can suggest a rewrite that works.

The static check has already decided that the code may break symmetry. Nothing here changes that decision.
"""

import dataclasses
from collections.abc import Iterator

from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.compiler.lowering.iteration_order import OrderUses
from quorate.compiler.lowering.partial_expressions import PartialityAnalysis
from quorate.compiler.lowering.shared_reads import find_shared_read
from quorate.data.reasons.symmetry import SymmetryBreak
from quorate.language.types import NodeType
from quorate.search.symmetry.static_check import POSSIBLE_ERRORS, ModelPart, first_span, likeliest_causes


def find_breaks(node: NodeType, part: ModelPart, system: ir.System) -> Iterator[SymmetryBreak]:
    """Yield a break for each construct in `part` that may distinguish the nodes. A possible error in `any` or `all` is
    seldom real, so it counts only if the part has no other cause."""
    causes = [(how, cause) for kind, how, cause in likeliest_causes(part, system) if kind == node]
    for how, cause in [item for item in causes if item[0] not in POSSIBLE_ERRORS] or causes:
        yield _refine(SymmetryBreak(part.name, node.describe(), how, first_span(cause, system)), cause, part, system)


def _refine(asymmetry: SymmetryBreak, cause: object, part: ModelPart, system: ir.System) -> SymmetryBreak:
    """Return the `asymmetry` of a `cause` in `part`, with a more specific reason if there is one."""
    if asymmetry.how == "same place" and isinstance(cause, ir.For):
        return _with_shared_read(asymmetry, cause, part, system)
    if asymmetry.how == "ends differ" and isinstance(cause, ir.For):
        return _with_rival_lines(asymmetry, cause, part, system)
    if asymmetry.how != "lists in order" or not isinstance(cause, ir.Fold):
        return asymmetry
    order = OrderUses(part, system.variables)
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


def _with_rival_lines(asymmetry: SymmetryBreak, loop: ir.For, part: ModelPart, system: ir.System) -> SymmetryBreak:
    """Name a send that a bound of its network may prune, and code that may fail, preferably on another line."""
    nodes = list(walk_ir(loop.body))
    guards = [node for node in nodes if isinstance(node, ir.Guard) and node.kind != "assert"]
    if not guards or any(system.sites[guard.site].is_written for guard in guards):
        return asymmetry
    sends = (node for node in nodes[nodes.index(guards[0]) :] if isinstance(node, ir.Update))
    send = first_span(next(sends, ()), system)
    failing = PartialityAnalysis(part).failing
    fallible = (node for node in nodes if id(node) in failing or getattr(node, "kind", None) == "assert")
    spans = (first_span(node, system) for node in fallible)
    other = min(filter(None, spans), key=lambda span: send is not None and span.line == send.line, default=None)
    if send is None or other is None:
        return asymmetry
    return dataclasses.replace(asymmetry, span=None, rivals=(send, other))
