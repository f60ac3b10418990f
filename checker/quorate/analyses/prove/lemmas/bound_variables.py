"""The bound variables of lemmas, such as `i` and `j` in `m.Server`, and what a text calls the types of a model."""

from __future__ import annotations

import enum
import itertools
import math
import re
from collections.abc import Collection, Iterator, Sequence
from typing import Any

from quorate.analyses.prove.lemmas.integer_sorts import (
    DeclaredInt,
    DeclaredSeq,
    RememberingResolver,
    are_alike,
    with_declared_types,
)
from quorate.language.declarations import Int
from quorate.language.model import Model
from quorate.language.params import Expression, Param
from quorate.language.processes.declarations import Places
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    IntType,
    MapType,
    NetworkType,
    NodeType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
)

NODES, NUMBERS, PLACES = ("ijkl", "vwx", "abc", "pqr"), ("tue", "dfg"), ("no", "yz")
"""The names of bound variables, for one type after the other."""
MOST_MEMBERS, MOST_NUMBERS, MOST_FORMS = 16, 64, 100
MOST_CHOICES = 20_000
"""The most choices of values that there may be for all bound variables together."""


class BoundNames:
    """The variables that lemmas about a model bind, with at most so many of a type of nodes.

    `types` has the type of each, `homes` what a text calls the types, and `scope` the names that a text needs beside
    `m`. `model` is the model with the types of `ranges`.
    """

    def __init__(self, model: Model, most: int) -> None:
        self.model, self.resolver = with_declared_types(model)
        self.homes: dict[Type, str] = {}
        for name, kind in self.model.types.items():
            if name not in model.variables and isinstance(kind, NodeType | IntType | RecordType):
                self.homes.setdefault(kind, f"m.{name}")
        parts = dict.fromkeys(part for one in self.model.variables.values() for part in all_parts(one))
        places = self._places(parts)
        # a range without a name can be gone through, too
        for kind in (*parts, *places):
            if isinstance(kind, DeclaredInt) and kind.cardinality <= MOST_NUMBERS:
                self.homes.setdefault(kind, _range(kind.declared))
        self.types: dict[str, Type] = {}
        nodes, numbers, for_places = iter(NODES), iter(NUMBERS), iter(PLACES)
        for kind in self.homes:
            names = ""
            if isinstance(kind, NodeType):
                names = next(nodes, "")[: min(most, kind.cardinality)]
            elif isinstance(kind, IntType) and self._is_looked_up(kind):
                names = next(numbers, "")[: 1 + self.together(kind)]
            elif kind in places:
                names = next(for_places, "")
            self.types |= dict.fromkeys(names, kind)
        while math.prod(kind.cardinality for kind in self.types.values()) > MOST_CHOICES:
            # of the type with the most names, numbers first, the last one is the least missed
            groups = self.groups()
            most_names = max(groups, key=lambda kind: (len(groups[kind]), isinstance(kind, IntType)))
            del self.types[groups[most_names][-1]]
        self.enums = enums_of(model)
        self.scope = scope_of(model)

    def at(self, model: Model) -> dict[str, Type]:
        """The types of the variables in the model at other numbers."""
        resolver = RememberingResolver(model)
        return {name: resolver.type(self.resolver.declarations[kind]) for name, kind in self.types.items()}

    def loops(self, names: Sequence[str]) -> list[str]:
        """What binds some of the variables: `for i in m.Server`."""
        return [f"for {name} in {self.homes[self.types[name]]}" for name in names]

    def groups(self) -> dict[Type, list[str]]:
        """The variables of each type."""
        groups: dict[Type, list[str]] = {}
        for name, kind in self.types.items():
            groups.setdefault(kind, []).append(name)
        return groups

    # -- what can be said with them

    def values(self, kind: Type) -> list[str]:
        """Texts for a value of a type, made of bound variables alone."""
        match kind:
            case NodeType() | IntType():
                return [name for name, own in self.types.items() if own == kind or are_alike(own, kind)]
            case BoolType():
                return ["True", "False"]
            case OptionType():
                return ["None", *self.values(kind.of)]
            case EnumType() if issubclass(kind.enum, Places):
                # as models write them
                return [repr(str(member)) for member in kind.members[:MOST_MEMBERS]]
            case EnumType() if kind.cardinality <= MOST_MEMBERS:
                return [f"{self.enums[kind.enum]}.{member.name}" for member in kind.members]
            case RecordType() if kind in self.homes:
                return self.made(self.homes[kind], [self.values(part) for part in kind.fields.values()], kind)
        return []

    @staticmethod
    def made(name: str, values: Sequence[Sequence[str]], kind: RecordType) -> list[str]:
        """A record or message with all choices of values for its fields."""
        forms = itertools.islice(itertools.product(*values), MOST_FORMS)
        return [
            f"{name}({', '.join(f'{field}={value}' for field, value in zip(kind.fields, form, strict=True))})"
            for form in forms
        ]

    def places(self, row: DeclaredSeq) -> list[str]:
        """The variables that can be places in a sequence."""
        return [name for name, own in self.types.items() if _are_places(own, row)]

    def is_only_a_place(self, name: str) -> bool:
        """True for a variable that is a place in sequences, and no number of the model."""
        return name in "".join(PLACES)

    # -- which there are

    def _places(self, parts: Collection[Type]) -> list[Type]:
        """The types of the places in sequences for which the model has no numbers of its own."""
        own = [kind for kind in parts if isinstance(kind, IntType) and self._is_looked_up(kind)]
        rows = [kind for kind in parts if isinstance(kind, DeclaredSeq) and kind.max_len > 1]
        return [row.places for row in rows if not any(_are_places(kind, row) for kind in own)]

    def _is_looked_up(self, kind: IntType) -> bool:
        """Whether the state has something to look up by such numbers: messages, keys, elements."""

        def inside(one: Type) -> bool:
            match one:
                case NetworkType():
                    return any(f == kind or inside(f) for msg in one.messages for f in msg.fields.values())
                case MapType():
                    return one.key_type == kind or inside(one.value_type)
                case SetType() | BagType() | SeqType():
                    return one.element == kind or inside(one.element)
                case OptionType() | RecordType():
                    return any(part == kind or inside(part) for part in one.parts)
            return False

        return any(inside(one) for one in self.model.variables.values())

    def together(self, kind: IntType) -> int:
        """The most numbers of a type that one message tells."""

        def count(one: Type) -> int:
            match one:
                case IntType():
                    return int(are_alike(one, kind))
                case RecordType() | OptionType():
                    return sum(map(count, one.parts))
            return 0

        networks = [one for one in self.model.variables.values() if isinstance(one, NetworkType)]
        return max([1, *(sum(map(count, msg.parts)) for one in networks for msg in one.messages)])


def _range(declared: Int) -> str:
    """What goes through the integers of a declaration: `range(0, m.most)`."""
    least, most = (re.sub(r"\b[A-Za-z_]\w*", r"m.\g<0>", str(end)) for end in (declared.lo, declared.hi))
    if isinstance(declared.hi, int):
        return f"range({least}, {declared.hi + 1})"
    return f"range({least}, {most.removesuffix(' - 1') if most.endswith(' - 1') else f'{most} + 1'})"


def _are_places(kind: Type, row: DeclaredSeq) -> bool:
    return isinstance(kind, IntType) and kind.lo == 0 and kind.hi >= row.places.hi and are_alike(kind, row.lengths)


def _names(model: Model) -> dict[str, Any]:
    names = dict.fromkeys(name for base in type(model).__mro__ for name in vars(base))
    return {name: model.lookup(name) for name in names}


def enums_of(model: Model) -> dict[type[enum.Enum], str]:
    """How a text calls the enums of a model: `m.Role`, or by their names in its module."""
    own = {value: f"m.{name}" for name, value in _names(model).items() if isinstance(value, type)}
    kinds = (kind for one in model.types.values() for kind in all_parts(one) if isinstance(kind, EnumType))
    return {kind.enum: own.get(kind.enum, kind.enum.__name__) for kind in kinds}


def all_parts(kind: Type) -> Iterator[Type]:
    """A type, and the types of all that its values are made of."""
    yield kind
    for part in kind.parts:
        yield from all_parts(part)


def numbers_of(model: Model) -> dict[str, Expression]:
    """The whole numbers that a class computes, such as a majority."""
    return {
        name: value
        for name, value in _names(model).items()
        if isinstance(value, Expression) and not isinstance(value, Param) and isinstance(getattr(model, name), int)
    }


def scope_of(model: Model) -> dict[str, Any]:
    """The enums that a text calls by their names in a module."""
    return {name: kind for kind, name in enums_of(model).items() if "." not in name}
