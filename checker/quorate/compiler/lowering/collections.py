"""Lowering of comparisons, membership, and of sets and sequences written out."""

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
    MOST_BITS,
    NOTHING,
    hold,
    in_words,
    is_int_enum,
    join,
    names_of,
    set_made,
)
from quorate.compiler.lowering.expressions import BETWEEN, ExpressionLowerer, negated
from quorate.compiler.lowering.python_containers import hashable, made_as, made_like, never_equal
from quorate.compiler.lowering.scope import Static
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
    versions_in,
)


class CollectionLowerer(ExpressionLowerer):
    """Lowers comparisons, and what is asked of collections."""

    @abstractmethod
    def elements_written_out(self, node: ast.expr) -> ast.expr:
        """The elements of a table of the module, if this is one (in `lookups`)."""

    @abstractmethod
    def quantified(self, kind: str, source: Any) -> ir.Expr:
        """Lower `any` or `all` over a comprehension (in `domains`)."""

    # -- comparisons

    def compare(self, node: ast.Compare) -> ir.Expr:
        operands = [node.left, *node.comparators]
        parts = [
            self.comparison(left, op, right, node)
            for left, op, right in zip(operands, node.ops, operands[1:], strict=False)
        ]
        return parts[0] if len(parts) == 1 else ir.Lazy(BOOL, "and", tuple(parts))

    def comparison(self, left: ast.expr, op: ast.cmpop, right: ast.expr, node: ast.AST) -> ir.Expr:
        if isinstance(op, ast.In | ast.NotIn):
            found = self.membership(left, right, node)
            return found if isinstance(op, ast.In) else ir.Operate(BOOL, "not", (found,))
        same = self.same_static(left, right, by_identity=isinstance(op, ast.Is | ast.IsNot))
        if same is not None and isinstance(op, ast.Eq | ast.Is | ast.NotEq | ast.IsNot):
            return ir.Const(BOOL, same == isinstance(op, ast.Eq | ast.Is))
        if isinstance(op, ast.Lt | ast.LtE | ast.Gt | ast.GtE) and (pairs := _paired(left, right)):
            return self.lexicographic(pairs, op, node)
        networks = self.same_network(left, right)
        first, second = networks or self.operands(left, right, None)
        if isinstance(op, ast.Is | ast.IsNot) and not (_identical(first) or _identical(second)):
            raise self.refuse(node, "`is` between values", "write == or !=", "Q109")
        if isinstance(op, ast.Eq | ast.Is):
            return self.equal(first, second, node)
        if isinstance(op, ast.NotEq | ast.IsNot):
            return negated(self.equal(first, second, node))
        if networks is None and isinstance(first.type, SetType) and isinstance(second.type, SetType):
            return self.subset(first, op, second, node)
        return self.ordered_values(first, op, second, node)

    def lexicographic(self, pairs: list[tuple[ast.expr, ast.expr]], op: ast.cmpop, node: ast.AST) -> ir.Expr:
        """Compare two tuples that are written out: the first pair of unequal parts decides."""
        before: list[ir.Assign] = []
        lefts, rights = ([self.held(self.value(part), before) for part in side] for side in zip(*pairs, strict=True))
        result: ir.Expr = ir.Const(BOOL, isinstance(op, ast.LtE | ast.GtE))
        for first, second in reversed(list(zip(lefts, rights, strict=True))):
            numbers = (self.operate("int", (one,), node) if one.type == BOOL else one for one in (first, second))
            differ = self.ordered_values(next(numbers), op, next(numbers), node)
            result = ir.Choose(BOOL, self.equal(first, second, node), result, differ)
        return ir.Do(BOOL, tuple(before), result) if before else result

    def ordered_values(self, first: ir.Expr, op: ast.cmpop, second: ir.Expr, node: ast.AST) -> ir.Expr:
        """Compare two numbers, or two nodes of an ordered type."""
        if isinstance(first.type, SeqType) and isinstance(second.type, SeqType):
            cure = "write out both tuples with the same length, as in (a[0], a[1]) <= (b[0], b[1])"
            raise self.mistake("Q305", "sequences cannot be ordered", node, cure)
        first, second = self.known_node(first, node), self.known_node(second, node)
        if isinstance(first.type, NodeType) and first.type == second.type:
            if first.type.symmetric:
                raise self.mistake(
                    "Q307", f"the nodes of {first.type.describe()} have no order", node, "declare symmetric=False"
                )
            ranks = IntType(0, first.type.cardinality - 1)
            first, second = ir.Operate(ranks, "rank", (first,)), ir.Operate(ranks, "rank", (second,))
        return self.operate(BETWEEN[type(op)], (first, second), node)

    def known_node(self, value: ir.Expr, node: ast.AST) -> ir.Expr:
        """A node that may be None, where its order is asked for: None is a fault."""
        kind = value.type
        if isinstance(kind, OptionType) and isinstance(kind.of, NodeType):
            return ir.Convert(kind.of, value, self.site("none", node))
        return value

    def same_static(self, left: ast.expr, right: ast.expr, *, by_identity: bool) -> bool | None:
        """Whether two names of types or strings mean the same; None if they are something else."""
        if not isinstance(left, ast.Name | ast.Attribute | ast.Constant) or not isinstance(
            right, ast.Name | ast.Attribute | ast.Constant
        ):
            return None
        one, other = self.lower(left), self.lower(right)
        if isinstance(one, Static) and isinstance(other, Static) and not self.constant(one.value):
            if by_identity and not isinstance(one.value, str):
                return one.value is other.value
            return bool(one.value == other.value)
        return None

    def same_network(self, left: ast.expr, right: ast.expr) -> tuple[ir.Expr, ir.Expr] | None:
        """Both operands, if they are a network in two states."""
        if not isinstance(left, ast.Attribute) or not isinstance(right, ast.Attribute):
            return None
        one, other = self.lower(left), self.lower(right)
        if isinstance(one, ir.Variable) and isinstance(other, ir.Variable) and one.index == other.index:
            return (one, other) if self.network_of(one) is not None else None
        return None

    def equal(self, left: ir.Expr, right: ir.Expr, node: ast.AST) -> ir.Expr:
        if left.type == right.type == OptionType(NOTHING):
            # a name that holds nothing but None so far
            return ir.Const(BOOL, True)
        both = join(left.type, right.type)
        if both is None:
            raise self.not_compared(left, right, node)
        if never_equal(left.type, right.type):
            what = f"{self.words(left)} never equals {self.words(right)} in Python, whatever is in them"
            raise self.mistake("Q313", what, node, "write both in the same brackets, or tuple(...) around the list")
        pair = (self.convert(left, both, node), self.convert(right, both, node))
        return ir.Operate(BOOL, "eq", pair)

    def subset(self, left: ir.Expr, op: ast.cmpop, right: ir.Expr, node: ast.AST) -> ir.Expr:
        both = self.joined(left, right, node)
        pair = (self.convert(left, both, node), self.convert(right, both, node))
        if isinstance(op, ast.Gt | ast.GtE):
            pair = (pair[1], pair[0])
        inside: ir.Expr = ir.Operate(BOOL, "subset", pair)
        if isinstance(op, ast.Lt | ast.Gt):
            inside = ir.Lazy(BOOL, "and", (inside, self.not_equal(*pair)))
        return inside

    def membership(self, item: ast.expr, container: ast.expr, node: ast.AST) -> ir.Expr:
        container = self.elements_written_out(container)
        if isinstance(container, ast.Tuple | ast.List | ast.Set):
            return self.among(item, container, node)
        if isinstance(container, ast.Call) and desugar.is_values(container):
            return self.quantified("any", desugar.equal_to_one(item, container))
        domain = self.lower(container)
        if isinstance(domain, Static):
            kind = self.domain_type(domain, container)
            value = self.value(item, kind)
            if isinstance(domain.value, enum.EnumMeta) and isinstance(value.type, OptionType):
                raise self.mistake("Q304", "None is not looked for in an Enum class", item, "compare with None")
            is_number = is_int_enum(value.type) or not isinstance(value.type, EnumType)
            if isinstance(domain.value, enum.EnumMeta) and value.type != kind and is_number:
                what = f"whether {self.words(value)} is in an Enum class depends on the version of Python"
                raise self.mistake("Q304", what, item, "compare with the members")
            return self.once(value, lambda known: self.inhabits(known, kind, node))
        whole = self.present(self.as_value(domain, container), container)
        if isinstance(whole.type, MapType) and not self.queues(whole):
            there = f"{ast.unparse(container)}[{ast.unparse(item)}]"
            compared = f"{there} is not None" if isinstance(whole.type.value_type, OptionType) else f"{there} == ..."
            raise self.mistake("Q304", "every key is always in a map", node, f"ask for its value: {compared}")
        return self.contains(whole, self.value(item, self.element_type(whole.type, container)), node)

    def among(self, item: ast.expr, display: ast.Tuple | ast.List | ast.Set, node: ast.AST) -> ir.Expr:
        """`x in (a, b)`: all of them are evaluated, whichever is equal."""
        if (parts := self.unlike_parts(item)) and (rows := _rows(display.elts, len(parts))):
            before: list[ir.Assign] = []
            values = [self.held(part, before) for part in parts]
            found = ir.Lazy(BOOL, "or", tuple(self.same_parts(values, row, node) for row in rows))
            return ir.Do(BOOL, tuple(before), found) if before else found
        value = self.value(item)
        values = [value, *(self.value(one, value.type) for one in display.elts)]
        if isinstance(display, ast.Set):
            self.must_be_findable(value, item)
            for one, place in zip(values[1:], display.elts, strict=True):
                self.must_be_hashable(one, "be in a set", place)
        before = []
        known = [self.held(one, before) for one in values]
        found = ir.Lazy(BOOL, "or", tuple(self.equal(known[0], one, node) for one in known[1:]))
        return ir.Do(BOOL, tuple(before), found) if before else found

    def unlike_parts(self, node: ast.expr) -> list[ir.Expr]:
        """The parts of a tuple that is written out, if they have different types, so that it is no value itself."""
        if not isinstance(node, ast.Tuple) or any(isinstance(part, ast.Starred) for part in node.elts):
            return []
        parts = [self.value(part) for part in node.elts]
        both: Type | None = NOTHING
        for part in parts:
            both = None if both is None else hold(both, part.type)
        return parts if both is None else []

    def same_parts(self, parts: Sequence[ir.Expr], row: Sequence[ast.expr], node: ast.AST) -> ir.Expr:
        """True if each part equals the constant at its place in the row of a table."""
        pairs = zip(parts, row, strict=True)
        return ir.Lazy(BOOL, "and", tuple(self.equal(part, self.value(one, part.type), node) for part, one in pairs))

    def must_be_findable(self, value: ir.Expr, node: ast.AST) -> None:
        """Refuse a value that Python cannot look for in a set. A set can be: an equal frozenset may be in there."""
        if not isinstance(value.type, SetType) or not hashable(value.type.element):
            self.must_be_hashable(value, "be in a set", node)

    def held(self, value: ir.Expr, before: list[ir.Assign]) -> ir.Expr:
        """The value, computed beforehand unless it is merely read."""
        if _total(value):
            return value
        slot = self.slot(value.type)
        before.append(ir.Assign(slot, value))
        return ir.Local(value.type, slot)

    def once(self, value: ir.Expr, use: Callable[[ir.Expr], ir.Expr]) -> ir.Expr:
        """What `use` makes of a value that is computed once."""
        before: list[ir.Assign] = []
        result = use(self.held(value, before))
        return ir.Do(result.type, tuple(before), result) if before else result

    def inhabits(self, value: ir.Expr, kind: Type, node: ast.AST) -> ir.Expr:
        """Whether a value belongs to a type."""
        own = value.type
        if own == kind:
            return ir.Const(BOOL, True)
        if isinstance(own, OptionType):
            present = self.not_equal(value, ir.Convert(own, ir.Const(OptionType(NOTHING), None), 0))
            if isinstance(own.of, NothingType):
                return ir.Const(BOOL, isinstance(kind, OptionType))
            inner = self.inhabits(ir.Convert(own.of, value, self.site("none", node)), kind, node)
            if isinstance(kind, OptionType):
                return ir.Lazy(BOOL, "or", (ir.Operate(BOOL, "not", (present,)), inner))
            return ir.Lazy(BOOL, "and", (present, inner))
        if isinstance(kind, OptionType):
            return self.inhabits(value, kind.of, node)
        if is_int_enum(own) and isinstance(kind, IntType):
            return self.inhabits(self.enum_value(value, node), kind, node)
        if isinstance(own, IntType) and isinstance(kind, IntType):
            low, high = (self.as_value(self.parameter(end), node) for end in kind.ends)
            above = self.operate("ge", (value, low), node)
            below = self.operate("le", (value, high), node)
            return ir.Lazy(BOOL, "and", (above, below))
        if own.is_scalar or kind.is_scalar:
            return ir.Const(BOOL, False)
        if isinstance(own, RecordType | UnionType) and isinstance(kind, RecordType | UnionType):
            return self.is_of(value, names_of(kind), node)
        if self.always_fits(own, kind) and not own.is_open and not kind.is_open:
            return ir.Const(BOOL, True)
        raise self.mistake("Q304", f"whether {own.describe()} is one of {kind.describe()} is not known", node)

    def contains(self, whole: ir.Expr, item: ir.Expr, node: ast.AST) -> ir.Expr:
        """Whether an item is in a collection; None, or a number beyond the element type, is simply not in it."""
        element = self.element_type(whole.type, node)
        if join(item.type, element) is None:
            raise self.mistake("Q304", f"{self.words(item)} is never in {self.words(whole)}", node)
        if isinstance(whole.type, SetType) and whole.type.made_as:
            self.must_be_findable(item, node)
        if self.always_fits(item.type, element):
            return ir.Operate(BOOL, "contains", (whole, self.convert(item, element, node)))
        return ir.Operate(BOOL, "gt", (self.equal_elements(whole, item, node), ir.Const(IntType(0, 0), 0)))

    @staticmethod
    def always_fits(source: Type, target: Type) -> bool:
        """True if every value of a type is one of the other."""
        return join(source, target) == target

    def equal_elements(self, whole: ir.Expr, item: ir.Expr, node: ast.AST) -> ir.Expr:
        """How many elements of a collection equal an item of another type."""
        element = self.element_type(whole.type, node)
        both = join(item.type, element)
        assert both is not None
        slot, loop_slot = self.slot(both), self.slot(element)
        same = self.equal(ir.Local(both, slot), ir.Local(element, loop_slot), node)
        loop = ir.Loop(loop_slot, ir.Elements(element, whole), (), ())
        one = ir.Operate(IntType(0, 1), "int", (same,))
        most = self.length(whole).type
        count = ir.Fold(most, "sum", (loop,), one, None, self.site("overflow", node))
        return ir.Do(most, (ir.Assign(slot, self.convert(item, both, node)),), count)

    def count(self, whole: ir.Expr, item: ir.Expr, node: ast.AST) -> ir.Expr:
        """How often an item is in a collection."""
        element = self.element_type(whole.type, node)
        if join(item.type, element) is None:
            raise self.mistake("Q304", f"{self.words(item)} is never in {self.words(whole)}", node)
        if not self.always_fits(item.type, element):
            return self.equal_elements(whole, item, node)
        known = self.convert(item, element, node)
        if isinstance(whole.type, SetType):
            return ir.Operate(IntType(0, 1), "int", (ir.Operate(BOOL, "contains", (whole, known)),))
        return ir.Operate(self.length(whole).type, "count", (whole, known))

    def element_type(self, kind: Type, node: ast.AST) -> Type:
        match kind:
            case SetType() | SeqType() | BagType():
                return kind.element
            case MapType() if isinstance(kind.value_type, SeqType) and isinstance(kind.value_type.element, UnionType):
                return kind.value_type.element
        raise self.mistake("Q401", f"{in_words(kind)} has no elements", node)

    def domain_type(self, domain: Static, node: ast.AST) -> Type:
        """The type whose values a static name stands for when it is iterated over."""
        if isinstance(domain.value, Type) and not isinstance(domain.value, NothingType):
            if versions_in(domain.value):
                what = f"{domain.value.describe()} has infinitely many values"
                raise self.mistake("Q402", what, node, "go through a variable that holds some")
            return domain.value
        if isinstance(domain.value, enum.EnumMeta):
            return EnumType(domain.value)  # type: ignore[arg-type]
        if domain.value in (int, float, str, object):
            raise self.mistake(
                "Q402", f"{self.named(domain.value)} has infinitely many values", node,
                "range(...) has a beginning and an end",
            )  # fmt: skip
        raise self.mistake("Q401", f"{self.named(domain.value)} cannot be iterated over", node)

    # -- sets and sequences written out

    def display(self, node: ast.expr, elements: list[ast.expr], expected: Type | None) -> ir.Expr:
        wanted = SetType if isinstance(node, ast.Set) else SeqType
        if isinstance(expected, OptionType):
            expected = expected.of
        hint = expected.element if isinstance(expected, SetType | SeqType) else None
        values = [self.value(element, hint) for element in elements]
        element_type: Type = NOTHING
        for value in values:
            both = hold(element_type, value.type)
            if both is None:
                raise self.mistake("Q309", "the elements have different types", node)
            element_type = both
        if hint is not None and self.always_fits(element_type, hint):
            element_type = made_like(hint, element_type)
        parts = tuple(self.convert(value, element_type, node) for value in values)
        if wanted is SeqType:
            builtin = list if isinstance(node, ast.List) else tuple
            made = made_as(builtin, SeqType(element_type, len(parts)), element_type)
            return ir.Display(made, parts, self.site("capacity", node))
        for value, element in zip(values, elements, strict=True):
            self.must_be_hashable(value, "be in a set", element)
        kind = set_made(element_type, len(parts), expected)
        return ir.Display(made_as(set, kind, element_type), parts, self.site("capacity", node))

    def set_of(self, element: Type, node: ast.AST) -> SetType:
        """The type of the set of all values of a type."""
        if element.cardinality > MOST_BITS and not element.is_open:
            raise self.mistake(
                "Q312", f"a set of {element.describe()} needs too many bits", node, "count or compare without a set"
            )
        return SetType(element)

    def ordered(self, domain: ir.Domain, node: ast.AST) -> None:
        """Refuse a domain that native Python goes through in no order of the model's."""
        if (
            isinstance(domain, ir.Elements)
            and isinstance(domain.container.type, SetType)
            and domain.container.type.made_as
        ):
            raise self.refuse(
                node, "the order of a set made here", "go through a type, a tuple or a set of the state, with an `if`",
                "Q111",
            )  # fmt: skip


def _rows(elements: Sequence[ast.expr], width: int) -> list[list[ast.expr]]:
    """The parts of the elements, if all are tuples of so many."""
    rows = [one.elts for one in elements if isinstance(one, ast.Tuple) and len(one.elts) == width]
    return rows if len(rows) == len(elements) else []


def _identical(value: ir.Expr) -> bool:
    """True if equal values of the type are one object in native Python."""
    kind = value.type.of if isinstance(value.type, OptionType) else value.type
    return isinstance(kind, NothingType | BoolType | EnumType)


def _total(value: ir.Expr) -> bool:
    """True if evaluating it twice or not at all makes no difference, neither in cost nor by a fault."""
    match value:
        case ir.Const() | ir.Local() | ir.Variable():
            return True
        case ir.Field(_, record, _):
            return _total(record)
        case ir.Index(_, container, index, _):
            return isinstance(container.type, MapType) and _total(container) and _total(index)
        case ir.Make(_, fields):
            return all(_total(field) for field in fields)
    return False


def _paired(left: ast.expr, right: ast.expr) -> list[tuple[ast.expr, ast.expr]]:
    """Pair the parts of two tuples, or two lists, that are written out with the same length; else return none."""
    if not isinstance(left, ast.Tuple | ast.List) or not isinstance(right, ast.Tuple | ast.List):
        return []
    is_plain = not any(isinstance(part, ast.Starred) for part in (*left.elts, *right.elts))
    is_alike = type(left) is type(right) and len(left.elts) == len(right.elts)
    return list(zip(left.elts, right.elts, strict=True)) if is_plain and is_alike else []
