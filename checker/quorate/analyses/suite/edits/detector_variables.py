"""The variables of a baseline's `detectors` whose updates are checks, and not a part of the protocol.

A baseline lists every variable that its walks have not vouched for, which can include a log or a network.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable
from enum import Enum
from typing import Any

from quorate.analyses.suite.claim import Fingerprinted
from quorate.analyses.suite.claims.detectors import paired_fields
from quorate.analyses.suite.edits.walks import walked_values
from quorate.compiler import ir
from quorate.compiler.compile import compile_actions
from quorate.compiler.ir_walk import locals_read, read_set, write_set
from quorate.language.model import Model
from quorate.language.types import (
    BagType,
    BoolType,
    EnumType,
    NetworkType,
    OptionType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

_WITHOUT_FIXED_FIELDS = SetType | SeqType | BagType | UnionType | OptionType


def true_detectors(
    model: Model, listed: Collection[str], subjects: Collection[Fingerprinted], searched: Callable[[], Iterable[Model]]
) -> set[str]:
    """Return the `listed` variables that record rather than decide, given the `subjects` of the recorded claims.

    `searched` returns the instances that the suite searches. Raises LoadError if the model does not compile.
    """
    claimed = {name for subject in subjects for name in subject.variables}
    kinds = {name: kind for name, kind in model._meta.variables.items() if name in listed}
    # Other history variables serve only the lemmas of a proof.
    candidates = {name for name in kinds if name in claimed or not model._declared[name]._is_history}
    flags = {name for name in _sole_inputs(model, listed, subjects) & candidates if _may_hold_flag(kinds[name])}
    for instance in searched() if flags else ():
        flags -= _with_all_values(instance, flags)
    if flags == candidates:
        return flags
    system = compile_actions(model)
    flow = _DataFlow(system)
    # In `require(self.errors < 2); self.errors += 1`, the guard only keeps a counter that a claim reads in its range.
    deciding = flow.inputs_of(flow.required_by_others) | (flow.inputs_of(flow.guarded) - claimed)
    return flags | (candidates - deciding)


def _sole_inputs(model: Model, listed: Collection[str], subjects: Collection[Fingerprinted]) -> set[str]:
    """Return each variable that is the only `listed` one that some invariant reads."""
    invariants = {prop.name for prop in model._meta.model_properties() if prop.kind == "invariant"}
    inputs = (set(subject.variables).intersection(listed) for subject in subjects if subject.name in invariants)
    return {name for names in inputs if len(names) == 1 for name in names}


def _may_hold_flag(kind: Type) -> bool:
    """A guard may read a flag such as `crashed`, or a status with the value `CORRUPT`, and yet it records a failure."""
    return not isinstance(kind, NetworkType) and any(isinstance(part, BoolType | EnumType) for part in kind.walk())


def _with_all_values(model: Model, names: Collection[str]) -> set[str]:
    """Return the variables to which walks give each value of each Boolean and enum. A flag has one that no run has."""
    complete = set()
    for name in model._meta.variables.keys() & names:
        collections = (part for part in model._meta.variables[name].walk() if isinstance(part, _WITHOUT_FIXED_FIELDS))
        if any(map(_may_hold_flag, collections)):
            continue
        seen: dict[object, set[Any]] = defaultdict(set)
        for value in walked_values(model, name):
            for path, _, leaf in paired_fields((), value, value):
                seen[path] |= {leaf} if isinstance(leaf, bool | Enum) else set()
        leaves = [(len(values), type(leaf)) for values in seen.values() for leaf in values]
        if leaves and all(count == (len(kind) if issubclass(kind, Enum) else 2) for count, kind in leaves):
            complete.add(name)
    return complete


class _DataFlow:
    """The variables that the guards of a system read, and the sources of each variable's new values."""

    def __init__(self, system: ir.System) -> None:
        self.guarded: set[int] = set()
        self.required_by_others: set[int] = set()
        """The variables that a `require` reads in an action that does not write them."""
        self._names = [name for name, _ in system.variables]
        self._sources: dict[int, set[int]] = defaultdict(set)
        self._locals: dict[int, set[int]] = defaultdict(set)
        for action in system.actions:
            self._locals.clear()
            self._written = write_set(action)
            self.guarded |= read_set(action.choices)
            self.required_by_others |= read_set(action.choices)
            self._follow(action.body, set())

    def inputs_of(self, variables: set[int]) -> set[str]:
        """Return the names of some variables, and of those from which they are computed."""
        pending = list(variables)
        for variable in pending:  # the list grows
            pending += self._sources[variable].difference(pending)
        return {self._names[index] for index in pending}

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
                    self._sources[target.variable] |= self._inputs(node) | conditions
                case ir.Guard(kind, condition) if kind != "assert":
                    inputs = self._inputs(condition) | conditions
                    self.guarded |= inputs
                    if kind == "require":
                        self.required_by_others |= inputs - self._written
                case ir.Branch(condition, then, otherwise):
                    self._follow((*then, *otherwise), conditions | self._inputs(condition))
                case ir.For(slot, domain, inner):
                    self._locals[slot] |= self._inputs(domain)
                    self._follow(inner, conditions | self._locals[slot])
                case ir.Block(_, inner):
                    self._follow(inner, conditions)
