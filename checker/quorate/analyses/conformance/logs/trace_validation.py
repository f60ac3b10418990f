"""The log of a program followed by its model: after each line the set of states that the model may be in.

The question is that of Pressler, Verifying software traces against a formal specification with TLA+ and TLC, 2018: is
what was logged, of which much may be missing, a behaviour of the model?
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain, islice
from typing import TypeAlias

from quorate.analyses.conformance.event import Diverges, Event
from quorate.analyses.conformance.inferred_steps import Story
from quorate.analyses.conformance.logs.hidden_step_inference import StoryFinder
from quorate.analyses.conformance.logs.line import LogEvent
from quorate.analyses.conformance.logs.pending_operations import BegunSteps
from quorate.analyses.conformance.logs.trace_slicing import OneByOne
from quorate.analyses.conformance.monitor import Judge, Rules
from quorate.data.errors import NothingCheckedError
from quorate.language.model import Model
from quorate.language.state import State

MOST_EXPLAINED = 200
"""So many events before a failure, and behind it, are explained together."""


@dataclass(frozen=True)
class Conforms:
    """The log is a behaviour of the model, which may be in so many states at its end, and was in `most` at once. The
    log never takes the actions `never`. If it was judged one by one, that were `nodes`."""

    events: int
    possible: int
    most: int
    never: tuple[str, ...]
    nodes: int = 0


Answer: TypeAlias = Conforms | Diverges


def follow(
    model: Model,
    events: Iterable[Event],
    *,
    hidden: Sequence[str] = (),
    start: Sequence[State] = (),
    explain: bool = False,
    interrupted: Callable[[], bool] = lambda: False,
    on_event: Callable[[Event, int], None] = lambda _, __: None,
) -> Answer:
    """Follow a log. `hidden` names actions that may happen between two lines, any number of times, unseen. It begins in
    one of the states `start`, by default in an initial one. With `explain`, the answer says what may have happened
    unreported. `on_event` is told each event that fits, and in how many states the model may be after it.

    Raises ParameterError for an event or hidden action that the model does not have, UsageError when the model could be
    in more than `MOST_STATES` states, NothingCheckedError for a log that says nothing, KeyboardInterrupt once
    `interrupted`.
    """
    rules = Rules(model, hidden, start)
    judge, begun = OneByOne(Judge(rules, interrupted, kept=0)), BegunSteps(is_whole=not start)
    most, says_something, has_begun = 1, False, False
    recent = deque[tuple[list[Hashable], Event]](maxlen=MOST_EXPLAINED)
    if explain:
        judge.compile()
    events = iter(events)
    for event in events:
        if interrupted():
            raise KeyboardInterrupt
        says_something = says_something or event.action is not None or bool(event.state)
        if not has_begun and isinstance(event, LogEvent) and event.begins is not None:
            # a step under way stays in the form that it began in
            has_begun = True
            judge.compile()
        if explain:
            recent.append((judge.states(own_of(event)), event))
        whole = begun.tell(judge, event)
        if judge.failure is not None:
            rules.words.refuse_meaningless(whole)
            failure = replace(judge.failure, own=judge.failed() if own_of(whole) is None else own_of(whole))
            return replace(failure, story=_story(rules, failure, recent, events, interrupted)) if explain else failure
        possible = judge.possible
        on_event(event, possible)
        if possible > most:
            most = possible
        if rules.is_slow:
            judge.compile()
    if not says_something:
        hint = "each event names an action, or says something of the state"
        raise NothingCheckedError("the log says nothing that the model could contradict", hint=hint)
    return Conforms(judge.events, judge.possible, most, tuple(rules.never), judge.nodes)


def own_of(event: Event) -> Hashable:
    """The node that an event is judged for, if it names one."""
    return event.own if isinstance(event, LogEvent) else None


def _story(
    rules: Rules,
    failure: Diverges,
    recent: Iterable[tuple[list[Hashable], Event]],
    events: Iterator[Event],
    interrupted: Callable[[], bool],
) -> Story:
    """What may have happened around a failure: in the last events before it, and the next ones behind."""

    def is_about_it(event: Event) -> bool:
        is_step = not isinstance(event, LogEvent) or event.begins is None
        return is_step and own_of(event) in (None, failure.own)

    known = [(states, event) for states, event in recent if is_about_it(event)]
    further = islice(filter(is_about_it, events), MOST_EXPLAINED)
    words = rules.words.understood
    return StoryFinder(rules, interrupted).find(known[0][0], map(words, chain((event for _, event in known), further)))
