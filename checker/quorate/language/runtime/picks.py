"""Picks from a set: `next`, `pop`, and `min` or `max` with `key=`. Python may return any of several candidates.

Code that picks runs once for each sequence of decisions, its *tape*. The tape of a step travels with its arguments, so
whatever repeats the step also repeats its picks. `runtime_hooks.py` finds the candidates.

Any other iteration over a Python set is *probed*: the code runs with a few orders, since all would be too many. Only if
its outcomes differ between them does each element of each iteration become a pick.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any, TypeVar

from quorate.data.errors import LoadError
from quorate.host.step_polling import POLLS_IN_STEP
from quorate.language.types import ModelFault

T = TypeVar("T")
MAX_RUNS = 10_000
PROBED_ORDERS = 6
"""These are all orders of three elements, and put each of up to six elements first."""
FEWER_PICKS = "make the pick an argument of the action, or iterate over sorted(...) if the order does not matter"


@dataclass
class PickTape:
    """The index of the chosen candidate at each pick that has several, and the number of candidates there."""

    chosen: list[int] = field(default_factory=list)
    counts: list[int] = field(default_factory=list)
    ambiguous_at: int | None = None
    """The position of a pick that changes the value of a property, and is therefore an error."""
    order: int | None = 0
    """The number of the order in which sets iterate outside a pick. With None, they pick each element."""
    order_count: int = 1
    """The number of orders that the run needs to have probed."""


def all_tapes(name: str, order: int | None) -> Iterator[PickTape]:
    """Yield the tapes of the code `name`, depth first. The caller must run the code on each, which completes it."""
    tape = PickTape(order=order)
    for _ in range(MAX_RUNS):
        yield tape
        open_picks = [position for position, count in enumerate(tape.counts) if tape.chosen[position] + 1 < count]
        if not open_picks:
            return
        last = open_picks[-1]
        tape = PickTape([*tape.chosen[:last], tape.chosen[last] + 1], tape.counts[: last + 1], order=order)
    message = f"{name} can take the elements of its sets in more than {MAX_RUNS:,} ways in one state"
    raise LoadError(message, hint=FEWER_PICKS)


def probed_outcomes(name: str, run: Callable[[PickTape], T]) -> Collection[T] | None:
    """Return the distinct outcomes of the picks of some code, or None if they depend on the order of an iteration."""
    ascending: dict[T, None] = {}
    order_count = 1
    for order in range(PROBED_ORDERS):
        outcomes: dict[T, None] = {}
        for tape in all_tapes(name, order):
            outcomes[run(tape)] = None
            order_count = max(order_count, tape.order_count)
        ascending = ascending or outcomes
        if outcomes != ascending:
            return None
        if order + 1 == order_count:
            break
    return ascending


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
        self.consumers: list[tuple[Any, Any] | None] = []
        """An entry for each `next`, `min` or `max` in progress: the set and the element that its last item is from."""
        self.stored: dict[int, Any] = {}
        """The Python sets, by `id`, that the step has stored and read back. They are ordered, like any `Set`."""
        self._orders: dict[int, tuple[Any, frozenset[Any], dict[Any, set[Any]]]] = {}

    def arranged(self, source: Any, ascending: list[T]) -> list[T]:
        """Return the elements of a set in the probed order: an odd one is reversed, and each pair rotates further."""
        order = self.tape and self.tape.order
        if not order or not ascending or id(source) in self.stored:
            return ascending
        elements = ascending[::-1] if order % 2 else ascending
        start = order // 2 % len(elements)
        return elements[start:] + elements[:start]

    def following(self, source: Any, remaining: Sequence[T]) -> T:
        """Return the next element of an iteration outside a pick."""
        tape = self.tape
        if tape is None or len(remaining) == 1 or id(source) in self.stored:
            return remaining[0]
        if tape.order is None:
            return self.first(source, remaining)
        tape.order_count = max(tape.order_count, 2 if len(remaining) == 2 else PROBED_ORDERS)
        return remaining[0]

    def forget_changed_sets(self) -> None:
        """Drop the orders of changed sets. Call this before each change, which may undo an earlier one."""
        self._orders = {key: entry for key, entry in self._orders.items() if entry[0] == entry[1]}

    def first(self, source: Any, candidates: Sequence[T]) -> T:
        """Return the candidate that comes first in the set `source`. A set keeps its order until it changes."""
        self.forget_changed_sets()
        # The entry keeps the set alive, so that no other set gets its `id`.
        _, _, later = self._orders.setdefault(id(source), (source, frozenset(source), {}))
        preceded = set().union(*(later.get(candidate, ()) for candidate in candidates))
        possible = [candidate for candidate in candidates if candidate not in preceded]
        winner = possible[self.decide(len(possible))]
        later.setdefault(winner, set())
        for element, successors in later.items():
            if element == winner or winner in successors:
                successors.update(preceded, set(candidates) - {winner})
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
            tape.chosen.append(0)
            tape.counts.append(count)
        # A step that is repeated on values may have other candidates than on plain objects.
        tape.counts[position] = max(tape.counts[position], count)
        return tape.chosen[position] % count


ACTIVE_RUN: ContextVar[PickRun | None] = ContextVar("pick_run", default=None)
"""None in code that compiles, which can share instrumented helpers with code that picks."""


def run_on_tape(tape: PickTape | None, function: Callable[..., T], /, *arguments: Any, **keywords: Any) -> T:
    POLLS_IN_STEP.set(0)
    token = ACTIVE_RUN.set(PickRun(tape))
    try:
        return function(*arguments, **keywords)
    finally:
        ACTIVE_RUN.reset(token)


def agreed_value(name: str, evaluate: Callable[[], bool]) -> bool:
    """Return the value that a property has for all candidates. Raise ModelFault at a pick that changes it."""
    values = set(probed_outcomes(name, lambda tape: run_on_tape(tape, evaluate)) or ())
    if len(values) == 1:
        return values.pop()
    # Find the pick. The iterations need to pick only if the probes differ.
    order = 0 if values else None
    values.clear()
    for tape in all_tapes(name, order):
        ambiguous_at = len(tape.chosen) - 1
        values.add(run_on_tape(tape, evaluate))
        if len(values) > 1:
            # Failing inside the model's code gives the error its line.
            tape.ambiguous_at = ambiguous_at
            run_on_tape(tape, evaluate)
    (value,) = values
    return value
