"""Arguments that range over what is listed somewhere: `@action(job=queue)`, where `queue` is a state variable, or
`@action(edge=EDGES)` with a table of the module."""

from __future__ import annotations

import enum
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.collections import Bag, Map, Seq, Set
from quorate.language.declarations import Bool, Declaration, Int, Members, Option, Var
from quorate.language.types import Type

COLLECTIONS = (Set, Seq, Bag)
TABLES = (tuple, list, set, frozenset)


@dataclass(frozen=True)
class Contents:
    """A collection of the state: a variable, or what a map has there for earlier arguments (`self.todo[i]`)."""

    variable: Declaration
    keys: tuple[str, ...] = ()
    is_implicit: bool = False
    """True for a bare variable, which had another meaning in earlier releases: see `argument_ranges`."""

    @property
    def type_text(self) -> str:
        """The variable's type as a model would write it, with `...` for what has no name."""
        kind = _plain(self.variable)
        if not kind.is_variable and kind.name:
            return str(kind.name)
        return f"{type(kind).__name__}({kind.element.name or '...'}{'' if isinstance(kind, Set) else ', ...'})"

    @property
    def name(self) -> str:
        """The name of the variable."""
        return self.variable.name or ""

    @property
    def element(self) -> Declaration | None:
        """The type of what is in it; None if it is no collection."""
        kind: Any = _plain(self.variable)
        for _ in self.keys:
            kind = _plain(kind.value_type) if isinstance(kind, Map) else None
        return kind.element if isinstance(kind, COLLECTIONS) else None

    def values(self, state: Mapping[str, Any], kind: Type, arguments: Mapping[str, Any]) -> Iterator[Any]:
        """Its elements in a state, each value once, in the order of their type `kind`."""
        whole = state[self.name]
        for key in self.keys:
            whole = whole[arguments[key]]
        yield from sorted(dict.fromkeys(whole), key=kind.sorting)

    def __str__(self) -> str:
        return self.name + "".join(f"[{key}]" for key in self.keys)


@dataclass(frozen=True)
class Constants:
    """The constants in a tuple, list, set or frozenset of the module."""

    constants: tuple[Any, ...]

    @property
    def element(self) -> Declaration:
        """The least type that has them all. Raises DeclarationError if there is none."""
        return _type_of(self.constants)

    def values(self, state: Mapping[str, Any], kind: Type, arguments: Mapping[str, Any]) -> Iterator[Any]:
        """The constants, each once, in the order of their type `kind`; in any state."""
        yield from sorted(dict.fromkeys(map(kind.check, self.constants)), key=kind.sorting)

    def __str__(self) -> str:
        return f"{sorted(map(repr, self.constants))}"


def _hashable(constant: Any) -> Any:
    """The same constant without lists and sets in it."""
    if type(constant) not in TABLES:
        return constant
    return (tuple if isinstance(constant, tuple | list) else frozenset)(map(_hashable, constant))


def _type_of(constants: Collection[Any]) -> Declaration:
    """The least type that has all of some constants. Raises DeclarationError if there is none."""
    some = [one for one in constants if one is not None]
    if some and len(some) < len(constants):
        return Option(_type_of(some))
    kinds = {type(one) for one in some}
    if kinds == {bool}:
        return Bool()
    if kinds == {int}:
        return Int(min(some), max(some))
    if len(kinds) == 1 and issubclass(next(iter(kinds)), enum.Enum):
        return Members(next(iter(kinds)))
    parts = [part for one in some if isinstance(one, TABLES) for part in one]
    if parts and kinds == {tuple}:
        return Seq(_type_of(parts), max(map(len, some)))
    if parts and kinds == {frozenset}:
        return Set(_type_of(parts))
    cure = "take their parts as arguments of their own, and write require((a, b) in TABLE)"
    if str in kinds:
        cure = "make them members of an Enum"
    raise DeclarationError("Q003", "what an argument can be has to be of one type, and so have its parts", cure)


def contents_meant(kind: Any, *, has_state: bool = True) -> Contents | Constants | None:
    """What an argument ranges over, if that is listed: a collection of the state, if there is one yet, or a table."""
    if isinstance(kind, Contents) and not has_state:
        raise DeclarationError("Q003", "a variable has no elements yet in an @init method", "give the argument a type")
    if isinstance(kind, Contents | Constants):
        return kind
    if type(kind) in TABLES and kind:
        return Constants(tuple(map(_hashable, kind)))
    if not has_state:
        return None
    is_variable = isinstance(kind, Declaration) and kind.is_variable
    return Contents(kind, is_implicit=True) if is_variable and isinstance(_plain(kind), COLLECTIONS) else None


def elements(variable: Any) -> Contents:
    """Make an argument range over the current elements of a Set, Seq or Bag: `@action(job=elements(queue))`.

    Raises DeclarationError for anything but a state variable of such a type.
    """
    found = contents_meant(variable)
    if not isinstance(found, Contents):
        cure = "write elements(queue), with a state variable that is a Set, Seq or Bag"
        raise DeclarationError("Q003", "elements takes a collection in the state", cure)
    return Contents(found.variable)


def _plain(kind: Any) -> Any:
    """The type that a variable is declared with."""
    while isinstance(kind, Var):
        kind = kind.of
    return kind
