"""Picks from a set, which has no order: `next`, `pop`, a tie in `min` or `max`, and each element of an iteration.

Code that picks runs once for each sequence of decisions, its *tape*. The tape of a step travels with its arguments, so
whatever repeats the step also repeats its picks. `set_order.py` finds the candidates.
"""

import itertools
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from quorate.data.errors import LoadError
from quorate.host.step_polling import POLLS_IN_STEP
from quorate.language.types import ModelFault, unordered

MAX_RUNS = 10_000
FEWER_PICKS = (
    "make the pick an argument of the action; if the order does not matter, "
    "iterate over sorted(...), or over a type and filter with `if`"
)


type Precedence = tuple[Hashable, int, int]
"""A source, as its elements or else its class name, and two positions in it, of which the first comes earlier."""


@dataclass
class PickTape:
    """The index of the chosen candidate at each pick that has several, and the number of candidates there."""

    chosen: list[int] = field(default_factory=list)
    counts: list[int] = field(default_factory=list)
    order: set[Precedence] = field(default_factory=set)
    """What the picks assume about the order of their sources."""
    leader: int | None = None
    """If set, every pick takes this index, and no set keeps its order. Only for code that compiles without picks."""
    ambiguous_at: int | None = None
    """The position of a pick that changes the value of a property, and is therefore an error."""


def all_tapes(name: str) -> Iterator[PickTape]:
    """Yield the tapes of the code `name`, depth first. The caller must run the code on each, which completes it."""
    tape = PickTape()
    for _ in range(MAX_RUNS):
        yield tape
        open_picks = [position for position, count in enumerate(tape.counts) if tape.chosen[position] + 1 < count]
        if not open_picks:
            return
        last = open_picks[-1]
        tape = PickTape([*tape.chosen[:last], tape.chosen[last] + 1], tape.counts[: last + 1])
    message = f"{name} can take the elements of its sets in more than {MAX_RUNS:,} ways in one state"
    raise LoadError(message, hint=FEWER_PICKS)


def leading_tapes() -> Iterator[PickTape]:
    """Yield tapes such that each loop starts with each of its elements on one. The caller must run the code on each."""
    for index in itertools.count():
        tape = PickTape(leader=index)
        yield tape
        if index + 1 >= max(tape.counts, default=0):
            return


class PickedArguments(dict[str, Any]):
    """The arguments of a step, with the tape that selects one of its outcomes."""

    def __init__(self, arguments: Mapping[str, Any], tape: PickTape) -> None:
        super().__init__(arguments)
        self.tape = tape


class PickRun:
    """One run on a tape. Without a tape, a pick with several candidates fails."""

    def __init__(self, tape: PickTape | None) -> None:
        self.tape = tape
        self.position = 0
        self.consumers: list[tuple[Any, int] | None] = []
        """An entry for each `min` or `max` in progress: the set and the position that its last item is from."""
        self._orders: dict[int, tuple[Any, frozenset[Any], dict[int, set[int]]]] = {}

    def forget_changed_sets(self) -> None:
        """Drop the orders of changed sets. Call this before each change, which may undo an earlier one."""
        self._orders = {key: entry for key, entry in self._orders.items() if entry[0] == entry[1]}

    def first(self, source: Any, candidates: Sequence[int]) -> int:
        """Return the candidate that comes first in `source`. Candidates are positions in ascending order.

        A set keeps its order until it changes. A bag or a network has a new order in each iteration.
        """
        is_leading = self.tape is not None and self.tape.leader is not None
        if is_leading or not isinstance(source, set | frozenset):
            return self._record(type(source).__name__, candidates[self.decide(len(candidates))], candidates)
        self.forget_changed_sets()
        # The entry keeps the set alive, so that no other set gets its `id`.
        _, elements, later = self._orders.setdefault(id(source), (source, frozenset(source), {}))
        preceded = set().union(*(later.get(candidate, ()) for candidate in candidates))
        possible = [candidate for candidate in candidates if candidate not in preceded]
        winner = possible[self.decide(len(possible))]
        later.setdefault(winner, set())
        for element, successors in later.items():
            if element == winner or winner in successors:
                successors.update(preceded, set(candidates) - {winner})
        return self._record(elements, winner, candidates)

    def _record(self, source: Hashable, winner: int, candidates: Sequence[int]) -> int:
        if self.tape is not None:
            self.tape.order.update((source, winner, other) for other in candidates if other != winner)
        return winner

    def decide(self, count: int) -> int:
        """Return the index of one of `count` candidates."""
        if count == 1:
            return 0
        tape = self.tape
        if tape is None:
            raise ModelFault("pick", f"this analysis cannot try each candidate of a pick: {FEWER_PICKS}")
        position = self.position
        self.position += 1
        if position == tape.ambiguous_at:
            raise ModelFault("pick", "the value of the property depends on which element of the set comes first")
        if position == len(tape.chosen):
            tape.chosen.append(tape.leader or 0)
            tape.counts.append(count)
        # A step that is repeated on values may have other candidates than on plain objects.
        tape.counts[position] = max(tape.counts[position], count)
        return tape.chosen[position] % count


ACTIVE_RUN: ContextVar[PickRun | None] = unordered.ACTIVE_RUN
"""None in code that compiles, which can share instrumented helpers with code that picks."""


def run_on_tape[T](tape: PickTape | None, function: Callable[..., T], /, *arguments: Any, **keywords: Any) -> T:
    POLLS_IN_STEP.set(0)
    token = ACTIVE_RUN.set(PickRun(tape))
    try:
        return function(*arguments, **keywords)
    finally:
        ACTIVE_RUN.reset(token)


def agreed_value(name: str, evaluate: Callable[[], bool]) -> bool:
    """Return the value that a property has for all candidates. Raise ModelFault at a pick that changes it."""
    values = set()
    for tape in all_tapes(name):
        ambiguous_at = len(tape.chosen) - 1
        values.add(run_on_tape(tape, evaluate))
        if len(values) > 1:
            # Failing inside the model's code gives the error its line.
            tape.ambiguous_at = ambiguous_at
            run_on_tape(tape, evaluate)
    (value,) = values
    return value
