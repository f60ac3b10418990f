"""The form of a model that a trace belongs to: with or without losses and history variables."""

from quorate.data.trace import Trace
from quorate.language.derived.unmonitored import without_monitor
from quorate.language.fair_loss import has_implicit_loss
from quorate.language.model import Model, derive_model, with_history


def model_for_trace(model: Model, trace: Trace) -> Model:
    """Return the model with its loss steps, its history variables and its monitor, if `trace` has any."""
    if "has_linearization" not in trace.steps[0].state:
        model = without_monitor(model)
    model = with_losses_of(model, trace)
    declared = map(type(model)._meta.lookup, trace.steps[0].state)
    if any(getattr(entry, "_is_history", False) for entry in declared):
        return with_history(model)
    return model


def with_losses_of(model: Model, trace: Trace) -> Model:
    """Return the model with a step for its implicit losses if `trace` has any, or else `model` itself."""
    if not has_implicit_loss(model, trace):
        return model
    return derive_model(type(model), {"_loss_mode": "added"})(**model._meta.parameters_in_use)
