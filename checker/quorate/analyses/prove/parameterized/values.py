"""Symbolic values of the parameterized encoding, and helpers for quantifiers and substitution."""

import functools
import itertools
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import z3

from quorate.smt.terms import BoolTerm, and_, bool_ite, implies, to_z3_bool
from quorate.smt.values import Maybe

Value = Any


@dataclass(frozen=True)
class TaggedRecord:
    """A union value, such as a network message, whose variant is known. `kind` is its tag, the index of the variant."""

    kind: int
    fields: Value


@dataclass(frozen=True)
class SymbolicUnion:
    """A union value with a symbolic tag `kind`. `options` has the fields of each variant, or None if impossible."""

    kind: Any
    options: tuple[Value, ...]


def variants(value: TaggedRecord | SymbolicUnion) -> Iterator[tuple[BoolTerm, int, Value]]:
    """Yield the guard, tag and fields of each variant that a union value may have."""
    if isinstance(value, TaggedRecord):
        yield True, value.kind, value.fields
        return
    for tag, fields in enumerate(value.options):
        if fields is not None:
            yield equal_terms(value.kind, tag), tag, fields


def _to_symbolic_union(value: TaggedRecord | SymbolicUnion) -> SymbolicUnion:
    if isinstance(value, SymbolicUnion):
        return value
    return SymbolicUnion(
        value.kind, tuple(value.fields if tag == value.kind else None for tag in range(value.kind + 1))
    )


@dataclass(frozen=True)
class SymbolicSeq:
    """A symbolic sequence: its length, and a function from a zero-based index to the element."""

    length: Any
    at: Callable[[Any], Value]


VARIABLE_PREFIX = "?"
"""The name prefix of quantified variables. No model name has it, so a quantifier cannot capture a state variable."""
ELEMENT_SUFFIX = "[]"
"""The name suffix of the functions that map an index to a sequence element."""
_VARIABLE_IDS = itertools.count()


def fresh_var(name: str, sort: Any) -> Any:
    """Return a new variable for a quantifier to bind, which `free_variables` recognizes by its prefix. z3's own fresh
    names share a counter with the solver, so they would make its search depend on earlier queries."""
    return z3.Const(f"{VARIABLE_PREFIX}{name}!{next(_VARIABLE_IDS)}", sort)


def canonical_vars(variables: Sequence[Any]) -> list[Any]:
    """Return variables with the same sorts as the given ones, but with names that depend only on their position."""
    return [z3.Const(f"{VARIABLE_PREFIX}{i}", var.sort()) for i, var in enumerate(variables)]


def subterms(*formulas: Any) -> Iterator[Any]:
    """Yield each distinct subterm of the formulas, including those under quantifiers."""
    seen: set[int] = set()
    stack = [formula for formula in formulas if z3.is_ast(formula)]
    while stack:
        node = stack.pop()
        if node.get_id() in seen:
            continue
        seen.add(node.get_id())
        yield node
        stack += [node.body()] if z3.is_quantifier(node) else node.children()


def conjuncts(formula: BoolTerm) -> Iterator[Any]:
    """Yield the operands of nested conjunctions, except for True."""
    term = to_z3_bool(formula)
    if z3.is_and(term):
        for part in term.children():
            yield from conjuncts(part)
    elif not z3.is_true(term):
        yield term


def uninterpreted_applications(*formulas: Any) -> Iterator[tuple[str, Any]]:
    """Yield the function name and the raw z3 AST of each application of an uninterpreted function or constant.

    This is the encoder's hottest loop. z3's C functions are several times faster here than its Python wrappers.
    """
    ref, seen, names = z3.main_ctx().ref(), set[int](), dict[int, str | None]()
    stack = [formula.as_ast() for formula in formulas if z3.is_ast(formula)]
    while stack:
        ast = stack.pop()
        if ast.value in seen:
            continue
        seen.add(ast.value)
        kind = z3.Z3_get_ast_kind(ref, ast)
        if kind == z3.Z3_QUANTIFIER_AST:
            stack.append(z3.Z3_get_quantifier_body(ref, ast))
        elif kind == z3.Z3_APP_AST:
            stack += [z3.Z3_get_app_arg(ref, ast, i) for i in range(z3.Z3_get_app_num_args(ref, ast))]
            function = z3.Z3_get_app_decl(ref, ast)
            if function.value not in names:
                names[function.value] = _uninterpreted_name(ref, function)
            if (name := names[function.value]) is not None:
                yield name, ast


def _uninterpreted_name(ref: Any, function: Any) -> str | None:
    if z3.Z3_get_decl_kind(ref, function) != z3.Z3_OP_UNINTERPRETED:
        return None
    return str(z3.Z3_get_symbol_string(ref, z3.Z3_get_decl_name(ref, function)))


def find_symbols(*formulas: Any) -> dict[str, Any]:
    """Return an application of each uninterpreted function and constant in some formulas, by name."""
    applications = dict(uninterpreted_applications(*formulas))
    return {name: z3.z3._to_expr_ref(ast, z3.main_ctx()) for name, ast in applications.items()}


class FormulaSymbols:
    """The lazily computed names of the uninterpreted symbols and the sorts in a formula."""

    def __init__(self, formula: Any) -> None:
        # Keep the formula alive, so that z3 does not reuse its id.
        self.formula = formula

    @functools.cached_property
    def names(self) -> frozenset[str]:
        return frozenset(name for name, _ in uninterpreted_applications(self.formula))

    @functools.cached_property
    def sorts(self) -> frozenset[str]:
        return frozenset(part.sort().name() for part in subterms(self.formula))


def free_variables(*formulas: Any) -> list[Any]:
    """Return the variables from `fresh_var` that no quantifier binds, in order of creation."""
    variables = [var for name, var in find_symbols(*formulas).items() if name.startswith(VARIABLE_PREFIX)]
    return sorted(variables, key=lambda var: int(var.decl().name().rpartition("!")[2]))


def _quantify(quantifier: Callable[..., Any], variables: Sequence[Any], body: BoolTerm) -> BoolTerm:
    """Bind `variables` under canonical names, so that z3 sees formulas that a step leaves unchanged as identical."""
    if isinstance(body, bool) or not variables:
        return body
    named = canonical_vars(variables)
    return quantifier(named, z3.substitute(body, *zip(variables, named, strict=True)))


def exists(variables: Sequence[Any], body: BoolTerm) -> BoolTerm:
    return _quantify(z3.Exists, variables, body)


def for_all(variables: Sequence[Any], body: BoolTerm) -> BoolTerm:
    return _quantify(z3.ForAll, variables, body)


def for_all_triggered(triggers: Sequence[Any], variables: Sequence[Any], body: BoolTerm) -> BoolTerm:
    """Return "for all `variables`, `triggers` imply `body`", with the trigger atoms as the E-matching pattern."""
    return for_all_matching([triggers], variables, implies(and_(*triggers), body))


def for_all_matching(patterns: Sequence[Sequence[Any]], variables: Sequence[Any], body: BoolTerm) -> BoolTerm:
    """Return "for all `variables`, `body`", which z3 instantiates wherever all terms of one of the `patterns` match."""
    names = canonical_vars(variables)
    pairs = list(zip(variables, names, strict=True))
    renamed = [[z3.substitute(term, *pairs) for term in terms] for terms in patterns]
    triggers = [terms[0] if len(terms) == 1 else z3.MultiPattern(*terms) for terms in renamed]
    return z3.ForAll(names, z3.substitute(to_z3_bool(body), *pairs), patterns=triggers)


def fresh_copies(variables: Iterable[Any]) -> tuple[list[Any], list[tuple[Any, Any]]]:
    """Return fresh copies of `variables`, and the (old, new) pairs to substitute."""
    pairs = [(var, fresh_var("copy", var.sort())) for var in variables]
    return [new for _, new in pairs], pairs


def substitute(value: Value, pairs: Sequence[tuple[Any, Any]]) -> Value:
    """Apply the (old, new) term `pairs` throughout a symbolic value of any type."""
    if not pairs:
        return value
    match value:
        case Maybe(present, inner):
            return Maybe(substitute(present, pairs), substitute(inner, pairs))
        case TaggedRecord(tag, fields):
            return TaggedRecord(tag, substitute(fields, pairs))
        case SymbolicUnion(tag, options):
            return SymbolicUnion(substitute(tag, pairs), substitute(options, pairs))
        case SymbolicSeq(length, at):
            return SymbolicSeq(substitute(length, pairs), lambda i: substitute(at(i), pairs))
        case tuple():
            return tuple(substitute(part, pairs) for part in value)
    if z3.is_ast(value):
        return z3.substitute(value, *pairs)
    if callable(value):
        return lambda item: substitute(value(item), pairs)
    if value is None or isinstance(value, int):
        return value
    raise TypeError(f"cannot substitute in a {type(value).__name__}")


def memoize_last(function: Callable[[Value], Value]) -> Callable[[Value], Value]:
    """Cache a collection's value for the most recent key. Both branches of a conditional write read the old collection,
    so n writes would otherwise take 2**n reads."""
    latest: list[Value] = []

    def cached(key: Value) -> Value:
        if not latest or latest[0] is not key:
            latest[:] = key, function(key)
        return latest[1]

    return cached


def ite(test: BoolTerm, a: Value, b: Value) -> Value:
    """Return `a` if `test` else `b`, for symbolic values of any type. Numbers use `Int`, because bit-vectors wrap."""
    if test is True or a is b or b is None:
        return a
    if test is False or a is None:
        return b
    if isinstance(a, Maybe):
        return Maybe(bool_ite(test, a.present, b.present), ite(test, a.value, b.value))
    if isinstance(a, TaggedRecord) and isinstance(b, TaggedRecord) and a.kind == b.kind:
        return TaggedRecord(a.kind, ite(test, a.fields, b.fields))
    if isinstance(a, TaggedRecord | SymbolicUnion):
        a, b = _to_symbolic_union(a), _to_symbolic_union(b)
        pairs = itertools.zip_longest(a.options, b.options)
        return SymbolicUnion(ite(test, a.kind, b.kind), tuple(ite(test, x, y) for x, y in pairs))
    if isinstance(a, SymbolicSeq):
        return SymbolicSeq(ite(test, a.length, b.length), lambda i: ite(test, a.at(i), b.at(i)))
    if isinstance(a, tuple):
        return tuple(ite(test, x, y) for x, y in zip(a, b, strict=True))
    if callable(a) and not z3.is_ast(a):
        return memoize_last(lambda item: ite(test, a(item), b(item)))
    if isinstance(a, bool) or isinstance(b, bool) or z3.is_bool(a):
        return bool_ite(test, a, b)
    if isinstance(a, int) and isinstance(b, int) and a == b:
        return a
    return z3.If(test, to_term(a), to_term(b))


def to_term(value: Any) -> Any:
    if isinstance(value, bool):
        return to_z3_bool(value)
    return z3.IntVal(value) if isinstance(value, int) else value


def equal_terms(a: Any, b: Any) -> BoolTerm:
    """Return the equality of two scalars, folded to a bool if they are constants or identical terms."""
    if isinstance(a, int) and isinstance(b, int):
        return a == b
    a, b = to_term(a), to_term(b)
    if a.eq(b):
        return True
    return a == b
