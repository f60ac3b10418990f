"""Symmetry of nodes that are declared with `symmetric=False`, but whose order is unused at the current parameters.

A model may need `.index` for only one of its topologies, for example. The compiler lowers everything that is allowed
only for ordered nodes to the operator "rank", so without it the static symmetry check applies to them too.
"""

import copy
import dataclasses
from collections.abc import Iterator
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import map_children, walk_ir
from quorate.compiler.never_enabled import static_truth
from quorate.compiler.stubs import has_stubs
from quorate.language.types import NodeType, Type
from quorate.search.symmetry.static_check import find_asymmetries


def without_unused_order(system: ir.System) -> ir.System:
    """Return an equivalent system in which the ordered node types that behave symmetrically are symmetric types."""
    ordered = {node for _, kind in system.variables for node in _ordered_node_types(kind)}
    # A stub does not show that it uses the order.
    if not ordered or has_stubs(system):
        return system
    parts = ("actions", "properties", "constraints", "temporal")
    live = dataclasses.replace(system, **{name: _without_dead_code(getattr(system, name)) for name in parts})
    for node in walk_ir(tuple(getattr(live, name) for name in parts)):
        if isinstance(node, ir.Operate) and node.operator == "rank":
            ordered.difference_update(_ordered_node_types(node.arguments[0].type))
    if ordered:
        breaks = find_asymmetries(_Retyping(ordered).apply(live))
        ordered = {node for node in ordered if not breaks[_Retyping(ordered).apply(node)]}
    return _Retyping(ordered).apply(live) if ordered else system


def _ordered_node_types(kind: Type) -> Iterator[NodeType]:
    if isinstance(kind, NodeType) and not kind.symmetric and kind.n > 1:
        yield kind
    for part in kind.parts:
        yield from _ordered_node_types(part)


def _without_dead_code(node: Any) -> Any:
    """Remove the branches and the operands of `and` and `or` that the parameter values make unreachable."""
    match node:
        case ir.Branch(condition) if (truth := static_truth(condition, None)) is not None:
            node = dataclasses.replace(node, otherwise=()) if truth else dataclasses.replace(node, then=())
        case ir.Choose(_, condition, then, otherwise) if (truth := static_truth(condition, None)) is not None:
            node = dataclasses.replace(node, otherwise=then) if truth else dataclasses.replace(node, then=otherwise)
        case ir.Lazy(_, operator, operands):
            truths = [static_truth(operand, None) for operand in operands]
            if (operator == "or") in truths:
                node = dataclasses.replace(node, arguments=operands[: truths.index(operator == "or") + 1])
    is_leaf = not isinstance(node, tuple) and next(walk_ir(node), None) is None
    return node if is_leaf else map_children(node, _without_dead_code)


class _Retyping:
    """A deep copy of IR and types in which some ordered node types are symmetric."""

    def __init__(self, nodes: set[NodeType]) -> None:
        self.nodes, self.copies = nodes, dict[Type, Type]()

    def apply(self, value: Any) -> Any:
        if isinstance(value, Type):
            return self._copy_type(value)
        if type(value) is tuple:
            return tuple(map(self.apply, value))
        if type(value) is dict:
            return {key: self.apply(item) for key, item in value.items()}
        if type(value).__module__ == ir.__name__:
            fields = dataclasses.fields(value)
            return dataclasses.replace(value, **{item.name: self.apply(getattr(value, item.name)) for item in fields})
        return value

    def _copy_type(self, kind: Type) -> Type:
        if self.nodes.isdisjoint(_ordered_node_types(kind)):
            return kind
        if kind not in self.copies:
            clone = self.copies[kind] = copy.copy(kind)
            vars(clone).update(self.apply(vars(clone)))
            if isinstance(clone, NodeType):
                clone.symmetric = True
        return self.copies[kind]
