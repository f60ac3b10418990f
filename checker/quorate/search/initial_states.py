"""The initial states of a search, within its limits. Native Python makes them one by one, unless they are many."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from quorate.codegen.kernel import Kernel
from quorate.data.errors import LoadError, Span
from quorate.data.reasons.inconclusive import Interrupted, LimitReached
from quorate.data.results import Progress
from quorate.data.verdict import Inconclusive
from quorate.language.model import Model
from quorate.language.properties.base import Property
from quorate.language.runtime_errors import fault_of
from quorate.language.state import State, Transition
from quorate.search.bfs import PROGRESS_SECONDS
from quorate.search.limits import Limits

MANY_CHOICES = 10_000
"""The choices of arguments of `@init` from which on it pays to compile it."""


@dataclass
class Initial:
    """The packed initial states, how many each constraint dropped, how many choices the `within` at a place cut, and
    why the making of them stopped before its end (None if it did not)."""

    dropped: list[int]
    states: list[tuple[int, ...]] = field(default_factory=list)
    cuts: dict[Span, int] = field(default_factory=dict)
    stopped: Inconclusive | None = None


def initial(
    model: Model,
    kernel: Kernel,
    limits: Limits,
    interrupted: Callable[[], bool],
    transitions: Iterable[Transition] | None = None,
    told: Callable[[Progress], None] | None = None,
) -> Initial:
    """Make the initial states: all, or those that some `transitions` lead to. Ctrl-C and limits end it with those made
    so far; who is `told` of the progress hears of it a few times a second.

    Raises LoadError if an `@init` or a constraint fails.
    """
    found, clock = Initial([0] * len(model.constraints())), _InitialProgress(model, kernel, limits, told)
    if transitions is None and clock.choices >= MANY_CHOICES and not model.constraints():
        from quorate.search.compiled_initial_states import compiled_start

        if (start := compiled_start(model, kernel)) is not None:
            found.states, found.cuts = start.states, dict(start.cuts)
            limit = clock.reached(clock.choices, len(found.states), len(found.states))
            return _cut_off(found, limits, limit)
    seen: set[tuple[int, ...]] = set()
    limit = None
    try:
        for tried, made in enumerate(model.initial_transitions() if transitions is None else transitions, 1):
            if made.cut and made.span is not None:
                found.cuts[made.span] = found.cuts.get(made.span, 0) + 1
            # packed, a state takes a tenth of the memory
            packed = None if made.state is None else kernel.codec.encode(made.state)
            if made.state is not None and packed is not None and packed not in seen:
                seen.add(packed)
                if _is_kept(model, found, made.state):
                    found.states.append(packed)
            if interrupted():
                raise KeyboardInterrupt
            limit = clock.reached(tried, len(seen), len(found.states))
            if limit is not None:
                break
    except KeyboardInterrupt:
        found.stopped = Inconclusive(Interrupted(at_start=True))
    return _cut_off(found, limits, limit)


def _cut_off(found: Initial, limits: Limits, limit: LimitReached | None) -> Initial:
    """The initial states up to the limit that was reached, if one was."""
    if limit is not None:
        found.stopped = Inconclusive(limit)
    if limits.max_states is not None:
        # the last one was one too many
        del found.states[limits.max_states :]
    return found


class _InitialProgress:
    """Looks at the limits while initial states are made, and tells how far that is."""

    def __init__(self, model: Model, kernel: Kernel, limits: Limits, told: Callable[[Progress], None] | None) -> None:
        self.limits, self.told = limits, told
        self.began = self.reported = time.perf_counter()
        self.bytes_each = 200 + 40 * kernel.layout.words
        inits = [action for action in model.actions if action.kind == "init"]
        self.choices = sum(math.prod(kind.cardinality for kind in one.arguments.values()) for one in inits)

    def reached(self, tried: int, known: int, kept: int) -> LimitReached | None:
        """The limit that is reached after so many choices, which led to so many states, if one is."""
        now, limits, taken = time.perf_counter(), self.limits, known * self.bytes_each
        if self.told is not None and now - self.reported >= PROGRESS_SECONDS:
            self.reported, seconds = now, now - self.began
            self.told(Progress(0, tried, kept, kept, seconds, kept / seconds, taken, choices=self.choices))
        if limits.max_time is not None and now - self.began >= limits.max_time:
            return LimitReached("time", limits.max_time, "start")
        if limits.max_states is not None and kept > limits.max_states:
            return LimitReached("states", limits.max_states, "start")
        if limits.max_memory is not None and taken > limits.max_memory:
            return LimitReached("memory", limits.max_memory, "start")
        return None


def satisfies_initially(model: Model, constraint: Property, state: State) -> bool:
    """Evaluate a constraint in an initial state. Raises LoadError if the evaluation fails."""
    try:
        return bool(constraint(model.at(state)))
    except Exception as error:  # noqa: BLE001 - whatever the model's own text raises is what is reported
        fault = fault_of(error, constraint.name, {})
        place = f" at {fault.span.path}:{fault.span.line}" if fault.span else ""
        raise LoadError(f"{constraint.name} fails in an initial state{place}: {fault.message}") from None


def _is_kept(model: Model, found: Initial, state: State) -> bool:
    """True if no constraint drops an initial state; it is counted if one does."""
    for number, constraint in enumerate(model.constraints()):
        if not satisfies_initially(model, constraint, state):
            found.dropped[number] += 1
            return False
    return True
