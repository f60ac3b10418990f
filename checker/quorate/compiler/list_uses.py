"""The lists whose order nothing observes, because they are used only as multisets."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, walk_ir
from quorate.compiler.speculation_safety import may_fail
from quorate.language.types import OptionType, SeqType


class ListUses:
    """The uses of each expression in one action or property."""

    def __init__(self, part: ir.ActionIR | ir.PropertyIR) -> None:
        self._parents: dict[int, list[Any]] = defaultdict(list)
        self._reads: dict[int, list[ir.Local]] = defaultdict(list)
        for node in walk_ir(part):
            if isinstance(node, ir.Local):
                self._reads[node.slot].append(node)
            children = child_nodes(node)
            while children:
                child = children.pop()
                if isinstance(child, tuple):
                    children += child
                else:
                    self._parents[id(child)].append(node)

    def is_order_observed(self, sequence: ir.Expr) -> bool:
        """Return True unless every use of a list ignores its order."""
        return next(self.order_observers(sequence), None) is not None

    def order_observers(self, sequence: ir.Expr) -> Iterator[Any]:
        """Follow a list through locals and derived lists, and yield each IR node that may observe its order."""
        pending: list[Any] = [sequence]
        seen = set()
        while pending:
            node = pending.pop()
            if id(node) not in seen:
                seen.add(id(node))
                for parent in self._parents[id(node)]:
                    if (carriers := self._carriers(node, parent)) is None:
                        yield parent
                    else:
                        pending += carriers

    def _carriers(self, node: Any, parent: Any) -> list[Any] | None:
        """Return the nodes to which `parent` passes on the order of `node`, or None if it may observe that order."""
        match parent:
            case ir.Operate(_, "len" | "ascending" | "descending"):
                return []
            case ir.Operate(_, "contains" | "count", (_, item)) if item is not node:
                return []
            case ir.Operate(_, "eq", (_, ir.Const(_, None) | ir.Convert(_, ir.Const(_, None)))):
                return []
            case ir.Assign(slot):
                return [] if parent.is_multiset else self._reads[slot]
            case ir.Convert(SeqType() | OptionType(of=SeqType())):
                return [parent]
            case (
                ir.Do()
                | ir.Choose()
                | ir.Elements()
                | ir.Loop()
                | ir.Operate(_, "concat" | "combinations" | "permutations")
            ):
                return [parent]
            case ir.Fold(_, "seq") if isinstance(node, ir.Loop):
                return [parent]
            case ir.Fold(_, "sum" | "min" | "max" | "set") if isinstance(node, ir.Loop):
                return []
            case ir.Fold(_, "all" | "any", (first, *others), element) if isinstance(node, ir.Loop):
                # The order decides whether a quantifier stops before it fails.
                return None if may_fail((first.lets, first.conditions, *others, element)) else []
        return None
