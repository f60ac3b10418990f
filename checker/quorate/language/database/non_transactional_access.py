"""Tables that a plain step asks or changes. There is no client who could wait for a lock, or see an error."""

from __future__ import annotations

import ast
from collections.abc import Container, Iterator

from quorate.data.errors import Diagnostic
from quorate.language.actions import ActionDeclaration
from quorate.language.source.parse_cache import tree_in_text
from quorate.language.transform.errors import StatementMistake

CURE = "make the method a @transaction(w=Worker), whose client waits for locks; or @autocommit"
READABLE = ("keys", "values", "items")


def statements_outside(model: type, tables: Container[str]) -> Iterator[Diagnostic]:
    """What the steps of a class body do to tables, without a transaction. A beginning may have other rows."""
    made = getattr(model, "_made_steps", None) or ()
    for name, step in vars(model).items():
        if isinstance(step, ActionDeclaration) and step.kind != "init" and name not in made:
            code = step.body.__code__
            tree = tree_in_text(step.body)
            for node in ast.walk(tree) if tree is not None else ():
                if isinstance(node, ast.expr) and _is_statement(node, next(iter(code.co_varnames), ""), tables):
                    what = f"@{step.kind} {name} is outside of a transaction"
                    yield StatementMistake("Q710", what, node, code.co_filename, CURE).diagnostic


def _is_statement(node: ast.expr, me: str, tables: Container[str]) -> bool:
    match node:
        case ast.Call(ast.Attribute(ast.Attribute(ast.Name(owner), table), called)):
            return owner == me and table in tables and called not in READABLE
        case ast.Subscript(ctx=ast.Store() | ast.Del()) | ast.Attribute(ctx=ast.Store() | ast.Del()):
            inner: ast.expr = node
            while isinstance(inner, ast.Subscript | ast.Attribute) and not isinstance(inner.value, ast.Name):
                inner = inner.value
            match inner:
                case ast.Attribute(ast.Name(owner), table):
                    return owner == me and table in tables
    return False
