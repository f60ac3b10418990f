"""Static detection of the files that define a model, so that helper modules, scripts and tests are not executed."""

import ast
import contextlib
import importlib
import re
import sys
from collections.abc import Iterator
from functools import reduce
from pathlib import Path

from quorate.language.loading.importer import QUORATE_PACKAGES
from quorate.language.model import Model

MODEL_DECORATORS = {"action", "receive", "invariant"}
_IMPORT = re.compile(r"^[ \t]*((?:from [\w. ]+ )?import [\w., *]*(?:\([^)]*\))?)", re.MULTILINE)
_CLASS_HEADER = re.compile(r"^[ \t]*class +(\w+)[^(:\n]*\(([^:]*)", re.MULTILINE)


def may_define_model(file: Path) -> bool:
    """Return False if the source shows that a file defines no model at module level. No user code is executed.

    A file that cannot be read may define one, so loading it reports the error. So may a file with a syntax error, if it
    imports Quorate or derives a class from a model. Any other file may be written for a newer version of Python.
    """
    statements = _parse_module(file)
    if statements is None:
        return True
    uses_quorate = any(_top_package(node) in QUORATE_PACKAGES for node in statements)
    if uses_quorate and isinstance(statements, _Outline):
        return True
    for node in statements:
        match node:
            case ast.ClassDef(bases=[_, *_]):
                # The decorators identify a model whose base class is misspelled or imported from a missing module.
                if (uses_quorate and _has_model_decorator(node)) or _mentions_model(file, node.bases, set()):
                    return True
            case ast.Assign(value=ast.Call(func=function)) if _dotted_name(function)[-1:] == ("with_faults",):
                return True
    return False


def _parse_module(file: Path) -> list[ast.AST] | None:
    """Return the nodes at module level, including those under `if` and `try`, or None for an unreadable file."""
    try:
        source = file.read_bytes()
    except OSError:
        return None
    try:
        return list(_module_level_nodes(ast.parse(source)))
    except SyntaxError, ValueError, RecursionError, MemoryError:
        # With null bytes, the file may be a model that was saved as UTF-16.
        return None if b"\0" in source else _Outline.recover(source.decode("utf-8-sig", "replace"))


class _Outline(list[ast.AST]):
    """The imports and the class headers of a file that does not parse."""

    @classmethod
    def recover(cls, source: str) -> _Outline:
        statements = _IMPORT.findall(source)
        # A damaged import still shows which package the file uses.
        statements += [f"import {package}" for package in re.findall(r"(?m)^[ \t]*from +(quorate\w*)", source)]
        for name, bases in _CLASS_HEADER.findall(source):
            statements += [f"class {name}({base}): pass" for base in re.findall(r"[\w.]+", bases)]
        outline = cls()
        for statement in statements:
            with contextlib.suppress(SyntaxError):
                outline += ast.parse(statement).body
        return outline


def _module_level_nodes(parent: ast.AST) -> Iterator[ast.AST]:
    for node in ast.iter_child_nodes(parent):
        yield node
        if not isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef | ast.expr):
            yield from _module_level_nodes(node)


def _top_package(node: ast.AST) -> str:
    """Return the top-level package of an absolute import, or "" for any other node."""
    match node:
        case ast.ImportFrom(module=str(module), level=0) | ast.Import(names=[ast.alias(name=module), *_]):
            return module.partition(".")[0]
    return ""


def _has_model_decorator(node: ast.ClassDef) -> bool:
    decorators = [item for method in node.body if isinstance(method, ast.FunctionDef) for item in method.decorator_list]
    names = [_dotted_name(item.func if isinstance(item, ast.Call) else item) for item in decorators]
    return any(name and name[-1] in MODEL_DECORATORS for name in names)


def _dotted_name(node: ast.expr) -> tuple[str, ...]:
    """Return `("a", "b")` for `a.b`, and `()` for an expression that is not a dotted name."""
    if isinstance(node, ast.Attribute):
        owner = _dotted_name(node.value)
        return (*owner, node.attr) if owner else ()
    return (node.id,) if isinstance(node, ast.Name) else ()


def _mentions_model(file: Path, expressions: list[ast.expr], seen: set[tuple[Path, tuple[str, ...]]]) -> bool:
    """Return True if an expression is a model class, or a call such as `with_faults(Raft)` that takes one."""
    return any(
        _mentions_model(file, node.args, seen)
        if isinstance(node, ast.Call)
        else _is_model(file, _dotted_name(node), seen)
        for node in expressions
    )


def _is_model(file: Path, name: tuple[str, ...], seen: set[tuple[Path, tuple[str, ...]]]) -> bool:
    """Return True if a dotted name in a file leads to `Model` through base classes, assignments and imports."""
    if not name or (file, name) in seen:
        return False
    seen.add((file, name))
    bindings: list[bool] = []
    for node in _parse_module(file) or ():
        match node:
            case ast.ClassDef() if (node.name,) == name:
                bindings.append(_mentions_model(file, node.bases, seen))
            case ast.Assign() if name in map(_dotted_name, node.targets):
                bindings.append(_mentions_model(file, [node.value], seen))
            case ast.Import() | ast.ImportFrom():
                level = node.level if isinstance(node, ast.ImportFrom) else 0
                bindings += [_is_imported_model(file, path, level, seen) for path in _import_paths(node, name)]
    # An unbound `Model` is a forgotten import.
    return any(bindings) if bindings else name == ("Model",)


def _import_paths(node: ast.Import | ast.ImportFrom, name: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    """Yield the full dotted path of `name` if the import statement may bind it."""
    module = node.module.split(".") if isinstance(node, ast.ImportFrom) and node.module else []
    for alias in node.names:
        if alias.name == "*" or (alias.asname is None and alias.name.partition(".")[0] == name[0]):
            yield (*module, *name)
        elif alias.asname == name[0]:
            yield (*module, *alias.name.split("."), *name[1:])


def _is_imported_model(file: Path, path: tuple[str, ...], level: int, seen: set[tuple[Path, tuple[str, ...]]]) -> bool:
    """Return True if `path`, imported by `file` with `level` leading dots, is a model class."""
    if not level and path[0] in QUORATE_PACKAGES:
        return _is_shipped_model(path)
    if not level and path[0] in sys.stdlib_module_names and not (file.parent / f"{path[0]}.py").is_file():
        return False
    folders = file.resolve().parents
    package_root = next((folder for folder in folders if not (folder / "__init__.py").is_file()), folders[0])
    roots = folders[level - 1 : level] if level else (folders[0], package_root, *map(Path, sys.path))
    for root in roots:
        for length in reversed(range(0 if level else 1, len(path))):
            module = root.joinpath(*path[:length])
            for source in (module / "__init__.py", *([Path(f"{module}.py")] if length else [])):
                if source.is_file():
                    return _parse_module(source) is None or _is_model(source, path[length:], seen)
    return False


def _is_shipped_model(path: tuple[str, ...]) -> bool:
    """Return True if a dotted path in one of Quorate's own packages is a model class."""
    for length in range(1, len(path)):
        try:
            value: object = reduce(getattr, path[length:], importlib.import_module(".".join(path[:length])))
        except ImportError, AttributeError:
            continue
        return isinstance(value, type) and issubclass(value, Model)
    return False
