"""The search for a counterexample to induction (CTI) that differs from a reachable state in as few cells as possible.

z3 fills the irrelevant cells of a CTI with arbitrary values. Here every cell is first pinned to its value in a
reachable state, and only the pins in unsat cores are released. What still differs is what breaks the claim.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np

from quorate.analyses.prove.lemmas.consecution import BEFORE, Claim, ConsecutionChecker
from quorate.analyses.prove.lemmas.samples import StateSample
from quorate.language.state import State
from quorate.language.types import BoolType, MapType, RecordType, SetType, Type
from quorate.smt.type_encodings import encoder_for

ROUNDS = 3
"""How often the search alternates between the nearest CTI and the nearest reachable state."""
SHORTLIST = 50
"""The number of states with the fewest different bits, whose cells are then compared."""


@dataclass(frozen=True)
class StateCell:
    """A part of a state variable. Its `path` has the type of each map key, and the name of each record field."""

    variable: str
    path: tuple[Type | str, ...]
    kind: Type
    value: Any


@dataclass(frozen=True)
class NearestCti:
    """A step of `action` from `before`, which differs from the `reachable` state in the given `cells`."""

    action: int
    before: State
    after: State
    reachable: State
    cells: tuple[StateCell, ...]


class NearestCtiFinder:
    def __init__(self, checker: ConsecutionChecker, sample: StateSample) -> None:
        self.checker = checker
        self.sample = sample
        self._symbolic = self._cells(checker.states[BEFORE].values)
        self._pins: dict[tuple[int, str], Any] = {}

    def find(self, claim: Claim, assumed: Sequence[Claim]) -> NearestCti | None:
        """Return a CTI of `claim` given `assumed`, or None if there is none."""
        if not self.checker.has_cti(claim, assumed):
            return None
        arbitrary = self.checker.last_cti().before
        # A start at the initial state leads to a CTI with little history, which is easier to read.
        initial = next(iter(self.sample.build.model._interpreter.initial_states()))
        # The last sampled state is the deepest, so it has the most of what a CTI may need.
        ctis = []
        for start in (initial, self._nearest_reachable(arbitrary), self._sampled_state(-1)):
            ctis.append(self._improve(claim, assumed, start))
            if len(ctis[-1].cells) <= 1:
                break
        return min(ctis, key=lambda cti: len(cti.cells))

    def _improve(self, claim: Claim, assumed: Sequence[Claim], reachable: State) -> NearestCti:
        for _ in range(ROUNDS):
            action, before, after = self._nearest_step(claim, assumed, reachable)
            nearer = self._nearest_reachable(before)
            if len(self._differences(before, nearer)) >= len(self._differences(before, reachable)):
                break
            reachable = nearer
        return NearestCti(action, before, after, reachable, self._differences(before, reachable))

    def _nearest_step(self, claim: Claim, assumed: Sequence[Claim], target: State) -> tuple[int, State, State]:
        """Return a CTI in which no further cell can have its value in `target`."""
        checker = self.checker
        pinned = [self._pin(position, cell) for position, cell in enumerate(self._concrete_cells(target))]
        released = []
        while not checker.has_cti(claim, assumed, switches=pinned):
            core = checker.core_literals()
            released += [pin for pin in pinned if pin.get_id() in core]
            pinned = [pin for pin in pinned if pin.get_id() not in core]
        step = checker.last_cti()
        # Most of the released pins are needless, so they are restored in groups, and a group that fails is halved.
        groups = _halves(released)
        while groups:
            group = groups.pop(0)
            if checker.has_cti(claim, assumed, switches=[*pinned, *group]):
                pinned += group
                step = checker.last_cti()
            elif len(group) > 1:
                groups[:0] = _halves(group)
        return step.action, step.before, step.after

    def _pin(self, position: int, cell: StateCell) -> Any:
        key = position, repr(cell.value)
        if key not in self._pins:
            is_equal = encoder_for(cell.kind).equal(self._symbolic[position].value, cell.value)
            self._pins[key] = self.checker.new_switch(is_equal)
        return self._pins[key]

    def _nearest_reachable(self, state: State) -> State:
        codec, states = self.sample.kernel.codec, self.sample.states
        different = states ^ np.array(codec.encode(state), dtype=np.uint64)
        distances = np.unpackbits(different.view(np.uint8), axis=1).sum(axis=1)
        nearest = map(self._sampled_state, np.argsort(distances, kind="stable")[:SHORTLIST])
        return min(nearest, key=lambda other: len(self._differences(state, other)))

    def _sampled_state(self, row: int) -> State:
        return self.sample.kernel.codec.decode(
            self.sample.states[row].tolist(), self.sample.build.model._meta.variables
        )

    def _differences(self, a: State, b: State) -> tuple[StateCell, ...]:
        pairs = zip(self._concrete_cells(a), self._concrete_cells(b), strict=True)
        return tuple(cell for cell, other in pairs if cell.value != other.value)

    def _concrete_cells(self, state: State) -> list[StateCell]:
        return self._cells(self.checker.encoding.encode_state(state))

    def _cells(self, values: Sequence[Any]) -> list[StateCell]:
        variables = zip(self.checker.encoding.system.variables, values, strict=True)
        return [cell for (name, kind), value in variables for cell in _split(StateCell(name, (), kind, value))]


def _halves(items: list[Any]) -> list[list[Any]]:
    middle = len(items) // 2
    return [half for half in (items[:middle], items[middle:]) if half]


def _split(whole: StateCell) -> Iterator[StateCell]:
    """Yield the entries of a map, the fields of a record and the membership of each element of a set, recursively."""
    kind = whole.kind
    parts: list[tuple[tuple[Type | str, ...], Type]]
    match kind:
        case MapType():
            parts = [((kind.key_type,), kind.value_type)] * len(whole.value)
        case RecordType():
            parts = [((name,), field) for name, field in kind.fields.items()]
        case SetType(capacity=None):
            parts = [((), BoolType())] * len(whole.value)
        case _:
            yield whole
            return
    for (step, part_type), value in zip(parts, whole.value, strict=True):
        yield from _split(StateCell(whole.variable, (*whole.path, *step), part_type, value))
