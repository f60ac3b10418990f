"""Lowering of the statements that bind a local to a `LocalDict`, and of `counts[key] += 1`."""

import ast

from quorate.compiler import ir
from quorate.compiler.local_ownership import owns_counter
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.lowering.collections import defer_order_check, is_unordered
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import with_prelude
from quorate.compiler.lowering.dict_operations import unsupported_use
from quorate.compiler.lowering.dict_sources import is_counter_call, lower_counted_items, lower_dict
from quorate.compiler.lowering.functions import assign_name
from quorate.compiler.lowering.iterators import snapshot
from quorate.compiler.lowering.local_collections import extend_local_list
from quorate.compiler.lowering.local_dicts import CountedItems, ListedEntries, LocalDict, PartialMap, TotalMap
from quorate.compiler.lowering.loops import lower_loops, nested_scope
from quorate.compiler.lowering.python_containers import tag_native
from quorate.compiler.lowering.sorting import collect
from quorate.compiler.lowering.values import check_hashable, convert, lower_value, unwrap
from quorate.language.transform.text_templates import parse_expr
from quorate.language.types import (
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    OptionType,
    SeqType,
    SetType,
    Type,
    VersionType,
)

Loops = tuple[ir.Loop, ...]


def assign_dict(ctx: LoweringContext, target: ast.Name, value: ast.expr) -> list[ir.Statement]:
    """Bind a local to an expression for which `is_dict_expression` holds."""
    if not isinstance(value, ast.Call) or not is_counter_call(ctx, value):
        setup: list[ir.Assign] = []
        _bind(ctx, target, lower_dict(ctx, value, setup))
        return [*setup]
    items = lower_counted_items(ctx, value)
    assert isinstance(items.type, SeqType)
    # The items are an ordinary local list, so that an increment can append to it.
    slot = ctx.new_named_slot()
    ctx.scope.list_lengths[_items_name(target)] += items.type.max_len
    assignment = assign_name(ctx, _items_name(target), slot, items, value)
    _bind(ctx, target, LocalDict(CountedItems(slot)))
    return [assignment]


def assign_map_view(ctx: LoweringContext, target: ast.Name, view: ast.Attribute) -> list[ir.Statement]:
    """Bind a local to a view of a map. Like any other local, it is a snapshot. Return [] if the owner is no map."""
    cells = unwrap(ctx, lower_value(ctx, view.value), view.value, MapType)
    if not isinstance(cells.type, MapType):
        return []
    setup: list[ir.Assign] = []
    _bind(ctx, target, LocalDict(TotalMap(snapshot(ctx, cells, setup)), view.attr))
    return [*setup]


def assign_dict_comprehension(ctx: LoweringContext, target: ast.Name, node: ast.DictComp) -> list[ir.Statement]:
    """Bind a local to a dict comprehension that may omit or repeat keys."""
    assert node.value is not None
    key_loops, key = _lower_column(ctx, node, node.key)
    value_loops, value = _lower_column(ctx, node, node.value)
    check_hashable(ctx, key, "be a key of a dict", node.key)
    setup: list[ir.Assign] = []
    if _visits_keys_in_order(key_loops, key):
        keys = snapshot(ctx, _key_set(ctx, key_loops, key, node), setup)
        cells = snapshot(ctx, _cells(ctx, keys, value_loops[0], value, node), setup)
        _bind(ctx, target, LocalDict(PartialMap(keys, cells, value.type)))
    else:
        defer_order_check(ctx, (*key_loops, *value_loops), node)
        keys = snapshot(ctx, collect(ctx, key_loops, key, node), setup)
        values = snapshot(ctx, collect(ctx, value_loops, value, node), setup)
        _bind(ctx, target, LocalDict(ListedEntries(keys, values)))
    return [*setup]


def lower_increment(ctx: LoweringContext, node: ast.AugAssign, mapping: LocalDict) -> list[ir.Statement]:
    """Lower an augmented assignment to an entry of a local dict. Only `counts[key] += 1` is supported."""
    assert isinstance(node.target, ast.Subscript)
    local = node.target.value
    assert isinstance(local, ast.Name)
    adds_one = isinstance(node.op, ast.Add) and ast.unparse(node.value) == "1"
    if not mapping.is_counter or not adds_one:
        raise unsupported_use(ctx, mapping, local)
    items = ast.copy_location(ast.Name(_items_name(local), ast.Load()), local)
    if items.id not in ctx.scope.names or not owns_counter(ctx.scope.function, local.id):
        hint = "finish counting, in the method that creates the Counter, before any use other than a lookup"
        raise ctx.unsupported(node, "changing a shared Counter in place", hint, "Q503", is_limit=True)
    key = node.target.slice
    check_hashable(ctx, lower_value(ctx, key), "be a key of a Counter", key)
    return extend_local_list(ctx, items, parse_expr("[KEY]", key, {"KEY": key}))


def _items_name(counter: ast.Name) -> str:
    """Return the name of a Counter's list. It is not an identifier, so it cannot clash with user names."""
    return f"the items of {counter.id}"


def _bind(ctx: LoweringContext, target: ast.Name, mapping: LocalDict) -> None:
    # The binding exists only at compile time, so it cannot depend on the path that a step takes.
    if ctx.scope.function.binding_count(target.id) > 1:
        message = f"{target.id} holds {mapping.noun_phrase()}, so it can be assigned only once"
        raise ctx.error("Q506", message, target, "use another name for each value", is_limit=True)
    ctx.scope.names[target.id] = mapping
    ctx.scope.assigned.add(target.id)


def _lower_column(ctx: LoweringContext, node: ast.DictComp, element: ast.expr) -> tuple[Loops, ir.Expr]:
    with nested_scope(ctx):
        return tuple(lower_loops(ctx, node.generators)), lower_value(ctx, element)


def _visits_keys_in_order(loops: Loops, key: ir.Expr) -> bool:
    """Return True if the keys are the distinct nodes or enum members of one loop, whose order a set preserves."""
    if len(loops) != 1 or key != ir.Local(key.type, loops[0].slot) or not isinstance(key.type, NodeType | EnumType):
        return False
    domain = loops[0].domain
    return isinstance(domain, ir.AllOf) or (
        isinstance(domain, ir.Elements) and isinstance(domain.container.type, SetType)
    )


def _key_set(ctx: LoweringContext, loops: Loops, key: ir.Expr, node: ast.AST) -> ir.Expr:
    kind = SetType(key.type)
    # The keys that come from a set have no defined order either.
    kind = kind if is_unordered(loops[0].domain) else tag_native(dict, kind, key.type)
    return ir.Fold(kind, "set", loops, key, None, ctx.new_site("capacity", node))


def _cells(ctx: LoweringContext, keys: ir.Expr, loop: ir.Loop, value: ir.Expr, node: ast.AST) -> ir.Expr:
    """Build the total map that has `value` for each of `keys`, and does not evaluate it for any other key."""
    key = ir.Local(loop.domain.type, loop.slot)
    placeholder = _placeholder(value.type)
    kind = placeholder.type
    stored = with_prelude(loop.lets, convert(ctx, value, kind, node))
    cell = ir.Choose(kind, ir.Operate(BOOL, "contains", (keys, key)), stored, placeholder)
    all_keys = ir.Loop(key.slot, ir.AllOf(key.type), (), ())
    map_type = tag_native(dict, MapType(key.type, kind), kind)
    return ir.Fold(map_type, "map", (all_keys,), cell, None, ctx.new_site("range", node))


def _placeholder(kind: Type) -> ir.Const:
    """Return a constant for an absent value. None is the last resort, because unwrapping it counts as partial."""
    match kind:
        case BoolType():
            return ir.Const(kind, False)
        case IntType() if not isinstance(kind, VersionType):
            return ir.Const(kind, max(kind.lo, min(0, kind.hi)))
        case EnumType():
            return ir.Const(kind, 0)
    return ir.Const(kind if isinstance(kind, OptionType) else OptionType(kind), None)
