"""Explanation of a property's value in a state: the subexpression that decides it, with the values involved.

CPython evaluates the property one subexpression at a time. A false `and` is explained by its first false operand, a
true `any` by its first witness, a comparison by the values of both sides, and a helper call by the expression that it
returns. An explanation has the same truth value as the whole property, so it is negated under `not`. If a subexpression
raises (for example, by indexing an empty log), that error is the explanation.
"""

import ast
import builtins
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from quorate.compiler.source import SourceCache, SourceFunction
from quorate.data.errors import LoadError
from quorate.execution.explanation.causes.conditions import WrittenCondition, describe_outcome, written_condition
from quorate.execution.explanation.local_sources import entry_names, with_definition, with_loop_sources, with_witness
from quorate.execution.explanation.reason import ALL_TRUE, NONE_TRUE, Reason
from quorate.execution.explanation.return_tracing import trace_return
from quorate.execution.explanation.violation_parts import (
    Evidence,
    argument_text,
    condition_part,
    declared_parts,
    helper_evidence,
    membership_parts,
    with_derived_names,
)
from quorate.execution.expressions.expression_reads import counted_bindings, find_reads, with_sources
from quorate.execution.expressions.expression_text import SourcePrinter, loop_variables, parenthesize_operand
from quorate.execution.expressions.expression_values import (
    NEGATED_OPERATORS,
    Comprehension,
    EvalFailure,
    iter_bindings,
    show_value,
    try_eval,
)
from quorate.execution.state_expression import StateExpression
from quorate.host.bug_log import log_if_bug
from quorate.language.code_analysis.members import method_function
from quorate.language.enabled import bound_guard
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.runtime.runtime_errors import fault_from_exception
from quorate.language.source.locations import is_library_path
from quorate.language.source.scopes import visible_names
from quorate.language.state import State

MAX_HELPER_DEPTH = 8
MAX_EXAMINED_BINDINGS = 200
"""The number of bindings that one explanation examines in comprehensions that it counts."""
_NAME = ast.Name("x")
_NOT = ast.UnaryOp(ast.Not(), _NAME)


def explain_property(prop: Property, *states: Any) -> Reason:
    """Explain the value of `prop`. `states` is the model's view of one state or, for a step invariant, of the old and
    the new state. If no expression in its source decides the value, the explanation is the property's name."""
    try:
        reason = _explain_source(prop, states)
    except Exception as error:  # noqa: BLE001 - a failed explanation must not discard the verdict
        log_if_bug(error)
        reason = None
    if reason is None:
        call = ast.parse("prop(*states)", mode="eval").body
        outcome = describe_outcome(try_eval(call, {"prop": prop, "states": states}))
        return Reason(prop.name, conditions=(WrittenCondition(prop.name, outcome),), subject=prop)
    parts = declared_parts(prop.predicate, reason.evidence) or reason.evidence.parts
    return replace(reason, evidence=Evidence(parts), subject=prop)


def _explain_source(prop: Property, states: tuple[Any, ...]) -> Reason | None:
    function = SourceCache().function(prop.predicate)
    defaults = function.code.__defaults__ or ()
    names = dict(zip(function.parameters, (*states, *defaults), strict=True))
    # The two states of a step keep their names.
    printer = SourcePrinter(function.path, {}, written={function.parameters[0]: "self"} if len(states) == 1 else {})
    for name in function.parameters[len(states) :]:
        printer = printer.with_binding(name, show_value(names[name]))
    return Explainer(is_property=True).explain_function(function, names, printer)


def explain_expression(expression: StateExpression, state: State) -> Reason:
    """Explain the value of an expression in a state where it evaluates without an error."""
    function = SourceCache().function(expression.function)
    [statement] = function.tree.body
    assert isinstance(statement, ast.Return)
    assert statement.value is not None
    env = {**expression.function.__globals__, **expression.evaluation_scope(state)}
    return Explainer().explain(statement.value, env, SourcePrinter(function.path, {}))


class Explainer:
    """An evaluator that runs expressions in CPython and records which subexpressions decided them.

    For a property (`is_property`), it also collects the parts of the violation and uses their declared names.
    """

    def __init__(self, *, is_property: bool = False) -> None:
        self.depth, self.is_property = 0, is_property
        self.binding_budget = MAX_EXAMINED_BINDINGS if is_property else 0
        # The definition behind each use of a Boolean local.
        self._named_conditions: dict[ast.expr, ast.expr] = {}

    def explain_function(
        self, function: SourceFunction, names: Mapping[str, Any], printer: SourcePrinter
    ) -> Reason | None:
        """Explain a function's return value, or return None if no single expression decides it."""
        defaults = zip(reversed(function.parameters), reversed(function.code.__defaults__ or ()), strict=False)
        env = {**visible_names(function.code), **dict(defaults), **function.keyword_defaults, **names}
        if "__class__" in env and function.parameters:
            # Outside its method, `super()` cannot find its implicit arguments.
            env["super"] = partial(super, env["__class__"], env.get(function.parameters[0]))
        result = trace_return(function, env)
        if result is None:
            return None
        printer = printer.without({name for name, value in names.items() if result.env[name] is not value})
        targets = (node for loop in result.loops for node in ast.walk(loop.target) if isinstance(node, ast.Name))
        bound = {node.id: show_value(result.env[node.id]) for node in targets if node.id in result.env}
        printer = replace(printer, locals=printer.locals | function.local_names | set(bound))
        printer = with_witness(printer, bound, result.loops, result.env)
        # A local that was computed by several statements has no known value in other states.
        scope = with_derived_names(result.env, {name: None for name in function.local_names if name not in bound}, env)
        for name, value in result.definitions:
            if isinstance(result.env[name], bool):
                uses = (node for node in function.nodes if isinstance(node, ast.Name) and node.id == name)
                self._named_conditions |= dict.fromkeys(uses, value)
            printer = with_definition(printer, name, value, result.env)
            scope = with_derived_names(scope, {name: value}, scope)
        reason = self.explain(result.node, scope, printer)
        reason = replace(reason, evidence=Evidence(reason.evidence.parts, {**scope, **reason.evidence.witness}))
        reason = reason.negated() if result.is_negated else reason
        if not bound:
            return reason
        return _enclosing(reason, reason.text, tuple(bound.items()), whole=reason.whole or reason.text)

    def short_circuits(self, node: ast.expr, env: dict[str, Any], stop_value: bool) -> bool:
        """Return True if an operand stops its `and`, `or`, `all` or `any`: it equals `stop_value` or raises."""
        result = try_eval(node, env)
        return isinstance(result, EvalFailure) or bool(result) == stop_value

    def explain(self, node: ast.expr, env: dict[str, Any], printer: SourcePrinter) -> Reason:
        """Explain the value of an expression, and record the state locations that it reads."""
        result = self._explain_by_node_type(node, env, printer)
        if self.is_property and not result.conditions:
            result = replace(result, conditions=(written_condition(node, env, printer),))
        reads = () if result.places() else tuple(find_reads(node, env, printer))
        if not self.is_property or result.evidence.parts:
            return replace(result, reads=(*result.reads, *reads))
        terms = self._explain_counted_terms(node, env, printer)
        part = condition_part(node, env, printer, Evidence.combine(term.evidence for term in terms).parts)
        return replace(result, reads=(*result.reads, *reads), evidence=Evidence((part,)))

    def _explain_counted_terms(self, node: ast.expr, env: dict[str, Any], printer: SourcePrinter) -> list[Reason]:
        """Explain the conditions of each counted binding, if a comparison is decided by how high a count is."""
        counted = counted_bindings(node, env)
        if counted is None or len(counted[1]) > self.binding_budget:
            return []
        comprehension, bindings = counted
        self.binding_budget -= len(bindings)
        tests = [comprehension.elt, *(test for generator in comprehension.generators for test in generator.ifs)]
        reasons = list[Reason]()
        for binding in bindings:
            inner = {**env, **binding}
            shown = {name: show_value(value) for name, value in binding.items()}
            located = with_loop_sources(printer.with_names(shown), comprehension.generators, inner)
            reasons += (self.explain(test, inner, located) for test in tests if try_eval(test, inner) is True)
        return reasons

    def _explain_with(
        self, binding: dict[str, Any], node: ast.expr, env: dict[str, Any], printer: SourcePrinter
    ) -> Reason:
        """Explain an expression inside a comprehension, for one binding of its loop variables."""
        shown = {name: show_value(value) for name, value in binding.items()}
        return self.explain(node, {**env, **binding}, printer.with_names(shown))

    def _explain_by_node_type(self, node: ast.expr, env: dict[str, Any], printer: SourcePrinter) -> Reason:
        match node:
            case ast.Name() if node in self._named_conditions and self._is_current(node, env):
                return self.explain(self._named_conditions[node], env, printer)
            case ast.BoolOp():
                return self.explain_bool_op(node, env, printer)
            case ast.UnaryOp(ast.Not(), ast.Compare(ops=[operator]) as operand) if type(operator) in NEGATED_OPERATORS:
                return self.explain_negated_comparison(operand, NEGATED_OPERATORS[type(operator)], env, printer)
            case ast.UnaryOp(ast.Not(), operand):
                return self.explain(operand, env, printer).negated()
            case ast.IfExp(test, body, orelse):
                condition = try_eval(test, env)
                branch = test if isinstance(condition, EvalFailure) else body if condition else orelse
                if isinstance(branch, ast.Constant):
                    cause = self.explain(test, env, printer)
                    return cause if bool(branch.value) == bool(condition) else cause.negated()
                return self.explain(branch, env, printer)
            case ast.Compare():
                return Reason(printer.format(node), self.describe_operands(node, env, printer))
            case ast.Call(ast.Name(name), [argument], []) if name in ("any", "all") and name not in env:
                if isinstance(argument, Comprehension) and not isinstance(argument.elt, ast.Starred):
                    return self.explain_quantifier(name, argument, env, printer)
            case ast.Call():
                reason = self.explain_call(node, env, printer)
                if reason is not None:
                    return reason
        return Reason(printer.format(node), _describe_result(try_eval(node, env)))

    def _is_current(self, local: ast.Name, env: dict[str, Any]) -> bool:
        return try_eval(self._named_conditions[local], env) is env.get(local.id)

    def explain_bool_op(self, node: ast.BoolOp, env: dict[str, Any], printer: SourcePrinter) -> Reason:
        """Explain `and` or `or` by the operand that short-circuits it, or by all operands if none does."""
        decisive = isinstance(node.op, ast.Or)
        for operand in node.values:
            if self.short_circuits(operand, env, decisive):
                return self.explain(operand, env, printer)
        parts = tuple(self.explain(operand, env, printer) for operand in node.values)
        evidence = Evidence.combine(part.evidence for part in parts)
        conditions = tuple(condition for part in parts for condition in part.conditions)
        word = "or" if decisive else "and"
        return Reason(printer.format(node), word=word, parts=parts, evidence=evidence, conditions=conditions)

    def explain_negated_comparison(
        self, node: ast.Compare, operator: type[ast.cmpop], env: dict[str, Any], printer: SourcePrinter
    ) -> Reason:
        """Explain `not a < b` as the opposite comparison, `a >= b`."""
        opposite = ast.copy_location(ast.Compare(node.left, [operator()], node.comparators), node)
        if try_eval(opposite, env) is try_eval(node, env):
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
            for binding in iter_bindings(node.generators, env):
                if self.short_circuits(node.elt, {**env, **binding}, name == "any"):
                    return replace(self._explain_witness(node, binding, env, printer), text=source, whole=call)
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

    def _explain_witness(
        self, node: Comprehension, binding: dict[str, Any], env: dict[str, Any], printer: SourcePrinter
    ) -> Reason:
        """Explain a quantifier by the binding that decides it. Its filters are parts of the violation too."""
        shown = {name: show_value(value) for name, value in binding.items()}
        inner = {**env, **binding}
        entries = entry_names(node.generators, inner, printer.with_names(shown))
        located = with_witness(printer, binding, node.generators, inner)
        body = self.explain(node.elt, inner, replace(located, names={**located.names, **entries}))
        tests = [test for generator in node.generators for test in generator.ifs]
        reason = _enclosing(body, "", tuple((name, text) for name, text in shown.items() if name not in entries))
        if isinstance(node.elt, ast.Constant):
            # In `any(True for row in rows if ...)`, which a database query becomes, the filters decide.
            reads = tuple(path for test in tests for path in find_reads(test, inner, located))
            reason = replace(reason, reads=reads, conditions=())
        if not self.is_property:
            return reason
        members = membership_parts(node, inner, printer.with_names(shown))
        filters = (self._explain_with(binding, test, env, printer).evidence for test in tests)
        return replace(reason, evidence=Evidence.combine((Evidence(members, binding), *filters, body.evidence)))

    def describe_operands(self, node: ast.Compare, env: dict[str, Any], printer: SourcePrinter) -> str:
        """Describe the operand values of a comparison, omitting those that its source already shows."""
        sides = [node.left, *node.comparators]
        results = [try_eval(side, env) for side in sides]
        sources = [printer.format(side) for side in sides]
        result = try_eval(node, env)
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
        callee = try_eval(node.func, env)
        if getattr(callee, "__func__", None) is Model._enabled:
            callee = bound_guard(callee.__self__, try_eval(node.args[0], env))
            node = ast.copy_location(ast.Call(node.func, node.args[1:], node.keywords), node)
        failing = next((arg for arg in node.args if isinstance(try_eval(arg, env), EvalFailure)), None)
        if failing is not None:
            return self.explain(failing, env, printer)
        if getattr(builtins, getattr(callee, "__name__", ""), None) is callee or self.depth >= MAX_HELPER_DEPTH:
            return None
        unwrapped, receiver = _unwrap_helper(callee)
        if unwrapped is None or node.keywords or any(isinstance(arg, ast.Starred) for arg in node.args):
            return None
        try:
            function = SourceCache().function(unwrapped)
        except LoadError:
            return None
        parameters, names, arguments = list(function.parameters), {}, {}
        written = {}
        if receiver is not None:
            owner = parameters.pop(0)
            names[owner] = receiver
            arguments[owner] = printer.format(node.func.value) if isinstance(node.func, ast.Attribute) else owner
            arguments[owner] = arguments[owner].replace("super()", owner)
            written[owner] = printer.as_written(node.func.value) if isinstance(node.func, ast.Attribute) else "self"
            written[owner] = written[owner].replace("super()", "self")
        for parameter, argument in zip(parameters, node.args, strict=False):
            names[parameter] = try_eval(argument, env)
            arguments[parameter] = printer.format(argument)
            written[parameter] = printer.as_written(argument)
        passed = dict(zip(parameters, node.args, strict=False))
        self.depth += 1
        try:
            scope = with_derived_names(names, passed, env)
            inner = SourcePrinter(function.path, arguments, written=written, bindings=printer.bindings)
            inner = with_sources(inner, passed, env, printer)
            reason = self.explain_function(function, scope, inner)
        finally:
            self.depth -= 1
        if not self.is_property:
            return reason
        reason = reason or Reason(
            printer.format(node), _describe_result(try_eval(node, env)), evidence=Evidence((), scope)
        )
        shown = {
            name: argument_text(value, env, printer)
            for name, value in passed.items()
            if not isinstance(names[name], Model)
        }
        call = condition_part(node, env, printer)
        if try_eval(node, env) is not True:
            return replace(reason, evidence=Evidence(reason.evidence.parts))
        evidence = helper_evidence(unwrapped, call, shown, dict(reason.bindings), reason.evidence)
        if declared_parts(unwrapped, reason.evidence):
            text = " and ".join(part.text for part in evidence.parts)
            conditions = (WrittenCondition(text, "", printer.bindings),)
            return Reason(text, reads=reason.places(), evidence=evidence, conditions=conditions)
        return replace(reason, evidence=evidence)


def _unwrap_helper(callee: Any) -> tuple[Callable[..., Any] | None, Any]:
    """Return the Python function behind a helper and the model that it is bound to, or (None, None)."""
    function = method_function(callee)
    if function is None or is_library_path(function.__code__.co_filename):
        return None, None
    return function, getattr(callee, "__self__", None)


def _describe_result(value: Any) -> str:
    return f"it fails: {value.message}" if isinstance(value, EvalFailure) else f"it is {show_value(value)}"


def _enclosing(body: Reason, text: str, bindings: tuple[tuple[str, str], ...], whole: str = "") -> Reason:
    """Return the explanation of a loop or quantifier by its `body` for one witness."""
    return Reason(
        text, bindings=bindings, parts=(body,), whole=whole, evidence=body.evidence, conditions=body.conditions
    )
