"""Conversion of exceptions raised in a model's methods into faults with source locations."""

from collections.abc import Mapping
from typing import Any

from quorate.data.trace import Fault
from quorate.language.source.locations import exception_span
from quorate.language.types import ModelFault


def classify_exception(error: BaseException) -> str | None:
    """Return the fault kind of an exception, or None if models are not expected to raise it."""
    text = str(error)
    match error:
        case ModelFault():
            return error.kind
        case AssertionError():
            return "assert"
        case ZeroDivisionError():
            return "division"
        case KeyError():
            return "key"
        case IndexError():
            return "index"
        case ValueError() if "is not a valid" in text:
            # Raised by calling an enum with a value that no member has.
            return "key"
        case ValueError() if "empty" in text or "not in" in text:
            # Raised by `min([])` and `[].index(x)`.
            return "empty"
        case StopIteration() | RuntimeError() if _is_exhausted_iterator(error):
            return "empty"
        case ValueError() if "must not be zero" in text:
            # The step of a range, by which compiled code divides.
            return "division"
        case ValueError() if "to unpack" in text:
            return "index"
        case ValueError() if "shift" in text:
            return "shift"
        case TypeError() | AttributeError() if "None" in text:
            return "none"
        case AttributeError() if "has no field" in text:
            # The record has a different type than the code expects.
            return "range"
        case _:
            return None


def _is_exhausted_iterator(error: BaseException) -> bool:
    """Return True for the error of `next` without a default. A generator re-raises it as a RuntimeError."""
    return isinstance(error, StopIteration) or isinstance(error.__cause__, StopIteration)


def is_beyond_python(fault: Fault) -> bool:
    """Return True for an error on plain objects that may come from an operation which only the language allows.

    Examples are hashing a mutable dataclass in a local set, and comparing a stored list with a tuple.
    """
    is_unsupported = fault.kind == "exception" and fault.message.startswith(("TypeError", "AttributeError"))
    return is_unsupported or fault.kind == "type"


def fault_from_exception(error: Exception, action: str, arguments: Mapping[str, Any]) -> Fault:
    """Convert an exception to a `Fault`. An unexpected exception gets the kind "exception"."""
    message = str(error)
    if isinstance(error, KeyError) and error.args:
        (key,) = error.args[:1]
        # A model's map raises a full message, but a Python dict raises only the key.
        message = key if isinstance(key, str) else f"the table has no {key}"
    if _is_exhausted_iterator(error):
        message = "next() found no element"
    kind = classify_exception(error) or "exception"
    if kind == "exception":
        message = f"{type(error).__name__}: {message}"
    return Fault(kind, message or type(error).__name__, action, arguments, exception_span(error))
