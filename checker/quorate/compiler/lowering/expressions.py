"""Lowering of expressions: dispatch on the syntax node, conditions, subscripts, operators and conversions."""

from __future__ import annotations

import ast
import enum
from abc import abstractmethod
from collections.abc import Callable
from typing import Any

from quorate.compiler import builtin_hints, ir
from quorate.compiler.compile_error import CompileError
from quorate.compiler.lowering import desugar, type_error_hints
from quorate.compiler.lowering.coercion import (
    BOOL,
    MAX_SEQ_LENGTH,
    NOTHING,
    describe_type,
    int_bounds,
    int_range,
    is_assignable,
    is_int_enum,
    join,
    join_versions,
    non_optional,
    set_op_type,
    storage_join,
)
from quorate.compiler.lowering.constant_tables import is_dict_table, table_literal
from quorate.compiler.lowering.conversion import ZERO, build_conversion, is_none
from quorate.compiler.lowering.names import Lowered, NameLowerer
from quorate.compiler.lowering.python_containers import inherit_tags, is_hashable, mixes_list_and_tuple, tag_result
from quorate.compiler.lowering.scope import Method, ModelRef, StaticValue
from quorate.compiler.ops import OPERATORS, Operator
from quorate.compiler.redeclared_types import find_type_clash
from quorate.data.errors import did_you_mean, join_names
from quorate.language.types import (
    UNBOUNDED,
    WIDE_INT,
    BagType,
    BoolType,
    EnumType,
    IntType,
    LaterType,
    MapType,
    NetworkType,
    NodeType,
    NothingType,
    OptionType,
    SeqType,
    SetType,
    Type,
    VersionType,
)

SET_OPERATORS = {
    ast.BitOr: "union", ast.BitAnd: "intersection", ast.Sub: "difference", ast.BitXor: "symmetric_difference",
}  # fmt: skip


def _operator_node(row: Operator) -> ast.operator | ast.cmpop | None:
    """Return the syntax node of an infix integer operator, or None for any other operator."""
    if row.operands != ("int", "int") or row.symbol.isidentifier():
        return None
    tree = ast.parse(f"x {row.symbol} y", mode="eval").body
    return tree.ops[0] if isinstance(tree, ast.Compare) else tree.op if isinstance(tree, ast.BinOp) else None


INFIX_OPERATORS = {type(node): row.name for row in OPERATORS.values() if (node := _operator_node(row)) is not None}
"""The names of the infix integer operators in `OPERATORS`, keyed by syntax node class."""

UNSUPPORTED_EXPRESSIONS = {
    ast.Dict: (
        "a dict literal without constant keys",
        "write self.m[key] = value for one key, and {k: ... for k in self.Worker} for all",
    ),
    ast.Lambda: ("lambda", "write a method or a comprehension"),
    ast.JoinedStr: ("an f-string", "store the values themselves: the state cannot hold strings"),
    ast.Await: ("await", "actions are atomic: move the rest into another action"),
    ast.Yield: ("yield", "actions are atomic: use @process for a method with several steps"),
    ast.YieldFrom: ("yield", "actions are atomic: move the rest into another action"),
    ast.NamedExpr: ("':='", "use a separate assignment statement"),
    ast.Starred: ("'*' here", "use * only in a list, tuple or set literal"),
}
VIEW_METHODS = ("values", "keys", "items")


class ExpressionLowerer(NameLowerer):
    @abstractmethod
    def lower_call(self, node: ast.Call, expected: Type | None) -> Lowered:
        """Lower a call (implemented in `calls`)."""

    @abstractmethod
    def lower_comparison(self, node: ast.Compare) -> ir.Expr:
        """Lower a possibly chained comparison (implemented in `collections`)."""

    @abstractmethod
    def lower_display(self, node: ast.expr, elements: list[ast.expr], expected: Type | None) -> ir.Expr:
        """Lower a set, list or tuple display (implemented in `collections`)."""

    @abstractmethod
    def lower_lookup(self, table: dict[Any, Any], key: ast.expr, node: ast.AST) -> ir.Expr:
        """Lower a lookup in a module-level dict (implemented in `constant_lookups`)."""

    @abstractmethod
    def lower_comprehension(self, node: Any, expected: Type | None) -> ir.Expr:
        """Lower a set, list or dict comprehension (implemented in `comprehensions`)."""

    @abstractmethod
    def lower_dict_display(self, node: ast.Dict, expected: Type | None) -> ir.Expr:
        """Lower a dict display (implemented in `comprehensions`)."""

    # -- values, conversions and conditions

    def lower_value(self, node: ast.expr, expected: Type | None = None) -> ir.Expr:
        """Lower an expression that must have a runtime value. Literals take the `expected` type if possible."""
        return self.reject_network(self.as_value(self.lower(node, expected), node, expected), node)

    def reject_network(self, value: ir.Expr, node: ast.expr) -> ir.Expr:
        if self.network_type(value) is not None:
            raise self.error("Q310", "a network is not a value", node, "query it with `in`, len(), .of() or .count()")
        return value

    def as_value(self, lowered: Lowered, node: ast.AST | None, expected: Type | None = None) -> ir.Expr:
        match lowered:
            case StaticValue(value):
                constant = self.to_constant(value)
                if constant is None:
                    if isinstance(value, str) and (member := self.str_enum_member(value, node, expected)) is not None:
                        return member
                    if isinstance(value, str):
                        message = f"{self.format_object(value)} cannot be part of the state"
                        raise self.error("Q106", message, node, builtin_hints.hint_for_string(value, expected))
                    hint = "use an integer, a boolean, an Enum member, or a constant collection of these"
                    raise self.error("Q310", f"{self.format_object(value)} cannot be used as a value", node, hint)
                return constant
            case ModelRef():
                raise self.error("Q310", "the model itself is not a value", node)
            case Method(function):
                name = getattr(function, "__name__", "this")
                raise self.error("Q310", f"{name} is a function: it must be called", node, f"write {name}(...)")
        return lowered

    def str_enum_member(self, text: str, node: ast.AST | None, expected: Type | None) -> ir.Expr | None:
        """Return the member equal to `text` if a string enum, such as a process's program counter, is expected."""
        kind = expected.of if isinstance(expected, OptionType) else expected
        if not isinstance(kind, EnumType) or not issubclass(kind.enum, str):
            return None
        member = kind.member_for_string(text)
        if member is None:
            names = [str(option) for option in kind.members]
            hint = did_you_mean(text, names) or f"its values are {join_names(names)}"
            raise self.error("Q304", f"{kind.describe()} has no value {text!r}", node, hint)
        return self.to_constant(member)

    def lower_as(self, node: ast.expr, target: Type) -> ir.Expr:
        """Lower an expression and convert it to the type `target`."""
        return self.convert(self.lower_value(node, target), target, node)

    def convert(self, value: ir.Expr, target: Type, node: ast.AST, kind: str = "range") -> ir.Expr:
        """Convert `value` to `target`. If that can fail at run time, the failure is reported as a `kind` error."""
        if value.type == target:
            return value
        if (clash := find_type_clash(value.type, target)) is not None:
            raise self.error("Q301", clash.message(self.model), node, clash.hint(self.model))
        is_bad_none = value.type == OptionType(NOTHING) and not isinstance(target, OptionType | NothingType)
        if is_bad_none or not is_assignable(value.type, target):
            if is_bad_none:
                hint = "to allow None, wrap the declared type in Option(...)"
                raise self.error("Q302", f"expected {describe_type(target)}, got None", node, hint)
            actual, wanted = self.describe(value), describe_type(target)
            if kind == "key":
                int_as_node = isinstance(target, NodeType) and isinstance(value.type, IntType)
                fix = "nodes are not integers: take one as an argument, or iterate over all" if int_as_node else None
                if isinstance(value.type, SeqType):
                    fix = "declare a nested map, Map(K, Map(K, V)), and write m[p][q]"
                raise self.error("Q303", f"expected {wanted} as the map key, got {actual}", node, fix)
            is_element = isinstance(target, MapType) and is_assignable(value.type, target.value_type)
            element_hint = "to write one element of the map, write ...[key] = ..."
            fix = element_hint if is_element else type_error_hints.hint_for_conversion(value.type, target)
            raise self.error("Q301", f"expected {wanted}, got {actual}", node, fix)
        return build_conversion(value, inherit_tags(target, value.type), self.new_site(kind, node), self.new_slot)

    def lower_condition(self, node: ast.expr) -> ir.Expr:
        """Lower a truth test. As in Python, a collection or an integer is true unless it is empty or zero."""
        if isinstance(node, ast.BoolOp):
            return self.lower_and_or(node, self.lower_condition)
        if isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
            return negate(self.lower_condition(node.operand))
        value = self.as_value(self.lower(node), node)
        match value.type:
            case BoolType():
                return value
            case IntType() if not isinstance(value.type, VersionType):
                return self.not_equals(value, ZERO)
            case MapType() if not self.is_fifo_network(value):
                return ir.Const(BOOL, True)
            case SetType() | SeqType() | BagType() | MapType():
                return ir.Operate(BOOL, "gt", (self.length_of(value), ZERO))
        raise self.error(
            "Q306",
            f"expected a boolean condition, got {self.describe(value)}",
            node,
            type_error_hints.hint_for_condition(value.type),
        )

    def lower_and_or(self, node: ast.BoolOp, lower: Callable[[ast.expr], ir.Expr]) -> ir.Expr:
        """Lower `and` or `or`, dropping the operands after a None test that decides the result at compile time.

        This allows `best is None or self.age[best] < 3` in a pass that has so far inferred only None for `best`.
        """
        is_or = isinstance(node.op, ast.Or)
        parts: list[ir.Expr] = []
        with self.narrowing_scope():
            for operand in node.values:
                parts.append(lower(operand))
                if isinstance(parts[-1], ir.Const) and parts[-1].value == is_or and _is_none_test(operand):
                    break
                self.narrow_types(operand, not is_or)
        return parts[0] if len(parts) == 1 else ir.Lazy(BOOL, "or" if is_or else "and", tuple(parts))

    def lower_boolean(self, node: ast.expr) -> ir.Expr:
        value = self.lower_value(node)
        if not isinstance(value.type, BoolType):
            hint = "write a if ... else b to choose between values"
            raise self.error("Q306", f"expected a boolean, got {self.describe(value)}", node, hint)
        return value

    # -- expressions

    def lower(self, node: ast.expr, expected: Type | None = None) -> Lowered:
        match node:
            case ast.Constant():
                return self.lower_literal(node)
            case ast.Name() | ast.Attribute():
                resolved = self.resolve_reference(node)
                return self.lower(resolved, expected) if isinstance(resolved, ast.expr) else resolved
            case ast.Subscript():
                return self.lower_subscript(node)
            case ast.BinOp():
                return self.lower_binary(node, expected)
            case ast.UnaryOp():
                return self.lower_unary(node)
            case ast.BoolOp():
                return self.lower_and_or(node, self.lower_boolean)
            case ast.Compare():
                return self.lower_comparison(node)
            case ast.IfExp():
                return self.lower_if_expression(node, expected)
            case ast.Call():
                return self.lower_call(node, expected)
            case ast.Set() | ast.List() | ast.Tuple():
                expanded = desugar.expand_starred(node)
                if expanded is not None:
                    return self.lower(expanded, expected)
                return self.lower_display(node, node.elts, expected)
            case ast.SetComp() | ast.ListComp() | ast.DictComp() | ast.GeneratorExp():
                return self.lower_comprehension(node, expected)
            case ast.Dict() if node.keys and None not in node.keys:
                return self.lower_dict_display(node, expected)
        unknown = (f"this expression ({type(node).__name__})", "see `quorate help language` for the supported syntax")
        construct, hint = UNSUPPORTED_EXPRESSIONS.get(type(node), unknown)
        raise self.unsupported(node, construct, hint, "Q104" if isinstance(node, ast.Lambda) else "Q101")

    def resolve_reference(self, node: ast.Name | ast.Attribute) -> Lowered | ast.expr:
        """Resolve a name or attribute. A constant table resolves to the syntax tree of its literal."""
        resolved = self.lower_name(node) if isinstance(node, ast.Name) else self.lower_attribute(node)
        return (table_literal(resolved.value, node) if isinstance(resolved, StaticValue) else None) or resolved

    def lower_subscript(self, node: ast.Subscript) -> ir.Expr:
        lowered = self.lower(node.value)
        if isinstance(lowered, StaticValue) and is_dict_table(lowered.value):
            return self.lower_lookup(lowered.value, node.slice, node)
        if isinstance(lowered, StaticValue) and isinstance(lowered.value, Type | type):
            raise self.subscripted_type_error(lowered.value, node)
        owner = self.unwrap(self.reject_network(self.as_value(lowered, node.value), node.value), node.value, MapType)
        if isinstance(node.slice, ast.Slice):
            return self.lower_slice(owner, node.slice, node)
        return self.lower_indexing(owner, node.slice, node)

    def subscripted_type_error(self, kind: Any, node: ast.AST) -> CompileError:
        hint = "take one as an argument of the action"
        if isinstance(kind, enum.EnumMeta):
            hint = f"write a member, such as {self.format_object(kind)}.{next(iter(kind.__members__))}"
        return self.error("Q308", f"{self.format_object(kind)} is a type and cannot be indexed", node, hint)

    def lower_indexing(self, owner: ir.Expr, index: ast.expr, node: ast.AST) -> ir.Expr:
        match owner.type:
            case MapType():
                key = self.convert(self.lower_value(index, owner.type.key_type), owner.type.key_type, index, "key")
                if owner.type.made_as:
                    self.check_hashable(key, "be a key of a dict", index)
                return ir.Index(owner.type.value_type, owner, key, self.new_site("key", node))
            case SeqType():
                position = self.convert(self.lower_value(index), WIDE_INT, index, "none")
                return ir.Index(owner.type.element, owner, position, self.new_site("index", node))
        raise self.error("Q308", f"{self.describe(owner)} cannot be indexed", node)

    def lower_slice(self, sequence: ir.Expr, bounds: ast.Slice, node: ast.AST) -> ir.Expr:
        if not isinstance(sequence.type, SeqType):
            raise self.error("Q308", f"{self.describe(sequence)} cannot be sliced", node)
        if bounds.step is not None:
            raise self.unsupported(bounds.step, "a step in a slice", "build the sequence with a comprehension")
        start, stop = self.slice_bound(bounds.lower, 0), self.slice_bound(bounds.upper, sequence.type.max_len)
        longest = max(MAX_SEQ_LENGTH, sequence.type.max_len)
        max_len = self.length_limit(min(sequence.type.max_len, _max_slice_length(start, stop, longest)))
        slice_type = inherit_tags(SeqType(sequence.type.element, max_len), sequence.type)
        return ir.Slice(slice_type, sequence, start, stop)

    def slice_bound(self, node: ast.expr | None, default: int) -> ir.Expr | None:
        """Lower the start or stop of a slice. As in Python, a None value acts like an omitted bound."""
        value = None if node is None else self.lower_value(node)
        if node is None or value is None or value.type == OptionType(NOTHING):
            return None
        number = self.convert(value, WIDE_INT, node, "none")
        if not isinstance(value.type, OptionType):
            return number
        return ir.Choose(WIDE_INT, is_none(value), ir.Const(WIDE_INT, default), number)

    def lower_binary(self, node: ast.BinOp, expected: Type | None) -> ir.Expr:
        if type(node.op) not in INFIX_OPERATORS:
            if isinstance(node.op, ast.Div):
                raise self.unsupported(node, "the operator /", "use // for integer division", "Q105")
            is_power = isinstance(node.op, ast.Pow)
            hint = (
                "multiply, or write 1 << n for a power of two"
                if is_power
                else "see `quorate help language` for the supported syntax"
            )
            raise self.unsupported(node, "the operator **" if is_power else "this operator", hint)
        left, right = self.lower_operands(node.left, node.right, expected)
        left, right = self.unwrap(left, node.left), self.unwrap(right, node.right)
        if isinstance(left.type, SetType) and isinstance(right.type, SetType) and type(node.op) in SET_OPERATORS:
            common = set_op_type(left.type, right.type, is_union=isinstance(node.op, ast.BitOr))
            if common is None:
                raise self.error("Q309", "these sets have different element types", node)
            pair = (self.convert(left, common, node.left), self.convert(right, common, node.right))
            return ir.Operate(common, SET_OPERATORS[type(node.op)], pair, self.new_site("capacity", node))
        if isinstance(left.type, SeqType) and isinstance(right.type, SeqType) and isinstance(node.op, ast.Add):
            return self.concatenate(left, right, node)
        return self.apply_op(INFIX_OPERATORS[type(node.op)], (left, right), node)

    def concatenate(self, left: ir.Expr, right: ir.Expr, node: ast.AST) -> ir.Expr:
        left_type, right_type = left.type, right.type
        assert isinstance(left_type, SeqType)
        assert isinstance(right_type, SeqType)
        element = join(left_type.element, right_type.element)
        if element is None:
            raise self.error("Q309", "these sequences have different element types", node)
        if mixes_list_and_tuple(left_type, right_type):
            hint = "use two lists or two tuples, or wrap the list in tuple(...)"
            raise self.error("Q313", "Python cannot concatenate a list and a tuple", node, hint)
        m, n = left_type.max_len, right_type.max_len
        max_len = self.length_limit(m + n)
        if max_len == MAX_SEQ_LENGTH < m + n:
            raise self.error("Q312", f"the result may exceed {MAX_SEQ_LENGTH} elements", node, "slice the operands")
        pair = (self.convert(left, SeqType(element, m), node), self.convert(right, SeqType(element, n), node))
        return ir.Operate(tag_result(SeqType(element, max_len), left_type, right_type), "concat", pair)

    def lower_operands(self, left: ast.expr, right: ast.expr, expected: Type | None) -> tuple[ir.Expr, ir.Expr]:
        """Lower two operands. A collection or string literal takes its type from the other operand."""
        if isinstance(right, ast.Constant) and isinstance(right.value, str):
            first = self.lower_value(left)
            return first, self.lower_value(right, first.type)
        if isinstance(left, ast.Constant) and isinstance(left.value, str):
            second = self.lower_value(right)
            return self.lower_value(left, second.type), second
        if _is_collection_literal(left) and not _is_collection_literal(right):
            second = self.lower_value(right, expected)
            return self.lower_value(left, _expected_literal_type(second.type, expected)), second
        first = self.lower_value(left, expected)
        second = self.lower_value(right, _expected_literal_type(first.type, expected))
        return self.promote_min_max(first, left, second), self.promote_min_max(second, right, first)

    def promote_min_max(self, value: ir.Expr, node: ast.expr, other: ir.Expr) -> ir.Expr:
        """Convert `max(booleans)` or `min(booleans)` to 0 or 1 where the other operand is an integer."""
        is_min_max = isinstance(node, ast.Call) and ast.unparse(node.func) in ("min", "max")
        is_mixed = value.type == BOOL and isinstance(other.type, IntType)
        return self.apply_op("int", (value,), node) if is_min_max and is_mixed else value

    def apply_op(self, name: str, arguments: tuple[ir.Expr, ...], node: ast.AST) -> ir.Expr:
        """Apply the operator `name` from `OPERATORS`, checking the operand types and inferring the result range."""
        row = OPERATORS[name]
        types = {"int": WIDE_INT, "bool": BOOL}
        parts = []
        for argument, kind in zip(arguments, row.operands, strict=True):
            if kind == "int" and is_int_enum(argument.type):
                argument = self.int_enum_value(argument, node)
            if kind == "int":
                argument = self.unwrap_optional_of(argument, IntType, node)
            if not isinstance(argument.type, IntType if kind == "int" else BoolType):
                needed = "integers" if kind == "int" else "booleans"
                message = f"{row.symbol} needs {needed}, got {self.describe(argument)}"
                raise self.error("Q305", message, node, type_error_hints.hint_for_arithmetic(argument.type))
            parts.append(argument)
        if any(isinstance(part.type, VersionType) for part in parts):
            return self.apply_version_op(row, parts, node)
        if row.result == "bool":
            return ir.Operate(BOOL, name, tuple(parts))
        ranges = [(p.type.lo, p.type.hi) if isinstance(p.type, IntType) else (0, 1) for p in parts]
        result_type = int_range(*row.interval(*ranges)) if row.interval else types[row.result]
        if name == "floordiv" and parts[0].type == WIDE_INT and not self.model._resolver.is_concrete:
            # A proof does not limit the dividend to that range, so its quotient has no known range either.
            result_type = WIDE_INT
        site = None if row.fault_kind is None else self.new_site(row.fault_kind, node)
        overflow = self.new_site("overflow", node) if result_type == WIDE_INT else None
        return ir.Operate(result_type, name, tuple(parts), site, overflow)

    def int_enum_value(self, member: ir.Expr, node: ast.AST) -> ir.Expr:
        """Convert an IntEnum member to its integer value. None is a runtime error."""
        kind = non_optional(member.type)
        assert isinstance(kind, EnumType)
        *values, last = (int(option.value) for option in kind.members)
        int_type, temp = int_range(min([*values, last]), max([*values, last])), ir.Local(kind, self.new_slot(kind))
        result: ir.Expr = ir.Const(int_type, last)
        for rank, value in reversed(list(enumerate(values))):
            matches = ir.Operate(BOOL, "eq", (temp, ir.Const(kind, rank)))
            result = ir.Choose(int_type, matches, ir.Const(int_type, value), result)
        return ir.Do(int_type, (ir.Assign(temp.slot, self.convert(member, kind, node, "none")),), result)

    def apply_version_op(self, row: Operator, parts: list[ir.Expr], node: ast.AST) -> ir.Expr:
        """Apply an operator to versions, which support only comparison, `min`, `max` and adding a constant."""
        kind, *others = sorted((part.type for part in parts), key=lambda t: not isinstance(t, VersionType))
        assert isinstance(kind, VersionType)
        common, name = join_versions(kind, others[0]) if others else None, kind.base_version_type.describe()
        if common and row.result == "bool":
            return ir.Operate(BOOL, row.name, tuple(parts))
        if common and row.name in ("min2", "max2"):
            return ir.Operate(common, row.name, tuple(parts))
        if row.result == "bool":
            raise self.incomparable_error(parts[0], parts[1], node)
        hint = f"write self.{name}.new() for a version greater than all earlier ones"
        match row.name, others:
            case "add", [IntType(lo=addend, hi=hi)] if 0 <= addend == hi and parts[0].type == kind:
                if addend <= kind.max_added_offset:
                    sum_type = (
                        LaterType(kind.base_version_type, kind.plus - kind.max_added_offset + addend)
                        if addend
                        else kind
                    )
                    return ir.Operate(sum_type, "add", tuple(parts))
                message = f"{addend} cannot be added to {kind.noun_phrase()}"
                raise self.error("Q305", message, node, f"{hint}; or declare {name} = Version(..., plus={addend})")
        if row.name != "add":
            hint = "declare an Int(lo, hi) for arithmetic"
        raise self.error("Q305", f"{name} is an order-only Version, so it does not support {row.symbol}", node, hint)

    def incomparable_error(self, left: ir.Expr, right: ir.Expr, node: ast.AST) -> CompileError:
        if (clash := find_type_clash(left.type, right.type)) is not None:
            return self.error("Q304", clash.message(self.model), node, clash.hint(self.model))
        return self.error(
            "Q304",
            f"cannot compare {self.describe(left)} with {self.describe(right)}",
            node,
            type_error_hints.hint_for_comparison(left.type, right.type),
        )

    def lower_unary(self, node: ast.UnaryOp) -> ir.Expr:
        if isinstance(node.op, ast.Not):
            return negate(self.lower_condition(node.operand))
        operand = self.lower_value(node.operand)
        match node.op, operand:
            case ast.USub(), ir.Const(IntType(), int(number), None):
                return ir.Const(int_range(-number, -number), -number)
            case ast.UAdd(), _ if operand.type == BOOL:
                return self.apply_op("int", (operand,), node)
            case ast.UAdd(), _:
                is_number = isinstance(operand.type, IntType)
                return operand if is_number else self.apply_op("add", (operand, ZERO), node)
        return self.apply_op({ast.USub: "neg", ast.Invert: "invert"}[type(node.op)], (operand,), node)

    def lower_if_expression(self, node: ast.IfExp, expected: Type | None) -> Lowered:
        condition = self.lower_condition(node.test)
        if isinstance(condition, ir.Const):
            return self.lower(node.body if condition.value else node.orelse, expected)
        with self.narrowing_scope(node.test):
            then = self.lower_value(node.body, expected)
        with self.narrowing_scope(node.test, outcome=False):
            otherwise = self.lower_value(node.orelse, expected)
        common = self.common_type(then, otherwise, node)
        return ir.Choose(
            common, condition, self.convert(then, common, node.body), self.convert(otherwise, common, node.orelse)
        )

    def common_type(self, left: ir.Expr, right: ir.Expr, node: ast.AST) -> Type:
        common = storage_join(left.type, right.type)
        if common is None:
            raise self.error("Q309", f"{self.describe(left)} and {self.describe(right)} have no common type", node)
        return common

    # -- helpers shared with subclasses

    def unwrap(self, value: ir.Expr, node: ast.AST, extra: type[Type] = SetType) -> ir.Expr:
        """Unwrap an optional set, sequence, bag or `extra` type. None is a runtime error.

        A map's keys follow from its type, so only callers that read its values pass `MapType` as `extra`.
        """
        return self.unwrap_optional_of(value, SetType | SeqType | BagType | extra, node)

    def check_hashable(self, value: ir.Expr, use: str, node: ast.AST) -> None:
        """Reject a value that Python cannot use as a set element or dict key."""
        if not is_hashable(value.type):
            hint = "write a tuple, (a, b)" if isinstance(value.type, SeqType) else "write frozenset(...)"
            raise self.error("Q314", f"this is {self.describe(value)}, which cannot {use} in Python", node, hint)

    @staticmethod
    def describe(value: ir.Expr) -> str:
        """Describe a value for an error message."""
        return describe_type(value.type, value.value if isinstance(value, ir.Const) and value.source is None else None)

    def not_equals(self, left: ir.Expr, right: ir.Expr) -> ir.Expr:
        return ir.Operate(BOOL, "not", (ir.Operate(BOOL, "eq", (left, right)),))

    def network_type(self, value: ir.Expr) -> NetworkType | None:
        """Return the declared type if `value` is a network variable, or else None."""
        if not isinstance(value, ir.Variable):
            return None
        kind = self.model._meta.variables[self.shared.variables[value.index]]
        return kind if isinstance(kind, NetworkType) else None

    def is_fifo_network(self, value: ir.Expr) -> bool:
        kind = self.network_type(value)
        return kind is not None and kind.form == "fifo"

    def lower_cardinality(self, kind: Type, node: ast.AST | None) -> ir.Expr:
        """Return a type's size as an IR constant that also records how the size depends on the model's parameters."""
        match kind:
            case IntType():
                lo, hi = kind.bounds
                return self.as_value(self.lower_parameter(hi - lo + 1), node)
            case NodeType():
                return self.as_value(self.lower_parameter(kind.size), node)
        if kind.is_parametric:
            raise self.error("Q312", f"the number of values of {kind.describe()} is unknown", node)
        return ir.Const(int_range(kind.cardinality, kind.cardinality), kind.cardinality)

    def length_limit(self, bound: int) -> int:
        """Return the `max_len` of a sequence that an expression builds from at most `bound` elements."""
        if bound <= MAX_SEQ_LENGTH:
            return bound
        # Machine code reports a longer sequence as a runtime error. A parameterized proof must allow any length.
        return MAX_SEQ_LENGTH if self.model._resolver.is_concrete else UNBOUNDED

    def length_of(self, value: ir.Expr) -> ir.Expr:
        match value.type:
            case SetType() | SeqType() | BagType():
                max_len = value.type.max_elements
            case MapType() if not self.is_fifo_network(value):
                return self.lower_cardinality(value.type.key_type, None)
            case MapType(value_type=SeqType()):
                max_len = value.type.key_type.cardinality * value.type.value_type.max_len  # type: ignore[attr-defined]
            case _:
                raise self.error("Q401", f"{self.describe(value)} has no length", None)
        return ir.Operate(IntType(0, min(max_len, UNBOUNDED)), "len", (value,))


def _max_slice_length(start: ir.Expr | None, stop: ir.Expr | None, longest: int) -> int:
    """Return an upper bound on the length of a slice of at most `longest` elements, using its constant bounds."""
    first = _constant_bound(start, 0)
    last = _constant_bound(stop, longest)
    if first is None or last is None:
        return longest if last is None or last < 0 else last
    if stop is None and first < 0:
        return -first
    return max(0, last - first) if (first < 0) == (last < 0) else max(longest if last < 0 else last, 0)


def _constant_bound(bound: ir.Expr | None, default: int) -> int | None:
    """Return the compile-time value of a slice bound, `default` if it is omitted, or None if it varies."""
    if isinstance(bound, ir.Convert):
        bound = bound.value
    if bound is None:
        return default
    lo, hi = int_bounds(bound.type) if isinstance(bound.type, IntType) else (0, 1)
    return lo if lo == hi else None


def negate(condition: ir.Expr) -> ir.Expr:
    if isinstance(condition, ir.Const) and condition.source is None:
        return ir.Const(BOOL, not condition.value)
    return ir.Operate(BOOL, "not", (condition,))


def _is_none_test(node: ast.expr) -> bool:
    """Return True for a comparison with None, such as `x is None` or `not x != None`."""
    while isinstance(node, ast.UnaryOp):
        node = node.operand
    sides = [node.left, *node.comparators] if isinstance(node, ast.Compare) else []
    return any(isinstance(side, ast.Constant) and side.value is None for side in sides)


def _is_collection_literal(node: ast.expr) -> bool:
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "set":
        return True
    return isinstance(node, ast.Set | ast.List | ast.Tuple | ast.SetComp | ast.ListComp)


def _expected_literal_type(kind: Type, expected: Type | None) -> Type | None:
    if isinstance(kind, OptionType):
        kind = kind.of
    return kind if isinstance(kind, SetType | SeqType) else expected
