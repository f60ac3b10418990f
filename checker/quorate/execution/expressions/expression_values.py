"""Evaluation of a model's subexpressions in CPython, and formatting of their values."""

import ast
import copy
import enum
import functools
from collections.abc import Iterator, KeysView, ValuesView
from dataclasses import dataclass
from types import CodeType
from typing import Any

from quorate.language.code_analysis.placeholder_reads import ResolveReads
from quorate.language.params import Expression
from quorate.language.placeholders.values import placeholders_in
from quorate.language.runtime import runtime_hooks
from quorate.language.runtime.runtime_errors import fault_from_exception
from quorate.language.source.bytecode import HOOKS
from quorate.language.type_forms.aliases import EXPRESSION_FILENAME
from quorate.language.types import Compound, Type
from quorate.language.types.python_classes import fields_of, is_data_object

NEGATED_OPERATORS: dict[type[ast.cmpop], type[ast.cmpop]] = {
    ast.Eq: ast.NotEq, ast.NotEq: ast.Eq, ast.Is: ast.IsNot, ast.IsNot: ast.Is, ast.In: ast.NotIn, ast.NotIn: ast.In,
    ast.Lt: ast.GtE, ast.GtE: ast.Lt, ast.Gt: ast.LtE, ast.LtE: ast.Gt,
}  # fmt: skip

Comprehension = ast.GeneratorExp | ast.ListComp | ast.SetComp


@dataclass(frozen=True)
class EvalFailure:
    """The result of a subexpression that raised an exception, with the error message."""

    message: str


def try_eval(node: ast.expr, env: dict[str, Any]) -> Any:
    """Return the value of an expression, or an `EvalFailure` if it raises."""
    try:
        return evaluate(node, env)
    except Exception as error:  # noqa: BLE001 - model code may raise anything
        return EvalFailure(fault_from_exception(error, "", {}).message)


def evaluate(node: ast.expr, env: dict[str, Any]) -> Any:
    env[HOOKS] = runtime_hooks
    return eval(_compile_expression(node), env)  # trusted: the model's own source


def evaluate_text(text: str, env: dict[str, Any]) -> Any:
    """Evaluate source that is assembled from a model's expressions, which may name its constants."""
    holders = {name for name, value in env.items() if placeholders_in(value)}
    env[HOOKS] = runtime_hooks
    source = ast.unparse(ResolveReads(holders).visit(ast.parse(text, mode="eval"))) if holders else text
    return eval(source, env)


@functools.lru_cache(maxsize=1024)
def _compile_expression(node: ast.expr) -> CodeType:
    expression = ResolveReads().visit(ast.Expression(copy.deepcopy(node)))
    code: CodeType = compile(ast.fix_missing_locations(expression), EXPRESSION_FILENAME, "eval")
    return code


def iter_bindings(generators: list[ast.comprehension], env: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield the loop variable bindings of a comprehension that pass its `if` filters. Exceptions propagate."""
    if not generators:
        yield {}
        return
    first, *rest = generators
    for value in evaluate(first.iter, env):
        binding = _bind_target(first.target, value)
        inner = {**env, **binding}
        if all(evaluate(condition, inner) for condition in first.ifs):
            binding |= {name: inner[name] for name in filter_variables(first) if name in inner}
            for remaining in iter_bindings(rest, inner):
                yield {**binding, **remaining}


def filter_variables(generator: ast.comprehension) -> list[str]:
    """Return the names that the `if` filters of a clause bind with `:=`."""
    nodes = (node for condition in generator.ifs for node in ast.walk(condition))
    return [node.target.id for node in nodes if isinstance(node, ast.NamedExpr)]


def _bind_target(target: ast.expr, value: Any) -> dict[str, Any]:
    if isinstance(target, ast.Name):
        return {target.id: value}
    assert isinstance(target, ast.Tuple)
    binding: dict[str, Any] = {}
    for part, item in zip(target.elts, value, strict=True):
        binding |= _bind_target(part, item)
    return binding


def show_value(value: Any) -> str:
    """Format a value the way reports print it."""
    if isinstance(value, enum.Enum):
        return value.name
    if isinstance(value, Compound):
        return repr(value)
    if isinstance(value, Expression):
        return str(value)
    if isinstance(value, Type):
        return value.describe()
    if isinstance(value, set | frozenset):
        return "{" + ", ".join(sorted(map(show_value, value))) + "}"
    if is_data_object(value):
        fields = (f"{name}={show_value(item)}" for name, item in fields_of(value).items())
        return f"{type(value).__name__}({', '.join(fields)})"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{show_value(key)}: {show_value(item)}" for key, item in value.items()) + "}"
    if isinstance(value, list | tuple | KeysView | ValuesView):
        return "[" + ", ".join(map(show_value, value)) + "]"
    return repr(value)
