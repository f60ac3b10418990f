"""Replay of saved traces against the current version of a model."""

from contextlib import suppress
from dataclasses import dataclass, replace

from quorate.data.errors import QuorateError
from quorate.data.trace import Trace
from quorate.execution.rerun import rerun
from quorate.execution.rerun_outcome import Rerun, Still, Undecided
from quorate.execution.trace_files.version_1 import with_current_node_names
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate.language.loading.git_revisions import open_model
from quorate.language.model import Model


@dataclass(frozen=True)
class TraceReplay:
    """The result of replaying a saved trace, and the trace's parameters that the model no longer declares."""

    result: Rerun
    lost_parameters: tuple[str, ...]


def replay_saved_trace(trace: Trace, spec: str, faults: FaultBudgets | None) -> TraceReplay:
    """Replay a trace in the model that `spec` names. Raises ParameterError, and any error of `open_model`."""
    return _replay_in(open_model(spec, faults), trace)


def replay_in_any_text(trace: Trace, spec: str, faults: FaultBudgets | None) -> TraceReplay:
    """Like `replay_saved_trace`, but if that is undecided, try the earlier texts of a shipped model."""
    model = open_model(spec, faults)
    replay = _replay_in(model, trace)
    if not isinstance(replay.result.outcome, Undecided):
        return replay
    from quorate.language.loading.earlier_texts import earlier_models

    for earlier in earlier_models(model):
        with suppress(QuorateError):
            old = _replay_in(earlier, trace)
            # That an earlier text lacks the failure says nothing about the current one.
            if isinstance(old.result.outcome, Still):
                return replace(old, result=replace(old.result, earlier_text=earlier._earlier_text))
    return replay


def _replay_in(model: type[Model], trace: Trace) -> TraceReplay:
    params = model._meta.settable_parameters()
    args = {name: value for name, value in trace.parameters.items() if name in params}
    instance = model(**args)
    result = rerun(instance, with_current_node_names(trace, instance))
    return TraceReplay(result, tuple(name for name in trace.parameters if name not in params))
