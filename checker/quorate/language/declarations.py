"""The types that a model declares in its class body: their bounds may be computed from parameters.

`Resolver` turns a declaration into the type that it is at given parameter values (`quorate.language.types`), which is
all that the engines see.
"""

from __future__ import annotations

import enum
import types
import typing
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from quorate.data.errors import DeclarationError, ParameterError
from quorate.language.declaration_hints import Explained, no_type
from quorate.language.params import Constant, Expression, NodeCount, resolve
from quorate.language.types import (
    UNSET,
    BoolType,
    EndlessType,
    EnumType,
    IntType,
    MessageType,
    NodeType,
    OptionType,
    RecordType,
    Type,
    UnionType,
    as_class,
    refuse_other_fields,
)


class Resolver:
    """Resolves declarations under given parameter values; the same declaration always gives the same type."""

    has_values = True
    """Whether the types have values that can be made: not where parameters have none."""

    def __init__(self, values: Mapping[str, Constant], growth: int = 1) -> None:
        """A collection has `growth` times the room that a plain number gives it."""
        self.values, self.growth = values, growth
        self._done: dict[int, tuple[Declaration, Type]] = {}

    def number(self, value: Any, what: str) -> int:
        """A number that may be computed from parameters. Raises ParameterError if it comes out as anything else."""
        number = resolve(value, self.values)
        if isinstance(number, bool) or not isinstance(number, int):
            raise ParameterError(f"{what} must be a whole number, not {number!r}")
        return number

    def room(self, value: Any, what: str) -> int:
        """A capacity."""
        number = self.number(value, what)
        return number * self.growth if isinstance(value, int) else number

    def ends(self, value: int | Expression) -> tuple[int, int]:
        """The least and the greatest that a constant of the model may be: itself, where all parameters are known."""
        number = self.number(value, "a constant")
        return number, number

    def integers(self, declaration: Int) -> IntType:
        """The type of declared integers."""
        name = declaration.name or "an Int"
        lo, hi = (self.number(end, "the bound of an Int") for end in (declaration.lo, declaration.hi))
        if lo > hi:
            raise ParameterError(f"{name} is empty: {lo}..{hi}", hint="raise its upper bound")
        if lo < -(2**61) or hi > 2**61:
            raise ParameterError(f"{name} is too wide: {lo}..{hi}")
        return IntType(lo, hi)

    def type(self, declaration: Declaration) -> Type:
        """The type that a declaration is. Raises ParameterError for an impossible one."""
        if id(declaration) not in self._done:
            resolved = declaration.resolve(self)
            # the declaration is kept beside, so that its id is not given to another while this resolver lives
            self._done[id(declaration)] = (declaration, resolved.named(resolved.name or declaration.name))
        return self._done[id(declaration)][1]


class Declaration(metaclass=Explained):
    """A finite type of state values. With `init=` it declares a state variable, without it names a type.

    `init` is the initial value: for a `Map` either one value for every key or a dict. `init=...` (an ellipsis) leaves
    it to an `@init` method. `durable=True` marks a variable that survives a crash of its node, and `hidden=True`
    one that traces and drawings leave out.
    """

    def __init__(self, *, init: Any = UNSET, durable: bool = False, hidden: bool = False) -> None:
        self.init, self.durable, self.hidden = init, durable, hidden
        self.name: str | None = None

    @property
    def is_variable(self) -> bool:
        """True if the declaration is a state variable."""
        return self.init is not UNSET

    def __set_name__(self, owner: type, name: str) -> None:
        if self.name is None:
            self.name = name

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        return self if instance is None else instance._read(self)

    def __set__(self, instance: Any, value: Any) -> None:
        instance._write(self, value)

    def resolve(self, resolver: Resolver) -> Type:
        """The type under the resolver's parameter values. Raises ParameterError for an impossible one."""
        raise NotImplementedError

    def __or__(self, other: Any) -> Declaration:
        """`T | None` is `Option(T)`, and `Ask | Vote` a record of either type. Raises DeclarationError for others."""
        return united(self, other)

    def __ror__(self, other: Any) -> Declaration:
        return united(other, self)

    def __repr__(self) -> str:
        return self.name or type(self).__name__


def declared(kind: Any) -> Declaration:
    """The declaration that a class body means: a declaration itself, an `enum.Enum` class, `bool`, or `T | None` for
    one of them."""
    if isinstance(kind, Declaration):
        return kind
    if isinstance(kind, type) and issubclass(kind, enum.Enum):
        return Members(kind)
    if kind is bool:
        return Bool()
    if typing.get_origin(kind) in (types.UnionType, typing.Union):
        of = [one for one in typing.get_args(kind) if one is not types.NoneType]
        if len(of) == 1:
            return Option(of[0])
    if isinstance(reference := getattr(kind, "reference", None), Declaration):
        # a table stands for its ids: a foreign key
        return reference
    raise no_type(kind)


class Bool(Declaration):
    """Truth values."""

    def resolve(self, resolver: Resolver) -> Type:
        return BoolType()


class Int(Declaration):
    """The integers lo..hi, both included; `Int()` has all, and is for proofs alone."""

    def __init__(
        self,
        lo: int | Expression | None = None,
        hi: int | Expression | None = None,
        *,
        init: Any = UNSET,
        durable: bool = False,
        hidden: bool = False,
    ) -> None:
        super().__init__(init=init, durable=durable, hidden=hidden)
        if (lo is None) != (hi is None):
            raise DeclarationError("Q004", "an Int has a least and a greatest value", "write Int(lo, hi)")
        self.is_endless = lo is None
        given: tuple[Any, ...] = (0, 0) if lo is None or hi is None else (lo, hi)
        for bound in given:
            if not isinstance(bound, int | Expression):
                what = f"the bound of an Int is a whole number, not {bound!r}"
                raise DeclarationError("Q004", what, "write Int(lo, hi)")
        self.lo: int | Expression = given[0]
        self.hi: int | Expression = given[1]

    def resolve(self, resolver: Resolver) -> Type:
        return EndlessType() if self.is_endless else resolver.integers(self)


class Members(Declaration):
    """The members of an `enum.Enum` class. Modellers write the class itself."""

    def __init__(self, members: type[enum.Enum]) -> None:
        super().__init__()
        if not len(members):
            raise DeclarationError("Q003", f"{members.__name__} has no members", "an Enum class lists its values")
        self.members = members

    def resolve(self, resolver: Resolver) -> Type:
        return EnumType(self.members)


class Node(Declaration):
    """`n` identities. They are interchangeable unless `symmetric=False`, which also orders them (`i < j`, `i.index`).

    They are printed as s1, s2, … after the first letter of the type's name, or after `prefix`.
    """

    def __init__(self, n: int | Expression, *, symmetric: bool = True, prefix: str | None = None) -> None:
        super().__init__()
        given: Any = n
        if not isinstance(given, int | Expression):
            cure = "write Node(3); things that have names of their own are an Enum class"
            raise DeclarationError("Q015", "a Node type is declared with the number of its nodes", cure)
        self.n, self.symmetric, self.prefix = n, symmetric, prefix

    def __set_name__(self, owner: type, name: str) -> None:
        super().__set_name__(owner, name)
        if isinstance(self.n, int):
            self.n = NodeCount(self.n, name)

    def resolve(self, resolver: Resolver) -> Type:
        n = resolver.number(self.n, "the size of a Node type")
        if not 1 <= n <= 64:
            raise ParameterError(f"{self.name or 'a Node type'} has {n} nodes: it must be 1..64")
        return NodeType(n, symmetric=self.symmetric, prefix=self.prefix or (self.name or "n")[0].lower())

    def __call__(self, *_: Any) -> Any:
        """Refused: nodes are not made, they are there. Raises DeclarationError."""
        cure = "choose one in a method under @init(x=T), for a variable that is declared as Var(T, init=...)"
        raise DeclarationError("Q003", "the nodes of a type are not made one by one", cure)


class Party(Node):
    """Somebody of whom there is one, such as a broker, a database or a coordinator: `broker = Party()`.

    In the class body it is a type, as in `Ask = Message(src=Client, dst=broker)`, and in a method `self.broker` is it
    itself. It is printed under its name, or as `called`. A step in which no other node takes part is its own.
    """

    def __init__(self, *, called: str | None = None) -> None:
        super().__init__(1, symmetric=False, prefix=called)

    def __set_name__(self, owner: type, name: str) -> None:
        # others have a parameter that says how many they are
        Declaration.__set_name__(self, owner, name)

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        found = super().__get__(instance, owner)
        return found.unrank(0) if isinstance(found, NodeType) else found

    def resolve(self, resolver: Resolver) -> Type:
        return NodeType(1, symmetric=False, prefix=self.prefix or self.name or "party", is_party=True)


class Option(Declaration):
    """A value of a type, or None: `Option(Worker)` is also written `Worker | None`."""

    def __init__(self, of: Any, *, init: Any = UNSET, durable: bool = False, hidden: bool = False) -> None:
        super().__init__(init=init, durable=durable, hidden=hidden)
        self.of = declared(of)

    def resolve(self, resolver: Resolver) -> Type:
        inner = resolver.type(self.of)
        if isinstance(inner, OptionType):
            raise ParameterError("an Option of an Option cannot tell its two Nones apart")
        return OptionType(inner)


class Var(Declaration):
    """A state variable of a type that is declared elsewhere: `state = Var(Phase, init=Phase.IDLE)`."""

    def __init__(self, of: Any, *, init: Any, durable: bool = False, hidden: bool = False) -> None:
        super().__init__(init=init, durable=durable, hidden=hidden)
        self.of = declared(of)

    def resolve(self, resolver: Resolver) -> Type:
        return resolver.type(self.of)


class Record(Declaration):
    """Named fields. Called with its fields in a method it makes a value: `self.Entry(term=1, value=v)`."""

    def __init__(self, *, init: Any = UNSET, durable: bool = False, **fields: Any) -> None:
        super().__init__(init=init, durable=durable)
        self.fields = {name: declared(field) for name, field in fields.items()}
        self.is_told_apart = isinstance(self, Message)

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        found = super().__get__(instance, owner)
        return as_class(found) if isinstance(found, RecordType) else found

    def resolve(self, resolver: Resolver) -> Type:
        kind = MessageType if self.is_told_apart else RecordType
        return kind(**self.resolved_fields(resolver))

    def resolved_fields(self, resolver: Resolver) -> dict[str, Type]:
        """The types of the fields, by name."""
        return {name: resolver.type(field) for name, field in self.fields.items()}

    def __call__(self, **fields: Any) -> RecordConstant:
        refuse_other_fields(self.name, self.fields, fields)
        return RecordConstant(self, tuple(fields.items()))


@dataclass(frozen=True)
class RecordConstant:
    """A record that a class body makes, for an `init=`: its type is known in a model only."""

    record: Record
    fields: tuple[tuple[str, Any], ...]


def constant(value: Any, resolver: Resolver) -> Any:
    """The value that a constant of the class body is in a model."""
    match value:
        case Expression():
            return value.resolve(resolver.values)
        case Party():
            return resolver.type(value).unrank(0)
        case RecordConstant(record, fields):
            made: Any = resolver.type(record)
            # a map in it may be given by one value for every key, as a variable is
            return made(**{name: made.fields[name].initial(constant(item, resolver)) for name, item in fields})
        case dict():
            return {constant(key, resolver): constant(item, resolver) for key, item in value.items()}
        case list() | tuple():
            return tuple(constant(item, resolver) for item in value)
        case set() | frozenset():
            return {constant(item, resolver) for item in value}
    return value


class Message(Record):
    """A record that travels through a `Network`. Its fields `src` and `dst`, if it has them, say between whom."""

    def resolve(self, resolver: Resolver) -> MessageType:
        return MessageType(**self.resolved_fields(resolver)).named(self.name)


class Union(Declaration):
    """A record or message of one of several types, written `Ask | Vote`."""

    def __init__(self, *options: Record) -> None:
        super().__init__()
        self.options = tuple(dict.fromkeys(options))
        for one in options:
            one.is_told_apart = True

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        found = super().__get__(instance, owner)
        return as_class(found) if isinstance(found, UnionType) else found

    def resolve(self, resolver: Resolver) -> UnionType:
        unnamed = [one for one in self.options if one.name is None]
        if unnamed:
            fields = ", ".join(unnamed[0].fields)
            what = f"records joined by | need names, and the one with {fields or 'no fields'} has none"
            raise ParameterError(what, hint="write Ask = Record(...), and then Ask | Vote")
        options = (resolver.type(one) for one in self.options)
        return UnionType(tuple(one for one in options if isinstance(one, MessageType)))


def united(left: Any, right: Any) -> Declaration:
    """The declaration that `left | right` makes. Raises DeclarationError unless it is a type and None, or several
    records."""
    options: list[Record] = []
    is_option = False
    for one in (left, right):
        is_option = is_option or one is None or isinstance(one, Option)
        match one.of if isinstance(one, Option) else one:
            case None:
                pass
            case Record() as record:
                options.append(record)
            case Union() as union:
                options += union.options
            case _ if left is None or right is None:
                return one if isinstance(one, Option) else Option(one)
            case other:
                raise no_type(typing.Union) if isinstance(other, Declaration | type) else no_type(other)
    one_of = Union(*options) if len(options) > 1 else options[0]
    return Option(one_of) if is_option else one_of
