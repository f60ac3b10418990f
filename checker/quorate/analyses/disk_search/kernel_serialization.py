"""Compiled models as bytes, for processes that cannot import what a model was made of."""

from __future__ import annotations

import enum
import io
import pickle
from typing import Any

from quorate.language.processes.declarations import Places, places_named


class _Pickler(pickle.Pickler):
    """Writes the classes of enumerations out, instead of where to import them from."""

    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, enum.EnumMeta):
            members: list[Any] = list(value)
            make = places_named if issubclass(value, Places) else _enumeration
            return make, (value.__name__, tuple(member.name for member in members))
        if isinstance(value, enum.Enum):
            return getattr, (type(value), value.name)
        return NotImplemented


def _enumeration(name: str, members: tuple[str, ...]) -> type[enum.Enum]:
    return enum.Enum(name, members)  # type: ignore[return-value]


def to_bytes(value: Any) -> bytes:
    """The value, from which `pickle.loads` makes an equal one anywhere."""
    file = io.BytesIO()
    _Pickler(file).dump(value)
    return file.getvalue()
