"""Short snippets of generated code given as text, and the SQL statement templates, which are still text.

They use the substitution of `transform/`, but are not checked for missing or unused parts. Prefer `@template`.
"""

from __future__ import annotations

import ast
import textwrap
from collections.abc import Mapping
from typing import TypeAlias

from quorate.language.transform.substitution import substitute

Part: TypeAlias = "ast.expr | list[ast.stmt]"


def statements(text: str, where: ast.AST, parts: Mapping[str, Part] | None = None) -> list[ast.stmt]:
    """Parse statements, attribute them to the position of `where`, and substitute `parts` for their variables."""
    filled = {name: part or [ast.copy_location(ast.Pass(), where)] for name, part in (parts or {}).items()}
    return substitute(ast.parse(textwrap.dedent(text)).body, filled, where, is_template=False)


def expression(text: str, where: ast.AST, parts: Mapping[str, Part] | None = None) -> ast.expr:
    """Do the same as `statements` for one expression."""
    [statement] = statements(text, where, parts)
    assert isinstance(statement, ast.Expr)
    return statement.value


def with_parts(node: ast.expr, parts: Mapping[str, ast.expr]) -> ast.expr:
    """Return a copy of an expression of the model with `parts` in place of its variables."""
    result: ast.expr = substitute([node], parts, is_template=False)[0]
    return result


def with_lines(text: str, **parts: str) -> str:
    """A text with others in the place of some of its lines, as deep as these are; an empty one takes its line away."""
    found = []
    for line in text.splitlines():
        part = parts.get(line.strip())
        depth = line[: len(line) - len(line.lstrip())]
        found += [line] if part is None else [textwrap.indent(part, depth)] if part else []
    return "".join(f"{line}\n" for line in found)
