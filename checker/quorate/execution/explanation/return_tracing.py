"""The expression that decided a function's return value, found by running a copy that reports its branches."""

import ast
import copy
from collections import Counter, defaultdict, deque
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from quorate.compiler.source import SourceFunction
from quorate.execution.explanation.causes.line_budget import LineBudget, LinesExhausted
from quorate.execution.expressions.expression_values import EvalFailure, try_eval
from quorate.language.code_analysis.placeholder_reads import ResolveReads
from quorate.language.model import Model
from quorate.language.placeholders.values import placeholders_in
from quorate.language.runtime import runtime_hooks
from quorate.language.source.bytecode import HOOKS
from quorate.language.type_forms.aliases import EXPRESSION_FILENAME

MAX_LINES = 100_000
TRACER = "__tracer__"
MUTABLE_TYPES = (list, set, dict, Counter, defaultdict, deque)
_UNREPEATABLE = object()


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
    read = [env.get(node.id) for node in function.nodes if isinstance(node, ast.Name)]
    if any(map(placeholders_in, read)) and not any(isinstance(value, Model) for value in env.values()):
        # Without the model in scope, a parameter has no value.
        return None
    tracer = _ReturnTracer(function, env)
    tree = copy.deepcopy(function.tree)
    numbers = {node: number for number, node in enumerate(ast.walk(tree))}
    parameters = [*function.parameters, *function.keyword_only, *function.variadic_parameters]
    module = ast.parse(f"def __traced__({', '.join(parameters)}): pass")
    _ReportingCalls(numbers).generic_visit(tree)
    module.body[0].body = ResolveReads().visit(tree).body  # type: ignore[attr-defined]
    namespace = {**env, TRACER: tracer, HOOKS: runtime_hooks, "__locals__": locals, "__snapshot__": _snapshot}
    arguments = _snapshot({name: env[name] for name in parameters if name in env}).values()
    truth = None
    try:
        exec(compile(ast.fix_missing_locations(module), EXPRESSION_FILENAME, "exec"), namespace)  # the model's source
        truth = bool(LineBudget(MAX_LINES, MAX_LINES).call(namespace["__traced__"], *arguments))
    except LinesExhausted:
        return None
    except Exception:  # noqa: BLE001 - if a returned expression fails, that failure is the explanation
        pass
    result = tracer.result
    if result is None:
        return None
    # Callers recognize an unchanged argument by its identity.
    copied = [name for name in parameters if type(env[name]) in MUTABLE_TYPES]
    result.env.update({name: env[name] for name in copied if result.env[name] == env[name]})
    value = _repeatable_value(result.node, result.env)
    if value is _UNREPEATABLE or truth != (
        None if isinstance(value, EvalFailure) else bool(value) != result.is_negated
    ):
        return None
    return replace(result, definitions=tuple(_definitions(function, result)))


class _ReportingCalls(ast.NodeTransformer):
    """A rewrite that passes each test, assignment and `return` to the tracer, by the number of its node."""

    def __init__(self, numbers: Mapping[ast.AST, int]) -> None:
        self._numbers = numbers

    def _report(self, event: str, node: ast.AST, *arguments: ast.expr) -> ast.Call:
        call = ast.parse(f"{TRACER}.{event}({self._numbers[node]}, __snapshot__(__locals__()))", mode="eval").body
        assert isinstance(call, ast.Call)
        call.args += arguments
        return call

    def visit(self, node: ast.AST) -> Any:
        match node:
            case ast.FunctionDef() | ast.ClassDef() | ast.expr():
                return node
            case ast.Return():
                return [ast.Expr(self._report("on_return", node)), node]
            case ast.Assign(value=ast.Constant(bool())):
                return [node, ast.Expr(self._report("on_flag", node))]
        self.generic_visit(node)
        if isinstance(node, ast.If):
            node.test = self._report("on_test", node, node.test)
        elif isinstance(node, ast.match_case) and node.guard is not None:
            node.guard = self._report("on_test", node, node.guard)
        elif isinstance(node, ast.match_case | ast.ExceptHandler):
            node.body.insert(0, ast.Expr(self._report("on_jump", node)))
        return node


class _ReturnTracer:
    def __init__(self, function: SourceFunction, env: dict[str, Any]) -> None:
        self.result: TracedReturn | None = None
        self._function = function
        self._nodes: list[Any] = function.nodes
        self._env = env
        # The locals before each test and its outcome, in the order of their latest executions.
        self._tests: dict[ast.AST, tuple[dict[str, Any], bool]] = {}
        # For each local that is set to True or False, that value and the test that led to it.
        self._flags: dict[str, tuple[bool, TracedReturn | None]] = {}

    def on_test(self, number: int, names: dict[str, Any], value: Any) -> bool:
        self._tests.pop(self._nodes[number], None)
        self._tests[self._nodes[number]] = names, bool(value)
        return bool(value)

    def on_jump(self, number: int, names: dict[str, Any]) -> None:
        self._tests.clear()
        self.result = None

    def on_flag(self, number: int, names: dict[str, Any]) -> None:
        statement = self._nodes[number]
        name = ast.unparse(statement.targets[0])
        value = statement.value.value
        if name not in self._flags:
            self._flags[name] = value, None
        elif self._flags[name][0] != value:
            self._flags[name] = value, self._deciding_test(statement, value)

    def on_return(self, number: int, names: dict[str, Any]) -> None:
        self.result = self._explain_return(self._nodes[number], names)

    def _explain_return(self, statement: ast.Return, names: dict[str, Any]) -> TracedReturn | None:
        match statement.value:
            case None:
                return None
            case ast.Constant(bool(value)):
                return self._deciding_test(statement, value)
            case ast.Name(name) if name in self._flags:
                value, test = self._flags[name]
                if test is not None and names[name] is value:
                    return test
        return TracedReturn(statement.value, {**self._env, **names}, _loops_around(self._function, statement))

    def _deciding_test(self, statement: ast.stmt, value: bool) -> TracedReturn | None:
        """Explain the constant `value` in a statement by the last test that could have avoided the statement."""
        branch: Any = next((branch for branch in reversed(self._tests) if _controls(branch, statement)), None)
        if branch is None:
            return None
        loops = _loops_around(self._function, branch)
        if loops != _loops_around(self._function, statement):
            # After a finished loop, all its iterations decide, not only the last.
            return None
        names, outcome = self._tests[branch]
        test = branch.test if isinstance(branch, ast.If) else branch.guard
        return TracedReturn(test, {**self._env, **names}, loops, is_negated=value != outcome)


def _controls(branch: ast.AST, statement: ast.stmt) -> bool:
    return any(
        node is statement or isinstance(node, ast.Return | ast.Continue | ast.Break) for node in ast.walk(branch)
    )


def _loops_around(function: SourceFunction, node: ast.AST) -> tuple[ast.For, ...]:
    loops = (loop for loop in function.nodes if isinstance(loop, ast.For))
    return tuple(loop for loop in loops if any(node in ast.walk(statement) for statement in loop.body))


def _names(node: ast.AST) -> set[str]:
    return {name.id for name in ast.walk(node) if isinstance(name, ast.Name)}


def _snapshot(names: Mapping[str, Any]) -> dict[str, Any]:
    return {name: item.copy() if type(item) in MUTABLE_TYPES else item for name, item in names.items()}


def _repeatable_value(node: ast.expr, env: dict[str, Any]) -> Any:
    """Evaluate an expression, or return `_UNREPEATABLE` if it has a side effect on its locals."""
    used = {name: env[name] for name in _names(node) if name in env}
    assignments = [part for part in ast.walk(node) if isinstance(part, ast.NamedExpr)]
    if any(isinstance(item, Iterator) for item in used.values()):
        return _UNREPEATABLE
    if any(part.target.id in _names(part.value) for part in assignments):
        return _UNREPEATABLE
    copies = _snapshot(used)
    value = try_eval(node, {**env, **copies})
    return value if copies == used else _UNREPEATABLE


def _definitions(function: SourceFunction, result: TracedReturn) -> Iterator[tuple[str, ast.expr]]:
    """Yield each local with a single assignment whose expression, and the names in it, still have their values."""
    scopes = (node for node in function.nodes if isinstance(node, ast.comprehension))
    inner = {name for scope in scopes for name in ast.walk(scope.target)}
    stores = [n for n in function.nodes if isinstance(n, ast.Name) and isinstance(n.ctx, ast.Store) and n not in inner]
    assignments = [node for node in function.nodes if isinstance(node, ast.Assign | ast.AnnAssign)]
    for statement in sorted(assignments, key=lambda node: node.lineno):
        target = statement.targets[0] if isinstance(statement, ast.Assign) else statement.target
        value = statement.value
        # A display such as `[]` is usually filled later.
        if not isinstance(target, ast.Name) or target.id not in result.env or not value or _names(value) <= {"set"}:
            continue
        is_rebound = any(store.id == target.id and store is not target for store in stores)
        is_stale = any(store.id in _names(value) and store.lineno >= statement.lineno for store in stores)
        is_in_scope = set(_loops_around(function, statement)) <= set(result.loops)
        if (
            is_in_scope
            and not (is_rebound or is_stale)
            and _repeatable_value(value, result.env) == result.env[target.id]
        ):
            yield target.id, value
