"""Matching of the message receives in a trace to their sends, including lost and duplicated messages."""

import json
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal

from quorate.data.trace import Data, StepData, Trace, UnhandledMessage

DeliveryStatus = Literal["received", "again", "kept", "read", "ignored", "lost", "in flight"]

NETWORK_FAULTS = ("loss", "duplication", "partition", "heal")
"""The injected faults that affect the network rather than a node."""

ANY_NODE = ""
"""The cursor key for networks in which a receive by any node consumes the message."""


@dataclass(frozen=True)
class MessageEdge:
    """A message with the indices of the steps that send it (`start`) and receive it (`end`).

    `start` is None if the message was in flight initially, and `end` is None if it is never received. `status` is
    "received", "again" (redelivered to the same node, or duplicated), "kept" (put back by its receiver and received
    again), "read" (read by the step's guard without being consumed), "ignored" (delivered without effect, or rejected;
    `end` is None if that is not a step of the trace), "lost" (dropped by the network at `end`) or "in flight".
    """

    message: Data
    start: int | None
    end: int | None
    status: DeliveryStatus
    unhandled: UnhandledMessage | None = None
    """The handler's response to an ignored message."""


@dataclass
class _SendRecord:
    """One send of a message, and the nodes that have received it."""

    message: Data
    start: int | None
    sender: str | None
    is_duplicate: bool = False
    is_requeued: bool = False
    is_read: bool = False
    receivers: list[str | None] = field(default_factory=list)


def match_messages(trace: Trace) -> tuple[MessageEdge, ...]:
    """Pair each receive or loss in a trace with its send, ordered by the receive or loss. Messages that are still in
    flight come last, ordered by their send."""
    matcher = _MessageMatcher()
    previous = trace.steps[0]
    for number, step in enumerate(trace.steps[1:], start=1):
        matcher.add_step(number, step, previous)
        previous = step
    failing = failing_step(trace)
    if failing is not None:
        matcher.add_step(len(trace.steps), failing, previous, fails=True)
    return (*matcher.completed, *matcher.in_flight(trace.unhandled))


def failing_step(trace: Trace) -> StepData | None:
    """Return the step that fails at the end of a trace, if any, with node and message inferred from its arguments."""
    step = trace.failing()
    if step is None:
        return None
    arguments = step.arguments
    received = next((value for value in arguments.values() if is_message(value)), None)
    addressees = [] if received is None else [received["value"].get("dst")]
    node = next((value for value in [*addressees, *arguments.values()] if value in trace.lanes), None)
    return replace(step, node=node, received=received)


def is_message(value: Data) -> bool:
    """Return True if a serialized value is a message, that is, a record with a type tag."""
    return isinstance(value, dict) and isinstance(value.get("tag"), str) and isinstance(value.get("value"), dict)


class _MessageMatcher:
    """An incremental matcher that pairs each received message with the step that sent it."""

    def __init__(self) -> None:
        self.sends: dict[str, list[_SendRecord]] = {}
        # For each message and node (or ANY_NODE), the number of leading sends that are already consumed.
        self.cursors: dict[tuple[str, str | None], int] = {}
        self.completed: list[MessageEdge] = []

    def add_step(self, number: int, step: StepData, previous: StepData, *, fails: bool = False) -> None:
        """Record the receive and the sends of the step that leads to state `number`."""
        sent = list(step.sent)
        if step.received is not None and step.failure not in ("partition", "heal"):
            persists = _persists_after_receive(previous, step.received)
            if step.failure == "duplication":
                if step.received in sent:
                    sent.remove(step.received)
                if step.node is None and step.received in sent:
                    sent.remove(step.received)
                self._record_duplicate(step.received, persists)
            if step.failure != "duplication" or step.node is not None:
                self._record_receive(number, step, persists, is_ignored=not fails and _is_ignored(previous, step))
        for message in step.read:
            self._record_read(number, message)
        for message in sent:
            requeued = message == step.received
            self._sends_of(message).append(_SendRecord(message, number, _taker(step), is_requeued=requeued))
        if not fails:
            self._record_cleared(number, step, previous)

    def _record_cleared(self, number: int, step: StepData, previous: StepData) -> None:
        """Record the loss of each message that leaves a FIFO network without being received."""
        queued = _queued(previous)
        queued.update([key for key in map(_message_key, step.sent) if key in queued])
        cleared = queued - _queued(step) - Counter(map(_message_key, (step.received, *step.read)))
        for key, count in cleared.items():
            for send in [send for send in self.sends.get(key, ()) if not send.receivers][:count]:
                send.receivers.append(None)
                self.completed.append(MessageEdge(send.message, send.start, number, "lost"))

    def _sends_of(self, message: Data) -> list[_SendRecord]:
        return self.sends.setdefault(_message_key(message), [])

    def _find_send(self, message: Data, node: str | None, persists: bool) -> _SendRecord:
        """Return a message's earliest unreceived send. If it `persists`, only receives by `node` count."""
        sends, cursor_key = self._sends_of(message), (_message_key(message), node if persists else ANY_NODE)
        for index in range(self.cursors.get(cursor_key, 0), len(sends)):
            self.cursors[cursor_key] = index
            if node not in sends[index].receivers if persists else not sends[index].receivers:
                return sends[index]
        if sends and persists:
            return sends[-1]
        sends.append(_SendRecord(message, None, None))
        return sends[-1]

    def _record_receive(self, number: int, step: StepData, persists: bool, *, is_ignored: bool) -> None:
        taker = _taker(step)
        send = self._find_send(step.received, taker, persists)
        status: DeliveryStatus = "received"
        if step.failure == "loss":
            status = "lost"
        elif is_ignored:
            status = "ignored"
        elif send.is_duplicate or taker in send.receivers:
            status = "again"
        elif send.is_requeued and send.sender == taker:
            status = "kept"
        send.receivers.append(taker)
        response = UnhandledMessage(step.received, step.action or "", step.node, condition=step.ignored_because)
        unhandled = response if status == "ignored" else None
        self.completed.append(MessageEdge(step.received, send.start, number, status, unhandled))

    def _record_read(self, number: int, message: Data) -> None:
        """Record that a step read a message. The message stays available to later receives."""
        sends = self._sends_of(message)
        send = next((send for send in sends if not send.receivers), sends[-1] if sends else None)
        if send is not None:
            send.is_read = True
        self.completed.append(MessageEdge(message, None if send is None else send.start, number, "read"))

    def _record_duplicate(self, message: Data, persists: bool) -> None:
        send = self._find_send(message, None, persists)
        self._sends_of(message).append(_SendRecord(message, send.start, send.sender, is_duplicate=True))

    def in_flight(self, unhandled: Sequence[UnhandledMessage]) -> Iterator[MessageEdge]:
        """Yield an edge for each message that was sent but never received or read, in send order."""
        responses = {_message_key(entry.message): entry for entry in unhandled}
        unread = [send for log in self.sends.values() for send in log if not send.receivers and send.start is not None]
        for send in sorted(unread, key=lambda send: send.start or 0):
            if not send.is_read:
                response = responses.get(_message_key(send.message))
                yield MessageEdge(send.message, send.start, None, "ignored" if response else "in flight", response)


def _queued(step: StepData) -> Counter[str]:
    maps = (value["#map"] for value in step.state.values() if isinstance(value, dict) and "#map" in value)
    queues = (queue for pairs in maps for key, queue in pairs if _is_link(key) and isinstance(queue, list))
    return Counter(_message_key(item) for queue in queues for item in queue if is_message(item))


def _is_link(key: Data) -> bool:
    fields = key["value"] if is_message(key) else key
    return isinstance(fields, dict) and fields.keys() == {"src", "dst"}


def _taker(step: StepData) -> str | None:
    return step.node or step.actor or None


def _is_ignored(previous: StepData, step: StepData) -> bool:
    """Return True if a delivery sends nothing and changes at most the variable from which it takes its message."""
    if step.sent:
        return False
    key = _message_key(step.received)
    changed = [(previous.state.get(name), new) for name, new in step.state.items() if new != previous.state.get(name)]
    return len(changed) <= 1 and all(
        _message_key(old).count(key) > _message_key(new).count(key) for old, new in changed
    )


def _message_key(message: Data) -> str:
    """Return a canonical string that is equal for equal messages."""
    return json.dumps(message, sort_keys=True)


def _persists_after_receive(step: StepData, message: Data) -> bool:
    """Return True if the message is in a set-valued variable, as in a network that keeps all messages ever sent."""
    return any(
        isinstance(value, dict) and isinstance(value.get("#set"), list) and message in value["#set"]
        for value in step.state.values()
    )
