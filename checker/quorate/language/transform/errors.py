"""The error raised when a process or transaction cannot be split into steps."""

import ast

from quorate.data.errors import Diagnostic
from quorate.language.source.locations import name_span, node_span


class TransformError(Exception):
    """An unsupported or invalid construct in a process, transaction or query, carrying its diagnostic."""

    def __init__(self, code: str, message: str, node: ast.expr | ast.stmt, path: str, hint: str) -> None:
        super().__init__(message)
        span = name_span(node, path) if isinstance(node, ast.FunctionDef) else node_span(node, path)
        self.diagnostic = Diagnostic(code, message, span, hint)
