"""The form of a model that a trace belongs to: with or without losses and history, compiled or plain."""

from __future__ import annotations

from quorate.data.trace import Trace
from quorate.execution.plain_python import in_plain_python
from quorate.language.fair_loss import has_implicit_loss
from quorate.language.model import Model, derive_model, with_history


def model_for_trace(model: Model, trace: Trace) -> Model:
    """Return the model with its history variables if the states of `trace` include any, and on plain objects if
    only those take its steps."""
    model = with_losses_of(model, trace)
    declared = map(type(model)._meta.lookup, trace.steps[0].state)
    if any(getattr(entry, "_is_history", False) for entry in declared):
        model = with_history(model)
    return in_plain_python(model) if trace.only_in == "python" else model


def with_losses_of(model: Model, trace: Trace) -> Model:
    """Return the model with a step for its implicit losses if `trace` has any, or else `model` itself."""
    if not has_implicit_loss(model, trace):
        return model
    return derive_model(type(model), {"_loss_mode": "added"})(**model._meta.parameters_in_use)
