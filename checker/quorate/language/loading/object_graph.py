"""Digests of everything that a loaded model can reach: its code, its source, and the values of its constants.

They are computed from live objects, so they cover constants that came from files or the environment. An object whose
behavior its data may not determine, such as the module `os`, makes the model undescribable.
"""

import ast
import dataclasses
import dis
import enum
import functools
import itertools
import linecache
import sys
import tokenize
from collections.abc import Iterator, Mapping
from fractions import Fraction
from types import (
    BuiltinFunctionType,
    CodeType,
    FunctionType,
    MappingProxyType,
    MemberDescriptorType,
    MethodDescriptorType,
    MethodType,
    ModuleType,
    WrapperDescriptorType,
)
from typing import Any

from quorate.data.errors import Span
from quorate.host.cache import CacheEntry, ResultStore
from quorate.host.digest import digest
from quorate.host.frozen_dict import frozendict
from quorate.host.question import UndescribableError
from quorate.language.code_analysis.call_graph import is_library_function
from quorate.language.code_analysis.members import member_functions
from quorate.language.loading.importer import is_user_file
from quorate.language.source.bytecode import written_code
from quorate.language.source.parse_cache import SOURCES_KEY
from quorate.language.source.scopes import closure_values
from quorate.language.types.python_classes import is_data_class, is_library_method

PURE_PACKAGES = {
    *("quorate", "builtins", "__future__", "abc", "ast", "collections", "copy", "dataclasses", "enum", "fractions"),
    *("functools", "itertools", "math", "operator", "_operator", "typing"),
}
"""The packages whose modules, classes and functions are identified by name."""
IMPURE_BUILTINS = {"open", "input", "eval", "exec", "globals", "vars", "hash", "id", "__import__"}
LITERAL_TYPES = {type(None), type(...), bool, float, str, bytes, range, Fraction}
IGNORED_ATTRIBUTES = {
    *("__dict__", "__weakref__", "__annotations__", "__annotate_func__", "__annotations_cache__", "__firstlineno__"),
    *("__builtins__", "__spec__", "__loader__", "__path__", "__slotnames__", "_abc_impl", "_class_with_history"),
    *("__annotate__", "__classdictcell__", SOURCES_KEY),
}
"""Python's bookkeeping, and what is derived from the other attributes on first use."""
Label = tuple[type, str, int]
"""A class, the name of one of its attributes, and the position of a function among those behind that attribute."""


def loaded_model_digest(model: type) -> str:
    """Return a digest that only comments and blank lines leave unchanged. Raises UndescribableError."""
    graph = ObjectGraph(model)
    sources = [(path, _without_comments(tuple(linecache.getlines(path)))) for path in sorted(graph.files)]
    return digest(graph.digest + ascii(sources))


def model_entry(store: ResultStore, model: type, kind: str, *question: object) -> CacheEntry:
    """Return the entry for a question about a loaded model. It is always a miss if the model is undescribable."""
    described = None if store.folder is None else store.once(_digest_if_describable, model)
    return CacheEntry(None) if described is None else store.entry(kind, *question, described)


def _digest_if_describable(model: type) -> str | None:
    try:
        return loaded_model_digest(model)
    except UndescribableError:
        return None


class ObjectGraph:
    """A breadth-first description of the objects that `root` reaches, which refer to each other by their numbers.

    Two graphs with the same `digest` have equivalent `objects` and `spans` at the same positions. A graph extends its
    `base`, whose objects it does not describe again. With `skips_methods`, the root is a model class, and this graph
    and its extensions refer to the model's methods only by their labels. Raises UndescribableError.
    """

    def __init__(self, root: Any, base: ObjectGraph | None = None, *, skips_methods: bool = False) -> None:
        self.objects: list[Any] = [] if base is None else list(base.objects)
        self.numbers: dict[int, int] = {} if base is None else dict(base.numbers)
        self.spans: list[Span] = [] if base is None else list(base.spans)
        self.files: set[str] = set()
        own_classes = root._declaring_classes() if skips_methods else []
        self._model_classes: list[type] = own_classes if base is None else base._model_classes
        self._labels: Mapping[int, Label] = _method_labels(own_classes) if base is None else base._labels
        try:
            self.digest: str = digest("\n".join([base.digest if base else "", *self._lines(root)]))
        except Exception as error:
            # An object may be nested too deeply, or have a `__repr__` that fails.
            raise UndescribableError(str(error)) from error

    def _lines(self, root: object) -> Iterator[str]:
        first = len(self.objects)
        self.numbers.setdefault(id(root), first)
        self.objects.append(root)
        for value in itertools.islice(self.objects, first, None):  # the list grows
            yield self._refer((type(value), *self._parts(value)))
        # Reading an attribute of a constant can run code, which may call methods in ways that no name shows.
        if self._labels and (active := tuple(filter(self._may_run_code, self.objects[first:]))):
            has_descriptor = any(hasattr(type(value), "__get__") for value in active)
            yield ObjectGraph((*active, *(self._model_classes if has_descriptor else ()))).digest

    def _may_run_code(self, value: Any) -> bool:
        """Return True for a class of the user's other than the model's, its instances, and modules with a hook."""
        if isinstance(value, ModuleType):
            return "__getattr__" in vars(value)
        cls = value if isinstance(value, type) else type(value)
        return cls not in self._model_classes and _library_name(cls) is None

    def _refer(self, value: Any) -> str:
        kind = type(value)
        if kind in LITERAL_TYPES:
            return ascii(value)
        if kind is int:
            return hex(value)
        if kind is tuple:
            return f"({','.join(map(self._refer, value))})"
        if kind is frozenset:
            return f"set{self._refer(tuple(sorted(value, key=repr)))}"
        if kind is slice:
            # A slice such as `[1:]` is among the constants of a function.
            return f"slice{self._refer((value.start, value.stop, value.step))}"
        if kind is Span:
            self.spans.append(value)
            return "span"
        identity = id(value)
        if identity in self._labels:
            return f"method{self._refer(self._labels[identity])}"
        if identity not in self.numbers:
            if (name := _library_name(value)) is not None:
                return name
            self.numbers[identity] = len(self.objects)
            self.objects.append(value)
        return f"#{self.numbers[identity]}"

    def _parts(self, value: Any) -> tuple[Any, ...]:
        match value:
            case FunctionType():
                return self._function_parts(value)
            case CodeType():
                shape = value.co_argcount, value.co_posonlyargcount, value.co_kwonlyargcount, value.co_flags
                return value.co_code, value.co_consts, value.co_names, value.co_varnames, value.co_freevars, shape
            case type():
                self.files.add(getattr(sys.modules.get(value.__module__), "__file__", None) or "")
                # Adding a method changes only the graphs of the functions that use it.
                attributes = _data_class_attributes(value) if is_data_class(value) else _attributes(value)
                kept = (item for item in attributes if self._labels.get(id(item[1])) != (value, item[0], 0))
                return value.__qualname__, value.__bases__, tuple(kept)
            case enum.Enum():
                return value.name, value.value, _attributes(value)
            case staticmethod() | classmethod():
                return (value.__func__,)
            case property():
                return value.fget, value.fset, value.fdel
            case MethodType():
                return value.__self__, value.__func__
            case functools.partial():
                return value.func, value.args, value.keywords
            case ast.AST():
                return (ast.dump(value),)
        return _data_parts(value)

    def _function_parts(self, function: FunctionType) -> tuple[Any, ...]:
        cells = tuple(closure_values(function).items())
        own = (
            function.__name__,
            function.__doc__,
            written_code(function),
            function.__defaults__,
            function.__kwdefaults__,
            _attributes(function),
        )
        scope = function.__globals__
        module = sys.modules.get(scope.get("__name__", ""))
        if module is not None and vars(module) is scope and _is_library(module.__name__):
            return *own, cells
        self.files.add(function.__code__.co_filename)
        names = _global_names(written_code(function))
        if not IMPURE_BUILTINS.isdisjoint(names):
            raise UndescribableError(f"{function.__name__} may read the outside world")
        return *own, cells, tuple((name, scope[name]) for name in names if name in scope)


def _method_labels(classes: list[type]) -> dict[int, Label]:
    """Return the label of each of the user's functions that are behind an attribute of these classes, by `id`."""
    labels: dict[int, Label] = {}
    for owner in classes:
        for name, member in vars(owner).items():
            # Python calls a special method without its name appearing in the caller.
            for position, function in enumerate(() if name.startswith("__") else member_functions(member)):
                if isinstance(function, FunctionType) and not is_library_function(function):
                    labels.setdefault(id(function), (owner, name, position))
    return labels


def _data_parts(value: Any) -> tuple[Any, ...]:
    kind = type(value)
    if kind in (dict, frozendict, MappingProxyType):
        return tuple(value.items())
    if kind in (list, set):
        return (frozenset(value),) if kind is set else tuple(value)
    if kind is object:
        return ()
    # An instance of any other built-in or foreign class can have state outside its attributes.
    for base in kind.__mro__:
        if base not in (object, tuple, ModuleType) and _is_library(base.__module__) and not _is_transparent(base):
            raise UndescribableError(f"a {kind.__qualname__} is not plain data")
    slots = [
        name
        for base in kind.__mro__
        for name in vars(base).get("__slots__", ())
        if name != "_hash" or not base.__module__.startswith("quorate.")
    ]
    items = tuple(value) if isinstance(value, tuple) else ()
    return items, tuple(getattr(value, name, None) for name in slots), _attributes(value)


def _is_transparent(cls: type) -> bool:
    return cls.__module__.startswith(("quorate.", "abc", "collections.abc", "__future__")) or cls.__name__ == "Generic"


def _attributes(owner: Any) -> tuple[tuple[str, Any], ...]:
    attributes = dict(getattr(owner, "__dict__", {}))
    if isinstance(owner, enum.EnumMeta):
        # These hold `enum`'s own tables of the members.
        internal = [name for name in attributes if name.strip("_") == name[1:-1] or name == "__new__"]
        attributes |= dict.fromkeys(internal) | dict(owner.__members__)
    return tuple(
        (name, value)
        for name, value in attributes.items()
        if name not in IGNORED_ATTRIBUTES and not _is_memo(type(owner), name)
    )


def _data_class_attributes(cls: type) -> tuple[tuple[str, Any], ...]:
    """Return the attributes of a dataclass or NamedTuple, with its options in place of what Python derives from them.

    The types of its fields matter only in the declaration that a model makes of the class.
    """
    attributes = dict(_attributes(cls))
    for name, member in attributes.items():
        is_accessor = type(member) is MemberDescriptorType or type(member).__name__ == "_tuplegetter"
        if is_accessor or name == "__doc__" or (name.startswith("_") and is_library_method(member)):
            attributes[name] = None
    if "__dataclass_fields__" in attributes:
        attributes["__dataclass_params__"] = repr(attributes["__dataclass_params__"])
        attributes["__dataclass_fields__"] = tuple(map(_field_options, attributes["__dataclass_fields__"].values()))
    return tuple(attributes.items())


def _field_options(field: Any) -> tuple[Any, ...]:
    defaults = tuple(
        () if value is dataclasses.MISSING else (value,) for value in (field.default, field.default_factory)
    )
    flags = field.init, field.repr, field.hash, field.compare, field.kw_only is True
    return field.name, repr(field._field_type), defaults, flags, dict(field.metadata)


def _is_memo(cls: type, name: str) -> bool:
    return cls.__module__.startswith("quorate.") and isinstance(getattr(cls, name, None), functools.cached_property)


def _library_name(value: Any) -> str | None:
    """Return the name of a module, class or function of a pure package, or None if `value` must be described."""
    if isinstance(value, ModuleType):
        return value.__name__ if _is_library(value.__name__) else None
    if isinstance(value, WrapperDescriptorType | MethodDescriptorType) and value.__objclass__ in (object, int, str):
        return value.__qualname__
    if isinstance(value, FunctionType) and not value.__module__:
        # Quorate generated it, in a namespace of its own.
        return None
    if not isinstance(value, type | FunctionType | BuiltinFunctionType) or not _is_library(value.__module__ or ""):
        return None
    if value.__module__ == "builtins":
        # What `exec` defines in an empty namespace also claims this module.
        is_users = isinstance(value, FunctionType) or getattr(value, "__dict__", {}).get("__module__") == "builtins"
        is_named = value.__name__ not in IMPURE_BUILTINS and not is_users
    else:
        # A library also creates classes and functions from the user's data.
        named: object = sys.modules[value.__module__]
        for name in value.__qualname__.split("."):
            named = getattr(named, name, None)
        is_named = named is value
    return f"{value.__module__}.{value.__qualname__}" if is_named else None


def _is_library(module: str) -> bool:
    """Return True for a pure package and False for the user's code. Raise UndescribableError for anything else."""
    package = module.partition(".")[0]
    if package in PURE_PACKAGES:
        return True
    file = getattr(sys.modules.get(module), "__file__", None) or ""
    if package in ("quorate_models", "quorate_invariants") or (file.endswith(".py") and is_user_file(file)):
        return False
    raise UndescribableError(f"the module {module} may read the outside world")


@functools.lru_cache(maxsize=4096)
def _global_names(code: CodeType) -> tuple[str, ...]:
    """Return the globals that a function reads. An import counts as a read of `__import__`."""
    names = []
    for instruction in dis.get_instructions(code):
        if instruction.opname in ("LOAD_GLOBAL", "LOAD_NAME"):
            names.append(instruction.argval)
        elif instruction.opname == "IMPORT_NAME":
            names.append("__import__")
    names += [name for inner in code.co_consts if isinstance(inner, CodeType) for name in _global_names(inner)]
    return tuple(dict.fromkeys(names))


@functools.lru_cache(maxsize=256)
def _without_comments(lines: tuple[str, ...]) -> str:
    """Return the statements of a file. Comments inside a statement stay, because baselines quote conditions."""
    skipped = (tokenize.COMMENT, tokenize.NL, tokenize.INDENT, tokenize.DEDENT)
    statements = []
    pending: list[tokenize.TokenInfo] = []
    try:
        for token in tokenize.generate_tokens(iter(lines).__next__):
            if token.type == tokenize.NEWLINE and pending:
                last, column = pending[-1].end
                statements += [*lines[pending[0].start[0] - 1 : last - 1], lines[last - 1][:column]]
                pending.clear()
            elif token.type not in skipped:
                pending.append(token)
    except tokenize.TokenError, SyntaxError:
        raise UndescribableError("a file was edited after it was loaded") from None
    return ascii(statements)
