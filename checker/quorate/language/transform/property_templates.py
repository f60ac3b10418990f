# ruff: noqa: N802, N803
"""The predicate that applies a property template, such as `mutual_exclusion`, to the variables of a model."""

from __future__ import annotations

from typing import Any

from quorate.language.transform.templates import template


@template
def predicate(CONDITION: bool) -> None:
    """A predicate of one state, or of the old and new state of a step."""

    def NAME(*STATES: Any) -> bool:
        return CONDITION


@template
def members(MAP: Any) -> Any:
    """The set for which a map to Bool stands."""
    return {k for k in MAP if MAP[k]}
