"""Values over any number of nodes, and formulas with quantifiers. `kinds` says what the values of each type are."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, TypeAlias

import z3

from quorate.smt.terms import Truth, and_, if_, not_, or_, truth
from quorate.smt.values import Maybe

Value: TypeAlias = Any


@dataclass(frozen=True)
class SentMessage:
    """A message of a known kind, by its position among those of a network."""

    kind: int
    fields: Value


@dataclass(frozen=True)
class OneOf:
    """A record of a type that is not known: the position of its type, and what its fields are if it has each."""

    kind: Any
    options: tuple[Value, ...]


def each_kind(value: SentMessage | OneOf) -> Iterator[tuple[Truth, int, Value]]:
    """The types that a record may have: when it has one, the position, and its fields then."""
    if isinstance(value, SentMessage):
        yield True, value.kind, value.fields
        return
    for place, fields in enumerate(value.options):
        if fields is not None:
            yield equal_terms(value.kind, place), place, fields


def _told_apart(value: SentMessage | OneOf) -> OneOf:
    if isinstance(value, OneOf):
        return value
    return OneOf(value.kind, tuple(value.fields if place == value.kind else None for place in range(value.kind + 1)))


@dataclass(frozen=True)
class AnySequence:
    """A sequence: how long it is, and what is at a place, from 0."""

    length: Any
    at: Callable[[Any], Value]


OPEN = "?"
"""What the names of variables begin with. No name of a model does, or a quantifier could bind a state variable."""
ELEMENT = "[]"
"""What the names of functions end in that say what is at a place in a sequence."""
_NUMBERS = itertools.count()


def fresh(name: str, sort: Any) -> Any:
    """A variable that some quantifier will bind. `open_variables` knows it by its name.

    z3 could number it, too, but then goes on counting when it answers a question, whose steps depend on such numbers.
    """
    return z3.Const(f"{OPEN}{name}!{next(_NUMBERS)}", sort)


def numbered(variables: Sequence[Any]) -> list[Any]:
    """Variables of the same sorts that are named by their positions."""
    return [z3.Const(f"{OPEN}{place}", one.sort()) for place, one in enumerate(variables)]


def parts(*formulas: Any) -> Iterator[Any]:
    """All that some formulas consist of, equal parts once."""
    seen: set[int] = set()
    todo = [formula for formula in formulas if z3.is_ast(formula)]
    while todo:
        one = todo.pop()
        if one.get_id() in seen:
            continue
        seen.add(one.get_id())
        yield one
        todo += [one.body()] if z3.is_quantifier(one) else one.children()


def symbols(*formulas: Any) -> dict[str, Any]:
    """Return an application of each uninterpreted function and constant in some formulas, by name.

    This is the encoder's hottest loop. z3's C functions are several times faster here than its Python wrappers.
    """
    context = z3.main_ctx()
    ref, seen, applications = context.ref(), set[int](), dict[int, Any]()
    todo = [formula.as_ast() for formula in formulas if z3.is_ast(formula)]
    while todo:
        ast = todo.pop()
        if ast.value in seen:
            continue
        seen.add(ast.value)
        kind = z3.Z3_get_ast_kind(ref, ast)
        if kind == z3.Z3_QUANTIFIER_AST:
            todo.append(z3.Z3_get_quantifier_body(ref, ast))
        elif kind == z3.Z3_APP_AST:
            todo += [z3.Z3_get_app_arg(ref, ast, i) for i in range(z3.Z3_get_app_num_args(ref, ast))]
            function = z3.Z3_get_app_decl(ref, ast)
            if z3.Z3_get_decl_kind(ref, function) == z3.Z3_OP_UNINTERPRETED:
                applications[function.value] = function, ast
    return {
        z3.Z3_get_symbol_string(ref, z3.Z3_get_decl_name(ref, function)): z3.z3._to_expr_ref(ast, context)
        for function, ast in applications.values()
    }


class Mentioned:
    """What a formula mentions: the names of its unknown functions and constants, and of the sorts of its parts."""

    def __init__(self, formula: Any) -> None:
        # kept, so that no other formula gets its number
        self.formula = formula

    @functools.cached_property
    def names(self) -> frozenset[str]:
        """The names that `symbols` finds."""
        return frozenset(symbols(self.formula))

    @functools.cached_property
    def sorts(self) -> frozenset[str]:
        """The names of the sorts of all its parts."""
        return frozenset(part.sort().name() for part in parts(self.formula))


def open_variables(*formulas: Any) -> list[Any]:
    """The variables in some formulas that no quantifier binds yet."""
    found = [one for name, one in symbols(*formulas).items() if name.startswith(OPEN)]
    return sorted(found, key=lambda one: int(one.decl().name().rpartition("!")[2]))


def _bound(quantifier: Callable[..., Any], variables: Sequence[Any], body: Truth) -> Truth:
    """Bind variables. Equal formulas get equal names, so that z3 sees at once what a step leaves as it was."""
    if isinstance(body, bool) or not variables:
        return body
    named = numbered(variables)
    return quantifier(named, z3.substitute(body, *zip(variables, named, strict=True)))


def exists(variables: Sequence[Any], body: Truth) -> Truth:
    """That some values of the variables make the body true."""
    return _bound(z3.Exists, variables, body)


def for_all(variables: Sequence[Any], body: Truth) -> Truth:
    """That all values of the variables make the body true."""
    return _bound(z3.ForAll, variables, body)


def for_all_in(members: Sequence[Any], variables: Sequence[Any], body: Truth) -> Truth:
    """That the body is true of all that are members. z3 looks at those alone of which it is known that they are."""
    names = numbered(variables)
    places = list(zip(variables, names, strict=True))
    claim = truth(under(and_(*members), body))
    told = [z3.substitute(member, *places) for member in members]
    return z3.ForAll(
        names, z3.substitute(claim, *places), patterns=[told[0] if len(told) == 1 else z3.MultiPattern(*told)]
    )


def renamed(variables: Iterable[Any]) -> tuple[list[Any], list[tuple[Any, Any]]]:
    """New variables for old ones, and the pairs to substitute."""
    pairs = [(one, fresh("copy", one.sort())) for one in variables]
    return [new for _, new in pairs], pairs


def replaced(value: Value, pairs: Sequence[tuple[Any, Any]]) -> Value:
    """A value with terms in the place of others."""
    if not pairs:
        return value
    match value:
        case Maybe(present, inner):
            return Maybe(replaced(present, pairs), replaced(inner, pairs))
        case SentMessage(kind, fields):
            return SentMessage(kind, replaced(fields, pairs))
        case OneOf(kind, options):
            return OneOf(replaced(kind, pairs), replaced(options, pairs))
        case AnySequence(length, at):
            return AnySequence(replaced(length, pairs), lambda place: replaced(at(place), pairs))
        case tuple():
            return tuple(replaced(part, pairs) for part in value)
    if z3.is_ast(value):
        return z3.substitute(value, *pairs)
    if callable(value):
        return lambda item: replaced(value(item), pairs)
    if value is None or isinstance(value, int):
        return value
    raise TypeError(f"cannot substitute in a {type(value).__name__}")


def remembering(function: Callable[[Value], Value]) -> Callable[[Value], Value]:
    """Cache a collection's value for the latest key.

    Both branches of a conditional write read the old collection, so n writes would otherwise take 2**n reads.
    """
    latest: list[Value] = []

    def cached(key: Value) -> Value:
        if not latest or latest[0] is not key:
            latest[:] = key, function(key)
        return latest[1]

    return cached


def merged(when: Truth, a: Value, b: Value) -> Value:
    """One value or another. Numbers are integers of z3 here, never bits: sums of those would wrap."""
    if when is True or a is b or b is None:
        return a
    if when is False or a is None:
        return b
    if isinstance(a, Maybe):
        return Maybe(if_(when, a.present, b.present), merged(when, a.value, b.value))
    if isinstance(a, SentMessage) and isinstance(b, SentMessage) and a.kind == b.kind:
        return SentMessage(a.kind, merged(when, a.fields, b.fields))
    if isinstance(a, SentMessage | OneOf):
        a, b = _told_apart(a), _told_apart(b)
        pairs = itertools.zip_longest(a.options, b.options)
        return OneOf(merged(when, a.kind, b.kind), tuple(merged(when, x, y) for x, y in pairs))
    if isinstance(a, AnySequence):
        return AnySequence(merged(when, a.length, b.length), lambda place: merged(when, a.at(place), b.at(place)))
    if isinstance(a, tuple):
        return tuple(merged(when, x, y) for x, y in zip(a, b, strict=True))
    if callable(a) and not z3.is_ast(a):
        return remembering(lambda item: merged(when, a(item), b(item)))
    if isinstance(a, bool) or isinstance(b, bool) or z3.is_bool(a):
        return if_(when, a, b)
    if isinstance(a, int) and isinstance(b, int) and a == b:
        return a
    return z3.If(when, term(a), term(b))


def term(value: Any) -> Any:
    """A scalar as a z3 term."""
    if isinstance(value, bool):
        return truth(value)
    return z3.IntVal(value) if isinstance(value, int) else value


def equal_terms(a: Any, b: Any) -> Truth:
    """Whether two scalars are equal."""
    if isinstance(a, int) and isinstance(b, int):
        return a == b
    a, b = term(a), term(b)
    if a.eq(b):
        return True
    return a == b


def under(condition: Truth, other: Truth) -> Truth:
    """That one thing is true wherever another is."""
    return or_(not_(condition), other)
