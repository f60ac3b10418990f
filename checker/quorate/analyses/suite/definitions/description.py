"""The canonical text that a fingerprint hashes: a value, with all the code and constants that it reaches.

This text is frozen, because baselines store its digests: see `meaning.py`.
"""

import dataclasses
import enum
import functools
import gc
import itertools
import re
import sys
from collections.abc import Iterator, Mapping
from fractions import Fraction
from pathlib import PurePath
from types import BuiltinFunctionType, EllipsisType, FunctionType, MethodType, MethodWrapperType, ModuleType
from typing import Any

from quorate.analyses.suite.claim import Fingerprinted
from quorate.analyses.suite.definitions.constants import (
    chosen_values,
    has_quorate_class,
    hidden_state,
    uncompared_fields,
)
from quorate.analyses.suite.definitions.source_analysis import CodeSlice, SourceAnalysis
from quorate.analyses.suite.definitions.syntax import CanonicalSyntax, has_own_methods
from quorate.compiler.fingerprint import canonical_type
from quorate.language.actions import ActionDeclaration
from quorate.language.code_analysis.containers import contained_values, function_attributes
from quorate.language.declarations import Declaration, Members, Record
from quorate.language.linearizability import Linearizability
from quorate.language.loading.importer import is_user_file
from quorate.language.node_declarations import Node
from quorate.language.params import BinaryExpression, NodeCount, Param
from quorate.language.properties.base import Property
from quorate.language.properties.ltl import Formula
from quorate.language.python_types import data_members
from quorate.language.refinement import Refinement
from quorate.language.source.locations import is_library_module
from quorate.language.transform.generated_functions import generated_tree
from quorate.language.types import Compound, NodeValue, Type
from quorate.language.types.scalars import former_text

MAX_ATTRIBUTE_DEPTH = 16
"""A limit for objects whose attributes create new objects without end."""
DECLARATION_FIELDS = (
    *("lo", "hi", "members", "n", "of", "fields", "options", "key_type", "value_type", "element", "max_len"),
    *("messages", "order", "form", "loss", "capacity", "late", "slots", "plus", "offset", "init", "durable"),
)
"""The attributes that give a declaration its meaning. Baselines depend on this list."""


class Description:
    """The text that one fingerprint hashes. Code, objects and state variables are numbered in order of discovery."""

    def __init__(self, source: SourceAnalysis, *, follows_monitors: bool = True, only: object = None) -> None:
        """With `only`, every other function is `skipped`."""
        self.source = source
        self.only = only
        self.follows_monitors = follows_monitors

    def lines(self, value: Any) -> list[str]:
        try:
            return self._lines(value, is_flat=False)
        except RecursionError:
            # A constant contains itself. Only then may the text differ from the nested one that baselines have.
            return self._lines(value, is_flat=True)

    def _lines(self, value: Any, *, is_flat: bool) -> list[str]:
        self.is_flat = is_flat
        self.numbers: dict[int, tuple[int, Any]] = {}
        self.undescribed: list[Any] = []
        self.skipped: dict[FunctionType, None] = {}
        self.code: list[FunctionType | CodeSlice] = []
        self.variables: list[str] = []
        self.objects: list[Any] = []
        self.attributes: dict[str, None] = {}
        self.keywords: set[str] = set()
        self.reads_parameters = False
        lines = [self._describe(value)]
        described_code = 0
        described_attributes: set[tuple[int, str]] = set()
        for _ in range(MAX_ATTRIBUTE_DEPTH):
            for code in itertools.islice(self.code, described_code, None):  # the list grows
                lines += self._describe_code(self.source.syntax(code))
            described_code = len(self.code)
            self._register_inspected_functions()
            # Code can reach into a module, a class or another object only by the attribute names in its source.
            pairs = itertools.product(range(len(self.objects)), self.attributes)
            pending = [pair for pair in pairs if pair not in described_attributes]
            if not pending:
                break
            described_attributes.update(pending)
            for number, name in pending:
                if _has_own_attribute(self.objects[number], name):
                    lines.append(f"{number}.{name} = {self._describe(getattr(self.objects[number], name))}")
        return [*lines, *self._describe_keywords(), *self._describe_enum_values()]

    def _register_inspected_functions(self) -> None:
        """Treat a function as an object too, if code may read an attribute of it such as `__wrapped__`."""
        for code in self.code:
            if isinstance(code, FunctionType) and not self.attributes.keys().isdisjoint([*vars(code), "__doc__"]):
                self._describe_object(code)

    def _describe_enum_values(self) -> Iterator[str]:
        """Yield the members and values of each enum of the variables, if the code can read those values."""
        if self.source.covers_whole_enums:
            return
        reads_value = not self.attributes.keys().isdisjoint(("value", "_value_"))
        declarations = [self.source.member(name) for name in self.variables]
        for members in dict.fromkeys(_enums(declarations)):
            # If `.value` may be a field, a new member with the next number or with a name must not count as an edit.
            is_read = reads_value and not ("value" in self.source.field_names and _has_default_values(members))
            if is_read or has_own_methods(members):
                yield ascii([(member.name, member.value) for member in members])

    def _describe_code(self, syntax: CanonicalSyntax) -> list[str]:
        self.attributes |= syntax.attributes
        self.keywords |= {name for callee, name in syntax.keywords if callee not in self.source.type_names}
        lines = [syntax.text, self._describe(syntax.values), *map(self._describe_variable, syntax.variables)]
        if self.source.covers_compared_values:
            lines += map(self._describe, filter(None, map(chosen_values, syntax.values)))
        for name in syntax.attributes:
            lines += [f".{name} = {self._describe(item)}" for item in data_members(type(self.source.model), name)]
        for name, may_be_method in syntax.members.items():
            if name in self.source.variables and name not in self.source.field_names:
                lines.append(self._describe_variable(name))
            elif name not in self.source.variables:
                lines += [
                    f"{name} = {self._describe(item)}"
                    for item in self.source.member(
                        name, may_be_method=may_be_method, is_inherited=name in syntax.inherited
                    )
                ]
        return lines

    def _describe_keywords(self) -> Iterator[str]:
        """Yield the position of each parameter that a call may pass by name."""
        for number, code in enumerate(self.code):
            for position, name in enumerate(self.source.syntax(code).parameters):
                if name in self.keywords:
                    yield f"#{number} takes {name} at {position}"

    def _describe_variable(self, name: str) -> str:
        if name in self.variables:
            return f"${self.variables.index(name)}"
        self.variables.append(name)
        [declaration] = self.source.member(name)
        parts = list(_observable_types(declaration))
        if self.follows_monitors:
            parts += self.source.monitor_parts(name)
        return "$" + self._describe(parts)

    def _describe(self, value: Any) -> str:
        """Describe a value. A flat description gives each object a number, and lists it once."""
        if not self.is_flat or isinstance(value, int | float | str | None):
            return self._describe_nested(value)
        if id(value) not in self.numbers:
            self.numbers[id(value)] = len(self.numbers), value
            self.undescribed.append(value)
            # An outer call is already listing the objects, unless this is the first.
            if len(self.undescribed) == 1:
                text = "; ".join(self._describe_nested(item) for item in self.undescribed)  # the list grows
                self.undescribed.clear()
                return text
        return f"@{self.numbers[id(value)][0]}"

    def _describe_nested(self, value: Any) -> str:
        if (attributes := function_attributes(value)) and not self._is_known(value):
            return self._describe_object(value) + self._describe_value(value) + self._describe(attributes)
        # A subclass of a built-in type also has methods and attributes.
        owner = self._describe_object(value) if _extends_builtin(value) else ""
        return owner + self._describe_value(value)

    def _describe_value(self, value: Any) -> str:
        match value:
            case enum.Enum():
                return f"{self._describe_object(value)} {value.name}" + (
                    f"={value.value!r}" if isinstance(value, int | str) else ""
                )
            case str() | PurePath() if self._is_in_folder(value):
                return "<folder>" + ascii(str(value).removeprefix(str(self.source.folder)))
            case None | int() | float() | str() | bytes() | range() | Fraction() | EllipsisType():
                return ascii(value)
            case enum.EnumMeta():
                return f"enum{self._describe(dict(value.__members__))}"
            case tuple() | list():
                # A named tuple also has attributes.
                owner = "" if type(value) in (tuple, list) else self._describe_object(value)
                return f"{owner}({', '.join(map(self._describe, value))})"
            case Mapping():
                return f"map{self._describe(list(value.items()))}"
            case set() | frozenset():
                return f"set{self._describe(sorted(value, key=_sort_key))}"
            case FunctionType() | CodeSlice():
                return self._describe_function(value)
            case staticmethod() | classmethod():
                return self._describe(value.__func__)
            case MethodType():
                return self._describe((value.__self__, value.__func__))
            case property():
                return self._describe(value.fget)
            case functools.partial():
                return self._describe((value.func, value.args, value.keywords))
            case BuiltinFunctionType() | MethodWrapperType() if self._has_new_receiver(value):
                return value.__name__ + self._describe([value.__self__])
            case BuiltinFunctionType():
                return value.__name__
        return self._describe_model_part(value)

    def _describe_model_part(self, value: Any) -> str:
        match value:
            case Param():
                # Its value belongs to the claim's scope.
                return f"parameter {value}"
            case BinaryExpression():
                return value.function.__name__ + self._describe((value.left, value.right))
            case Declaration():
                fields = {name: vars(value)[name] for name in DECLARATION_FIELDS if name in vars(value)}
                if (
                    self.source.is_stored
                    and isinstance(value, Node)
                    and value.keeps_default_names
                    and isinstance(value.n, NodeCount)
                ):
                    # Up to version 1.3, this count was no parameter.
                    fields["n"] = value.n.default
                # `isinstance` tells records with equal fields apart.
                name = value.name if isinstance(value, Record) and not value.is_variable else None
                return type(value).__name__ + self._describe((name, fields))
            case ActionDeclaration():
                return self._describe((value.body, value.message, dict(value.arguments), dict(value.contents)))
            case Property():
                return self._describe_property(value)
            case Fingerprinted() if not value.steps:
                # Baselines of version 5 depend on this form.
                return self._describe_object(value) + self._describe([value.variables])
            case Fingerprinted():
                return self._describe((value.digest, value.variables, value.steps))
            case Formula():
                return self._describe((value.operator, value.parts))
            case Type():
                return canonical_type(value)
            case NodeValue():
                return former_text(value)
            case Compound():
                return repr(value)
        if dataclasses.is_dataclass(value) and not isinstance(value, type):
            return self._describe_object(value) + self._describe(self._dataclass_parts(value))
        # Native code can read these objects without naming an attribute, as a loop or `get_args` does.
        if (items := contained_values(value)) is not None:
            return self._describe_object(value) + self._describe(items)
        if self.source.covers_compared_values and (state := hidden_state(value)) is not None:
            is_new = not self._is_known(value)
            return self._describe_object(value) + (self._describe(state) if is_new else "")
        return self._describe_standard_value(value) if _is_standard_value(value) else self._describe_object(value)

    def _dataclass_parts(self, value: Any) -> list[Any]:
        """Return the class and the fields, which `==` reads without naming them."""
        values = [getattr(value, part.name) for part in dataclasses.fields(value)]
        if self.source.covers_compared_values and not has_quorate_class(value):
            return [type(value), *values, *uncompared_fields(value)]
        # In Quorate's own classes, a text or a path may name the machine.
        return [item for item in values if not isinstance(item, str | PurePath)]

    def _is_in_folder(self, path: str | PurePath) -> bool:
        """Return True for a path in the model's folder. Its start differs between two checkouts of a project."""
        return self.source.covers_compared_values and PurePath(path).is_relative_to(self.source.folder)

    def _has_new_receiver(self, method: BuiltinFunctionType | MethodWrapperType) -> bool:
        """Return True for a constant such as `TABLE.get`, which code calls without naming `TABLE`."""
        receiver = method.__self__
        return not isinstance(receiver, type | ModuleType | None) and not self._is_known(receiver)

    def _describe_standard_value(self, value: Any) -> str:
        """Describe an object by its `repr`, or by its parts if that text is incomplete or varies between runs."""
        is_new = not self._is_known(value)
        label = self._describe_object(value)
        if isinstance(value, re.Pattern):
            return label + self._describe((value.pattern, value.flags))
        text = ascii(value)
        # Braces may enclose a set, whose order depends on the hash seed.
        if " at 0x" not in text and "{" not in text:
            return label + text
        parts = getattr(value, "__dict__", None) or gc.get_referents(value)
        has_content = is_new and parts and not isinstance(value, MethodWrapperType)
        return label + self._describe((type(value).__name__, parts)) if has_content else label

    def _describe_property(self, prop: Property) -> str:
        # Quantified arguments are passed by name, so each predicate is described with their positions.
        names = [name for name, _ in prop.each]
        positions = [
            [atom.__code__.co_varnames.index(name) if name in atom.__code__.co_varnames else None for name in names]
            for atom in prop.conditions
        ]
        parts: list[Any] = [prop.kind, prop.predicate, prop.formula, [kind for _, kind in prop.each], positions]
        if isinstance(prop, Linearizability):
            parts += [prop.sequential, self.source.member("_apply")]
        if isinstance(prop, Refinement):
            self.reads_parameters = True
            parts += self.source.refinement_parts(prop)
        return self._describe(parts)

    def _describe_function(self, code: FunctionType | CodeSlice) -> str:
        if isinstance(code, FunctionType) and (_is_library_code(code) or self.source.tree(code) is None):
            return code.__name__
        if isinstance(code, FunctionType) and self.only not in (None, code):
            self.skipped[code] = None
            return code.__name__
        if code not in self.code:
            self.code.append(code)
        return f"#{self.code.index(code)}"

    def _is_known(self, value: Any) -> bool:
        return any(value is known for known in self.objects)

    def _describe_object(self, value: Any) -> str:
        if not self._is_known(value):
            self.objects.append(value)
            if hidden := self.source.hidden_code(value):
                return f"object {len(self.objects) - 1} {self._describe(hidden)}"
        return f"object {next(number for number, known in enumerate(self.objects) if value is known)}"


def _has_library_class(value: Any) -> bool:
    return is_library_module(sys.modules.get(type(value).__module__))


def _extends_builtin(value: Any) -> bool:
    """Return True for an instance of a user's subclass of a number, a string, a mapping or a set."""
    is_builtin = isinstance(value, int | float | str | bytes | Fraction | Mapping | set | frozenset)
    return is_builtin and not isinstance(value, enum.Enum) and not _has_library_class(value)


def _is_standard_value(value: Any) -> bool:
    """Return True for a value of the standard library, such as `Literal[3]`, unless it is a path."""
    is_standard = type(value).__module__.partition(".")[0] in sys.stdlib_module_names
    return is_standard and not isinstance(value, type | ModuleType | PurePath)


def _observable_types(part: Any) -> Iterator[Any]:
    """Yield the parts of a variable's type that affect code that reads it: the keys of maps, and numeric enums."""
    match part:
        case Members() if issubclass(part.members, int):
            yield part.members
        case Declaration():
            yield from filter(None, [vars(part).get("key_type")])
            yield from _observable_types([vars(part).get(name) for name in DECLARATION_FIELDS])
        case dict() | list() | tuple():
            for item in part.values() if isinstance(part, dict) else part:
                yield from _observable_types(item)


def _enums(part: Any) -> Iterator[type[enum.Enum]]:
    match part:
        case Members():
            yield part.members
        case Declaration():
            yield from _enums([vars(part).get(name) for name in DECLARATION_FIELDS])
        case dict() | list() | tuple():
            for item in part.values() if isinstance(part, dict) else part:
                yield from _enums(item)


def _has_default_values(members: type[enum.Enum]) -> bool:
    values = [member.value for member in members]
    return all(isinstance(value, str) for value in values) or values == list(range(1, len(values) + 1))


def _sort_key(value: Any) -> str:
    """Return a sort key that does not depend on the iteration order of nested sets."""
    if isinstance(value, frozenset):
        return repr(sorted(map(_sort_key, value)))
    return repr(list(map(_sort_key, value))) if isinstance(value, tuple) else repr(value)


def _has_own_attribute(owner: Any, name: str) -> bool:
    # Enum members expose their siblings as attributes only in some Python versions.
    is_sibling = isinstance(owner, enum.Enum) and name in type(owner).__members__
    is_tuple_method = isinstance(owner, tuple) and isinstance(getattr(owner, name, None), BuiltinFunctionType)
    return not is_sibling and not is_tuple_method and hasattr(owner, name)


def _is_library_code(function: FunctionType) -> bool:
    """Return True for a function of Quorate or of the standard library, which its name identifies."""
    package = (function.__module__ or "").partition(".")[0]
    is_standard = package in sys.stdlib_module_names and not is_user_file(function.__code__.co_filename)
    return generated_tree(function) is None and (package == "quorate" or is_standard)
