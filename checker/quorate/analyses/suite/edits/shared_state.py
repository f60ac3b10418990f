"""A symbolic state on which the code of two versions of a model can run."""

from collections.abc import Collection, Mapping, Sequence
from typing import Any

import z3

from quorate.compiler import ir
from quorate.execution.divergence.message_types import renamed_messages, type_key
from quorate.host.deadline import Deadline
from quorate.language.model import Model
from quorate.language.types import Type
from quorate.smt.encoding import symbolic_state
from quorate.smt.solving import check_sat
from quorate.smt.terms import BoolTerm, and_, to_z3_bool
from quorate.smt.values import CannotEncode, Value

RLIMIT = 30_000_000
"""The z3 resource limit of one query. Unlike a time limit, it gives the same answer on every machine."""


class OtherTypesError(CannotEncode):
    """The refusal to compare code that uses a variable or an argument whose type has changed."""


class InstancePair:
    """Instances of two versions at the same parameter values. `renamed` maps old names of variables to new ones."""

    def __init__(self, old: Model, new: Model, renamed: Mapping[str, str]) -> None:
        self.old = old
        self.new = new
        self.renamed = renamed
        self._messages = renamed_messages(old, new)

    def are_same_types(self, old: Sequence[Type], new: Sequence[Type]) -> bool:
        """Return True if the types differ at most in the names of messages, so that their values are encoded alike."""
        text = repr(type_key(tuple(old)))
        for before, after in self._messages.items():
            text = text.replace(f"'MessageType', ({before!r}", f"'MessageType', ({after!r}")
        return text == repr(type_key(tuple(new)))

    def counterparts(self, old: ir.System, new: ir.System, used: Collection[int]) -> dict[int, int]:
        """Return the new index of each `used` old variable that the new version has. Raises OtherTypesError."""
        indices = {name: index for index, (name, _) in enumerate(new.variables)}
        pairs = {}
        for index in used:
            name, kind = old.variables[index]
            if (other := indices.get(self.renamed.get(name, name))) is not None:
                # A FIFO network is stored as a map, so the declared types count too.
                declared = self.new._meta.variables[new.variables[other][0]]
                if not self.are_same_types([kind, self.old._meta.variables[name]], [new.variables[other][1], declared]):
                    raise OtherTypesError(f"{name} has another type")
                pairs[index] = other
        return pairs


class SharedState:
    """The values `old` and `new` of the used variables of both versions, which agree on those in `shared`."""

    def __init__(
        self, pair: InstancePair, systems: tuple[ir.System, ir.System], used: tuple[set[int], set[int]], prefix: str
    ) -> None:
        """Raises CannotEncode."""
        self.shared = pair.counterparts(*systems, used[0])
        old = symbolic_state(pair.old, systems[0], f"old {prefix}", used[0] - self.shared.keys())
        new = symbolic_state(pair.new, systems[1], prefix, used[1] | set(self.shared.values()))
        self.new: list[Value] = new.values
        self.old: list[Value] = [
            new.values[self.shared[index]] if index in self.shared else value for index, value in enumerate(old.values)
        ]
        self.well_typed = and_(old.well_typed, new.well_typed)


def satisfy(deadline: Deadline, *conditions: BoolTerm) -> Any:
    """Return a solver that has found a solution, or None if there is none. Raises CannotEncode if z3 gives up."""
    formula = and_(*conditions)
    if formula is False:
        return None
    solver = z3.SolverFor("QF_FD")
    solver.set(rlimit=RLIMIT)
    solver.add(z3.simplify(to_z3_bool(formula)))
    status = check_sat(solver, deadline)
    if status == z3.unknown:
        raise CannotEncode("z3 has reached its limit")
    return solver if status == z3.sat else None
