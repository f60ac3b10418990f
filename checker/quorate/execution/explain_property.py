"""Explanation of a property's value in a state: the subexpression that decides it, with the values involved.

CPython evaluates the property one subexpression at a time. A false `and` is explained by its first false operand, a
true `any` by its first witness, a comparison by the values of both sides, and a helper call by the expression that it
returns. An explanation has the same truth value as the whole property, so it is negated under `not`. If a subexpression
raises (for example, by indexing an empty log), that error is the explanation.
"""

from __future__ import annotations

import ast
import builtins
import enum
from collections.abc import Callable, Iterator, KeysView, Mapping, ValuesView
from dataclasses import dataclass, replace
from typing import Any

from quorate.compiler.source import SourceCache, SourceFunction
from quorate.data.errors import LoadError
from quorate.data.trace import VIOLATED_HEADING, StatePath, Trace
from quorate.execution.expression_text import SourcePrinter, loop_variables, parenthesize_operand
from quorate.execution.return_tracing import trace_return
from quorate.execution.state_expression import StateExpression
from quorate.language.actions import ActionDeclaration
from quorate.language.enabled import bound_guard
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.runtime_errors import fault_from_exception
from quorate.language.state import State
from quorate.language.types import Compound, Type

MAX_HELPER_DEPTH = 8
MAX_INLINE_LENGTH = 60
"""The maximum length in characters of a negated `and` or `or` that is printed on one line."""
BOOLEAN_REMARKS = ("it is True", "it is False")
ATOMIC_NODES = (ast.Name, ast.Attribute, ast.Subscript, ast.Call, ast.Constant)
"""Expression types that need no parentheses when they are substituted for a name."""
NEGATED_OPERATORS: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Eq: ast.NotEq, ast.NotEq: ast.Eq, ast.Is: ast.IsNot, ast.IsNot: ast.Is, ast.In: ast.NotIn, ast.NotIn: ast.In,
    ast.Lt: ast.GtE, ast.GtE: ast.Lt, ast.Gt: ast.LtE, ast.LtE: ast.Gt,
}  # fmt: skip
NONE_TRUE, ALL_TRUE = "true for no choice", "true for every choice"
_NAME = ast.Name("x")
_NOT = ast.UnaryOp(ast.Not(), _NAME)

Comprehension = ast.GeneratorExp | ast.ListComp | ast.SetComp


@dataclass(frozen=True)
class Reason:
    """An explanation: a tree of the subexpressions that decided the value of an expression.

    `text` is the expression with bound variables replaced by their values, and `remark` describes the values read.
    `bindings` is a quantifier's witness, and `whole` its full text. `parts` explain the operands, which `word` joins;
    `denied` replaces them under a `not`. `reads` lists the state locations read.
    """

    text: str
    remark: str = ""
    word: str = "and"
    bindings: tuple[tuple[str, str], ...] = ()
    parts: tuple[Reason, ...] = ()
    reads: tuple[StatePath, ...] = ()
    whole: str = ""
    denied: tuple[Reason, ...] = ()

    def places(self) -> tuple[StatePath, ...]:
        """Return the state locations that decided the value, without duplicates."""
        return tuple(dict.fromkeys((*self.reads, *(location for part in self.parts for location in part.places()))))

    def in_short(self) -> str:
        """Format only this condition, without quantifier bindings or sub-explanations, to embed in a larger one."""
        if self.whole or self.parts:
            return self.whole or self.text
        return self.text if self.remark in BOOLEAN_REMARKS else self._with_remark()

    def line(self) -> str:
        """Format the explanation as one line: the bindings, then the deciding conditions."""
        prefix = ", ".join(f"{name} = {value}" for name, value in self.bindings)
        inner = f" {self.word} ".join(part.line() for part in self.parts) if self.parts else self._with_remark()
        return f"{prefix}: {inner}" if prefix else inner

    def lines(self) -> list[str]:
        """Format the explanation with one line per deciding condition, preceded by the bindings."""
        inner, bindings = self, list(self.bindings)
        while len(inner.parts) == 1:
            inner = inner.parts[0]
            bindings += inner.bindings
        prefix = ", ".join(f"{name} = {value}" for name, value in bindings)
        if inner.denied and len(inner.text) > MAX_INLINE_LENGTH:
            # A conjunction has parts only if it is true, and a disjunction only if it is false.
            if inner.word == "and":
                heading = f"{VIOLATED_HEADING}{f' for {prefix},' if prefix else ''} because all of these hold:"
            else:
                heading = f"{prefix}{': ' if prefix else ''}none of these hold:"
            return [heading, *(part.line() for part in inner.denied)]
        if not inner.parts:
            return [self.line()]
        return [*([f"{prefix}:"] if prefix else []), *(part.line() for part in inner.parts)]

    def negated(self) -> Reason:
        """Return the explanation of the negated expression."""
        source = self.whole and f"not {parenthesize_operand(self.whole, _NOT)}"
        if self.bindings:
            return replace(self, parts=tuple(part.negated() for part in self.parts), whole=source)
        if self.denied:
            return Reason(self.text.removeprefix("not "), word=self.word, parts=self.denied)
        if self.parts:
            inner = f" {self.word} ".join(part.in_short() for part in self.parts)
            return Reason(f"not ({inner})", word=self.word, reads=self.places(), denied=self.parts)
        # "it is True" would describe the operand of the `not`, so drop it.
        remark = "" if self.remark in BOOLEAN_REMARKS else self.remark
        if self.whole:
            old, new = (NONE_TRUE, ALL_TRUE) if remark.startswith(NONE_TRUE) else (ALL_TRUE, NONE_TRUE)
            remark = new + remark.removeprefix(old)
        return replace(self, text=f"not {parenthesize_operand(self.text, _NOT)}", remark=remark, whole=source)

    def _with_remark(self) -> str:
        return f"{self.text} ({self.remark})" if self.remark else self.text


def with_explanation(trace: Trace, reason: Reason | None, *notes: str) -> Trace:
    """Return the trace with the explanation of its violation and any further notes attached."""
    if reason is None:
        return replace(trace, reasons=notes)
    return replace(trace, reasons=(*reason.lines(), *notes), decided_by=reason.places())


@dataclass(frozen=True)
class EvalFailure:
    """The result of a subexpression that raised an exception, with the error message."""

    message: str


def explain_property(prop: Property, *states: Any) -> Reason | None:
    """Explain the value of `prop`, or return None if its source cannot be read or analyzed. `states` is the model's
    view of one state or, for a step invariant, of the old and the new state."""
    try:
        function = SourceCache().function(prop.predicate)
    except LoadError:
        return None
    defaults = function.code.__defaults__ or ()
    names = dict(zip(function.parameters, (*states, *defaults), strict=True))
    return Explainer().explain_function(function, names, SourcePrinter(function.path, {}))


def explain_expression(expression: StateExpression, state: State) -> Reason:
    """Explain the value of an expression in a state where it evaluates without an error."""
    function = SourceCache().function(expression.function)
    [statement] = function.tree.body
    assert isinstance(statement, ast.Return)
    assert statement.value is not None
    env = {**expression.function.__globals__, **expression.evaluation_scope(state)}
    return Explainer().explain(statement.value, env, SourcePrinter(function.path, {}))


class Explainer:
    """An evaluator that runs expressions in CPython and records which subexpressions decided them."""

    def __init__(self) -> None:
        self.depth = 0

    def explain_function(
        self, function: SourceFunction, names: Mapping[str, Any], printer: SourcePrinter
    ) -> Reason | None:
        """Explain a function's return value, or return None if its body raises or does more than select a value."""
        code = function.code
        cells = zip(code.__code__.co_freevars, code.__closure__ or (), strict=True)
        env = {**code.__globals__, **{name: cell.cell_contents for name, cell in cells}, **names}
        try:
            result = trace_return(function.tree.body, env, self.evaluate)
        except Exception:  # noqa: BLE001 - model code may raise anything before it reaches a return
            return None
        if result is None:
            return None
        printer = printer.without({name for name, value in names.items() if result.env[name] is not value})
        for name, value in result.definitions:
            source = printer.format(value)
            printer = printer.with_names({name: source if isinstance(value, ATOMIC_NODES) else f"({source})"})
        bound = {name: show_value(result.env[name]) for name in result.loop_variables}
        reason = self.explain(result.node, result.env, printer.with_names(bound))
        reason = reason.negated() if result.is_negated else reason
        if not bound:
            return reason
        return Reason(reason.text, bindings=tuple(bound.items()), parts=(reason,), whole=reason.whole or reason.text)

    def try_eval(self, node: ast.expr, env: dict[str, Any]) -> Any:
        """Return the value of an expression, or an `EvalFailure` if it raises."""
        try:
            return self.evaluate(node, env)
        except Exception as error:  # noqa: BLE001 - model code may raise anything
            return EvalFailure(fault_from_exception(error, "", {}).message)

    @staticmethod
    def evaluate(node: ast.expr, env: dict[str, Any]) -> Any:
        expression = ast.fix_missing_locations(ast.Expression(node))
        return eval(compile(expression, "<property>", "eval"), env)  # trusted: the model's own source

    def short_circuits(self, node: ast.expr, env: dict[str, Any], stop_value: bool) -> bool:
        """Return True if an operand stops its `and`, `or`, `all` or `any`: it equals `stop_value` or raises."""
        result = self.try_eval(node, env)
        return isinstance(result, EvalFailure) or bool(result) == stop_value

    def explain(self, node: ast.expr, env: dict[str, Any], printer: SourcePrinter) -> Reason:
        """Explain the value of an expression, and record the state locations that it reads."""
        result = self._explain_by_node_type(node, env, printer)
        return result if result.places() else replace(result, reads=tuple(self.find_reads(node, env, printer)))

    def find_reads(self, node: ast.AST, env: dict[str, Any], printer: SourcePrinter) -> Iterator[StatePath]:
        """Yield the state locations that an expression reads, each with as many keys as can be evaluated."""
        parts = list(ast.iter_child_nodes(node))
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
            # A method call reads its receiver.
            parts = [node.func.value, *node.args, *node.keywords]
        elif location := self.state_location(node, env, printer):
            yield location
            parts = [child.slice for child in ast.walk(node) if isinstance(child, ast.Subscript)]
        for part in parts:
            yield from self.find_reads(part, env, printer)

    def state_location(self, node: ast.AST, env: dict[str, Any], printer: SourcePrinter) -> StatePath:
        """Return the state location that an expression denotes, or an empty tuple if it denotes none."""
        match node:
            case ast.Name(id=name):
                return printer.locations.get(name, ())
            case ast.Attribute(value=ast.Name(id=name), attr=attribute) if isinstance(env.get(name), Model):
                return (attribute,) if attribute in env[name].variables else ()
            case ast.Attribute(value=inner, attr=attribute):
                base = self.state_location(inner, env, printer)
                return (*base, attribute) if base else ()
            case ast.Subscript(value=inner, slice=index):
                base, key = self.state_location(inner, env, printer), self.try_eval(index, env)
                return (*base, show_value(key)) if base and not isinstance(key, EvalFailure) else base
        return ()

    def _explain_by_node_type(self, node: ast.expr, env: dict[str, Any], printer: SourcePrinter) -> Reason:
        match node:
            case ast.BoolOp():
                return self.explain_bool_op(node, env, printer)
            case ast.UnaryOp(ast.Not(), ast.Compare(ops=[operator]) as operand) if type(operator) in NEGATED_OPERATORS:
                return self.explain_negated_comparison(operand, NEGATED_OPERATORS[type(operator)], env, printer)
            case ast.UnaryOp(ast.Not(), operand):
                return self.explain(operand, env, printer).negated()
            case ast.IfExp(test, body, orelse):
                condition = self.try_eval(test, env)
                branch = test if isinstance(condition, EvalFailure) else body if condition else orelse
                return self.explain(branch, env, printer)
            case ast.Compare():
                return Reason(printer.format(node), self.describe_operands(node, env, printer))
            case ast.Call(ast.Name(name), [argument], []) if name in ("any", "all") and name not in env:
                if isinstance(argument, Comprehension):
                    return self.explain_quantifier(name, argument, env, printer)
            case ast.Call():
                reason = self.explain_call(node, env, printer)
                if reason is not None:
                    return reason
        return Reason(printer.format(node), _describe_result(self.try_eval(node, env)))

    def explain_bool_op(self, node: ast.BoolOp, env: dict[str, Any], printer: SourcePrinter) -> Reason:
        """Explain `and` or `or` by the operand that short-circuits it, or by all operands if none does."""
        decisive = isinstance(node.op, ast.Or)
        for operand in node.values:
            if self.short_circuits(operand, env, decisive):
                return self.explain(operand, env, printer)
        parts = tuple(self.explain(operand, env, printer) for operand in node.values)
        return Reason(printer.format(node), word="or" if decisive else "and", parts=parts)

    def explain_negated_comparison(
        self, node: ast.Compare, operator: type[ast.cmpop], env: dict[str, Any], printer: SourcePrinter
    ) -> Reason:
        """Explain `not a < b` as the opposite comparison, `a >= b`."""
        opposite = ast.copy_location(ast.Compare(node.left, [operator()], node.comparators), node)
        if self.try_eval(opposite, env) is self.try_eval(node, env):
            # Sets are only partially ordered: `not a <= b` does not imply `a > b`.
            return self.explain(node, env, printer).negated()
        sides = [parenthesize_operand(printer.format(side), node) for side in (node.left, *node.comparators)]
        text = ast.unparse(ast.Compare(_NAME, [operator()], [_NAME]))[1:-1].join(sides)
        return Reason(text, self.describe_operands(opposite, env, printer))

    def explain_quantifier(self, name: str, node: Comprehension, env: dict[str, Any], printer: SourcePrinter) -> Reason:
        """Explain `any` or `all` by the first deciding binding, or report that no binding decides it."""
        source = printer.format(node)
        call = f"{name}{source}" if isinstance(node, ast.GeneratorExp) else f"{name}({source})"
        # A database query is rewritten to a quantifier whose nodes all have the query's source span.
        is_query = printer.format(node.elt) == source
        call = source if is_query else call
        try:
            for binding in self.iter_bindings(node.generators, env):
                inner = {**env, **binding}
                if self.short_circuits(node.elt, inner, name == "any"):
                    shown = {key: show_value(value) for key, value in binding.items()}
                    part = self.explain(node.elt, inner, printer.with_names(shown))
                    return Reason(source, bindings=tuple(shown.items()), parts=(part,), whole=call)
        except Exception as error:  # noqa: BLE001 - model code may raise anything
            return Reason(call, _describe_result(EvalFailure(fault_from_exception(error, "", {}).message)))
        if is_query:
            return Reason(source, _describe_result(name == "all"))
        remark, printer = NONE_TRUE if name == "any" else ALL_TRUE, printer.without(loop_variables(node.generators))
        names = ", ".join(ast.unparse(generator.target) for generator in node.generators)
        filters = [
            parenthesize_operand(printer.format(test), _NOT) for generator in node.generators for test in generator.ifs
        ]
        where = f" where {' and '.join(filters)}" if filters else ""
        return Reason(printer.format(node.elt), f"{remark} of {names}{where}", whole=call)

    def iter_bindings(self, generators: list[ast.comprehension], env: dict[str, Any]) -> Iterator[dict[str, Any]]:
        """Yield the loop variable bindings of a comprehension that pass its `if` filters. Exceptions propagate."""
        if not generators:
            yield {}
            return
        first, *rest = generators
        for value in self.evaluate(first.iter, env):
            binding = _bind_target(first.target, value)
            inner = {**env, **binding}
            if all(self.evaluate(condition, inner) for condition in first.ifs):
                for remaining in self.iter_bindings(rest, inner):
                    yield {**binding, **remaining}

    def describe_operands(self, node: ast.Compare, env: dict[str, Any], printer: SourcePrinter) -> str:
        """Describe the operand values of a comparison, omitting those that its source already shows."""
        sides = [node.left, *node.comparators]
        results = [self.try_eval(side, env) for side in sides]
        sources = [printer.format(side) for side in sides]
        result = self.try_eval(node, env)
        if isinstance(result, EvalFailure):
            failing = next((s for s, side in zip(sources, results, strict=True) if isinstance(side, EvalFailure)), "it")
            return f"{failing} fails: {result.message}"
        # In `a < b < c`, c is not evaluated unless a < b, so an error in c is harmless.
        values = [
            source if isinstance(value, EvalFailure) or isinstance(side, ast.Constant) else show_value(value)
            for source, value, side in zip(sources, results, sides, strict=True)
        ]
        informative = [value for value, source in zip(values, sources, strict=True) if value != source]
        if not informative or len(sides) > 2:
            return ", ".join(f"{s} is {v}" for s, v in zip(sources, values, strict=True) if s != v)
        if len(informative) == 2:
            if values[0] == values[1]:
                return f"both {values[0]}"
            equality = isinstance(node.ops[0], ast.Eq | ast.NotEq | ast.Is | ast.IsNot)
            separator = "and" if equality else ast.unparse(ast.Compare(_NAME, node.ops, [_NAME]))[2:-2]
            return f"{values[0]} {separator} {values[1]}"
        is_obvious = isinstance(node.ops[0], ast.Eq | ast.Is) and result
        return "" if is_obvious else f"it is {informative[0]}"

    def explain_call(self, node: ast.Call, env: dict[str, Any], printer: SourcePrinter) -> Reason | None:
        """Explain a call to a helper method or function from its body, or return None if that is not possible."""
        callee = self.try_eval(node.func, env)
        if getattr(callee, "__func__", None) is Model._enabled:
            callee = bound_guard(callee.__self__, self.try_eval(node.args[0], env))
            node = ast.copy_location(ast.Call(node.func, node.args[1:], node.keywords), node)
        failing = next((arg for arg in node.args if isinstance(self.try_eval(arg, env), EvalFailure)), None)
        if failing is not None:
            return self.explain(failing, env, printer)
        if getattr(builtins, getattr(callee, "__name__", ""), None) is callee or self.depth >= MAX_HELPER_DEPTH:
            return None
        unwrapped, receiver = _unwrap_helper(callee)
        if unwrapped is None or node.keywords:
            return None
        try:
            function = SourceCache().function(unwrapped)
        except LoadError:
            return None
        parameters, names, arguments = list(function.parameters), {}, {}
        locations: dict[str, StatePath] = {}
        if receiver is not None:
            owner = parameters.pop(0)
            names[owner] = receiver
            arguments[owner] = printer.format(node.func.value) if isinstance(node.func, ast.Attribute) else owner
        for parameter, argument in zip(parameters, node.args, strict=False):
            names[parameter] = self.try_eval(argument, env)
            arguments[parameter] = printer.format(argument)
            locations[parameter] = self.state_location(argument, env, printer)
        self.depth += 1
        try:
            return self.explain_function(function, names, SourcePrinter(function.path, arguments, locations))
        finally:
            self.depth -= 1


def _unwrap_helper(callee: Any) -> tuple[Callable[..., Any] | None, Any]:
    """Return the Python function behind a helper and the model that it is bound to, or (None, None)."""
    receiver = getattr(callee, "__self__", None)
    function = getattr(callee, "__func__", callee)
    if isinstance(function, ActionDeclaration):
        function = function.body
    if isinstance(function, Property):
        function = function.predicate
    return (function, receiver) if hasattr(function, "__code__") else (None, None)


def _bind_target(target: ast.expr, value: Any) -> dict[str, Any]:
    if isinstance(target, ast.Name):
        return {target.id: value}
    assert isinstance(target, ast.Tuple)
    binding: dict[str, Any] = {}
    for part, item in zip(target.elts, value, strict=True):
        binding |= _bind_target(part, item)
    return binding


def _describe_result(value: Any) -> str:
    return f"it fails: {value.message}" if isinstance(value, EvalFailure) else f"it is {show_value(value)}"


def show_value(value: Any) -> str:
    """Format a value the way reports print it."""
    if isinstance(value, enum.Enum):
        return value.name
    if isinstance(value, Compound):
        return repr(value)
    if isinstance(value, Type):
        return value.describe()
    if isinstance(value, set | frozenset):
        return "{" + ", ".join(sorted(map(show_value, value))) + "}"
    if isinstance(value, list | tuple | KeysView | ValuesView):
        return "[" + ", ".join(map(show_value, value)) + "]"
    return repr(value)
