"""Templates: ordinary Python functions whose bodies are instantiated as syntax trees.

    @template
    def reset(self: Any, i: Any, VALUE: Any) -> None:
        self.VARIABLE[i] = VALUE

    reset.statements(VARIABLE="votes", VALUE=0)

Every upper-case identifier in the body is a placeholder; `substitution.py` lists their kinds. The function is never
called. Its parameters only declare the free names of the body for linters and type checkers.
"""

from __future__ import annotations

import ast
import copy
import functools
from collections.abc import Callable
from typing import Any, TypeAlias

from quorate.language.source.parse_cache import find_function_def
from quorate.language.transform.substitution import Part, TemplateError, replaceable_identifiers, substitute

Block: TypeAlias = Callable[[], None]
"""The annotation of a statement placeholder, which a template body writes as `BODY()`."""


class Template:
    """The body of a `@template` function as a syntax tree, without its docstring and annotations.

    Each method takes one part per placeholder, and raises TemplateError if one is missing, unused or of the wrong kind.
    `where` is the node of the model's source to which the generated nodes are attributed.
    """

    def __init__(self, function: Callable[..., Any]) -> None:
        self._function = function

    def statements(self, where: ast.AST | None = None, /, **parts: Part) -> list[ast.stmt]:
        if parts.keys() != self._placeholders:
            missing, unused = sorted(self._placeholders - parts.keys()), sorted(parts.keys() - self._placeholders)
            raise TemplateError(f"template {self._function.__name__}: missing {missing}, unused {unused}")
        return substitute(self._body, parts, where)

    def expression(self, where: ast.AST | None = None, /, **parts: Part) -> ast.expr:
        """Instantiate a body that consists of `return <expression>`."""
        match self.statements(where, **parts):
            case [ast.Return(ast.expr() as value)]:
                return value
        raise TemplateError(f"template {self._function.__name__} is not an expression")

    def function(self, where: ast.AST | None = None, /, **parts: Part) -> ast.FunctionDef:
        """Instantiate a body that consists of one `def`."""
        match self.statements(where, **parts):
            case [ast.FunctionDef() as definition]:
                return definition
        raise TemplateError(f"template {self._function.__name__} is not a function definition")

    @functools.cached_property
    def _body(self) -> list[ast.stmt]:
        tree = find_function_def(self._function)
        if tree is None:
            raise TemplateError(f"the source of template {self._function.__name__} is not available")
        body = copy.deepcopy(tree.body[ast.get_docstring(tree) is not None :])
        for node in (node for statement in body for node in ast.walk(statement)):
            if isinstance(node, ast.arg):
                node.annotation = None
            elif isinstance(node, ast.FunctionDef):
                node.returns = None
        return body

    @functools.cached_property
    def _placeholders(self) -> set[str]:
        return {name for statement in self._body for name in replaceable_identifiers(statement) if name.isupper()}


def template(function: Callable[..., Any]) -> Template:
    """Turn the decorated function into a `Template`."""
    return Template(function)
