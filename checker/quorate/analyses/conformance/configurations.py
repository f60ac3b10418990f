"""The situations that a model may be in while real code runs: its state, and what calls have done already.

After each event all situations are kept that it leaves possible. A call that has begun takes effect at one moment
before it returns, and hidden actions happen at any time; they are only followed as far as an event needs it (Lowe,
Testing for linearizability, 2017).
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Mapping
from typing import NamedTuple, TypeAlias

from quorate.analyses.conformance.event import Event
from quorate.analyses.conformance.matching_steps import Arguments, StepEngine
from quorate.execution.state_estimation import Limit

Calls: TypeAlias = frozenset[tuple[int, Arguments]]
"""Calls by their slot, each with its arguments as the model has them."""


Move: TypeAlias = tuple[int | None, Event, Arguments, Hashable]
"""A step of a call under way, by its slot, or of a hidden action: its arguments, and the state behind it."""


class Situation(NamedTuple):
    """A `state`, which calls under way have `changed` it, and which might have taken effect without a trace."""

    state: Hashable
    changed: Calls = frozenset()
    seen: Calls = frozenset()


class Hop(NamedTuple):
    """A step, and the situation that it was taken in. `slot` is that of a call under way."""

    before: Situation
    arguments: Arguments
    event: Event
    slot: int | None = None


class Moment:
    """The situations that are possible between two events, and the `calls` under way, by their slot.

    Equal moments are one object, if `Rules` have made them.
    """

    __slots__ = ("calls", "situations")

    def __init__(self, situations: tuple[Situation, ...], calls: Mapping[int, Event]) -> None:
        self.situations, self.calls = situations, calls


Position: TypeAlias = Hashable
"""Where a program is between two events: a moment, or just a state if the model can be in no other, and no call is
under way. Most programs tell so much that they never need a moment."""


def moment_at(position: Position) -> Moment:
    """The moment that a position stands for."""
    return position if isinstance(position, Moment) else Moment((Situation(position),), {})


class HiddenPaths:
    """The situations that hidden actions and calls under way lead to from those of a moment, the nearest first. `hops`
    has the step to each of them, and None for those of the moment itself, which `roots` has as they were there."""

    def __init__(self, engine: StepEngine, hidden: list[Event], moment: Moment, limit: Limit) -> None:
        self.engine, self.moment, self.limit = engine, moment, limit
        self.others = [*((None, event) for event in hidden), *moment.calls.items()]
        self.hops: dict[Situation, Hop | None] = {}
        self.roots: dict[Situation, Situation] = {}
        self._todo: list[Situation] = []
        self._known: dict[Hashable, tuple[Calls, list[Move]]] = {}
        self._seen: dict[tuple[Hashable, Calls], Calls] = {}
        for situation in moment.situations:
            self.roots.setdefault(self._reach(situation, None), situation)

    def __iter__(self) -> Iterator[Situation]:
        # it grows while it is read
        return iter(self._todo)

    def _from(self, state: Hashable) -> tuple[Calls, list[Move]]:
        """The calls under way that can read their result in a state, and the steps that change the state."""
        if state not in self._known:
            taken = [
                (slot, event, arguments, after)
                for slot, event in self.others
                for arguments, after in self.engine.steps(state, event)
            ]
            seen = [(slot, one) for slot, _, one, after in taken if after == state and slot is not None]
            self._known[state] = frozenset(seen), [move for move in taken if move[3] != state]
        return self._known[state]

    def _seen_in(self, state: Hashable, changed: Calls) -> Calls:
        """The calls that can read their result in a state, without those that have `changed` it."""
        key = state, changed
        if key not in self._seen:
            slots = {slot for slot, _ in changed}
            self._seen[key] = frozenset([call for call in self._from(state)[0] if call[0] not in slots])
        return self._seen[key]

    def _reach(self, situation: Situation, hop: Hop | None) -> Situation:
        """Note a situation, with all that calls under way may see in it."""
        state, changed, seen = situation
        if self.moment.calls:
            more = self._seen_in(state, changed)
            if not more <= seen:
                situation = Situation(state, changed, seen | more)
        if situation not in self.hops:
            self.hops[situation] = hop
            self._todo.append(situation)
            self.limit.check(len(self._todo))
        return situation

    def go_on(self, situation: Situation, besides: int | None = None) -> None:
        """Follow the hidden actions, and the calls under way that have not changed the state yet, `besides` one."""
        if not self.others:
            return
        state, changed, seen = situation
        slots = {besides, *(slot for slot, _ in changed)} - {None}
        for slot, event, arguments, after in self._from(state)[1]:
            if slot is None:
                self._reach(Situation(after, changed, seen), Hop(situation, arguments, event))
            elif slot not in slots:
                new = Situation(after, changed | {(slot, arguments)}, _without(seen, slot))
                self._reach(new, Hop(situation, arguments, event, slot))


def _without(calls: Calls, slot: int | None) -> Calls:
    return frozenset([call for call in calls if call[0] != slot]) if calls and slot is not None else calls


def arrivals(path: HiddenPaths, event: Event, slot: int | None, looks: bool) -> dict[Situation, Hop | Situation]:
    """The situations behind an event, or behind the return of the call in a slot. Each has the step that the event is,
    or, if the call has taken effect before, the situation before it.

    `looks` says that the action never changes the state. Then what else could happen before it can happen later, too.
    """
    engine, found = path.engine, dict[Situation, Hop | Situation]()
    for situation in path:
        state, seen = situation.state, _without(situation.seen, slot)
        done = [arguments for number, arguments in situation.changed if number == slot]
        if done:
            if engine.is_like(done[0], event):
                found.setdefault(Situation(state, _without(situation.changed, slot), seen), situation)
            continue
        # what is left out is what this call may have seen
        mine = situation.seen - seen if len(seen) < len(situation.seen) else ()
        is_found = any(engine.is_like(arguments, event) for _, arguments in mine)
        if is_found or (event.action is None and engine.is_seen(state, event)):
            found.setdefault(Situation(state, situation.changed, seen), situation)
        if event.action is not None:
            for arguments, after in engine.steps(state, event):
                is_found = is_found or after == state
                found.setdefault(Situation(after, situation.changed, seen), Hop(situation, arguments, event, slot))
        if not (looks and is_found):
            path.go_on(situation, slot)
    return found


def foremost(situations: Iterable[Situation]) -> tuple[Situation, ...]:
    """Those that allow more than the others: of two that differ in what calls may have seen, one may have all that the
    other has."""
    alike: dict[tuple[Hashable, Calls], list[Situation]] = {}
    for one in situations:
        others = alike.setdefault((one.state, one.changed), [])
        if not any(one.seen <= other.seen for other in others):
            others[:] = [*(other for other in others if not other.seen <= one.seen), one]
    return tuple(one for others in alike.values() for one in others)
