"""Engines that enumerate the model steps matching an event: in Python at first, compiled once that pays off."""

import functools
import time
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, Protocol

from quorate.codegen.packing.codec import decode_at
from quorate.codegen.packing.layout import StateLayout
from quorate.data.errors import InternalError
from quorate.extensions.conformance.argument_narrowing import narrow_action
from quorate.extensions.conformance.event import Event
from quorate.extensions.conformance.limits import TooManyStepsError
from quorate.extensions.conformance.observation_masks import FieldMaskEncoder, KnownBits, NoMatchingValue
from quorate.host.cache import default_cache_dir
from quorate.language.model import Model
from quorate.language.state import State, Transition, value_to_data
from quorate.language.types import Type

if TYPE_CHECKING:
    from quorate.extensions.conformance.matching_steps_codegen import PackedStep

type PackedArgs = Hashable
"""The arguments of a step in an engine-specific encoding."""
type Matches = Sequence[tuple[PackedArgs, Hashable]]
"""Pairs of packed arguments and packed successor state."""

WARMUP_SECONDS = 0.2
"""The CPU time that the Python engine may use before the model is compiled, which takes about as long."""
TIMING_INTERVAL = 16
"""Only one step in this many is timed."""
MAX_MATCHING_STEPS = 200_000
"""The most steps from one state that the Python engine lists. It keeps every successor in memory."""
MAX_CACHED_RESULTS = 100_000
MAX_CACHED_EVENTS = 10_000


class StepEngine(Protocol):
    """An enumerator of the model steps that match an event. Equal states have equal packed forms."""

    def pack(self, state: State) -> Hashable:
        """Encode a state in the engine's own form."""

    def unpack(self, packed: Any) -> State:
        """Decode a state that `pack` or `steps` returned."""

    def steps(self, state: Any, event: Event) -> Matches:
        """Return the steps from a packed state that match the event's action, arguments and observed state."""

    def matches_state(self, state: Any, event: Event) -> bool:
        """Return True if a packed state agrees with the state that the event observed."""

    def matches_args(self, arguments: Any, event: Event) -> bool:
        """Return True if packed arguments of the event's action agree with the arguments that it observed."""

    def unpack_args(self, arguments: Any) -> dict[str, Any]:
        """Decode packed arguments into a dict by parameter name."""


class PythonEngine:
    """The reference engine, which runs the model in Python with no startup cost. States are indexes into `states`."""

    def __init__(self, model: Model, interrupted: Callable[[], bool] = lambda: False) -> None:
        """`steps` raises KeyboardInterrupt once `interrupted` returns True, and may raise TooManyStepsError."""
        self.model = model
        self.interrupted = interrupted
        self.seconds = 0.0
        self.states: list[State] = []
        self._indexes: dict[State, int] = {}
        self._step_cache: dict[tuple[int, Hashable], Matches] = {}
        self._match_cache: dict[tuple[PackedArgs, Hashable], bool] = {}

    def pack(self, state: State) -> int:
        if state not in self._indexes:
            self._indexes[state] = len(self.states)
            self.states.append(state)
        return self._indexes[state]

    def unpack(self, packed: int) -> State:
        return self.states[packed]

    def steps(self, state: int, event: Event) -> Matches:
        key = state, event.key
        if key not in self._step_cache:
            if len(self._step_cache) >= MAX_CACHED_RESULTS:
                self._step_cache.clear()
            # Reading the clock can cost more than the step, so only a sample is timed.
            is_timed = len(self._step_cache) % TIMING_INTERVAL == 0
            started = time.process_time() if is_timed else 0.0
            self._step_cache[key] = self._find_steps(self.states[state], event)
            if is_timed:
                self.seconds += TIMING_INTERVAL * (time.process_time() - started)
        return self._step_cache[key]

    def _find_steps(self, state: State, event: Event) -> Matches:
        matches = []
        for step in _observed_steps(self.model, state, event, self.interrupted):
            if step.state is not None and not event.mismatches(step.state):
                matches.append((tuple(step.arguments.items()), self.pack(step.state)))
                if len(matches) > MAX_MATCHING_STEPS:
                    raise TooManyStepsError(step.action)
        return matches

    def matches_state(self, state: int, event: Event) -> bool:
        return not event.mismatches(self.states[state])

    def matches_args(self, arguments: Any, event: Event) -> bool:
        key = arguments, event.key
        if key not in self._match_cache:
            self._match_cache[key] = event.matches_args(dict(arguments))
        return self._match_cache[key]

    def unpack_args(self, arguments: Any) -> dict[str, Any]:
        return dict(arguments)


class CompiledEngine:
    """The engine that runs the model as machine code. States and arguments are bit-packed bytes."""

    def __init__(self, model: Model) -> None:
        """Compile the model. Raises LoadError if it does not compile."""
        # Import the compiler lazily, because most runs never need it.
        from quorate.compiler.compile import compile_model
        from quorate.extensions.conformance.matching_steps_codegen import MatchingStepKernel

        system = compile_model(model, ())
        self.model, self.kernel = model, MatchingStepKernel(system, default_cache_dir())
        self._state_reader = _make_mask_reader(self.kernel.layout, system.variables)
        self._arguments: dict[str | None, list[tuple[int, FieldMaskEncoder]]] = {}
        for index, action in enumerate(system.actions):
            reader = _make_mask_reader(self.kernel.arguments[index], self.kernel.argument_types[index])
            self._arguments.setdefault(action.name, []).append((index, reader))
        self._event_cache: dict[Hashable, EventMasks] = {}
        self.unpack_args = functools.lru_cache(MAX_CACHED_RESULTS)(self._decode_arguments)

    def pack(self, state: State) -> bytes:
        return b"".join(word.to_bytes(8, "little") for word in self.kernel.codec.encode(state))

    def unpack(self, packed: bytes) -> State:
        words = [int.from_bytes(packed[offset : offset + 8], "little") for offset in range(0, len(packed), 8)]
        return self.kernel.codec.decode(words, self.model._meta.variables)

    def steps(self, state: bytes, event: Event) -> Matches:
        masks = self._event_cache.get(event.key) or self._encode_event(event)
        steps: list[PackedStep] = []
        for index, arguments in masks.actions:
            steps += self.kernel.steps(index, state, masks.state_bytes, arguments)
        if masks.is_exact:
            return steps
        return [
            step for step in steps if self.matches_args(step[0], event) and not event.mismatches(self.unpack(step[1]))
        ]

    def matches_state(self, state: bytes, event: Event) -> bool:
        masks = self._event_cache.get(event.key) or self._encode_event(event)
        if int.from_bytes(state, "little") & masks.state_bits.mask != masks.state_bits.value:
            return False
        return masks.is_exact or not event.mismatches(self.unpack(state))

    def _encode_event(self, event: Event) -> EventMasks:
        if len(self._event_cache) >= MAX_CACHED_EVENTS:
            self._event_cache.clear()
        state_bits, state_bytes = MATCH_ANY_STATE, b""
        if event.state:
            try:
                state_bits = self._state_reader.known_bits(event.state)
            except NoMatchingValue:
                state_bits = MATCH_NO_STATE
            state_bytes = _mask_to_bytes(state_bits, self.kernel.layout.words)
        is_exact, actions = state_bits.is_exact, []
        for index, reader in self._arguments.get(event.action, ()):
            try:
                arguments = reader.known_bits(event.arguments)
            except NoMatchingValue:
                continue
            actions.append((index, _mask_to_bytes(arguments, self.kernel.arguments[index].words)))
            is_exact = is_exact and arguments.is_exact
        masks = self._event_cache[event.key] = EventMasks(state_bits, state_bytes, actions, is_exact)
        return masks

    def matches_args(self, arguments: bytes, event: Event) -> bool:
        return event.matches_args(self.unpack_args(arguments))

    def _decode_arguments(self, arguments: bytes) -> dict[str, Any]:
        index, packed = int.from_bytes(arguments[:8], "little"), int.from_bytes(arguments[8:], "little")
        offsets = self.kernel.arguments[index].offsets
        return {name: decode_at(kind, packed, offsets[name]) for name, kind in self.kernel.argument_types[index]}


MATCH_ANY_STATE = KnownBits(0, 0)
MATCH_NO_STATE = KnownBits(0, 1)
"""An unsatisfiable pattern: the mask is empty, but the expected value is 1."""


class EventMasks(NamedTuple):
    """An observed event, encoded as bit masks. `is_exact` means that the masks capture the whole event.

    `state_bits` masks the successor (`state_bytes`, for the kernel). `actions` holds (action index, argument mask).
    """

    state_bits: KnownBits
    state_bytes: bytes
    actions: list[tuple[int, bytes]]
    is_exact: bool


def _mask_to_bytes(bits: KnownBits, words: int) -> bytes:
    return bits.mask.to_bytes(8 * words, "little") + bits.value.to_bytes(8 * words, "little")


def _make_mask_reader(layout: StateLayout, variables: Iterable[tuple[str, Type]]) -> FieldMaskEncoder:
    return FieldMaskEncoder({name: (layout.offsets[name], kind) for name, kind in variables})


def _observed_steps(model: Model, state: State, event: Event, interrupted: Callable[[], bool]) -> Iterator[Transition]:
    """Yield the transitions from a state that have the event's action and arguments, including failing ones."""
    actions = [action for action in model._meta.actions if action.name == event.action and action.kind != "init"]
    if not actions:
        # The event names a message loss.
        yield from (
            step
            for step in model._interpreter.transitions(state, only=event.action)
            if event.matches_args(step.arguments)
        )
    for action in actions:
        for arguments, before in model._interpreter.choices(narrow_action(action, event.arguments), state):
            if interrupted():
                raise KeyboardInterrupt
            if (
                event.matches_args(arguments)
                and (step := model._interpreter.run_action(action, arguments, before)) is not None
            ):
                yield step


def replay_step(model: Model, engine: StepEngine, old: Any, action: str, packed: PackedArgs, new: Any) -> Transition:
    """Replay an engine's step between two packed states in Python. Raises InternalError if Python disagrees."""
    before, arguments, after = engine.unpack(old), engine.unpack_args(packed), engine.unpack(new)
    event = Event(0, action, {name: value_to_data(value) for name, value in arguments.items()})
    for step in _observed_steps(model, before, event, lambda: False):
        if step.state == after and dict(step.arguments) == arguments:
            return step
    raise InternalError(f"the compiled model takes the step {action}({arguments}), but the Python model does not")
