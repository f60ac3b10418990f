"""The form of a model that a trace belongs to: with or without history variables, compiled or plain."""

from __future__ import annotations

from quorate.data.trace import Trace
from quorate.execution.plain_python import in_plain_python
from quorate.language.model import Model, with_history


def model_for_trace(model: Model, trace: Trace) -> Model:
    """Return the model with its history variables if the states of `trace` include any, and on plain objects if
    only those take its steps."""
    declared = map(type(model)._meta.lookup, trace.steps[0].state)
    if any(getattr(entry, "_is_history", False) for entry in declared):
        model = with_history(model)
    return in_plain_python(model) if trace.only_in == "python" else model
