"""A flow analysis of an action's IR: the statements that may run after one of its sends."""

import math
from collections import defaultdict
from collections.abc import Collection, Sequence
from typing import assert_never

from quorate.compiler import ir
from quorate.compiler.fan_out import max_domain_size
from quorate.compiler.ir_walk import walk_ir

UNREACHABLE = -math.inf
"""The number of sends at a point that no path reaches. It is neutral for `max`, and absorbs additions."""


class LateStatements:
    """The writes and guards that may follow a send. `networks` are the indices of the network variables.

    The counts are upper bounds over all paths. They are infinite after a loop that sends and has a free size.
    """

    def __init__(self, action: ir.ActionIR, networks: Collection[int], *, has_free_sizes: bool) -> None:
        self._networks, self._has_free_sizes = networks, has_free_sizes
        self._sends_at_exit: dict[int, float] = defaultdict(lambda: UNREACHABLE)
        self.writes: list[tuple[ir.Store | ir.Update, float]] = []
        """Each late write other than a send, with the number of sends that precede it."""
        self.guards: list[ir.Guard] = []
        self.sends = self._visit_block(action.body, 0)

    def _visit_block(self, body: Sequence[ir.Statement], sends: float) -> float:
        """Return the number of sends at the end of a block that starts with `sends`."""
        for statement in body:
            if sends == UNREACHABLE:
                break
            sends = self._visit(statement, sends)
        return sends

    def _visit(self, statement: ir.Statement, sends: float) -> float:
        if sends:
            # The block expression of an inlined helper can have guards too.
            self.guards += [node for node in walk_ir(statement) if isinstance(node, ir.Guard)]
        match statement:
            case ir.Update(target, "add" | "append") if target.variable in self._networks:
                return sends + 1
            case ir.Store() | ir.Update():
                if sends:
                    self.writes.append((statement, sends))
            case ir.Branch(_, then, otherwise):
                return max(self._visit_block(then, sends), self._visit_block(otherwise, sends))
            case ir.Block(label, body):
                return self._visit_labeled(label, body, sends)
            case ir.For():
                return self._visit_loop(statement, sends)
            case ir.Leave(label):
                self._sends_at_exit[label] = max(self._sends_at_exit[label], sends)
                return UNREACHABLE
            case ir.Assign() | ir.Guard():
                pass
            case _:
                assert_never(statement)
        return sends

    def _visit_labeled(self, label: int, body: Sequence[ir.Statement], sends: float) -> float:
        at_end = self._visit_block(body, sends)
        return max(at_end, self._sends_at_exit.pop(label, UNREACHABLE))

    def _visit_loop(self, loop: ir.For, sends: float) -> float:
        after_first = self._visit_labeled(loop.label, loop.body, sends)
        if after_first <= sends:
            return sends
        iterations = math.inf if self._has_free_sizes else max_domain_size(loop.domain)
        if iterations <= 1:
            return after_first
        # The last iteration follows the sends of all the others.
        before_last = sends + (after_first - sends) * (iterations - 1)
        return self._visit_labeled(loop.label, loop.body, before_last)
