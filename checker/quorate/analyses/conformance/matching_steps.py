"""The steps of a model that are like what is known of them: taken by Python at first, by machine code once it pays."""

from __future__ import annotations

import functools
import time
from collections.abc import Hashable, Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol, TypeAlias

from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.observation_masks import Bits, SeenParts, UnlikeAll
from quorate.codegen.packing.codec import decode_part
from quorate.codegen.packing.layout import StateLayout
from quorate.data.errors import InternalError
from quorate.execution.state_estimation import StepPattern, steps_like
from quorate.host.cache import default_cache_dir
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import Type

if TYPE_CHECKING:
    from quorate.analyses.conformance.matching_steps_codegen import Step

Arguments: TypeAlias = Hashable
"""The arguments of a step, in a form of the engine's own."""
Taken: TypeAlias = Sequence[tuple[Arguments, Hashable]]
"""Steps: their arguments, and the states that they lead to."""

LONG = 0.2
"""The seconds of processor time that Python has before machine code is made. That takes about as long."""
TIMED = 16
"""Of so many steps one is timed."""
MOST_KEPT = 100_000
"""The answers that are kept in mind."""
MOST_READ = 10_000
"""The events of which it is kept what they say."""


class StepEngine(Protocol):
    """Takes the steps of a model. Its states are in a form of its own, and equal if they are the same."""

    def packed(self, state: State) -> Hashable:
        """A state in the engine's form."""

    def state(self, packed: Any) -> State:
        """The state that it stands for."""

    def steps(self, state: Any, event: Event) -> Taken:
        """The steps with the action of an event, and like it."""

    def is_seen(self, state: Any, event: Event) -> bool:
        """True if a state is as an event says."""

    def is_like(self, arguments: Any, event: Event) -> bool:
        """True if arguments of the action of an event are as it says."""

    def values(self, arguments: Any) -> dict[str, Any]:
        """Arguments by their names."""


class NativeSteps:
    """The steps as Python takes them: the reference, and there at once. A state is its number in `states`."""

    def __init__(self, model: Model) -> None:
        self.model, self.seconds = model, 0.0
        self.states: list[State] = []
        self._numbers: dict[State, int] = {}
        self._known: dict[tuple[int, bytes | str], Taken] = {}
        self._like: dict[tuple[Arguments, bytes | str], bool] = {}

    def packed(self, state: State) -> int:
        if state not in self._numbers:
            self._numbers[state] = len(self.states)
            self.states.append(state)
        return self._numbers[state]

    def state(self, packed: int) -> State:
        return self.states[packed]

    def steps(self, state: int, event: Event) -> Taken:
        key = state, event.asked
        if key not in self._known:
            if len(self._known) >= MOST_KEPT:
                self._known.clear()
            # the clock may cost more than the step
            is_timed = len(self._known) % TIMED == 0
            began = time.process_time() if is_timed else 0.0
            like = StepPattern(event.action, event.is_like, lambda after: not event.unlike(after))
            found = steps_like(self.model, self.states[state], like)
            self._known[key] = [
                (tuple(step.arguments.items()), self.packed(step.state)) for step in found if step.state is not None
            ]
            if is_timed:
                self.seconds += TIMED * (time.process_time() - began)
        return self._known[key]

    def is_seen(self, state: int, event: Event) -> bool:
        return not event.unlike(self.states[state])

    def is_like(self, arguments: Any, event: Event) -> bool:
        key = arguments, event.asked
        if key not in self._like:
            self._like[key] = event.is_like(dict(arguments))
        return self._like[key]

    def values(self, arguments: Any) -> dict[str, Any]:
        return dict(arguments)


class PackedSteps:
    """The steps as machine code takes them. States and arguments are the bytes of their packed form."""

    def __init__(self, model: Model) -> None:
        """Raises LoadError for a model that does not compile."""
        # what compiles is loaded when there is something to compile
        from quorate.analyses.conformance.matching_steps_codegen import FollowCode
        from quorate.compiler.compile import compile_model

        system = compile_model(model, ())
        self.model, self.code = model, FollowCode(system, default_cache_dir())
        self._variables = _seen_parts(self.code.layout, system.variables)
        self._arguments: dict[str | None, list[tuple[int, SeenParts]]] = {}
        for number, action in enumerate(system.actions):
            parts = _seen_parts(self.code.arguments[number], self.code.argument_types[number])
            self._arguments.setdefault(action.name, []).append((number, parts))
        self._read: dict[bytes | str, Reading] = {}
        self.values = functools.lru_cache(MOST_KEPT)(self._values)

    def packed(self, state: State) -> bytes:
        return b"".join(word.to_bytes(8, "little") for word in self.code.codec.encode(state))

    def state(self, packed: bytes) -> State:
        numbers = [int.from_bytes(packed[at : at + 8], "little") for at in range(0, len(packed), 8)]
        return self.code.codec.decode(numbers, self.model.variables)

    def steps(self, state: bytes, event: Event) -> Taken:
        reading = self._read.get(event.asked) or self._reading(event)
        found: list[Step] = []
        for number, arguments in reading.steps:
            found += self.code.steps(number, state, reading.seen, arguments)
        if reading.is_all:
            return found
        return [step for step in found if self.is_like(step[0], event) and not event.unlike(self.state(step[1]))]

    def is_seen(self, state: bytes, event: Event) -> bool:
        reading = self._read.get(event.asked) or self._reading(event)
        if int.from_bytes(state, "little") & reading.after.mask != reading.after.value:
            return False
        return reading.is_all or not event.unlike(self.state(state))

    def _reading(self, event: Event) -> Reading:
        """Read what an event says, and keep it."""
        if len(self._read) >= MOST_READ:
            self._read.clear()
        after, seen = NOTHING_SEEN, b""
        if event.state:
            try:
                after = self._variables.known(event.state)
            except UnlikeAll:
                after = NO_STATE
            seen = _bytes(after, self.code.layout.words)
        is_all, steps = after.is_all, []
        for number, parts in self._arguments.get(event.action, ()):
            try:
                arguments = parts.known(event.arguments)
            except UnlikeAll:
                continue
            steps.append((number, _bytes(arguments, self.code.arguments[number].words)))
            is_all = is_all and arguments.is_all
        found = self._read[event.asked] = Reading(after, seen, steps, is_all)
        return found

    def is_like(self, arguments: bytes, event: Event) -> bool:
        return event.is_like(self.values(arguments))

    def _values(self, arguments: bytes) -> dict[str, Any]:
        number, packed = int.from_bytes(arguments[:8], "little"), int.from_bytes(arguments[8:], "little")
        firsts = self.code.arguments[number].firsts
        return {name: decode_part(kind, packed, firsts[name]) for name, kind in self.code.argument_types[number]}


NOTHING_SEEN = Bits(0, 0)
NO_STATE = Bits(0, 1)
"""No bit is seen, and one is 1."""


class Reading(NamedTuple):
    """An event in bits: those that are known of the state behind it, also as machine code takes them (`seen`), and of
    the arguments of each action that it may mean, by its number. `is_all` says that bits can say it all."""

    after: Bits
    seen: bytes
    steps: list[tuple[int, bytes]]
    is_all: bool


def _bytes(known: Bits, size: int) -> bytes:
    return known.mask.to_bytes(8 * size, "little") + known.value.to_bytes(8 * size, "little")


def _seen_parts(layout: StateLayout, variables: Iterable[tuple[str, Type]]) -> SeenParts:
    return SeenParts({name: (layout.firsts[name], kind) for name, kind in variables})


def native(model: Model, before: State, action: str, arguments: dict[str, Any], after: State) -> Transition:
    """The step that machine code has taken, as Python takes it. Raises InternalError if it does not."""
    same = StepPattern(action, lambda chosen: dict(chosen) == arguments, lambda state: state == after)
    for step in steps_like(model, before, same):
        return step
    raise InternalError(f"Python does not take the step {action}({arguments}) that machine code takes")
