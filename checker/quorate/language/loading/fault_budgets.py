"""The `--faults` option: parsing of fault budgets, and loading a model with those faults injected."""

from typing import TYPE_CHECKING

from quorate.data.errors import UsageError
from quorate.data.lenient_parsing import normalize_name
from quorate.data.quantities import parse_count
from quorate.language.loading.finder import find_model

if TYPE_CHECKING:
    from quorate.language.model import Model


class FaultBudgets(dict[str, int]):
    """The maximum number of occurrences of each fault. `str()` gives the option's syntax: `crash=1,partition=1`."""

    def __str__(self) -> str:
        return ",".join(f"{name}={budget}" for name, budget in self.items())


def load_with_faults(spec: str, faults: FaultBudgets | None) -> type[Model]:
    """Load the model that `spec` names, and inject `faults` into it.

    Raises LoadError, ParameterError or UsageError, as `find_model` and `with_faults` do.
    """
    model = find_model(spec)
    if not faults:
        return model
    from quorate.language.faults.injection import with_faults

    return with_faults(model, **faults)


def parse_faults(text: str) -> FaultBudgets:
    """Parse fault budgets such as `crash=1,partition=1`. Raises UsageError if the text is malformed."""
    budgets = FaultBudgets()
    for part in normalize_name(text).split(","):
        name, _, budget = (piece.strip() for piece in part.partition("="))
        if not name or name in budgets:
            raise UsageError(f"--faults {text}: a fault name is missing or repeated", hint="write crash=1,partition=1")
        budgets[name] = parse_count(budget, f"--faults {name}") if budget else 1
    return budgets


def merge_faults(first: FaultBudgets, second: FaultBudgets) -> FaultBudgets:
    """Merge the values of two `--faults` options. Raises UsageError if both name the same fault."""
    return parse_faults(f"{first},{second}")
