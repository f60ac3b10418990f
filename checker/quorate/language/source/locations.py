"""The places of a model's declarations in its text."""

from __future__ import annotations

import ast
import linecache
import sys
import types
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from quorate.data.errors import Span
from quorate.language.source.parse_cache import text_of


@dataclass(frozen=True)
class DeclaringStatement:
    """A statement of a class body that gives a name its value."""

    path: str
    node: ast.stmt

    @property
    def value(self) -> ast.expr | None:
        """The value that the name is set to; None for a method or a class."""
        return self.node.value if isinstance(self.node, ast.Assign | ast.AnnAssign) else None

    def span(self) -> Span:
        """The value, or the name of a method."""
        if self.value is not None:
            return span_of(self.value, self.path)
        assert isinstance(self.node, ast.FunctionDef | ast.ClassDef)
        return name_span(self.node, self.path)

    def argument(self, keyword: str) -> Span:
        """The place of a keyword's value in the declaration; all of it if there is no such keyword."""
        if isinstance(self.value, ast.Call):
            for given in self.value.keywords:
                if given.arg == keyword:
                    return span_of(given.value, self.path)
        return self.span()


def span_of(node: ast.expr | ast.stmt, path: str) -> Span:
    """The place of a node of a syntax tree."""
    end_line, end_column = node.end_lineno, node.end_col_offset
    return Span(path, node.lineno, node.col_offset, end_line or node.lineno, end_column or node.col_offset + 1)


def name_span(node: ast.FunctionDef | ast.ClassDef, path: str) -> Span:
    """The name in the first line of a function or class."""
    keyword = "def " if isinstance(node, ast.FunctionDef) else "class "
    start = node.col_offset + len(keyword)
    return Span(path, node.lineno, start, node.lineno, start + len(node.name.encode()))


def declaration(model: type, name: str) -> DeclaringStatement | None:
    """The declaration of a name in a class or the base class that has it; None if the text is not to be had."""
    owner = next((base for base in model.__mro__ if name in vars(base)), None)
    found = None if owner is None else _class_body(owner)
    if found is None:
        return None
    path, body = found
    for statement in reversed(body.body):
        match statement:
            case ast.Assign(targets=[ast.Name(id=target)]) | ast.AnnAssign(target=ast.Name(id=target)):
                same = target == name
            case ast.FunctionDef(name=own) | ast.ClassDef(name=own):
                same = own == name
            case _:
                same = False
        if same:
            return DeclaringStatement(path, statement)
    return None


def set_values(model: type) -> Iterator[tuple[str, ast.expr]]:
    """The assignments to names in the body of a class and in its module, each with its file."""
    path, body = _class_body(model) or ("", None)
    for statement in (*text_of(path).tree.body, *body.body) if body is not None else ():
        if isinstance(statement, ast.Assign | ast.AnnAssign) and statement.value is not None:
            yield path, statement.value


def replaced_methods(model: type) -> Iterator[tuple[str, Span]]:
    """The methods in the body of a class that a later statement takes the name of, unless it makes use of them."""
    path, body = _class_body(model) or ("", None)
    methods: dict[str, ast.FunctionDef] = {}
    for statement in body.body if body is not None else ():
        if not isinstance(statement, ast.FunctionDef):
            continue
        name = statement.name
        used = {node.id for part in statement.decorator_list for node in ast.walk(part) if isinstance(node, ast.Name)}
        if name in methods and name not in used:
            yield name, name_span(methods[name], path)
        methods[name] = statement


def replaced_class(model: type) -> Span | None:
    """An earlier class of the same name in the file of a model, of which nothing is left when the file has run."""
    path, body = _class_body(model) or ("", None)
    found = None
    for statement in text_of(path).tree.body if body is not None else ():
        if found is not None and any(
            isinstance(node, ast.Name) and node.id == found.name for node in ast.walk(statement)
        ):
            # it lives on under another name, or in a class that builds on it
            return None
        if isinstance(statement, ast.ClassDef) and statement.name == model.__name__:
            if found is not None:
                return name_span(found, path)
            found = statement
    return None


def tested_names(model: type) -> set[str]:
    """The attributes that the body of a class asks for in the conditions of branches."""
    path, body = _class_body(model) or ("", None)
    inside = {id(node) for node in ast.walk(body)} if body is not None else set()
    tests = [test for test, _ in text_of(path).branches if id(test) in inside] if body is not None else []
    return {node.attr for test in tests for node in ast.walk(test) if isinstance(node, ast.Attribute)}


def names_used(classes: Iterable[type]) -> set[str]:
    """The plain names that the bodies of classes read: in declarations and decorators, mostly."""
    found = [_class_body(one) for one in classes]
    walked = (node for body in found if body is not None for node in ast.walk(body[1]))
    return {node.id for node in walked if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load)}


def class_span(model: type) -> Span | None:
    """The name in the first line of a class."""
    found = _class_body(model)
    return None if found is None else name_span(found[1], found[0])


def _class_body(model: type) -> tuple[str, ast.ClassDef] | None:
    path = _path_of(model)
    if path is None:
        return None
    # the text may have been edited and loaded again
    linecache.checkcache(path)
    try:
        found = text_of(path).classes.get(model.__name__)
    except SyntaxError:
        return None
    return None if found is None else (path, found)


def _path_of(model: type) -> str | None:
    """The file with the text of a class. Of one that was typed in a notebook only its methods know that."""
    declared = vars(model).values()
    methods = (getattr(one, "body", None) or getattr(one, "predicate", None) or one for one in declared)
    codes = (one.__code__ for one in methods if isinstance(one, types.FunctionType))
    own = (code.co_filename for code in codes if code.co_qualname.startswith(f"{model.__qualname__}."))
    return next(own, None) or getattr(sys.modules.get(model.__module__), "__file__", None)
