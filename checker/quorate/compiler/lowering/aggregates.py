"""Lowering of `sum`, `min` and `max`."""

from __future__ import annotations

import ast
from typing import TypeVar

from quorate.compiler import ir
from quorate.compiler.lowering import type_error_hints
from quorate.compiler.lowering.coercion import BOOL, integers, is_int_enum, join
from quorate.compiler.lowering.comprehensions import DomainLowerer
from quorate.compiler.lowering.scope import Static
from quorate.language.types import BoolType, IntType, MapType, NodeType, OptionType, Type, VersionType

Node = TypeVar("Node", bound=ast.AST)
WHOLE, BEST = "what is chosen from", "the best key"
"""Names that no text can have."""


class ExtremeLowerer(DomainLowerer):
    """Lowers what makes one value of many."""

    def single(self, node: ast.Call) -> ast.expr:
        if len(node.args) != 1 or node.keywords:
            raise self.mistake("Q210", "this takes one argument", node)
        return node.args[0]

    def fold(self, kind: str, node: ast.Call, default: ast.expr | None = None) -> ir.Expr:
        """`sum`, `min` or `max` of one iterable."""
        source = node.args[0]
        with self.names():
            if isinstance(source, ast.GeneratorExp | ast.ListComp | ast.SetComp):
                if isinstance(source, ast.SetComp) and kind == "sum":
                    values = self.comprehension_of(set, source, None)
                    loop, element = self.elements_of(values, source)
                    loops: tuple[ir.Loop, ...] = (loop,)
                else:
                    loops = tuple(self.loops(source.generators))
                    element = self.value(source.elt)
            else:
                loop, element = self.ranging(source)
                loops = (loop,)
        is_boolean = isinstance(element.type, BoolType)
        if is_boolean:
            element = self.operate("int", (element,), node)
        if isinstance(element.type, OptionType) and isinstance(element.type.of, IntType):
            element = ir.Convert(element.type.of, element, self.site("none", node))
        if isinstance(element.type, VersionType) and kind == "sum":
            what = f"only the order of a {element.type.describe()} matters: a sum has no meaning"
            raise self.mistake("Q305", what, node, "a number to compute with is an Int(lo, hi)")
        if kind != "sum" and _has_order(element.type):
            if isinstance(source, ast.SetComp):
                # its order does not matter: no two nodes have one number
                source = _at(source, ast.ListComp(source.elt, source.generators))
            return self.by_key(kind, source, _number(source, element.type), default, node)
        if not isinstance(element.type, IntType):
            place = source.elt if isinstance(source, ast.GeneratorExp | ast.ListComp | ast.SetComp) else source
            cure = type_error_hints.for_number(element.type)
            if self.is_map(source):
                cure = "a map is gone through by its keys; write .values() for what it holds"
            raise self.mistake("Q305", f"{kind} needs integers, and this is {self.words(element)}", place, cure)
        other = None if default is None else self.value(default)
        is_boolean &= kind != "sum" and (other is None or other.type == BOOL)
        if is_boolean and other is not None:
            other = self.operate("int", (other,), node)
        result: Type = element.type
        if kind == "sum":
            lo, hi = element.type.lo, element.type.hi
            turns = self.turns(loops)
            result = integers(min(0, lo * turns), max(0, hi * turns))
        elif other is not None:
            result = join(result, other.type) or result
            element, other = self.convert(element, result, node), self.convert(other, result, node)
        site = self.site("overflow" if kind == "sum" else "empty", node)
        folded = ir.Fold(result, kind, loops, element, other, site)
        # the least or greatest of some booleans is a boolean
        return self.not_equal(folded, ir.Const(IntType(0, 0), 0)) if is_boolean else folded

    def extreme(self, kind: str, node: ast.Call) -> ir.Expr:
        """`min` and `max`, of several arguments or of one iterable with an optional default."""
        keywords = {keyword.arg: keyword.value for keyword in node.keywords}
        if keywords.keys() - {"default", "key"}:
            raise self.mistake("Q210", f"{kind} takes no keyword but default and key", node)
        if not node.args or (len(node.args) > 1 and "default" in keywords):
            raise self.mistake("Q210", f"{kind} takes values, or something to iterate over and a default", node)
        if "key" in keywords:
            source = node.args[0] if len(node.args) == 1 else _at(node, ast.Tuple(node.args, ast.Load()))
            return self.by_key(kind, source, keywords["key"], keywords.get("default"), node)
        if len(node.args) == 1:
            return self.fold(kind, node, keywords.get("default"))
        values = [self.value(argument) for argument in node.args]
        if any(is_int_enum(value.type) for value in values) or all(_has_order(value.type) for value in values):
            source = _at(node, ast.Tuple(node.args, ast.Load()))
            return self.by_key(kind, source, _number(node, values[0].type), None, node)
        result = values[0]
        for value in values[1:]:
            result = self.operate(f"{kind}2", (result, value), node)
        return result

    def is_map(self, node: ast.expr) -> bool:
        """True if something is a map of the state."""
        found = self.lower(node) if isinstance(node, ast.Attribute | ast.Subscript) else None
        return isinstance(found, ir.Expr) and isinstance(found.type, MapType)

    def by_key(self, kind: str, source: ast.expr, key: ast.expr, default: ast.expr | None, node: ast.AST) -> ir.Expr:
        """`max(entries, key=lambda e: e.term)`: of all with the greatest key the first one, as in Python."""
        if isinstance(source, ast.GeneratorExp):
            source = _at(source, ast.ListComp(source.elt, source.generators))
        with self.names():
            lowered = self.lower(source)
            if isinstance(lowered, Static):
                return self._chosen(kind, source, _keys(key), node)
            whole = self.present(self.as_value(lowered, source), source)
            return self.once(whole, lambda known: self._or_default(kind, known, key, default, node))

    def _or_default(self, kind: str, known: ir.Expr, key: ast.expr, default: ast.expr | None, node: ast.AST) -> ir.Expr:
        self.scope.names[WHOLE] = known
        whole = _at(node, ast.Name(WHOLE, ast.Load()))
        chosen = self._chosen(kind, whole, _keys(key), node)
        if default is None:
            return chosen
        other = self.value(default, chosen.type)
        both = self.joined(chosen, other, node)
        is_empty = ir.Operate(BOOL, "eq", (self.length(known), ir.Const(IntType(0, 0), 0)))
        return ir.Choose(both, is_empty, self.convert(other, both, node), self.convert(chosen, both, node))

    def _chosen(self, kind: str, whole: ast.expr, keys: list[tuple[str, ast.expr]], node: ast.AST) -> ir.Expr:
        """The first element with the best keys; each key decides between those that the ones before it leave."""
        if not keys:
            return self.value(_at(node, ast.Subscript(whole, _at(node, ast.Constant(0)), ast.Load())))
        (name, key), *rest = keys
        every = ast.comprehension(_at(node, ast.Name(name, ast.Store())), whole, [], 0)
        best = self.fold(kind, _at(node, ast.Call(whole, [_at(node, ast.GeneratorExp(key, [every]))], [])))

        def among(best: ir.Expr) -> ir.Expr:
            self.scope.names[BEST] = best
            same = _at(node, ast.Compare(key, [ast.Eq()], [_at(node, ast.Name(BEST, ast.Load()))]))
            alike = ast.comprehension(every.target, whole, [same], 0)
            left = self.value(_at(node, ast.ListComp(_at(node, ast.Name(name, ast.Load())), [alike])))
            return self.once(left, narrowed)

        def narrowed(left: ir.Expr) -> ir.Expr:
            self.scope.names[WHOLE] = left
            return self._chosen(kind, _at(node, ast.Name(WHOLE, ast.Load())), rest, node)

        return self.once(best, among)


def _keys(key: ast.expr) -> list[tuple[str, ast.expr]]:
    """The parts of a key, each with the name that it has for an element."""
    if isinstance(key, ast.Lambda) and _takes_one(key.args):
        name = key.args.args[0].arg
        return [(name, part) for part in (key.body.elts if isinstance(key.body, ast.Tuple) else [key.body])]
    element = "an element"
    return [(element, _at(key, ast.Call(key, [_at(key, ast.Name(element, ast.Load()))], [])))]


def _takes_one(parameters: ast.arguments) -> bool:
    others = parameters.posonlyargs or parameters.kwonlyargs or parameters.vararg or parameters.kwarg
    return len(parameters.args) == 1 and not others


def _has_order(kind: Type) -> bool:
    """Return True for ordered nodes and members of an IntEnum, also for optional ones."""
    kind = kind.of if isinstance(kind, OptionType) else kind
    return is_int_enum(kind) or (isinstance(kind, NodeType) and not kind.symmetric)


def _number(place: ast.AST, kind: Type) -> ast.expr:
    """Build the sort key of ordered nodes (`lambda n: n.index`) or of an IntEnum (`lambda n: n + 0`)."""
    name = "a node"
    value = _at(place, ast.Name(name, ast.Load()))
    as_integer = ast.BinOp(value, ast.Add(), _at(place, ast.Constant(0)))
    number = _at(place, as_integer if is_int_enum(kind) else ast.Attribute(value, "index", ast.Load()))
    arguments = ast.arguments([], [ast.arg(name)], None, [], [], None, [])
    return _at(place, ast.Lambda(arguments, number))


def _at(place: ast.AST, made: Node) -> Node:
    return ast.copy_location(made, place)
