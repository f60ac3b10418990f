"""The plain Python objects that stand for the values of a `Record` or a `Message` while code runs on objects."""

import copy
from typing import Any

from quorate.language.types.base import ModelFault


class RecordObject:
    """A mutable object with the fields of a record type as its attributes. Each record type has a subclass."""

    _type: Any

    def __setattr__(self, name: str, value: Any) -> None:
        kind = self._type.fields.get(name)
        if kind is None:
            raise self._missing_field(name)
        vars(self)[name] = kind.check(value) if kind.is_scalar else value

    def __getattr__(self, name: str) -> Any:
        raise self._missing_field(name)

    def _missing_field(self, name: str) -> AttributeError:
        return AttributeError(f"{self._type.name or 'the record'} has no field {name!r}")

    def _replace(self, /, **fields: Any) -> Any:
        """Return a shallow copy with other values in some fields, as a NamedTuple does."""
        copied = copy.copy(self)
        for name, value in fields.items():
            setattr(copied, name, value)
        return copied

    __replace__ = _replace

    def _value(self) -> Any:
        """Return the value of the state that the object stands for, or None if a field is outside its type."""
        try:
            return self._type.check(self)
        except ModelFault:
            return None

    def __eq__(self, other: object) -> bool:
        if isinstance(other, RecordObject) and vars(self) == vars(other):
            return bool(self._type.name == other._type.name)
        # A field may hold a list in one record, and the equal tuple in the other.
        value = self._value()
        return value is not None and bool(value == (other._value() if isinstance(other, RecordObject) else other))

    def __hash__(self) -> int:
        return hash(self._value())

    def __repr__(self) -> str:
        value = self._value()
        return f"{self._type.describe()}({vars(self)})" if value is None else repr(value)
