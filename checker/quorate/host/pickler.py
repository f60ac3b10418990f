"""Pickle a task, with the model that it refers to, for a process that shares no memory with this one.

Plain pickle refers to classes and functions by name, so the receiver has to import them. That fails for a model from a
script, a notebook, a function body or a git revision, and for generated classes; it would also run the user's code
again. Here Quorate, the standard library and unrelated installed packages are pickled by name, and everything else by
value: code, source text, class attributes in their order, and globals. Each object is restored once, so enum members
and declarations keep their identity.

An object with a method `__init_arguments__`, which returns positional and keyword arguments, is not copied. The
receiver calls its `__init__` after all classes are complete.
"""

import copyreg
import enum
import functools
import importlib
import inspect
import io
import linecache
import marshal
import os
import pickle
import re
import sys
import types
import typing
from importlib.machinery import ModuleSpec, SourceFileLoader
from pathlib import Path
from typing import Any

from quorate.host import unpickler

type Reduction = tuple[Any, ...]
QUORATE_PACKAGES = ("quorate", "quorate_reports")
_PROTOCOL = pickle.HIGHEST_PROTOCOL
_MODULE_MACHINERY = ("__builtins__", "__loader__", "__spec__", "__warningregistry__")
_FUNCTION_ATTRIBUTES = ("__name__", "__qualname__", "__module__", "__doc__", "__defaults__", "__kwdefaults__")
_LRU_CACHE = type(functools.cache(len))


def dumps(value: Any) -> bytes:
    """Serialize a value for `unpickler.loads`."""
    file = io.BytesIO()
    pickler = _ByValuePickler(file)
    pickler.dump(value)
    # Module contents are pickled after the value, which keeps the recursion shallow.
    while pickler.pending:
        namespace = pickler.pending.pop()
        pickler.dump((namespace, {k: v for k, v in namespace.names.items() if k not in _MODULE_MACHINERY}))
    pickler.dump(None)
    pickler.dump(pickler.sources)
    return file.getvalue()


class _FunctionGlobals:
    """A globals dict and the module that owns it, if any. It unpickles as a dict."""

    def __init__(self, names: dict[str, Any], module: types.ModuleType | None) -> None:
        self.names, self.module = names, module


class _ByValuePickler(pickle.Pickler):
    def __init__(self, file: io.BytesIO) -> None:
        super().__init__(file, _PROTOCOL)
        self.pending: list[_FunctionGlobals] = []
        self.sources: dict[str, list[str]] = {}
        self._namespaces: dict[int, _FunctionGlobals] = {}
        self._is_importable = functools.cache(_is_importable)
        self._singletons = _index_singletons()

    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        if kind is types.FunctionType or kind is _LRU_CACHE or issubclass(kind, type):
            if self._has_importable_name(value):
                return NotImplemented
            if kind is types.FunctionType:
                return self._reduce_function(value)
            if kind is _LRU_CACHE:
                return unpickler.make_cached_function, (value.__wrapped__, value.cache_parameters())
            if not value.__flags__ & unpickler.IMMUTABLE_TYPE_FLAG:
                return _reduce_class(value)
        if id(value) in self._singletons:
            return getattr, self._singletons[id(value)]
        if kind is _FunctionGlobals:
            return (dict, ()) if value.module is None else (vars, (value.module,))
        if issubclass(kind, types.ModuleType):
            return self._reduce_module(value)
        if issubclass(kind, enum.Enum) and not self._has_importable_name(kind):
            return _reduce_enum_member(value)
        if hasattr(kind, "__init_arguments__"):
            return object.__new__, (kind,), value.__init_arguments__(), None, None, unpickler.defer_init_call
        return _reduce_builtin(value) or self._reduce_instance(value)

    def _has_importable_name(self, value: Any) -> bool:
        target: Any = sys.modules.get(value.__module__)
        if target is None or not self._is_importable(target):
            return False
        for name in value.__qualname__.split("."):
            target = getattr(target, name, None)
        return target is value

    def _intern_globals(self, names: dict[str, Any], module: types.ModuleType | None = None) -> _FunctionGlobals:
        if id(names) not in self._namespaces:
            owner = sys.modules.get(names.get("__name__", ""))
            if module is None and getattr(owner, "__dict__", None) is names:
                module = owner
            self._namespaces[id(names)] = _FunctionGlobals(names, module)
        return self._namespaces[id(names)]

    def _reduce_module(self, module: types.ModuleType) -> Reduction:
        name, spec = module.__name__, getattr(module, "__spec__", None)
        if self._is_importable(module):
            return importlib.import_module, (name,)
        namespace = self._intern_globals(vars(module), module)
        has_source = spec is not None and isinstance(spec.loader, SourceFileLoader)
        is_registered = sys.modules.get(name) is module
        # For a script, notebook or test module, send only the globals that the pickled functions reference.
        if name != "__main__" and (has_source or spec is None):
            self.pending.append(namespace)
        if spec is not None:
            loader = SourceFileLoader(spec.name, spec.origin) if has_source else None
            spec = ModuleSpec(spec.name, loader, origin=spec.origin)
        arguments = name, spec, getattr(module, "__file__", None), is_registered
        if namespace.module is None:
            # The module is not in sys.modules, and one of its functions was already pickled with a separate dict.
            return unpickler.make_module_view, (name, namespace)
        return unpickler.make_module, arguments

    def _reduce_function(self, function: types.FunctionType) -> Reduction:
        code, names = function.__code__, function.__globals__
        namespace = self._intern_globals(names)
        attributes = {name: getattr(function, name) for name in _FUNCTION_ATTRIBUTES}
        # Annotations are evaluated lazily, and pickling must not evaluate them.
        annotations = "__annotate__" if function.__annotate__ else "__annotations__"
        attributes |= {annotations: getattr(function, annotations), "__dict__": dict(vars(function))}
        used = {}
        if code.co_filename not in self.sources:
            self.sources[code.co_filename] = linecache.getlines(code.co_filename, names)
        if namespace.module is None or not self._is_importable(namespace.module):
            mentioned = _names_used(code, self.sources[code.co_filename]) | {"__name__", "__package__", "__file__"}
            mentioned.update(re.findall(r"\w+", str(attributes.get("__annotations__"))))
            used = {name: names[name] for name in sorted(mentioned) if name in names and name not in _MODULE_MACHINERY}
        cells = {}
        for index, cell in enumerate(function.__closure__ or ()):
            try:
                cells[index] = cell.cell_contents
            except ValueError:
                continue
        arguments = code, namespace, function.__closure__
        return unpickler.make_function, arguments, (attributes, cells, used), None, None, unpickler.fill_function

    def _reduce_instance(self, value: Any) -> Any:
        """Reduce an ordinary object. One that cannot be pickled, such as a lock, fails only if the receiver uses it."""
        kind = type(value)
        try:
            custom = copyreg.dispatch_table.get(kind)
            reduced: Any = custom(value) if custom else value.__reduce_ex__(_PROTOCOL)
        except Exception:  # noqa: BLE001 - __reduce__ may raise anything
            return unpickler.UnpicklableStub, (kind.__qualname__,)
        if isinstance(reduced, str):
            module = sys.modules.get(getattr(value, "__module__", None) or "builtins")
            is_importable = module is not None and self._is_importable(module)
            return reduced if is_importable else (unpickler.UnpicklableStub, (kind.__qualname__,))
        if len(reduced) in (3, 4, 5) and isinstance(reduced[2], tuple) and not hasattr(kind, "__setstate__"):
            # pickle assigns slots with setattr, which immutable values reject.
            return (*reduced, None, None)[:5] + (unpickler.fill_slots,)  # noqa: RUF005
        return reduced


def _is_importable(module: types.ModuleType) -> bool:
    """Return whether the receiver should import a module by name, because it cannot be part of a model."""
    name, file = module.__name__, getattr(module, "__file__", None)
    package = name.partition(".")[0]
    if name == "__main__" or sys.modules.get(name) is not module:
        return False
    if package in QUORATE_PACKAGES:
        return True
    if file is None:
        return package in sys.stdlib_module_names or getattr(module, "__spec__", None) is not None
    path = Path(file)
    if path.suffix != ".py":
        return True
    if {"site-packages", "dist-packages"}.isdisjoint(path.parts):
        return path.is_relative_to(Path(os.__file__).parent)
    return not any(map(_is_from_quorate, list(vars(module).values())))


def _is_from_quorate(value: Any) -> bool:
    kind = type(value)
    if kind is types.ModuleType:
        modules = [value.__name__]
    elif kind is types.FunctionType:
        modules = [value.__module__]
    else:
        modules = [base.__module__ for base in (value if issubclass(kind, type) else kind).__mro__]
    return any(str(module).startswith(("quorate", "_quorate_")) for module in modules)


def _index_singletons() -> dict[int, tuple[types.ModuleType, str]]:
    """Index the module-level objects that are compared by identity, such as sentinels, and the builtin types."""
    index = {}
    for module_name, module in list(sys.modules.items()):
        if module_name in ("types", "dataclasses") or module_name.partition(".")[0] == "quorate":
            for name, value in list(vars(module).items()):
                if type(value).__module__ == module_name or (module is types and type(value) is type):
                    index[id(value)] = module, name
    return index


def _names_used(code: types.CodeType, lines: list[str]) -> set[str]:
    """Return the names in a function's bytecode and source. The model compiler reads names that bytecode omits."""
    last = max((line for _, _, line in code.co_lines() if line), default=0)
    names = {*code.co_names, *re.findall(r"\w+", "".join(lines[code.co_firstlineno - 1 : last]))}
    return names.union(*(_names_used(inner, []) for inner in code.co_consts if inspect.iscode(inner)))


def _reduce_class(cls: type) -> Reduction:
    def is_auto_created(name: str, value: Any) -> bool:
        is_slot = type(value) in (types.MemberDescriptorType, types.GetSetDescriptorType)
        # The descriptors of `__dict__` and `__weakref__` belong to `object`.
        return name == "_abc_impl" or (is_slot and value.__objclass__ in (cls, object))

    attributes = {name: value for name, value in vars(cls).items() if not is_auto_created(name, value)}
    body = {name: attributes[name] for name in ("__module__", "__slots__") if name in attributes}
    arguments = type(cls), cls.__name__, cls.__bases__, body | {"__qualname__": cls.__qualname__}
    return unpickler.make_empty_class, arguments, attributes, None, None, unpickler.fill_class


def _reduce_enum_member(member: enum.Enum) -> Reduction:
    base = next(base for base in type(member).__mro__ if base.__flags__ & unpickler.IMMUTABLE_TYPE_FLAG)
    arguments = base.__getnewargs__(member) if hasattr(base, "__getnewargs__") else ()
    identity = type(member), base, arguments, member._name_
    return unpickler.make_enum_member, identity, (dict(vars(member)), {}), None, None, unpickler.fill_slots


def _reduce_builtin(value: Any) -> Reduction | None:
    """Reduce the parts of functions and classes that pickle does not support. Return None for any other object."""
    kind = type(value)
    if kind is types.CodeType:
        return marshal.loads, (marshal.dumps(value),)
    if kind is types.CellType:
        # The functions that share the cell fill it later.
        return types.CellType, ()
    if kind is types.MethodType:
        return kind, (value.__func__, value.__self__)
    if kind is staticmethod or kind is classmethod:
        return kind, (value.__func__,)
    if kind is property:
        return kind, (value.fget, value.fset, value.fdel, value.__doc__)
    if kind is functools.cached_property:
        return kind, (value.func,), {"attrname": value.attrname}
    if kind is types.MappingProxyType:
        return kind, (dict(value),)
    if kind is typing.TypeVar:
        return kind, (value.__name__,)
    return None
