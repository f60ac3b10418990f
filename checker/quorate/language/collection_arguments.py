"""Action arguments that range over a state collection (`job=queue`) or a table of constants (`edge=EDGES`)."""

import enum
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import DeclarationError
from quorate.language.collections import Bag, Map, Seq, Set
from quorate.language.declarations import Bool, Declaration, Int, Members, Option, unwrap_var
from quorate.language.type_forms.string_types import string_enum
from quorate.language.types import Type

COLLECTIONS = (Set, Seq, Bag)
TABLE_TYPES = (tuple, list, set, frozenset)


@dataclass(frozen=True)
class StateDomain:
    """An argument's domain: the elements of a variable, or of a map entry keyed by earlier arguments (`todo[i]`)."""

    variable: Declaration
    keys: tuple[str, ...] = ()
    is_implicit: bool = False
    """True if written without `elements()`. The meaning is the same, but baselines record it in a fingerprint."""

    @property
    def name(self) -> str:
        return self.variable.name or ""

    @property
    def element(self) -> Declaration | None:
        """The element type, or None if the variable or map entry is not a collection."""
        kind: Any = unwrap_var(self.variable)
        for _ in self.keys:
            kind = unwrap_var(kind.value_type) if isinstance(kind, Map) else None
        return kind.element if isinstance(kind, COLLECTIONS) else None

    def values(self, state: Mapping[str, Any], kind: Type, arguments: Mapping[str, Any]) -> Iterator[Any]:
        """Yield the distinct elements in `state`, in the order of the element type `kind`."""
        collection = state[self.name]
        for key in self.keys:
            collection = collection[arguments[key]]
        yield from sorted(dict.fromkeys(collection), key=kind.sort_key)

    def __str__(self) -> str:
        return self.name + "".join(f"[{key}]" for key in self.keys)


@dataclass(frozen=True)
class ConstantsDomain:
    """The values that an action argument ranges over, given as a tuple, list or set of constants."""

    constants: tuple[Any, ...]

    @property
    def element(self) -> Declaration:
        """The smallest type that contains all the constants. Raises DeclarationError if none exists."""
        return _infer_type(self.constants)

    def values(self, state: Mapping[str, Any], kind: Type, arguments: Mapping[str, Any]) -> Iterator[Any]:
        """Yield the distinct constants in the order of their type `kind`, regardless of the state."""
        yield from sorted(dict.fromkeys(map(kind.check, self.constants)), key=kind.sort_key)

    def __str__(self) -> str:
        return f"{sorted(map(repr, self.constants))}"


def _freeze(constant: Any) -> Any:
    """Recursively convert lists to tuples and sets to frozensets."""
    if type(constant) not in TABLE_TYPES:
        return constant
    return (tuple if isinstance(constant, tuple | list) else frozenset)(map(_freeze, constant))


def _infer_type(constants: Collection[Any]) -> Declaration:
    """Return the smallest type that contains all the constants. Raise DeclarationError if none exists."""
    present = [value for value in constants if value is not None]
    if present and len(present) < len(constants):
        return Option(_infer_type(present))
    kinds = {type(value) for value in present}
    if kinds == {bool}:
        return Bool()
    if kinds == {int}:
        return Int(min(present), max(present))
    if kinds == {str}:
        return Members(string_enum(tuple(sorted(set(present)))))
    if len(kinds) == 1 and issubclass(next(iter(kinds)), enum.Enum):
        return Members(next(iter(kinds)))
    parts = [part for value in present if isinstance(value, TABLE_TYPES) for part in value]
    if parts and kinds == {tuple}:
        return Seq(_infer_type(parts), max(map(len, present)))
    if parts and kinds == {frozenset}:
        return Set(_infer_type(parts))
    hint = "declare one argument per element, and write require((a, b) in TABLE)"
    raise DeclarationError("Q003", "cannot infer a single type for the values of an argument", hint)


def as_domain(kind: Any, *, has_state: bool = True) -> StateDomain | ConstantsDomain | None:
    """Return the domain for a collection variable or constant table, or None for an ordinary type."""
    if isinstance(kind, StateDomain) and not has_state:
        hint = "give the argument a type"
        raise DeclarationError("Q003", "an @init argument cannot range over a state variable", hint)
    if isinstance(kind, StateDomain | ConstantsDomain):
        return kind
    if type(kind) in TABLE_TYPES and kind:
        return ConstantsDomain(tuple(map(_freeze, kind)))
    if not has_state:
        return None
    is_variable = isinstance(kind, Declaration) and kind.is_variable
    return StateDomain(kind, is_implicit=True) if is_variable and isinstance(unwrap_var(kind), COLLECTIONS) else None


def elements(variable: Any) -> StateDomain:
    """Make an argument range over the current elements of a collection: `@action(job=elements(queue))`.

    Raises DeclarationError unless `variable` is a state variable of type Set, Seq or Bag.
    """
    domain = as_domain(variable)
    if not isinstance(domain, StateDomain):
        hint = "write elements(queue), with a state variable that is a Set, Seq or Bag"
        raise DeclarationError("Q003", "elements() needs a collection variable", hint)
    return StateDomain(domain.variable)
