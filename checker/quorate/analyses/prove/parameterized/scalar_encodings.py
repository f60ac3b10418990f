"""The kinds of values that are told by terms: scalars, options, records and unions."""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

import z3

from quorate.analyses.prove.parameterized.background_axioms import Facts
from quorate.analyses.prove.parameterized.symbolic_parameters import Sizes
from quorate.analyses.prove.parameterized.values import (
    OneOf,
    SentMessage,
    Value,
    each_kind,
    equal_terms,
    for_all,
    fresh,
    term,
)
from quorate.language.declarations import RecordConstant
from quorate.language.params import Expression
from quorate.language.types import BoolType, EndlessType, IntType, OptionType, RecordType, Type, UnionType
from quorate.smt.terms import Number, Truth, and_, between, less, not_, or_
from quorate.smt.type_encodings import refuse_versions
from quorate.smt.values import CannotEncode, Maybe

IN = "in "
"""The prefix of the functions that say what is in a part."""
MOST_LISTED = 8
"""Of so many nodes each is told by name."""
Shape = tuple[list[Any], Truth, Value]
"""Values of one shape: the variables in them, what must be true of these, and the value."""
Case = tuple[Truth, str, tuple[Any, ...]]
"""A shape that a value may have: when it has it, a name for it, and the terms in it."""


class AnyKind:
    """The values of a type, as formulas over any number of nodes."""

    def __init__(self, world: FactsOfKinds, kind: Any) -> None:
        self.world, self.kind = world, kind

    def unknown(self, name: str, keys: Sequence[Any] = ()) -> Value:
        """An unknown value: a function of the keys that lead to it."""
        raise CannotEncode(f"{self.kind.describe()} has no formula")

    def literal(self, value: Any) -> Value:
        """A constant, by its rank; an integer by itself."""
        raise CannotEncode(f"a constant of {self.kind.describe()}")

    def initial(self, init: Any) -> Value:
        """The value that a variable is declared with."""
        raise CannotEncode(f"an initial value of {self.kind.describe()}")

    def cases(self, value: Value) -> Iterator[Case]:
        """The shapes that a value may have as part of a message, a key or an element."""
        raise CannotEncode(f"{self.kind.describe()} is part of a message, a key or an element")

    def every(self) -> Iterator[Shape]:
        """All values, with new variables."""
        raise CannotEncode(f"{self.kind.describe()} is part of a message, a key or an element")

    def equal(self, a: Value, b: Value) -> Truth:
        """The formula that two values are equal."""
        return equal_terms(a, b)


# -- values without parts


class AnyScalar(AnyKind):
    """A term of one z3 sort."""

    def sort(self) -> Any:
        """The z3 sort."""
        return z3.IntSort()

    def inside(self, value: Number) -> Truth:
        """That a number is one of the type."""
        return True

    def unknown(self, name: str, keys: Sequence[Any] = ()) -> Value:
        function = z3.Function(name, *(key.sort() for key in keys), self.sort())
        if function.range() == z3.IntSort() and not name.startswith(IN) and self.world.is_new(name):
            places = [fresh("key", key.sort()) for key in keys]
            self.world.note(for_all(places, self.inside(function(*places))), function)
        return function(*keys)

    def cases(self, value: Value) -> Iterator[Case]:
        # the world knows the sort from now on
        self.sort()
        yield True, "", (term(value),)

    def every(self) -> Iterator[Shape]:
        variable = fresh("turn", self.sort())
        yield [variable], self.inside(variable), variable


class AnyBool(AnyScalar):
    """Truth values."""

    def sort(self) -> Any:
        return z3.BoolSort()

    def literal(self, value: Any) -> Value:
        return bool(value)

    def initial(self, init: Any) -> Value:
        return bool(self.world.sizes.fixed(init))

    def every(self) -> Iterator[Shape]:
        yield from (([], True, value) for value in (False, True))


class AnyEnum(AnyScalar):
    """Members of an enumeration, which z3 wants to be declared once."""

    @property
    def members(self) -> tuple[Any, ...]:
        """The members, as z3 declares them."""
        return _declared(self.kind.describe(), tuple(member.name for member in self.kind.members))

    def sort(self) -> Any:
        return self.members[0].sort()

    def literal(self, value: Any) -> Value:
        return self.members[value]

    def initial(self, init: Any) -> Value:
        return self.literal(self.kind.rank(self.kind.check(self.world.sizes.fixed(init))))

    def every(self) -> Iterator[Shape]:
        yield from (([], True, member) for member in self.members)


@functools.cache
def _declared(name: str, members: tuple[str, ...]) -> tuple[Any, ...]:
    return tuple(z3.EnumSort(f"{name}: {', '.join(members)}", members)[1])


class AnyInt(AnyScalar):
    """Integers."""

    def inside(self, value: Number) -> Truth:
        if isinstance(self.kind, EndlessType):
            return True
        least, most = map(self.world.sizes.term, self.kind.ends)
        return between(value, least, most)

    def literal(self, value: Any) -> Value:
        return value

    def initial(self, init: Any) -> Value:
        return self.world.sizes.term(init) if isinstance(init, Expression) else init


class AnyNode(AnyScalar):
    """Interchangeable nodes, a sort of their own."""

    def sort(self) -> Any:
        name, size = self.kind.describe(), self.kind.size
        sort = z3.DeclareSort(name)
        if isinstance(size, int) and size <= MOST_LISTED and name not in self.world.seldom:
            nodes = [z3.Const(f"node {place}", sort) for place in range(size)]
            one = fresh("node", sort)
            known = for_all([one], or_(*(one == node for node in nodes)))
            self.world.seldom[name] = z3.And(z3.Distinct(*nodes), known)
        return sort

    def every(self) -> Iterator[Shape]:
        for variables, there, value in super().every():
            self.world.nodes[value.decl().name()] = self.kind
            yield variables, there, value


class AnyOrderedNode(AnyNode):
    """Nodes in an order: numbers from 0."""

    def sort(self) -> Any:
        return z3.IntSort()

    def literal(self, value: Any) -> Value:
        return value

    def inside(self, value: Number) -> Truth:
        return and_(not_(less(value, 0)), less(value, self.world.sizes.size(self.kind)))


# -- values that are taken apart where they are part of something


class AnyOption(AnyKind):
    """Values that may be absent."""

    def __init__(self, world: FactsOfKinds, kind: OptionType) -> None:
        super().__init__(world, kind)
        self.inner = world.of(kind.of)

    def unknown(self, name: str, keys: Sequence[Any] = ()) -> Value:
        return Maybe(self.world.of(BoolType()).unknown(f"{name}?", keys), self.inner.unknown(name, keys))

    def initial(self, init: Any) -> Value:
        if isinstance(init, Expression) and not self.world.sizes.depends(init):
            init = self.world.sizes.fixed(init)
        return Maybe(False, None) if init is None else Maybe(True, self.inner.initial(init))

    def cases(self, value: Value) -> Iterator[Case]:
        if value.present is not True:
            yield not_(value.present), "-", ()
        if value.present is not False:
            for when, suffix, terms in self.inner.cases(value.value):
                yield and_(value.present, when), f"+{suffix}", terms

    def every(self) -> Iterator[Shape]:
        yield [], True, Maybe(False, None)
        for variables, when, value in self.inner.every():
            yield variables, when, Maybe(True, value)

    def equal(self, a: Value, b: Value) -> Truth:
        there = and_(a.present, b.present)
        alike_inside = and_(there, self.inner.equal(a.value, b.value)) if there is not False else False
        return or_(and_(not_(a.present), not_(b.present)), alike_inside)


class AnyRecord(AnyKind):
    """Records and messages."""

    def __init__(self, world: FactsOfKinds, kind: RecordType) -> None:
        super().__init__(world, kind)
        self.fields = {name: world.of(field) for name, field in kind.fields.items()}

    def unknown(self, name: str, keys: Sequence[Any] = ()) -> Value:
        return tuple(part.unknown(f"{name}.{field}", keys) for field, part in self.fields.items())

    def initial(self, init: Any) -> Value:
        if not isinstance(init, RecordConstant):
            return super().initial(init)
        given = dict(init.fields)
        return tuple(part.initial(given[name]) for name, part in self.fields.items())

    def cases(self, value: Value) -> Iterator[Case]:
        yield from cases_together(list(self.fields.values()), value)

    def every(self) -> Iterator[Shape]:
        yield from every_together(list(self.fields.values()))

    def equal(self, a: Value, b: Value) -> Truth:
        return and_(*(part.equal(x, y) for part, x, y in zip(self.fields.values(), a, b, strict=True)))


def cases_together(kinds: Sequence[AnyKind], values: Sequence[Value]) -> list[Case]:
    """The shapes that several values may have."""
    found: list[Case] = [(True, "", ())]
    for kind, value in zip(kinds, values, strict=True):
        found = [
            (and_(when, more), name + suffix, (*terms, *others))
            for when, name, terms in found
            for more, suffix, others in kind.cases(value)
        ]
    return found


def every_together(kinds: Sequence[AnyKind]) -> list[Shape]:
    """All combinations of values."""
    found: list[Shape] = [([], True, ())]
    for kind in kinds:
        found = [
            ([*variables, *more], and_(when, also), (*values, value))
            for variables, when, values in found
            for more, also, value in kind.every()
        ]
    return found


class AnyUnion(AnyKind):
    """Records of several types, such as the messages in a network."""

    def __init__(self, world: FactsOfKinds, kind: UnionType) -> None:
        super().__init__(world, kind)
        self.options = [world.of(option) for option in kind.options]

    def unknown(self, name: str, keys: Sequence[Any] = ()) -> Value:
        places = IntType(0, len(self.options) - 1)
        options = tuple(one.unknown(f"{name}:{one.kind.describe()}", keys) for one in self.options)
        return OneOf(self.world.of(places).unknown(f"{name}:", keys), options)

    def initial(self, init: Any) -> Value:
        if not isinstance(init, RecordConstant):
            return super().initial(init)
        place = self.kind.position(init.record.name)
        return SentMessage(place, self.options[place].initial(init))

    def cases(self, value: Value) -> Iterator[Case]:
        for here, place, fields in each_kind(value):
            record = self.options[place]
            for when, suffix, terms in record.cases(fields):
                yield and_(here, when), f":{record.kind.describe()}{suffix}", terms

    def every(self) -> Iterator[Shape]:
        for place, message in enumerate(self.options):
            for variables, when, fields in message.every():
                yield variables, when, SentMessage(place, fields)

    def equal(self, a: Value, b: Value) -> Truth:
        others = {place: (there, fields) for there, place, fields in each_kind(b)}
        alike: list[Truth] = []
        for here, place, fields in each_kind(a):
            there, other = others.get(place, (False, None))
            if here is not False and there is not False:
                alike.append(and_(here, there, self.options[place].equal(fields, other)))
        return or_(*alike)


class FactsOfKinds(Facts):
    """Facts, and what is said of the values of each type."""

    def __init__(self, sizes: Sizes, of_kind: Mapping[type[Type], Callable[[FactsOfKinds, Any], AnyKind]]) -> None:
        super().__init__(sizes)
        self._of_kind = of_kind
        self._kinds: dict[Type, AnyKind] = {}

    def of(self, kind: Type) -> Any:
        """The `AnyKind` of a type."""
        if kind not in self._kinds:
            refuse_versions(kind)
            # a type without sizes is a subclass
            known = (self._of_kind[one] for one in type(kind).__mro__ if one in self._of_kind)
            self._kinds[kind] = next(known, AnyKind)(self, kind)
        return self._kinds[kind]
