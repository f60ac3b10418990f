"""Random walks through arbitrary states, which are compared with CPython.

A walk changes a few cells at a time, and stays where an action is enabled or an invariant is true. It thus reaches the
branches and ties that independent random states miss. Only CPython can check the code that both encoders share.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

from quorate.analyses.prove.cti import holds_natively
from quorate.analyses.prove.parameterized.validation.comparison import PythonComparison
from quorate.analyses.prove.parameterized.validation.samples import BiasedRandom
from quorate.analyses.prove.parameterized.validation.subjects import ActionSubject, PropertySubject, StepSample
from quorate.language.state import State
from quorate.language.types import (
    BagType,
    MapType,
    ModelFault,
    NetworkType,
    OptionType,
    RecordType,
    SeqType,
    SetType,
    Type,
    UnionType,
)

START_ATTEMPTS = 30
MOVES_PER_SAMPLE = 4
"""The most moves for each sample that is wanted. A move that disables the action is taken back."""


class Walk:
    """A walk in the instance that `comparison` uses. It changes only the state variables with these indices."""

    def __init__(self, comparison: PythonComparison, variables: Sequence[int]) -> None:
        self.comparison = comparison
        self.sampler = comparison.sampler
        self.random = comparison.random
        self.variables = variables

    def along_action(self, subject: ActionSubject, length: int, start: StepSample | None) -> None:
        """Compare up to `length` successful steps, and the others on the way. `start` is a known successful one."""
        arguments: Mapping[str, Any]
        if (sample := self.sampler.sample_step(subject.code, START_ATTEMPTS)) is not None:
            state, arguments = sample[0], sample[1].arguments
        elif start is not None:
            state, arguments = start.state, start.arguments
        else:
            return
        visited = set()
        successes = 0
        for _ in range(MOVES_PER_SAMPLE * length):
            moved = self._neighbor(state)
            tried = self._arguments(subject, moved, arguments)
            if tried is None or (key := (moved, *tried.values())) in visited:
                continue
            visited.add(key)
            if self.comparison.compare_outcome(subject, moved, tried):
                state, arguments = moved, tried
                successes += 1
                if successes == length:
                    return

    def _arguments(self, subject: ActionSubject, state: State, previous: Mapping[str, Any]) -> Mapping[str, Any] | None:
        """Return the previous arguments, or new ones, or None if the action has none in this state."""
        if self.random.random() < 0.6 and self.sampler.has_arguments(subject.code, previous, state):
            return previous
        return next(self.sampler.draw_arguments(subject.code, state), None)

    def along_property(self, subject: PropertySubject, length: int) -> None:
        """Compare a property in `length` states. A step invariant is compared on each pair of neighbors."""
        prop = self.comparison.solver.properties[subject.index]
        state = self.sampler.states[0]
        for _ in range(length):
            moved = self._neighbor(state)
            self.comparison.compare_property(subject, state, moved)
            if prop.is_step_invariant or holds_natively(prop, self.sampler.model._interpreter.at(moved)):
                state = moved

    def _neighbor(self, state: State) -> State:
        declared = self.sampler.model._meta.variables
        kinds = list(declared.values())
        values = list(state._values)
        for _ in range(self.random.choice((1, 2, 3)) if self.variables else 0):
            index = self.random.choice(self.variables)
            # A collection that would exceed its capacity stays as it is.
            with suppress(ModelFault):
                values[index] = _change_one_cell(kinds[index], values[index], self.random)
        return State(declared, tuple(values))


def _change_one_cell(kind: Type, value: Any, random: BiasedRandom) -> Any:
    match kind:
        case NetworkType() if kind.form != "fifo":
            return _change_one_cell(kind.contents, value, random)
        case MapType():
            cells = dict(zip(value, value._items, strict=True))
            key = random.choice(list(cells))
            return kind.check(cells | {key: _change_one_cell(kind.value_type, cells[key], random)})
        case UnionType() if random.random() < 0.8:
            return _change_one_cell(value._type, value, random)
        case RecordType() if kind.fields:
            fields = dict(zip(kind.fields, value._items, strict=True))
            name = random.choice(list(fields))
            return kind(**fields | {name: _change_one_cell(kind.fields[name], fields[name], random)})
        case OptionType() if value is not None and random.random() < 0.7:
            return _change_one_cell(kind.of, value, random)
        case SetType():
            return kind.check(frozenset(_change_one_item(kind.element, list(value), random)))
        case BagType() | SeqType():
            return kind.check(_change_one_item(kind.element, list(value), random))
    return random.draw(kind)


def _change_one_item(kind: Type, items: list[Any], random: BiasedRandom) -> list[Any]:
    change = random.choice(("remove", "replace", "add similar", "add")) if items else "add"
    if change == "add":
        return [*items, random.draw(kind)]
    position = random.randrange(0, len(items))
    if change == "remove":
        return items[:position] + items[position + 1 :]
    similar = _change_one_cell(kind, items[position], random)
    return [*items, similar] if change == "add similar" else [*items[:position], similar, *items[position + 1 :]]
