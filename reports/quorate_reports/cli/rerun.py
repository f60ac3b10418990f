"""Saved traces, run again in a model as it is now."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.data.trace import Trace
from quorate.execution.rerun import rerun
from quorate.execution.rerun_outcome import Rerun
from quorate_reports.cli.faults import Faults
from quorate_reports.cli.git_revisions import model_at


@dataclass(frozen=True)
class SavedRerun:
    """What came of a trace when it was run again, and the parameters of it that the model no longer has."""

    rerun: Rerun
    unknown: tuple[str, ...]


def rerun_saved(trace: Trace, spec: str, faults: Faults | None) -> SavedRerun:
    """Run a trace again in the model that `spec` means. Raises what `model_at` does, and ParameterError."""
    with model_at(spec, faults) as model:
        known = model.parameters()
        given = {name: value for name, value in trace.parameters.items() if name in known}
        return SavedRerun(rerun(model(**given), trace), tuple(name for name in trace.parameters if name not in known))
