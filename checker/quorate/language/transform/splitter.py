"""Splitting of a sequential method into atomic steps, for processes and for transactions.

A step runs from one boundary (a `yield`, an SQL statement) along every path to the next. `MethodSplitter` follows the
control flow: `if`, `while`, `break`, `continue` and `return`. A subclass decides what is a boundary.
"""

from __future__ import annotations

import ast
import dataclasses
from abc import ABC, abstractmethod
from typing import ClassVar, NamedTuple, TypeVar

from quorate.language.transform.continuations import BlockLeft

Node = TypeVar("Node", bound=ast.AST)
Jump = ast.Return | ast.Break | ast.Continue


class Fragment(NamedTuple):
    """Statements of a step, and whether some path through them reaches their end."""

    statements: list[ast.stmt]
    falls_through: bool


class MethodSplitter(ABC):
    """Generates the statements of the step that starts at a given point of a method."""

    rejoins: ClassVar[bool]
    """Whether the branches of an `if` share the code after it. Otherwise each branch gets its own copy."""

    @abstractmethod
    def statement(self, node: ast.stmt, block: BlockLeft) -> Fragment:
        """Translate the first statement of `block`, which is not control flow that this class follows."""

    @abstractmethod
    def has_boundary(self, node: ast.stmt) -> bool:
        """Return True if a step may end inside a statement, or jump out of it."""

    @abstractmethod
    def finish(self) -> list[ast.stmt]:
        """Return the statements that end the method."""

    def condition(self, test: ast.expr) -> ast.expr:
        """Translate the condition of an `if` or `while`."""
        return test

    def leave(self, block: BlockLeft, jump: Jump | None) -> Fragment:
        """Return the statements that run when control leaves a block, at its end or by a jump."""
        return Fragment([], True)

    def continuation(self, block: BlockLeft | None) -> list[ast.stmt]:
        """Return the statements from the start of `block` up to the next boundary on every path."""
        if block is None:
            return self.finish()
        statements, falls_through = self._remainder(block)
        return [*statements, *self.continuation(block.around)] if falls_through else statements

    def loop_head(self, loop: BlockLeft) -> Fragment:
        """Test the condition of a `while`, and continue with its body or its `else`."""
        node: ast.While = loop.node
        body = self.loop_body(BlockLeft(tuple(node.body), "while", node, loop.around))
        if is_endless(node):
            return Fragment(body, False)
        after, falls_through = self._arm(BlockLeft(tuple(node.orelse), "branch", node, loop.around))
        if self.rejoins:
            return Fragment([self._if(node, body, []), *after], falls_through)
        return Fragment([self._if(node, body, after)], False)

    def loop_body(self, body: BlockLeft) -> list[ast.stmt]:
        """Start an iteration of a `while`."""
        return self.continuation(body)

    def jump(self, node: Jump, block: BlockLeft) -> list[ast.stmt]:
        """Leave the enclosing blocks, and continue at the target of a jump."""
        statements: list[ast.stmt] = []
        while block.around is not None and (isinstance(node, ast.Return) or block.kind != "while"):
            leaving = self.leave(block, node)
            statements += leaving.statements
            if not leaving.falls_through:
                return statements
            block = block.around
        if isinstance(node, ast.Return):
            return statements + self.finish()
        target = dataclasses.replace(block, body=()) if isinstance(node, ast.Continue) else block.around
        return statements + self.continuation(target)

    def _remainder(self, block: BlockLeft) -> Fragment:
        """Translate the rest of one block."""
        statements: list[ast.stmt] = []
        for number, node in enumerate(block.body):
            fragment = self._first(node, block.after(number))
            statements += fragment.statements
            if not fragment.falls_through:
                return Fragment(statements, False)
        end = self.loop_head(block) if block.kind == "while" else self.leave(block, None)
        return Fragment(statements + end.statements, end.falls_through)

    def _first(self, node: ast.stmt, block: BlockLeft) -> Fragment:
        if isinstance(node, ast.If) and self.has_boundary(node):
            arms = (BlockLeft(tuple(arm), "branch", node, block.after(1)) for arm in (node.body, node.orelse))
            then, otherwise = map(self._arm, arms)
            branch = self._if(node, then.statements, otherwise.statements)
            return Fragment([branch], then.falls_through or otherwise.falls_through)
        if isinstance(node, ast.While):
            return self.loop_head(BlockLeft((), "while", node, block.after(1)))
        if isinstance(node, Jump):
            return Fragment(self.jump(node, block), False)
        return self.statement(node, block)

    def _arm(self, block: BlockLeft) -> Fragment:
        return self._remainder(block) if self.rejoins else Fragment(self.continuation(block), False)

    def _if(self, node: ast.If | ast.While, then: list[ast.stmt], otherwise: list[ast.stmt]) -> ast.stmt:
        then = then or [ast.copy_location(ast.Pass(), node)]
        branch = ast.copy_location(ast.If(self.condition(node.test), then, otherwise), node)
        vars(branch)["made_from"] = node
        return branch


def original(node: Node) -> Node:
    """Return the node of the model's source from which a node of a step was derived."""
    return getattr(node, "made_from", node)


def is_endless(node: ast.While) -> bool:
    """Return True for `while True`."""
    return isinstance(node.test, ast.Constant) and bool(node.test.value)
