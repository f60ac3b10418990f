"""Whether an action or property observes the order in which a loop or comprehension visits nodes.

The order passes into the lists that such code builds. It is unobserved if all uses of these lists treat them as
multisets, which includes a loop with independent iterations, and a quantifier that cannot fail.
"""

from __future__ import annotations

import functools
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import locals_read, read_set, walk_ir
from quorate.compiler.list_uses import ListUses
from quorate.compiler.lowering.loop_order import LoopOrder, excluded_values, is_local
from quorate.compiler.speculation_safety import may_fail
from quorate.data.reasons.symmetry import AsymmetryKind
from quorate.language.types import Type
from quorate.search.symmetry.partial_expressions import PartialityAnalysis


class NodeOrder(ListUses):
    """The uses of the order of nodes in one action or property."""

    def __init__(self, part: ir.ActionIR | ir.PropertyIR, variables: Sequence[tuple[str, Type]]) -> None:
        super().__init__(part)
        self.part, self.variables = part, variables
        self._binders: dict[int, list[Any]] = defaultdict(list)
        for node in walk_ir(part):
            if isinstance(node, ir.Assign | ir.For | ir.Loop | ir.Choice):
                self._binders[node.slot].append(node)

    @functools.cached_property
    def partiality(self) -> PartialityAnalysis:
        return PartialityAnalysis(self.part)

    def loop_dependence(self, loop: ir.For) -> AsymmetryKind | None:
        """Return the reason why the order of a loop may matter, or None if it cannot."""
        order = self._loop_order(loop)
        appended = order.appended_lists()
        multisets = {slot for slot, values in appended.items() if not any(map(self.is_order_observed, values))}
        return order.order_dependence(multisets, self._excluded_from(loop.domain))

    def _loop_order(self, loop: ir.For) -> LoopOrder:
        return LoopOrder(
            loop, self.part, self.variables, lambda code: may_fail(code) and self.partiality.has_failing_node(code)
        )

    def _carriers(self, node: Any, parent: Any) -> list[Any] | None:
        match parent:
            case ir.Fold(_, "all" | "any") if isinstance(node, ir.Loop):
                return None if id(parent) in self.partiality.order_sensitive else []
            case ir.For(_, domain) if node is domain:
                order = self._loop_order(parent)
                appended = order.appended_lists()
                if order.order_dependence(appended, self._excluded_from(domain)) is not None:
                    return None
                return [value for values in appended.values() for value in values]
        return super()._carriers(node, parent)

    def _excluded_from(self, source: Any) -> Iterator[ir.Expr]:
        """Yield expressions whose values a domain or collection cannot contain, such as `a` for `peers - {a}`."""
        match source:
            case ir.Elements(_, inner) | ir.Do(_, _, inner) | ir.Convert(_, inner):
                yield from self._excluded_from(inner)
            case ir.Local(_, slot) if len(self._binders[slot]) == 1:
                [binder] = self._binders[slot]
                yield from self._excluded_from(binder.value) if isinstance(binder, ir.Assign) else ()
            case ir.Operate(_, "difference", (_, ir.Display(_, elements))):
                yield from filter(self._is_stable, elements)
            case ir.Fold(_, "seq" | "set", (loop,), element) if is_local(element, loop.slot):
                yield from self._excluded_from(loop.domain)
                for condition in loop.conditions:
                    values = excluded_values(condition, loop.slot, True)
                    yield from (value for value in values if self._is_stable(value))

    def _is_stable(self, value: ir.Expr) -> bool:
        """Return True if an expression keeps its value between the construction of a collection and a loop over it.

        A local with one binding is bound again only in the next iteration of an enclosing loop, which then also builds
        the collection again before it reads it.
        """
        is_bound_once = all(len(self._binders[slot]) == 1 for slot in locals_read(value))
        return is_bound_once and read_set(value).isdisjoint(self.partiality.written)
