"""Expressions of the modelling language that a reader asks for, evaluated in states by native Python.

The compiler looks at an expression first, so that nothing outside the language is ever evaluated.
"""

from __future__ import annotations

import ast
import enum
import linecache
import sys
import types
import warnings
from typing import Any

from quorate.compiler import ir
from quorate.compiler.ir_walk import nodes
from quorate.compiler.lowering.bodies import BodyLowerer
from quorate.compiler.lowering.scope import Self, SharedScope
from quorate.compiler.source import Sources
from quorate.data.errors import LoadError, UsageError
from quorate.data.trace import Data, Fault
from quorate.host.digest import digest
from quorate.language.model import Model
from quorate.language.runtime_errors import fault_of
from quorate.language.state import State, data_of
from quorate.language.types import (
    EnumType,
    IntType,
    Mixed,
    ModelFault,
    NodeType,
    NodeValue,
    SetValue,
    canonical,
    order,
)

MODEL_NAMES = ("m", "self")
"""What an expression may call the model."""

SHOWN = 100
"""How many characters of an expression an error shows."""

LARGEST = 2**61
FARTHEST = 1000
"""The most places by which a number is shifted: native integers have no end, and memory has."""


class StateExpression:
    """An expression such as `m.term[s1] > 1` or `{i for i in m.Server if m.role[i] == m.Role.LEADER}`.

    The model is `m` (or `self`), and nodes are called as they are printed. Raises UsageError for a text that is no
    expression of the modelling language, or that asks for what the model does not have.
    """

    def __init__(self, model: Model, text: str) -> None:
        self.model, self.text = model, " ".join(text.split())
        self._named = _named(model)
        tree = self._parsed()
        parameters = [*MODEL_NAMES, *self._named]
        source = f"def expression({', '.join(parameters)}):\n    return {self._written(tree)}\n"
        place = f"<expression {digest(source)[:8]}>"
        linecache.cache[place] = (len(source), None, source.splitlines(keepends=True), place)
        self.function = self._function(source, place)
        self._refuse_what_is_outside()

    def value(self, state: State) -> Data | Fault:
        """The value in a state, in data form; a fault where it has none. It may take for ever."""
        try:
            return _as_data(self.function(**self.names(state)))
        except Exception as error:  # noqa: BLE001 - whatever the expression raises is what is reported
            return fault_of(error, self.text, {})

    def names(self, state: State) -> dict[str, Any]:
        """The values of its names in a state, beside those of the model's module."""
        return dict.fromkeys(MODEL_NAMES, self.model.at(state)) | self._named

    def _function(self, source: str, place: str) -> types.FunctionType:
        """The function that returns the expression. Nothing is executed to make it."""
        try:
            with warnings.catch_warnings(action="ignore"):
                compiled = compile(source, place, "exec")
        except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
            reason = error.msg if isinstance(error, SyntaxError) else "it is too deep"
            raise self._refused(f"Python cannot compile it: {reason}", None) from None
        [code] = [constant for constant in compiled.co_consts if isinstance(constant, types.CodeType)]
        module = sys.modules.get(type(self.model).__module__)
        return types.FunctionType(code, {} if module is None else dict(vars(module)))

    def _parsed(self) -> ast.expr:
        """The syntax tree. What begins and ends with two underscores belongs to Python, and to no model."""
        try:
            # Python's own remarks are for files; the compiler has better ones
            with warnings.catch_warnings(action="ignore"):
                tree = ast.parse(self.text, mode="eval").body
        except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
            reason = error.msg if isinstance(error, SyntaxError) else "it is too deep, or holds what is no text"
            raise self._refused(
                f"Python cannot read it: {reason}", "write it as in a property: m.term[s1] > 1"
            ) from None
        for node in ast.walk(tree):
            name = node.attr if isinstance(node, ast.Attribute) else node.id if isinstance(node, ast.Name) else ""
            if name.startswith("_"):
                raise self._refused(f"{name} is no part of a model", None)
        return tree

    def _written(self, tree: ast.expr) -> str:
        """The expression on one line, without its comments."""
        try:
            return ast.unparse(tree)
        except RecursionError:
            raise self._refused("it is too deep", None) from None

    def _refuse_what_is_outside(self) -> None:
        """Have the compiler look at the expression. Raises UsageError with the first mistake."""
        shared = SharedScope(self.model, Sources())
        lowerer = BodyLowerer(shared, pure=True)

        def build() -> Any:
            scope = lowerer.scope
            body = scope.function.tree.body[0]
            assert isinstance(body, ast.Return)
            assert body.value is not None
            scope.names |= dict.fromkeys(MODEL_NAMES, Self(0))
            for name, value in self._named.items():
                kind = value._type if isinstance(value, NodeValue) else EnumType(type(value))
                scope.names[name] = ir.Local(kind, lowerer.slot(kind))
            expression = lowerer.value(body.value)
            if any(_shifts_far(part) for part in nodes(expression)):
                raise lowerer.mistake("Q305", f"it shifts a number by more than {FARTHEST} places", body.value)
            return expression

        try:
            lowerer.settle(self.function, build)
        except (LoadError, RecursionError) as error:
            reason = error.message if isinstance(error, LoadError) else "it is too deep"
            raise self._refused(reason, None) from None
        for diagnostic in shared.diagnostics:
            hint = diagnostic.hint
            if diagnostic.code == "Q203" and not (hint or "").startswith("did you mean"):
                # who types an expression does not want to declare anything
                hint = f"the variables of the model are {', '.join(self.model.variables)}"
            raise self._refused(diagnostic.message, hint)

    def _refused(self, reason: str, hint: str | None) -> UsageError:
        text = self.text if len(self.text) <= SHOWN else f"{self.text[: SHOWN - 1]}…"
        return UsageError(f"{text} cannot be evaluated: {reason}", hint=hint)


def _shifts_far(part: Any) -> bool:
    if not isinstance(part, ir.Operate) or part.operator != "lshift":
        return False
    places = part.arguments[1].type
    return isinstance(places, IntType) and places.hi > FARTHEST


def _named(model: Model) -> dict[str, Any]:
    """The nodes of a model, and the members of its enumerations, by the names that they are printed with. Of two with
    one name the first is meant, and instead of a member what the model's file calls so."""
    file = vars(sys.modules.get(type(model).__module__, types.ModuleType("")))
    nodes = [value for kind in model.types.values() if isinstance(kind, NodeType) for value in kind.values()]
    written = [*file.values(), *(value for owner in type(model).__mro__ for value in vars(owner).values())]
    members = [member for one in written if isinstance(one, type) and issubclass(one, enum.Enum) for member in one]
    names = [*((repr(node), node) for node in nodes), *((one.name, one) for one in members if one.name not in file)]
    return dict(reversed([(name, value) for name, value in names if name.isidentifier() and name not in MODEL_NAMES]))


def _as_data(value: Any) -> Data:
    """A value in data form, also of the collections that a state cannot hold as they are."""
    match value:
        case int() if abs(value) > LARGEST:
            raise ModelFault("overflow", "it is beyond 2**61")
        case SetValue(_type=Mixed()) | set() | frozenset():
            # in the order that a set of the language has
            return {"#set": [_as_data(item) for item in sorted(value, key=lambda item: order(canonical(item)))]}
        case list() | tuple():
            return [_as_data(item) for item in value]
        case dict():
            return {"#map": [[_as_data(key), _as_data(item)] for key, item in value.items()]}
        case enum.Enum():
            return value.name
    return data_of(value)
