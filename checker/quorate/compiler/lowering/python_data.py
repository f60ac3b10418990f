"""Lowering of the constructors, copies, methods and properties of dataclasses and NamedTuples.

Python checks no range when it constructs an object. A new object therefore has the types of its arguments, like a
mixed tuple, and is converted to the declared type only where it is stored.
"""

import ast
import copy
import dataclasses
from types import FunctionType
from typing import Any

from quorate.compiler import ir
from quorate.compiler.lowering.coercion import NOTHING, is_assignable, join, non_optional
from quorate.compiler.lowering.constant_tables import field_literal, standing_for
from quorate.compiler.lowering.context import LoweringContext
from quorate.compiler.lowering.conversion import with_prelude
from quorate.compiler.lowering.dict_sources import is_dict_expression
from quorate.compiler.lowering.functions import is_super_method, lower_helper_call
from quorate.compiler.lowering.object_flow import mutable_classes
from quorate.compiler.lowering.python_containers import inherit_tags
from quorate.compiler.lowering.scope import Lowered, Method
from quorate.compiler.lowering.values import convert, hoist, lower_value, unwrap_optional_of
from quorate.compiler.speculation_safety import may_fail
from quorate.data.errors import did_you_mean
from quorate.host.signatures import signature_of
from quorate.language.code_analysis.call_graph import is_library_function
from quorate.language.python_types import class_records, data_members
from quorate.language.runtime.references import reference_names
from quorate.language.source.parse_cache import calls_super
from quorate.language.types import NetworkType, RecordType, UnionType
from quorate.language.types.python_classes import class_member, field_defaults, field_names


def declared_types(ctx: LoweringContext, cls: type) -> list[Any]:
    """Return the model's types for a class and its subclasses."""
    records = class_records(type(ctx.model))
    return [ctx.model._resolver.type(record) for record in records if issubclass(record.python_class, cls)]


def construct_object(ctx: LoweringContext, cls: type, node: ast.Call) -> ir.Expr:
    """Lower a call of a dataclass or NamedTuple."""
    if any(keyword.arg is None for keyword in node.keywords) or any(isinstance(a, ast.Starred) for a in node.args):
        raise ctx.unsupported(node, "'*' or '**' in a call", "name each field", is_limit=True)
    try:
        given = signature_of(cls).bind(*node.args, **{str(kw.arg): kw.value for kw in node.keywords}).arguments
    except TypeError as error:
        code = "Q206" if "missing" in str(error) else "Q205" if "unexpected" in str(error) else "Q207"
        raise ctx.error(
            code, f"{cls.__name__}: {error}", node, f"its fields are {', '.join(field_names(cls))}"
        ) from None
    defaults = {name: _default_literal(cls, name, node) for name in field_defaults(cls) if name not in given}
    return _make(ctx, cls, {}, defaults | given, node)


def _default_literal(cls: type, name: str, node: ast.Call) -> ast.expr:
    value = field_defaults(cls)[name]
    literal = field_literal(value, node)
    is_one_object = value is field_defaults(cls)[name]
    return standing_for(literal, value) if is_one_object else literal


def lower_copy(ctx: LoweringContext, copier: Any, node: ast.Call) -> ir.Expr | None:
    """Lower `dataclasses.replace`, `copy.copy` or `copy.deepcopy`. Return None if the compiler has no such copy."""
    original = lower_value(ctx, node.args[0])
    if not dataclasses.is_dataclass(getattr(non_optional(original.type), "python_class", None)):
        return _deep_copy_of_state(ctx, original) if copier is copy.deepcopy and not node.keywords else None
    if copier is dataclasses.replace:
        return replace_fields(ctx, original, node)
    # A local that holds a copy must not follow the changes of the original.
    has_nested_objects = any(map(mutable_classes, non_optional(original.type).parts))
    is_plain = isinstance(original.type, RecordType) and not node.keywords and not has_nested_objects
    if not is_plain:
        return None
    copied = replace_fields(ctx, original, node)
    ctx.marks.deep_copies[copied] = copier is copy.deepcopy
    return copied


def _deep_copy_of_state(ctx: LoweringContext, original: ir.Expr) -> ir.Expr | None:
    """Lower the deep copy of a part of the state that has no dataclass. The IR's value is such a copy already."""
    root = original
    while isinstance(root, ir.Field | ir.Index):
        root = root.record if isinstance(root, ir.Field) else root.container
    if not isinstance(root, ir.Variable) or isinstance(root.type, NetworkType) or mutable_classes(original.type):
        return None
    copied = dataclasses.replace(original)
    ctx.marks.deep_copies[copied] = True
    return copied


def replace_fields(ctx: LoweringContext, record: ir.Expr, node: ast.Call) -> ir.Expr:
    """Lower `record._replace(...)` or `dataclasses.replace(record, ...)`."""
    record = unwrap_optional_of(ctx, record, RecordType, node)
    kind = record.type
    if not isinstance(kind, RecordType) or any(keyword.arg is None for keyword in node.keywords):
        raise ctx.unsupported(node, "this copy of a record", "call the constructor", is_limit=True)
    for keyword in node.keywords:
        if keyword.arg not in kind.fields:
            hint = did_you_mean(str(keyword.arg), kind.fields) or f"its fields are {', '.join(kind.fields)}"
            raise ctx.error("Q205", f"{kind.describe()} has no field {keyword.arg}", keyword, hint)
    prelude: list[ir.Assign] = []
    record = hoist(ctx, record, prelude)
    changed = {str(keyword.arg): keyword.value for keyword in node.keywords}
    kept = {name: ir.Field(part, record, name) for name, part in kind.fields.items() if name not in changed}
    if kind.python_class is not None:
        return with_prelude(prelude, _make(ctx, kind.python_class, kept, changed, node))
    new = {name: lower_value(ctx, value, kind.fields[name]) for name, value in changed.items()}
    items = (kept.get(name) or convert(ctx, new[name], part, changed[name]) for name, part in kind.fields.items())
    return with_prelude(prelude, ir.Make(kind, tuple(items)))


def _make(ctx: LoweringContext, cls: type, kept: dict[str, Any], given: dict[str, ast.expr], node: ast.Call) -> ir.Expr:
    """Build an object from the values `kept` and the expressions `given`, by field."""
    declared = next((kind for kind in declared_types(ctx, cls) if kind.python_class is cls), None)
    expected = {} if declared is None else declared.fields
    values = kept | {name: lower_value(ctx, value, expected.get(name)) for name, value in given.items()}
    items = []
    for name in field_names(cls):
        value, kind = values[name], expected.get(name)
        if kind is not None and not is_assignable(value.type, kind):
            convert(ctx, value, kind, given.get(name, node))  # Raises the error for this field.
        if kind is not None and join(value.type, kind) == kind:
            # Widen the value, unless that may fail, as it can for a range that depends on a proof's parameter.
            widened = convert(ctx, value, inherit_tags(kind, value.type), node)
            value = value if kind.is_parametric and may_fail(widened) else widened
        items.append(value)
    if declared is None:
        # The class is used only for locals.
        declared = RecordType(**dict.fromkeys(field_names(cls), NOTHING)).with_name(cls.__name__)
        declared.python_class = cls
    return ir.Make(declared.with_parts(item.type for item in items), tuple(items))


def data_member(owner: Lowered, name: str) -> Any:
    """Return the method, property or constant `name` of a record's class. Return NotImplemented if the
    classes of a union differ in it."""
    kind = non_optional(owner.type) if isinstance(owner, ir.Expr) else None
    classes = [getattr(option, "python_class", None) for option in getattr(kind, "options", [kind])]
    members = [None if cls is None else class_member(cls, name) for cls in classes]
    if isinstance(kind, UnionType) and any(member is not members[0] for member in members):
        return NotImplemented
    return members[0]


def may_be_data_method(ctx: LoweringContext, function: ast.Attribute) -> bool:
    """Return True if a state type has a member of this name. Asking first keeps the IR of other models unchanged."""
    if not data_members(type(ctx.model), function.attr) or is_super_method(function):
        return False
    return not is_dict_expression(ctx, function.value)


def lower_record_method(ctx: LoweringContext, owner: ir.Expr, node: ast.Call, name: str) -> ir.Expr | None:
    """Lower a call of `_replace`, or of a method of a class, for its value. Return None for any other call."""
    if (call := as_function_call(ctx, owner, node)) is not None:
        return lower_helper_call(ctx, *call)
    kind = non_optional(owner.type)
    has_replace = isinstance(kind, RecordType) and kind.is_tuple == (kind.python_class is not None)
    return replace_fields(ctx, owner, node) if name == "_replace" and has_replace and not node.args else None


def mutating_method_call(ctx: LoweringContext, node: ast.expr) -> tuple[Method, ast.Call] | None:
    """Like `as_function_call`, but only for a method that writes through `self` or another parameter."""
    if not isinstance(node, ast.Call) or not isinstance(node.func, ast.Attribute):
        return None
    call = as_function_call(ctx, ctx.lower(node.func.value), node) if may_be_data_method(ctx, node.func) else None
    return call if call is not None and reference_names(call[0].function, type(ctx.model)) else None


def as_function_call(
    ctx: LoweringContext, owner: Lowered, node: ast.Call, *, is_read: bool = False
) -> tuple[Method, ast.Call] | None:
    """Turn `record.method(x)` into `method(record, x)`. Return None unless it calls a method of a class.

    With `is_read`, the call stands for reading a property.
    """
    assert isinstance(node.func, ast.Attribute)
    member = data_member(owner, node.func.attr)
    # Records have built-in methods of these names, but a class may use one for a member of its own.
    is_own = is_read or _is_own_method(member) or hasattr(member, "cache_info")
    if member is None or (node.func.attr in ("_replace", "count", "index") and not is_own):
        return None
    if isinstance(member, property) and not is_read:
        message = f"{node.func.attr} is a property, and cannot be called"
        raise ctx.error("Q211", message, node, f"write {ast.unparse(node.func)}")
    function = member.fget if isinstance(member, property) else member
    if not _is_own_method(function) or calls_super(function):
        hint = "write a plain method or a function"
        raise ctx.unsupported(node, f"this use of {node.func.attr}", hint, is_limit=True)
    call = ast.Call(node.func, [node.func.value, *node.args], node.keywords)
    return Method(function, None, is_on_object=True), ast.copy_location(call, node)


def _is_own_method(member: Any) -> bool:
    return isinstance(member, FunctionType) and not is_library_function(member)
