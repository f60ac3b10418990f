"""Inference of the actors that take steps without being nodes, such as the ballots of Paxos."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from quorate.data.nouns import name_words
from quorate.data.trace import RECIPIENT_FIELDS
from quorate.execution.trace_building.node_roles import is_data
from quorate.language.actions import Action
from quorate.language.model import Model
from quorate.language.state import State, Transition, value_to_data
from quorate.language.types import EnumType, IntType, MapType, NetworkType, NodeType, Type


class Actors:
    """The named types whose values act in a model although they are not participating nodes.

    Such a type is the leading argument of an action that has no node argument. It must also index a variable, or else
    be a message field that at least two of those actions share, so that plain data, as in `write(value)`, is no actor.
    """

    def __init__(self, model: Model, participants: Sequence[NodeType]) -> None:
        self._actions = {action.name: action for action in model._meta.actions}
        # Types are identified by name, because two `Int` types with the same bounds are equal.
        self._keys = {
            name: kind.key_type.name for name, kind in model._meta.variables.items() if isinstance(kind, MapType)
        }
        nodeless = [action for action in model._meta.actions if not self._names_node(action, participants)]
        leading = [kind for action in nodeless for kind in list(action.arguments.values())[:1]]
        leading += [kind for action in nodeless for name, kind in _message_fields(action) if name in RECIPIENT_FIELDS]
        uses = Counter(
            name
            for action in nodeless
            for name in {kind.name for _, kind in (*action.arguments.items(), *_message_fields(action))}
        )
        networks = [kind for kind in model._meta.variables.values() if isinstance(kind, NetworkType)]
        fields = {kind.name for network in networks for message in network.messages for kind in message.fields.values()}
        named = [kind for kind in leading if kind.name and isinstance(kind, IntType | NodeType | EnumType)]
        named = [kind for kind in named if not is_data(model, kind)]
        stateful = [kind.name for kind in named if kind.name in self._keys.values()]
        shared = [kind.name for kind in named if kind.name in fields and uses[kind.name] > 1]
        self._type = max(stateful or shared, key=uses.__getitem__, default=None)

    def actor_of(self, before: State, step: Transition) -> str:
        """Return the name of the actor that takes a step, such as "ballot 0", or "" if there is none."""
        if self._type is None or step.action not in self._actions:
            return ""
        noun = " ".join(name_words(self._type))
        return next((f"{noun} {value_to_data(value)}" for value in self._candidates(before, step)), "")

    def _candidates(self, before: State, step: Transition) -> Iterator[Any]:
        """Yield the values of the actor type in a step, best first: the recipient, an argument, the only key whose
        state changes, and a field of the received message."""
        assert step.state is not None
        action, fields = self._actions[step.action], {}
        if action.message is not None:
            message = step.arguments[action.arg_names[0]]
            kinds = message._type.fields
            fields = {name: getattr(message, name) for name, kind in kinds.items() if kind.name == self._type}
        yield from (value for name, value in fields.items() if name in RECIPIENT_FIELDS)
        yield from (step.arguments[name] for name, kind in action.arguments.items() if kind.name == self._type)
        maps = [(before[name], step.state[name]) for name, key in self._keys.items() if key == self._type]
        changed = {key for old, new in maps for key in old._type.key_type.values() if old[key] != new[key]}
        if len(changed) == 1:
            yield from changed
        yield from fields.values()

    @staticmethod
    def _names_node(action: Action, participants: Sequence[NodeType]) -> bool:
        recipients = (kind for name, kind in _message_fields(action) if name in RECIPIENT_FIELDS)
        return action.kind == "init" or any(kind in participants for kind in (*action.arguments.values(), *recipients))


def _message_fields(action: Action) -> list[tuple[str, Type]]:
    """Return the names and types of the fields of the messages that an action receives."""
    options = () if action.message is None else action.message.options
    return [field for message in options for field in message.fields.items()]
