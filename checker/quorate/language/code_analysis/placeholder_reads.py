"""The names through which a model's code reads placeholders, and the instrumentation that resolves those reads."""

import ast
from collections.abc import Container, Iterator, Sequence
from types import FunctionType, SimpleNamespace
from typing import Any

from quorate.language.code_analysis.call_graph import user_attributes
from quorate.language.declarations import Declaration
from quorate.language.params import Expression
from quorate.language.placeholders.values import Placeholder, parts_of, placeholders_in
from quorate.language.python_types import class_records, enum_classes
from quorate.language.source.bytecode import HOOKS, call_hook, written_code
from quorate.language.source.parse_cache import referenced_names
from quorate.language.source.scopes import closure_values
from quorate.language.types.python_classes import is_data_class

_WAYS_TO_THE_CLASS = frozenset({"type", "__class__"})


class PlaceholderReads:
    """The `placeholders` that some functions of a model class may read other than through a descriptor of the model.

    An attribute is identified by its name alone. That errs on the safe side, because resolving a value is harmless.
    """

    def __init__(self, model: Any, functions: Sequence[FunctionType]) -> None:
        self.placeholders: list[Placeholder] = []
        self._used = {function: _used_names(function) for function in functions}
        self._holders: set[str] = set()
        self._class_names = set(_WAYS_TO_THE_CLASS)
        self._descriptors: set[str] = set()
        self._all_used = set[str]().union(*self._used.values())
        self._seen: dict[int, Any] = {}
        for owner in (model, *enum_classes(model), *(record.python_class for record in class_records(model))):
            self._visit_attributes(owner)
        for function in functions:
            for name, value in _outer_values(function):
                self._visit(name, value)

    def names(self, function: FunctionType) -> frozenset[str]:
        """Return the variables and attributes in a function that may hold a placeholder."""
        used = self._used[function]
        # `self.servers` is resolved by its descriptor, but `Raft.servers` is not.
        descriptors = set() if used.isdisjoint(self._class_names) else self._descriptors
        return frozenset(used & (self._holders | descriptors))

    def _visit(self, name: str, value: Any) -> None:
        # Calling a dataclass reads the defaults of its fields.
        placeholders = placeholders_in(_field_defaults(value) if is_data_class(value) else value)
        if placeholders:
            self._holders |= {name, "getattr"}
            self.placeholders += placeholders
        if _is_model_class(value):
            self._class_names.add(name)
        if isinstance(value, classmethod) and isinstance(value.__func__, FunctionType):
            self._class_names.update(value.__func__.__code__.co_varnames[:1])
        self._visit_attributes(value)

    def _visit_attributes(self, owner: Any) -> None:
        if id(owner) in self._seen:
            return
        self._seen[id(owner)] = owner
        for part in parts_of(owner):
            self._visit_attributes(part)
        for name, value in _attributes(owner):
            if _is_model_class(owner) and isinstance(value, Declaration | Expression):
                if not getattr(value, "is_variable", False):
                    self._descriptors.add(name)
            elif name == "_value_":
                self._visit("value", value)  # of an enum member
            elif name in self._all_used or ("getattr" in self._all_used and not name.startswith("__")):
                self._visit(name, value)


def _is_model_class(value: Any) -> bool:
    return isinstance(value, type) and hasattr(value, "_declaring_classes")


def _attributes(owner: Any) -> list[tuple[str, Any]]:
    if _is_model_class(owner):
        return [item for base in owner._declaring_classes() for item in vars(base).items()]
    return list(vars(owner).items()) if isinstance(owner, SimpleNamespace) else user_attributes(owner)


def _field_defaults(cls: Any) -> list[Any]:
    if issubclass(cls, tuple):
        return list(cls._field_defaults.values())
    return [field.default for field in cls.__dataclass_fields__.values()]


def _used_names(function: FunctionType) -> set[str]:
    code = written_code(function)
    parameters = code.co_varnames[: code.co_argcount + code.co_kwonlyargcount]
    # `super()` uses the variable `__class__`, but binds the attributes to the instance.
    closure = set(code.co_freevars) - {"__class__"}
    return referenced_names(code) | closure | set(parameters)


def _outer_values(function: FunctionType) -> Iterator[tuple[str, Any]]:
    """Yield the globals, closure variables and default arguments of a function, with their names."""
    code = written_code(function)
    for name in sorted(referenced_names(code) & function.__globals__.keys()):
        yield name, function.__globals__[name]
    yield from closure_values(function).items()
    yield from zip(reversed(code.co_varnames[: code.co_argcount]), reversed(function.__defaults__ or ()), strict=False)
    yield from (function.__kwdefaults__ or {}).items()


class ResolveReads(ast.NodeTransformer):
    """A transformer that passes each read of the `names`, or of any name, through `read_constant`."""

    def __init__(self, names: Container[str] | None = None) -> None:
        self._names = names
        self._pattern_values: list[ast.stmt] = []

    def _is_read(self, node: ast.AST) -> bool:
        match node:
            case ast.Attribute(ast.Name(owner)) if owner == HOOKS:
                return False
            case ast.Name(name, ast.Load()) | ast.Attribute(_, name, ast.Load()):
                return self._names is None or name in self._names
            case ast.Call(ast.Call(_, [callee]) | callee):
                # The result of `getattr`, or an object with the defaults of its class. A hook may wrap the callee.
                return self._is_read(callee)
        return False

    def generic_visit(self, node: Any) -> Any:
        is_read = self._is_read(node)
        super().generic_visit(node)
        return call_hook("read_constant", node, node) if is_read else node

    def visit_Match(self, node: ast.Match) -> list[ast.stmt]:
        start = len(self._pattern_values)
        self.generic_visit(node)
        return [*self._pattern_values[start:], node]

    def visit_MatchValue(self, node: ast.MatchValue) -> ast.AST:
        node.value = self._dotted_name(node.value)
        return node

    def visit_MatchClass(self, node: ast.MatchClass) -> ast.AST:
        node.cls = self._dotted_name(node.cls)
        node.patterns = list(map(self.visit, node.patterns))
        node.kwd_patterns = list(map(self.visit, node.kwd_patterns))
        return node

    def visit_MatchMapping(self, node: ast.MatchMapping) -> ast.AST:
        node.keys = list(map(self._dotted_name, node.keys))
        node.patterns = list(map(self.visit, node.patterns))
        return node

    def _dotted_name(self, node: ast.expr) -> ast.expr:
        """Move a read out of a pattern, which cannot contain a call, into an assignment before the `match`."""
        if not any(map(self._is_read, ast.walk(node))):
            return node
        name = f"__pattern_{len(self._pattern_values)}__"
        assignment = ast.Assign([ast.Name(name, ast.Store())], call_hook("boxed", node, self.visit(node)))
        self._pattern_values.append(ast.copy_location(assignment, node))
        return ast.copy_location(ast.Attribute(ast.Name(name, ast.Load()), "value", ast.Load()), node)
