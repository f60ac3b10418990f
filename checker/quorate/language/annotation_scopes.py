"""The values of the names in a quoted or postponed annotation of a dataclass or NamedTuple.

A name means what it would mean without quotes: a constant of the class, a local of an enclosing function, a global of
the class's module, or a builtin. Only if it is none of these does it come from an enclosing class or the running model.

Python keeps no record of these scopes as they were when the class was defined. The values therefore come from the
running frames, and the source shows whether they may have changed since. A doubtful name is an error.
"""

import ast
import builtins
import inspect
import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from types import FrameType
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.declarations import Bool, Declaration
from quorate.language.source.parse_cache import parse_file
from quorate.language.types.python_classes import field_names

_Definition = ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef
_Comprehension = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp
_MISSING: Any = object()


@dataclass(frozen=True)
class _EnclosingScope:
    """A module, function or class around an annotation.

    `values` is None for a function that has returned, and `node` is None without source. `start` is the line of the
    statement that contains the annotation, and `progress` is the line that the scope has reached since.
    """

    is_class: bool
    values: Mapping[str, Any] | None
    node: ast.AST | None
    start: int
    progress: int


class AnnotationScope:
    """The scopes around the annotation of a `field` that the class `owner` declares."""

    def __init__(self, owner: type, field: str) -> None:
        self._owner = owner
        self._field = field
        self._own, *self._outer = reversed(list(_scopes(owner, field)))

    def values(self, annotation: str) -> dict[str, Any]:
        """Return the values of the defined names in an annotation. Raise DeclarationError for an ambiguous one."""
        names = (node.id for node in ast.walk(ast.parse(annotation, mode="eval")) if isinstance(node, ast.Name))
        values = {name: self._value(name) for name in names}
        return {name: value for name, value in values.items() if value is not _MISSING}

    def _value(self, name: str) -> Any:
        if self._is_own_constant(name):
            return vars(self._owner)[name]
        value, is_forward = self._lexical_value(name)
        # `from quorate import *` also brings in names such as `Version`, which a model may give to a type of its own.
        if _is_library_callable(value) and isinstance(_running_body().get(name), Declaration):
            value = _MISSING
        candidates = [
            value,
            *(scope.values.get(name, _MISSING) for scope in self._outer if scope.is_class and scope.values),
        ]
        # Without quotes, such a name would be undefined, so it may just as well mean the model's attribute.
        if value is _MISSING or is_forward:
            candidates.append(_running_body().get(name, _MISSING))
        defined = [candidate for candidate in candidates if candidate is not _MISSING]
        if any(candidate is not defined[0] for candidate in defined):
            raise self._error(name, "has different values in two scopes", f"rename one {name}")
        return defined[0] if defined else _MISSING

    def _is_own_constant(self, name: str) -> bool:
        # The default of a field and a method are no types, and `Role: Role = Role.LEADER` means the outer `Role`.
        if name not in vars(self._owner) or name in _declared_fields(self._owner):
            return False
        lines = _binding_lines(self._own.node, name)
        if lines and min(lines) < self._own.start < max(lines):
            raise self._error(name, "is assigned again after the field", f"rename the later {name}")
        if lines and min(lines) > self._own.start:
            return False
        return bool(lines) or not inspect.isroutine(vars(self._owner)[name])

    def _lexical_value(self, name: str) -> tuple[Any, bool]:
        """Return the value of a local, global or builtin, and whether it was assigned only after the annotation."""
        for scope in self._outer:
            if scope.is_class:
                continue
            lines = _binding_lines(scope.node, name)
            if scope.values is None and lines:
                hint = "define the class and the model in one function, or remove the quotes and the __future__ import"
                raise self._error(name, "is a local of a function that has returned", hint)
            if scope.values is None or name not in scope.values:
                continue
            is_assigned_later = any(scope.start < line < scope.progress for line in lines)
            if is_assigned_later and min(lines) < scope.start:
                raise self._error(name, "is assigned again after the class", f"rename the later {name}")
            return scope.values[name], is_assigned_later
        return vars(builtins).get(name, _MISSING), False

    def _error(self, name: str, problem: str, hint: str) -> DeclarationError:
        label = f"{self._owner.__name__}.{self._field}"
        return DeclarationError("Q003", f"the type of {label} names {name}, which {problem}", hint)


def _is_library_callable(value: Any) -> bool:
    """Return True for a built-in function, and for a class or function of Quorate that is no complete type."""
    is_quorate = inspect.isroutine(value) or (isinstance(value, type) and value is not Bool)
    return inspect.isbuiltin(value) or (is_quorate and getattr(value, "__module__", "").startswith("quorate."))


def _declared_fields(owner: type) -> tuple[str, ...]:
    return field_names(owner) if hasattr(owner, "__dataclass_fields__") or hasattr(owner, "_fields") else ()


def _scopes(owner: type, field: str) -> Iterator[_EnclosingScope]:
    """Yield the module of a class, the functions and classes around it, and the class itself."""
    frames = [frame for frame in _frames() if frame.f_globals.get("__name__") == owner.__module__]
    module = frames[0].f_globals if frames else vars(sys.modules.get(owner.__module__, builtins))
    path = owner.__qualname__.replace(".<locals>", "").split(".")
    nodes = _definitions(module.get("__file__"), path, field)
    values: Mapping[str, Any] | None = module
    qualname = ""
    is_class = False
    for depth in range(len(path)):
        running = (frame for frame in frames if frame.f_code.co_qualname == (qualname or "<module>"))
        frame = next((frame for frame in running if _leads_to(frame.f_locals, path[depth:], owner)), None)
        if frame is not None and depth > 0:
            values = frame.f_locals
        start = getattr(nodes[depth + 1], "lineno", 0)
        # A function reads a global when it runs, which is not at the line of its `def`.
        if "<locals>" in owner.__qualname__[len(qualname) :].removeprefix(".<locals>"):
            start = sys.maxsize
        yield _EnclosingScope(is_class, values, nodes[depth], start, sys.maxsize if frame is None else frame.f_lineno)
        separator = "" if not qualname else "." if is_class else ".<locals>."
        qualname += separator + path[depth]
        is_class = not owner.__qualname__.startswith(f"{qualname}.<locals>")
        inner = values.get(path[depth]) if values is not None and is_class else None
        values = vars(inner) if isinstance(inner, type) and _leads_to(vars(inner), path[depth + 1 :], owner) else None
    yield _EnclosingScope(True, vars(owner), nodes[-2], getattr(nodes[-1], "lineno", 0), sys.maxsize)


def _leads_to(values: Mapping[str, Any], path: list[str], owner: type) -> bool:
    """Return False if `path` leads to another class than `owner`, as in a second call of the function that made it."""
    value: Any = values.get(path[0]) if path else owner
    for name in path[1:]:
        value = getattr(value, name, None) if isinstance(value, type) else None
    return value is owner or (value is None and len(path) > 1)


def _definitions(file: str | None, path: list[str], field: str) -> list[ast.AST | None]:
    """Return the module, the definitions along `path` and the statement of `field`, or None for each without source."""

    def chains(node: ast.AST, rest: list[str]) -> Iterator[list[ast.AST | None]]:
        for inner in _nodes_in_scope(node):
            if rest and isinstance(inner, _Definition) and inner.name == rest[0]:
                yield from ([node, *chain] for chain in chains(inner, rest[1:]))
            elif not rest and isinstance(inner, ast.AnnAssign) and getattr(inner.target, "id", None) == field:
                yield [node, inner]

    return next(chains(parse_file(file or "").tree, path), [None] * (len(path) + 2))


def _binding_lines(scope: ast.AST | None, name: str) -> list[int]:
    """Return the lines at which a scope assigns, defines or imports a name, or takes it as a parameter."""
    lines = []
    for node in () if scope is None else _nodes_in_scope(scope):
        match node:
            case ast.Name(bound, ast.Store()) | ast.arg(bound) | ast.ClassDef(bound) | ast.FunctionDef(bound):
                if bound == name:
                    lines.append(node.lineno)
            case ast.alias(imported, alias) if (alias or imported.partition(".")[0]) == name:
                lines.append(node.lineno)
    return lines


def _nodes_in_scope(scope: ast.AST) -> Iterator[ast.AST]:
    for node in ast.iter_child_nodes(scope):
        yield node
        if not isinstance(node, _Definition | _Comprehension | ast.Lambda):
            yield from _nodes_in_scope(node)


def _frames() -> Iterator[FrameType]:
    frame = inspect.currentframe()
    while frame is not None:
        yield frame
        frame = frame.f_back


def _running_body() -> Mapping[str, Any]:
    """Return the names of the innermost running class body or module, which is usually the model being defined."""
    return next((frame.f_locals for frame in _frames() if not frame.f_code.co_flags & inspect.CO_OPTIMIZED), {})
