"""A small interpreter that finds the `return` a function reaches and the expression that decided its value."""

from __future__ import annotations

import ast
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, TypeAlias

Evaluator: TypeAlias = Callable[[ast.expr, dict[str, Any]], Any]
"""A function that evaluates an expression in a namespace and propagates its exceptions."""
MAX_STATEMENTS = 10_000


@dataclass(frozen=True)
class TracedReturn:
    """The expression that decided a function's return value, with the environment to evaluate it in. `loop_variables`
    are bound at the `return`, and `definitions` pairs other locals with their defining expressions."""

    node: ast.expr
    env: dict[str, Any]
    loop_variables: tuple[str, ...] = ()
    definitions: tuple[tuple[str, ast.expr], ...] = ()
    is_negated: bool = False


def trace_return(body: Sequence[ast.stmt], env: dict[str, Any], evaluate: Evaluator) -> TracedReturn | None:
    """Interpret a function body and return the expression that decides its value.

    Return None if the body does more than select a value. Exceptions from its expressions propagate.
    """
    return _ReturnTracer(env, evaluate).trace(body)


class _UntraceableError(Exception):
    """Raised if a function body has an unsupported statement or executes too many statements."""


class _ReturnTracer:
    """An interpreter for assignments, `if`, `for` and `return` that remembers the last branch condition."""

    def __init__(self, env: dict[str, Any], evaluate: Evaluator) -> None:
        self.env, self.evaluate, self.budget = dict(env), evaluate, MAX_STATEMENTS
        self.loop_variables: dict[str, None] = {}
        self.definitions: dict[str, ast.expr] = {}
        self.last_branch: tuple[ast.expr, dict[str, Any], bool] | None = None

    def trace(self, body: Sequence[ast.stmt]) -> TracedReturn | None:
        try:
            return self.run_block(body)
        except _UntraceableError:
            return None

    def run_block(self, body: Sequence[ast.stmt]) -> TracedReturn | None:
        """Execute statements and return the result of the `return` reached, or None if control falls through."""
        for statement in body:
            self.budget -= 1
            if self.budget < 0:
                raise _UntraceableError
            match statement:
                case ast.Return(value=ast.Constant(value=bool(value))) if self.last_branch is not None:
                    # `return True` or `return False` is explained by the branch that led to it.
                    test, env, was_true = self.last_branch
                    return self.result(test, env, is_negated=value != was_true)
                case ast.Return(value=ast.expr() as value):
                    return self.result(value, self.env, is_negated=False)
                case ast.Assign(targets=[ast.Name(id=name)], value=value):
                    self.assign_local(name, value)
                case ast.AnnAssign(target=ast.Name(id=name), value=ast.expr() as value):
                    self.assign_local(name, value)
                case ast.AugAssign(target=ast.Name(id=name)):
                    old = ast.copy_location(ast.Name(name, ast.Load()), statement.target)
                    updated = ast.copy_location(ast.BinOp(old, statement.op, statement.value), statement)
                    self.env[name] = self.evaluate(updated, self.env)
                    self.definitions.pop(name, None)
                case ast.If(test=test):
                    was_true = bool(self.evaluate(test, self.env))
                    self.last_branch = test, dict(self.env), was_true
                    result = self.run_block(statement.body if was_true else statement.orelse)
                    if result is not None:
                        return result
                case ast.For(target=ast.Name(id=name), orelse=[]):
                    for value in self.evaluate(statement.iter, self.env):
                        self.env[name] = value
                        self.loop_variables[name] = None
                        result = self.run_block(statement.body)
                        if result is not None:
                            return result
                    self.loop_variables.pop(name, None)
                case ast.Expr(value=ast.Constant()) | ast.Pass():
                    continue
                case _:
                    raise _UntraceableError
        return None

    def assign_local(self, name: str, value: ast.expr) -> None:
        """Assign a local. Outside loops, record its expression unless that uses this local or a recorded one."""
        self.env[name] = self.evaluate(value, self.env)
        dependencies = {node.id for node in ast.walk(value) if isinstance(node, ast.Name)} & {*self.definitions, name}
        if dependencies or self.loop_variables:
            self.definitions.pop(name, None)
        else:
            self.definitions[name] = value

    def result(self, node: ast.expr, env: dict[str, Any], *, is_negated: bool) -> TracedReturn:
        return TracedReturn(node, env, tuple(self.loop_variables), tuple(self.definitions.items()), is_negated)
