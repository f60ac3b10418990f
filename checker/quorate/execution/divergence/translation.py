"""The conversion of a trace's values to a version of the model that may have other fields and message types."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from quorate.data.trace import Data
from quorate.execution.divergence.message_types import message_types, messages_in_transit, renamed_messages
from quorate.language.model import Model
from quorate.language.state import State, value_to_data
from quorate.language.types import MessageType, ModelFault, NetworkType, RecordType


class VersionTranslator:
    """A converter from the version `other` to the version `model`.

    It drops unknown fields, and gives a missing field its lowest value. It follows a renamed message type, and drops
    the messages of an unknown type from a network.
    """

    def __init__(self, model: Model, other: Model) -> None:
        self.model = model
        self.common_variables = [name for name in model._meta.variables if name in other._meta.variables]
        parts = (part for kind in model._meta.variables.values() for part in kind.walk())
        records = [part for part in parts if isinstance(part, RecordType)]
        self._messages = message_types(*records)
        self._own_names = renamed_messages(other, model)
        self._has_same_messages = self._messages.keys() == message_types(*other._meta.variables.values()).keys()
        self._records = [kind for kind in records if not isinstance(kind, MessageType)]

    def state(self, data: Mapping[str, Data]) -> State:
        """Convert a state. Raises UsageError if it lacks a variable or has a value that does not fit."""
        values = {
            name: self.variable(name, value) for name, value in data.items() if name in self.model._meta.variables
        }
        return self.model._interpreter.state_from_data(values)

    def variable(self, name: str, data: Data) -> Any:
        """Convert a variable's value, with its elements in this version's order. Keep a value that does not fit."""
        kind = self.model._meta.variables[name]
        with suppress(ModelFault, TypeError, ValueError, AttributeError):
            if isinstance(kind, NetworkType) and not self._has_same_messages:
                return kind.to_data(self._network(kind, data))
            if (converted := self.value(data)) != data:
                return kind.to_data(kind.from_data(converted))
        return data

    def common(self, state: State | None) -> dict[str, Data]:
        """Convert the variables that both versions have, of a state of either."""
        return self.common_data({} if state is None else state.to_data())

    def common_data(self, data: Mapping[str, Data]) -> dict[str, Data]:
        return {name: self.variable(name, value) for name, value in data.items() if name in self.common_variables}

    def dropped_messages(self, data: Mapping[str, Data]) -> list[Data]:
        """Return the messages that the conversion of a state drops."""
        networks = [name for name, kind in self.model._meta.variables.items() if isinstance(kind, NetworkType)]
        messages = (message for name in networks for message in messages_in_transit(data.get(name)))
        return [message for message in messages if not self._is_known(message)]

    def sent_message(self, message: Any) -> Any:
        """Convert a message of the other version if its type was renamed."""
        name = self._own_names.get(message._type.name)
        return message if name is None else self._messages[name].from_data(self.value(value_to_data(message)))

    def arguments(self, arguments: Mapping[str, Data]) -> dict[str, Data]:
        return {name: self.value(value) for name, value in arguments.items()}

    def value(self, data: Any) -> Any:
        match data:
            case list():
                return list(map(self.value, data))
            case {"tag": str(tag), "value": dict(fields)}:
                name = self._own_names.get(tag, tag)
                return {"tag": name, "value": self._fields(self._messages.get(name), fields)}
            case dict():
                # A plain record carries no name, so take the type with the most similar fields.
                similar = [kind for kind in self._records if kind.fields.keys() & data.keys()]
                return self._fields(min(similar, key=lambda kind: len(kind.fields.keys() ^ data), default=None), data)
        return data

    def _is_known(self, message: Any) -> bool:
        return message["tag"] in self._messages or message["tag"] in self._own_names

    def _network(self, kind: NetworkType, data: Data) -> Any:
        known = filter(self._is_known, messages_in_transit(data))
        messages = [kind.union.from_data(self.value(message)) for message in known]
        if kind.form != "fifo":
            return kind.check(set(messages) if kind.form == "set" else messages)
        # A message type can bring a link of its own.
        links = kind.initial(())
        return kind.check({link: [message for message in messages if kind.link(message) == link] for link in links})

    def _fields(self, record: RecordType | None, fields: Mapping[str, Any]) -> dict[str, Any]:
        if record is None:
            return self.arguments(fields)
        return {
            name: self.value(fields[name]) if name in fields else kind.to_data(kind.unrank(0))
            for name, kind in record.fields.items()
        }
