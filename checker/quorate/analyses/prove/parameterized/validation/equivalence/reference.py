"""The fixed-size encoding of one instance, which shares no formula with the parameterized encoding."""

import dataclasses
import functools
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from quorate.analyses.prove.parameterized.validation.samples import UNENCODED_FAULTS
from quorate.analyses.prove.parameterized.validation.subjects import action_label
from quorate.compiler import ir
from quorate.compiler.build import ModelBuild
from quorate.compiler.checkpoints import CHECKPOINT
from quorate.language.properties.base import Property
from quorate.language.state import State
from quorate.language.types import Type
from quorate.smt import collections as coll
from quorate.smt.encoding import SymbolicState, symbolic_state
from quorate.smt.statements import SymbolicExecutor, SymbolicStep, encode_action
from quorate.smt.terms import BoolTerm, and_, int_lt, not_, or_
from quorate.smt.type_encodings import encoder_for
from quorate.smt.values import Value

FULL_COLLECTION = -1
BAD_ITEM = -2
"""Stand-ins for error locations. The IR converts a collection at one site, where both a full collection and an item out
of range can fail. Only the second also fails in the parameterized encoding."""


@dataclass(frozen=True)
class Snapshot:
    """The state at one point of a step, and the condition that the step gets there."""

    is_reached: BoolTerm
    values: list[Value]


class FixedSizeReference:
    """The formulas of an instance and its `properties`.

    Raises LoadError for code that does not compile at this size. Constraints are left out, as they are in the
    parameterized transitions.
    """

    def __init__(self, build: ModelBuild, properties: Sequence[Property]) -> None:
        self.model = build.model
        self.system = dataclasses.replace(build.system(()), constraints=())
        self._build = build
        self._properties = properties
        self._action_indices = {action_label(action): index for index, action in enumerate(self.system.actions)}

    def index_of(self, action: ir.ActionIR) -> int:
        """Return the index of the counterpart of a parameterized action."""
        return self._action_indices[action_label(action)]

    def property_code(self, goal: int) -> ir.PropertyIR:
        return self._system_with(goal).properties[0]

    def _system_with(self, goal: int) -> ir.System:
        # After an edit, few of the properties are needed.
        return self._build.system([self._properties[goal]])

    def variable(self, state: str, index: int) -> SymbolicState:
        """Return an arbitrary value of one variable in the state with this name. The other values are None."""
        return symbolic_state(self.model, self.system, f"{state} {index}.", only={index})

    def step(self, index: int, before: list[Value]) -> tuple[SymbolicStep, list[Snapshot]]:
        """Encode an action. Return its step, and the states at its checkpoints in the order of execution."""
        snapshots: list[Snapshot] = []
        executor = functools.partial(_ReferenceExecutor, snapshots)
        return encode_action(self.system, index, before, "argument.", make_executor=executor), snapshots

    def holds(self, goal: int, new: list[Value], old: list[Value]) -> tuple[BoolTerm, BoolTerm]:
        """Return the conditions that a property is true without an error, and that it exceeds a limit of the search."""
        system = self._system_with(goal)
        executor = _ReferenceExecutor([], system, [new, old])
        value = executor.evaluate(system.properties[0].condition)
        exceeds_limit = or_(*(when for site, when in executor.faults if _is_limit(system, site)))
        return and_(value, *(not_(when) for _, when in executor.faults)), exceeds_limit

    def fails(self, step: SymbolicStep) -> BoolTerm:
        """Return the condition for one of the step's faults that the parameterized encoding must have too."""
        return or_(*(when for site, when in step.faults if not _is_limit(self.system, site)))

    def is_transient(self, values: list[Value]) -> BoolTerm:
        """Return the condition that the network's `late=` bound, which proofs omit, prunes steps in this state."""
        bound = self.model._meta.late_bound
        if bound is None:
            return False
        network = values[list(self.model._meta.variables).index(bound.network)]
        return network is not None and int_lt(bound.limit, coll.length(bound.kind.contents, network))

    def pinned(self, name: str, state: State) -> tuple[list[Value], BoolTerm]:
        """Return an arbitrary state with this name, and the condition that it equals `state`."""
        values = symbolic_state(self.model, self.system, f"{name}.").values
        return values, self.equals(values, state)

    def equals(self, values: list[Value], state: State) -> BoolTerm:
        encoders = [encoder_for(kind) for _, kind in self.system.variables]
        triples = zip(encoders, values, state._values, strict=True)
        return and_(*(encoder.equal(value, encoder.encode(native)) for encoder, value, native in triples))

    def decode(self, values: list[Value], solution: Any, others: State) -> State:
        """Return the state that a z3 model describes. A variable whose value is None is taken from `others`."""
        decoded = []
        for (_, kind), value, other in zip(self.system.variables, values, others._values, strict=True):
            decoded.append(other if value is None else encoder_for(kind).decode(value, solution))
        return State(self.model._meta.variables, tuple(decoded))

    def decode_arguments(self, step: SymbolicStep, solution: Any) -> dict[str, Any]:
        """Return the arguments that a z3 model describes. Python takes no picks, which come last."""
        pairs = zip(step.action.arguments, step.choices, strict=False)
        return {choice.name: encoder_for(choice.domain.type).decode(value, solution) for choice, value in pairs}


def _is_limit(system: ir.System, site: int) -> bool:
    """Return True for a fault that only a bounded collection or integer has."""
    return site == FULL_COLLECTION or (site != BAD_ITEM and system.sites[site].kind in UNENCODED_FAULTS)


class _ReferenceExecutor(SymbolicExecutor):
    """An executor that records the state at each checkpoint, and gives full collections their own site."""

    def __init__(self, snapshots: list[Snapshot], system: ir.System, states: Sequence[list[Value]]) -> None:
        super().__init__(system, states)
        self._snapshots = snapshots

    def exec_guard(self, kind: str, holds: BoolTerm, site: int) -> None:
        if self.system.sites[site].kind == CHECKPOINT:
            self._snapshots.append(Snapshot(self.path_condition(), list(self.states[0])))
        if self.system.sites[site].is_capacity:
            # Only the instance bounds a network that has no capacity.
            self.fail_if(not_(holds), FULL_COLLECTION)
        else:
            super().exec_guard(kind, holds, site)

    def add_element_checked(self, kind: Any, items: Value, value: Value, site: int) -> Value:
        return super().add_element_checked(kind, items, value, FULL_COLLECTION)

    def convert(self, value: Value, source: Type, target: Type, site: int) -> Value:
        is_item = source != target and site != BAD_ITEM and self.system.sites[site].kind == "capacity"
        return super().convert(value, source, target, BAD_ITEM if is_item else site)
