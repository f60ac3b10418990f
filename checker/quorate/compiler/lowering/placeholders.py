"""Lowering of the parameters, types, named records and named nodes that code reads as constants."""

import ast
from typing import Any

from quorate.compiler.lowering.constant_tables import field_literal
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.scope import Lowered, StaticValue
from quorate.compiler.lowering.values import lower_parameter, to_constant
from quorate.data.errors import DeclarationError
from quorate.host.frozen_dict import frozendict
from quorate.language.declarations import RecordConstant
from quorate.language.node_declarations import NodeConstant
from quorate.language.params import Expression
from quorate.language.placeholders.values import Placeholder, bind_placeholder, placeholders_in
from quorate.language.type_forms.whole_types import EveryValue
from quorate.language.types import MapType, Type


def lower_constant(ctx: LoweringContext, value: Any, node: ast.AST) -> Lowered:
    """Lower an object outside the state. A placeholder becomes the expression that it stands for, and not its value,
    because a proof may leave the parameters in it free."""
    if isinstance(value, dict | frozendict) and placeholders_in(list(value)):
        # Two such keys may turn out to be equal.
        raise ctx.unsupported(node, "a dict whose keys depend on the model", "use if and elif", "Q310", is_limit=True)
    if not isinstance(value, Placeholder):
        return StaticValue(value)
    try:
        bound = bind_placeholder(value, ctx.model)
    except DeclarationError as error:
        raise ctx.error(error.code, str(error), node, error.hint) from None
    literal: ast.expr
    match value:
        case Expression():
            return lower_parameter(ctx, value)
        case NodeConstant(_, index):
            literal = ast.Subscript(ast.Constant(bound), ast.Constant(index), ast.Load())
        case RecordConstant(_, fields):
            items = {name: field_literal(_with_keys(item, bound.fields[name]), node) for name, item in fields}
            literal = ast.Call(ast.Constant(bound), [], [ast.keyword(name, item) for name, item in items.items()])
        case _:
            return to_constant(bound) or StaticValue(bound)
    return ctx.lower(ast.fix_missing_locations(ast.copy_location(literal, node)))


def _with_keys(value: Any, kind: Type) -> Any:
    """Expand the value of a map field that is given once for all keys."""
    if isinstance(kind, MapType) and not isinstance(value, dict | frozendict):
        return {EveryValue(kind.key_type): _with_keys(value, kind.value_type)}
    return value
