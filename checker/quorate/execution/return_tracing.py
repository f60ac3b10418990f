"""The expression that decided a function's return value, found by running a copy that reports its branches."""

from __future__ import annotations

import ast
import copy
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from quorate.compiler.source import SourceFunction
from quorate.execution.causes.line_budget import LineBudget, LinesExhausted
from quorate.execution.expression_values import try_eval
from quorate.language.aliases import EXPRESSION_FILENAME
from quorate.language.source.writes import MUTATING_METHODS

MAX_LINES = 100_000
TRACER = "__tracer__"


@dataclass(frozen=True)
class TracedReturn:
    """The expression that decided a function's return value, with the environment to evaluate it in.

    `loops` enclose it. `definitions` pairs the locals that always equal one expression with that expression.
    """

    node: ast.expr
    env: dict[str, Any]
    loops: tuple[ast.For, ...] = ()
    definitions: tuple[tuple[str, ast.expr], ...] = ()
    is_negated: bool = False


def trace_return(function: SourceFunction, env: dict[str, Any]) -> TracedReturn | None:
    """Run a function whose arguments and globals are in `env`. Return None if no single expression decides its value,
    or if it fails before a `return`."""
    tracer = _ReturnTracer(function, env)
    tree = copy.deepcopy(function.tree)
    numbers = {node: number for number, node in enumerate(ast.walk(tree))}
    parameters = [*function.parameters, *function.keyword_only, *function.variadic_parameters]
    module = ast.parse(f"def __traced__({', '.join(parameters)}): pass")
    _ReportingCalls(numbers).generic_visit(tree)
    module.body[0].body = tree.body  # type: ignore[attr-defined]
    namespace = {**env, TRACER: tracer, "__locals__": locals}
    try:
        exec(compile(ast.fix_missing_locations(module), EXPRESSION_FILENAME, "exec"), namespace)  # the model's source
        result = LineBudget(MAX_LINES, MAX_LINES).call(namespace["__traced__"], *(env[name] for name in parameters))
    except (Exception, LinesExhausted):  # noqa: BLE001 - model code may raise anything
        return None
    if not isinstance(result, TracedReturn) or not _is_repeatable(result):
        return None
    return replace(result, definitions=tuple(_definitions(function, result)))


class _ReportingCalls(ast.NodeTransformer):
    """A rewrite that passes each test, assignment and `return` to the tracer, by the number of its node."""

    def __init__(self, numbers: Mapping[ast.AST, int]) -> None:
        self._numbers = numbers

    def _report(self, event: str, node: ast.AST, *arguments: ast.expr) -> ast.Call:
        call = ast.parse(f"{TRACER}.{event}({self._numbers[node]}, __locals__())", mode="eval").body
        assert isinstance(call, ast.Call)
        call.args[1:1] = arguments
        return call

    def visit(self, node: ast.AST) -> Any:
        match node:
            case ast.FunctionDef() | ast.ClassDef() | ast.expr():
                return node
            case ast.Return():
                return ast.Return(self._report("on_return", node))
            case ast.Assign(value=ast.Constant(bool())):
                return [node, ast.Expr(self._report("on_flag", node))]
        self.generic_visit(node)
        if isinstance(node, ast.If):
            node.test = self._report("on_test", node.test, node.test)
        elif isinstance(node, ast.match_case) and node.guard is not None:
            node.guard = self._report("on_test", node.guard, node.guard)
        elif isinstance(node, ast.match_case | ast.ExceptHandler):
            node.body.insert(0, ast.Expr(self._report("on_jump", node)))
        return node


class _ReturnTracer:
    def __init__(self, function: SourceFunction, env: dict[str, Any]) -> None:
        self._nodes: list[Any] = function.nodes
        self._env = env
        self._last_test: tuple[ast.expr, dict[str, Any], bool] | None = None
        # For each local that is set to True or False, that value and the test that led to it.
        self._flags: dict[str, tuple[bool, TracedReturn | None]] = {}

    def on_test(self, number: int, value: Any, names: dict[str, Any]) -> bool:
        # A local collection may change between the test and the `return`.
        snapshot = {name: item.copy() if isinstance(item, list | set | dict) else item for name, item in names.items()}
        self._last_test = self._nodes[number], snapshot, bool(value)
        return bool(value)

    def on_jump(self, number: int, names: dict[str, Any]) -> None:
        self._last_test = None

    def on_flag(self, number: int, names: dict[str, Any]) -> None:
        statement = self._nodes[number]
        name = ast.unparse(statement.targets[0])
        value = statement.value.value
        if name not in self._flags:
            self._flags[name] = value, None
        elif self._flags[name][0] != value:
            self._flags[name] = value, self._deciding_test(statement, value)

    def on_return(self, number: int, names: dict[str, Any]) -> TracedReturn | None:
        statement = self._nodes[number]
        match statement.value:
            case None:
                return None
            case ast.Constant(bool(value)):
                return self._deciding_test(statement, value)
            case ast.Name(name) if name in self._flags:
                value, test = self._flags[name]
                if test is not None and names[name] is value:
                    return test
        return TracedReturn(statement.value, {**self._env, **names}, self._loops_around(statement))

    def _deciding_test(self, statement: ast.stmt, value: bool) -> TracedReturn | None:
        """Explain the constant `value` in a statement by the last test before it."""
        if self._last_test is None:
            return None
        test, names, outcome = self._last_test
        loops = self._loops_around(test)
        if loops != self._loops_around(statement):
            # After a finished loop, all its iterations decide, not only the last.
            return None
        return TracedReturn(test, {**self._env, **names}, loops, is_negated=value != outcome)

    def _loops_around(self, node: ast.AST) -> tuple[ast.For, ...]:
        loops = (loop for loop in self._nodes if isinstance(loop, ast.For))
        return tuple(loop for loop in loops if any(node in ast.walk(statement) for statement in loop.body))


def _names(node: ast.AST) -> set[str]:
    return {name.id for name in ast.walk(node) if isinstance(name, ast.Name)}


def _is_repeatable(result: TracedReturn) -> bool:
    """Return False if evaluating the expression again could give another value."""
    has_iterator = any(isinstance(result.env.get(name), Iterator) for name in _names(result.node))
    callees = (node.func for node in ast.walk(result.node) if isinstance(node, ast.Call))
    methods = {callee.attr for callee in callees if isinstance(callee, ast.Attribute)}
    return not has_iterator and methods.isdisjoint(MUTATING_METHODS)


def _definitions(function: SourceFunction, result: TracedReturn) -> Iterator[tuple[str, ast.expr]]:
    """Yield each local with a single assignment whose expression still has the local's value."""
    assignments: dict[str, list[ast.expr]] = {}
    for node in function.nodes:
        match node:
            case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(ast.Name(name), _, ast.expr() as value):
                assignments.setdefault(name, []).append(value)
            case ast.AugAssign(ast.Name(name), _, value):
                assignments.setdefault(name, []).extend((value, value))
    for name, (value, *others) in sorted(assignments.items(), key=lambda pair: pair[1][0].lineno):
        # A display such as `[]` is usually filled later.
        is_stable = not others and name in result.env and name not in _names(value) and _names(value) - {"set"}
        if (
            is_stable
            and _is_repeatable(replace(result, node=value))
            and try_eval(value, result.env) == result.env[name]
        ):
            yield name, value
