"""Places in the state, and a static bound on the number of elements that a step adds to a set."""

from __future__ import annotations

from collections import Counter
from math import inf
from typing import Any, TypeAlias, assert_never

from quorate.compiler import ir
from quorate.compiler.ir_walk import walk_ir
from quorate.language.declarations import MAX_SIZE
from quorate.language.types import SeqType, SetType

Place: TypeAlias = tuple[int | str | None, ...]
"""A variable's index, followed by field names and by None for all keys of a map."""


def place_of(node: Any) -> Place:
    """Return the place that an expression reads or a target writes, or () for any other node."""
    match node:
        case ir.Variable(index=index):
            return (index,)
        case ir.Target(_, variable, path):
            return (variable, *(step if isinstance(step, str) else None for step in path))
        case ir.Field(_, record, name) if outer := place_of(record):
            return (*outer, name)
        case ir.Index(_, container) if outer := place_of(container):
            return (*outer, None)
    return ()


def overlaps(node: Any, place: Place) -> bool:
    """Return True if a node reads or writes `place`, a part of it, or a value that contains it."""
    own = place_of(node)
    return bool(own) and own[: len(place)] == place[: len(own)]


def place_label(system: ir.System, place: Place) -> str:
    variable, *steps = place
    assert isinstance(variable, int)
    return ".".join([system.variables[variable][0], *(step for step in steps if isinstance(step, str))])


def local_definitions(action: ir.ActionIR) -> dict[int, ir.Expr]:
    """Return the value of each local that is bound only by one assignment, by slot."""
    bindings = [node for node in walk_ir(action) if isinstance(node, ir.Assign | ir.For | ir.Loop | ir.Choice)]
    counts = Counter(node.slot for node in bindings)
    return {node.slot: node.value for node in bindings if isinstance(node, ir.Assign) and counts[node.slot] == 1}


def max_additions(action: ir.ActionIR, place: Place) -> float:
    """Bound the number of `add` calls on the set at `place` in one step. `inf` means that no bound is known."""
    return _AdditionBound(place).after(action.body, 0)


class _AdditionBound:
    """An abstract interpreter that counts the additions on the longest path, whatever the conditions."""

    def __init__(self, place: Place) -> None:
        self.place = place
        self.at_exit: dict[int, float] = {}

    def after(self, body: tuple[ir.Statement, ...], count: float) -> float:
        """Return the bound at the end of `body`, or `-inf` if every path jumps out of it."""
        for node in body:
            match node:
                case ir.Update(target, "add") if overlaps(target, self.place):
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
