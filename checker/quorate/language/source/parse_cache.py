"""The text of a Python file, parsed once: that takes longer than a small search, and many ask for it.

The trees are shared by all who read them, so nobody changes one.
"""

from __future__ import annotations

import ast
import functools
import linecache
import types
from typing import Any


def parse(text: str | bytes, path: str) -> ast.Module:
    """The syntax tree of a text. Raises SyntaxError if Python cannot read it, be it for its depth."""
    try:
        return ast.parse(text, path)
    except (RecursionError, MemoryError):
        raise SyntaxError("it is nested too deeply", (path, 1, 1, None)) from None


def compiled(text: ast.Module | str | bytes, path: str, optimize: int = 0) -> types.CodeType:
    """What Python makes of a text. Its asserts stay in, also where Python was told to leave them out (PYTHONOPTIMIZE):
    they are a part of the model. Raises SyntaxError."""
    made: types.CodeType = compile(text, path, "exec", dont_inherit=True, optimize=optimize)
    return made


def names_in(code: types.CodeType) -> set[str]:
    """The names of attributes and globals in a function's code, also in that of its comprehensions."""
    inner = (constant for constant in code.co_consts if isinstance(constant, types.CodeType))
    return set(code.co_names).union(*map(names_in, inner))


def run_text(text: str, place: str, scope: dict[str, Any]) -> dict[str, Any]:
    """Run a text that stands in no file, and return its names. `linecache` knows it by its place, which is where the
    compiler and messages look for the source of a function."""
    linecache.cache[place] = (len(text), None, text.splitlines(keepends=True), place)
    exec(compiled(text, place), scope)
    return scope


class SourceText:
    """What Python reads in a text: its syntax tree, its classes and functions, and their code."""

    def __init__(self, text: str, path: str) -> None:
        """Raises SyntaxError if Python cannot read the text."""
        self.path = path
        self.tree = parse(text, path)

    @functools.cached_property
    def _defined(self) -> list[ast.ClassDef | ast.FunctionDef]:
        return [node for node in ast.walk(self.tree) if isinstance(node, ast.ClassDef | ast.FunctionDef)]

    @functools.cached_property
    def classes(self) -> dict[str, ast.ClassDef]:
        """Its classes by name; of several with one name the last."""
        return {node.name: node for node in self._defined if isinstance(node, ast.ClassDef)}

    @functools.cached_property
    def functions(self) -> dict[tuple[int, str], ast.FunctionDef]:
        """Its functions by first line, which is that of the first decorator, and name: as their code has them."""
        functions = [node for node in self._defined if isinstance(node, ast.FunctionDef)]
        return {(min([f.lineno, *(d.lineno for d in f.decorator_list)]), f.name): f for f in functions}

    @functools.cached_property
    def parts(self) -> dict[type[ast.AST], list[ast.Call | ast.stmt]]:
        """Its calls and its statements."""
        nodes = list(ast.walk(self.tree))
        return {kind: [node for node in nodes if isinstance(node, kind)] for kind in (ast.Call, ast.stmt)}

    @functools.cached_property
    def branches(self) -> list[tuple[ast.expr, ast.If | ast.IfExp]]:
        """Its branches, each with the condition that chooses one."""
        return [(node.test, node) for node in ast.walk(self.tree) if isinstance(node, ast.If | ast.IfExp)]

    @functools.cached_property
    def codes(self) -> dict[tuple[int, str], types.CodeType]:
        """What Python makes of its functions, by first line and name."""
        return self.codes_without(0)

    def codes_without(self, optimize: int) -> dict[tuple[int, str], types.CodeType]:
        """The same without what Python leaves out at a level of optimisation: asserts, then docstrings too."""
        found = {}
        todo = [compiled(self.tree, self.path, optimize)]
        while todo:
            code = todo.pop()
            found[code.co_firstlineno, code.co_name] = code
            todo += [constant for constant in code.co_consts if isinstance(constant, types.CodeType)]
        return found


def tree_in_text(function: Any) -> ast.FunctionDef | None:
    """The syntax tree of a function that Python has just read; None if there is no text of it."""
    code: types.CodeType = function.__code__
    # a module may have been edited, and loaded again
    linecache.checkcache(code.co_filename)
    return text_of(code.co_filename).functions.get((code.co_firstlineno, code.co_name))


def text_of(path: str) -> SourceText:
    """The text of a file as `linecache` has it. Raises SyntaxError if Python cannot read it."""
    return _parsed("".join(linecache.getlines(path)), path)


_parsed = functools.lru_cache(maxsize=64)(SourceText)
