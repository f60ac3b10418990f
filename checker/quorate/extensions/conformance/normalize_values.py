"""Conversion of a program's values, such as UUIDs, bytes and dataclasses, to plain data that a model can match."""

import dataclasses
import enum
from collections.abc import Mapping, Set
from typing import Any

from quorate.data.errors import ParameterError
from quorate.data.trace_values import FieldDict


def normalize_value(value: Any) -> Any:
    """Convert a value to JSON-like data: for example, a UUID to a string and a dataclass to a dict. Enum members are
    left unchanged. Raises ParameterError for an object without a meaningful `str`."""
    if value is None or value is ... or isinstance(value, int | float | str | enum.Enum | FieldDict):
        return value
    match value:
        case bytes() | bytearray() | memoryview():
            return bytes(value).decode(errors="backslashreplace")
        case Mapping():
            return {_normalize_key(key): normalize_value(item) for key, item in value.items()}
        case list() | tuple() | Set():
            fields = getattr(value, "_asdict", None)
            return normalize_value(fields()) if fields is not None else [normalize_value(item) for item in value]
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return {field.name: normalize_value(getattr(value, field.name)) for field in dataclasses.fields(value)}
    return _to_builtin_number(value) if hasattr(value, "__float__") else _to_string(value)


def _normalize_key(key: Any) -> Any:
    """Normalize a mapping key, unless the result would be unhashable."""
    normalized = normalize_value(key)
    return key if isinstance(normalized, list | dict) else normalized


def _to_builtin_number(value: Any) -> Any:
    number = float(value)
    return int(value) if number.is_integer() else number


def _to_string(value: Any) -> str:
    """Convert an id, path or date to a string. Raises ParameterError if it has only the default `repr`."""
    text = str(value)
    if text == object.__repr__(value):
        message = f"cannot convert an object of class {type(value).__name__} to a model value"
        raise ParameterError(message, hint="pass its id or name instead")
    return text
