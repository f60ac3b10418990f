"""Rejection of table access in ordinary actions, which have no client to wait for a lock or receive an error."""

from __future__ import annotations

import ast
from collections.abc import Container, Iterator

from quorate.data.errors import Diagnostic
from quorate.language.actions import ActionDeclaration
from quorate.language.source.parse_cache import find_function_def
from quorate.language.transform.errors import TransformError

TRANSACTION_HINT = "make the method a @transaction(w=Worker), or @autocommit(w=Worker)"
MAP_READ_METHODS = ("keys", "values", "items")


def check_table_access(model: type, tables: Container[str]) -> Iterator[Diagnostic]:
    """Yield a diagnostic for each query or table write outside a transaction. `@init` actions are exempt."""
    generated = getattr(model, "_made_steps", None) or ()
    for name, step in vars(model).items():
        if isinstance(step, ActionDeclaration) and step.kind != "init" and name not in generated:
            code = step.body.__code__
            tree = find_function_def(step.body)
            for node in ast.walk(tree) if tree is not None else ():
                if isinstance(node, ast.expr) and _is_query_or_write(node, next(iter(code.co_varnames), ""), tables):
                    message = f"@{step.kind} {name} queries or writes a table outside a transaction"
                    yield TransformError("Q710", message, node, code.co_filename, TRANSACTION_HINT).diagnostic


def _is_query_or_write(node: ast.expr, self_name: str, tables: Container[str]) -> bool:
    match node:
        case ast.Call(ast.Attribute(ast.Attribute(ast.Name(owner), table), method)):
            return owner == self_name and table in tables and method not in MAP_READ_METHODS
        case ast.Subscript(ctx=ast.Store() | ast.Del()) | ast.Attribute(ctx=ast.Store() | ast.Del()):
            inner: ast.expr = node
            while isinstance(inner, ast.Subscript | ast.Attribute) and not isinstance(inner.value, ast.Name):
                inner = inner.value
            match inner:
                case ast.Attribute(ast.Name(owner), table):
                    return owner == self_name and table in tables
    return False
