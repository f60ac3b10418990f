"""The sequence diagram of a trace, before it is drawn: lanes for nodes and shared variables, a row for each step, an
arrow for each message.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Literal

from quorate.data.trace import Data, StepData, Trace
from quorate_reports.diagrams.sequence.message_matching import (
    IN_NETWORK,
    Fate,
    Flight,
    failing_step,
    flights,
    is_message,
)
from quorate_reports.diagrams.sequence.tracked_variables import FollowedVariable, following, messages_in
from quorate_reports.text.values import (
    Change,
    Labelled,
    in_full,
    printable,
    show,
    show_brief_call,
    show_call,
    show_step,
    without,
)
from quorate_reports.text.view import View
from quorate_reports.text.wording import GOOD_KINDS, claim, has_false_condition, subject

OTHERS = "others"
MOST_LANES = 8
"""Of more nodes than these only those are shown that have a part in the trace."""
NOTE = 60
"""The characters of a line of the first state; what is longer becomes several lines."""

Mood = Literal["plain", "here", "bad", "good"]
"""What a row shows: nothing by itself, where one is on a walk, or what the diagram is about."""

HEALED = ""
"""Stands for the node of what ends a partition, which has none."""


@dataclass(frozen=True)
class Lane:
    """A node, or a shared `variable`, or, with neither, all that happens on no node."""

    name: str
    is_node: bool
    variable: FollowedVariable | None = None


@dataclass(frozen=True)
class DiagramRow:
    """A step and the state it leads to. `label` is its number, or "start"; `fails` says that it leads nowhere.

    `lane` is the index of the lane it happens on; None for the start, and for what the network does. `call` is the step
    with its arguments, `brief` without those that the diagram shows by itself: its node, its partners, its message.
    `partners` are lanes that take part without a message, `writes` those of the variables that it changes. `failure` is
    as in `StepData`; of a partition `side` has the lanes of one side. `sent` are the messages that it sends, in full.
    `state` has lines for each variable that is told in full. `is_guess` is as in `StepData`.
    """

    label: str
    lane: int | None
    action: str
    call: str
    brief: str
    mood: Mood
    fails: bool = False
    changes: tuple[Change, ...] = ()
    state: tuple[tuple[str, tuple[Labelled, ...]], ...] = ()
    partners: tuple[int, ...] = ()
    writes: tuple[int, ...] = ()
    failure: str | None = None
    side: tuple[int, ...] = ()
    sent: tuple[str, ...] = ()
    is_guess: bool = False


@dataclass(frozen=True)
class Arrow:
    """A message between two rows, by their indices; `fate`, and where `start` and `end` are None, as in `Flight`.

    `source` and `target` are lanes: the target of a message that was not received is the one it was for. None where
    that is not known. `tag` is the kind of message, `fields` are those that the lanes do not say, and `full` has all.
    """

    fate: Fate
    start: int | None
    source: int | None
    end: int | None
    target: int | None
    tag: str
    fields: str
    full: str

    @property
    def label(self) -> str:
        """The message without what the lanes say: `Vote(term=1)`."""
        return f"{self.tag}({self.fields})" if self.fields else self.tag

    @property
    def is_late(self) -> bool:
        """True if something else happens between its two ends."""
        return self.end is not None and self.end - (self.start or 0) > 1


@dataclass(frozen=True)
class Stretch:
    """Rows in which a lane is "down" (crashed) or "apart" (on the other side of a partition): from `start` up to
    `end`, or to the end of the diagram."""

    lane: int
    kind: Literal["down", "apart"]
    start: int
    end: int | None


@dataclass(frozen=True)
class Diagram:
    """A sequence diagram. `claim` is what it shows, `doc` what the author says of that, `reasons` say why it is so: the
    first of them is a condition that `is_false`, or the message of a step that fails. `subject` is the model.

    `columns` are the variables beside the lanes, `flag` is one that the nodes' lanes show. `loop` is the index of the
    row whose state comes again and again, after the last row if `returns`; else the run stops there. `idle` nodes have
    no part in the trace, and no lane. `begins_anywhere` says that the start is not the only one that there is.
    """

    claim: str
    doc: str
    subject: str
    lanes: tuple[Lane, ...]
    rows: tuple[DiagramRow, ...]
    arrows: tuple[Arrow, ...]
    stretches: tuple[Stretch, ...]
    reasons: tuple[str, ...]
    is_good: bool
    is_false: bool
    columns: tuple[FollowedVariable, ...] = ()
    flag: tuple[FollowedVariable, ...] = ()
    begins_anywhere: bool = False
    loop: int | None = None
    returns: bool = False
    idle: int = 0

    @property
    def nodes(self) -> int:
        """How many lanes there are before those of variables."""
        return sum(lane.variable is None for lane in self.lanes)

    @cached_property
    def landing(self) -> dict[int, Arrow]:
        """The arrows that end at a row, by its number."""
        return {arrow.end: arrow for arrow in self.arrows if arrow.end is not None}

    @cached_property
    def waiting(self) -> dict[int | None, list[Arrow]]:
        """The messages that nobody receives, by the number of the row that sends them."""
        found = dict[int | None, list[Arrow]]()
        for arrow in self.arrows:
            if arrow.end is None:
                found.setdefault(arrow.start, []).append(arrow)
        return found

    def wired(self, number: int) -> tuple[int, ...]:
        """The lanes that a line joins to the step of a row; a message from the right has the way for itself."""
        row, arrow = self.rows[number], self.landing.get(number)
        taken = arrow is not None and arrow.fate != "kept" and (arrow.source or 0) >= (row.lane or 0)
        return (*row.partners, *(lane for lane in row.writes if lane != row.lane and not taken))


def sequence(trace: Trace, view: View | None = None) -> Diagram:
    """The sequence diagram of a trace; with a view of it, that much of its states."""
    return _DiagramBuilder(trace, view or View.whole(trace)).diagram()


class _DiagramBuilder:
    """Makes the parts of a diagram."""

    def __init__(self, trace: Trace, view: View) -> None:
        self.trace, self.view = trace, view
        failing = failing_step(trace)
        self.steps = trace.steps if failing is None else (*trace.steps, failing)
        self.positions = {name: number for number, name in enumerate(self._shown())}
        self.followed = following(trace, view)
        self.lanes = self._lanes()

    def diagram(self) -> Diagram:
        trace = self.trace
        fault = [] if trace.fault is None else [printable(trace.fault.message)]
        return Diagram(
            claim=claim(trace),
            doc=printable(" ".join(trace.doc.partition("\n\n")[0].split())),
            subject=subject(trace),
            lanes=tuple(self.lanes),
            rows=tuple(self._row(number, step) for number, step in enumerate(self.steps)),
            arrows=tuple(self._arrow(flight) for flight in flights(trace)),
            stretches=tuple(self._stretches()),
            reasons=tuple(fault or map(printable, trace.reasons)),
            is_good=trace.kind in GOOD_KINDS,
            is_false=has_false_condition(trace),
            columns=self.followed.columns,
            flag=self.followed.flag,
            begins_anywhere=trace.kind == "induction" or trace.steps[0].action is not None or len(self.steps) == 1,
            loop=trace.loop,
            returns=trace.returns(),
            idle=len(trace.lanes) - len(self.positions),
        )

    def _lanes(self) -> list[Lane]:
        """The nodes, a lane for the others where a step needs it, and the shared variables."""
        nodes = [Lane(printable(name), True) for name in self.positions]
        variables = [Lane(one.name, False, one) for one in self.followed.lanes]
        if not nodes:
            return [Lane(printable(self.trace.model), False), *variables]
        elsewhere = [number for number, step in enumerate(self.steps) if number and self._is_elsewhere(step)]
        homeless = [n for n in elsewhere if _has_messages(self.steps[n]) or not self._written(n, variables)]
        return [*nodes, *([Lane(OTHERS, False)] if homeless else []), *variables]

    @staticmethod
    def _written(number: int, lanes: Sequence[Lane]) -> list[int]:
        """The lanes of the variables that a step changes."""
        changed = [lane.variable is not None and lane.variable.changes(number) for lane in lanes]
        return [place for place, one in enumerate(changed) if one]

    def _shown(self) -> list[str]:
        """The nodes that have a lane: all, or of many those that have a part in the trace."""
        if len(self.trace.lanes) <= MOST_LANES:
            return list(self.trace.lanes)
        named = {step.node for step in self.steps}
        for step in self.steps:
            messages = [value["value"] for value in [*step.sent, *step.arguments.values()] if is_message(value)]
            values = [step.arguments, *messages]
            named |= {value for each in values for value in each.values() if isinstance(value, str)}
        return [name for name in self.trace.lanes if name in named] or list(self.trace.lanes[:1])

    def _is_elsewhere(self, step: StepData) -> bool:
        return step.node not in self.trace.lanes and not _is_in_network(step)

    def _lane(self, number: int) -> int | None:
        """The lane of a step; None for one of the network, and for the start."""
        step, first = self.steps[number], len(self.positions)
        if step.node in self.positions:
            return self.positions[step.node]
        if number == 0 or _is_in_network(step) or first == len(self.lanes):
            return None
        # on the lane of all others, or, where no step needs that, on the variable that it changes; time is nobody's
        if self.lanes[first].variable is None and not step.is_tick:
            return first
        return next(iter(self._written(number, self.lanes)), None)

    def _named(self, value: Data) -> int | None:
        """The lane that a value names."""
        return self.positions.get(value) if isinstance(value, str) else None

    def _row(self, number: int, step: StepData) -> DiagramRow:
        fails = number == len(self.trace.steps)
        state = () if fails else tuple(self._state(number))
        if number == 0:
            call = "start" if step.action is None else show_brief_call(step.action, step.arguments)
            return DiagramRow("start", None, "", call, "", self._mood(0), state=state)
        lane = self._lane(number)
        others = [self._named(value) for value in step.arguments.values()] if not _has_messages(step) else []
        side = [self._named(name) for value in step.arguments.values() for name in _members(value)]
        drawn = [step.received, *(self.lanes[one].name for one in (lane, *others) if one is not None)]
        told = {name: value for name, value in step.arguments.items() if value not in drawn}
        name = printable(step.title or step.action or "?")
        return DiagramRow(
            label=str(number),
            lane=lane,
            action=name,
            call=show_step(step),
            brief=show_call(step.action or "?", told) if told and not step.title else name,
            mood=self._mood(number),
            fails=fails,
            changes=() if fails or self.view.full else self._changes(number),
            state=state,
            partners=tuple(other for other in dict.fromkeys(others) if other is not None and other != lane),
            writes=tuple(self._written(number, self.lanes)),
            failure=step.failure,
            side=tuple(one for one in side if one is not None) if step.failure == "partition" else (),
            sent=() if lane is None else tuple(show(message) for message in step.sent),
            is_guess=step.is_guess,
        )

    def _state(self, number: int) -> Iterator[tuple[str, tuple[Labelled, ...]]]:
        """The variables that are told in full: at the start all, later those that the view asks for."""
        for name, value in self.view.states[number].items():
            if number == 0 or self.view.full or name in self.view.always:
                yield name, tuple(in_full(name, value, NOTE))

    def _changes(self, number: int) -> tuple[Change, ...]:
        """What a step changes, without the contents of networks where the arrows say as much."""
        before, after = self.steps[number - 1], self.steps[number]
        drawn = {
            name
            for name, value in after.state.items()
            if name in before.state and _is_drawn(before.state[name], value, after)
        }
        return tuple(change for change in self.view.changes(number) if change.variable not in drawn)

    def _mood(self, number: int) -> Mood:
        if number < len(self.steps) - 1 or self.trace.returns():
            return "plain"
        return "good" if self.trace.kind in GOOD_KINDS else "bad"

    def _arrow(self, flight: Flight) -> Arrow:
        fields = flight.message["value"] if is_message(flight.message) else {}
        source = self._lane(flight.start) if flight.start is not None else self._named(fields.get("src"))
        taken = flight.end is not None and flight.fate != "lost"
        target = self._lane(flight.end) if taken and flight.end else self._named(fields.get("dst"))
        ends = [self.lanes[lane].name for lane in (source, target) if lane is not None and self.lanes[lane].is_node]
        tag, told = _label(flight.message, ends)
        return Arrow(flight.fate, flight.start, source, flight.end, target, tag, told, show(flight.message))

    def _stretches(self) -> Iterator[Stretch]:
        for number, end in self._ends().items():
            step, lane = self.steps[number], self._lane(number)
            if step.failure == "crash" and lane is not None:
                yield Stretch(lane, "down", number, end)
            if step.failure == "partition":
                for value in step.arguments.values():
                    for name in _members(value):
                        if (away := self._named(name)) is not None:
                            yield Stretch(away, "apart", number, end)

    def _ends(self) -> dict[int, int | None]:
        """The crashes and partitions by their numbers, each with the step that ends it, if one does."""
        ends, last = dict[int, int | None](), dict[str | None, int]()
        for number, step in reversed(list(enumerate(self.steps))):
            if step.failure in ("restart", "heal"):
                last[step.node if step.failure == "restart" else HEALED] = number
            elif step.failure in ("crash", "partition"):
                ends[number] = last.get(step.node if step.failure == "crash" else HEALED)
        return dict(reversed(ends.items()))


def _is_in_network(step: StepData) -> bool:
    return step.node is None and step.failure in IN_NETWORK


def _has_messages(step: StepData) -> bool:
    return step.received is not None or bool(step.sent)


def _members(value: Data) -> list[Data]:
    """The elements of a set."""
    return value["#set"] if isinstance(value, dict) and isinstance(value.get("#set"), list) else []


def _label(message: Data, ends: list[str]) -> tuple[str, str]:
    """The kind of a message, and its fields without those that only name the lanes it goes between."""
    if not is_message(message):
        return show(message), ""
    fields = {key: value for key, value in message["value"].items() if value not in ends}
    told = [(key, value) for key, value in fields.items() if value is not None or key not in ("src", "dst")]
    return printable(message["tag"]), ", ".join(f"{printable(key)}={show(value)}" for key, value in told)


def _is_drawn(old: Data, new: Data, step: StepData) -> bool:
    """True if a variable gained only messages that were sent, and missed only the one that was received."""
    before, after = messages_in(old), messages_in(new)
    if before is None or after is None:
        return False
    gained, missed = without(after, before), without(before, after)
    return not without(gained, list(step.sent)) and not without(missed, [step.received])
