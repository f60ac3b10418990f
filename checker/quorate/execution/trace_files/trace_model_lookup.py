"""Selection of the model in which a saved trace is replayed: one that the user names, or a shipped one.

A trace file is untrusted input, so a Python file that only the trace names is never executed.
"""

from quorate.data.errors import UsageError
from quorate.data.trace import Source, Trace
from quorate.host import shell
from quorate.host.files import portable_path
from quorate.language.loading.fault_budgets import FaultBudgets
from quorate.language.loading.finder import installed_model_names, split_spec


def trace_source(spec: str, faults: FaultBudgets | None) -> Source:
    """Return the provenance to store in a trace: the model spec from the command line, and its faults."""
    return Source(*split_spec(portable_path(spec)), faults or {})


def resolve_trace_model(
    trace: Trace, model: str | None, faults: FaultBudgets | None, *, hint: str
) -> tuple[str, FaultBudgets | None]:
    """Return the model and fault budgets for replaying a trace. The user's choices override the recorded ones.

    Raises UsageError if the user must name the model. `hint` shows how, with `MODEL` as a placeholder.
    """
    source = trace.source
    if faults is None and source is not None and source.faults:
        faults = FaultBudgets(source.faults)
    if model is not None:
        return model, faults
    if source is None:
        raise UsageError("the trace does not record its model", hint=f"name the model: {hint}")
    if not is_shipped_model(source):
        message = f"the trace refers to {source}, which Quorate executes only if you name it explicitly"
        raise UsageError(message, hint=hint.replace("MODEL", shell.quote(str(source))))
    return str(source), faults


def is_shipped_model(source: Source) -> bool:
    return source.place in installed_model_names()
