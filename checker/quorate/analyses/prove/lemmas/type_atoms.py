"""What the types of a model let one say of its state: conditions such as `m.role[i] == m.Role.LEADER`."""

from __future__ import annotations

import ast
import itertools
import math
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from quorate.analyses.prove.lemmas.bound_variables import MOST_FORMS, BoundNames, numbers_of
from quorate.analyses.prove.lemmas.integer_sorts import DeclaredSeq, are_alike
from quorate.analyses.prove.lemmas.sequence_atoms import about_sequences
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    MessageType,
    NetworkType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
)

VARIABLE = re.compile(r"(?<![\w.'])[a-ln-z](?!\w)(?!=[^=])")
"""A bound variable in a text: neither `m`, nor an attribute, nor the name of an argument or of a place."""


@dataclass(frozen=True)
class Atom:
    """A condition in Python over `m`. `names` are the bound variables in it, `weight` says how hard it is to read."""

    text: str
    names: tuple[str, ...]
    weight: float = 1.0


class TypedAtoms:
    """The conditions that types bring. Those that are `rich` also say that a number is one more than another, and that
    some message with a value is on its way."""

    def __init__(self, bound: BoundNames, *, rich: bool) -> None:
        self.bound, self.model, self.rich = bound, bound.model, rich
        self.cells = list(self._cells())
        self.numbers = list(self._numbers())
        self.about_cells = list(dict.fromkeys(self._about_cells()))

    def all(self) -> Iterator[Atom]:
        """All of them; some may be there twice."""
        yield from self.about_cells
        yield from self._about_network()
        if self.rich:
            yield from self._about_neighbours()

    def about_one(self, name: str) -> list[str]:
        """The conditions on the cells of one node, with `one` in the place of its variable."""
        own = (one.text for one in self.about_cells if one.names == (name,) and " for " not in one.text)
        return [renamed(text, {name: "one"}) for text in own]

    def atom(self, text: str, weight: float = 1.0) -> Atom:
        """A condition, with the variables that are in it."""
        names = set(VARIABLE.findall(text))
        # a cell inside a message is harder to read than a name
        weight += 0.5 * len(re.findall(r"=m\.", text))
        return Atom(text, tuple(name for name in self.bound.types if name in names), weight)

    def _cells(self) -> Iterator[tuple[str, Type]]:
        """The variables, and the values of maps and the fields of records at bound variables."""

        def reach(text: str, kind: Type) -> Iterator[tuple[str, Type]]:
            match kind:
                case MapType():
                    for key in self.bound.values(kind.key_type):
                        yield from reach(f"{text}[{key}]", kind.value_type)
                case RecordType():
                    for name, part in kind.fields.items():
                        yield from reach(f"{text}.{name}", part)
                case _:
                    yield text, kind

        for name, kind in self.model.variables.items():
            if not isinstance(kind, NetworkType):
                yield from reach(f"m.{name}", kind)

    def _numbers(self) -> Iterator[tuple[str, IntType]]:
        """The numbers in a state: cells, and the lengths of sequences."""
        for text, kind in self.cells:
            if isinstance(kind, IntType):
                yield text, kind
            elif isinstance(kind, DeclaredSeq):
                yield f"len({text})", kind.lengths

    def _about_cells(self) -> Iterator[Atom]:
        for text, kind in self.cells:
            yield from map(self.atom, self._about(text, kind))
        rows = [(text, kind) for text, kind in self.cells if isinstance(kind, DeclaredSeq)]
        yield from itertools.starmap(self.atom, about_sequences(self.bound, rows, rich=self.rich))
        for (a, one), (b, other) in itertools.combinations(self.numbers, 2):
            if are_alike(one, other):
                yield from map(self.atom, _compared(a, b))
        for a, b in itertools.combinations(self.bound.types, 2):
            kind = self.bound.types[a]
            if kind == self.bound.types[b]:
                yield from map(self.atom, _compared(a, b) if isinstance(kind, IntType) else [f"{a} == {b}"])
        yield from map(self.atom, self._about_order())

    def _about(self, text: str, kind: Type) -> Iterator[str]:
        """The conditions on one cell."""
        match kind:
            case BoolType():
                yield text
            case EnumType() | NodeType():
                yield from (f"{text} == {name}" for name in self.bound.values(kind))
            case OptionType():
                yield f"{text} is None"
                yield from (f"{text} == {value}" for value in self.bound.values(kind) if value != "None")
            case SetType() | BagType() | SeqType():
                yield from (f"{value} in {text}" for value in self.bound.values(kind.element))
                if not isinstance(kind, SeqType) and isinstance(kind.element, NodeType):
                    yield from (f"len({text}) >= m.{number}" for number in numbers_of(self.model))
            case IntType():
                names = self.bound.values(kind)
                yield from itertools.chain(*(_compared(text, name) for name in names))
                if self.rich or not names:
                    # what counts, and is no name of anything, matters when it begins
                    yield f"{text} == {kind.lo}"

    def _about_order(self) -> Iterator[str]:
        """The places of nodes that stand in an order: beside each other, and beside numbers that point at one."""
        for kind, names in self.bound.groups().items():
            if isinstance(kind, NodeType) and not kind.symmetric:
                yield from (f"{a}.index < {b}.index" for a, b in itertools.combinations(names, 2))
                places = self.bound.resolver.up_to(self.bound.resolver.count(kind) - 1)
                for name, (text, own) in itertools.product(names, self.numbers):
                    if are_alike(own, places) and not VARIABLE.search(text):
                        yield from _compared(f"{name}.index", text)

    def _about_neighbours(self) -> Iterator[Atom]:
        """That a number is one more than another, and that two flags are the same."""
        for (a, one), (b, other) in itertools.permutations(self.numbers, 2):
            if are_alike(one, other) and len({*VARIABLE.findall(f"{a} {b}")}) <= 1:
                yield self.atom(f"{a} == {b} + 1", 1.5)
        flags = [text for text, kind in self.cells if isinstance(kind, BoolType) and not VARIABLE.search(text)]
        yield from (self.atom(f"{a} == {b}", 1.5) for a, b in itertools.combinations(flags, 2))

    def _about_network(self) -> Iterator[Atom]:
        for name, kind in self.model.variables.items():
            if not isinstance(kind, NetworkType):
                continue
            for message in kind.messages:
                yield from self._about_message(name, kind.form, message)

    def _about_message(self, network: str, form: str, message: MessageType) -> Iterator[Atom]:
        """That a message is on its way: each field is as said, or only some are, if others cannot be said."""
        fields = {name: self._field(part) for name, part in message.fields.items()}
        is_whole = 0 < math.prod(map(len, fields.values())) <= MOST_FORMS
        if is_whole:
            made = self.bound.made(f"m.{message.name}", list(fields.values()), message)
            yield from (self.atom(f"{one} in m.{network}") for one in made)
            if form != "set":
                yield from (self.atom(f"m.{network}.count({one}) <= 1") for one in made)
        if not is_whole or self.rich:
            parts = dict(self._parts(message))
            for count in range(1, min(2, len(parts) - is_whole) + 1):
                for some in itertools.combinations(parts, count):
                    for values in itertools.islice(itertools.product(*(parts[name] for name in some)), MOST_FORMS):
                        said = " and ".join(f"one.{name} == {value}" for name, value in zip(some, values, strict=True))
                        yield self.atom(f"any({said} for one in m.{network}.of(m.{message.name}))", 1.5 + 0.5 * count)

    def _parts(self, record: RecordType) -> Iterator[tuple[str, list[str]]]:
        """The fields of which something can be said, also those inside of others, each with what it may be."""
        for name, kind in record.fields.items():
            if isinstance(kind, RecordType):
                yield from ((f"{name}.{inner}", values) for inner, values in self._parts(kind))
            elif values := self._field(kind):
                yield name, values

    def _field(self, kind: Type) -> list[str]:
        """What the field of a message may be: a bound variable, or a number that a node has, such as its term."""
        found = self.bound.values(kind)
        if isinstance(kind, IntType) and self.bound.together(kind) == 1:
            found += [text for text, own in self.cells if are_alike(own, kind)]
        return found


def renamed(text: str, names: Mapping[str, str]) -> str:
    """A text with other names for its bound variables."""
    return VARIABLE.sub(lambda found: names.get(found[0], found[0]), text)


def negated(text: str) -> str:
    """The opposite of a condition, as one writes it."""
    match ast.parse(text, mode="eval").body:
        case ast.Compare(left=left, ops=[ast.Lt()], comparators=[right]):
            return f"{ast.unparse(right)} <= {ast.unparse(left)}"
        case ast.Compare(left=left, ops=[ast.Eq() | ast.In() | ast.Is() as op], comparators=[right]):
            word = {ast.Eq: "!=", ast.In: "not in", ast.Is: "is not"}[type(op)]
            return f"{ast.unparse(left)} {word} {ast.unparse(right)}"
    return f"not ({text})"


def _compared(a: str, b: str) -> tuple[str, ...]:
    return f"{a} == {b}", f"{a} < {b}", f"{b} < {a}"
