"""Replay of saved traces against the current version of a model."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.data.trace import Trace
from quorate.execution.rerun import rerun
from quorate.execution.rerun_outcome import Rerun
from quorate.execution.trace_files.version_1 import with_current_node_names
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate.language.loading.git_revisions import open_model


@dataclass(frozen=True)
class TraceReplay:
    """The result of replaying a saved trace, and the trace's parameters that the model no longer declares."""

    result: Rerun
    lost_parameters: tuple[str, ...]


def replay_saved_trace(trace: Trace, spec: str, faults: FaultBudgets | None) -> TraceReplay:
    """Replay a trace in the model that `spec` names. Raises ParameterError, and any error of `open_model`."""
    model = open_model(spec, faults)
    params = model._meta.settable_parameters()
    args = {name: value for name, value in trace.parameters.items() if name in params}
    instance = model(**args)
    result = rerun(instance, with_current_node_names(trace, instance))
    return TraceReplay(result, tuple(name for name in trace.parameters if name not in params))
