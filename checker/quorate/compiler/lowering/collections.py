"""Lowering of comparisons, membership tests, and set, list and tuple displays."""

from __future__ import annotations

import ast
import enum
from abc import abstractmethod
from collections.abc import Callable, Sequence
from typing import Any

from quorate.compiler import ir
from quorate.compiler.lowering import desugar
from quorate.compiler.lowering.coercion import (
    BOOL,
    MAX_BITSET_SIZE,
    NOTHING,
    describe_type,
    infer_set_type,
    is_int_enum,
    join,
    non_optional,
    record_names,
    storage_join,
)
from quorate.compiler.lowering.conversion import ZERO, with_prelude
from quorate.compiler.lowering.expressions import INFIX_OPERATORS, ExpressionLowerer, negate
from quorate.compiler.lowering.python_containers import has_list_tuple_mismatch, inherit_tags, is_hashable, tag_native
from quorate.compiler.lowering.scope import StaticValue
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NodeType,
    NothingType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
    version_types,
)


class CollectionLowerer(ExpressionLowerer):
    @abstractmethod
    def expand_table(self, node: ast.expr) -> ast.expr:
        """Expand a reference to a constant table into its elements (implemented in `constant_lookups`)."""

    @abstractmethod
    def lower_quantifier(self, kind: str, source: Any) -> ir.Expr:
        """Lower `any` or `all` over a comprehension (implemented in `comprehensions`)."""

    # -- comparisons

    def lower_comparison(self, node: ast.Compare) -> ir.Expr:
        operands = [node.left, *node.comparators]
        parts = [
            self.compare_pair(left, op, right, node)
            for left, op, right in zip(operands, node.ops, operands[1:], strict=False)
        ]
        return parts[0] if len(parts) == 1 else ir.Lazy(BOOL, "and", tuple(parts))

    def compare_pair(self, left: ast.expr, op: ast.cmpop, right: ast.expr, node: ast.AST) -> ir.Expr:
        if isinstance(op, ast.In | ast.NotIn):
            is_member = self.lower_membership(left, right, node)
            return is_member if isinstance(op, ast.In) else ir.Operate(BOOL, "not", (is_member,))
        same = self.compare_static(left, right, by_identity=isinstance(op, ast.Is | ast.IsNot))
        if same is not None and isinstance(op, ast.Eq | ast.Is | ast.NotEq | ast.IsNot):
            return ir.Const(BOOL, same == isinstance(op, ast.Eq | ast.Is))
        if isinstance(op, ast.Lt | ast.LtE | ast.Gt | ast.GtE) and (pairs := _zip_literal_items(left, right)):
            return self.compare_tuples(pairs, op, node)
        networks = self.network_operands(left, right)
        first, second = networks or self.lower_operands(left, right, None)
        if isinstance(op, ast.Is | ast.IsNot) and not (_supports_identity(first) or _supports_identity(second)):
            raise self.unsupported(node, "`is` between values", "write == or !=", "Q109")
        if isinstance(op, ast.Eq | ast.Is):
            return self.equals(first, second, node)
        if isinstance(op, ast.NotEq | ast.IsNot):
            return negate(self.equals(first, second, node))
        if networks is None and isinstance(first.type, SetType) and isinstance(second.type, SetType):
            return self.compare_sets(first, op, second, node)
        return self.compare_order(first, op, second, node)

    def compare_tuples(self, pairs: list[tuple[ast.expr, ast.expr]], op: ast.cmpop, node: ast.AST) -> ir.Expr:
        """Compare two tuple displays lexicographically."""
        prelude: list[ir.Assign] = []
        lefts, rights = ([self.hoist(self.lower_value(e), prelude) for e in side] for side in zip(*pairs, strict=True))
        result: ir.Expr = ir.Const(BOOL, isinstance(op, ast.LtE | ast.GtE))
        for first, second in reversed(list(zip(lefts, rights, strict=True))):
            numbers = (self.apply_op("int", (x,), node) if x.type == BOOL else x for x in (first, second))
            if_unequal = self.compare_order(next(numbers), op, next(numbers), node)
            result = ir.Choose(BOOL, self.equals(first, second, node), result, if_unequal)
        return with_prelude(prelude, result)

    def compare_order(self, first: ir.Expr, op: ast.cmpop, second: ir.Expr, node: ast.AST) -> ir.Expr:
        """Lower `<`, `<=`, `>` or `>=` between two numbers or two nodes of a non-symmetric type."""
        if isinstance(first.type, SeqType) and isinstance(second.type, SeqType):
            hint = "write out both tuples with the same length, as in (a[0], a[1]) <= (b[0], b[1])"
            raise self.error("Q305", "sequences cannot be ordered", node, hint)
        first, second = self.unwrap_optional_of(first, NodeType, node), self.unwrap_optional_of(second, NodeType, node)
        if isinstance(first.type, NodeType) and first.type == second.type:
            if first.type.symmetric:
                raise self.error(
                    "Q307",
                    f"the nodes of {first.type.describe()} are symmetric, so they have no order",
                    node,
                    "declare symmetric=False",
                )
            ranks = IntType(0, first.type.cardinality - 1)
            first, second = ir.Operate(ranks, "rank", (first,)), ir.Operate(ranks, "rank", (second,))
        return self.apply_op(INFIX_OPERATORS[type(op)], (first, second), node)

    def compare_static(self, left: ast.expr, right: ast.expr, *, by_identity: bool) -> bool | None:
        """Compare two compile-time objects, such as types or strings. Return None for other operands."""
        if not all(isinstance(side, ast.Name | ast.Attribute | ast.Constant) for side in (left, right)):
            return None
        first, second = self.lower(left), self.lower(right)
        if isinstance(first, StaticValue) and isinstance(second, StaticValue) and not self.to_constant(first.value):
            if by_identity and not isinstance(first.value, str):
                return first.value is second.value
            return bool(first.value == second.value)
        return None

    def network_operands(self, left: ast.expr, right: ast.expr) -> tuple[ir.Expr, ir.Expr] | None:
        """Return the lowered operands if both refer to the same network (in two states), or else None."""
        if not isinstance(left, ast.Attribute) or not isinstance(right, ast.Attribute):
            return None
        first, second = self.lower(left), self.lower(right)
        if isinstance(first, ir.Variable) and isinstance(second, ir.Variable) and first.index == second.index:
            return (first, second) if self.network_type(first) is not None else None
        return None

    def equals(self, left: ir.Expr, right: ir.Expr, node: ast.AST) -> ir.Expr:
        if left.type == right.type == OptionType(NOTHING):
            # So far, type inference has seen only None on both sides.
            return ir.Const(BOOL, True)
        common = join(left.type, right.type)
        if common is None:
            raise self.incomparable_error(left, right, node)
        if has_list_tuple_mismatch(left.type, right.type):
            message = f"{self.describe(left)} never equals {self.describe(right)} in Python"
            raise self.error("Q313", message, node, "use two lists or two tuples, or wrap the list in tuple(...)")
        pair = (self.convert(left, common, node), self.convert(right, common, node))
        return ir.Operate(BOOL, "eq", pair)

    def compare_sets(self, left: ir.Expr, op: ast.cmpop, right: ir.Expr, node: ast.AST) -> ir.Expr:
        common = self.common_type(left, right, node)
        pair = (self.convert(left, common, node), self.convert(right, common, node))
        if isinstance(op, ast.Gt | ast.GtE):
            pair = (pair[1], pair[0])
        result: ir.Expr = ir.Operate(BOOL, "subset", pair)
        if isinstance(op, ast.Lt | ast.Gt):
            result = ir.Lazy(BOOL, "and", (result, self.not_equals(*pair)))
        return result

    def lower_membership(self, item: ast.expr, container: ast.expr, node: ast.AST) -> ir.Expr:
        container = self.expand_table(container)
        if isinstance(container, ast.Tuple | ast.List | ast.Set):
            return self.lower_in_literal(item, container, node)
        if isinstance(container, ast.Call) and desugar.is_values_call(container):
            return self.lower_quantifier("any", desugar.equality_generator(item, container))
        domain = self.lower(container)
        if isinstance(domain, StaticValue):
            kind = self.domain_type(domain, container)
            value = self.lower_value(item, kind)
            if isinstance(domain.value, enum.EnumMeta) and isinstance(value.type, OptionType):
                raise self.error("Q304", "`in` on an Enum class does not accept None", item, "compare with None")
            is_number = is_int_enum(value.type) or not isinstance(value.type, EnumType)
            if isinstance(domain.value, enum.EnumMeta) and value.type != kind and is_number:
                message = f"whether {self.describe(value)} is in an Enum class depends on the version of Python"
                raise self.error("Q304", message, item, "compare with the members")
            return self.eval_once(value, lambda cached: self.is_in_type(cached, kind, node))
        collection = self.unwrap(self.as_value(domain, container), container)
        if isinstance(collection.type, MapType) and not self.is_fifo_network(collection):
            cell = f"{ast.unparse(container)}[{ast.unparse(item)}]"
            example = f"{cell} is not None" if isinstance(collection.type.value_type, OptionType) else f"{cell} == ..."
            raise self.error("Q304", "`in` is always true for a Map", node, f"test the value instead: {example}")
        return self.contains(collection, self.lower_value(item, self.element_type(collection.type, container)), node)

    def lower_in_literal(self, item: ast.expr, display: ast.Tuple | ast.List | ast.Set, node: ast.AST) -> ir.Expr:
        """Lower `x in (a, b)`. As in Python, every element is evaluated, even after a match."""
        if (parts := self.lower_mixed_tuple(item)) and (rows := _tuple_rows(display.elts, len(parts))):
            prelude: list[ir.Assign] = []
            values = [self.hoist(part, prelude) for part in parts]
            result = ir.Lazy(BOOL, "or", tuple(self.matches_row(values, row, node) for row in rows))
            return with_prelude(prelude, result)
        value = self.lower_value(item)
        values = [value, *(self.lower_value(element, value.type) for element in display.elts)]
        if isinstance(display, ast.Set):
            self.check_set_lookup(value, item)
            for candidate, location in zip(values[1:], display.elts, strict=True):
                self.check_hashable(candidate, "be in a set", location)
        prelude = []
        operands = [self.hoist(operand, prelude) for operand in values]
        result = ir.Lazy(BOOL, "or", tuple(self.equals(operands[0], operand, node) for operand in operands[1:]))
        return with_prelude(prelude, result)

    def lower_mixed_tuple(self, node: ast.expr) -> list[ir.Expr]:
        """Lower each item of a tuple literal whose items have no common type. Return [] for any other expression."""
        if not isinstance(node, ast.Tuple) or any(isinstance(part, ast.Starred) for part in node.elts):
            return []
        parts = [self.lower_value(part) for part in node.elts]
        common: Type | None = NOTHING
        for part in parts:
            common = None if common is None else storage_join(common, part.type)
        return parts if common is None else []

    def matches_row(self, parts: Sequence[ir.Expr], row: Sequence[ast.expr], node: ast.AST) -> ir.Expr:
        """Build the condition that a tuple's items equal, position by position, those of a constant table's row."""
        pairs = zip(parts, row, strict=True)
        return ir.Lazy(BOOL, "and", tuple(self.equals(a, self.lower_value(b, a.type), node) for a, b in pairs))

    def check_set_lookup(self, value: ir.Expr, node: ast.AST) -> None:
        """Reject an unhashable `x` in `x in some_set`. As in Python, `x` may be a set, since it can equal a
        frozenset."""
        if not isinstance(value.type, SetType) or not is_hashable(value.type.element):
            self.check_hashable(value, "be in a set", node)

    def hoist(self, value: ir.Expr, prelude: list[ir.Assign]) -> ir.Expr:
        """Assign `value` to a temporary in `prelude` and return that local. Return a trivial expression unchanged."""
        if _is_trivial(value):
            return value
        slot = self.new_slot(value.type)
        prelude.append(ir.Assign(slot, value))
        return ir.Local(value.type, slot)

    def eval_once(self, value: ir.Expr, use: Callable[[ir.Expr], ir.Expr]) -> ir.Expr:
        """Return `use(value)`, with `value` evaluated exactly once however often `use` refers to it."""
        prelude: list[ir.Assign] = []
        result = use(self.hoist(value, prelude))
        return with_prelude(prelude, result)

    def is_in_type(self, value: ir.Expr, kind: Type, node: ast.AST) -> ir.Expr:
        """Build the condition that `value` is one of the values of the type `kind`."""
        actual = value.type
        if actual == kind and not kind.has_unenforced_capacity:
            return ir.Const(BOOL, True)
        if isinstance(actual, OptionType):
            present = self.not_equals(value, ir.Convert(actual, ir.Const(OptionType(NOTHING), None), 0))
            if isinstance(actual.of, NothingType):
                return ir.Const(BOOL, isinstance(kind, OptionType))
            inner = self.is_in_type(ir.Convert(actual.of, value, self.new_site("none", node)), kind, node)
            if isinstance(kind, OptionType):
                return ir.Lazy(BOOL, "or", (ir.Operate(BOOL, "not", (present,)), inner))
            return ir.Lazy(BOOL, "and", (present, inner))
        if isinstance(kind, OptionType):
            return self.is_in_type(value, kind.of, node)
        if is_int_enum(actual) and isinstance(kind, IntType):
            return self.is_in_type(self.int_enum_value(value, node), kind, node)
        if isinstance(actual, IntType) and isinstance(kind, IntType):
            low, high = (self.as_value(self.lower_parameter(end), node) for end in kind.bounds)
            above = self.apply_op("ge", (value, low), node)
            below = self.apply_op("le", (value, high), node)
            return ir.Lazy(BOOL, "and", (above, below))
        if actual.is_scalar or kind.is_scalar:
            return ir.Const(BOOL, False)
        if isinstance(actual, RecordType | UnionType) and isinstance(kind, RecordType | UnionType):
            return self.is_instance(value, record_names(kind), node)
        if self.is_subtype(actual, kind) and not actual.is_parametric and not kind.is_parametric:
            return ir.Const(BOOL, True)
        if isinstance(kind, SetType | SeqType) and _differs_only_in_capacity(actual, kind):
            limit = ir.Const(IntType(kind.max_elements, kind.max_elements), kind.max_elements)
            return self.apply_op("le", (self.length_of(value), limit), node)
        raise self.error("Q304", f"cannot test whether a value of {actual.describe()} is in {kind.describe()}", node)

    def contains(self, container: ir.Expr, item: ir.Expr, node: ast.AST) -> ir.Expr:
        """Build `item in container`. None or an out-of-range number yields False instead of a runtime error."""
        element = self.element_type(container.type, node)
        if join(item.type, element) is None:
            raise self.error("Q304", f"{self.describe(item)} is never in {self.describe(container)}", node)
        if isinstance(container.type, SetType) and container.type.made_as:
            self.check_set_lookup(item, node)
        if self.is_subtype(item.type, element):
            return ir.Operate(BOOL, "contains", (container, self.convert(item, element, node)))
        return ir.Operate(BOOL, "gt", (self.count_equal(container, item, node), ZERO))

    @staticmethod
    def is_subtype(source: Type, target: Type) -> bool:
        return join(source, target) == target

    def count_equal(self, container: ir.Expr, item: ir.Expr, node: ast.AST) -> ir.Expr:
        """Count the elements equal to `item`, whose type is not a subtype of the element type."""
        element = self.element_type(container.type, node)
        common = join(item.type, element)
        assert common is not None
        slot, loop_slot = self.new_slot(common), self.new_slot(element)
        matches = self.equals(ir.Local(common, slot), ir.Local(element, loop_slot), node)
        loop = ir.Loop(loop_slot, ir.Elements(element, container), (), ())
        indicator = ir.Operate(IntType(0, 1), "int", (matches,))
        count_type = self.length_of(container).type
        count = ir.Fold(count_type, "sum", (loop,), indicator, None, self.new_site("overflow", node))
        return ir.Do(count_type, (ir.Assign(slot, self.convert(item, common, node)),), count)

    def lower_count(self, container: ir.Expr, item: ir.Expr, node: ast.AST) -> ir.Expr:
        element = self.element_type(container.type, node)
        if join(item.type, element) is None:
            raise self.error("Q304", f"{self.describe(item)} is never in {self.describe(container)}", node)
        if not self.is_subtype(item.type, element):
            return self.count_equal(container, item, node)
        needle = self.convert(item, element, node)
        if isinstance(container.type, SetType):
            return ir.Operate(IntType(0, 1), "int", (ir.Operate(BOOL, "contains", (container, needle)),))
        return ir.Operate(self.length_of(container).type, "count", (container, needle))

    def element_type(self, kind: Type, node: ast.AST) -> Type:
        match kind:
            case SetType() | SeqType() | BagType():
                return kind.element
            case MapType() if isinstance(kind.value_type, SeqType) and isinstance(kind.value_type.element, UnionType):
                return kind.value_type.element
        raise self.error("Q401", f"{describe_type(kind)} has no elements", node)

    def domain_type(self, domain: StaticValue, node: ast.AST) -> Type:
        """Return the finite type whose values a loop over a compile-time object, such as an enum class, visits."""
        if isinstance(domain.value, Type) and not isinstance(domain.value, NothingType):
            if version_types(domain.value):
                message = f"{domain.value.describe()} has infinitely many values"
                raise self.error("Q402", message, node, "iterate over a variable that holds versions")
            return domain.value
        if isinstance(domain.value, enum.EnumMeta):
            return EnumType(domain.value)  # type: ignore[arg-type]
        if domain.value in (int, float, str, object):
            message = f"{self.format_object(domain.value)} has infinitely many values"
            raise self.error("Q402", message, node, "iterate over range(...) instead")
        raise self.error("Q401", f"{self.format_object(domain.value)} cannot be iterated over", node)

    # -- set, list and tuple displays

    def lower_display(self, node: ast.expr, elements: list[ast.expr], expected: Type | None) -> ir.Expr:
        type_class = SetType if isinstance(node, ast.Set) else SeqType
        if isinstance(expected, OptionType):
            expected = expected.of
        hint = expected.element if isinstance(expected, SetType | SeqType) else None
        values = [self.lower_value(element, hint) for element in elements]
        element_type: Type = NOTHING
        for value in values:
            common = storage_join(element_type, value.type)
            if common is None:
                raise self.error("Q309", "the elements have different types", node)
            element_type = common
        if hint is not None and self.is_subtype(element_type, hint):
            element_type = inherit_tags(hint, element_type)
        parts = tuple(self.convert(value, element_type, node) for value in values)
        if type_class is SeqType:
            builtin = list if isinstance(node, ast.List) else tuple
            seq_type = tag_native(builtin, SeqType(element_type, len(parts)), element_type)
            return ir.Display(seq_type, parts, self.new_site("capacity", node))
        for value, element in zip(values, elements, strict=True):
            self.check_hashable(value, "be in a set", element)
        kind = infer_set_type(element_type, len(parts), expected)
        return ir.Display(tag_native(set, kind, element_type), parts, self.new_site("capacity", node))

    def universal_set_type(self, element: Type, node: ast.AST) -> SetType:
        """Return the type of the set of all `element` values, rejecting one that is too large for a bitset."""
        if not element.is_parametric and element.cardinality > MAX_BITSET_SIZE:
            raise self.error(
                "Q312", f"a set of {element.describe()} is too large", node, "count or compare without a set"
            )
        return SetType(element)

    def check_iteration_order(self, domain: ir.Domain, node: ast.AST) -> None:
        """Reject iteration over a native Python set, whose order is unspecified."""
        if (
            isinstance(domain, ir.Elements)
            and isinstance(domain.container.type, SetType)
            and domain.container.type.made_as
        ):
            hint = "iterate over a type, a tuple or a Set variable, and filter with `if`"
            raise self.unsupported(node, "depending on the iteration order of a Python set", hint, "Q111")


def _differs_only_in_capacity(actual: Type, declared: SetType | SeqType) -> bool:
    """Return True if a collection of type `actual` belongs to `declared` exactly when it has few enough elements."""
    return type(actual) is type(declared) and actual.parts == declared.parts and not declared.is_parametric


def _tuple_rows(elements: Sequence[ast.expr], width: int) -> list[list[ast.expr]]:
    """Return the items of each element if all elements are tuples of length `width`, or else []."""
    rows = [element.elts for element in elements if isinstance(element, ast.Tuple) and len(element.elts) == width]
    return rows if len(rows) == len(elements) else []


def _supports_identity(value: ir.Expr) -> bool:
    """Return True if equal values of this type are the same Python object, so that `is` means `==`."""
    kind = non_optional(value.type)
    return isinstance(kind, NothingType | BoolType | EnumType)


def _is_trivial(value: ir.Expr) -> bool:
    """Return True if evaluating `value` is cheap and cannot fail, so it may be repeated or skipped."""
    match value:
        case ir.Const() | ir.Local() | ir.Variable():
            return True
        case ir.Field(_, record, _):
            return _is_trivial(record)
        case ir.Index(_, container, index, _):
            return isinstance(container.type, MapType) and _is_trivial(container) and _is_trivial(index)
        case ir.Make(_, fields):
            return all(_is_trivial(field) for field in fields)
    return False


def _zip_literal_items(left: ast.expr, right: ast.expr) -> list[tuple[ast.expr, ast.expr]]:
    """Pair up the items of two tuple or two list literals of equal length. Return [] for other operands."""
    if not isinstance(left, ast.Tuple | ast.List) or not isinstance(right, ast.Tuple | ast.List):
        return []
    no_stars = not any(isinstance(part, ast.Starred) for part in (*left.elts, *right.elts))
    same_shape = type(left) is type(right) and len(left.elts) == len(right.elts)
    return list(zip(left.elts, right.elts, strict=True)) if no_stars and same_shape else []
