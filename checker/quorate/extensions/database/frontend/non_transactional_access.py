"""Rejection of table access in ordinary actions, which have no client to wait for a lock or receive an error."""

import ast
from collections.abc import Container, Iterator
from types import FunctionType

from quorate.data.errors import Diagnostic
from quorate.extensions.database.frontend.helper_inlining import reachable_methods
from quorate.extensions.database.queries import KEYWORDS
from quorate.language.actions import ActionDeclaration
from quorate.language.properties.base import Property
from quorate.language.source.parse_cache import find_function_def, referenced_names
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


def check_helper_calls(model: type, tables: Container[str]) -> Iterator[Diagnostic]:
    """Yield a diagnostic for each query in a helper method that a plain action or a property of the class calls."""
    generated = getattr(model, "_made_steps", None) or ()
    for name, member in vars(model).items():
        if isinstance(member, Property):
            callers: list[object] = [*member.conditions]
            hint = "write the query in the property itself"
        elif isinstance(member, ActionDeclaration) and member.kind != "init" and name not in generated:
            callers, hint = [member.body], TRANSACTION_HINT
        else:
            continue
        for caller in callers:
            for helper in reachable_methods(model, caller)[1:] if isinstance(caller, FunctionType) else ():
                if (query := _first_query(helper, tables)) is not None:
                    message = f"{name} calls {helper.__name__}, whose queries can run only in a transaction"
                    yield TransformError("Q710", message, query, helper.__code__.co_filename, hint).diagnostic


def _first_query(helper: FunctionType, tables: Container[str]) -> ast.expr | None:
    tree = find_function_def(helper) if any(name in tables for name in referenced_names(helper.__code__)) else None
    for node in ast.walk(tree) if tree is not None else ():
        match node:
            # With positional arguments, `get` and `update` are the methods of a map.
            case ast.Call(ast.Attribute(ast.Attribute(ast.Name(), table), method), []) if (
                table in tables and method in KEYWORDS
            ):
                return node
    return None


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
