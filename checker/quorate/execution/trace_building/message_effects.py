"""The effect of messages on an execution: which ones a step read, and which ones no handler acts on at the end.

Both are determined by running the model's actions, so they do not depend on how a guard is written.
"""

from collections.abc import Iterator, Sequence
from typing import Any

from quorate.execution.fairness_groups import groups_of_steps
from quorate.execution.step_replay import after_receipt
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.transform.duplicating_networks import is_duplicate_delivery
from quorate.language.types import BagValue, NetworkType, NetworkValue, RecordValue

type _InTransit = tuple[str, int, RecordValue]
"""One copy of a message: its network variable, its position there and the message."""


def messages_read(model: Model, before: State, step: Transition) -> list[RecordValue]:
    """Return the messages that `step` depends on, apart from the one that it receives.

    These are a minimal set of messages with which the step has the same result, and every message that can replace one
    of them, such as the spare member of a quorum. A step that reads no message costs one more run of its action.
    """
    action = next((action for action in model._meta.actions if action.name == step.action), None)
    if action is None or not _networks(model):
        return []
    probe = _StepProbe(model, action, step, before)
    if not probe.messages or probe.suffices([]) or not probe.suffices(probe.messages):
        return []
    needed = probe.messages
    for tag in dict.fromkeys(map(_tag, probe.messages)):
        if probe.suffices(rest := [item for item in needed if _tag(item) != tag]):
            needed = rest
    candidates = needed
    for item in reversed(candidates):
        if probe.suffices(rest := [other for other in needed if other is not item]):
            needed = rest

    def is_spare(item: _InTransit) -> bool:
        peers = (peer for peer in needed if _tag(peer) == _tag(item))
        return any(probe.suffices([item, *(other for other in needed if other is not peer)]) for peer in peers)

    return list(dict.fromkeys(item[2] for item in candidates if item in needed or is_spare(item)))


def messages_in_transit(model: Model, state: State) -> set[RecordValue]:
    networks = (NetworkValue(kind, state[name]) for name, kind in _networks(model).items())
    return {message for network in networks for message in network._in_transit()}


def ignored_deliveries(model: Model, states: Sequence[State]) -> list[Transition]:
    """Return one fair delivery for each message that a handler accepts in one of `states` without changing it."""
    ignored = dict[RecordValue, Transition]()
    for state in states:
        for action in _handlers(model):
            for step in model._interpreter.transitions(state, only=action.name) if action.fair else ():
                if step.state == state and any(groups_of_steps(model, [step])):
                    ignored.setdefault(step.arguments[action.arg_names[0]], step)
    return list(ignored.values())


def rejected_messages(model: Model, states: Sequence[State]) -> dict[RecordValue, list[str]]:
    """Map each message that is deliverable in all `states`, but accepted in none, to the handlers that reject it."""
    rejected = _rejected_in(model, states[0])
    for state in states[1:]:
        if rejected:
            rejected = {message: names for message, names in _rejected_in(model, state).items() if message in rejected}
    return rejected


def _rejected_in(model: Model, state: State) -> dict[RecordValue, list[str]]:
    handlers, accepted = dict[RecordValue, dict[str, None]](), set[RecordValue]()
    for action in _handlers(model):
        for arguments, before in model._interpreter.choices(action, state):
            message = arguments[action.arg_names[0]]
            handlers.setdefault(message, {})[action.name] = None
            if message not in accepted and model._interpreter.run_action(action, arguments, before) is not None:
                accepted.add(message)
    return {message: list(names) for message, names in handlers.items() if message not in accepted}


class _StepProbe:
    """Repeats a step with only some of the `messages` that were in transit, and compares the result."""

    def __init__(self, model: Model, action: Action, step: Transition, before: State) -> None:
        self._model, self._action, self._step = model, action, step
        self._networks = _networks(model)
        self._values = dict(after_receipt(model, action, step, before))
        received = None if action.message is None else step.arguments[action.arg_names[0]]
        # A set network keeps the received message, which stays in every probe.
        self.messages = [item for item in self._in_transit() if item[2] != received]

    def suffices(self, kept: Sequence[_InTransit]) -> bool:
        """Return True if the step sends the same messages and writes the same values when only `kept` are there."""
        positions, values = {item[:2] for item in kept}, dict(self._values)
        for name, kind in self._networks.items():
            removed = [item[2] for item in self.messages if item[0] == name and item[:2] not in positions]
            values[name] = _without(kind, values[name], removed)
        result = self._model._interpreter.run_action(
            self._action, self._step.arguments, self._model._interpreter.make_state(values)
        )
        expected = self._step.state
        if result is None or result.state is None or expected is None or result.sent != self._step.sent:
            return False
        return all(result.state[name] == expected[name] for name in values if name not in self._networks)

    def _in_transit(self) -> Iterator[_InTransit]:
        for name, kind in self._networks.items():
            for position, message in enumerate(NetworkValue(kind, self._values[name])._in_transit()):
                yield name, position, message


def _handlers(model: Model) -> list[Action]:
    """Return the actions that receive a message, except injected faults."""
    return [
        action
        for action in model._meta.actions
        if action.message is not None and action.name not in model.fault_actions
        if not is_duplicate_delivery(model, action.name)
    ]


def _networks(model: Model) -> dict[str, NetworkType]:
    return {name: kind for name, kind in model._meta.variables.items() if isinstance(kind, NetworkType)}


def _tag(item: _InTransit) -> str:
    return str(item[2]._type.name)


def _without(kind: NetworkType, contents: Any, messages: Sequence[RecordValue]) -> Any:
    """Return the contents of a network with one copy of each of `messages` removed."""
    if kind.form == "set":
        return kind.check(contents - set(messages))
    if kind.form == "bag":
        items = list(contents)
        for message in messages:
            items.remove(message)
        return BagValue(kind.contents, tuple(items))
    for message in messages:
        queue = list(contents._component(link := kind.link(message)))
        queue.remove(message)
        contents = contents._with_component(link, tuple(queue))
    return kind.check(contents)
