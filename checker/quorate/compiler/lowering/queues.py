"""Lowering of the accesses to one queue of a FIFO network, and of the bounds on a send to a queue or bag."""

import ast
from collections.abc import Mapping
from dataclasses import replace

from quorate.compiler import ir
from quorate.compiler.lowering.coercion import BOOL, non_optional
from quorate.compiler.lowering.collections import length_of
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import has_type
from quorate.compiler.lowering.equality import equals
from quorate.compiler.lowering.late_messages import guard_send
from quorate.compiler.lowering.values import convert, hoist, lower_value
from quorate.language.capacity_bounds import pruning_networks
from quorate.language.networks import PruningNetworkType
from quorate.language.types import (
    EnumType,
    IntType,
    MapType,
    NetworkType,
    NodeType,
    RecordType,
    SeqType,
    Type,
    UnionType,
)

LINK_ENDS = ("src", "dst")


def queue_of(ctx: LoweringContext, message: ir.Expr, network: ir.Target, kind: NetworkType, node: ast.AST) -> ir.Target:
    """Return the queue of the (src, dst) link of a message, which has a single record type."""
    record = message.type
    contents = kind.contents
    assert isinstance(record, RecordType)
    assert isinstance(contents, MapType)
    ends = tuple(ir.Field(record.fields[end], message, end) for end in LINK_ENDS)
    link = convert(ctx, ir.Make(kind.link_type(record), ends), contents.key_type, node)
    return ir.Target(contents.value_type, network.variable, ((link, ctx.new_site("key", node)),))


def bounded_send(ctx: LoweringContext, kind: NetworkType, send: ir.Update, node: ast.AST) -> tuple[ir.Statement, ...]:
    """Return a send with the guards of `late=` and of a capacity that prunes, and with any crash point."""
    return *_guarded_send(ctx, kind, send, node), *ctx.crash_point


def _guarded_send(ctx: LoweringContext, kind: NetworkType, send: ir.Update, node: ast.AST) -> tuple[ir.Statement, ...]:
    if not pruning_networks(ctx.model):
        return guard_send(ctx, send)
    marker = ir.send_marker(ctx.new_site(ir.SEND, node))
    if not isinstance(kind, PruningNetworkType):
        return *guard_send(ctx, send), marker
    prelude: list[ir.Assign] = []
    if kind.capacity_span is None:
        guard = ir.Site("within", ctx.span(node), is_written=False, in_history=ctx.sees_history, is_capacity=True)
        site = ctx.add_site(guard)
    else:
        # A faulty message fails even if the network is full.
        send = replace(send, arguments=(hoist(ctx, send.arguments[0], prelude),))
        site = ctx.shared_site(ir.Site("within", kind.capacity_span, is_written=False, is_capacity=True))
    *guards, update = guard_send(ctx, send)
    limit = ir.Const(IntType(kind.capacity, kind.capacity), kind.capacity)
    has_room = ir.Operate(BOOL, "lt", (length_of(ctx, _read_queue(kind, send.target)), limit))
    return *prelude, *guards, marker, ir.Guard("within", has_room, site), update


def lower_clear(ctx: LoweringContext, kind: NetworkType, network: ir.Target, node: ast.Call) -> list[ir.Statement]:
    """Lower `network.clear(src=a, dst=b)`, which empties the queues between the given ends."""
    if kind.form != "fifo":
        raise ctx.error("Q212", "only a FIFO network has queues to clear", node, "remove each message with discard")
    if node.args or any(keyword.arg not in LINK_ENDS for keyword in node.keywords):
        raise ctx.error("Q210", "clear takes only the keywords src and dst", node, "write clear(src=a, dst=b)")
    prelude: list[ir.Assign] = []
    ends = {str(keyword.arg): hoist(ctx, lower_value(ctx, keyword.value), prelude) for keyword in node.keywords}
    links = dict.fromkeys(map(kind.link_type, kind.messages))
    matching = [link for link in links if all(_may_be_end(value, link.fields[end]) for end, value in ends.items())]
    # If no link has such ends, the comparison reports their types.
    return [*prelude, *(_clear_links(ctx, kind, network, link, ends, node) for link in matching or links)]


def _may_be_end(value: ir.Expr, end: Type) -> bool:
    """Return False for a node and a value of another kind, which are never equal."""
    kinds = non_optional(value.type), non_optional(end)
    is_plain = all(isinstance(kind, NodeType | IntType | EnumType) for kind in kinds)
    return not is_plain or kinds[0] == kinds[1] or not any(isinstance(kind, NodeType) for kind in kinds)


def _clear_links(
    ctx: LoweringContext,
    kind: NetworkType,
    network: ir.Target,
    link: RecordType,
    ends: Mapping[str, ir.Expr],
    node: ast.AST,
) -> ir.Statement:
    """Return the loops over the links of one type, which empty those with the given `ends`."""
    contents = kind.contents
    assert isinstance(contents, MapType)
    own = {end: ir.Local(link.fields[end], ctx.new_slot(link.fields[end])) for end in LINK_ENDS}
    key = convert(ctx, ir.Make(link, tuple(own.values())), contents.key_type, node)
    queue = ir.Target(contents.value_type, network.variable, ((key, ctx.new_site("key", node)),))
    statement: ir.Statement = ir.Update(queue, "clear", (), ctx.new_site("capacity", node))
    for end, candidate in own.items():
        if end in ends:
            statement = ir.Branch(equals(ctx, candidate, ends[end], node), (statement,), ())
        statement = ir.For(candidate.slot, ir.AllOf(candidate.type), (statement,), ctx.new_label())
    return statement


def lower_put_back(ctx: LoweringContext, kind: NetworkType, network: ir.Target, node: ast.Call) -> list[ir.Statement]:
    """Lower `network._put_back(m)`, which makes the received message the head of its queue again."""
    received = lower_value(ctx, node.args[0])
    if not isinstance(received.type, UnionType):
        return [_prepend(ctx, received, network, kind, node)]
    branches: list[ir.Statement] = []
    for option in received.type.options:
        message = ir.Convert(option, received, ctx.new_site("range", node))
        branches.append(ir.Branch(has_type(received, option), (_prepend(ctx, message, network, kind, node),), ()))
    return branches


def _prepend(ctx: LoweringContext, message: ir.Expr, network: ir.Target, kind: NetworkType, node: ast.AST) -> ir.Store:
    queue = queue_of(ctx, message, network, kind, node)
    assert isinstance(queue.type, SeqType)
    element = queue.type.element
    head = ir.Display(SeqType(element, 1), (convert(ctx, message, element, node),), ctx.new_site("capacity", node))
    joined = ir.Operate(SeqType(element, queue.type.max_len + 1), "concat", (head, _read_queue(kind, queue)))
    return ir.Store(queue, convert(ctx, joined, queue.type, node))


def _read_queue(kind: NetworkType, queue: ir.Target) -> ir.Expr:
    if kind.form == "bag":
        return ir.Variable(kind.contents, queue.variable)
    [step] = queue.path
    assert not isinstance(step, str)
    return ir.Index(queue.type, ir.Variable(kind.contents, queue.variable), *step)
