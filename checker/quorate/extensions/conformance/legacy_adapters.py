"""Support for the first release's calling convention: `stateful(LockServer(clients=2), LockAdapter)`."""

from __future__ import annotations

from quorate.extensions.conformance.adapter import Adapter
from quorate.language.model import Model


def legacy_adapter(model: Model | type[Model], program: type) -> type[Adapter]:
    """Build an Adapter subclass from an ordinary class that has `state` and a method for each action. The methods
    receive their arguments in data form (see `quorate.data.trace`)."""
    namespace = {"model": model, "hidden": (), "logger": None, "_convert_argument": staticmethod(lambda data: data)}
    return type(program.__name__, (program, Adapter), namespace)
