"""Why a property is true or false in a state: the part of its own source that decides it, with the values.

The property is evaluated by Python, piece by piece: a false `and` is explained by its first false operand, an `any` by
the first binding that makes it true, a comparison by the values on both sides, a helper by what it returns. What a
reason says is as true as the whole: below a `not` it is turned round. A part may fail, as the first entry of an empty
log does; then that is what decides.
"""

from __future__ import annotations

import ast
import builtins
import enum
from collections.abc import Callable, Iterator, KeysView, Mapping, ValuesView
from dataclasses import dataclass, replace
from typing import Any

from quorate.compiler.source import SourceFunction, Sources
from quorate.data.errors import LoadError
from quorate.data.trace import VIOLATED, Place, Trace
from quorate.execution.expression_text import ExplainedText, as_operand, loop_variables
from quorate.execution.return_tracing import returned
from quorate.execution.state_expression import StateExpression
from quorate.language.actions import ActionDeclaration
from quorate.language.enabled import bound_guard
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.runtime_errors import fault_of
from quorate.language.state import State
from quorate.language.types import Compound, Type

MOST_HELPERS = 8
SHORT = 60
"""So long may conditions below a `not` be that stand in one line."""
PLAIN = ("it is True", "it is False")
SIMPLE = (ast.Name, ast.Attribute, ast.Subscript, ast.Call, ast.Constant)
"""What needs no parentheses where it stands for a name."""
OPPOSITE: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Eq: ast.NotEq, ast.NotEq: ast.Eq, ast.Is: ast.IsNot, ast.IsNot: ast.Is, ast.In: ast.NotIn, ast.NotIn: ast.In,
    ast.Lt: ast.GtE, ast.GtE: ast.Lt, ast.Gt: ast.LtE, ast.LtE: ast.Gt,
}  # fmt: skip
NO_CHOICE, EVERY_CHOICE = "true for no choice", "true for every choice"
_NAME = ast.Name("x")
_NOT = ast.UnaryOp(ast.Not(), _NAME)

Comprehension = ast.GeneratorExp | ast.ListComp | ast.SetComp


@dataclass(frozen=True)
class Reason:
    """What decided an expression: its source with the bound variables replaced by their values, a remark on the values
    read, the bindings a quantifier chose here, what decided the parts, and the places of the state that it reads.
    `whole` is the source of a quantifier, and `denied` are the conditions that stand together below a `not`."""

    text: str
    remark: str = ""
    word: str = "and"
    bindings: tuple[tuple[str, str], ...] = ()
    parts: tuple[Reason, ...] = ()
    reads: tuple[Place, ...] = ()
    whole: str = ""
    denied: tuple[Reason, ...] = ()

    def places(self) -> tuple[Place, ...]:
        """The places of the state that decide, each once."""
        return tuple(dict.fromkeys((*self.reads, *(place for part in self.parts for place in part.places()))))

    def in_short(self) -> str:
        """The condition itself, as it stands among others."""
        if self.whole or self.parts:
            return self.whole or self.text
        return self.text if self.remark in PLAIN else self._own()

    def line(self) -> str:
        """The reason in one line: bindings, then the conditions that decide."""
        chosen = ", ".join(f"{name} = {value}" for name, value in self.bindings)
        inner = f" {self.word} ".join(part.line() for part in self.parts) if self.parts else self._own()
        return f"{chosen}: {inner}" if chosen else inner

    def lines(self) -> list[str]:
        """The same with a line for each condition that decides, the bindings of all of them before."""
        inner, bindings = self, list(self.bindings)
        while len(inner.parts) == 1:
            inner = inner.parts[0]
            bindings += inner.bindings
        chosen = ", ".join(f"{name} = {value}" for name, value in bindings)
        if inner.denied and len(inner.text) > SHORT:
            # a conjunction has parts only if it is true, a disjunction only if it is false
            if inner.word == "and":
                heading = f"{VIOLATED}{f' for {chosen},' if chosen else ''} because all of these hold:"
            else:
                heading = f"{chosen}{': ' if chosen else ''}none of these hold:"
            return [heading, *(part.line() for part in inner.denied)]
        if not inner.parts:
            return [self.line()]
        return [*([f"{chosen}:"] if chosen else []), *(part.line() for part in inner.parts)]

    def negated(self) -> Reason:
        """The reason why `not` of it has its value."""
        whole = self.whole and f"not {as_operand(self.whole, _NOT)}"
        if self.bindings:
            return replace(self, parts=tuple(part.negated() for part in self.parts), whole=whole)
        if self.denied:
            return Reason(self.text.removeprefix("not "), word=self.word, parts=self.denied)
        if self.parts:
            inner = f" {self.word} ".join(part.in_short() for part in self.parts)
            return Reason(f"not ({inner})", word=self.word, reads=self.places(), denied=self.parts)
        # "it is True" would be said of what stands behind the `not`
        remark = "" if self.remark in PLAIN else self.remark
        if self.whole:
            was, now = (NO_CHOICE, EVERY_CHOICE) if remark.startswith(NO_CHOICE) else (EVERY_CHOICE, NO_CHOICE)
            remark = now + remark.removeprefix(was)
        return replace(self, text=f"not {as_operand(self.text, _NOT)}", remark=remark, whole=whole)

    def _own(self) -> str:
        return f"{self.text} ({self.remark})" if self.remark else self.text


def because(trace: Trace, reason: Reason | None, *more: str) -> Trace:
    """A trace with the reason why it is a failure, and with what else is known of that."""
    if reason is None:
        return replace(trace, reasons=more)
    return replace(trace, reasons=(*reason.lines(), *more), decided_by=reason.places())


@dataclass(frozen=True)
class FailedPart:
    """What a part of the text comes to when its evaluation fails, and why it does."""

    reason: str


def explain_property(prop: Property, *states: Any) -> Reason | None:
    """Why a property has the value it has, given the model in its state (for a step invariant: in the old and new one).

    None if its source cannot be read.
    """
    try:
        function = Sources().function(prop.predicate)
    except LoadError:
        return None
    given = function.code.__defaults__ or ()
    names = dict(zip(function.parameters, (*states, *given), strict=True))
    return Explainer().function(function, names, ExplainedText(function.path, {}))


def explain_expression(expression: StateExpression, state: State) -> Reason:
    """Why an expression has its value in a state, where it has one."""
    function = Sources().function(expression.function)
    [statement] = function.tree.body
    assert isinstance(statement, ast.Return)
    assert statement.value is not None
    space = {**expression.function.__globals__, **expression.names(state)}
    return Explainer().reason(statement.value, space, ExplainedText(function.path, {}))


class Explainer:
    """Evaluates expressions with Python, and keeps what decided them."""

    def __init__(self) -> None:
        self.depth = 0

    def function(self, function: SourceFunction, names: Mapping[str, Any], texts: ExplainedText) -> Reason | None:
        """What decided the value of a function; None where its body does more than to choose one."""
        code = function.code
        cells = zip(code.__code__.co_freevars, code.__closure__ or (), strict=True)
        space = {**code.__globals__, **{name: cell.cell_contents for name, cell in cells}, **names}
        try:
            found = returned(function.tree.body, space, self.evaluated)
        except Exception:  # noqa: BLE001 - whatever the model's own text raises: a step on the way to the value fails
            return None
        if found is None:
            return None
        texts = texts.without({name for name, value in names.items() if found.space[name] is not value})
        for name, value in found.written:
            shown = texts.of(value)
            texts = texts.bound({name: shown if isinstance(value, SIMPLE) else f"({shown})"})
        chosen = {name: show(found.space[name]) for name in found.chosen}
        reason = self.reason(found.node, found.space, texts.bound(chosen))
        reason = reason.negated() if found.is_negated else reason
        if not chosen:
            return reason
        return Reason(reason.text, bindings=tuple(chosen.items()), parts=(reason,), whole=reason.whole or reason.text)

    def value(self, node: ast.expr, space: dict[str, Any]) -> Any:
        """What an expression comes to: its value, or a `FailedPart`."""
        try:
            return self.evaluated(node, space)
        except Exception as error:  # noqa: BLE001 - whatever the model's own text raises
            return FailedPart(fault_of(error, "", {}).message)

    @staticmethod
    def evaluated(node: ast.expr, space: dict[str, Any]) -> Any:
        """The value of an expression. Raises whatever it raises."""
        expression = ast.fix_missing_locations(ast.Expression(node))
        return eval(compile(expression, "<property>", "eval"), space)  # the model's own text

    def decides(self, node: ast.expr, space: dict[str, Any], value: bool) -> bool:
        """True if an operand ends the evaluation of its `and`, `or`, `all` or `any`: by this value, or by failing."""
        found = self.value(node, space)
        return isinstance(found, FailedPart) or bool(found) == value

    def reason(self, node: ast.expr, space: dict[str, Any], texts: ExplainedText) -> Reason:
        """What decided the value of an expression."""
        found = self.decided(node, space, texts)
        return found if found.places() else replace(found, reads=tuple(self.read(node, space, texts)))

    def read(self, node: ast.AST, space: dict[str, Any], texts: ExplainedText) -> Iterator[Place]:
        """The places of the state that an expression reads, each as far as its keys are known."""
        parts = list(ast.iter_child_nodes(node))
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
            # a method of the value there
            parts = [node.func.value, *node.args, *node.keywords]
        elif place := self.place(node, space, texts):
            yield place
            parts = [one.slice for one in ast.walk(node) if isinstance(one, ast.Subscript)]
        for part in parts:
            yield from self.read(part, space, texts)

    def place(self, node: ast.AST, space: dict[str, Any], texts: ExplainedText) -> Place:
        """The place of the state that an expression names; nothing if it names none."""
        match node:
            case ast.Name(id=name):
                return texts.places.get(name, ())
            case ast.Attribute(value=ast.Name(id=name), attr=attribute) if isinstance(space.get(name), Model):
                return (attribute,) if attribute in space[name].variables else ()
            case ast.Attribute(value=inner, attr=attribute):
                place = self.place(inner, space, texts)
                return (*place, attribute) if place else ()
            case ast.Subscript(value=inner, slice=index):
                place, key = self.place(inner, space, texts), self.value(index, space)
                return (*place, show(key)) if place and not isinstance(key, FailedPart) else place
        return ()

    def decided(self, node: ast.expr, space: dict[str, Any], texts: ExplainedText) -> Reason:
        match node:
            case ast.BoolOp():
                return self.boolean(node, space, texts)
            case ast.UnaryOp(ast.Not(), ast.Compare(ops=[operator]) as operand) if type(operator) in OPPOSITE:
                return self.turned(operand, OPPOSITE[type(operator)], space, texts)
            case ast.UnaryOp(ast.Not(), operand):
                return self.reason(operand, space, texts).negated()
            case ast.IfExp(test, body, orelse):
                chosen = self.value(test, space)
                branch = test if isinstance(chosen, FailedPart) else body if chosen else orelse
                return self.reason(branch, space, texts)
            case ast.Compare():
                return Reason(texts.of(node), self.compared(node, space, texts))
            case ast.Call(ast.Name(name), [argument], []) if name in ("any", "all") and name not in space:
                if isinstance(argument, Comprehension):
                    return self.quantifier(name, argument, space, texts)
            case ast.Call():
                called = self.helper(node, space, texts)
                if called is not None:
                    return called
        return Reason(texts.of(node), _said(self.value(node, space)))

    def boolean(self, node: ast.BoolOp, space: dict[str, Any], texts: ExplainedText) -> Reason:
        """`and` is false by its first false operand, true by all; `or` the other way round."""
        decisive = isinstance(node.op, ast.Or)
        looked_at = []
        for operand in node.values:
            if self.decides(operand, space, decisive):
                return self.reason(operand, space, texts)
            looked_at.append(operand)
        parts = tuple(self.reason(operand, space, texts) for operand in looked_at)
        return Reason(texts.of(node), word="or" if decisive else "and", parts=parts)

    def turned(
        self, node: ast.Compare, operator: type[ast.cmpop], space: dict[str, Any], texts: ExplainedText
    ) -> Reason:
        """What decided `not` of a comparison, as the opposite one."""
        opposite = ast.copy_location(ast.Compare(node.left, [operator()], node.comparators), node)
        if self.value(opposite, space) is self.value(node, space):
            # sets are partially ordered: `not a <= b` does not imply `a > b`
            return self.reason(node, space, texts).negated()
        sides = [as_operand(texts.of(side), node) for side in (node.left, *node.comparators)]
        text = ast.unparse(ast.Compare(_NAME, [operator()], [_NAME]))[1:-1].join(sides)
        return Reason(text, self.compared(opposite, space, texts))

    def quantifier(self, name: str, node: Comprehension, space: dict[str, Any], texts: ExplainedText) -> Reason:
        """The first binding that decides; if none does, that it is so for every one."""
        source = texts.of(node)
        whole = f"{name}{source}" if isinstance(node, ast.GeneratorExp) else f"{name}({source})"
        # a database query is rewritten to a quantifier, whose parts all have the source of the query
        is_query = texts.of(node.elt) == source
        whole = source if is_query else whole
        try:
            for bound in self.bindings(node.generators, space):
                inner = {**space, **bound}
                if self.decides(node.elt, inner, name == "any"):
                    shown = {key: show(value) for key, value in bound.items()}
                    part = self.reason(node.elt, inner, texts.bound(shown))
                    return Reason(source, bindings=tuple(shown.items()), parts=(part,), whole=whole)
        except Exception as error:  # noqa: BLE001 - whatever the model's own text raises
            return Reason(whole, _said(FailedPart(fault_of(error, "", {}).message)))
        if is_query:
            return Reason(source, _said(name == "all"))
        many, texts = NO_CHOICE if name == "any" else EVERY_CHOICE, texts.without(loop_variables(node.generators))
        names = ", ".join(ast.unparse(generator.target) for generator in node.generators)
        filters = [as_operand(texts.of(test), _NOT) for generator in node.generators for test in generator.ifs]
        where = f" where {' and '.join(filters)}" if filters else ""
        return Reason(texts.of(node.elt), f"{many} of {names}{where}", whole=whole)

    def bindings(self, generators: list[ast.comprehension], space: dict[str, Any]) -> Iterator[dict[str, Any]]:
        """All bindings of nested generators that pass their conditions, in order. Raises whatever they raise."""
        if not generators:
            yield {}
            return
        first, *rest = generators
        for value in self.evaluated(first.iter, space):
            bound = _bound(first.target, value)
            inner = {**space, **bound}
            if all(self.evaluated(condition, inner) for condition in first.ifs):
                for more in self.bindings(rest, inner):
                    yield {**bound, **more}

    def compared(self, node: ast.Compare, space: dict[str, Any], texts: ExplainedText) -> str:
        """The values of what a comparison compares, where its source does not say them."""
        sides = [node.left, *node.comparators]
        found = [self.value(side, space) for side in sides]
        sources = [texts.of(side) for side in sides]
        whole = self.value(node, space)
        if isinstance(whole, FailedPart):
            failing = next((s for s, side in zip(sources, found, strict=True) if isinstance(side, FailedPart)), "it")
            return f"{failing} fails: {whole.reason}"
        # in `a < b < c`, c is not looked at where a is not below b
        values = [
            source if isinstance(value, FailedPart) or isinstance(side, ast.Constant) else show(value)
            for source, value, side in zip(sources, found, sides, strict=True)
        ]
        unknown = [value for value, source in zip(values, sources, strict=True) if value != source]
        if not unknown or len(sides) > 2:
            return ", ".join(f"{s} is {v}" for s, v in zip(sources, values, strict=True) if s != v)
        if len(unknown) == 2:
            if values[0] == values[1]:
                return f"both {values[0]}"
            equality = isinstance(node.ops[0], ast.Eq | ast.NotEq | ast.Is | ast.IsNot)
            between = "and" if equality else ast.unparse(ast.Compare(_NAME, node.ops, [_NAME]))[2:-2]
            return f"{values[0]} {between} {values[1]}"
        plain = isinstance(node.ops[0], ast.Eq | ast.Is) and whole
        return "" if plain else f"it is {unknown[0]}"

    def helper(self, node: ast.Call, space: dict[str, Any], texts: ExplainedText) -> Reason | None:
        """What decided the value of a helper of the model or of its module."""
        called = self.value(node.func, space)
        if getattr(called, "__func__", None) is Model._enabled:
            called = bound_guard(called.__self__, self.value(node.args[0], space))
            node = ast.copy_location(ast.Call(node.func, node.args[1:], node.keywords), node)
        failing = next((one for one in node.args if isinstance(self.value(one, space), FailedPart)), None)
        if failing is not None:
            return self.reason(failing, space, texts)
        if getattr(builtins, getattr(called, "__name__", ""), None) is called or self.depth >= MOST_HELPERS:
            return None
        plain, bound = _plain(called)
        if plain is None or node.keywords:
            return None
        try:
            function = Sources().function(plain)
        except LoadError:
            return None
        parameters, names, shown = list(function.parameters), {}, {}
        places: dict[str, Place] = {}
        if bound is not None:
            owner = parameters.pop(0)
            names[owner] = bound
            shown[owner] = texts.of(node.func.value) if isinstance(node.func, ast.Attribute) else owner
        for parameter, argument in zip(parameters, node.args, strict=False):
            names[parameter] = self.value(argument, space)
            shown[parameter] = texts.of(argument)
            places[parameter] = self.place(argument, space, texts)
        self.depth += 1
        try:
            return self.function(function, names, ExplainedText(function.path, shown, places))
        finally:
            self.depth -= 1


def _plain(called: Any) -> tuple[Callable[..., Any] | None, Any]:
    """The function under a helper, and the model it is bound to."""
    bound = getattr(called, "__self__", None)
    function = getattr(called, "__func__", called)
    if isinstance(function, ActionDeclaration):
        function = function.body
    if isinstance(function, Property):
        function = function.predicate
    return (function, bound) if hasattr(function, "__code__") else (None, None)


def _bound(target: ast.expr, value: Any) -> dict[str, Any]:
    """The names of a loop target."""
    if isinstance(target, ast.Name):
        return {target.id: value}
    assert isinstance(target, ast.Tuple)
    found: dict[str, Any] = {}
    for part, item in zip(target.elts, value, strict=True):
        found |= _bound(part, item)
    return found


def _said(value: Any) -> str:
    """A remark on what an expression comes to."""
    return f"it fails: {value.reason}" if isinstance(value, FailedPart) else f"it is {show(value)}"


def show(value: Any) -> str:
    """A value as the reports print it."""
    if isinstance(value, enum.Enum):
        return value.name
    if isinstance(value, Compound):
        return repr(value)
    if isinstance(value, Type):
        return value.describe()
    if isinstance(value, set | frozenset):
        return "{" + ", ".join(sorted(map(show, value))) + "}"
    if isinstance(value, list | tuple | KeysView | ValuesView):
        return "[" + ", ".join(map(show, value)) + "]"
    return repr(value)
