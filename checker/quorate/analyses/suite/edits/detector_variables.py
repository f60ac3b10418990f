"""The variables of a baseline's `detectors` whose updates are checks, and not a part of the protocol.

A baseline lists every variable that its walks have not vouched for, which can include a log or a network.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection

from quorate.compiler import ir
from quorate.compiler.compile import compile_actions
from quorate.compiler.ir_walk import locals_read, read_set, write_set
from quorate.language.model import Model
from quorate.language.types import BoolType, EnumType, NetworkType, Type


def true_detectors(model: Model, listed: Collection[str], claimed: Collection[str]) -> set[str]:
    """Return the `listed` variables that restrict only the actions that write them, and those that may hold a flag.

    A history variable counts only if it is among the variables that are `claimed` about. The others serve only lemmas.
    Raises LoadError if the model does not compile.
    """
    kinds = {name: kind for name, kind in model._meta.variables.items() if name in listed}
    kinds = {name: kind for name, kind in kinds.items() if name in claimed or not model._declared[name]._is_history}
    flags = {name for name, kind in kinds.items() if _may_hold_flag(kind)}
    if flags == kinds.keys():
        return flags
    system = compile_actions(model)
    guarded = {system.variables[index][0] for index in _guard_inputs(system)}
    return flags | (kinds.keys() - guarded)


def _may_hold_flag(kind: Type) -> bool:
    """A guard may read a flag such as `crashed`, or a status with the value `CORRUPT`, and yet it records a failure."""
    return not isinstance(kind, NetworkType) and any(isinstance(part, BoolType | EnumType) for part in kind.walk())


def _guard_inputs(system: ir.System) -> set[int]:
    """Return the variables that decide which steps are possible, directly or through others."""
    flow = _DataFlow()
    for action in system.actions:
        flow.add_action(action)
    pending = list(flow.guarded)
    for variable in pending:  # the list grows
        pending += flow.sources[variable].difference(pending)
    return set(pending)


class _DataFlow:
    """The variables that the guards read, and the `sources` of each variable's new values."""

    def __init__(self) -> None:
        self.guarded: set[int] = set()
        self.sources: dict[int, set[int]] = defaultdict(set)
        self._locals: dict[int, set[int]] = defaultdict(set)
        self._written: set[int] = set()

    def add_action(self, action: ir.ActionIR) -> None:
        self._locals.clear()
        self._written = write_set(action)
        self.guarded |= read_set(action.choices)
        self._follow(action.body, set())

    def _inputs(self, node: object) -> set[int]:
        return read_set(node).union(*(self._locals[slot] for slot in locals_read(node)))

    def _follow(self, body: tuple[ir.Statement, ...], conditions: set[int]) -> None:
        """Follow statements whose execution depends on `conditions`.

        Jumps and the values that a loop carries are ignored. A missed dependency only makes a variable a detector.
        """
        for node in body:
            match node:
                case ir.Assign(slot, value):
                    self._locals[slot] |= self._inputs(value) | conditions
                case ir.Store(target) | ir.Update(target):
                    self.sources[target.variable] |= self._inputs(node) | conditions
                case ir.Guard("require", condition):
                    # In `require(self.errors < 2); self.errors += 1`, the guard only keeps a counter in its range.
                    self.guarded |= (self._inputs(condition) | conditions) - self._written
                case ir.Branch(condition, then, otherwise):
                    self._follow((*then, *otherwise), conditions | self._inputs(condition))
                case ir.For(slot, domain, inner):
                    self._locals[slot] |= self._inputs(domain)
                    self._follow(inner, conditions | self._locals[slot])
                case ir.Block(_, inner):
                    self._follow(inner, conditions)
