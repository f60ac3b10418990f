"""The conversion of a trace's values to a version of the model whose records may have other fields."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from quorate.data.trace import Data
from quorate.language.model import Model
from quorate.language.state import State
from quorate.language.types import MessageType, ModelFault, RecordType


class VersionTranslator:
    """A converter to the version `model`. It drops unknown fields, and gives a missing field its lowest value."""

    def __init__(self, model: Model) -> None:
        self.model = model
        parts = (part for kind in model._meta.variables.values() for part in kind.walk())
        records = [part for part in parts if isinstance(part, RecordType)]
        self._messages = {kind.name: kind for kind in records if isinstance(kind, MessageType)}
        self._records = [kind for kind in records if not isinstance(kind, MessageType)]

    def state(self, data: Mapping[str, Data]) -> State:
        """Convert a state. Raises UsageError if it lacks a variable or has a value that does not fit."""
        values = {name: self.value(value) for name, value in data.items() if name in self.model._meta.variables}
        return self.model._interpreter.state_from_data(values)

    def variable(self, name: str, data: Data) -> Any:
        """Convert a variable's value, with its elements in this version's order. Keep a value that does not fit."""
        kind = self.model._meta.variables[name]
        if (converted := self.value(data)) != data:
            with suppress(ModelFault, TypeError, ValueError, AttributeError):
                return kind.to_data(kind.from_data(converted))
        return data

    def arguments(self, arguments: Mapping[str, Data]) -> dict[str, Data]:
        return {name: self.value(value) for name, value in arguments.items()}

    def value(self, data: Any) -> Any:
        match data:
            case list():
                return list(map(self.value, data))
            case {"tag": str(tag), "value": dict(fields)}:
                return {"tag": tag, "value": self._fields(self._messages.get(tag), fields)}
            case dict():
                # A plain record carries no name, so take the type with the most similar fields.
                similar = [kind for kind in self._records if kind.fields.keys() & data.keys()]
                return self._fields(min(similar, key=lambda kind: len(kind.fields.keys() ^ data), default=None), data)
        return data

    def _fields(self, record: RecordType | None, fields: Mapping[str, Any]) -> dict[str, Any]:
        if record is None:
            return self.arguments(fields)
        return {
            name: self.value(fields[name]) if name in fields else kind.to_data(kind.unrank(0))
            for name, kind in record.fields.items()
        }
