"""The groups of Python values that may equal each other."""

import enum
from collections.abc import Iterator, Mapping, Set
from numbers import Real
from types import FunctionType, MethodType
from typing import Any

from quorate.language.types import NodeValue, RecordValue, SeqValue, Type
from quorate.language.types.python_classes import cached_by_class, is_data_object
from quorate.language.types.record_objects import RecordObject


def kind_of(value: Any) -> str | None:
    """Describe the group of values that this one may equal. Return None for None, and for an unknown object."""
    return f"a node of {value._type.describe()}" if type(value) is NodeValue else _kind_of_class(value)


@cached_by_class
def _kind_of_class(value: Any) -> str | None:
    match value:
        case Real():
            return "a number"
        case str():
            return "a string"
        case enum.Enum():
            return f"a member of {type(value).__name__}"
        case Set():
            return "a set"
        case Mapping():
            return "a map"
        case list() | tuple() | SeqValue():
            return "a sequence"
        case RecordValue():
            return "a sequence" if value._type.is_tuple else "a record"
        case Iterator():
            return "an iterator"
        case FunctionType() | MethodType():
            return "a function"
        case type() | Type():
            return "a type"
    return "a record" if is_data_object(value) or isinstance(value, RecordObject) else None
