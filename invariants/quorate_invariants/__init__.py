"""Reusable properties. Read `textbook` (templates for any model) first; other modules serve one protocol family."""

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from quorate_invariants.textbook import (
        agreement,
        all_converge,
        all_decide,
        append_only,
        at_most_once,
        conserved,
        election_safety,
        log_matching,
        mutual_exclusion,
        never_changes_once_set,
        never_decreases,
        no_circular_wait,
        no_lost_update,
        only_grows,
        readers_or_writer,
        state_machine_safety,
        strong_convergence,
        total_order,
        validity,
    )

__all__ = [
    "agreement",
    "all_converge",
    "all_decide",
    "append_only",
    "at_most_once",
    "conserved",
    "election_safety",
    "log_matching",
    "mutual_exclusion",
    "never_changes_once_set",
    "never_decreases",
    "no_circular_wait",
    "no_lost_update",
    "only_grows",
    "readers_or_writer",
    "state_machine_safety",
    "strong_convergence",
    "total_order",
    "validity",
]


def __getattr__(name: str) -> Any:
    # Imported lazily: models that use only their family's module should not pay for loading the templates.
    if name in __all__:
        from quorate_invariants import textbook

        return getattr(textbook, name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})
