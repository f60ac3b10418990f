"""Code templates given as strings, used for short snippets.

They share the substitution of `@template`, but are not checked for missing or unused parts. Prefer `@template`.
"""

import ast
import textwrap
from collections.abc import Mapping

from quorate.language.transform.substitution import substitute

type Part = ast.expr | list[ast.stmt]


def parse_statements(source: str, origin: ast.AST, parts: Mapping[str, Part] | None = None) -> list[ast.stmt]:
    """Parse statements, give them the position of `origin`, and substitute `parts` for their variables."""
    filled = {name: part or [ast.copy_location(ast.Pass(), origin)] for name, part in (parts or {}).items()}
    return substitute(ast.parse(textwrap.dedent(source)).body, filled, origin, is_template=False)


def parse_expr(source: str, origin: ast.AST, parts: Mapping[str, Part] | None = None) -> ast.expr:
    """Parse one expression, give it the position of `origin`, and substitute `parts` for its variables."""
    [statement] = parse_statements(source, origin, parts)
    assert isinstance(statement, ast.Expr)
    return statement.value


def replace_variables(node: ast.expr, parts: Mapping[str, ast.expr]) -> ast.expr:
    """Return a copy of an expression of the model with `parts` in place of its variables."""
    result: ast.expr = substitute([node], parts, is_template=False)[0]
    return result
