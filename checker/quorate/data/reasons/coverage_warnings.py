"""What makes a success suspicious: things that a model has, and that never matter."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import TypeAlias, assert_never

from quorate.data.errors import Diagnostic, Span


@dataclass(frozen=True)
class NeverHappened:
    """An action was never taken; perhaps because bounds of the model cut it each time."""

    action: str
    is_cut: bool


@dataclass(frozen=True)
class NeverChanges:
    """A variable has one value in all states."""

    variable: str


@dataclass(frozen=True)
class OverNothing:
    """A property says something of each of several things, and there never are any."""

    condition: str
    span: Span


Suspicion: TypeAlias = NeverHappened | NeverChanges | OverNothing | Diagnostic
"""A diagnostic is a warning about the text of the model."""


def in_words(suspicion: Suspicion) -> str:
    """The sentence, without its capital and full stop."""
    match suspicion:
        case NeverHappened(action, is_cut):
            why = "a bound cut it each time" if is_cut else "it is enabled in no reachable state"
            return f"the action {action} never happened: {why}"
        case NeverChanges(variable):
            return f"{variable} never changes"
        case OverNothing(condition, span):
            return f"{_place(span)}{condition} {met('quantifier', was_true=False, was_false=True)}"
        case Diagnostic():
            return f"{_place(suspicion.span)}{suspicion.message}"
        case _:
            assert_never(suspicion)


def _place(span: Span | None) -> str:
    return "" if span is None else f"{Path(span.path).name}:{span.line}: "


def met(kind: str, *, was_true: bool, was_false: bool) -> str | None:
    """What is strange about a condition that was, or was not, ever true and ever false; None if nothing is. Of a
    quantifier they say whether it ever ranged over something, and whether it was evaluated."""
    match kind, was_true, was_false:
        case "quantifier", False, True:
            return "always ranges over nothing"
        case "quantifier", _, _:
            return None
        case _, False, False:
            return "never evaluated"
        case _, False, True:
            return "never true"
        case _, True, False:
            return "never false"
    return None
