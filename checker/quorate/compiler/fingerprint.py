"""What a function of a model says, as a digest, and a type in words.

Both stay the same when comments, the layout or the place of the text change, and when a later release compiles the
text in another way.
"""

from __future__ import annotations

import ast
import enum
import hashlib
import itertools
import os
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from types import BuiltinFunctionType, FunctionType
from typing import Any

from quorate.compiler.source import SourceFunction, Sources
from quorate.data.errors import LoadError
from quorate.language.actions import Action, ActionDeclaration
from quorate.language.declarations import Declaration
from quorate.language.model import Model
from quorate.language.params import Expression
from quorate.language.properties.base import Property
from quorate.language.types import Compound, EnumType, NodeValue, Type

_SILENT = {"annotation", "ctx", "decorator_list", "kind", "returns", "type_comment", "type_params"}
"""The fields of a syntax tree that do not change what a function does."""


_LANGUAGE = f"{Path(__file__).parents[1]}{os.sep}"
"""Where the files lie that have the language itself."""


def spelled(kind: Any) -> str:
    """A type with all its parts: `Map(Node(3, 'Worker', True), Int(0, 2))`."""
    match kind:
        case Type():
            return type(kind).__name__.removesuffix("Type") + spelled(kind.key())
        case tuple():
            return f"({', '.join(map(spelled, kind))})"
        case enum.EnumMeta():
            return f"{kind.__name__}: {' '.join(kind.__members__)}"
    return repr(kind)


@dataclass
class Reach:
    """What one digest has reached so far: functions, objects, enum members, and the attribute names in use."""

    functions: list[Any]
    objects: list[Any] = field(default_factory=list)
    members: list[enum.Enum] = field(default_factory=list)
    attributes: dict[str, None] = field(default_factory=dict)


class Fingerprints:
    """The digests of functions of a model, each with everything that its text refers to."""

    def __init__(self, model: Model) -> None:
        """The model is one that compiles."""
        self.model, self.sources = model, Sources()

    def of(self, *functions: Callable[..., Any], types: tuple[Type, ...] = ()) -> str:
        """The digest of functions, and of `types` that they are called with."""
        said, reach = [spelled(types), *self._enum_values()], Reach(list(functions))
        done, read = 0, set[tuple[int, str]]()
        while True:
            for function in itertools.islice(reach.functions, done, None):  # which grows
                said += self._function(function, reach)
            done = len(reach.functions)
            # a model can reach into a module, a class or another object only by an attribute name in its source
            owners = [*enumerate(reach.objects), *((member.name, member) for member in reach.members)]
            pairs = [(*owner, name) for owner in owners for name in reach.attributes]
            pairs = [(label, owner, name) for label, owner, name in pairs if (id(owner), name) not in read]
            if not pairs:
                return hashlib.sha256("\n".join(said).encode()).hexdigest()[:32]
            for label, owner, name in pairs:
                read.add((id(owner), name))
                # whether an enum member has its siblings as attributes depends on the version of Python
                is_sibling = isinstance(owner, enum.Enum) and name in type(owner).__members__
                if not is_sibling and hasattr(owner, name):
                    said.append(f"{label}.{name} = {self._value(getattr(owner, name), reach)}")

    def argument_types(self, action: Action) -> list[Type]:
        """List the types of an action's arguments in the order of its parameters, which is part of its source."""
        return [action.arguments[name] for name in action.names if name in action.arguments]

    def _classes(self) -> Iterable[type]:
        return self.model._declaring_classes()

    def _function(self, function: FunctionType, reach: Reach) -> list[str]:
        """Describe a function's source, and the value of each name that it uses."""
        try:
            source = self.sources.function(function)
        except LoadError:
            # the compiler had no use for it, or the model would not have compiled
            return []
        reach.attributes |= dict.fromkeys(node.attr for node in source.nodes if isinstance(node, ast.Attribute))
        names = [*self._meant(source), *self._defaults(function)]
        return [_shape(source.tree), *(f"{name} = {self._value(value, reach)}" for name, value in names)]

    def _defaults(self, function: FunctionType) -> Iterator[tuple[str, Any]]:
        yield from (("default", value) for value in function.__defaults__ or ())
        yield from (function.__kwdefaults__ or {}).items()

    def _enum_values(self) -> list[str]:
        """Describe the integer enums in the model's types, whose values decide how their members compare."""
        kinds = [*self.model.types.values(), *(kind for one in self.model.actions for kind in one.kinds.values())]
        for kind in kinds:  # which grows
            kinds += kind.parts
        return sorted({_values_of(kind.enum) for kind in kinds if isinstance(kind, EnumType)} - {""})

    def _meant(self, source: SourceFunction) -> Iterator[tuple[str, Any]]:
        """What the names in a text stand for: those from around the function, and attributes of the model."""
        code = source.code
        cells = zip(code.__code__.co_freevars, code.__closure__ or (), strict=True)
        around = code.__globals__ | {name: cell.cell_contents for name, cell in cells}
        for own in (*source.parameters, *source.own):
            around.pop(own, None)
        for node in source.nodes:
            if isinstance(node, ast.Name) and node.id in around:
                yield node.id, around[node.id]
            elif isinstance(node, ast.Attribute) and (static := _static(node, around)) is not None:
                yield ast.unparse(node), static
            elif isinstance(node, ast.Attribute) and isinstance(node.value, ast.Name | ast.Call):
                # the name may stand for the model, the call may be `super()`
                yield from self._of_model(node.attr)

    def _of_model(self, name: str) -> Iterator[tuple[str, Any]]:
        """What an attribute of the model is, other than a variable, whose type is compared by itself."""
        if name in self.model.variables:
            return
        if name in self.model.types:
            yield name, self.model.types[name]
            return
        for base in self._classes():
            if name in vars(base):
                yield name, vars(base)[name]

    def _value(self, value: Any, reach: Reach) -> str:
        """Describe a value that a model can read. Functions and objects are added to `reach`."""
        return self._summary(value, reach) + self._detail(value, reach)

    def _summary(self, value: Any, reach: Reach) -> str:
        """Describe numbers, enums, types and tables, and note the functions that a value stands for."""
        match value:
            case enum.Enum():
                return f"{type(value).__name__}.{value.name}"
            case None | bool() | int():
                return repr(value)
            case Type() | enum.EnumMeta():
                return spelled(value)
            case Expression():
                return self._value(value.resolve(self.model.parameters_in_use), reach)
            case tuple() | list() | set() | frozenset() | dict() if value:
                texts = [self._value(one, reach) for one in (value.items() if isinstance(value, dict) else value)]
                if isinstance(value, set | frozenset):
                    texts.sort()
                return f"{type(value).__name__}({', '.join(texts)})"
        for function in _functions(value):
            if function not in reach.functions and not _is_language(function):
                reach.functions.append(function)
        return ""

    def _detail(self, value: Any, reach: Reach) -> str:
        """Describe all that `_summary` leaves out. Every value has a description: none is skipped as unknown."""
        if isinstance(value, enum.Enum | enum.EnumMeta):
            # a model can read the attributes of a constant member, such as `self.mode.value`
            members: list[Any] = list(value) if isinstance(value, enum.EnumMeta) else [value]
            reach.members += [member for member in members if not any(member is one for one in reach.members)]
            return _values_of(value if isinstance(value, enum.EnumMeta) else type(value))
        if value is None or isinstance(value, int | Type | Expression):
            return ""
        if type(value) in (tuple, list, set, frozenset, dict):
            return "" if value else repr(value)
        if functions := _functions(value):
            known = reach.functions
            return " ".join(one.__name__ if _is_language(one) else f"#{known.index(one)}" for one in functions)
        if isinstance(value, str | bytes | float | range | NodeValue | Compound):
            return repr(value)
        if isinstance(value, Declaration | BuiltinFunctionType):
            return str(getattr(value, "__name__", None) or getattr(value, "name", None))
        if not any(value is one for one in reach.objects):
            reach.objects.append(value)
        number = next(number for number, one in enumerate(reach.objects) if one is value)
        # a model can also compare two objects. One with a default repr gets a new digest in each process
        compares_by_value = any("__eq__" in vars(base) for base in type(value).__mro__[:-1])
        return f"object {number}{f' {value!r}' if compares_by_value else ''}"


def _is_language(function: Any) -> bool:
    """Return True for a function of Quorate itself, such as `require`, which is identified by its name."""
    return bool(function.__code__.co_filename.startswith(_LANGUAGE))


def _values_of(members: Any) -> str:
    """Describe the values of an enum whose members are also integers or strings."""
    return f"{members.__name__} = {[one.value for one in members]}" if issubclass(members, int | str) else ""


def _static(node: ast.expr, around: dict[str, Any]) -> Any:
    """What a name, or an attribute of what it stands for, is without a state; None if that is nothing."""
    if isinstance(node, ast.Name):
        return around.get(node.id)
    return getattr(_static(node.value, around), node.attr, None) if isinstance(node, ast.Attribute) else None


def _functions(value: Any) -> tuple[Any, ...]:
    """The functions that a class attribute, or a name, calls."""
    match value:
        case FunctionType():
            return (value,)
        case ActionDeclaration():
            return (value.body,)
        case Property():
            return value.functions
        case staticmethod():
            return (value.__func__,)
        case property():
            return (value.fget,)
    return ()


def _shape(node: Any) -> str:
    """A syntax tree as text, without docstrings, and without what differs between versions of Python."""
    match node:
        case ast.Expr(value=ast.Constant()):
            return ""
        case ast.AST():
            fields = ((name, value) for name, value in ast.iter_fields(node) if name not in _SILENT)
            shown = (f"{name}={_shape(value)}" for name, value in fields if value is not None and value != [])
            return f"{type(node).__name__}({', '.join(shown)})"
        case list():
            return f"[{', '.join(filter(None, map(_shape, node)))}]"
    return repr(node)
