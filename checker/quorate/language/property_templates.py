"""Properties that are written once, for the variables of any model: `mutual_exclusion(holds)`.

`promise` makes them from a rule about values. A model gets a property whose text applies the rule to its own variables,
as if it had been written in the class.
"""

from __future__ import annotations

import ast
import functools
import inspect
import typing
from collections.abc import Callable
from dataclasses import dataclass
from types import FunctionType
from typing import Any, ParamSpec

from quorate.data.errors import DeclarationError, Span
from quorate.language.collections import Map
from quorate.language.declarations import Declaration, Var
from quorate.language.properties.base import Property
from quorate.language.reserved_names import refused
from quorate.language.source.locations import declaration
from quorate.language.transform import property_templates as templates
from quorate.language.transform.modules import GeneratedModule
from quorate.language.transform.syntax import call, generator, item, load

P = ParamSpec("P")


@dataclass(frozen=True)
class Takes:
    """What a rule takes for a parameter, as its annotation says: `Annotated[Any, Takes("a Set", (Set,))]`.

    `of` are the declarations that fit: classes, and for a map a pair of `Map` and what its values are. With `each` the
    rule is about one value, and a map of such values has to keep it for each of them. With `members` a map to Bool
    stands for the set of its keys that are true.
    """

    words: str
    of: tuple[Any, ...]
    each: bool = False
    members: bool = False

    def fits(self, given: Declaration) -> bool:
        """True if a rule can take the variable."""
        inner = _innermost(given) if self.each else given
        return any(_is(inner, one) for one in self.of)


class Promise(Property):
    """A property that applies a rule to variables. They get their names when their class is complete, so its text is
    made when it is first asked for."""

    rule: FunctionType
    applied: dict[str, tuple[Takes, Any]]
    """The variable or method for each parameter of the rule that was given one."""

    def __init__(self, kind: str, rule: FunctionType, applied: dict[str, tuple[Takes, Any]]) -> None:
        vars(self).update(kind=kind, given=rule.__name__, rule=rule, applied=applied)

    def __set_name__(self, owner: type, name: str) -> None:
        vars(self)["given"] = name

    @functools.cached_property
    def predicate(self) -> Callable[..., bool]:
        """The function that the compiler reads."""
        states = ("old", "new") if self.kind == "step_invariant" else ("self",)
        variables = self.applied
        parameters = list(inspect.signature(self.rule).parameters.values())
        by_keyword = len(states) == 1 and any(
            name != parameter.name or parameter.kind is parameter.KEYWORD_ONLY
            for name, parameter in zip(variables, parameters, strict=False)
        )
        values = [_read(state, *argument) for state in states for argument in variables.values()]
        rule = load(self.rule.__name__)
        condition = call(rule, **dict(zip(variables, values, strict=True))) if by_keyword else call(rule, *values)
        if loops := _loops(states[0], *max(variables.values(), key=lambda argument: _levels(*argument))):
            condition = call(load("all"), generator(condition, loops))
        definition = templates.predicate.statements(NAME=self.name, STATES=states, CONDITION=condition)
        scope = GeneratedModule(self.name, {}).run(definition)
        made: FunctionType = scope[self.name]
        # the property may have the name of its rule, which is what its text means
        scope[self.rule.__name__] = self.rule
        made.__doc__ = _claim(self.rule)
        return made

    def place_in(self, model: Any) -> Span | None:
        """Where the class of a model declares it, or lists it."""
        listed = "lemmas" if self in model.model_lemmas() else "properties"
        found = declaration(model, self.name) or declaration(model, listed)
        return None if found is None else found.span()

    def overridden_by(self, predicate: Callable[..., bool]) -> Property:
        return Property(self.kind, predicate, given=self.name)


def promise(kind: str) -> Callable[[Callable[P, bool]], Callable[P, Property]]:
    """Make a function that takes variables of a model, and returns a property of that kind, of a rule about values.

    Each parameter of the rule is annotated with what it takes. The first paragraph of its docstring is what the
    property claims.
    """

    def decorate(rule: Callable[P, bool]) -> Callable[P, Property]:
        def make(*values: P.args, **named: P.kwargs) -> Property:
            return _applied(kind, rule, signature, values, named)

        functools.update_wrapper(make, rule)
        signature = inspect.signature(rule).replace(return_annotation="Property")
        vars(make)["__signature__"] = signature
        return make

    return decorate


def promise_of_steps(rule: Callable[[Any, Any], bool]) -> Callable[[Any], Property]:
    """The same for a rule about each step: it is given the old and the new value of one variable."""

    def make(variable: Any) -> Property:
        return _applied("step_invariant", rule, signature, (variable,), {})

    signature = inspect.signature(make)
    functools.update_wrapper(make, rule)
    vars(make)["__signature__"] = signature
    return make


def _applied(
    kind: str, rule: Any, signature: inspect.Signature, values: tuple[Any, ...], named: dict[str, Any]
) -> Property:
    """The property. Raises DeclarationError if it is given other variables than the rule takes."""
    try:
        given = signature.bind(*values, **named).arguments
    except TypeError:
        wanted = ", ".join(signature.parameters)
        what = f"{rule.__name__} takes {len(signature.parameters)} of the model's variables"
        raise DeclarationError("Q020", what, f"write {rule.__name__}({wanted})") from None
    hints = typing.get_type_hints(rule, include_extras=True)
    applied = {}
    for name, variable in given.items():
        # the one variable of a rule about steps is described by the rule's first parameter
        parameter = name if name in inspect.signature(rule).parameters else next(iter(hints), name)
        takes = next((t for t in getattr(hints.get(parameter), "__metadata__", ()) if isinstance(t, Takes)), None)
        if takes is None:
            what = f"the parameter {name} of {rule.__name__} does not say what it takes"
            raise DeclarationError("Q020", what, "annotate it with Annotated[Any, Takes(...)]")
        _refuse_other(rule.__name__, name, takes, variable)
        applied[name] = takes, variable
    if len({_levels(*argument) for argument in applied.values()} - {0}) > 1:
        what = f"{rule.__name__} is given maps of different depths"
        raise DeclarationError("Q020", what, "give it maps with the same keys, or methods that return one value")
    return Promise(kind, rule, applied)


def refuse_reshaped_variables(model: Any) -> None:
    """Raise LoadError if a class redeclares a variable so that an inherited property template would misread it."""
    listed = [value for value in (model.properties, model.lemmas) if isinstance(value, list | tuple)]
    for prop in [*model._declarations(Promise).values(), *(entry for entries in listed for entry in entries)]:
        for takes, given in prop.applied.values() if isinstance(prop, Promise) else ():
            current = model.lookup(given.name) if isinstance(given, Declaration) and given.name else None
            if isinstance(current, Declaration) and _shape(takes, current) != _shape(takes, given):
                what = f"{prop.name} was declared for another type of {given.name}"
                cure = f"declare {prop.rule.__name__}(...) again in {model.__name__}"
                raise refused(model, "Q020", what, given.name, cure)


def _shape(takes: Takes, variable: Declaration) -> tuple[int, bool, bool]:
    """Return all that the generated predicate assumes about the type of a variable."""
    return _levels(takes, variable), takes.members and isinstance(_meant(variable), Map), takes.fits(variable)


def _refuse_other(rule: str, name: str, takes: Takes, given: Any) -> None:
    """Raises DeclarationError for what is no variable that fits, and no method either."""
    if isinstance(given, FunctionType) and given.__name__.isidentifier():
        return
    if not isinstance(given, Declaration) or not given.is_variable:
        cure = f"give it {takes.words}, or a method that returns one"
        raise DeclarationError("Q020", f"{rule} is given what is no variable for {name}: {given!r}", cure)
    if not takes.fits(given):
        what = f"{rule} is given a variable of another type for {name}"
        raise DeclarationError("Q020", what, f"give it {takes.words}, or a method that returns one")


def _read(state: str, takes: Takes, given: Any) -> ast.expr:
    """Return the argument of a rule: a variable, its entry for the keys of `_loops`, or the result of a method."""
    if isinstance(given, FunctionType):
        return call(load(state, given.__name__))
    value = load(state, given.name)
    for level in range(_levels(takes, given)):
        value = item(value, load(f"k{level}"))
    if takes.members and not takes.each and isinstance(_meant(given), Map):
        return templates.members.expression(MAP=value)
    return value


def _loops(state: str, takes: Takes, given: Any) -> list[tuple[str, ast.expr]]:
    """Return the loops over the keys of the maps to whose values a rule applies."""
    loops: list[tuple[str, ast.expr]] = []
    for level in range(_levels(takes, given)):
        loops.append((f"k{level}", item(loops[-1][1], load(loops[-1][0])) if loops else load(state, given.name)))
    return loops


def _levels(takes: Takes, given: Any) -> int:
    """Return the number of maps around the values to which a rule applies one by one."""
    return _depth(given) if takes.each and isinstance(given, Declaration) else 0


def _claim(rule: Callable[..., bool]) -> str:
    return " ".join((rule.__doc__ or "").split("\n\n")[0].split())


def _is(declared: Declaration, wanted: Any) -> bool:
    """True if a declaration is of a class; a tuple is a map and what its values are."""
    meant = _meant(declared)
    if isinstance(wanted, tuple):
        return isinstance(meant, wanted[0]) and _is(meant.value_type, wanted[1])
    return isinstance(meant, wanted)


def _meant(declared: Declaration) -> Declaration:
    """The type of a variable that names it: `Var(T, init=...)`."""
    return _meant(declared.of) if isinstance(declared, Var) else declared


def _innermost(declared: Declaration) -> Declaration:
    meant = _meant(declared)
    return _innermost(meant.value_type) if isinstance(meant, Map) else meant


def _depth(declared: Declaration) -> int:
    """In how many maps the values of a variable are."""
    meant = _meant(declared)
    return 1 + _depth(meant.value_type) if isinstance(meant, Map) else 0
