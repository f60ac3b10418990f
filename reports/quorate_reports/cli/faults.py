"""The option --faults: the faults that a model is checked with."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.data.errors import UsageError
from quorate.language.loading.finder import find_model
from quorate_reports.cli.quantities import parse_count

if TYPE_CHECKING:
    from quorate.language.model import Model


class Faults(dict[str, int]):
    """How often each fault may happen. As text it is what one writes: `crash=1,partition=1`."""

    def __str__(self) -> str:
        return ",".join(f"{name}={budget}" for name, budget in self.items())


def find_faulty(spec: str, faults: Faults | None) -> type[Model]:
    """The model that `spec` means, with faults.

    Raises LoadError, ParameterError and UsageError as `find_model` and `with_faults` do.
    """
    model = find_model(spec)
    if not faults:
        return model
    from quorate import with_faults

    return with_faults(model, **faults)


def parse_faults(faults: str) -> Faults:
    """The faults that a text such as `crash=1,partition=1` names. Raises UsageError."""
    budgets = Faults()
    for part in faults.split(","):
        name, _, budget = (piece.strip() for piece in part.partition("="))
        if not name or name in budgets:
            raise UsageError(f"--faults {faults}: a fault is missing or named twice", hint="write crash=1,partition=1")
        budgets[name] = parse_count(budget, f"--faults {name}") if budget else 1
    return budgets


def add_faults(some: Faults, others: Faults) -> Faults:
    """The faults of an option that is given twice. Raises UsageError for one that is named in both."""
    return parse_faults(f"{some},{others}")
