"""The record of the properties that a user's file has created, and that nothing has used yet."""

import inspect
from collections.abc import Iterable
from typing import Any

from quorate.language.source.parse_cache import SOURCES_KEY

CONSTRUCTORS = ("properties", "property_templates", "refinement", "linearizability")
"""The parts of `quorate.language` that build a property for the user. One that other code builds is Quorate's own."""
UNUSED: dict[int, tuple[Any, dict[str, Any], Any, int]] = {}
"""Each property by its id, with the globals of its module, and the code and instruction there that created it."""


def record_creation(prop: object) -> None:
    """Record a new property if the module that is being loaded has asked for it, directly or through a library."""
    frame, callers = inspect.currentframe(), []
    while frame is not None:
        parts = str(frame.f_globals.get("__name__")).split(".")
        if parts[0] == "quorate" and set(parts).isdisjoint(CONSTRUCTORS):
            return
        callers.append(frame)
        if frame.f_code.co_name == "<module>":
            if SOURCES_KEY in frame.f_globals:
                call = next(caller for caller in callers if caller.f_globals is frame.f_globals)
                UNUSED[id(prop)] = prop, call.f_globals, call.f_code, call.f_lasti
            return
        frame = frame.f_back


def mark_used(values: Iterable[Any]) -> None:
    for value in values:
        UNUSED.pop(id(value), None)
