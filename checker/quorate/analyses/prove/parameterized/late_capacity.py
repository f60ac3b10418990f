"""A static check that the bound `late=` keeps a network within a capacity of `late` plus a constant.

A proof for any `late` treats such a network as unbounded, so z3 cannot see an overflow. This check instead tracks
a lower bound on the free places through each step. It shows by induction that the total never exceeds the capacity.
"""

import math
import operator
from collections.abc import Collection, Sequence
from typing import Any

from quorate.analyses.prove.parameterized.network_limits import grows_with_late
from quorate.compiler import ir
from quorate.language.model import Model
from quorate.language.networks import Network
from quorate.language.params import BinaryExpression, Param

UNREACHABLE = math.inf
"""The free places after a jump."""


def may_overflow_despite_late(model: Model, systems: Sequence[ir.System], variable: str, free: Collection[str]) -> bool:
    """Return True if `variable` is a network that the proof treats as unbounded, and that a step may overflow."""
    network = model._declared.get(variable)
    if not isinstance(network, Network) or not grows_with_late(network, free):
        return False
    checker = _RoomChecker(network, list(model._meta.variables).index(variable))
    return any(checker.may_overflow(action) for system in systems for action in system.actions)


class _RoomChecker:
    """An abstract interpreter whose state, `room`, is the number of messages that the network can surely take."""

    def __init__(self, network: Network, index: int) -> None:
        self.late, self.index = str(network.late), index
        self.spare = _split_offset(network.capacity)[1]
        self.has_overflow = False
        self.room_at_exit: dict[int, float] = {}

    def may_overflow(self, action: ir.ActionIR) -> bool:
        self.has_overflow = False
        # A handler has freed one place. Any other step sends only if at most `late` messages are in transit.
        self._run_block(action.body, self.spare if action.receives is None else 1)
        return self.has_overflow

    def _run_block(self, body: Sequence[ir.Statement], room: float) -> float:
        for statement in body:
            room = self._run_statement(statement, room)
        return room

    def _run_labeled(self, node: ir.Block | ir.For, room: float) -> float:
        room = self._run_block(node.body, room)
        return min(room, self.room_at_exit.pop(node.label, UNREACHABLE))

    def _run_statement(self, node: ir.Statement, room: float) -> float:
        match node:
            case ir.Update(target, "add" | "append") if target.variable == self.index:
                self.has_overflow |= room < 1
                return room - 1
            case ir.Store(target) if target.variable == self.index:
                self.has_overflow = True
            case ir.Guard("within" | "require", condition):
                return max(room, self._room_if(condition))
            case ir.Branch(_, then, otherwise):
                return min(self._run_block(then, room), self._run_block(otherwise, room))
            case ir.Block():
                return self._run_labeled(node, room)
            case ir.For() if self._run_labeled(node, room) < room:
                # The number of iterations is unknown, so a later one may find the network full.
                self._run_labeled(node, 0)
                return 0
            case ir.Leave(label):
                self.room_at_exit[label] = min(room, self.room_at_exit.get(label, UNREACHABLE))
                return UNREACHABLE
        return room

    def _room_if(self, condition: ir.Expr) -> int:
        """Return the free places that a condition such as `len(self.network) < self.late` guarantees."""
        match condition:
            case ir.Lazy(_, "and", arguments):
                return max(map(self._room_if, arguments))
            case ir.Operate(_, "lt" | "le" as comparison, (left, right)):
                (count, added), (limit, allowed) = _split_offset(left), _split_offset(right)
                if self._is_message_count(count) and isinstance(limit, Param) and str(limit) == self.late:
                    return self.spare + added - allowed + (comparison == "lt")
        return 0

    def _is_message_count(self, term: Any) -> bool:
        match term:
            case ir.Operate(_, "len", (ir.Variable(index=index, state=0),)):
                return index == self.index
        return False


def _split_offset(term: Any) -> tuple[Any, int]:
    """Split an IR expression or a constant into a base and the integer that is added to it."""
    match term:
        case ir.Convert(value=inner) | ir.Const(source=Param() | BinaryExpression() as inner):
            return _split_offset(inner)
        case ir.Operate(_, "add" | "sub" as name, (inner, ir.Const(value=int(number), source=None))):
            base, offset = _split_offset(inner)
            return base, offset + (number if name == "add" else -number)
        case BinaryExpression(function=operator.add | operator.sub as function, left=inner, right=int(number)):
            base, offset = _split_offset(inner)
            return base, function(offset, number)
    return term, 0
