"""ConditionFinder that could stand in a method: made of the words of the model, or taken from elsewhere in its text."""

from __future__ import annotations

import ast
import builtins
import copy
import itertools
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from quorate.analyses.repair.call_samples import Calls, NotedCall, NotedCalls
from quorate.analyses.repair.edits import MethodText, bound_in, expression
from quorate.analyses.repair.terms_in_scope import Words
from quorate.compiler.source import SourceFunction, Sources
from quorate.data.errors import LoadError
from quorate.language.model import Model
from quorate.language.types import NetworkType, Type

UNSENT = 2.0
"""What it costs a reader that something is not to happen twice."""
ALIKE = 15
"""The conditions that are tried of those that were true in the same situations."""
ENOUGH = 8
"""The good steps after which a condition that was true in none of them counts as one that is never true."""
OPPOSITE: Mapping[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Eq: ast.NotEq, ast.NotEq: ast.Eq, ast.Lt: ast.GtE, ast.GtE: ast.Lt, ast.Gt: ast.LtE, ast.LtE: ast.Gt,
    ast.In: ast.NotIn, ast.NotIn: ast.In, ast.Is: ast.IsNot, ast.IsNot: ast.Is,
}  # fmt: skip


@dataclass(frozen=True)
class Condition:
    """A condition for a method, which is false somewhere in the failure. `size` is what it costs its reader, `keeps`
    the share of good steps in which it is true."""

    method: str
    text: str
    size: float
    keeps: float
    function: Callable[..., Any] = field(compare=False, repr=False)

    def changes(self, calls: Calls) -> bool:
        """True if it is false in some call."""
        truths = _truths(self.function, calls.get(self.method, ()))
        return truths is None or not all(truths)


@dataclass(frozen=True)
class _Known:
    """A condition in the text of the model, in a function that calls the model `me`, and the other names it needs."""

    tree: ast.expr
    me: str
    names: tuple[str, ...]


class ConditionFinder:
    """The conditions for each method, judged by the situations that it was called in."""

    def __init__(self, model: Model, methods: Mapping[str, MethodText], situations: NotedCalls) -> None:
        self.model, self.situations = model, situations
        self.known = list(_known_conditions(model, methods))

    def of(self, method: MethodText) -> list[Condition]:
        """Those that could stand at the start of a method, the shortest first."""
        scope = self.situations.scope(method.name)
        sizes: dict[str, float] = {}
        for known in self.known:
            for tree in filter(_says_something, _fitted(known, method.me, scope)):
                for text in (ast.unparse(tree), negation(tree)):
                    # of two that come to the same the one that says what is so is plainer
                    sizes.setdefault(text, 1 + len(text) / 40 + 0.05 * ("!=" in text))
        for text in self._unsent(method):
            sizes[text] = UNSENT
        words = Words(self.model, method.me, scope, method.names)
        for text, size in words.conditions():
            sizes[text] = min(size, sizes.get(text, size))
        situations = self.situations.of[method.name]
        bad = [one for one in situations if one.good is None]
        good = [one for one in situations if one.good is not None]
        found, alike = [], Counter[tuple[bool, ...]]()
        # a method that asks itself never answers
        texts = [text for text in sorted(sizes, key=lambda text: sizes[text]) if f".{method.name}(" not in text]
        for text, function in zip(texts, _functions(method, texts), strict=True):
            in_failure = _truths(function, bad)
            if in_failure is None or all(in_failure):
                # it would forbid nothing there
                continue
            elsewhere = _truths(function, good)
            if elsewhere is not None and len(elsewhere) >= ENOUGH and not any(in_failure + elsewhere):
                # it is never true: the method would do nothing any more
                continue
            if elsewhere is not None and alike[in_failure + elsewhere] < ALIKE:
                alike[in_failure + elsewhere] += 1
                keeps = sum(elsewhere) / len(elsewhere) if elsewhere else 1.0
                found.append(Condition(method.name, text, sizes[text], keeps, function))
        return found

    def _unsent(self, method: MethodText) -> Iterator[str]:
        """That what a method sends has not been sent before, where a network keeps every message: who asks twice is
        answered once."""
        kept = {
            name for name, kind in self.model.variables.items() if isinstance(kind, NetworkType) and kind.form == "set"
        }
        for node in method.nodes:
            match node:
                case ast.Call(
                    func=ast.Attribute(value=ast.Attribute(attr=name) as network, attr="send"), args=[message]
                ):
                    if name in kept:
                        yield f"{ast.unparse(message)} not in {ast.unparse(network)}"


def _functions(method: MethodText, texts: Sequence[str]) -> list[Callable[..., Any]]:
    """ConditionFinder as functions of what a method is given. Python reads them all at once, which takes a tenth of the
    time."""
    parameters = ", ".join([method.me, *method.arguments])
    made: list[Callable[..., Any]] = eval(
        f"[{', '.join(f'lambda {parameters}: ({text})' for text in texts)}]", method.names
    )
    return made


def _truths(function: Callable[..., Any], situations: Sequence[NotedCall]) -> tuple[bool, ...] | None:
    """Whether a condition is true in each situation; None if it fails in one, or is no truth value."""
    try:
        values = tuple(function(one.view, **one.arguments) for one in situations)
    except Exception:  # noqa: BLE001 - whatever may be wrong with what nobody wrote
        return None
    return values if all(isinstance(value, bool) for value in values) else None


def promises(model: Model) -> Iterator[SourceFunction]:
    """The texts of what is promised."""
    sources = Sources()
    for prop in model.model_properties():
        for condition in prop.conditions:
            with suppress(LoadError):
                yield sources.function(condition)


def _known_conditions(model: Model, methods: Mapping[str, MethodText]) -> Iterator[_Known]:
    """The conditions in the text of the steps and of the promises, each once."""
    seen = set[str]()
    for function in [*(method.source for method in methods.values()), *promises(model)]:
        me = function.parameters[0]
        inner = {name for node in function.nodes if isinstance(node, ast.comprehension) for name in _bound(node)}
        there = [_is_one(node) for node in function.nodes if isinstance(node, ast.GeneratorExp)]
        for node in (*function.nodes, *there):
            if not isinstance(node, ast.expr) or not is_condition(node, me) or _makes_message(node, model):
                continue
            own = {name for one in ast.walk(node) if isinstance(one, ast.comprehension) for name in _bound(one)}
            names = {one.id for one in ast.walk(node) if isinstance(one, ast.Name)} - own
            if not names & inner and ast.unparse(node) not in seen:
                seen.add(ast.unparse(node))
                yield _Known(node, me, tuple(sorted(names - {me})))


def _is_one(many: ast.GeneratorExp) -> ast.expr:
    """The condition that there is something of a kind that a text goes over; a number if it goes over all."""
    *outer, last = many.generators
    if not last.ifs:
        return ast.Constant(0)
    condition = last.ifs[0] if len(last.ifs) == 1 else ast.BoolOp(ast.And(), last.ifs)
    inner = ast.comprehension(last.target, last.iter, [], 0)
    return ast.Call(ast.Name("any", ast.Load()), [ast.GeneratorExp(condition, [*outer, inner])], [])


def _bound(part: ast.comprehension) -> list[str]:
    return [name.id for name in ast.walk(part.target) if isinstance(name, ast.Name)]


def is_condition(node: ast.expr, me: str) -> bool:
    """True for a comparison, `any`, `all`, and a call of a method of the model."""
    match node:
        case ast.Compare():
            return True
        case ast.Call(func=ast.Name(id="any" | "all")):
            return True
        case ast.Call(func=ast.Attribute(value=ast.Name(id=name))):
            return name == me
    return False


def _makes_message(node: ast.expr, model: Model) -> bool:
    """True for a call that makes a message or another record."""
    match node:
        case ast.Call(func=ast.Attribute(attr=name)):
            return name in model.types
    return False


def negation(tree: ast.expr) -> str:
    """The opposite of a condition."""
    match tree:
        case ast.Compare(left=ast.Call(func=ast.Name(id="len")) as left, ops=[ast.Gt()], comparators=[ast.Constant(0)]):
            return f"{ast.unparse(left)} == 0"
        case ast.Compare(left=left, ops=[op], comparators=others) if type(op) in OPPOSITE:
            return ast.unparse(ast.Compare(left, [OPPOSITE[type(op)]()], others))
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            return ast.unparse(operand)
    return ast.unparse(ast.UnaryOp(ast.Not(), tree))


def _fitted(known: _Known, me: str, scope: Mapping[str, Type]) -> Iterator[ast.expr]:
    """A condition of another function in the words of this one: names that it lacks stand for its arguments, or what is
    read from them does."""
    lacks = {name for name in known.names if name not in scope and not hasattr(builtins, name) and name[0].islower()}
    read = {ast.unparse(part) for part in _outermost(known.tree) if _root(part) in lacks}
    # a name that stands for one thing after another is to be no argument here
    own = bound_in(known.tree)
    free = (name for name in "klmnpqrstuvwxyz" if name not in {*own, *scope, me})
    others = {name: next(free, name) for name in sorted(own & {*scope})}
    for unknown in {tuple(sorted(lacks)), tuple(sorted(read))}:
        if len(unknown) > 2 or len(scope) > 5:
            continue
        for choice in itertools.permutations(scope, len(unknown)):
            table = others | dict(zip(unknown, choice, strict=True)) | {known.me: me}
            yield Renamed(table).visit(copy.deepcopy(known.tree))


class Renamed(ast.NodeTransformer):
    """Puts names in the place of others, and of what is read from them."""

    def __init__(self, table: Mapping[str, str]) -> None:
        self.table = table

    def visit_Name(self, node: ast.Name) -> ast.expr:
        """A name."""
        return ast.Name(self.table.get(node.id, node.id), node.ctx)

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        """What is read from a name, such as a field of a message."""
        new = self.table.get(ast.unparse(node)) if _root(node) else None
        return self.generic_visit(node) if new is None else ast.Name(new, node.ctx)


def _root(node: ast.expr) -> str:
    """The name that something is read from; empty if it is none."""
    while isinstance(node, ast.Attribute):
        node = node.value
    return node.id if isinstance(node, ast.Name) else ""


def _outermost(node: ast.AST) -> Iterator[ast.expr]:
    """The names in a text, each with all that is read from it."""
    if isinstance(node, ast.Attribute | ast.Name) and _root(node):
        yield node
    else:
        for part in ast.iter_child_nodes(node):
            yield from _outermost(part)


def _says_something(tree: ast.expr) -> bool:
    """False if something is compared with itself."""
    compared = [node for node in ast.walk(tree) if isinstance(node, ast.Compare)]
    return all(ast.unparse(node.left) not in map(ast.unparse, _parts(node.comparators)) for node in compared)


def _parts(others: Sequence[ast.expr]) -> Iterator[ast.expr]:
    for one in others:
        yield from one.elts if isinstance(one, ast.Tuple | ast.Set | ast.List) else (one,)


def bracketed(node: ast.expr) -> str:
    """The text of a condition where ` and ` follows."""
    text = ast.unparse(node)
    loose = isinstance(node, ast.IfExp | ast.Lambda) or (isinstance(node, ast.BoolOp) and isinstance(node.op, ast.Or))
    return f"({text})" if loose else text


def both(one: ast.expr, text: str) -> str:
    """A condition and one more; in place of a mere no, its opposite."""
    if isinstance(one, ast.Constant) and one.value is False:
        return negation(expression(text))
    if isinstance(one, ast.Constant) and one.value is True:
        return text
    return f"{bracketed(one)} and {bracketed(expression(text))}"
