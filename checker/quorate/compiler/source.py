"""The Python source of a model's methods: syntax trees and spans."""

from __future__ import annotations

import ast
import functools
import linecache
import sys
import types
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from importlib.machinery import SourceFileLoader
from typing import Any

from quorate.data.errors import Diagnostic, LoadError, Span
from quorate.language.loading.importer import RECORD
from quorate.language.source.locations import name_span, span_of
from quorate.language.source.parse_cache import SourceText, text_of
from quorate.language.transform.generated_functions import tree_of

COMPREHENSIONS = (ast.GeneratorExp, ast.ListComp, ast.SetComp, ast.DictComp)


@dataclass(frozen=True)
class SourceFunction:
    """A function with its syntax tree and the file it stands in."""

    code: types.FunctionType
    tree: ast.FunctionDef
    path: str

    @property
    def name(self) -> str:
        return self.tree.name

    @property
    def parameters(self) -> list[str]:
        """The names of its positional parameters."""
        return [argument.arg for argument in (*self.tree.args.posonlyargs, *self.tree.args.args)]

    @property
    def keyword_only(self) -> list[str]:
        """The names of its keyword-only parameters."""
        return [argument.arg for argument in self.tree.args.kwonlyargs]

    @property
    def keyword_defaults(self) -> dict[str, Any]:
        """The values of those keyword-only parameters that have a default."""
        return {name: value for name, value in (self.code.__kwdefaults__ or {}).items() if name in self.keyword_only}

    @property
    def variadic(self) -> list[str]:
        """The names of its `*args` and `**kwargs`."""
        return [argument.arg for argument in (self.tree.args.vararg, self.tree.args.kwarg) if argument is not None]

    @functools.cached_property
    def nodes(self) -> list[ast.AST]:
        """All parts of its syntax tree."""
        return list(ast.walk(self.tree))

    @functools.cached_property
    def stored(self) -> frozenset[str]:
        """The names that its body gives a value."""
        return frozenset(assigned_names(self.nodes))

    @functools.cached_property
    def own(self) -> frozenset[str]:
        """The names that are its own because its body gives them a value; those of comprehensions are not."""
        scopes = (node for node in self.nodes if isinstance(node, COMPREHENSIONS))
        inner = {id(name) for scope in scopes for part in scope.generators for name in ast.walk(part.target)}
        return frozenset(assigned_names(node for node in self.nodes if id(node) not in inner))

    @functools.cached_property
    def read(self) -> frozenset[str]:
        """The names that its body reads, or updates with an augmented assignment."""
        names = (node.target if isinstance(node, ast.AugAssign) else node for node in self.nodes if _reads(node))
        return frozenset(name.id for name in names if isinstance(name, ast.Name))

    def in_comprehension(self, node: ast.AST) -> bool:
        """True if a node is evaluated anew for each element of a comprehension, which is a function of its own."""
        for part in self.nodes:
            if isinstance(part, COMPREHENSIONS):
                once = {id(inner) for inner in ast.walk(part.generators[0].iter)}
                if any(inner is node and id(inner) not in once for inner in ast.walk(part)):
                    return True
        return False

    def name_span(self) -> Span:
        """Where its name stands in the line of its `def`."""
        return name_span(self.tree, self.path)

    def span(self, node: ast.AST) -> Span:
        """Where a node of the tree stands."""
        line: int = getattr(node, "lineno", self.tree.lineno)
        column: int = getattr(node, "col_offset", 0)
        return Span(
            self.path,
            line,
            column,
            getattr(node, "end_lineno", None) or line,
            getattr(node, "end_col_offset", None) or column + 1,
        )


def assigned_names(nodes: Iterable[ast.AST]) -> Iterator[str]:
    """Yield the names that these nodes bind as the target of an assignment or a loop, or as a capture in a pattern."""
    for node in nodes:
        if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            yield node.id
        elif isinstance(node, ast.MatchAs) and node.name is not None:
            yield node.name


def _reads(node: ast.AST) -> bool:
    return isinstance(node, ast.AugAssign) or (isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load))


class Sources:
    """Finds functions in files, as these are when they are first asked for."""

    def __init__(self) -> None:
        self._files: dict[str, SourceText] = {}
        self._functions: dict[types.FunctionType, SourceFunction] = {}

    def function(self, code: Callable[..., Any]) -> SourceFunction:
        """The source of a function. Raises LoadError if there is none to read: a built-in, or typed at a prompt; and if
        the file was edited after Python imported it, so that its text is not what Python runs."""
        if not isinstance(code, types.FunctionType):
            raise LoadError(f"{code!r} has no Python source")
        if code not in self._functions:
            self._functions[code] = self._found(code)
        return self._functions[code]

    def _found(self, code: types.FunctionType) -> SourceFunction:
        path, line = code.__code__.co_filename, code.__code__.co_firstlineno
        if (made := tree_of(code)) is not None:
            return SourceFunction(code, made, path)
        text = self._text(path)
        tree = text.functions.get((line, code.__name__))
        if code.__name__ == "<lambda>":
            raise self._lambda(text, path, line)
        if tree is None:
            raise LoadError(
                f"the source of {code.__name__} cannot be found in {path}",
                hint="a model is compiled from its text: write it in a .py file or a notebook",
            )
        if _is_plain(code) and not _is_same(code.__code__, text.codes[line, code.__name__]):
            self._refuse_another(code, text, line)
        return SourceFunction(code, tree, path)

    @staticmethod
    def _refuse_another(code: types.FunctionType, text: SourceText, line: int) -> None:
        """Raises LoadError for a function that does something else than its text says. Without docstrings it does the
        same, and without asserts if it has none."""
        name, optimize = code.__name__, sys.flags.optimize
        if not _is_same(code.__code__, text.codes_without(optimize)[line, name]):
            raise LoadError(
                f"{text.path} was edited after Python read it: {name} is another one there",
                hint="import it again, with importlib.reload(), or run the cell again",
            )
        if any(isinstance(node, ast.Assert) for node in ast.walk(text.functions[line, name])):
            raise LoadError(
                f"Python has left out the asserts of {name}, which are a part of the model",
                hint="run it without PYTHONOPTIMIZE, and without -O",
            )

    @staticmethod
    def _lambda(text: SourceText, path: str, line: int) -> LoadError:
        """The error of a lambda in place of a property: it has no name by which it could be told."""
        found = [node for node in ast.walk(text.tree) if isinstance(node, ast.Lambda) and node.lineno == line]
        span = span_of(found[0], path) if found else None
        what, cure = (
            "a property cannot be a lambda, which has no name",
            "write a method with def, and name that here",
        )
        return LoadError(f"{path} has 1 mistake", diagnostics=(Diagnostic("Q104", what, span, cure),))

    def _text(self, path: str) -> SourceText:
        """The text of a file. Raises LoadError with the place if Python cannot read it."""
        if path not in self._files:
            if _is_file(path):
                # what was read once may be old
                del linecache.cache[path]
            try:
                self._files[path] = text_of(path)
            except SyntaxError as error:
                span = Span(path, error.lineno or 1, (error.offset or 1) - 1, error.lineno or 1, error.offset or 1)
                diagnostic = Diagnostic("Q001", f"Python cannot read this: {error.msg}", span)
                raise LoadError(f"{path} does not parse", diagnostics=(diagnostic,)) from None
        return self._files[path]


def _is_file(path: str) -> bool:
    """True if lines that were read are those of a file, and not of a text that was made while running."""
    known = linecache.cache.get(path)
    return known is not None and len(known) > 1 and known[1] is not None


def _is_plain(function: types.FunctionType) -> bool:
    """True if Python made a function of a text as it stands there; pytest, for one, changes the text of tests."""
    module = sys.modules.get(function.__module__)
    spec = getattr(module, "__spec__", None)
    return spec is None or type(spec.loader) is SourceFileLoader or RECORD in vars(module)


def _is_same(one: types.CodeType, other: types.CodeType) -> bool:
    """True if two functions do the same, wherever they stand."""
    if (one.co_code, one.co_names, one.co_varnames) != (other.co_code, other.co_names, other.co_varnames):
        return False
    pairs = list(zip(one.co_consts, other.co_consts, strict=False))
    return len(one.co_consts) == len(other.co_consts) and all(
        _is_same(a, b) if isinstance(a, types.CodeType) and isinstance(b, types.CodeType) else a == b for a, b in pairs
    )
