"""A cache of parsed Python files. Parsing takes longer than a small search, and many modules need the same tree.

The syntax trees are shared, so callers must not modify them.
"""

import ast
import functools
import io
import linecache
import types
from typing import Any

SOURCES_KEY = "__quorate_texts__"
"""The module attribute that holds the `LoadedSources` from which Quorate's importer built the module."""


def parse_source(source: str | bytes, path: str) -> ast.Module:
    """Parse source code. Raises SyntaxError if it is invalid or nested too deeply."""
    try:
        return ast.parse(source, path)
    except RecursionError, MemoryError:
        raise SyntaxError("it is nested too deeply", (path, 1, 1, None)) from None


def compile_source(source: ast.Module | str | bytes, path: str, optimize: int = 0) -> types.CodeType:
    """Compile source code, or raise SyntaxError. By default, asserts are kept even under PYTHONOPTIMIZE, because they
    are part of the model."""
    code: types.CodeType = compile(source, path, "exec", dont_inherit=True, optimize=optimize)
    return code


def referenced_names(code: types.CodeType) -> set[str]:
    """Return the attribute and global names that a code object uses, including those in nested code objects."""
    inner = (constant for constant in code.co_consts if isinstance(constant, types.CodeType))
    return set(code.co_names).union(*map(referenced_names, inner))


def calls_super(function: Any) -> bool:
    """Return True if a method mentions `super`, so that it extends the method that it overrides."""
    return "super" in referenced_names(function.__code__)


def source_lines(source: str) -> list[str]:
    """Split source into lines as Python numbers them. `str.splitlines` would also split at a form feed or U+2028."""
    return io.StringIO(source, newline="").readlines()


def register_source(source: str, filename: str) -> None:
    """Store source in `linecache` under `filename`, where the compiler and error messages look it up."""
    linecache.cache[filename] = (len(source), None, source_lines(source), filename)


def exec_source(source: str, filename: str, scope: dict[str, Any]) -> dict[str, Any]:
    """Register generated source under `filename`, execute it in `scope`, and return `scope`."""
    register_source(source, filename)
    exec(compile_source(source, filename), scope)
    return scope


class ParsedSource:
    """The syntax tree of a source file, with lazily built indexes of its classes, functions and code objects."""

    def __init__(self, source: str, path: str) -> None:
        """Parse the source, or raise SyntaxError."""
        self.path = path
        self.tree = parse_source(source, path)

    @functools.cached_property
    def _definitions(self) -> list[ast.ClassDef | ast.FunctionDef]:
        return [node for node in ast.walk(self.tree) if isinstance(node, ast.ClassDef | ast.FunctionDef)]

    @functools.cached_property
    def classes(self) -> dict[str, ast.ClassDef]:
        """The class definitions by name. The last of several with the same name wins."""
        return {node.name: node for node in self._definitions if isinstance(node, ast.ClassDef)}

    @functools.cached_property
    def functions(self) -> dict[tuple[int, str], ast.FunctionDef]:
        """The function definitions by (`co_firstlineno`, `co_name`). Decorators count toward the first line."""
        functions = [node for node in self._definitions if isinstance(node, ast.FunctionDef)]
        return {(min([f.lineno, *(d.lineno for d in f.decorator_list)]), f.name): f for f in functions}

    @functools.cached_property
    def nodes_by_type(self) -> dict[type[ast.AST], list[ast.Call | ast.stmt]]:
        """The calls and the statements, keyed by `ast.Call` and `ast.stmt`."""
        nodes = list(ast.walk(self.tree))
        return {kind: [node for node in nodes if isinstance(node, kind)] for kind in (ast.Call, ast.stmt)}

    @functools.cached_property
    def branches(self) -> list[tuple[ast.expr, ast.If | ast.IfExp]]:
        """The `if` statements and conditional expressions, as (condition, node) pairs."""
        return [(node.test, node) for node in ast.walk(self.tree) if isinstance(node, ast.If | ast.IfExp)]

    @functools.cached_property
    def code_objects(self) -> dict[tuple[int, str], types.CodeType]:
        """The unoptimized code objects, keyed by first line and name."""
        return self.compile_code_objects(0)

    def compile_code_objects(self, optimize: int) -> dict[tuple[int, str], types.CodeType]:
        """Compile the code objects at an optimization level: 1 strips asserts, and 2 also strips docstrings."""
        codes = {}
        todo = [compile_source(self.tree, self.path, optimize)]
        while todo:
            code = todo.pop()
            codes[code.co_firstlineno, code.co_name] = code
            todo += [constant for constant in code.co_consts if isinstance(constant, types.CodeType)]
        return codes


def find_function_def(function: Any) -> ast.FunctionDef | None:
    """Return the syntax tree of a freshly loaded function, or None if its source is unavailable."""
    code: types.CodeType = function.__code__
    # The module may have been edited and reloaded.
    linecache.checkcache(code.co_filename)
    return parse_file(code.co_filename).functions.get((code.co_firstlineno, code.co_name))


def parse_file(path: str) -> ParsedSource:
    """Return the cached parse of a file's content in `linecache`. Raises SyntaxError if it is invalid."""
    return _parse_cached("".join(linecache.getlines(path)), path)


_parse_cached = functools.lru_cache(maxsize=64)(ParsedSource)
