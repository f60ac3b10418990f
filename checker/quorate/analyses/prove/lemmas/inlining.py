"""Guards and properties with what their helpers say in place of the calls."""

from __future__ import annotations

import ast
import copy
import types
from collections.abc import Callable, Iterator, Mapping
from typing import Any, TypeVar

from quorate.compiler.source import SourceFunction
from quorate.language.model import Model
from quorate.language.transform.text_templates import with_parts

Part = TypeVar("Part", bound=ast.AST)
DEEPEST = 4
"""Helpers that call each other any deeper are left as calls."""


class Helpers:
    """The plain methods of a model that say one thing: `return any(...)`, or one `require` after the other."""

    def __init__(self, model: Model, read: Callable[[Any], SourceFunction | None]) -> None:
        self.model, self.read = model, read

    def said(self, node: Part, me: str, depth: int = 0) -> Part:
        """A piece of Python in which helpers are called no more, where that can be."""
        found: Part = _Inliner(self, me, depth).visit(copy.deepcopy(node))
        return found

    def required(self, function: SourceFunction, me: str, depth: int = 0) -> Iterator[ast.expr]:
        """The conditions under which a function goes on, as its body begins with them."""
        for one in function.tree.body:
            match one:
                case ast.Expr(value=ast.Call(func=ast.Name(id="require"), args=[condition, *_])):
                    yield self.said(condition, me, depth)
                case ast.Expr(value=ast.Call() as call) if depth < DEEPEST:
                    helper = self.called(call, me)
                    if helper is not None:
                        function, given = helper
                        for condition in self.required(function, function.parameters[0], depth + 1):
                            yield with_parts(condition, given)

    def called(self, call: ast.Call, me: str) -> tuple[SourceFunction, Mapping[str, ast.expr]] | None:
        """The helper that is called on the model, and what its parameters are given; None if there is none."""
        match call.func:
            case ast.Attribute(value=ast.Name(id=whose), attr=name) if whose == me:
                helper = getattr(type(self.model), name, None)
            case _:
                return None
        function = self.read(helper) if isinstance(helper, types.FunctionType) else None
        if function is None:
            return None
        own, *others = function.parameters
        given = dict(zip(others, call.args, strict=False)) | {str(one.arg): one.value for one in call.keywords}
        if given.keys() != {*others}:
            return None
        return function, {own: ast.Name(me), **given}


class _Inliner(ast.NodeTransformer):
    """Puts what a helper returns in the place of its call."""

    def __init__(self, helpers: Helpers, me: str, depth: int) -> None:
        self.helpers, self.me, self.depth = helpers, me, depth

    def visit_Call(self, node: ast.Call) -> ast.AST:
        self.generic_visit(node)
        helper = self.helpers.called(node, self.me) if self.depth < DEEPEST else None
        match helper:
            case function, given:
                body = [one for one in function.tree.body if not _is_text(one)]
                if len(body) == 1 and isinstance(body[0], ast.Return) and body[0].value is not None:
                    whole = self.helpers.said(body[0].value, function.parameters[0], self.depth + 1)
                    if not _bound(whole) & {name for one in given.values() for name in _names(one)}:
                        return with_parts(whole, given)
        return node


def _is_text(node: ast.stmt) -> bool:
    return isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)


def _names(node: ast.AST) -> set[str]:
    return {one.id for one in ast.walk(node) if isinstance(one, ast.Name)}


def _bound(node: ast.AST) -> set[str]:
    """The names that an expression binds itself."""
    loops = [one for one in ast.walk(node) if isinstance(one, ast.comprehension)]
    return set().union(*(_names(loop.target) for loop in loops))
