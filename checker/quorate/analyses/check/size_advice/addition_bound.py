"""A static bound on the number of elements that a step adds to a set."""

from __future__ import annotations

from math import inf
from typing import assert_never

from quorate.compiler import ir
from quorate.language.declarations import MAX_SIZE
from quorate.language.types import SeqType, SetType


def max_additions(action: ir.ActionIR, variable: int) -> float:
    """Bound the number of `add` calls on the set in `variable` in one step. `inf` means that no bound is known."""
    return _AdditionBound(variable).after(action.body, 0)


class _AdditionBound:
    """An abstract interpreter that counts the additions on the longest path, whatever the conditions."""

    def __init__(self, variable: int) -> None:
        self.variable = variable
        self.at_exit: dict[int, float] = {}

    def after(self, body: tuple[ir.Statement, ...], count: float) -> float:
        """Return the bound at the end of `body`, or `-inf` if every path jumps out of it."""
        for node in body:
            match node:
                case ir.Update(target, "add") if target.variable == self.variable:
                    count += 1
                case ir.Branch(_, then, otherwise):
                    count = max(self.after(then, count), self.after(otherwise, count))
                case ir.Block():
                    count = self._after_labeled(node, count)
                case ir.For():
                    count = self._after_loop(node, count)
                case ir.Leave(label):
                    self.at_exit[label] = max(count, self.at_exit.get(label, count))
                    return -inf
                case ir.Update() | ir.Store() | ir.Assign() | ir.Guard():
                    pass
                case _:
                    assert_never(node)
        return count

    def _after_labeled(self, node: ir.Block | ir.For, count: float) -> float:
        return max(self.after(node.body, count), self.at_exit.pop(node.label, -inf))

    def _after_loop(self, loop: ir.For, count: float) -> float:
        remaining = _iterations(loop.domain)
        while remaining and (larger := self._after_labeled(loop, count)) > count:
            count = inf if larger > MAX_SIZE else larger
            remaining -= 1
        return count


def _iterations(domain: ir.Domain) -> float:
    if not isinstance(domain, ir.Elements):
        return domain.type.cardinality
    kind = domain.container.type
    return kind.max_elements if isinstance(kind, SetType) else kind.max_len if isinstance(kind, SeqType) else inf
