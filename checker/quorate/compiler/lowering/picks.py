"""The replacement of picks from a set with hidden arguments of the action (`ir.Pick`).

Every pick, such as `next(iter(s))`, is lowered to `items[0]`, where the list `items` has the order of a set. This pass
replaces that with a new argument, and the guard that the argument is in `items`. An empty list fails before the guard,
so the guard never disables the step.

Python's picks from one set agree, but two arguments need not. So a path may pick only once from sets of one type.
"""

import itertools
from collections import defaultdict
from dataclasses import replace
from typing import Any

from quorate.compiler import ir
from quorate.compiler.checkpoints import CHECKPOINT
from quorate.compiler.fan_out import MAX_FAN_OUT, max_fan_out
from quorate.compiler.ir_walk import child_nodes, map_children, walk_ir
from quorate.compiler.lowering.coercion import BOOL, NOTHING, storage_join
from quorate.compiler.lowering.collections import is_unordered, length_of
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import ZERO
from quorate.language.types import SeqType, Type


class _UnsupportedPickError(Exception):
    """Raised for a pick that one argument cannot replace."""


def with_picks_as_arguments(ctx: LoweringContext, action: ir.ActionIR) -> ir.ActionIR:
    """Return an action with all its picks replaced, or else unchanged, in which case it depends on an order (Q111)."""
    # The keys of a Counter pass for a set only while nothing observes their order.
    has_false_set = ctx.has_unordered_counter and not ctx.keeps_counter_order
    if not ctx.unordered_loops or has_false_set:
        return action
    rewriter = _PickRewriter(ctx, action)
    try:
        if not rewriter.sources_in(action.body):
            return action
    except _UnsupportedPickError:
        return action
    body = rewriter.rewrite(action.body)
    choices = (*action.choices, *rewriter.picks.values())
    new_locals = (NOTHING if kind is None else kind for kind in ctx.slot_types[len(action.locals) :])
    rewritten = replace(action, choices=choices, body=body, locals=(*action.locals, *new_locals))
    # A kernel reserves room for the most candidates that the types allow. CPython needs none.
    return rewritten if ctx.has_free_parameters or max_fan_out(rewritten) <= MAX_FAN_OUT else action


class _PickRewriter:
    """The picks of one action. The *source* of a pick is the element type of the set whose order decides it."""

    def __init__(self, ctx: LoweringContext, action: ir.ActionIR) -> None:
        self.ctx = ctx
        self.picks: dict[tuple[Type, Type], ir.Pick] = {}
        """The argument for each source and type of result. Picks on different paths share it."""
        self._binders: dict[int, list[Any]] = defaultdict(list)
        for node in walk_ir(action):
            if isinstance(node, ir.Assign | ir.For | ir.Loop | ir.Choice):
                self._binders[node.slot].append(node)

    def _source_of(self, node: Any) -> Type | None:
        """Return the source of a pick, or None for any other node."""
        match node:
            case ir.Index(_, items, ir.Const(_, 0) | ir.Convert(_, ir.Const(_, 0))) if isinstance(items.type, SeqType):
                return self._source_of_order(items)
        return None

    def _source_of_order(self, items: ir.Expr) -> Type | None:
        """Return the element type of the set whose order a list has, or None unless every item can come first."""
        match items:
            case ir.Local(_, slot):
                match self._binders[slot]:
                    case [ir.Assign(_, value, is_multiset=False)]:
                        return self._source_of_order(value)
            case ir.Do(_, _, result):
                return self._source_of_order(result)
            case ir.Fold(_, "seq", (ir.Loop(slot, ir.Elements(kind, container) as domain),)):
                if slot in self.ctx.loops_in_enabled:
                    return None
                is_set = is_unordered(domain) and dict not in container.type.made_as
                return kind if is_set else self._source_of_order(container)
        return None

    def sources_in(self, node: Any) -> set[Type]:
        """Return the sources of the picks in some code. Raise _UnsupportedPickError if a path may have one twice."""
        match node:
            case ir.Branch(test, then, otherwise) | ir.Choose(_, test, then, otherwise):
                parts = [self.sources_in(test), self.sources_in(then) | self.sources_in(otherwise)]
            case ir.For(_, domain, body):
                self._refuse_picks(body)
                parts = [self.sources_in(domain)]
            case ir.Fold(_, _, (first, *inner), element, default):
                self._refuse_picks((first.lets, first.conditions, *inner, element))
                parts = [self.sources_in((first.domain, default))]
            case ir.Guard(_, fact, site) if self.ctx.site_kind(site) == CHECKPOINT:
                self._refuse_picks(fact)
                parts = []
            case _:
                parts = list(map(self.sources_in, child_nodes(node)))
                if (source := self._source_of(node)) is not None:
                    parts.append({source})
        for one, other in itertools.combinations(filter(None, parts), 2):
            # A local can hold a set under a wider type.
            if any(storage_join(*pair) is not None for pair in itertools.product(one, other)):
                raise _UnsupportedPickError
        return set().union(*parts)

    def _has_pick(self, code: Any) -> bool:
        return any(self._source_of(node) is not None for node in walk_ir(code))

    def _refuse_picks(self, code: Any) -> None:
        if self._has_pick(code):
            raise _UnsupportedPickError

    def rewrite(self, node: Any) -> Any:
        if not self._has_pick(node):
            return node
        source = self._source_of(node)
        node = map_children(node, self.rewrite)
        return node if source is None else self._guarded_argument(node, source)

    def _guarded_argument(self, first: ir.Index, source: Type) -> ir.Expr:
        ctx = self.ctx
        kind = first.type
        list_type = first.container.type
        assert isinstance(list_type, SeqType)
        span = ctx.sites[first.site - len(ctx.shared.sites)].span
        site = ctx.add_site(ir.Site("require", span, is_written=False))
        # No argument that an author writes has a space in its name.
        name = f"pick {len(self.picks)}"
        pick = self.picks.get((source, kind)) or ir.Pick(name, ctx.new_slot(kind), ir.AllOf(kind), 1, site)
        self.picks[source, kind] = replace(pick, max_candidates=max(pick.max_candidates, list_type.max_len))

        argument = ir.Local(kind, pick.slot)
        items = ir.Local(list_type, ctx.new_slot(list_type))
        is_empty = ir.Operate(BOOL, "eq", (length_of(ctx, items), ZERO))
        # `items[0]` would fail too, but it would count as a use of the order.
        failure = replace(first, container=ir.Display(SeqType(kind, 1), (), first.site))
        guard = ir.Guard("require", ir.Operate(BOOL, "contains", (items, argument)), site)
        result = ir.Choose(kind, is_empty, failure, ir.Do(kind, (guard,), argument))
        return ir.Do(kind, (ir.Assign(items.slot, first.container),), result)
