"""Lowering of `sum`, `min` and `max`."""

from __future__ import annotations

import ast
from typing import TypeVar

from quorate.compiler import ir
from quorate.compiler.lowering import type_error_hints
from quorate.compiler.lowering.coercion import BOOL, int_range, is_int_enum, join, non_optional
from quorate.compiler.lowering.comprehensions import ComprehensionLowerer
from quorate.compiler.lowering.conversion import ZERO
from quorate.compiler.lowering.scope import StaticValue
from quorate.language.types import BoolType, IntType, MapType, NodeType, Type, VersionType

AstNode = TypeVar("AstNode", bound=ast.AST)
CANDIDATES_NAME, BEST_KEY_NAME = "the candidates", "the best key"
"""Names for temporaries. They are not identifiers, so they cannot clash with user names."""


class AggregateLowerer(ComprehensionLowerer):
    def sole_argument(self, node: ast.Call) -> ast.expr:
        if len(node.args) != 1 or node.keywords:
            raise self.error("Q210", f"{ast.unparse(node.func)} takes one argument", node)
        return node.args[0]

    def lower_fold(self, kind: str, node: ast.Call, default: ast.expr | None = None) -> ir.Expr:
        """Lower `sum`, `min` or `max` over a single iterable."""
        source = node.args[0]
        with self.nested_scope():
            if isinstance(source, ast.GeneratorExp | ast.ListComp | ast.SetComp):
                if isinstance(source, ast.SetComp) and kind == "sum":
                    values = self.lower_comprehension_as(set, source, None)
                    loop, element = self.loop_over_value(values, source)
                    loops: tuple[ir.Loop, ...] = (loop,)
                else:
                    loops = tuple(self.lower_loops(source.generators))
                    element = self.lower_value(source.elt)
            else:
                loop, element = self.loop_over(source)
                loops = (loop,)
        is_boolean = isinstance(element.type, BoolType)
        if is_boolean:
            element = self.apply_op("int", (element,), node)
        element = self.unwrap_optional_of(element, IntType, node)
        if isinstance(element.type, VersionType) and kind == "sum":
            message = f"{element.type.describe()} is an order-only Version, so it does not support sum"
            raise self.error("Q305", message, node, "declare an Int(lo, hi) for arithmetic")
        if kind != "sum" and _is_ordered(element.type):
            if isinstance(source, ast.SetComp):
                # Iteration order is irrelevant, because distinct elements have distinct keys.
                source = _locate(source, ast.ListComp(source.elt, source.generators))
            return self.min_max_by_key(kind, source, _ordinal_key(source, element.type), default, node)
        if not isinstance(element.type, IntType):
            location = source.elt if isinstance(source, ast.GeneratorExp | ast.ListComp | ast.SetComp) else source
            hint = type_error_hints.hint_for_arithmetic(element.type)
            if self.is_state_map(source):
                hint = "iterating over a map yields its keys: write .values()"
            raise self.error("Q305", f"{kind} needs integers, got {self.describe(element)}", location, hint)
        fallback = None if default is None else self.lower_value(default)
        is_boolean &= kind != "sum" and (fallback is None or fallback.type == BOOL)
        if is_boolean and fallback is not None:
            fallback = self.apply_op("int", (fallback,), node)
        result: Type = element.type
        if kind == "sum":
            lo, hi = element.type.lo, element.type.hi
            iterations = self.max_iterations(loops)
            result = int_range(min(0, lo * iterations), max(0, hi * iterations))
        elif fallback is not None:
            result = join(result, fallback.type) or result
            element, fallback = self.convert(element, result, node), self.convert(fallback, result, node)
        site = self.new_site("overflow" if kind == "sum" else "empty", node)
        folded = ir.Fold(result, kind, loops, element, fallback, site)
        # The minimum or maximum of booleans is a boolean.
        return self.not_equals(folded, ZERO) if is_boolean else folded

    def lower_min_max(self, kind: str, node: ast.Call) -> ir.Expr:
        """Lower `min` or `max` of several arguments, or of one iterable with an optional default."""
        keywords = {keyword.arg: keyword.value for keyword in node.keywords}
        if keywords.keys() - {"default", "key"}:
            raise self.error("Q210", f"{kind} takes only the keywords default and key", node)
        if not node.args or (len(node.args) > 1 and "default" in keywords):
            raise self.error("Q210", f"{kind} takes several values, or one iterable and an optional default", node)
        if "key" in keywords:
            source = node.args[0] if len(node.args) == 1 else _locate(node, ast.Tuple(node.args, ast.Load()))
            return self.min_max_by_key(kind, source, keywords["key"], keywords.get("default"), node)
        if len(node.args) == 1:
            return self.lower_fold(kind, node, keywords.get("default"))
        values = [self.lower_value(argument) for argument in node.args]
        if any(is_int_enum(value.type) for value in values) or all(_is_ordered(value.type) for value in values):
            source = _locate(node, ast.Tuple(node.args, ast.Load()))
            return self.min_max_by_key(kind, source, _ordinal_key(node, values[0].type), None, node)
        result = values[0]
        for value in values[1:]:
            result = self.apply_op(f"{kind}2", (result, value), node)
        return result

    def is_state_map(self, node: ast.expr) -> bool:
        lowered = self.lower(node) if isinstance(node, ast.Attribute | ast.Subscript) else None
        return isinstance(lowered, ir.Expr) and isinstance(lowered.type, MapType)

    def min_max_by_key(
        self, kind: str, source: ast.expr, key: ast.expr, default: ast.expr | None, node: ast.AST
    ) -> ir.Expr:
        """Lower `min` or `max` with `key=`. As in Python, the first element wins a tie."""
        if isinstance(source, ast.GeneratorExp):
            source = _locate(source, ast.ListComp(source.elt, source.generators))
        with self.nested_scope():
            lowered = self.lower(source)
            if isinstance(lowered, StaticValue):
                return self._select_extremum(kind, source, _split_key(key), node)
            iterable = self.unwrap(self.as_value(lowered, source), source)
            return self.eval_once(iterable, lambda items: self._best_or_default(kind, items, key, default, node))

    def _best_or_default(
        self, kind: str, items: ir.Expr, key: ast.expr, default: ast.expr | None, node: ast.AST
    ) -> ir.Expr:
        self.scope.names[CANDIDATES_NAME] = items
        candidates = _locate(node, ast.Name(CANDIDATES_NAME, ast.Load()))
        best = self._select_extremum(kind, candidates, _split_key(key), node)
        if default is None:
            return best
        fallback = self.lower_value(default, best.type)
        common = self.common_type(best, fallback, node)
        is_empty = ir.Operate(BOOL, "eq", (self.length_of(items), ZERO))
        return ir.Choose(common, is_empty, self.convert(fallback, common, node), self.convert(best, common, node))

    def _select_extremum(self, kind: str, items: ast.expr, keys: list[tuple[str, ast.expr]], node: ast.AST) -> ir.Expr:
        """Select the first element whose sort keys are lexicographically smallest (`min`) or largest (`max`)."""
        if not keys:
            return self.lower_value(_locate(node, ast.Subscript(items, _locate(node, ast.Constant(0)), ast.Load())))
        (name, key), *rest = keys
        loop = ast.comprehension(_locate(node, ast.Name(name, ast.Store())), items, [], 0)
        best = self.lower_fold(kind, _locate(node, ast.Call(items, [_locate(node, ast.GeneratorExp(key, [loop]))], [])))

        def keep_ties(best: ir.Expr) -> ir.Expr:
            self.scope.names[BEST_KEY_NAME] = best
            is_best = _locate(node, ast.Compare(key, [ast.Eq()], [_locate(node, ast.Name(BEST_KEY_NAME, ast.Load()))]))
            ties = ast.comprehension(loop.target, items, [is_best], 0)
            remaining = self.lower_value(_locate(node, ast.ListComp(_locate(node, ast.Name(name, ast.Load())), [ties])))
            return self.eval_once(remaining, break_ties)

        def break_ties(remaining: ir.Expr) -> ir.Expr:
            self.scope.names[CANDIDATES_NAME] = remaining
            return self._select_extremum(kind, _locate(node, ast.Name(CANDIDATES_NAME, ast.Load())), rest, node)

        return self.eval_once(best, keep_ties)


def _split_key(key: ast.expr) -> list[tuple[str, ast.expr]]:
    """Split a key function into (parameter name, expression) pairs, one per component of a tuple key."""
    if isinstance(key, ast.Lambda) and _has_single_parameter(key.args):
        name = key.args.args[0].arg
        return [(name, part) for part in (key.body.elts if isinstance(key.body, ast.Tuple) else [key.body])]
    element = "an element"
    return [(element, _locate(key, ast.Call(key, [_locate(key, ast.Name(element, ast.Load()))], [])))]


def _has_single_parameter(parameters: ast.arguments) -> bool:
    others = parameters.posonlyargs or parameters.kwonlyargs or parameters.vararg or parameters.kwarg
    return len(parameters.args) == 1 and not others


def _is_ordered(kind: Type) -> bool:
    """Return True for non-symmetric node types and IntEnums, including optional ones."""
    kind = non_optional(kind)
    return is_int_enum(kind) or (isinstance(kind, NodeType) and not kind.symmetric)


def _ordinal_key(location: ast.AST, kind: Type) -> ast.expr:
    """Build the sort key of ordered nodes (`lambda n: n.index`) or of an IntEnum (`lambda n: n + 0`)."""
    name = "a node"
    value = _locate(location, ast.Name(name, ast.Load()))
    as_integer = ast.BinOp(value, ast.Add(), _locate(location, ast.Constant(0)))
    number = _locate(location, as_integer if is_int_enum(kind) else ast.Attribute(value, "index", ast.Load()))
    arguments = ast.arguments([], [ast.arg(name)], None, [], [], None, [])
    return _locate(location, ast.Lambda(arguments, number))


def _locate(location: ast.AST, node: AstNode) -> AstNode:
    return ast.copy_location(node, location)
