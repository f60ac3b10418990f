"""Pickling of compiled models for worker processes that cannot import the user's model."""

import enum
import io
import pickle
from typing import Any

from quorate.language.processes.declarations import ProcessLabel, make_label_enum


class _EnumByValuePickler(pickle.Pickler):
    """A pickler that serializes enum classes by value instead of by import path."""

    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, enum.EnumMeta):
            members: list[Any] = list(value)
            factory = make_label_enum if issubclass(value, ProcessLabel) else make_enum
            return factory, (value.__name__, tuple(member.name for member in members))
        if isinstance(value, enum.Enum):
            return getattr, (type(value), value.name)
        return NotImplemented


def make_enum(name: str, members: tuple[str, ...]) -> type[enum.Enum]:
    return enum.Enum(name, members)  # type: ignore[return-value]


def pickle_portably(value: Any) -> bytes:
    """Pickle `value` so that `pickle.loads` can restore it without the modules that define its enums."""
    file = io.BytesIO()
    _EnumByValuePickler(file).dump(value)
    return file.getvalue()
