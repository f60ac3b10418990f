"""Capture of a statement's arguments, which the client evaluates once even if the statement waits for a lock."""

from __future__ import annotations

import ast
import copy
from dataclasses import replace
from typing import Any

from quorate.language.collections import Map
from quorate.language.database.conditions import reads_row
from quorate.language.database.frontend.live_locals import LocalPromoted, TransactionMethod
from quorate.language.database.queries import LiveLocal, TableQuery
from quorate.language.declarations import Declaration
from quorate.language.types import UNSET


def capture_arguments(method: TransactionMethod, query: TableQuery) -> tuple[TableQuery, list[ast.stmt]]:
    """Return a query that reads locals instead of state variables, and the code that sets them when it starts.

    Raises LocalPromoted if that needs another live local.
    """
    capturer = _Capturer(method)
    where, key = (node and capturer.visit(copy.deepcopy(node)) for node in (query.where, query.key))
    values = {column: capturer.visit(copy.deepcopy(value)) for column, value in query.values.items()}
    return replace(query, where=where, key=key, values=values), [*capturer.assignments.values()]


class _Capturer(ast.NodeTransformer):
    def __init__(self, method: TransactionMethod) -> None:
        self.method, self.assignments = method, dict[str, ast.stmt]()
        self.is_guarded = False

    def visit_Name(self, node: ast.Name) -> ast.expr:
        # The code before a method's first statement does not run again when that statement resumes.
        if node.id not in self.method.locals:
            self.method.promote(node.id)
        return node

    def visit_Attribute(self, node: ast.Attribute | ast.Subscript) -> Any:
        method = self.method
        kind = method.scope.declaration(node)
        if not isinstance(kind, Declaration) or not self._is_state(node) or not self._has_fixed_keys(node):
            return self.generic_visit(node)
        name = method.captured.setdefault(ast.unparse(node), f"argument{len(method.captured) + 1}_")
        if name not in method.locals:
            method.locals[name] = LiveLocal("value", type=kind)
            raise LocalPromoted
        [self.assignments[name]] = method.emit(f"{method.state_var(name)} = V", node, V=method.lower_locals(node))
        return ast.copy_location(ast.Name(name, ast.Load()), node)

    visit_Subscript = visit_Attribute  # noqa: N815

    def visit_IfExp(self, node: ast.IfExp | ast.BoolOp) -> ast.AST:
        # A map key may be invalid where the user's condition is false, so the whole map is captured instead.
        saved, self.is_guarded = self.is_guarded, self.is_guarded or not reads_row(node)
        rewritten = self.generic_visit(node)
        self.is_guarded = saved
        return rewritten

    visit_BoolOp = visit_IfExp  # noqa: N815

    def _has_fixed_keys(self, node: ast.expr) -> bool:
        """Return True if an expression can be evaluated before the statement, outside its guards and loops."""
        names = {child.id for child in ast.walk(node) if isinstance(child, ast.Name)}
        always_defined = {self.method.self_name, self.method.client}
        return names <= (always_defined if self.is_guarded else always_defined | self.method.locals.keys())

    def _is_state(self, node: ast.expr) -> bool:
        """Return True if an attribute or subscript chain starts at a state variable rather than at a type."""
        while isinstance(node, ast.Attribute | ast.Subscript) and not isinstance(node.value, ast.Name):
            node = node.value
        declared = getattr(self.method.scope.owner, getattr(node, "attr", ""), None)
        return isinstance(declared, Map) or (isinstance(declared, Declaration) and declared.init is not UNSET)
