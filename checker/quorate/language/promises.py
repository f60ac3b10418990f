"""Properties that are written once, for the variables of any model: `mutual_exclusion(holds)`.

`promise` makes them from a rule about values. A model gets a property whose text applies the rule to its own variables,
as if it had been written in the class.
"""

from __future__ import annotations

import functools
import inspect
import typing
from collections.abc import Callable
from types import FunctionType
from typing import Any, ParamSpec

from quorate.data.errors import DeclarationError, Span
from quorate.data.frozen import frozen
from quorate.host.digest import digest
from quorate.language.collections import Map
from quorate.language.declarations import Declaration, Var
from quorate.language.places import declaration
from quorate.language.properties import Property
from quorate.language.source_text import run_text

P = ParamSpec("P")


@frozen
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
    applied: tuple[tuple[Takes, Any], ...]

    def __init__(self, kind: str, rule: FunctionType, applied: tuple[tuple[Takes, Any], ...]) -> None:
        vars(self).update(kind=kind, given=rule.__name__, rule=rule, applied=applied)

    def __set_name__(self, owner: type, name: str) -> None:
        vars(self)["given"] = name

    @functools.cached_property
    def predicate(self) -> Callable[..., bool]:
        """The function that the compiler reads."""
        states = ("old", "new") if self.kind == "step_invariant" else ("self",)
        takes, first = self.applied[0]
        loops, place = "", ""
        if takes.each and isinstance(first, Declaration):
            for level in range(_depth(first)):
                loops += f" for k{level} in {states[0]}.{first.name}{place}"
                place += f"[k{level}]"
        values = [_read(state, takes, given) + place for state in states for takes, given in self.applied]
        call = f"{self.rule.__name__}({', '.join(values)})"
        text = f"def {self.name}({', '.join(states)}):\n    return {f'all({call}{loops})' if loops else call}\n"
        mark = digest(text)[:8]
        scope = run_text(text, f"<{self.name} {mark}>", {})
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
    takes = [hint.__metadata__[0] for hint in list(hints.values())[: len(given)]]
    for one, (name, variable) in zip(takes, given.items(), strict=True):
        _refuse_other(rule.__name__, name, one, variable)
    return Promise(kind, rule, tuple(zip(takes, given.values(), strict=True)))


def _refuse_other(rule: str, name: str, takes: Takes, given: Any) -> None:
    """Raises DeclarationError for what is no variable that fits, and no method either."""
    if isinstance(given, FunctionType):
        return
    if not isinstance(given, Declaration) or not given.is_variable:
        cure = f"give it {takes.words}, or a method that returns one"
        raise DeclarationError("Q020", f"{rule} is given what is no variable for {name}: {given!r}", cure)
    if not takes.fits(given):
        what = f"{rule} is given a variable of another type for {name}"
        raise DeclarationError("Q020", what, f"give it {takes.words}, or a method that returns one")


def _read(state: str, takes: Takes, given: Any) -> str:
    """The text that reads a variable, or calls a method of the model."""
    if isinstance(given, FunctionType):
        return f"{state}.{given.__name__}()"
    variable = f"{state}.{given.name}"
    if takes.members and isinstance(_meant(given), Map):
        return f"{{k for k in {variable} if {variable}[k]}}"
    return variable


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
