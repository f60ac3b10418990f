"""The named constants that a model class reads, according to its source.

The search starts at the statements of the class and its bases. It follows each name to the statements that define it,
also in other files, so `QUORUM = N // 2 + 1` leads to `N`. A constant counts as read even in code that never runs.
"""

import ast
import enum
import functools
import numbers
import os
import re
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from types import FunctionType, ModuleType, SimpleNamespace
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from quorate.data.errors import Diagnostic, Span
from quorate.host.frozen_dict import frozendict
from quorate.language.code_analysis.parameter_tests import SilentTests
from quorate.language.node_declarations import Node
from quorate.language.source.locations import find_class_def, is_library_module, is_library_path, node_span
from quorate.language.source.parse_cache import parse_file
from quorate.language.source.scopes import visible_names
from quorate.language.types.python_classes import field_names, fields_of, is_data_class, is_data_object

_DEFINITIONS = ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef
_UNKNOWN = object()
COMMON_LIBRARIES = ("quorate", "__future__", "dataclasses", "enum", "typing")
"""The packages whose imports are not worth following."""
SIZE_KEYWORDS = ("lo", "hi", "max_len")


class LiteralConstant(NamedTuple):
    """A name that is assigned an integer literal, and the span of that literal."""

    name: str
    value: int
    span: Span


@dataclass(frozen=True)
class _Namespace:
    """The `values` of the names in a module or in the body of the class `owner`, and the statements there."""

    values: Mapping[str, Any]
    body: Sequence[ast.stmt]
    path: str
    owner: type | None = None
    parent: _Namespace | None = None


@dataclass(frozen=True)
class _Statement:
    node: ast.stmt
    namespace: _Namespace = field(compare=False)


@dataclass(frozen=True, eq=False)
class _Read:
    """A use of a name with any attributes and constant keys, and the statements on which its value depends.

    `path` is the same for all reads of one constant, under whatever name it was imported.
    """

    name: str
    value: Any
    sources: tuple[_Statement, ...]
    path: tuple[object, ...]

    def overlaps(self, other: _Read) -> bool:
        """Return True if both read the same constant, or one reads a part of what the other reads."""
        return all(mine == theirs for mine, theirs in zip(self.path, other.path, strict=False))


class _ConstantReads:
    """The names that the statements of a model class read, directly or through other definitions."""

    def __init__(self, model: Any) -> None:
        self._model = model
        self._classes = [scope for base in model._declaring_classes() if (scope := _class_namespace(base))]
        self._reads: dict[_Statement, list[_Read]] = {}
        roots = [_Statement(node, scope) for scope in reversed(self._classes) for node in scope.body]
        # Lemmas are only a means of proof.
        self._statements = self._reachable([root for root in roots if "lemmas" not in _bound_names(root.node)])

    def constants(self) -> list[tuple[str, Any]]:
        """Return the name and value of each number that the model reads, followed by the tables of numbers."""
        reads = [read for statement in self._statements for read in self._reads[statement] if _has_number(read.value)]
        values = [(read.name, _printable(read.value)) for read in reads]
        distinct = {(name, repr(value)): (name, value) for name, value in values}
        return sorted(distinct.values(), key=lambda item: not isinstance(item[1], numbers.Number))

    def shared_constant(self, declared: object) -> str | None:
        """Return a constant from which the object `declared` was computed, and that other code reads too."""
        roots = [statement for statement in self._statements if _assigns(statement, declared)]
        inputs = self._reachable(roots)
        used = [read for statement in inputs for read in self._reads[statement] if _is_quantity(read.value)]
        # In `SIZES = {"nodes": N, "quorum": N // 2}`, the entries are not independent.
        computed = [item for item in inputs if item not in roots and any(read in used for read in self._reads[item])]
        for statement in self._statements:
            for read in self._reads[statement] if statement not in inputs else ():
                is_related = any(read.overlaps(other) for other in used) or set(read.sources).intersection(computed)
                if is_related and _is_quantity(read.value):
                    return read.name
        return None

    def literal_arguments(self, callee: str, first: int = 0) -> list[LiteralConstant]:
        """Return the constants from which the sizes in calls of `callee` are computed, from argument `first` on."""
        arguments = []
        for statement in self._statements:
            for call in ast.walk(statement.node):
                if isinstance(call, ast.Call) and ast.unparse(call.func).rpartition(".")[2] == callee:
                    sizes = [*call.args[first:], *(item.value for item in call.keywords if item.arg in SIZE_KEYWORDS)]
                    arguments += [_Statement(ast.Expr(size), statement.namespace) for size in sizes]
        return self._literal_inputs(arguments)

    def literals_of(self, declared: object) -> list[LiteralConstant]:
        """Return the constants from which the object `declared` was computed."""
        return self._literal_inputs([statement for statement in self._statements if _assigns(statement, declared)])

    def _literal_inputs(self, roots: Sequence[_Statement]) -> list[LiteralConstant]:
        reads = [read for statement in self._reachable(roots) for read in self._reads[statement]]
        return list(dict.fromkeys(filter(None, map(_as_literal, reads))))

    def silent_tests(self) -> list[Diagnostic]:
        """Return an error for each test of a parameter in the classes and modules that the model reads."""
        scopes = [statement.namespace for statement in self._statements]
        scopes += [scope.parent for scope in self._classes if scope.parent]
        errors = []
        for scope in {(scope.path, scope.owner): scope for scope in scopes}.values():
            outer = scope.parent.values if scope.parent else {}
            tests = SilentTests(scope.path, {**outer, **scope.values})
            tests.evaluate_all(scope.body)
            errors += tests.errors
        return errors

    def _reachable(self, roots: Sequence[_Statement]) -> dict[_Statement, None]:
        queue = list(roots)
        reached = dict.fromkeys(roots)
        for statement in queue:  # the list grows
            if statement not in self._reads:
                self._reads[statement] = list(self._find_reads(statement))
            sources = [source for read in self._reads[statement] for source in read.sources if source not in reached]
            reached |= dict.fromkeys(sources)
            queue += sources
        return reached

    def _find_reads(self, statement: _Statement) -> Iterator[_Read]:
        namespace = statement.namespace
        for root, attributes, is_in_function in _references(statement.node):
            # A method does not see the names of its class body.
            scope = namespace.parent if is_in_function and namespace.parent else namespace
            while root not in scope.values and scope.parent is not None:
                scope = scope.parent
            if root is not None and root in scope.values:
                yield from _read_chain(root, attributes, scope)
                continue
            # The object is unknown, so it may be the model, or an instance of the statement's class.
            for position, name in enumerate(attributes):
                owners = [next((scope for scope in self._classes if name in scope.values), None)]
                owners += [namespace] if namespace.owner and namespace.owner not in self._model.__mro__ else []
                for owner in filter(None, owners):
                    yield from _read_chain(name, attributes[position + 1 :], owner)


class ModelConstants(NamedTuple):
    """The name and value of each numeric constant that a model reads. A value that is no integer is its text.

    `shared` maps a node type's name to a constant from which its count is computed, and that other code reads too.
    """

    values: list[tuple[str, int | str]]
    shared: dict[str, str | None]
    silent_tests: list[Diagnostic]


_CONSTANTS: WeakKeyDictionary[type, ModelConstants] = WeakKeyDictionary()
"""The results by model class. They hold no object of the user's, which would outlive its module."""


@contextmanager
def constant_reads(model: Any) -> Iterator[_ConstantReads]:
    """Analyze the source of a model class."""
    try:
        yield _ConstantReads(model)
    finally:
        # Modules are loaded and reloaded between two models.
        _modules_by_name.cache_clear()
        _class_namespace.cache_clear()


def _as_literal(read: _Read) -> LiteralConstant | None:
    """Return the definition of a constant such as `N = 3`, which may be one item of a tuple assignment."""
    match read.path:
        case (_Statement(ast.Assign([target], value) | ast.AnnAssign(target, _, value), namespace), str(name)):
            pairs = zip(getattr(target, "elts", [target]), getattr(value, "elts", [value]), strict=False)
            for bound, literal in pairs:
                if getattr(bound, "id", None) == name and isinstance(literal, ast.Constant) and type(read.value) is int:
                    return LiteralConstant(name, read.value, node_span(literal, namespace.path))
    return None


def model_constants(model: Any) -> ModelConstants:
    if model not in _CONSTANTS:
        with constant_reads(model) as reads:
            constants = reads.constants()
        values = [(name, value if isinstance(value, int) else _as_text(value)) for name, value in constants]
        shared = {name: reads.shared_constant(declared) for name, declared in model._declarations(Node).items()}
        _CONSTANTS[model] = ModelConstants(values, shared, reads.silent_tests())
    return _CONSTANTS[model]


def _as_text(value: Any) -> str:
    """Format a table, and any node in it as the model writes it: `Server[0]`."""
    return re.sub(r"NodeConstant\(type=(\w+), index=(\d+)\)", r"\1[\2]", str(value))


def _read_chain(name: str, attributes: Sequence[str], namespace: _Namespace) -> Iterator[_Read]:
    """Yield the read of a name in `namespace`, extended by as many of the `attributes` as have a constant value."""
    if name not in namespace.values:
        return
    value = namespace.values[name]
    sources = list(_definitions(name, namespace))
    path = _origin(name, value, sources)
    for step in attributes:
        owner, value = value, _component(value, step)
        if value is _UNKNOWN:
            value = owner
            break
        definitions = list(_attribute_definitions(owner, step))
        sources += definitions
        if isinstance(owner, ModuleType):
            name, path = step, _origin(step, value, definitions)
        else:
            name += step if step.startswith("[") else f".{step}"
            # A property may read any other attribute.
            path += () if isinstance(getattr(type(owner), step, None), property) else (step,)
    yield _Read(name, value, (*sources, *_code_of(value)), path)


def _component(owner: Any, step: str) -> Any:
    """Return an attribute of an object of the user's, or an item such as `["term"]` of a table."""
    with suppress(Exception):  # A property of the user's may raise anything.
        if step.startswith("["):
            return owner[ast.literal_eval(step)[0]] if type(owner) in (dict, list, tuple) else _UNKNOWN
        if _is_users(owner) and not isinstance(owner, enum.Enum | FunctionType):
            return getattr(owner, step)
    return _UNKNOWN


def _origin(name: str, value: Any, definitions: Sequence[_Statement]) -> tuple[object, ...]:
    """Return the last statement that defines a value, and the name that it has there."""
    if not definitions:
        return (name,)
    last = definitions[-1]
    names = sorted(bound for bound in _bound_names(last.node) if last.namespace.values.get(bound) is value)
    return last, name if name in names or not names else names[0]


def _definitions(name: str, namespace: _Namespace) -> Iterator[_Statement]:
    """Yield the statements that give `name` its value, following imports."""
    for node in namespace.body:
        if isinstance(node, ast.ImportFrom):
            if (node.module or "").partition(".")[0] in COMMON_LIBRARIES and not node.level:
                continue
            originals = [alias.name for alias in node.names if name in (alias.asname, alias.name) or alias.name == "*"]
            for original in originals:
                module = _imported_module(node, namespace)
                yield from _attribute_definitions(module, name if original == "*" else original)
        elif name in _bound_names(node) and not isinstance(node, ast.ClassDef):
            yield _Statement(node, namespace)
    if namespace.parent is not None and name in namespace.parent.values:
        # A class body may repeat a name of its module, as in `Server = Server`.
        is_alias = namespace.parent.values[name] is namespace.values.get(name)
        yield from _definitions(name, namespace.parent) if is_alias else ()


def _imported_module(node: ast.ImportFrom, namespace: _Namespace) -> ModuleType | None:
    """Return the nearest loaded file of the imported name. Quorate registers a user's module under its path."""
    importer = Path(namespace.values.get("__file__") or "").absolute()
    parts = tuple(filter(None, (node.module or "").split(".")))
    if node.level:
        parts = (*importer.parts[: -node.level], *parts)
    if not parts:
        return None
    files = {}
    for file, module in _modules_by_name().get(parts[-1], ()):
        path = Path(file).absolute()
        is_match = (path.parent if path.stem == "__init__" else path.with_suffix("")).parts[-len(parts) :] == parts
        if is_match and vars(module) is not namespace.values:
            files[len(set(path.parents) & set(importer.parents))] = module
    return files[max(files)] if files else None


@functools.cache
def _modules_by_name() -> dict[str, list[tuple[str, ModuleType]]]:
    """Return the loaded modules with their files, by the name of the file or package."""
    modules: dict[str, list[tuple[str, ModuleType]]] = {}
    for module in list(sys.modules.values()):
        file = getattr(module, "__dict__", {}).get("__file__")
        if isinstance(file, str):
            # This is much faster than building the path of every loaded module.
            folder, name = os.path.split(file.rpartition(".")[0])
            modules.setdefault(os.path.split(folder)[1] if name == "__init__" else name, []).append((file, module))
    return modules


def _attribute_definitions(owner: Any, name: str) -> Iterator[_Statement]:
    if isinstance(owner, ModuleType) and _is_users(owner) and name in vars(owner):
        yield from _definitions(name, _module_namespace(vars(owner), getattr(owner, "__file__", None) or ""))
    elif not isinstance(owner, ModuleType | None):
        bases = (owner if isinstance(owner, type) else type(owner)).__mro__
        for namespace in filter(None, (_class_namespace(base) for base in bases if name in vars(base))):
            yield from _definitions(name, namespace)


def _code_of(value: Any) -> Iterator[_Statement]:
    """Yield the statements of a function or a class of the user's."""
    if isinstance(value, FunctionType) and _is_users(value):
        code = value.__code__
        node = parse_file(code.co_filename).functions.get((code.co_firstlineno, code.co_name))
        if node is not None and value.__closure__:
            yield _Statement(node, _module_namespace(visible_names(value), code.co_filename))
    elif isinstance(value, type):
        for namespace in filter(None, map(_class_namespace, value.__mro__)):
            yield from (_Statement(node, namespace) for node in namespace.body)


def _module_namespace(values: Mapping[str, Any], path: str) -> _Namespace:
    return _Namespace(values, parse_file(path).tree.body, path)


@functools.cache
def _class_namespace(cls: type) -> _Namespace | None:
    """Return the namespace of a class of the user's, or None if its source is unavailable."""
    located = find_class_def(cls) if _is_users(cls) else None
    if located is None:
        return None
    path, node = located
    values = dict(getattr(sys.modules.get(cls.__module__), "__dict__", {}))
    for member in vars(cls).values():
        method = getattr(member, "body", None) or getattr(member, "predicate", None) or member
        # The closures have the constants of a function that defines the class.
        if isinstance(method, FunctionType) and method.__code__.co_filename == path:
            values |= visible_names(method)
    # The default of a field is no constant.
    fields = field_names(cls) if is_data_class(cls) else ()
    written = {name for statement in node.body for name in _bound_names(statement)}.difference(fields)
    attributes = {name: value for name, value in vars(cls).items() if name in written}
    return _Namespace(attributes, node.body, path, cls, _module_namespace(values, path))


@functools.lru_cache(maxsize=4096)
def _references(statement: ast.stmt) -> list[tuple[str | None, tuple[str, ...], bool]]:
    """Return each attribute chain that a statement reads: its root if that is a nonlocal name, its attributes, and
    whether it is in the body of a function."""
    references: list[tuple[str | None, tuple[str, ...], bool]] = []

    def visit(node: ast.AST, local_names: frozenset[str], is_in_function: bool) -> None:
        attributes: list[str] = []
        while isinstance(node, ast.Attribute | ast.Subscript) and (step := _constant_step(node)):
            attributes.insert(0, step)
            node = node.value
        is_global = isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load) and node.id not in local_names
        if is_global or attributes:
            references.append((getattr(node, "id", None) if is_global else None, tuple(attributes), is_in_function))
        body: list[Any] = []
        if isinstance(node, ast.FunctionDef | ast.Lambda):
            body = node.body if isinstance(node.body, list) else [node.body]
            inner = local_names | _stored_names([node.args, *body])
            for part in body:
                visit(part, inner, True)
        elif isinstance(node, ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp):
            local_names |= _stored_names([generator.target for generator in node.generators])
        for child in ast.iter_child_nodes(node):
            if child not in body:
                visit(child, local_names, is_in_function)

    visit(statement, frozenset(), False)
    return list(dict.fromkeys(references))


def _constant_step(node: ast.Attribute | ast.Subscript) -> str | None:
    if isinstance(node, ast.Attribute):
        return node.attr
    return f"[{node.slice.value!r}]" if isinstance(node.slice, ast.Constant) else None


def _stored_names(roots: Sequence[ast.AST]) -> set[str]:
    nodes = [node for root in roots for node in ast.walk(root)]
    stored = {node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
    return stored | {node.arg for node in nodes if isinstance(node, ast.arg)}


@functools.lru_cache(maxsize=4096)
def _bound_names(statement: ast.stmt) -> set[str]:
    """Return the names that a statement binds, and those whose objects it may change, as in `SIZES["w"] = 2`."""
    if isinstance(statement, _DEFINITIONS):
        return {statement.name}
    names = set()
    for node in ast.walk(statement):
        is_method_call = isinstance(node, ast.Expr) and isinstance(node.value, ast.Call)
        target: Any = node.value.func if is_method_call else node  # type: ignore[attr-defined]
        if isinstance(getattr(node, "ctx", None), ast.Store) or (isinstance(target, ast.Attribute) and is_method_call):
            while isinstance(target, ast.Attribute | ast.Subscript):
                target = target.value
            names.add(getattr(target, "id", ""))
    return names


def is_assigned_in(module_values: Mapping[str, Any], name: str) -> bool:
    """Return True if a module's own statements bind a name, other than by an import."""
    statements = parse_file(module_values.get("__file__") or "").tree.body
    return any(name in _bound_names(statement) for statement in statements)


def _assigns(statement: _Statement, value: object) -> bool:
    return any(statement.namespace.values.get(name) is value for name in _bound_names(statement.node))


def _is_users(value: Any) -> bool:
    """Return True for a module, function or class of the user's, and for an instance of such a class."""
    if isinstance(value, FunctionType):
        return not is_library_path(value.__code__.co_filename)
    if isinstance(value, ModuleType):
        return not is_library_module(value)
    owner = value if isinstance(value, type) else type(value)
    is_namespace = owner is SimpleNamespace and owner is not value
    return is_namespace or not is_library_module(sys.modules.get(owner.__module__))


def _fields(value: Any) -> Mapping[str, Any] | None:
    """Return the fields of a dataclass, or the numeric attributes of another instance of a class of the user's."""
    if is_data_object(value):
        return fields_of(value)
    if not _is_users(value) or isinstance(value, type | ModuleType | FunctionType | enum.Enum):
        return None
    attributes = vars(type(value)) | getattr(value, "__dict__", {})
    return {name: item for name, item in attributes.items() if isinstance(item, numbers.Real) and name[:2] != "__"}


def _printable(value: Any) -> Any:
    """Replace an object by its fields, because its `repr` may show only an address."""
    return value if is_data_object(value) else _fields(value) or value


def _has_number(value: Any) -> bool:
    """Return True for a number, a range, or a table that contains a number."""
    # A table may be nested too deeply for recursion, or contain itself.
    pending = [value]
    visited: dict[int, Any] = {}
    while pending:
        item = pending.pop()
        if id(item) in visited:
            continue
        visited[id(item)] = item
        if isinstance(item, dict | frozendict):
            pending += [*item, *item.values()]
        elif isinstance(item, tuple | list | set | frozenset):
            pending += item
        elif (fields := _fields(item)) is not None:
            pending.append(fields)
        elif not isinstance(item, enum.Enum) and isinstance(item, numbers.Real | range):
            return True
    return False


def _is_quantity(value: Any) -> bool:
    """Return True for a value from which a count can be computed: a number, or a collection through its length."""
    return _has_number(value) or isinstance(value, tuple | list | set | frozenset | dict | frozendict | enum.EnumMeta)
