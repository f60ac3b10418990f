"""Compilation of generated definitions that have no counterpart in the model's source.

They are printed and compiled under a pseudo file name such as `<Raft with faults 1a2b3c4d>`, so that explanations,
coverage reports and tracebacks can quote them. Code that is derived from a method of the model keeps that method's
source positions instead: see `generated_functions.py`.
"""

import ast
from collections.abc import Mapping, Sequence
from typing import Any

from quorate.host.digest import digest
from quorate.language.source.parse_cache import exec_source
from quorate.language.transform.substitution import substitute


class GeneratedModule:
    """The namespace of generated definitions. `path` is their pseudo file name, once they are compiled."""

    def __init__(self, title: str, names: Mapping[str, Any]) -> None:
        self.title, self.names, self.path = title, dict(names), ""

    def bind(self, name: str, value: Any) -> str:
        """Add a value to the generated module's globals under a unique form of `name`, and return that name."""
        while self.names.setdefault(name, value) is not value:
            name += "_"
        return name

    def execute(self, definitions: Sequence[ast.stmt]) -> dict[str, Any]:
        """Execute definitions and return the resulting namespace. Identical code gets the same `path`."""
        source = unparse_definitions(definitions)
        self.path = f"<{self.title} {digest(str(self.names.get('__name__')) + source)[:8]}>"
        return exec_source(source, self.path, self.names)


def unparse_definitions(definitions: Sequence[ast.stmt]) -> str:
    """Return the source of definitions. Baselines record the text of conditions, so the format must stay stable."""
    module = ast.fix_missing_locations(ast.Module(substitute(definitions, {}), []))
    return ast.unparse(_ParenthesisFixer().visit(module)) + "\n"


class _ParenthesisFixer(ast.NodeTransformer):
    """An AST pass that pre-renders the expressions for which `ast.unparse` would add or omit parentheses."""

    def visit(self, node: ast.AST) -> ast.AST:
        self.generic_visit(node)
        if isinstance(node, ast.Call) and not node.keywords and list(map(type, node.args)) == [ast.GeneratorExp]:
            node.args = [ast.Name(ast.unparse(node.args[0])[1:-1], ast.Load())]
        return ast.Name(f"({ast.unparse(node)})", ast.Load()) if getattr(node, "parenthesized", False) else node
