"""Substitution of placeholders in a syntax tree.

The position of a placeholder determines the kind of part that it accepts:

    self.NAME, def NAME, class NAME   an identifier (str)
    self._NAME_lock, def NAME_id      a part of an identifier (str): an upper-case word between underscores
    VALUE                             an expression, an identifier or an int
    BODY() as a statement             a list of statements
    *ARGUMENTS                        a tuple of identifiers, as parameters or as arguments
    **KEYWORDS in a call              a dict from identifiers to expressions
"""

import ast
import copy
import keyword
from collections.abc import Mapping, Sequence
from typing import Any

type Part = ast.expr | str | int | list[ast.stmt] | tuple[str, ...] | dict[str, ast.expr]

_IDENTIFIER_FIELDS: dict[type, str] = {
    ast.Attribute: "attr",
    ast.FunctionDef: "name",
    ast.ClassDef: "name",
    ast.arg: "arg",
    ast.keyword: "arg",
}


class TemplateError(TypeError):
    """A code template received wrong values for its placeholders. This is a bug in Quorate, not in a model."""


def substitute(
    nodes: Sequence[ast.AST], parts: Mapping[str, Part], origin: ast.AST | None = None, *, is_template: bool = True
) -> list[Any]:
    """Return a copy of `nodes` with `parts` in place of their placeholders.

    With `origin`, the copied nodes take its source position and are marked as generated. Parts keep their own position
    and are shared, not copied. Unless `is_template`, only bare variables are replaced, as expressions or as whole
    statements. Raises TemplateError for a part of the wrong kind.
    """
    return _Substitution(parts, origin, is_template).rewrite_list(nodes)


def placeholders(node: ast.AST) -> set[str]:
    """Return the names of the placeholders in a syntax tree."""
    names = set[str]()
    for child in ast.walk(node):
        if isinstance(child, ast.Name):
            names.add(child.id)
        elif type(child) in _IDENTIFIER_FIELDS:
            names.update(_words(getattr(child, _IDENTIFIER_FIELDS[type(child)]) or ""))
    return {name for name in names if name.isupper()}


def _words(identifier: str) -> list[str]:
    """Split an identifier into the words that may be placeholders. `MAX_SIZE` is one word, but `_TABLE_VIEW` is not."""
    return [identifier] if identifier.isupper() and not identifier.startswith("_") else identifier.split("_")


class _Substitution:
    def __init__(self, parts: Mapping[str, Part], origin: ast.AST | None, is_template: bool) -> None:
        self.parts, self.origin, self.is_template = parts, origin, is_template

    def rewrite_list(self, nodes: Sequence[Any]) -> list[Any]:
        """Substitute in a list of nodes, where one placeholder may expand to any number of them."""
        result: list[Any] = []
        for node in nodes:
            match node:
                case ast.Expr(ast.Name(name)) if self._is_part_of_type(name, list):
                    result += self._checked_items(name, list, ast.stmt)
                case ast.Expr(ast.Call(ast.Name(name), [], [])) if name in self.parts and self.is_template:
                    result += self._checked_items(name, list, ast.stmt)
                case ast.Starred(ast.Name(name) as variable) if name in self.parts and self.is_template:
                    result += [self._copy(variable, id=item) for item in self._checked_names(name)]
                case ast.keyword(None, ast.Name(name)) if name in self.parts and self.is_template:
                    values = self._checked_part(name, dict)
                    result += [self._copy(node, arg=_checked_name(key), value=value) for key, value in values.items()]
                case _:
                    result.append(self.rewrite(node))
        return result

    def rewrite(self, node: Any) -> Any:
        if not isinstance(node, ast.AST):
            return node
        if isinstance(node, ast.Name) and node.id in self.parts:
            return self._replace_name(node)
        if isinstance(node, ast.arguments) and node.vararg is not None and node.vararg.arg in self.parts:
            extra_args = [self._copy(node.vararg, arg=name) for name in self._checked_names(node.vararg.arg)]
            node = self._copy(node, args=[*node.args, *extra_args], vararg=None)
        fields: dict[str, Any] = {
            field: self.rewrite_list(value) if isinstance(value, list) else self.rewrite(value)
            for field, value in ast.iter_fields(node)
        }
        name_field = _IDENTIFIER_FIELDS.get(type(node))
        if name_field is not None and fields[name_field] is not None and self.is_template:
            fields[name_field] = self._replace_words(fields[name_field])
        if fields.get("body") == []:
            fields["body"] = [self._copy(ast.Pass())]
        return self._copy(node, **fields)

    def _replace_words(self, identifier: str) -> str:
        words = _words(identifier)
        filled = [self._checked_part(word, str) if word.isupper() and word in self.parts else word for word in words]
        return _checked_name("_".join(filled))

    def _replace_name(self, node: ast.Name) -> ast.expr:
        part = self.parts[node.id]
        result: ast.expr
        match part:
            case str():
                result = self._copy(node, id=_checked_name(part))
            case int():
                result = self._copy(ast.Constant(part))
            case ast.Name() if not hasattr(part, "lineno"):
                result = self._copy(node, id=part.id)
            case ast.Attribute() | ast.Subscript() if isinstance(node.ctx, ast.Store):
                stored = copy.copy(part)
                stored.ctx = node.ctx
                result = stored
            case _:
                result = self._checked_part(node.id, ast.expr)
        return result

    def _copy(self, node: ast.AST, **fields: Any) -> Any:
        result = type(node).__new__(type(node))
        vars(result).update(vars(node), **fields)
        if self.origin is not None and isinstance(result, ast.expr | ast.stmt | ast.arg | ast.keyword):
            ast.copy_location(result, self.origin)
            vars(result)["is_written"] = True
        return result

    def _is_part_of_type(self, name: str, kind: type) -> bool:
        return isinstance(self.parts.get(name), kind)

    def _checked_part(self, name: str, kind: type) -> Any:
        if not self._is_part_of_type(name, kind):
            raise TemplateError(f"placeholder {name} takes {kind.__name__}, not {type(self.parts[name]).__name__}")
        return self.parts[name]

    def _checked_items(self, name: str, kind: type, item_type: type) -> list[Any]:
        items = list(self._checked_part(name, kind))
        if not all(isinstance(value, item_type) for value in items):
            raise TemplateError(f"placeholder {name} takes a {kind.__name__} of {item_type.__name__}")
        return items

    def _checked_names(self, name: str) -> list[str]:
        return [_checked_name(item) for item in self._checked_items(name, tuple, str)]


def _checked_name(identifier: str) -> str:
    if not identifier.isidentifier() or keyword.iskeyword(identifier):
        raise TemplateError(f"{identifier!r} is not an identifier")
    return identifier
