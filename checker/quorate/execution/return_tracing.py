"""Which `return` a function comes to, and what led there: an early one is decided by the `if` that it stands under."""

from __future__ import annotations

import ast
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any, TypeAlias

Evaluate: TypeAlias = Callable[[ast.expr, dict[str, Any]], Any]
"""The value of an expression, with the names that it may use. Raises whatever the expression raises."""
MOST_STEPS = 10_000


@dataclass(frozen=True)
class Returned:
    """The expression that decided the value of a function, whether it `is_negated`, and the names that it can use.
    `chosen` are the loop variables that have a value there, and `written` is what stands for other names of its own."""

    node: ast.expr
    space: dict[str, Any]
    chosen: tuple[str, ...] = ()
    written: tuple[tuple[str, ast.expr], ...] = ()
    is_negated: bool = False


def returned(body: Sequence[ast.stmt], space: dict[str, Any], evaluate: Evaluate) -> Returned | None:
    """What decides the value of a function with such a body. None for a body that does more than to choose a value.

    Raises what its expressions raise.
    """
    return _Statements(space, evaluate).of(body)


class _Unclear(Exception):  # noqa: N818 - not an error, but a way out
    """The body has statements whose part in the value nobody could read."""


class _Statements:
    """Follows the statements of a function as Python does."""

    def __init__(self, space: dict[str, Any], evaluate: Evaluate) -> None:
        self.space, self.evaluate, self.left = dict(space), evaluate, MOST_STEPS
        self.chosen: dict[str, None] = {}
        self.written: dict[str, ast.expr] = {}
        self.test: tuple[ast.expr, dict[str, Any], bool] | None = None

    def of(self, body: Sequence[ast.stmt]) -> Returned | None:
        try:
            return self.run(body)
        except _Unclear:
            return None

    def run(self, body: Sequence[ast.stmt]) -> Returned | None:
        """What a list of statements returns; None if it goes on behind them."""
        for statement in body:
            self.left -= 1
            if self.left < 0:
                raise _Unclear
            match statement:
                case ast.Return(value=ast.Constant(value=bool(value))) if self.test is not None:
                    # the constant says nothing: why it came to it does
                    test, space, was_true = self.test
                    return self.found(test, space, is_negated=value != was_true)
                case ast.Return(value=ast.expr() as value):
                    return self.found(value, self.space, is_negated=False)
                case ast.Assign(targets=[ast.Name(id=name)], value=value):
                    self.assign(name, value)
                case ast.AnnAssign(target=ast.Name(id=name), value=ast.expr() as value):
                    self.assign(name, value)
                case ast.AugAssign(target=ast.Name(id=name)):
                    old = ast.copy_location(ast.Name(name, ast.Load()), statement.target)
                    grown = ast.copy_location(ast.BinOp(old, statement.op, statement.value), statement)
                    self.space[name] = self.evaluate(grown, self.space)
                    self.written.pop(name, None)
                case ast.If(test=test):
                    was_true = bool(self.evaluate(test, self.space))
                    self.test = test, dict(self.space), was_true
                    found = self.run(statement.body if was_true else statement.orelse)
                    if found is not None:
                        return found
                case ast.For(target=ast.Name(id=name), orelse=[]):
                    for value in self.evaluate(statement.iter, self.space):
                        self.space[name] = value
                        self.chosen[name] = None
                        found = self.run(statement.body)
                        if found is not None:
                            return found
                    self.chosen.pop(name, None)
                case ast.Expr(value=ast.Constant()) | ast.Pass():
                    continue
                case _:
                    raise _Unclear
        return None

    def assign(self, name: str, value: ast.expr) -> None:
        """Give a name a value. What stands for it can be read in its place, if it is not built up in a loop."""
        self.space[name] = self.evaluate(value, self.space)
        own = {node.id for node in ast.walk(value) if isinstance(node, ast.Name)} & {*self.written, name}
        if own or self.chosen:
            self.written.pop(name, None)
        else:
            self.written[name] = value

    def found(self, node: ast.expr, space: dict[str, Any], *, is_negated: bool) -> Returned:
        return Returned(node, space, tuple(self.chosen), tuple(self.written.items()), is_negated)
