"""Programs beside their models as the first release had them: `stateful(LockServer(clients=2), LockAdapter)`."""

from __future__ import annotations

from typing import Any

from quorate.analyses.conformance.adapter import Adapter
from quorate.language.model import Model


def adapter_of(model: Model | type[Model], program: type) -> type[Adapter]:
    """The adapter that a class is which has a method for each action, and `state`, but is none yet.

    The methods are given values in data form (see `quorate.data.trace`).
    """
    own = {"model": model, "hidden": (), "logger": None, "_given": staticmethod(_as_it_is)}
    return type(program.__name__, (program, Adapter), own)


def _as_it_is(data: Any) -> Any:
    return data
