"""From a Python exception in a model's method to a fault of the model, with the place in the model's text."""

from __future__ import annotations

import os
from collections.abc import Mapping
from itertools import islice
from pathlib import Path
from typing import Any

from quorate.data.errors import Span
from quorate.data.trace import Fault
from quorate.language.types import ModelFault

_PACKAGE = str(Path(__file__).parents[1]) + os.sep


def place_of(error: BaseException) -> Span | None:
    """The innermost stretch of the model's own text that an exception passed through."""
    # `traceback` would look up the source of every frame; most steps that Python tries end here
    found, trace = None, error.__traceback__
    while trace is not None:
        if not trace.tb_frame.f_code.co_filename.startswith(_PACKAGE):
            found = trace
        trace = trace.tb_next
    if found is None:
        return None
    code = found.tb_frame.f_code
    line, end_line, start, end = next(islice(code.co_positions(), found.tb_lasti // 2, None))
    line = line or found.tb_lineno
    return Span(code.co_filename, line, start or 0, end_line or line, end or (start or 0) + 1)


def kind_of(error: BaseException) -> str | None:
    """Which kind of fault an exception is, or None for one that a model has no business to raise."""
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
        case ValueError() if "empty" in text or "not in" in text:
            # of `min([])` and `[].index(x)`
            return "empty"
        case ValueError() if "to unpack" in text:
            return "index"
        case ValueError() if "shift" in text:
            return "shift"
        case TypeError() | AttributeError() if "None" in text:
            return "none"
        case AttributeError() if "has no field" in text:
            # a record of another type than the one that is wanted
            return "range"
        case _:
            return None


def fault_of(error: Exception, action: str, arguments: Mapping[str, Any]) -> Fault:
    """The fault that an exception means; an unforeseen exception is a fault of kind "exception"."""
    message = str(error)
    if isinstance(error, KeyError) and error.args:
        (what,) = error.args[:1]
        # a map says what is wrong, a dict of Python's own has only the key
        message = what if isinstance(what, str) else f"the table has no {what}"
    kind = kind_of(error) or "exception"
    if kind == "exception":
        message = f"{type(error).__name__}: {message}"
    return Fault(kind, message or type(error).__name__, action, arguments, place_of(error))
