# ruff: noqa: N802, N803
"""Code templates that apply a property template, such as `mutual_exclusion`, to the variables of a model."""

from typing import Any

from quorate.language.transform.templates import template


@template
def predicate(CONDITION: bool) -> None:
    """Define a predicate over one state, or over the old and new state of a step."""

    def NAME(*STATES: Any) -> bool:
        return CONDITION


@template
def true_keys(MAP: Any) -> Any:
    """Return the set of keys that a Boolean map sends to True."""
    return {k for k in MAP if MAP[k]}
