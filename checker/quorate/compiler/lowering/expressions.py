"""Lowering of expressions: names, attributes, operators, displays, conversions."""

from __future__ import annotations

import ast
import enum
from abc import abstractmethod
from collections.abc import Callable
from typing import Any

from quorate.compiler import ir
from quorate.compiler.compile_error import Mistake
from quorate.compiler.diagnostics import builtin_hints
from quorate.compiler.lowering import desugar, type_error_hints
from quorate.compiler.lowering.coercion import (
    BOOL,
    NOTHING,
    bounds,
    fits,
    hold,
    in_words,
    integers,
    is_int_enum,
    join,
    united,
    versions,
)
from quorate.compiler.lowering.constant_tables import is_dict, written_out
from quorate.compiler.lowering.conversion import conversion, is_none
from quorate.compiler.lowering.names import Lowered, NameLowerer
from quorate.compiler.lowering.python_containers import combined, hashable, list_beside_tuple, made_like
from quorate.compiler.lowering.scope import Method, Self, Static
from quorate.compiler.ops import OPERATORS, Operator
from quorate.data.errors import listed, nearest
from quorate.language.types import (
    WIDE,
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

SETS = {
    ast.BitOr: "union", ast.BitAnd: "intersection", ast.Sub: "difference", ast.BitXor: "symmetric_difference",
}  # fmt: skip


def _written(row: Operator) -> ast.operator | ast.cmpop | None:
    """Python's syntax tree for an operator between two numbers; None for one that is written otherwise."""
    if row.operands != ("int", "int") or row.symbol.isidentifier():
        return None
    tree = ast.parse(f"x {row.symbol} y", mode="eval").body
    return tree.ops[0] if isinstance(tree, ast.Compare) else tree.op if isinstance(tree, ast.BinOp) else None


BETWEEN = {type(node): row.name for row in OPERATORS.values() if (node := _written(row)) is not None}
"""The operators between two numbers by their nodes in a syntax tree: whatever has a row in the table."""

REFUSED = {
    ast.Dict: (
        "a dict display without constants as its keys",
        "write self.m[key] = value for one key, and {k: ... for k in self.Worker} for all",
    ),
    ast.Lambda: ("lambda", "write a method or a comprehension"),
    ast.JoinedStr: ("an f-string", "a state holds no text: keep the values that it is made of"),
    ast.Await: ("await", "a step happens at once: write another action for what comes after it"),
    ast.Yield: ("yield", "a step happens at once: under @process a method is several steps"),
    ast.YieldFrom: ("yield", "a step happens at once: write another action for what comes after it"),
    ast.NamedExpr: ("':='", "assign in a statement of its own"),
    ast.Starred: ("'*' here", "it may stand in a list, tuple or set that is written out"),
}
READS = ("values", "keys", "items")


class ExpressionLowerer(NameLowerer):
    """Lowers expressions to IR."""

    @abstractmethod
    def call(self, node: ast.Call, expected: Type | None) -> Lowered:
        """Lower a call (in `calls`)."""

    @abstractmethod
    def compare(self, node: ast.Compare) -> ir.Expr:
        """Lower a comparison (in `collections`)."""

    @abstractmethod
    def display(self, node: ast.expr, elements: list[ast.expr], expected: Type | None) -> ir.Expr:
        """Lower a set, list or tuple written out (in `collections`)."""

    @abstractmethod
    def looked_up(self, table: dict[Any, Any], key: ast.expr, node: ast.AST) -> ir.Expr:
        """Lower a look into a dict of the module (in `collections`)."""

    @abstractmethod
    def comprehension(self, node: Any, expected: Type | None) -> ir.Expr:
        """Lower a set, list or dict comprehension (in `domains`)."""

    @abstractmethod
    def map_display(self, node: ast.Dict, expected: Type | None) -> ir.Expr:
        """Lower a dict that is written out (in `domains`)."""

    # -- values of a wanted kind

    def value(self, node: ast.expr, expected: Type | None = None) -> ir.Expr:
        """Lower an expression that must be a value. With `expected`, displays take that type if they can."""
        return self.no_network(self.as_value(self.lower(node, expected), node, expected), node)

    def no_network(self, value: ir.Expr, node: ast.expr) -> ir.Expr:
        """The same value, unless it is a network."""
        if self.network_of(value) is not None:
            raise self.mistake(
                "Q310", "a network is no value", node, "ask it with `in`, len(...), .of(...), .count(...)"
            )
        return value

    def as_value(self, lowered: Lowered, node: ast.AST | None, expected: Type | None = None) -> ir.Expr:
        match lowered:
            case Static(value):
                constant = self.constant(value)
                if constant is None:
                    if isinstance(value, str) and (member := self.said(value, node, expected)) is not None:
                        return member
                    if isinstance(value, str):
                        what = f"{self.named(value)} cannot be part of the state"
                        raise self.mistake("Q106", what, node, builtin_hints.of_text(value, expected))
                    cure = "of a module's names, integers, booleans, enum members and tables of them can be read"
                    raise self.mistake("Q310", f"{self.named(value)} is not a value of the state", node, cure)
                return constant
            case Self():
                raise self.mistake("Q310", "the model itself is not a value", node)
            case Method(function):
                name = getattr(function, "__name__", "this")
                raise self.mistake("Q310", f"{name} is a function: it must be called", node, f"write {name}(...)")
        return lowered

    def said(self, text: str, node: ast.AST | None, expected: Type | None) -> ir.Expr | None:
        """The member that a text equals, where one is wanted whose class is made of texts: the place of a process."""
        kind = expected.of if isinstance(expected, OptionType) else expected
        if not isinstance(kind, EnumType) or not issubclass(kind.enum, str):
            return None
        member = kind.said(text)
        if member is None:
            known = [str(one) for one in kind.members]
            cure = nearest(text, known) or f"there are {listed(known)}"
            raise self.mistake("Q304", f"{kind.describe()} has no {text!r}", node, cure)
        return self.constant(member)

    def converted(self, node: ast.expr, target: Type) -> ir.Expr:
        """Lower an expression and make it fit a type."""
        return self.convert(self.value(node, target), target, node)

    def convert(self, value: ir.Expr, target: Type, node: ast.AST, kind: str = "range") -> ir.Expr:
        """Make a value fit a type; where that can fail at run time, it is a fault of that kind."""
        if value.type == target:
            return value
        never = value.type == OptionType(NOTHING) and not isinstance(target, OptionType | NothingType)
        if never or not fits(value.type, target):
            if never:
                hint = f"only an Option holds None; declare it as Option({target.describe()})"
                raise self.mistake("Q302", f"this is None, but {in_words(target)} is wanted here", node, hint)
            own, wanted = self.words(value), in_words(target)
            if kind == "key":
                nodes = isinstance(target, NodeType) and isinstance(value.type, IntType)
                cure = "nodes have no numbers here: take one as an argument, or go through all" if nodes else None
                if isinstance(value.type, SeqType):
                    cure = "declare a map in a map, Map(K, Map(K, V)), and write m[p][q]"
                raise self.mistake("Q303", f"this is {own}, but a key of the map is {wanted}", node, cure)
            one = isinstance(target, MapType) and fits(value.type, target.value_type)
            single = "to write one element of the map, write ...[key] = ..."
            cure = single if one else type_error_hints.for_conversion(value.type, target)
            raise self.mistake("Q301", f"this is {own}, but {wanted} is wanted here", node, cure)
        return conversion(value, made_like(target, value.type), self.site(kind, node), self.slot)

    def condition(self, node: ast.expr) -> ir.Expr:
        """Lower a condition: a boolean, or a collection or integer, which is true unless empty or zero."""
        if isinstance(node, ast.BoolOp):
            return self.in_turn(node, self.condition)
        if isinstance(node, ast.UnaryOp) and isinstance(node.op, ast.Not):
            return negated(self.condition(node.operand))
        value = self.as_value(self.lower(node), node)
        match value.type:
            case BoolType():
                return value
            case IntType() if not isinstance(value.type, VersionType):
                return self.not_equal(value, ir.Const(IntType(0, 0), 0))
            case MapType() if not self.queues(value):
                return ir.Const(BOOL, True)
            case SetType() | SeqType() | BagType() | MapType():
                return ir.Operate(BOOL, "gt", (self.length(value), ir.Const(IntType(0, 0), 0)))
        raise self.mistake(
            "Q306",
            f"a condition is a boolean, and this is {self.words(value)}",
            node,
            type_error_hints.for_condition(value.type),
        )

    def in_turn(self, node: ast.BoolOp, lower: Callable[[ast.expr], ir.Expr]) -> ir.Expr:
        """Lower `and` or `or`. Nobody comes to what stands behind a test for None that decides it: `best is None or
        self.age[best] < 3`, where `best` holds nothing but None so far."""
        is_or = isinstance(node.op, ast.Or)
        parts: list[ir.Expr] = []
        with self.knowing():
            for operand in node.values:
                parts.append(lower(operand))
                if isinstance(parts[-1], ir.Const) and parts[-1].value == is_or and _asks_for_none(operand):
                    break
                self.learn(operand, not is_or)
        return parts[0] if len(parts) == 1 else ir.Lazy(BOOL, "or" if is_or else "and", tuple(parts))

    def boolean(self, node: ast.expr) -> ir.Expr:
        """Lower an expression that must be a boolean."""
        value = self.value(node)
        if not isinstance(value.type, BoolType):
            cure = "write a if ... else b to choose between values"
            raise self.mistake("Q306", f"this must be a boolean, and it is {self.words(value)}", node, cure)
        return value

    # -- expressions

    def lower(self, node: ast.expr, expected: Type | None = None) -> Lowered:
        match node:
            case ast.Constant():
                return self.literal(node)
            case ast.Name() | ast.Attribute():
                written = self.written_out(node)
                return self.lower(written, expected) if isinstance(written, ast.expr) else written
            case ast.Subscript():
                return self.subscript(node)
            case ast.BinOp():
                return self.binary(node, expected)
            case ast.UnaryOp():
                return self.unary(node)
            case ast.BoolOp():
                return self.in_turn(node, self.boolean)
            case ast.Compare():
                return self.compare(node)
            case ast.IfExp():
                return self.choose(node, expected)
            case ast.Call():
                return self.call(node, expected)
            case ast.Set() | ast.List() | ast.Tuple():
                joined = desugar.spread(node)
                if joined is not None:
                    return self.lower(joined, expected)
                return self.display(node, node.elts, expected)
            case ast.SetComp() | ast.ListComp() | ast.DictComp() | ast.GeneratorExp():
                return self.comprehension(node, expected)
            case ast.Dict() if node.keys and None not in node.keys:
                return self.map_display(node, expected)
        unknown = (f"this expression ({type(node).__name__})", "`quorate help language` shows what there is")
        what, hint = REFUSED.get(type(node), unknown)
        raise self.refuse(node, what, hint, "Q104" if isinstance(node, ast.Lambda) else "Q101")

    def written_out(self, node: ast.Name | ast.Attribute) -> Lowered | ast.expr:
        """What a name stands for; of a table its text."""
        found = self.name(node) if isinstance(node, ast.Name) else self.attribute(node)
        return (written_out(found.value, node) if isinstance(found, Static) else None) or found

    def subscript(self, node: ast.Subscript) -> ir.Expr:
        lowered = self.lower(node.value)
        if isinstance(lowered, Static) and is_dict(lowered.value):
            return self.looked_up(lowered.value, node.slice, node)
        if isinstance(lowered, Static) and isinstance(lowered.value, Type | type):
            raise self.no_elements(lowered.value, node)
        container = self.present(self.no_network(self.as_value(lowered, node.value), node.value), node.value, MapType)
        if isinstance(node.slice, ast.Slice):
            return self.slice(container, node.slice, node)
        return self.element(container, node.slice, node)

    def no_elements(self, kind: Any, node: ast.AST) -> Mistake:
        """A type in place of one of its values."""
        cure = "take one as an argument of the action"
        if isinstance(kind, enum.EnumMeta):
            cure = f"write a member, such as {self.named(kind)}.{next(iter(kind.__members__))}"
        return self.mistake("Q308", f"{self.named(kind)} is a type, and has no elements in brackets", node, cure)

    def element(self, container: ir.Expr, index: ast.expr, node: ast.AST) -> ir.Expr:
        match container.type:
            case MapType():
                key = self.convert(self.value(index, container.type.key_type), container.type.key_type, index, "key")
                if container.type.made_as:
                    self.must_be_hashable(key, "be a key of a dict", index)
                return ir.Index(container.type.value_type, container, key, self.site("key", node))
            case SeqType():
                position = self.convert(self.value(index), WIDE, index, "none")
                return ir.Index(container.type.element, container, position, self.site("index", node))
        raise self.mistake("Q308", f"{self.words(container)} has no elements in brackets", node)

    def slice(self, sequence: ir.Expr, bounds: ast.Slice, node: ast.AST) -> ir.Expr:
        if not isinstance(sequence.type, SeqType):
            raise self.mistake("Q308", f"{self.words(sequence)} has no slices", node)
        if bounds.step is not None:
            raise self.refuse(bounds.step, "a step in a slice", "build the sequence with a comprehension")
        start, stop = self.end_of_slice(bounds.lower, 0), self.end_of_slice(bounds.upper, sequence.type.max_len)
        longest = min(sequence.type.max_len, _slice_length(start, stop))
        part = made_like(SeqType(sequence.type.element, longest), sequence.type)
        return ir.Slice(part, sequence, start, stop)

    def end_of_slice(self, node: ast.expr | None, missing: int) -> ir.Expr | None:
        """The begin or end of a slice. As in Python, None is a bound that is missing."""
        value = None if node is None else self.value(node)
        if node is None or value is None or value.type == OptionType(NOTHING):
            return None
        number = self.convert(value, WIDE, node, "none")
        if not isinstance(value.type, OptionType):
            return number
        return ir.Choose(WIDE, is_none(value), ir.Const(WIDE, missing), number)

    def binary(self, node: ast.BinOp, expected: Type | None) -> ir.Expr:
        if type(node.op) not in BETWEEN:
            if isinstance(node.op, ast.Div):
                raise self.refuse(node, "/ makes a fraction, which", "use // for whole numbers", "Q105")
            power = isinstance(node.op, ast.Pow)
            hint = "multiply, or shift a 1 to the left" if power else "`quorate help language` shows what there is"
            raise self.refuse(node, "the operator **" if power else "this operator", hint)
        left, right = self.operands(node.left, node.right, expected)
        left, right = self.present(left, node.left), self.present(right, node.right)
        if isinstance(left.type, SetType) and isinstance(right.type, SetType) and type(node.op) in SETS:
            both = united(left.type, right.type, is_union=isinstance(node.op, ast.BitOr))
            if both is None:
                raise self.mistake("Q309", "these sets have different elements", node)
            pair = (self.convert(left, both, node.left), self.convert(right, both, node.right))
            return ir.Operate(both, SETS[type(node.op)], pair, self.site("capacity", node))
        if isinstance(left.type, SeqType) and isinstance(right.type, SeqType) and isinstance(node.op, ast.Add):
            return self.concatenated(left, right, node)
        return self.operate(BETWEEN[type(node.op)], (left, right), node)

    def concatenated(self, left: ir.Expr, right: ir.Expr, node: ast.AST) -> ir.Expr:
        """One sequence behind the other."""
        one, other = left.type, right.type
        assert isinstance(one, SeqType)
        assert isinstance(other, SeqType)
        element = join(one.element, other.element)
        if element is None:
            raise self.mistake("Q309", "these sequences have different elements", node)
        if list_beside_tuple(one, other):
            cure = "write both in the same brackets, or tuple(...) around the list"
            raise self.mistake("Q313", "Python does not add a list and a tuple", node, cure)
        first, second = one.max_len, other.max_len
        if first + second > 4096:
            raise self.mistake("Q312", "this sequence has no bound that fits", node, "cut the parts with a slice")
        pair = (self.convert(left, SeqType(element, first), node), self.convert(right, SeqType(element, second), node))
        return ir.Operate(combined(SeqType(element, first + second), one, other), "concat", pair)

    def operands(self, left: ast.expr, right: ast.expr, expected: Type | None) -> tuple[ir.Expr, ir.Expr]:
        """Lower two operands of which one may be a display that takes its type from the other."""
        if isinstance(right, ast.Constant) and isinstance(right.value, str):
            first = self.value(left)
            return first, self.value(right, first.type)
        if isinstance(left, ast.Constant) and isinstance(left.value, str):
            second = self.value(right)
            return self.value(left, second.type), second
        if _is_display(left) and not _is_display(right):
            second = self.value(right, expected)
            return self.value(left, _as_display(second.type, expected)), second
        first = self.value(left, expected)
        second = self.value(right, _as_display(first.type, expected))
        return self.counted(first, left, second), self.counted(second, right, first)

    def counted(self, value: ir.Expr, node: ast.expr, other: ir.Expr) -> ir.Expr:
        """Convert `max(booleans)` or `min(booleans)` to 0 or 1 where the other operand is an integer."""
        is_extreme = isinstance(node, ast.Call) and ast.unparse(node.func) in ("min", "max")
        is_mixed = value.type == BOOL and isinstance(other.type, IntType)
        return self.operate("int", (value,), node) if is_extreme and is_mixed else value

    def operate(self, name: str, arguments: tuple[ir.Expr, ...], node: ast.AST) -> ir.Expr:
        """Apply an operator of the table to integers or booleans."""
        row = OPERATORS[name]
        wanted = {"int": WIDE, "bool": BOOL}
        parts = []
        for argument, kind in zip(arguments, row.operands, strict=True):
            if kind == "int" and is_int_enum(argument.type):
                argument = self.enum_value(argument, node)
            if kind == "int" and isinstance(argument.type, OptionType) and isinstance(argument.type.of, IntType):
                argument = ir.Convert(argument.type.of, argument, self.site("none", node))
            if not isinstance(argument.type, IntType if kind == "int" else BoolType):
                wants = "integers" if kind == "int" else "booleans"
                message = f"{row.symbol} needs {wants}, and this is {self.words(argument)}"
                raise self.mistake("Q305", message, node, type_error_hints.for_number(argument.type))
            parts.append(argument)
        if any(isinstance(part.type, VersionType) for part in parts):
            return self.of_versions(row, parts, node)
        if row.result == "bool":
            return ir.Operate(BOOL, name, tuple(parts))
        ranges = [(p.type.lo, p.type.hi) if isinstance(p.type, IntType) else (0, 1) for p in parts]
        kind_of_result = integers(*row.interval(*ranges)) if row.interval else wanted[row.result]
        site = None if row.partial is None else self.site(row.partial, node)
        overflow = self.site("overflow", node) if kind_of_result == WIDE else None
        return ir.Operate(kind_of_result, name, tuple(parts), site, overflow)

    def enum_value(self, member: ir.Expr, node: ast.AST) -> ir.Expr:
        """Return the integer that a member of an IntEnum is. None is a fault."""
        kind = member.type.of if isinstance(member.type, OptionType) else member.type
        assert isinstance(kind, EnumType)
        *values, last = (int(one.value) for one in kind.members)
        numbers, held = integers(min([*values, last]), max([*values, last])), ir.Local(kind, self.slot(kind))
        result: ir.Expr = ir.Const(numbers, last)
        for rank, value in reversed(list(enumerate(values))):
            is_it = ir.Operate(BOOL, "eq", (held, ir.Const(kind, rank)))
            result = ir.Choose(numbers, is_it, ir.Const(numbers, value), result)
        return ir.Do(numbers, (ir.Assign(held.slot, self.convert(member, kind, node, "none")),), result)

    def of_versions(self, row: Operator, parts: list[ir.Expr], node: ast.AST) -> ir.Expr:
        """Versions are compared with others of their type, and a number that is known may be added to one."""
        kind, *others = sorted((part.type for part in parts), key=lambda one: not isinstance(one, VersionType))
        assert isinstance(kind, VersionType)
        same, name = versions(kind, others[0]) if others else None, kind.root.describe()
        if same and row.result == "bool":
            return ir.Operate(BOOL, row.name, tuple(parts))
        if same and row.name in ("min2", "max2"):
            return ir.Operate(same, row.name, tuple(parts))
        if row.result == "bool":
            raise self.not_compared(parts[0], parts[1], node)
        cure = f"write self.{name}.new() for one that is greater than all before"
        match row.name, others:
            case "add", [IntType(lo=more, hi=most)] if 0 <= more == most and parts[0].type == kind:
                if more <= kind.free:
                    sum_type = LaterType(kind.root, kind.plus - kind.free + more) if more else kind
                    return ir.Operate(sum_type, "add", tuple(parts))
                what = f"{more} cannot be added to {kind.in_words()}"
                raise self.mistake("Q305", what, node, f"{cure}; or declare {name} = Version(..., plus={more})")
        if row.name != "add":
            cure = "a number to compute with is an Int(lo, hi)"
        raise self.mistake("Q305", f"only the order of a {name} matters: {row.symbol} has no meaning", node, cure)

    def not_compared(self, left: ir.Expr, right: ir.Expr, node: ast.AST) -> Mistake:
        """Values of types that do not compare."""
        return self.mistake(
            "Q304",
            f"{self.words(left)} and {self.words(right)} do not compare",
            node,
            type_error_hints.for_comparison(left.type, right.type),
        )

    def unary(self, node: ast.UnaryOp) -> ir.Expr:
        if isinstance(node.op, ast.Not):
            return negated(self.condition(node.operand))
        operand = self.value(node.operand)
        match node.op, operand:
            case ast.USub(), ir.Const(IntType(), int(number), None):
                return ir.Const(integers(-number, -number), -number)
            case ast.UAdd(), _ if operand.type == BOOL:
                return self.operate("int", (operand,), node)
            case ast.UAdd(), _:
                is_number = isinstance(operand.type, IntType)
                return operand if is_number else self.operate("add", (operand, ir.Const(IntType(0, 0), 0)), node)
        return self.operate({ast.USub: "neg", ast.Invert: "invert"}[type(node.op)], (operand,), node)

    def choose(self, node: ast.IfExp, expected: Type | None) -> Lowered:
        condition = self.condition(node.test)
        if isinstance(condition, ir.Const):
            return self.lower(node.body if condition.value else node.orelse, expected)
        with self.knowing(node.test):
            then = self.value(node.body, expected)
        with self.knowing(node.test, outcome=False):
            otherwise = self.value(node.orelse, expected)
        both = self.joined(then, otherwise, node)
        return ir.Choose(
            both, condition, self.convert(then, both, node.body), self.convert(otherwise, both, node.orelse)
        )

    def joined(self, left: ir.Expr, right: ir.Expr, node: ast.AST) -> Type:
        both = hold(left.type, right.type)
        if both is None:
            raise self.mistake("Q309", f"{self.words(left)} and {self.words(right)} do not fit together", node)
        return both

    # -- small things that others build on

    def present(self, value: ir.Expr, node: ast.AST, more: type[Type] = SetType) -> ir.Expr:
        """A collection that may be None, where it is used as one: None is a fault. The keys of a map are known without
        a look at it, so one is only opened by those who look, as one `more` kind."""
        kind = value.type
        if isinstance(kind, OptionType) and isinstance(kind.of, SetType | SeqType | BagType | more):
            return ir.Convert(kind.of, value, self.site("none", node))
        return value

    def must_be_hashable(self, value: ir.Expr, use: str, node: ast.AST) -> None:
        """Refuse a value that Python cannot put into a set or use as a key."""
        if not hashable(value.type):
            cure = "write a tuple, (a, b)" if isinstance(value.type, SeqType) else "write frozenset(...)"
            raise self.mistake("Q314", f"this is {self.words(value)}, which cannot {use} in Python", node, cure)

    @staticmethod
    def words(value: ir.Expr) -> str:
        """A value in words, for a message."""
        return in_words(value.type, value.value if isinstance(value, ir.Const) and value.source is None else None)

    def not_equal(self, left: ir.Expr, right: ir.Expr) -> ir.Expr:
        return ir.Operate(BOOL, "not", (ir.Operate(BOOL, "eq", (left, right)),))

    def network_of(self, value: ir.Expr) -> NetworkType | None:
        """The network that a variable is, if it is one."""
        if not isinstance(value, ir.Variable):
            return None
        kind = self.model.variables[self.shared.variables[value.index]]
        return kind if isinstance(kind, NetworkType) else None

    def queues(self, whole: ir.Expr) -> bool:
        """True if a map is the queues of an ordered network."""
        if not isinstance(whole, ir.Variable):
            return False
        kind = self.model.variables[self.shared.variables[whole.index]]
        return isinstance(kind, NetworkType) and kind.form == "fifo"

    def number_of_values(self, kind: Type, node: ast.AST | None) -> ir.Expr:
        """The number of values of a type, with the expression that it comes from."""
        match kind:
            case IntType():
                least, most = kind.ends
                return self.as_value(self.parameter(most - least + 1), node)
            case NodeType():
                return self.as_value(self.parameter(kind.size), node)
        if kind.is_open:
            raise self.mistake("Q312", f"how many values {kind.describe()} has is not known", node)
        return ir.Const(integers(kind.cardinality, kind.cardinality), kind.cardinality)

    def length(self, value: ir.Expr) -> ir.Expr:
        match value.type:
            case SetType() | SeqType() | BagType():
                most = value.type.most_elements
            case MapType() if not self.queues(value):
                return self.number_of_values(value.type.key_type, None)
            case MapType(value_type=SeqType()):
                most = value.type.key_type.cardinality * value.type.value_type.max_len  # type: ignore[attr-defined]
            case _:
                raise self.mistake("Q401", f"{self.words(value)} has no length", None)
        return ir.Operate(IntType(0, most), "len", (value,))


def _slice_length(start: ir.Expr | None, stop: ir.Expr | None) -> int:
    """The most elements in a slice with these bounds, as far as constants say."""
    first, last = _constant(start, 0), _constant(stop, 4096)
    if first is None or last is None:
        return 4096 if last is None or last < 0 else last
    if stop is None and first < 0:
        return -first
    return max(0, last - first) if (first < 0) == (last < 0) else max(4096 if last < 0 else last, 0)


def _constant(bound: ir.Expr | None, missing: int) -> int | None:
    """A bound of a slice that is known now."""
    if isinstance(bound, ir.Convert):
        bound = bound.value
    if bound is None:
        return missing
    lo, hi = bounds(bound.type) if isinstance(bound.type, IntType) else (0, 1)
    return lo if lo == hi else None


def negated(condition: ir.Expr) -> ir.Expr:
    """The opposite of a condition."""
    if isinstance(condition, ir.Const) and condition.source is None:
        return ir.Const(BOOL, not condition.value)
    return ir.Operate(BOOL, "not", (condition,))


def _asks_for_none(node: ast.expr) -> bool:
    """True for `x is None`, `x != None` and the like, also behind `not`."""
    while isinstance(node, ast.UnaryOp):
        node = node.operand
    sides = [node.left, *node.comparators] if isinstance(node, ast.Compare) else []
    return any(isinstance(side, ast.Constant) and side.value is None for side in sides)


def _is_display(node: ast.expr) -> bool:
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "set":
        return True
    return isinstance(node, ast.Set | ast.List | ast.Tuple | ast.SetComp | ast.ListComp)


def _as_display(kind: Type, expected: Type | None) -> Type | None:
    if isinstance(kind, OptionType):
        kind = kind.of
    return kind if isinstance(kind, SetType | SeqType) else expected
