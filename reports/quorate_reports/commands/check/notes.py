"""What a reader of a good verdict should know besides: that the model is broken on purpose, and what never happened."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.data.errors import Diagnostic
from quorate.data.reasons.advice import BrokenOnPurpose, NeverCalled, Untaken
from quorate.data.results import CheckResult
from quorate.data.verdict import Holds, HoldsWithinBounds
from quorate_reports.text.values import show_parameters

if TYPE_CHECKING:
    from quorate.language.model import Model


def variant_note(result: CheckResult, instance: Model) -> BrokenOnPurpose | None:
    """Where the bug of a broken variant is found, if it was looked for here and not found."""
    expected = instance.expected
    looked_for = {item.name for item in result.properties}
    if expected is None or not any(map(expected.is_about, looked_for)) or not _is_good(result):
        return None
    is_here = instance.parameter_values == type(instance)(**expected.found_at).parameter_values
    return BrokenOnPurpose(result.model, expected.property, None if is_here else show_parameters(expected.found_at))


def never_happened(result: CheckResult) -> Untaken | None:
    """The actions that were never taken, though no parameter switches them off."""
    names = tuple(action.name for action in result.actions if not action.generated and not action.is_off)
    return Untaken(names) if names and _is_good(result) else None


def never_called(result: CheckResult) -> NeverCalled | None:
    """The first method that lacks its decorator: it is no part of what was checked."""
    found = [one for one in result.suspicions if isinstance(one, Diagnostic) and one.code in ("Q906", "Q907")]
    return NeverCalled(found[0]) if found and _is_good(result) else None


def _is_good(result: CheckResult) -> bool:
    return isinstance(result.verdict, Holds | HoldsWithinBounds)
