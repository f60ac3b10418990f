"""What code says of itself, as plain data: it has ids, bytes and classes of its own where a model has names and
numbers."""

from __future__ import annotations

import dataclasses
import enum
from collections.abc import Mapping, Set
from typing import Any

from quorate.data.errors import ParameterError
from quorate.data.trace_values import Fields


def plain_data(value: Any) -> Any:
    """A value as JSON has it, and as a model may understand it: a UUID is a text, a dataclass has fields.

    Members of an enumeration stay as they are. Raises ParameterError for an object that says nothing.
    """
    if value is None or value is ... or isinstance(value, int | float | str | enum.Enum | Fields):
        return value
    match value:
        case bytes() | bytearray() | memoryview():
            return bytes(value).decode(errors="backslashreplace")
        case Mapping():
            return {_key(key): plain_data(item) for key, item in value.items()}
        case list() | tuple() | Set():
            fields = getattr(value, "_asdict", None)
            return plain_data(fields()) if fields is not None else [plain_data(item) for item in value]
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {field.name: plain_data(getattr(value, field.name)) for field in dataclasses.fields(value)}
    return _number(value) if hasattr(value, "__float__") else _text(value)


def _key(key: Any) -> Any:
    """A key of a map, which is hashable."""
    found = plain_data(key)
    return key if isinstance(found, list | dict) else found


def _number(value: Any) -> Any:
    """A number of another library, such as a Decimal."""
    number = float(value)
    return int(value) if number.is_integer() else number


def _text(value: Any) -> str:
    """An id, a path or a date."""
    text = str(value)
    if text == object.__repr__(value):
        message = f"an object of the class {type(value).__name__} says nothing to a model"
        raise ParameterError(message, hint="give its id or name")
    return text
