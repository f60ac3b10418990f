"""Splitting of a sequential method into atomic steps, for processes and for transactions.

A step runs from one boundary (a `yield`, an SQL statement) along every path to the next. `MethodSplitter` follows the
control flow: `if`, `while`, `break`, `continue` and `return`. A subclass decides what is a boundary.
"""

import ast
import dataclasses
from abc import ABC, abstractmethod
from typing import ClassVar, NamedTuple

from quorate.language.transform.continuations import Continuation

Jump = ast.Return | ast.Break | ast.Continue


class StepFragment(NamedTuple):
    """Generated statements of a step. `falls_through` is True if control can run past the last one."""

    statements: list[ast.stmt]
    falls_through: bool


class MethodSplitter(ABC):
    """Base class that generates the statements of the atomic step starting at a given point of a method."""

    joins_branches: ClassVar[bool]
    """True if the branches of an `if` share the code after it; otherwise each branch gets its own copy."""

    @abstractmethod
    def lower_statement(self, node: ast.stmt, block: Continuation) -> StepFragment:
        """Translate the first statement of `block`, unless it is control flow that the base class handles."""

    @abstractmethod
    def has_step_boundary(self, node: ast.stmt) -> bool:
        """Return True if a statement contains the end of an atomic step, such as a `yield`, or a jump out of it."""

    @abstractmethod
    def emit_method_exit(self) -> list[ast.stmt]:
        """Return the statements that end the method."""

    def lower_condition(self, test: ast.expr) -> ast.expr:
        """Translate the condition of an `if` or `while`."""
        return test

    def emit_block_exit(self, block: Continuation, jump: Jump | None) -> StepFragment:
        """Return the statements that run when control leaves a block, at its end or by a jump."""
        return StepFragment([], True)

    def lower_step_from(self, block: Continuation | None) -> list[ast.stmt]:
        """Translate the code from the start of `block` to the end of the current atomic step, along every path."""
        if block is None:
            return self.emit_method_exit()
        statements, falls_through = self._lower_block(block)
        return [*statements, *self.lower_step_from(block.outer)] if falls_through else statements

    def lower_loop_head(self, loop: Continuation) -> StepFragment:
        """Emit the test of a `while`, followed by its body or its `else` block."""
        node: ast.While = loop.node
        body = self.lower_loop_body(Continuation(tuple(node.body), "while", node, loop.outer))
        if is_while_true(node):
            return StepFragment(body, False)
        after, falls_through = self._lower_if_branch(Continuation(tuple(node.orelse), "branch", node, loop.outer))
        if self.joins_branches:
            return StepFragment([self._make_if(node, body, []), *after], falls_through)
        return StepFragment([self._make_if(node, body, after)], False)

    def lower_loop_body(self, body: Continuation) -> list[ast.stmt]:
        """Emit a new iteration of a `while`, up to the end of the current atomic step."""
        return self.lower_step_from(body)

    def lower_jump(self, node: Jump, block: Continuation) -> list[ast.stmt]:
        """Emit the code that leaves the enclosing blocks and continues at the target of a jump."""
        statements: list[ast.stmt] = []
        while block.outer is not None and (isinstance(node, ast.Return) or block.kind != "while"):
            cleanup = self.emit_block_exit(block, node)
            statements += cleanup.statements
            if not cleanup.falls_through:
                return statements
            block = block.outer
        if isinstance(node, ast.Return):
            return statements + self.emit_method_exit()
        target = dataclasses.replace(block, body=()) if isinstance(node, ast.Continue) else block.outer
        return statements + self.lower_step_from(target)

    def _lower_block(self, block: Continuation) -> StepFragment:
        """Translate the remaining statements of one block, but not the code that follows the block."""
        statements: list[ast.stmt] = []
        for index, node in enumerate(block.body):
            fragment = self._lower_first_statement(node, block.skip(index))
            statements += fragment.statements
            if not fragment.falls_through:
                return StepFragment(statements, False)
        end = self.lower_loop_head(block) if block.kind == "while" else self.emit_block_exit(block, None)
        return StepFragment(statements + end.statements, end.falls_through)

    def _lower_first_statement(self, node: ast.stmt, block: Continuation) -> StepFragment:
        if isinstance(node, ast.If) and self.has_step_boundary(node):
            arms = (Continuation(tuple(arm), "branch", node, block.skip(1)) for arm in (node.body, node.orelse))
            then, otherwise = map(self._lower_if_branch, arms)
            branch = self._make_if(node, then.statements, otherwise.statements)
            return StepFragment([branch], then.falls_through or otherwise.falls_through)
        if isinstance(node, ast.While):
            return self.lower_loop_head(Continuation((), "while", node, block.skip(1)))
        if isinstance(node, Jump):
            return StepFragment(self.lower_jump(node, block), False)
        return self.lower_statement(node, block)

    def _lower_if_branch(self, block: Continuation) -> StepFragment:
        return self._lower_block(block) if self.joins_branches else StepFragment(self.lower_step_from(block), False)

    def _make_if(self, node: ast.If | ast.While, then: list[ast.stmt], otherwise: list[ast.stmt]) -> ast.stmt:
        then = then or [ast.copy_location(ast.Pass(), node)]
        branch = ast.copy_location(ast.If(self.lower_condition(node.test), then, otherwise), node)
        vars(branch)["made_from"] = node
        return branch


def source_node[Node: ast.AST](node: Node) -> Node:
    """Return the AST node in the user's model from which a generated node was derived."""
    return getattr(node, "made_from", node)


def is_while_true(node: ast.While) -> bool:
    return isinstance(node.test, ast.Constant) and bool(node.test.value)
