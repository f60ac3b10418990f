"""Whether an action or property observes the order in which a loop or comprehension visits its elements.

The order passes into the lists that such code builds. It is unobserved if all uses of these lists treat them as
multisets, which includes a loop with independent iterations, and a quantifier that cannot fail. Only then may compiled
code visit a set in one fixed order, and may symmetry reduction permute the nodes that a loop visits.
"""

import dataclasses
import functools
import itertools
from collections import defaultdict
from collections.abc import Container, Iterator, Mapping, Sequence
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import child_nodes, locals_read, map_children, read_set, walk_ir
from quorate.compiler.list_uses import ListUses
from quorate.compiler.lowering.loop_order import COMMUTATIVE_OPERATORS, LoopOrder, excluded_values, is_local
from quorate.compiler.lowering.partial_expressions import PartialityAnalysis
from quorate.compiler.speculation_safety import may_fail
from quorate.data.reasons.symmetry import AsymmetryKind
from quorate.language.types import Type


class OrderUses(ListUses):
    """The uses of the order of iterations in one action or property.

    `pools` has the slots of the lists that only serve as the argument of `itertools.combinations`.
    """

    def __init__(
        self, part: ir.ActionIR | ir.PropertyIR, variables: Sequence[tuple[str, Type]], pools: Container[int] = ()
    ) -> None:
        super().__init__(part)
        self._pools = pools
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
        return order.order_dependence(self._multisets(order), self._excluded_from(loop.domain))

    def can_defer_guards(self, loop: ir.For) -> bool:
        order = self._loop_order(loop)
        return order.can_defer_guards(self._multisets(order), self._excluded_from(loop.domain))

    def _multisets(self, order: LoopOrder) -> set[int]:
        """Return the slots of the lists that a loop appends to, and whose order nothing observes."""
        appended = order.appended_lists()
        return {slot for slot, values in appended.items() if not any(map(self.is_order_observed, values))}

    def may_skip_error(self, quantifier: ir.Fold, position: int) -> bool:
        """Return True if the order of a clause may decide whether `any` or `all` stops before an error."""
        loop, *inner = quantifier.loops[position:]
        # If the quantifier does not stop early, it evaluates every element.
        if id(quantifier) in self._stops_at_violation:
            return False
        if self._may_raise((loop.lets, loop.conditions, *inner)):
            return True
        own_slots = {node.slot for node in walk_ir((loop, *inner)) if isinstance(node, ir.Loop | ir.Assign)}
        return not self._fails_uniformly(quantifier.element, own_slots)

    def _fails_uniformly(self, value: Any, slots: set[int]) -> bool:
        """Return True if an expression fails for all values of the locals in `slots`, or for none."""
        if not self._may_raise(value) or slots.isdisjoint(locals_read(value)):
            return True
        # These nodes always evaluate all their operands.
        is_strict = isinstance(value, tuple | ir.Operate | ir.Make | ir.Convert | ir.Field | ir.Index)
        if not is_strict or self._raises(value):
            return False
        return all(self._fails_uniformly(operand, slots) for operand in child_nodes(value))

    def _may_raise(self, code: Any) -> bool:
        return any(map(self._raises, walk_ir(code)))

    def _raises(self, node: Any) -> bool:
        """Return True if an operation can fail in Python. An overflow cannot, so a quantifier may skip one."""
        is_arithmetic = isinstance(node, ir.Operate) and node.operator in ("add", "sub", "mul")
        is_sum = isinstance(node, ir.Fold) and node.kind == "sum"
        return id(node) in self.partiality.failing and not is_arithmetic and not is_sum

    @functools.cached_property
    def _stops_at_violation(self) -> set[int]:
        """The `id` of each quantifier that stops early only if an invariant or an assertion is violated."""
        claims = [node.condition for node in walk_ir(self.part) if isinstance(node, ir.Guard) and node.kind == "assert"]
        if isinstance(self.part, ir.PropertyIR) and self.part.is_any_invariant:
            claims.append(self.part.condition)
        return {id(quantifier) for claim in claims for quantifier in _deciding_quantifiers(claim, False)}

    def _loop_order(self, loop: ir.For) -> LoopOrder:
        return LoopOrder(
            loop, self.part, self.variables, lambda code: may_fail(code) and self.partiality.has_failing_node(code)
        )

    def _carriers(self, node: Any, parent: Any) -> list[Any] | None:
        """Return the nodes to which `parent` passes on the order of `node`, or None if it may observe that order."""
        match parent:
            case ir.Fold(_, "all" | "any") if isinstance(node, ir.Loop):
                return None if id(parent) in self.partiality.order_sensitive else []
            case ir.For(_, domain) if node is domain:
                order = self._loop_order(parent)
                appended = order.appended_lists()
                if order.order_dependence(appended, self._excluded_from(domain)) is not None:
                    return None
                return [value for values in appended.values() for value in values]
            case ir.Index(_, ir.Local(_, pool), index) if pool in self._pools:
                # Another order of the pool reorders the combinations, and the items of each.
                [position] = locals_read(index)
                [loop] = self._binders[position]
                tuples = [user for user in self._parents[id(parent)] if isinstance(user, ir.Display)]
                return [loop, *tuples] if tuples or self._is_symmetric_in_pair(loop, pool) else None
        return super()._carriers(node, parent)

    def _is_symmetric_in_pair(self, clause: ir.Loop | ir.For, pool: int) -> bool:
        """Return True if a comprehension unpacks a pair from a pool, and stays the same if the two items swap."""
        [fold] = self._parents[id(clause)]
        if not isinstance(fold, ir.Fold) or self.partiality.has_failing_node(fold):
            return False
        lets = [let for loop in fold.loops for let in loop.lets]
        pair = [let.slot for let in lets if pool in locals_read(let.value)]
        swapped = dict(zip(pair, reversed(pair), strict=True))
        clauses = [(loop.domain, loop.conditions) for loop in fold.loops]
        code = (*clauses, *(let for let in lets if let.slot not in pair), fold.element)
        return len(pair) == 2 and bool(_normal_form(code, {}) == _normal_form(code, swapped))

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


def _normal_form(code: Any, renamed: Mapping[int, int]) -> Any:
    """Return code that cannot fail with some locals renamed, without sites, and with commutative operands sorted."""
    if isinstance(code, ir.Local):
        return ir.Local(code.type, renamed.get(code.slot, code.slot))
    if not isinstance(code, tuple) and next(walk_ir(code), None) is None:
        return code
    code = map_children(code, lambda child: _normal_form(child, renamed), keep_sites=False)
    if isinstance(code, ir.Operate | ir.Lazy) and code.operator in ("eq", "mul", *COMMUTATIVE_OPERATORS):
        return dataclasses.replace(code, arguments=tuple(sorted(code.arguments, key=repr)))
    return code


def _deciding_quantifiers(condition: ir.Expr, value: bool) -> Iterator[ir.Fold]:
    """Yield the quantifiers in a condition that give it this `value` whenever they stop early."""
    operands: Sequence[ir.Expr] = ()
    match condition:
        case ir.Operate(_, "not", (operand,)):
            yield from _deciding_quantifiers(operand, not value)
        case ir.Fold(_, kind, _, element) if kind == ("any" if value else "all"):
            yield condition
            operands = [element]
        case ir.Lazy(_, operator, arguments):
            operands = arguments if value == (operator == "or") else arguments[-1:]
        case ir.Choose(_, _, then, otherwise):
            operands = [then, otherwise]
        case ir.Do(_, (*_, ir.Block(label) as helper), ir.Local(_, slot)):
            operands = list(_returned_values(helper, label, slot))
        case ir.Do(_, _, result):
            operands = [result]
    for operand in operands:
        yield from _deciding_quantifiers(operand, value)


def _returned_values(helper: ir.Block, label: int, slot: int) -> Iterator[ir.Expr]:
    blocks = [node.body for node in walk_ir(helper) if isinstance(node, ir.For | ir.Block)]
    blocks += [arm for node in walk_ir(helper) if isinstance(node, ir.Branch) for arm in (node.then, node.otherwise)]
    for statement, following in itertools.chain.from_iterable(map(itertools.pairwise, blocks)):
        if isinstance(statement, ir.Assign) and statement.slot == slot and following == ir.Leave(label):
            yield statement.value
