"""Coverage warnings: unexercised parts of a model that cast doubt on a successful check."""

from dataclasses import dataclass
from pathlib import Path
from typing import assert_never

from quorate.data.errors import Diagnostic, Span


@dataclass(frozen=True)
class UncoveredAction:
    """An action that was never taken. `is_cut` means that it was enabled but always pruned by a bound."""

    action: str
    is_cut: bool


@dataclass(frozen=True)
class ConstantVariable:
    variable: str


@dataclass(frozen=True)
class EmptyQuantifier:
    """A quantifier in a property whose range is always empty."""

    condition: str
    span: Span


@dataclass(frozen=True)
class StuckMessages:
    """Messages in transit that exceed the `late=` bound at `span`, none of which can be delivered."""

    messages: str
    span: Span


type CoverageWarning = UncoveredAction | ConstantVariable | EmptyQuantifier | StuckMessages | Diagnostic
"""A `Diagnostic` in this union is a lint warning about the model's source."""


def describe_warning(warning: CoverageWarning) -> str:
    match warning:
        case UncoveredAction(action, is_cut):
            reason = "a bound always pruned it" if is_cut else "it is not enabled in any reachable state"
            return f"the action {action} was never taken: {reason}"
        case ConstantVariable(variable):
            return f"{variable} never changes"
        case EmptyQuantifier(condition, span):
            return f"{_format_location(span)}{condition} always has an empty range"
        case StuckMessages(messages, span):
            problem = f"late= stops the search where no handler accepts any of {messages}"
            return f"{_format_location(span)}{problem}: add loss=True, or a handler that drops such messages"
        case Diagnostic():
            return f"{_format_location(warning.span)}{warning.message}"
        case _:
            assert_never(warning)


def _format_location(span: Span | None) -> str:
    return "" if span is None else f"{Path(span.path).name}:{span.line}: "


def describe_coverage_gap(kind: str, *, was_true: bool, was_false: bool) -> str | None:
    """Describe a condition's coverage gap, or return None if it has none.

    For a quantifier, `was_true` means that its range was ever nonempty, and `was_false` that it was evaluated.
    """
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
