"""Lowering of the operations that read a `LocalDict`: lookups, `in`, `len`, iteration and methods."""

import ast
from dataclasses import replace
from typing import assert_never

from quorate.compiler import ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering.coercion import BOOL
from quorate.compiler.lowering.collections import element_type, length_of
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import ZERO, with_prelude
from quorate.compiler.lowering.dict_sources import DICT_VIEWS, lower_dict
from quorate.compiler.lowering.local_dicts import (
    CountedItems,
    DictContents,
    ListedEntries,
    LocalDict,
    PartialMap,
    TotalMap,
)
from quorate.compiler.lowering.scope import Binding, StaticValue
from quorate.compiler.lowering.values import check_hashable, convert, hoist, lower_value, unify
from quorate.language.transform.text_templates import parse_expr
from quorate.language.types import IntType, MapType, SeqType, VersionType

TEMPLATE_BUILTINS = (any, enumerate, len, max, range, set, sorted)
FIRST_OCCURRENCES = "[key for position, key in enumerate(keys) if keys.index(key) == position]"
MOST_COMMON = "[(key, items.count(key)) for key in sorted(keys, key=items.count, reverse=True)]"


def lower_dict_lookup(ctx: LoweringContext, node: ast.Subscript) -> ir.Expr:
    """Lower `d[key]`. A missing key counts 0 in a Counter, and is a runtime error in any other dict."""
    setup: list[ir.Assign] = []
    mapping = lower_dict(ctx, node.value, setup)
    if mapping.view is not None or isinstance(node.slice, ast.Slice):
        raise unsupported_use(ctx, mapping, node.value)
    key = _lower_key(ctx, mapping.contents, node.slice, setup)
    value = _value_at(ctx, mapping.contents, key, node)
    if not mapping.is_counter:
        site = ctx.new_site("key", node)
        key_error = ir.Index(value.type, ir.Display(SeqType(value.type, 1), (), site), ZERO, site)
        value = ir.Choose(value.type, _has_key(ctx, mapping.contents, key, node), value, key_error)
    return with_prelude(setup, value)


def lower_dict_membership(ctx: LoweringContext, item: ast.expr, container: ast.expr) -> ir.Expr:
    setup: list[ir.Assign] = []
    mapping = lower_dict(ctx, container, setup)
    if mapping.view == "items":
        raise unsupported_use(ctx, mapping, container)
    if mapping.view == "values":
        wanted = hoist(ctx, lower_value(ctx, item), setup)
        test = _lower_template(ctx, "any(wanted == value for value in view)", container, wanted=wanted, view=mapping)
        return with_prelude(setup, test)
    key = _lower_key(ctx, mapping.contents, item, setup)
    return with_prelude(setup, _has_key(ctx, mapping.contents, key, container))


def lower_dict_length(ctx: LoweringContext, node: ast.expr) -> ir.Expr:
    setup: list[ir.Assign] = []
    contents = lower_dict(ctx, node, setup).contents
    keys = _stored_keys(ctx, contents, node)
    if isinstance(keys.type, SeqType):
        keys = _lower_template(ctx, "set(keys)", node, keys=keys)
    return with_prelude(setup, length_of(ctx, keys))


def lower_dict_truth(ctx: LoweringContext, node: ast.expr) -> ir.Expr:
    return ir.Operate(BOOL, "gt", (lower_dict_length(ctx, node), ZERO))


def lower_dict_iteration(
    ctx: LoweringContext, source: ast.expr, setup: list[ir.Assign]
) -> tuple[int, ir.Domain, ir.Expr | tuple[ir.Expr, ir.Expr]]:
    """Return the slot and the domain of a loop over a dict or a view, and what each iteration yields."""
    mapping = lower_dict(ctx, source, setup)
    domain = _key_domain(ctx, mapping.contents, source)
    key = ir.Local(domain.type, ctx.new_slot(domain.type))
    if mapping.view in (None, "keys"):
        return key.slot, domain, key
    value = _value_at(ctx, mapping.contents, key, source)
    return key.slot, domain, value if mapping.view == "values" else (key, value)


def lower_local_dict_method(ctx: LoweringContext, call: ast.Call, function: ast.Attribute) -> ir.Expr:
    setup: list[ir.Assign] = []
    mapping = lower_dict(ctx, function.value, setup)
    if function.attr in DICT_VIEWS:
        message = f".{function.attr}() can only be iterated over"
        raise ctx.error(
            "Q405", message, call, replace(mapping, view=function.attr).usage_hint(ast.unparse(call)), is_limit=True
        )
    match function.attr, call.args, call.keywords:
        case "get", [_] | [_, _], [] if mapping.view is None:
            value = _lower_get(ctx, mapping.contents, call, setup)
        case "total", [], [] if mapping.is_counter:
            value = length_of(ctx, _stored_keys(ctx, mapping.contents, call))
        case "most_common", [] | [_], [] if mapping.is_counter:
            value = _lower_most_common(ctx, _stored_keys(ctx, mapping.contents, call), call, setup)
        case _:
            raise unsupported_use(ctx, mapping, function.value)
    return with_prelude(setup, value)


def unsupported_use(ctx: LoweringContext, mapping: LocalDict, node: ast.expr) -> CompileError:
    name = ast.unparse(node)
    message = f"{name} is {mapping.noun_phrase()}, and cannot be used in this way"
    return ctx.error("Q310", message, node, mapping.usage_hint(name), is_limit=True)


def _lower_get(ctx: LoweringContext, contents: DictContents, call: ast.Call, setup: list[ir.Assign]) -> ir.Expr:
    key = _lower_key(ctx, contents, call.args[0], setup)
    value = _value_at(ctx, contents, key, call)
    fallback = call.args[1] if len(call.args) == 2 else parse_expr("None", call)
    # Python evaluates the default even if the key is present.
    default = hoist(ctx, lower_value(ctx, fallback, value.type), setup)
    value, default, kind = unify(ctx, value, default, call)
    is_present = _has_key(ctx, contents, key, call)
    return ir.Choose(kind, is_present, convert(ctx, value, kind, call), convert(ctx, default, kind, call))


def _lower_most_common(ctx: LoweringContext, items: ir.Expr, call: ast.Call, setup: list[ir.Assign]) -> ir.Expr:
    """Lower `most_common`. As in Python, equal counts keep the order of their first occurrences."""
    keys = hoist(ctx, _lower_template(ctx, FIRST_OCCURRENCES, call, keys=items), setup)
    if not call.args:
        return _lower_template(ctx, MOST_COMMON, call, items=items, keys=keys)
    limit = hoist(ctx, lower_value(ctx, call.args[0]), setup)
    if not isinstance(limit.type, IntType) or isinstance(limit.type, VersionType):
        hint = "pass a number, or no argument"
        raise ctx.error("Q305", "most_common needs an integer", call.args[0], hint, is_limit=True)
    return _lower_template(ctx, f"{MOST_COMMON}[: max(limit, 0)]", call, items=items, keys=keys, limit=limit)


def _lower_key(ctx: LoweringContext, contents: DictContents, node: ast.expr, setup: list[ir.Assign]) -> ir.Expr:
    stored = _stored_keys(ctx, contents, node).type
    key = lower_value(ctx, node, stored.key_type if isinstance(stored, MapType) else element_type(ctx, stored, node))
    check_hashable(ctx, key, "be a key of a dict", node)
    return hoist(ctx, key, setup)


def _stored_keys(ctx: LoweringContext, contents: DictContents, node: ast.AST) -> ir.Expr:
    """Return the local that holds the keys: a list, in which they may repeat, a set or a map."""
    if isinstance(contents, CountedItems):
        return ctx.read_slot(contents.slot, node)
    return contents.cells if isinstance(contents, TotalMap) else contents.keys


def _has_key(ctx: LoweringContext, contents: DictContents, key: ir.Expr, node: ast.AST) -> ir.Expr:
    test = "any(key == other for other in keys)" if isinstance(contents, TotalMap) else "key in keys"
    return _lower_template(ctx, test, node, key=key, keys=_stored_keys(ctx, contents, node))


def _value_at(ctx: LoweringContext, contents: DictContents, key: ir.Expr, node: ast.AST) -> ir.Expr:
    """Return the value of a key that is present. A Counter also accepts any other key."""
    match contents:
        case CountedItems(slot):
            return _lower_template(ctx, "items.count(key)", node, items=ctx.read_slot(slot, node), key=key)
        case ListedEntries(keys, values):
            last_inserted = "values[max(position for position in range(len(keys)) if keys[position] == key)]"
            return _lower_template(ctx, last_inserted, node, keys=keys, values=values, key=key)
        case PartialMap(_, cells, value_type):
            return convert(ctx, _lower_template(ctx, "cells[key]", node, cells=cells, key=key), value_type, node)
        case TotalMap(cells):
            return _lower_template(ctx, "cells[key]", node, cells=cells, key=key)
        case _:
            assert_never(contents)


def _key_domain(ctx: LoweringContext, contents: DictContents, node: ast.AST) -> ir.Domain:
    """Return the domain of the distinct keys, in insertion order unless the code is checked to ignore the order."""
    keys = _stored_keys(ctx, contents, node)
    if isinstance(keys.type, MapType):
        return ir.AllOf(keys.type.key_type)
    if isinstance(contents, CountedItems) and not ctx.keeps_counter_order:
        # Insertion order would prevent symmetry reduction. Code that depends on the order of a set gets an
        # error, after which `lower_to_fixpoint` starts over with `keeps_counter_order`.
        ctx.has_unordered_counter = True
        keys = _lower_template(ctx, "set(keys)", node, keys=keys)
    elif isinstance(keys.type, SeqType):
        keys = _lower_template(ctx, FIRST_OCCURRENCES, node, keys=keys)
    return ir.Elements(element_type(ctx, keys.type, node), keys)


def _lower_template(ctx: LoweringContext, source: str, node: ast.AST, **operands: ir.Expr | LocalDict) -> ir.Expr:
    """Lower an expression in a scope of its own. It may read each operand repeatedly, or not at all."""
    names: dict[str, Binding] = {builtin.__name__: StaticValue(builtin) for builtin in TEMPLATE_BUILTINS}
    outer = ctx.scope
    ctx.scope = replace(outer, names=names | operands, assigned=set(operands), poisoned=set())
    try:
        return lower_value(ctx, parse_expr(source, node))
    finally:
        ctx.scope = outer
