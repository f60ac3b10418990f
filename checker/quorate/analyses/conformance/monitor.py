"""A model that follows what a program does: all states that it may be in, until the program does what none allows.

With nothing but calls and returns this is a test for linearizability. Many runs of a program ask the same questions, so
that the answers are kept: then a step costs one look-up.
"""

from __future__ import annotations

import contextlib
from collections import deque
from collections.abc import Callable, Hashable, Mapping, Sequence
from functools import cached_property
from itertools import count

from quorate.analyses.conformance.configurations import (
    HiddenPaths,
    Moment,
    Position,
    Situation,
    arrivals,
    foremost,
    moment_at,
)
from quorate.analyses.conformance.event import Diverges, Event, LogWords
from quorate.analyses.conformance.id_binding import HasIdsError, Ids
from quorate.analyses.conformance.matching_steps import LONG, NativeSteps, PackedSteps, StepEngine, Taken
from quorate.analyses.conformance.witness_run import Retrace
from quorate.data.errors import LoadError, NothingCheckedError
from quorate.data.reasons.conformance import in_words
from quorate.data.trace import Fault, Trace
from quorate.execution.participants import Participants
from quorate.execution.state_estimation import Limit
from quorate.language.model import Model
from quorate.language.parsing.values import node_meant
from quorate.language.state import State

MOST_KEPT = 20_000
"""The moments, and the answers, that are kept in mind."""
NO_CALLS: Mapping[int, Event] = {}
UNKNOWN = Moment((), {})
"""In place of an answer that nobody has asked for yet."""


class Rules:
    """All that a model allows, for many runs: its steps, and the moments that events lead to. `hidden` actions may
    happen at any time.

    Raises ParameterError for a hidden action that the model does not have, NothingCheckedError for a model without an
    initial state.
    """

    def __init__(self, model: Model, hidden: Sequence[str] = (), start: Sequence[State] = ()) -> None:
        """Runs begin in one of the states `start`, by default in an initial one."""
        self.model, self.words = model, LogWords(model, hidden)
        self.hidden = [Event(0, name) for name in hidden]
        self.initial = start or model.initial_states()
        if not self.initial:
            raise NothingCheckedError(f"{type(model).__name__} has no initial state")
        self._native = NativeSteps(model)
        self.engine: StepEngine = self._native
        self._is_tried = False
        self._moments: dict[Hashable, Moment] = {}
        self.after: dict[Hashable, Position | None] = {}
        self.taken: set[str | None] = set()
        self.has_ids = False
        """True once a program has named something by an id of its own."""

    def beginning(self) -> Position:
        """The position at which a run begins."""
        if self.is_slow:
            self.compile()
        return self.position([Situation(self.engine.packed(state)) for state in self.initial])

    @property
    def never(self) -> list[str]:
        """The actions that no run has taken, as far as anybody reports them."""
        hidden = [event.action for event in self.hidden]
        return [name for name in self.words.actions if name not in self.taken and name not in hidden]

    @property
    def is_slow(self) -> bool:
        """True if machine code would pay."""
        return self._native.seconds > LONG and not self._is_tried

    def looks(self, event: Event, slot: int | None) -> bool:
        """True if an event never changes the state: it is only seen, or the return of a call that only looks."""
        return event.action is None or (slot is not None and event.action in self._only_looking)

    @cached_property
    def _only_looking(self) -> frozenset[str]:
        """The actions that never change the state, as far as that is known."""
        from quorate.compiler.compile import compile_model
        from quorate.compiler.ir_walk import written

        with contextlib.suppress(LoadError):
            actions = compile_model(self.model, ()).actions
            changing = {one.name for one in actions if one.receives is not None or written(one.body)}
            return frozenset(one.name for one in actions if one.name not in changing)
        return frozenset()

    def compile(self) -> None:
        """Have machine code take the steps from now on, if the model compiles."""
        if not self._is_tried:
            self._is_tried = True
            with contextlib.suppress(LoadError):
                self.engine = PackedSteps(self.model)
                self.forget()

    def forget(self) -> None:
        """Forget what was found out."""
        self._moments.clear()
        self.after.clear()

    def position(self, situations: Sequence[Situation], calls: Mapping[int, Event] = NO_CALLS) -> Position:
        """The position with these situations and calls under way."""
        if len(situations) == 1 and not calls:
            return situations[0].state
        key = frozenset(situations), tuple((slot, event.asked) for slot, event in calls.items())
        found = self._moments.get(key)
        if found is None:
            if len(self._moments) >= MOST_KEPT:
                self.forget()
            found = self._moments[key] = Moment(tuple(situations), calls)
        return found


class Judge:
    """Follows a program, until it takes a step that the model forbids: then there is a `failure`.

    Raises ParameterError for an action or variable that the model does not have, UsageError when the model could be in
    too many states, KeyboardInterrupt once `interrupted`.
    """

    def __init__(
        self, rules: Rules, interrupted: Callable[[], bool] = lambda: False, *, kept: int | None = None
    ) -> None:
        """`kept` is how many of the last events are kept for `run`; None: all."""
        self.rules = rules
        self.limit = Limit("let it tell more of the state, or hide fewer actions", interrupted)
        self.position = rules.beginning()
        self.engine = rules.engine
        self._past: deque[tuple[Position, Event, int | None]] = deque(maxlen=kept)
        self._slots: dict[int, int] = {}
        self.ids = Ids()
        self.events = 0
        self.failure: Diverges | None = None

    def compile(self, positions: Sequence[Position]) -> list[Position]:
        """Have machine code take the steps from now on: these positions as it has them. No call may be under way, and
        the run up to here is lost."""
        known = [[self.engine.state(one.state) for one in moment_at(position).situations] for position in positions]
        self.rules.compile()
        self.engine = self.rules.engine
        self._past.clear()
        return [self.rules.position([Situation(self.engine.packed(one)) for one in states]) for states in known]

    @property
    def count(self) -> int:
        """The states that the model may be in, as far as they had to be followed."""
        return len(moment_at(self.position).situations)

    def possible(self, slot: int | None = None) -> list[State]:
        """The states that the model may be in, unless the call in a slot has changed them."""
        known = [one for one in self._whole().hops if all(number != slot for number, _ in one.changed)]
        states = dict.fromkeys(situation.state for situation in known or self._whole().hops)
        return [self.engine.state(state) for state in states]

    def call(self, event: Event) -> None:
        """A step begins that takes effect at one moment before it returns. `event.line` is its number from now on."""
        under_way = moment_at(self.position).calls
        self._slots[event.line] = slot = next(slot for slot in count() if slot not in under_way)
        self.begin(event, slot)

    def begin(self, event: Event, slot: int) -> None:
        """A step begins in a slot that is free."""
        now = moment_at(self.position)
        self.position = self.rules.position(now.situations, {**now.calls, slot: self._understood(event)})

    def allows(self, event: Event) -> bool:
        """True if the model has such a step now, whatever it leads to."""
        return bool(arrivals(self._path(self.position), event, None, looks=False))

    def hear(self, event: Event, call: int | None = None) -> None:
        """A step has happened, or the `call` of that number has returned."""
        self.end(event, None if call is None else self._slots[call])
        if call is not None and self.failure is None:
            del self._slots[call]

    def end(self, event: Event, slot: int | None) -> None:
        """A step has happened, or that in a slot has ended."""
        if self.rules.has_ids:
            event = self._understood(event)
        now, past = self.position, []
        for part in self._parts(event) if event.state else (event,):
            try:
                after = self._after(now, part, slot)
            except HasIdsError:
                self._learn_ids()
                self.end(event, slot)
                return
            if after is None:
                self.failure = self.rules.words.divergence(self.possible(slot), event, self.events)
                return
            past.append((now, part, slot))
            now, slot = after, None
        self._past += past
        self.position = now
        self.events += 1
        self.rules.taken.add(event.action)

    def _understood(self, event: Event) -> Event:
        """An event with the model's names in place of ids, if the program has any."""
        if self.rules.has_ids:
            return Event(event.line, event.action, *self.rules.words.meant(event, self.ids.node), event.text)
        try:
            return self.rules.words.understood(event)
        except HasIdsError:
            self._learn_ids()
            return self._understood(event)

    def _learn_ids(self) -> None:
        """From now on events may have ids. What has been named up to here stands for itself."""
        self.rules.has_ids, self.rules.words.node = True, node_meant
        for _, event, _ in self._past:
            self._understood(event)

    def _parts(self, event: Event) -> tuple[Event, ...]:
        """An event, or first its step and then what is seen of the state, if something may happen in between."""
        if event.action is None or not (self.rules.hidden or moment_at(self.position).calls):
            return (event,)
        return Event(event.line, event.action, event.arguments), Event(event.line, None, {}, event.state)

    def _after(self, position: Position, event: Event, slot: int | None) -> Position | None:
        """The position behind an event; None if it is forbidden."""
        key, known = (position, event.asked, slot), self.rules.after
        after = known.get(key, UNKNOWN)
        if after is UNKNOWN:
            if len(known) >= MOST_KEPT:
                self.rules.forget()
            after = known[key] = self._found(position, event, slot)
        return after

    def _found(self, position: Position, event: Event, slot: int | None) -> Position | None:
        rules, engine = self.rules, self.engine
        if event.action in rules.words.arguments and not rules.hidden:
            # unless calls are under way, nothing else can have happened: most programs tell all that they do
            steps = self._of_all(position, event) if isinstance(position, Moment) else engine.steps(position, event)
            if len(steps) == 1:
                return steps[0][1]
            if steps:
                return rules.position([Situation(state) for state in {after: None for _, after in steps}])
        # most programs say it as the model does, and need no reading
        event = rules.words.understood(event)
        moment = moment_at(position)
        found = foremost(arrivals(self._path(moment), event, slot, looks=rules.looks(event, slot)))
        calls = {number: call for number, call in moment.calls.items() if number != slot}
        return rules.position(found, calls) if found else None

    def _of_all(self, moment: Moment, event: Event) -> Taken:
        """The steps from all states of a moment, if no call is under way."""
        situations = moment.situations if not moment.calls else ()
        return [step for situation in situations for step in self.engine.steps(situation.state, event)]

    def _path(self, position: Position) -> HiddenPaths:
        return HiddenPaths(self.engine, self.rules.hidden, moment_at(position), self.limit)

    def _whole(self) -> HiddenPaths:
        """All situations that are possible now."""
        path = self._path(self.position)
        for situation in path:
            path.go_on(situation)
        return path

    # -- the run

    def run(self, most: int | None = None) -> Trace:
        """The steps of the program in the model's words, the last `most` of them; after a `failure` up to the one that
        is forbidden."""
        model, wanted = self.rules.model, self.failure.before if self.failure is not None else None
        path = self._whole()
        at = next(one for one in path.hops if wanted is None or self.engine.state(one.state) == wanted)
        understood = self.rules.words.understood
        past = ((position, understood(event), slot) for position, event, slot in reversed(self._past))
        run = Retrace(model, self.engine, self._path, self.rules.looks).run(path, at, past, most)
        kind, fault = "run", None
        if self.failure is not None:
            event = self.failure.event
            action = event.action or "what is seen"
            kind, fault = "fault", Fault("forbidden", in_words(self.failure.why), action, dict(event.arguments))
        return Participants(model).trace(kind, None, run, fault)
