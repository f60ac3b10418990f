"""Property templates: reusable properties over the variables of any model, such as `mutual_exclusion(holds)`.

`property_template` builds a template from a rule, which is a predicate on plain values. Instantiating the template
generates a property that applies the rule to the model's variables, as if it were written in the class body.
"""

import ast
import functools
import inspect
import typing
from collections.abc import Callable
from dataclasses import dataclass
from types import FunctionType
from typing import Any

from quorate.data.errors import DeclarationError, Span
from quorate.data.property_kinds import PropertyKind, state_count
from quorate.language.collections import Map
from quorate.language.declarations import Declaration, unwrap_var
from quorate.language.properties.base import Property
from quorate.language.reserved_names import error_at
from quorate.language.source.locations import find_declaration
from quorate.language.transform import property_templates as templates
from quorate.language.transform.modules import GeneratedModule
from quorate.language.transform.syntax import call, generator, load, subscript


@dataclass(frozen=True)
class Takes:
    """The variable types that a rule's parameter accepts: `Annotated[Any, Takes("a Set", (Set,))]`.

    `of` lists declaration classes, or `(Map, value class)` pairs. With `each`, the rule takes one value and is applied
    to every value of a map. With `members`, a map to Bool is passed as the set of its true keys.
    """

    description: str
    of: tuple[Any, ...]
    each: bool = False
    members: bool = False

    def matches(self, variable: Declaration) -> bool:
        inner = _leaf_type(variable) if self.each else variable
        return any(_matches_pattern(inner, pattern) for pattern in self.of)


class TemplateProperty(Property):
    """A property created by applying a template, such as `mutual_exclusion`, to specific variables."""

    rule: FunctionType
    applied: dict[str, tuple[Takes, Any]]
    """The variable or method bound to each supplied parameter of the rule."""

    def __init__(self, kind: PropertyKind, rule: FunctionType, applied: dict[str, tuple[Takes, Any]]) -> None:
        vars(self).update(kind=kind, given=rule.__name__, rule=rule, applied=applied)
        self.__post_init__()

    def __set_name__(self, owner: type, name: str) -> None:
        vars(self)["given"] = name

    @functools.cached_property
    def predicate(self) -> Callable[..., bool]:
        """The predicate for the compiler, generated lazily because variables are unnamed until the class exists."""
        states = ("old", "new") if state_count(self.kind) == 2 else ("self",)
        variables = self.applied
        parameters = list(inspect.signature(self.rule).parameters.values())
        by_keyword = len(states) == 1 and any(
            name != parameter.name or parameter.kind is parameter.KEYWORD_ONLY
            for name, parameter in zip(variables, parameters, strict=False)
        )
        values = [_argument_ast(state, *argument) for state in states for argument in variables.values()]
        rule = load(self.rule.__name__)
        condition = call(rule, **dict(zip(variables, values, strict=True))) if by_keyword else call(rule, *values)
        if loops := _key_loops(states[0], *max(variables.values(), key=lambda argument: _loop_depth(*argument))):
            condition = call(load("all"), generator(condition, loops))
        definition = templates.predicate.statements(NAME=self.name, STATES=states, CONDITION=condition)
        scope = GeneratedModule(self.name, {}).execute(definition)
        function: FunctionType = scope[self.name]
        # The property may have the same name as its rule, and the generated code must call the rule.
        scope[self.rule.__name__] = self.rule
        function.__doc__ = _doc_summary(self.rule)
        return function

    def span_in(self, model: Any) -> Span | None:
        """Return the source span where `model` declares or lists this property."""
        list_name = "lemmas" if self in model._meta.model_lemmas() else "properties"
        assignment = find_declaration(model, self.name) or find_declaration(model, list_name)
        return None if assignment is None else assignment.span()

    def overridden_by(self, predicate: Callable[..., bool]) -> Property:
        return Property(self.kind, predicate, given=self.name)


def property_template[**P](kind: PropertyKind) -> Callable[[Callable[P, bool]], Callable[P, Property]]:
    """Return a decorator that turns a rule into a template for properties of the given `kind`.

    Each parameter of the rule must be annotated with `Takes`. The first paragraph of the rule's docstring becomes the
    property's description.
    """

    def decorate(rule: Callable[P, bool]) -> Callable[P, Property]:
        def instantiate(*args: P.args, **kwargs: P.kwargs) -> Property:
            return _instantiate_template(kind, rule, signature, args, kwargs)

        functools.update_wrapper(instantiate, rule)
        signature = inspect.signature(rule).replace(return_annotation="Property")
        vars(instantiate)["__signature__"] = signature
        return instantiate

    return decorate


def step_property_template(rule: Callable[[Any, Any], bool]) -> Callable[[Any], Property]:
    """Turn a predicate on a variable's old and new value into a reusable template for step invariants."""

    def instantiate(variable: Any) -> Property:
        return _instantiate_template("step_invariant", rule, signature, (variable,), {})

    signature = inspect.signature(instantiate)
    functools.update_wrapper(instantiate, rule)
    vars(instantiate)["__signature__"] = signature
    return instantiate


def _instantiate_template(
    kind: PropertyKind, rule: Any, signature: inspect.Signature, args: tuple[Any, ...], kwargs: dict[str, Any]
) -> Property:
    """Bind variables to a rule's parameters. Raise DeclarationError if their number or types do not match."""
    try:
        arguments = signature.bind(*args, **kwargs).arguments
    except TypeError:
        expected = ", ".join(signature.parameters)
        msg = f"{rule.__name__} takes {len(signature.parameters)} of the model's variables"
        raise DeclarationError("Q020", msg, f"write {rule.__name__}({expected})") from None
    hints = typing.get_type_hints(rule, include_extras=True)
    applied = {}
    for name, variable in arguments.items():
        # For a step template, the rule's first parameter describes the single variable.
        parameter = name if name in inspect.signature(rule).parameters else next(iter(hints), name)
        takes = next((t for t in getattr(hints.get(parameter), "__metadata__", ()) if isinstance(t, Takes)), None)
        if takes is None:
            msg = f"the parameter {name} of {rule.__name__} has no Takes annotation"
            raise DeclarationError("Q020", msg, "annotate it with Annotated[Any, Takes(...)]")
        _check_argument(rule.__name__, name, takes, variable)
        applied[name] = takes, variable
    if len({_loop_depth(*argument) for argument in applied.values()} - {0}) > 1:
        msg = f"{rule.__name__} received maps of different depths"
        raise DeclarationError("Q020", msg, "give it maps with the same keys, or methods that return one value")
    return TemplateProperty(kind, rule, applied)


def check_template_variables(model: Any) -> None:
    """Raise LoadError if a subclass changes a variable's type in a way that breaks an inherited template property."""
    listed = [value for value in (model.properties, model.lemmas) if isinstance(value, list | tuple)]
    for prop in [*model._declarations(TemplateProperty).values(), *(entry for entries in listed for entry in entries)]:
        for takes, original in prop.applied.values() if isinstance(prop, TemplateProperty) else ():
            current = model._meta.lookup(original.name) if isinstance(original, Declaration) and original.name else None
            if isinstance(current, Declaration) and _assumed_shape(takes, current) != _assumed_shape(takes, original):
                msg = f"{prop.name} was declared for another type of {original.name}"
                hint = f"declare {prop.rule.__name__}(...) again in {model.__name__}"
                raise error_at(model, "Q020", msg, original.name, hint)


def _assumed_shape(takes: Takes, variable: Declaration) -> tuple[int, bool, bool]:
    """Return the facts about a variable's type that a predicate generated from a template relies on."""
    return (
        _loop_depth(takes, variable),
        takes.members and isinstance(unwrap_var(variable), Map),
        takes.matches(variable),
    )


def _check_argument(rule: str, name: str, takes: Takes, argument: Any) -> None:
    """Raise DeclarationError unless `argument` is a named method or a variable of an accepted type."""
    if isinstance(argument, FunctionType) and argument.__name__.isidentifier():
        return
    hint = f"give it {takes.description}, or a method that returns one"
    if not isinstance(argument, Declaration) or not argument.is_variable:
        raise DeclarationError("Q020", f"{rule} needs a state variable for {name}, not {argument!r}", hint)
    if not takes.matches(argument):
        raise DeclarationError("Q020", f"{rule} received a variable of the wrong type for {name}", hint)


def _argument_ast(state: str, takes: Takes, argument: Any) -> ast.expr:
    """Build the AST of one argument to a template's predicate: a variable, a map entry or a method call."""
    if isinstance(argument, FunctionType):
        return call(load(state, argument.__name__))
    value = load(state, argument.name)
    for level in range(_loop_depth(takes, argument)):
        value = subscript(value, load(f"k{level}"))
    if takes.members and not takes.each and isinstance(unwrap_var(argument), Map):
        return templates.true_keys.expression(MAP=value)
    return value


def _key_loops(state: str, takes: Takes, arg: Any) -> list[tuple[str, ast.expr]]:
    """Build the comprehension loops over the keys of a nested map, so that a template can check each value."""
    loops: list[tuple[str, ast.expr]] = []
    for level in range(_loop_depth(takes, arg)):
        loops.append((f"k{level}", subscript(loops[-1][1], load(loops[-1][0])) if loops else load(state, arg.name)))
    return loops


def _loop_depth(takes: Takes, argument: Any) -> int:
    """Return the number of nested maps whose keys a template's generated predicate loops over."""
    return _map_depth(argument) if takes.each and isinstance(argument, Declaration) else 0


def _doc_summary(rule: Callable[..., bool]) -> str:
    return " ".join((rule.__doc__ or "").split("\n\n")[0].split())


def _matches_pattern(declared: Declaration, pattern: Any) -> bool:
    """Return True if a declaration matches a class or a `(Map, value pattern)` pair."""
    inner = unwrap_var(declared)
    if isinstance(pattern, tuple):
        return isinstance(inner, pattern[0]) and _matches_pattern(inner.value_type, pattern[1])
    return isinstance(inner, pattern)


def _leaf_type(declared: Declaration) -> Declaration:
    inner = unwrap_var(declared)
    return _leaf_type(inner.value_type) if isinstance(inner, Map) else inner


def _map_depth(declared: Declaration) -> int:
    inner = unwrap_var(declared)
    return 1 + _map_depth(inner.value_type) if isinstance(inner, Map) else 0
