"""Templates: ordinary Python functions whose bodies are instantiated as syntax trees.

    @template
    def reset(self: Any, i: Any, VALUE: Any) -> None:
        self.VARIABLE[i] = VALUE

    reset.statements(VARIABLE="votes", VALUE=0)

Every upper-case identifier in the body is a placeholder; `substitution.py` lists their kinds. The function is never
called. Its parameters only declare the free names of the body for linters and type checkers.
"""

import ast
import copy
import functools
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from quorate.language.source.parse_cache import find_function_def
from quorate.language.transform.substitution import Part, TemplateError, placeholders, substitute

type Block = Callable[[], None]
"""The annotation of a statement placeholder, which a template body writes as `BODY()`."""


class Template:
    """The body of a `@template` function as a syntax tree, without its docstring and annotations.

    Each method takes one part per placeholder, and raises TemplateError if one is missing, unused or of the wrong kind.
    `where` is the node of the model's source to which the generated nodes are attributed.
    """

    def __init__(self, function: Callable[..., Any]) -> None:
        self._function, self.name = function, function.__name__

    def statements(self, where: ast.AST | None = None, /, **parts: Part) -> list[ast.stmt]:
        return TemplateScope(where).statements(self, **parts)

    def expression(self, where: ast.AST | None = None, /, **parts: Part) -> ast.expr:
        """Instantiate a body that consists of `return <expression>`."""
        return TemplateScope(where).expression(self, **parts)

    def function(self, where: ast.AST | None = None, /, **parts: Part) -> ast.FunctionDef:
        """Instantiate a body that consists of one `def`."""
        return TemplateScope(where).function(self, **parts)

    @functools.cached_property
    def body(self) -> list[ast.stmt]:
        tree = find_function_def(self._function)
        if tree is None:
            raise TemplateError(f"the source of template {self.name} is not available")
        body = copy.deepcopy(tree.body[ast.get_docstring(tree) is not None :])
        for node in (node for statement in body for node in ast.walk(statement)):
            if isinstance(node, ast.arg):
                node.annotation = None
            elif isinstance(node, ast.FunctionDef):
                node.returns = None
        return body

    @functools.cached_property
    def placeholders(self) -> set[str]:
        return {name for statement in self.body for name in placeholders(statement)}


@dataclass(frozen=True)
class TemplateScope:
    """A source position and parts that several templates share. A template need not use the `shared` parts.

    The methods are those of `Template`. Their `parts` take precedence over the shared ones.
    """

    where: ast.AST | None
    shared: Mapping[str, Part] = field(default_factory=dict)

    def bind(self, **parts: Part) -> TemplateScope:
        """Return a scope that also shares `parts`."""
        return TemplateScope(self.where, {**self.shared, **parts})

    def statements(self, code: Template, /, **parts: Part) -> list[ast.stmt]:
        missing, unused = code.placeholders - parts.keys() - self.shared.keys(), parts.keys() - code.placeholders
        if missing or unused:
            raise TemplateError(f"template {code.name}: missing {sorted(missing)}, unused {sorted(unused)}")
        return substitute(code.body, {**self.shared, **parts}, self.where)

    def expression(self, code: Template, /, **parts: Part) -> ast.expr:
        match self.statements(code, **parts):
            case [ast.Return(ast.expr() as value)]:
                return value
        raise TemplateError(f"template {code.name} is not an expression")

    def function(self, code: Template, /, **parts: Part) -> ast.FunctionDef:
        match self.statements(code, **parts):
            case [ast.FunctionDef() as definition]:
                return definition
        raise TemplateError(f"template {code.name} is not a function definition")


def template(function: Callable[..., Any]) -> Template:
    """Turn the decorated function into a `Template`."""
    return Template(function)
