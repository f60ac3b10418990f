"""The types and values of the reference interpreter, written from docs/reference/language/index.md.

Values are immutable. A value read from the state carries a write-back callback, so `self.log[i].append(e)` builds a new
sequence and stores it where the old one was read. `make` converts a Python value to a value of a type.
"""

import itertools
from collections import Counter
from enum import Enum
from functools import cached_property, total_ordering

UNSET = object()


class Fault(Exception):  # noqa: N818 - a term of the modeling language
    """A runtime error in a model's step or property."""


class CutOff(Exception):  # noqa: N818 - control flow, not an error
    """Raised when a step is pruned: a `within` condition is false, or no version slot is free."""


class UntypedError(Exception):
    """Raised for an ill-typed value. Quorate rejects such a model at compile time."""


def as_type(kind):
    return Members(kind) if isinstance(kind, type) and issubclass(kind, Enum) else kind


def either(kind, other):
    """Implement `|` on types, as in `T | None` or `Ask | Vote`."""
    if other is None:
        return kind if isinstance(kind, Option) else Option(kind)
    one_of = Union(*kind.options, *other.options)
    return Option(one_of) if Option in (type(kind), type(other)) else one_of


def known(kind, value):
    """Convert a value to type `kind`. If it does not fit, return `UNSET`, which no collection contains."""
    try:
        return kind.make(value)
    except Fault:
        return UNSET


def at(value, write):
    """Attach the write-back callback `write` to a compound value. Return a scalar unchanged."""
    return value.placed(write) if isinstance(value, Compound) else value


class Type:
    """A model type, which methods can also use as the collection of its values."""

    def __init__(self, *, init=UNSET, durable=False):
        self.init, self.durable = init, durable

    __or__ = either

    def start(self, value):
        """Convert a declared `init=` value to the initial value."""
        return self.make(value)

    @cached_property
    def every(self):
        """All values, in order."""
        return list(self.values())

    def __iter__(self):
        return iter(self.every)

    def __len__(self):
        return len(self.every)

    def __contains__(self, value):
        return known(self, value) is not UNSET


class Bool(Type):
    def values(self):
        return [False, True]

    def make(self, value):
        return checked(value, bool)

    def order(self, value):
        return value


class Int(Type):
    def __init__(self, lo, hi, **more):
        super().__init__(**more)
        self.lo, self.hi = lo, hi

    def values(self):
        return range(self.lo, self.hi + 1)

    def make(self, value):
        if not self.lo <= checked(value, int) <= self.hi:
            raise Fault("range")
        return value

    def order(self, value):
        return value


class Members(Type):
    """The type of an enum's members."""

    def __init__(self, enum):
        super().__init__()
        self.enum = enum

    def values(self):
        return list(self.enum)

    def make(self, value):
        return checked(value, self.enum)

    def order(self, value):
        return self.every.index(value)


class Node(Type):
    def __init__(self, n, *, symmetric=True, prefix="", **more):
        super().__init__(**more)
        self.nodes = [Identity(self, index) for index in range(n)]

    def values(self):
        return self.nodes

    def make(self, value):
        return checked(value, Identity, self)

    def order(self, value):
        return value.index


class Party(Node):
    """A singleton node type. Reading it in a method gives the node rather than the type."""

    def __init__(self):
        super().__init__(1)


class Identity:
    """A value of a node type."""

    def __init__(self, kind, index):
        self.kind, self.index = kind, index

    def __lt__(self, other):
        return self.index < other.index

    def __le__(self, other):
        return self.index <= other.index

    def __gt__(self, other):
        return self.index > other.index

    def __ge__(self, other):
        return self.index >= other.index


class Version(Type):
    """An unbounded, order-only counter type. `begin` records the values in use before each step."""

    def __init__(self, slots):
        super().__init__()
        self.slots, self.used, self.is_start = slots, [], False

    def begin(self, used):
        self.used = sorted(used, key=self.order)

    def values(self):
        return self.used

    every = property(values)

    def new(self):
        if len(self.used) >= self.slots:
            raise CutOff
        self.used = [*self.used, Stamp(self, self.used[-1].number + 1 if self.used else 0)]
        return self.used[-1]

    def make(self, value):
        # In a variable declaration, plain numbers denote versions.
        return Stamp(self, value) if self.is_start else checked(value, Stamp, self)

    def order(self, value):
        return value.number


@total_ordering
class Stamp:
    """A version value, which supports only comparison with other versions of its type."""

    def __init__(self, kind, number):
        self.kind, self.number = kind, number

    def __eq__(self, other):
        return isinstance(other, Stamp) and self.number == other.number

    def __lt__(self, other):
        return self.number < other.number

    def __hash__(self):
        return self.number


def parts_of(value):
    """Return the components of a value in its type's order, or an empty list for a scalar."""
    if isinstance(value, Fields | Table):
        return list(value.parts.values())
    return list(value) if isinstance(value, tuple | frozenset) else []


def versions_of(values, kind):
    """Return the versions of type `kind` that occur in `values`."""
    own = {value for value in values if isinstance(value, Stamp) and value.kind is kind}
    return own.union(*(versions_of(parts_of(value), kind) for value in values))


def ranked(values, kinds):
    """Return a canonical form of `values`, with each version replaced by its rank within its type."""
    used = {kind: sorted(stamp.number for stamp in versions_of(values, kind)) for kind in kinds}

    def plain(value):
        if isinstance(value, Stamp):
            return "version", used[value.kind].index(value.number)
        parts = parts_of(value)
        return (type(value), getattr(value, "kind", None), *map(plain, parts)) if parts else value

    return map(plain, values)


class Var(Type):
    """A variable of a named type."""

    def __init__(self, of, **more):
        super().__init__(**more)
        self.of = as_type(of)

    def make(self, value):
        return self.of.make(value)

    def start(self, value):
        return self.of.start(value)


class Option(Type):
    def __init__(self, of, **more):
        super().__init__(**more)
        self.of = as_type(of)

    @property
    def options(self):
        return self.of.options

    def values(self):
        return [None, *self.of.values()]

    def make(self, value):
        return None if value is None else self.of.make(value)

    def order(self, value):
        return () if value is None else (self.of.order(value),)


class Timer(Option):
    """A timer: the number of ticks left, 0 when due, or None when off."""

    def __init__(self, most, **more):
        super().__init__(Int(0, most), **more)


def Random(kind, weights=None):  # noqa: N802 - used like a type
    """Treat a random argument as an ordinary nondeterministic choice."""
    return as_type(kind)


class Compound:
    """The base class of values that have components and support write-back."""

    write = None

    def placed(self, write):
        copy = self.copy()
        copy.write = write
        return copy


class Record(Type):
    def __init__(self, *, init=UNSET, durable=False, **fields):
        super().__init__(init=init, durable=durable)
        self.fields = {name: as_type(kind) for name, kind in fields.items()}

    def __call__(self, **given):
        if given.keys() != self.fields.keys():
            raise UntypedError(f"{list(given)} are not the fields {list(self.fields)}")
        return Fields(self, {name: kind.make(given[name]) for name, kind in self.fields.items()})

    def values(self):
        for choice in itertools.product(*(kind.every for kind in self.fields.values())):
            yield Fields(self, dict(zip(self.fields, choice, strict=True)))

    def make(self, value):
        return checked(value, Fields, self).copy()

    def order(self, value):
        return [kind.order(value.parts[name]) for name, kind in self.fields.items()]

    @property
    def options(self):
        return (self,)

    def __instancecheck__(self, value):
        return isinstance(value, Fields) and value.kind is self


class Message(Record):
    pass


class Union(Type):
    """A union of record types."""

    def __init__(self, *options):
        super().__init__()
        self.options = options

    def values(self):
        return itertools.chain(*(kind.values() for kind in self.options))

    def make(self, value):
        kind = checked(value, Fields).kind
        if kind not in self.options:
            raise Fault("range")
        return kind.make(value)

    def order(self, value):
        return self.options.index(value.kind), value.kind.order(value)


class Asked(type):
    """A metaclass that wraps a record type as a class, as `match` patterns require."""

    def __instancecheck__(cls, value):
        return cls.kind.__instancecheck__(value)

    def __getattr__(cls, name):
        return getattr(cls.kind, name)

    def __call__(cls, **fields):
        return cls.kind(**fields)

    def __iter__(cls):
        return iter(cls.kind)

    def __len__(cls):
        return len(cls.kind)

    def __contains__(cls, value):
        return value in cls.kind


def read(item):
    """Return the value that a method sees when it reads the class attribute `item`."""
    if isinstance(item, Party):
        return item.nodes[0]
    return Asked("Asked", (), {"kind": item}) if isinstance(item, Record) and item.init is UNSET else item


class Fields(Compound):
    """A record value."""

    def __init__(self, kind, parts):
        self.__dict__.update(kind=kind, parts=parts)

    def copy(self):
        return Fields(self.kind, self.parts)

    def placed(self, write):
        copy = self.copy()
        copy.__dict__["write"] = write
        return copy

    def __getattr__(self, name):
        if name not in self.parts:
            raise AttributeError(name) if name.startswith("__") else Fault("another type")
        return at(self.parts[name], lambda value: setattr(self, name, value))

    def __setattr__(self, name, value):
        if name not in self.parts:
            raise Fault("another type")
        self.write(Fields(self.kind, {**self.parts, name: self.kind.fields[name].make(value)}))

    def __eq__(self, other):
        return isinstance(other, Fields) and self.kind is other.kind and self.parts == other.parts

    def __hash__(self):
        return hash(tuple(self.parts.values()))


class Map(Type):
    def __init__(self, key, value, **more):
        super().__init__(**more)
        self.key, self.value = as_type(key), as_type(value)

    def values(self):
        keys = self.key.every
        for choice in itertools.product(self.value.every, repeat=len(keys)):
            yield Table(self, dict(zip(keys, choice, strict=True)))

    def make(self, value):
        given = dict(checked(value, dict | Table).items())
        return Table(self, {key: self.value.make(given[key]) for key in self.key.every})

    def start(self, value):
        if isinstance(value, dict):
            return Table(self, {key: self.value.start(value[key]) for key in self.key.every})
        return Table(self, {key: self.value.start(value) for key in self.key.every})

    def order(self, value):
        return [self.value.order(part) for part in value.parts.values()]


class Table(Compound):
    """A map value."""

    def __init__(self, kind, parts):
        self.kind, self.parts = kind, parts

    def copy(self):
        return Table(self.kind, self.parts)

    def __getitem__(self, key):
        return at(self.parts[self.kind.key.make(key)], lambda value: self.__setitem__(key, value))

    def __setitem__(self, key, value):
        self.write(Table(self.kind, {**self.parts, self.kind.key.make(key): self.kind.value.make(value)}))

    def keys(self):
        return list(self.parts)

    def values(self):
        return list(self.parts.values())

    def items(self):
        return list(self.parts.items())

    def __iter__(self):
        return iter(self.keys())

    def __len__(self):
        return len(self.parts)

    def __contains__(self, key):
        return key in self.kind.key

    def __eq__(self, other):
        return self.parts == (other.parts if isinstance(other, Table) else other)

    def __hash__(self):
        return hash(tuple(self.parts.values()))


class Set(Type):
    def __init__(self, element, *, capacity=None, **more):
        super().__init__(**more)
        self.element, self.capacity = as_type(element), capacity

    def values(self):
        elements = self.element.every
        for chosen in itertools.product([False, True], repeat=len(elements)):
            held = list(itertools.compress(elements, reversed(chosen)))
            if self.capacity is None or len(held) <= self.capacity:
                yield Elements(held).of(self)

    def make(self, value):
        return self.holding(checked(value, set | frozenset))

    def holding(self, parts):
        held = Elements(map(self.element.make, parts)).of(self)
        if self.capacity is not None and len(held) > self.capacity:
            raise Fault("capacity")
        return held

    def start(self, value):
        return self.holding(value)

    def order(self, value):
        return sorted((self.element.order(part) for part in value), reverse=True)


class Elements(Compound, frozenset):
    """A set value."""

    def of(self, kind):
        self.kind = kind
        return self

    def copy(self):
        return Elements(frozenset.__iter__(self)).of(self.kind)

    def __iter__(self):
        return iter(sorted(frozenset.__iter__(self), key=self.kind.element.order))

    def __contains__(self, part):
        return frozenset.__contains__(self, known(self.kind.element, part))

    def add(self, part):
        self.write(self.kind.holding([*self, part]))

    def discard(self, part):
        self.write(self - {known(self.kind.element, part)})

    def clear(self):
        self.write(set())


class Seq(Type):
    def __init__(self, element, max_len, **more):
        super().__init__(**more)
        self.element, self.max_len = as_type(element), max_len

    def values(self):
        for size in range(self.max_len + 1):
            for choice in itertools.product(self.element.every, repeat=size):
                yield Items(choice).of(self)

    def make(self, value):
        held = Items(self.element.make(part) for part in checked(value, list | tuple)).of(self)
        if len(held) > self.max_len:
            raise Fault("capacity")
        return held

    def order(self, value):
        return len(value), [self.element.order(part) for part in value]


class Items(Compound, tuple):
    """A sequence value."""

    def of(self, kind):
        self.kind = kind
        return self

    def copy(self):
        return Items(self).of(self.kind)

    def __getitem__(self, index):
        found = tuple.__getitem__(self, index)
        if isinstance(index, slice):
            return Items(found).of(self.kind)
        return at(found, lambda value: self.__setitem__(index, value))

    def __setitem__(self, index, value):
        changed = list(self)
        changed[index] = value
        self.write(changed)

    def __add__(self, other):
        return Items([*self, *other]).of(self.kind)

    def __radd__(self, other):
        return Items([*other, *self]).of(self.kind)

    def __eq__(self, other):
        return isinstance(other, list | tuple) and tuple.__eq__(self, tuple(other))

    def __ne__(self, other):
        return not self == other

    __hash__ = tuple.__hash__

    def append(self, value):
        self.write([*self, value])

    def extend(self, values):
        self.write([*self, *values])

    def insert(self, index, value):
        changed = list(self)
        changed.insert(index, value)
        self.write(changed)

    def remove(self, value):
        changed = list(self)
        changed.remove(value)
        self.write(changed)

    def sort(self):
        self.write(sorted(self))

    def reverse(self):
        self.write(list(self)[::-1])

    def pop(self, index=-1):
        rest = list(self)
        taken = rest.pop(index)
        self.write(rest)
        return taken

    def clear(self):
        self.write([])


class Bag(Type):
    def __init__(self, element, capacity, **more):
        super().__init__(**more)
        self.element, self.capacity = as_type(element), capacity

    def make(self, value):
        held = sorted((self.element.make(part) for part in value), key=self.element.order)
        if len(held) > self.capacity:
            raise Fault("capacity")
        return Multiset(held).of(self)


class Multiset(Compound, tuple):
    """A bag value, stored as a sorted tuple."""

    def of(self, kind):
        self.kind = kind
        return self

    def copy(self):
        return Multiset(self).of(self.kind)

    def add(self, part):
        self.write([*self, part])

    def discard(self, part):
        rest = list(self)
        if part in rest:
            rest.remove(part)
        self.write(rest)

    def clear(self):
        self.write([])


def checked(value, kind, declared=None):
    """Return `value` after checking that it is an instance of `kind` and belongs to the model type `declared`. `None`
    is a runtime error in the model rather than a type error."""
    if value is None:
        raise Fault("none")
    if not isinstance(value, kind) or (kind is int and isinstance(value, bool)):
        raise UntypedError(f"{value!r} is no {kind}")
    if declared is not None and value.kind is not declared:
        raise UntypedError(f"{value!r} is of another type")
    return value


class Network(Type):
    """Messages in transit: a set, a bag, or one FIFO queue per (`src`, `dst`) pair.

    The value is always a tuple of messages. In a FIFO network, the messages of each pair are in sending order.
    """

    def __init__(self, *messages, duplicates=True, order="any", loss=False, capacity=None):
        super().__init__(init=())
        self.messages, self.loss, self.capacity = messages, loss, capacity
        self.fifo = getattr(order, "value", order) == "fifo"
        self.keeps = duplicates and not self.fifo

    def make(self, value):
        held = sorted(dict.fromkeys(value) if self.keeps else value, key=self.pair if self.fifo else self.order)
        sizes = Counter(map(self.pair, held)).values() if self.fifo else [len(held)]
        if self.capacity is not None and max(sizes, default=0) > self.capacity:
            raise Fault("capacity")
        return Mail(held).of(self)

    def pair(self, message):
        ends = [(kind.fields["src"], kind.fields["dst"]) for kind in self.messages]
        return ends.index((message.src.kind, message.dst.kind)), message.src.index, message.dst.index

    def order(self, message):
        return self.messages.index(message.kind), message.kind.order(message)


class Mail(Compound, tuple):
    """A network value."""

    def of(self, kind):
        """Return the messages of type `kind`. During construction, bind the value to the network `kind` instead."""
        if isinstance(kind, Asked):
            return [message for message in self if message.kind is kind.kind]
        self.kind = kind
        return self

    def copy(self):
        return Mail(self).of(self.kind)

    def receivable(self):
        """Return the messages that can be delivered next."""
        if self.kind.fifo:
            return list({self.kind.pair(message): message for message in reversed(self)}.values())
        return list(dict.fromkeys(self))

    def without(self, message):
        """Return the network with the first occurrence of `message` removed."""
        at_first = self.index(message)
        return self.kind.make([*self[:at_first], *self[at_first + 1 :]])

    def send(self, message):
        self.write([*self, message])

    def discard(self, message):
        self.write(self.without(message) if message in self else self)
