"""What is wrong in a method with statements, with its place and cure."""

from __future__ import annotations

import ast

from quorate.data.errors import Diagnostic
from quorate.language.source.locations import name_span, span_of


class StatementMistake(Exception):  # noqa: N818 - it becomes a diagnostic, and is never seen
    """A part of a method that cannot be meant."""

    def __init__(self, code: str, message: str, node: ast.expr | ast.stmt, path: str, hint: str) -> None:
        super().__init__(message)
        span = name_span(node, path) if isinstance(node, ast.FunctionDef) else span_of(node, path)
        self.diagnostic = Diagnostic(code, message, span, hint)
