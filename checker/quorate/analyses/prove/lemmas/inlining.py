"""Inline calls to a model's helper methods in the ASTs of guards and properties."""

import ast
import copy
import types
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from quorate.compiler.source import SourceFunction
from quorate.language.model import Model
from quorate.language.transform.text_templates import replace_variables

MAX_INLINE_DEPTH = 4
"""Helper calls that nest more deeply are left as calls."""


class HelperInliner:
    """An inliner for model methods that consist of a single `return` or of `require` statements."""

    def __init__(self, model: Model, parse: Callable[[Any], SourceFunction | None]) -> None:
        self.model, self.parse = model, parse

    def inline[Part: ast.AST](self, node: Part, self_name: str, depth: int = 0) -> Part:
        """Return a copy of `node` with helper calls inlined where possible. `self_name` is the model's variable."""
        inlined: Part = _InlineCallTransformer(self, self_name, depth).visit(copy.deepcopy(node))
        return inlined

    def guards(self, function: SourceFunction, self_name: str, depth: int = 0) -> Iterator[ast.expr]:
        """Yield the top-level `require` conditions of a function and of the helpers that it calls as statements."""
        for statement in function.tree.body:
            match statement:
                case ast.Expr(value=ast.Call(func=ast.Name(id="require"), args=[condition, *_])):
                    yield self.inline(condition, self_name, depth)
                case ast.Expr(value=ast.Call() as call) if depth < MAX_INLINE_DEPTH:
                    helper = self.resolve_call(call, self_name)
                    if helper is not None:
                        function, arguments = helper
                        for condition in self.guards(function, function.parameters[0], depth + 1):
                            yield replace_variables(condition, arguments)

    def resolve_call(self, call: ast.Call, self_name: str) -> tuple[SourceFunction, Mapping[str, ast.expr]] | None:
        """Return the helper method that `call` invokes and the argument for each parameter, or None."""
        match call.func:
            case ast.Attribute(value=ast.Name(id=receiver), attr=name) if receiver == self_name:
                helper = getattr(type(self.model), name, None)
            case _:
                return None
        function = self.parse(helper) if isinstance(helper, types.FunctionType) else None
        if function is None:
            return None
        first, *others = function.parameters
        bindings = dict(zip(others, call.args, strict=False)) | {str(kw.arg): kw.value for kw in call.keywords}
        if bindings.keys() != {*others}:
            return None
        return function, {first: ast.Name(self_name), **bindings}


class _InlineCallTransformer(ast.NodeTransformer):
    """An AST transformer that replaces a helper call with the expression that the helper returns."""

    def __init__(self, inliner: HelperInliner, self_name: str, depth: int) -> None:
        self.inliner, self.self_name, self.depth = inliner, self_name, depth

    def visit_Call(self, node: ast.Call) -> ast.AST:
        self.generic_visit(node)
        helper = self.inliner.resolve_call(node, self.self_name) if self.depth < MAX_INLINE_DEPTH else None
        match helper:
            case function, bindings:
                body = [stmt for stmt in function.tree.body if not _is_docstring(stmt)]
                if len(body) == 1 and isinstance(body[0], ast.Return) and body[0].value is not None:
                    inlined = self.inliner.inline(body[0].value, function.parameters[0], self.depth + 1)
                    if not _loop_variables(inlined) & {name for arg in bindings.values() for name in _all_names(arg)}:
                        return replace_variables(inlined, bindings)
        return node


def _is_docstring(node: ast.stmt) -> bool:
    return isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)


def _all_names(node: ast.AST) -> set[str]:
    return {child.id for child in ast.walk(node) if isinstance(child, ast.Name)}


def _loop_variables(node: ast.AST) -> set[str]:
    loops = [child for child in ast.walk(node) if isinstance(child, ast.comprehension)]
    return set().union(*(_all_names(loop.target) for loop in loops))
