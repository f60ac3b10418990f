"""The model that a saved trace is held against: the one that the user names, or one that is installed by name.

A trace is a file like any other, and may come from a stranger. The Python file that it names is not run for that.
"""

from __future__ import annotations

from quorate.data.errors import UsageError
from quorate.data.trace import Source, Trace
from quorate.host import shell
from quorate.host.files import portable
from quorate.language.loading.finder import shipped_names, split_spec
from quorate_reports.cli.faults import Faults


def source_of(model: str, faults: Faults | None) -> Source:
    """What a trace says of the model that it was found in, as the command line named it."""
    return Source(*split_spec(portable(model)), faults or {})


def model_for(trace: Trace, model: str | None, faults: Faults | None, *, cure: str) -> tuple[str, Faults | None]:
    """The model and the faults to hold a trace against: those that the user names, or else those of the trace.

    Raises UsageError if the user has to name the model. The cure says how; `MODEL` in it stands for the one to name.
    """
    source = trace.source
    if faults is None and source is not None and source.faults:
        faults = Faults(source.faults)
    if model is not None:
        return model, faults
    if source is None:
        raise UsageError("the trace does not say which model it is of", hint=f"name it: {cure}")
    if not is_installed(source):
        message = f"the trace is of {source}, which is not run unless you name it yourself"
        raise UsageError(message, hint=cure.replace("MODEL", shell.quote(str(source))))
    return str(source), faults


def is_installed(source: Source) -> bool:
    """True if the model of a trace is one that is installed by its name."""
    return source.place in shipped_names()
