"""What can be said at a place of a model's text, in its own words: variables, arguments and names."""

from __future__ import annotations

import enum
import itertools
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, TypeAlias

from quorate.analyses.repair.edits import SWITCH
from quorate.data.trace import GIVEN
from quorate.language.model import Model, own_classes
from quorate.language.params import Expression
from quorate.language.types import (
    BoolType,
    Compound,
    EnumType,
    IntType,
    MapType,
    NetworkType,
    NodeType,
    NodeValue,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
)

Sized: TypeAlias = Iterator[tuple[str, float]]
"""Texts, each with what it costs its reader: about the number of things that it names."""


@dataclass(frozen=True)
class Term:
    """Something that has a value at a place of the text. `size` is what it costs its reader."""

    text: str
    type: Type
    size: float


def type_of(value: Any) -> Type | None:
    """The type of a native value, as narrow as it can be; None for one that no variable can have."""
    match value:
        case bool():
            return BoolType()
        case enum.Enum():
            return EnumType(type(value))
        case int():
            return IntType(value, value)
        case NodeValue() | Compound():
            kind: Type = value._type
            return kind
        case set() | frozenset():
            elements = {type_of(one) for one in value}
            element = elements.pop() if len(elements) == 1 else None
            return None if element is None else SetType(element)
    return None


def _is_fixed(kind: Type) -> bool:
    """True for a number that is declared to be always the same: to speak of it says nothing."""
    return isinstance(kind, IntType) and not isinstance(kind, MetIntType) and kind.lo == kind.hi


class MetIntType(IntType):
    """The numbers that an argument was when its method was called; nobody has said which it may be."""


def alike(one: Type, other: Type) -> bool:
    """True if values of two types may mean the same thing: of numbers, those that count to the same end."""
    for met, kind in ((one, other), (other, one)):
        if isinstance(met, MetIntType) and isinstance(kind, IntType):
            return kind.lo <= met.lo and met.hi <= kind.hi
    if isinstance(one, IntType) and isinstance(other, IntType):
        return (one.hi == other.hi and abs(one.lo - other.lo) <= 1) or one.lo == one.hi
    return one == other


def variables_of_text(model: Model) -> dict[str, Type]:
    """The variables that a model's text declares. What `--faults` adds, or versions are counted with, is none."""
    added = {name for owner in own_classes(type(model)) if "fault_actions" in vars(owner) for name in vars(owner)}
    return {
        name: kind
        for name, kind in model.variables.items()
        if name not in {*added, SWITCH} and not name.startswith(GIVEN)
    }


class Words:
    """What can be said in a method that calls the model `me`, with arguments as in `scope` and these `names`."""

    def __init__(self, model: Model, me: str, scope: Mapping[str, Type], names: Mapping[str, Any]) -> None:
        self.model, self.me = model, me
        self.variables = variables_of_text(model)
        self.enums = self._enums(names)
        self.nodes: dict[Type, str] = {
            kind: name
            for name, kind in model.types.items()
            if isinstance(kind, NodeType) and name not in model.variables
        }
        declared = dict.fromkeys(name for owner in own_classes(type(model)) for name in vars(owner))
        numbers = [name for name in declared if isinstance(model.lookup(name), Expression)]
        self.numbers = [name for name in numbers if type(getattr(model, name)) is int]
        self.given = [term for term in self._given(scope) if not _is_fixed(term.type)]
        self.state = [term for term in self._state() if not _is_fixed(term.type)]

    def _enums(self, names: Mapping[str, Any]) -> dict[type[enum.Enum], str]:
        """How the enums are called here."""
        found = {
            value: name for name, value in names.items() if isinstance(value, type) and issubclass(value, enum.Enum)
        }
        for owner in own_classes(type(self.model)):
            for name, value in vars(owner).items():
                if isinstance(value, type) and issubclass(value, enum.Enum):
                    found.setdefault(value, f"{self.me}.{name}")
        return found

    def _given(self, scope: Mapping[str, Type]) -> Iterator[Term]:
        """The arguments, and the fields of those that are records."""
        for name, kind in scope.items():
            yield Term(name, kind, 1)
            if isinstance(kind, RecordType):
                yield from (Term(f"{name}.{key}", field, 1.5) for key, field in kind.fields.items())

    def _state(self) -> Iterator[Term]:
        for name, kind in self.variables.items():
            if not isinstance(kind, NetworkType):
                yield from self._parts(Term(f"{self.me}.{name}", kind, 1), 2)

    def _parts(self, term: Term, depth: int) -> Iterator[Term]:
        """A term and the parts of it that arguments choose."""
        yield term
        if isinstance(term.type, MapType) and depth:
            for key in self.given:
                if alike(key.type, term.type.key_type):
                    size = term.size + key.size / 2
                    yield from self._parts(Term(f"{term.text}[{key.text}]", term.type.value_type, size), depth - 1)
        elif isinstance(term.type, RecordType):
            yield from (Term(f"{term.text}.{key}", kind, term.size + 0.5) for key, kind in term.type.fields.items())

    # -- conditions

    def conditions(self) -> Sized:
        """All short conditions."""
        terms = [*self.given, *self.state]
        for term in terms:
            yield from self._of_one(term)
        for one, other in itertools.combinations(terms, 2):
            for text, more in self._of_two(one, other):
                yield text, one.size + other.size + more

    def _of_two(self, one: Term, other: Term) -> Sized:
        a, b = one.text, other.text
        match one.type, other.type:
            case IntType(), IntType():
                far = 0 if alike(one.type, other.type) else 4
                # of signs that come to the same the plainest is taken
                signs = {"==": 0, "!=": 0.02, "<": 0.04, "<=": 0.04, ">": 0.04, ">=": 0.04}
                yield from ((f"{a} {sign} {b}", far + more) for sign, more in signs.items())
            case SetType(element=element), kind if element == kind:
                yield from ((f"{b} in {a}", 0), (f"{b} not in {a}", 0))
            case kind, SetType(element=element) if element == kind:
                yield from ((f"{a} in {b}", 0), (f"{a} not in {b}", 0))
            case kind, OptionType(of=of) if alike(of, kind):
                yield from ((f"{b} == {a}", 0), (f"{b} != {a}", 0), (f"{b} in (None, {a})", 0.5))
            case OptionType(of=of), kind if alike(of, kind):
                yield from ((f"{a} == {b}", 0), (f"{a} != {b}", 0), (f"{a} in (None, {b})", 0.5))
            case kind, same if kind == same and not isinstance(kind, MapType | BoolType):
                yield from ((f"{a} == {b}", 0), (f"{a} != {b}", 0))

    def _of_one(self, term: Term) -> Sized:
        for text, more in self._about(term.text, term.type):
            yield text, term.size + more

    def _about(self, text: str, kind: Type) -> Sized:
        match kind:
            case BoolType():
                yield from ((text, 0), (f"not {text}", 0.1))
            case EnumType() if kind.enum in self.enums:
                for member in kind.members:
                    value = f"{self.enums[kind.enum]}.{member.name}"
                    yield from ((f"{text} == {value}", 0.5), (f"{text} != {value}", 0.6))
            case IntType():
                for number in sorted({0, 1, kind.lo, kind.hi}):
                    # another number may be the size of something
                    more = 1.5 if number in (0, 1) else 2.5
                    yield from ((f"{text} == {number}", more), (f"{text} != {number}", more + 0.1))
                    yield from ((f"{text} < {number}", more + 0.2), (f"{text} > {number}", more + 0.2))
                for name in self.numbers:
                    yield from ((f"{text} < {self.me}.{name}", 2), (f"{text} >= {self.me}.{name}", 2))
            case OptionType():
                yield from ((f"{text} is None", 0.3), (f"{text} is not None", 0.4))
            case SetType():
                yield from ((f"len({text}) == 0", 1), (f"len({text}) > 0", 1))
                yield from ((f"len({text}) >= {self.me}.{name}", 1.5) for name in self.numbers)
                if kind.element in self.nodes:
                    yield f"{text} == set({self.me}.{self.nodes[kind.element]})", 2
            case SeqType():
                yield from ((f"len({text}) == 0", 1), (f"len({text}) > 0", 1))
            case MapType(key_type=key, value_type=BoolType()) if key in self.nodes:
                # what one node knows of all others is dear in a real system
                nodes = f"{self.me}.{self.nodes[key]}"
                yield from ((f"not any({text}[k] for k in {nodes})", 3), (f"all({text}[k] for k in {nodes})", 3))

    # -- values

    def values(self, kind: Type) -> Sized:
        """What can be assigned to a place of some type."""
        match kind:
            case BoolType():
                yield from (("True", 0.9), ("False", 0.9))
            case EnumType() if kind.enum in self.enums:
                yield from ((f"{self.enums[kind.enum]}.{member.name}", 1) for member in kind.members)
            case IntType():
                yield "0", 1
            case OptionType():
                yield "None", 1
                yield from ((term.text, term.size) for term in self.given if alike(term.type, kind.of))
            case SetType():
                yield "set()", 1
                if kind.element in self.nodes:
                    yield f"set({self.me}.{self.nodes[kind.element]})", 1
        yield from ((term.text, term.size) for term in [*self.given, *self.state] if alike(term.type, kind))
