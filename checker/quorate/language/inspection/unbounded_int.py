"""Detection of unbounded integers (`Int()`), which proofs support but explicit-state search does not."""

from quorate.language.model import Model
from quorate.language.reserved_names import error_at
from quorate.language.types import EndlessType, Type


def has_unbounded_int(kind: Type) -> bool:
    return isinstance(kind, EndlessType) or any(map(has_unbounded_int, kind.parts))


def reject_unbounded_ints(model: Model) -> None:
    """Raise LoadError if a variable contains an unbounded integer, since a search would not terminate."""
    for name, kind in model._meta.variables.items():
        if has_unbounded_int(kind):
            from quorate.language.hints.size_hints import hint_for_unbounded_int

            msg = f"{name} has infinitely many values, so a search would never end"
            raise error_at(type(model), "Q004", msg, name, hint_for_unbounded_int(type(model), name))
