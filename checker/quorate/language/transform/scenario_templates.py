# ruff: noqa: N802, N803, N806, F841
"""The code that restricts a model to a scenario (`--along`).

PROGRESS is a variable with one bit for each position in the scenario that the run may have reached.
"""

from __future__ import annotations

from typing import Any

from quorate.language.actions import within
from quorate.language.declarations import Bool, Int
from quorate.language.transform.templates import template

NAMES = {"Bool": Bool, "Int": Int, "within": within}
"""The global names that the templates use."""


@template
def progress(ALL_BITS: int) -> None:
    """The variable, and the one bound that all actions share, so that a verdict can name it."""
    PROGRESS = Int(0, ALL_BITS, init=1)

    def KEEP(self: Any, CONDITION: bool) -> None:
        within(CONDITION)


@template
def memory() -> None:
    """Whether an earlier state violated, or reached, the watched property."""
    MET = Bool(init=False)


# -- around each action


@template
def stay_in_gaps(self: Any, GAPS: int) -> None:
    """Any step may be taken at a `...`."""
    NEXT = self.PROGRESS & GAPS


@template
def is_at(self: Any, POSITION: int) -> Any:
    """The run may be at a position."""
    return (self.PROGRESS & POSITION) != 0


@template
def advance(MATCHES: bool, NEXT: int, FOLLOWING: int) -> None:
    """The step is the one that the scenario lists at a position."""
    if MATCHES:
        NEXT |= FOLLOWING


@template
def forget_earlier(NEXT: int, GAP: int, FROM_GAP: int) -> None:
    """A run that may wait at a `...` has no use for earlier positions."""
    if (NEXT & GAP) != 0:
        NEXT &= FROM_GAP


@template
def commit(self: Any, NEXT: int) -> None:
    """Cut a step that leaves the scenario."""
    self.KEEP(NEXT != 0)
    self.PROGRESS = NEXT


@template
def remember(self: Any, VALUE: bool) -> None:
    """Store whether the watched property was met up to the state before the step."""
    self.MET = VALUE


# -- properties


@template
def taken(POSITION: int) -> None:
    """The run has reached a position."""

    def NAME(self: Any) -> Any:
        return self.PROGRESS >= POSITION


@template
def unfinished(END: int) -> None:
    """The run has not taken all steps."""

    def NAME(self: Any) -> Any:
        return self.PROGRESS < END


@template
def unseen(END: int, WAS_MET: bool) -> None:
    """No run that takes all steps has met the watched property."""

    def NAME(self: Any) -> Any:
        return self.PROGRESS < END or not WAS_MET


@template
def reached_at_end(END: int, PREDICATE: Any) -> None:
    """A reachability property, once all steps are taken."""

    def NAME(new: Any) -> Any:
        return new.PROGRESS >= END and PREDICATE(new)


@template
def holds_at_end(END: int, PREDICATE: Any, new: Any) -> None:
    """An invariant of states or steps, once all steps are taken."""

    def NAME(*STATES: Any) -> Any:
        return new.PROGRESS < END or PREDICATE(*STATES)


# -- patterns for arguments


@template
def equals(VALUE: Any, EXPECTED: Any) -> Any:
    """A scalar."""
    return VALUE == EXPECTED


@template
def is_none(VALUE: Any) -> Any:
    """An absent optional value."""
    return VALUE is None


@template
def is_not_none(VALUE: Any) -> Any:
    """A present optional value."""
    return VALUE is not None


@template
def is_false(VALUE: Any) -> Any:
    """A false Boolean."""
    return not VALUE


@template
def is_node(self: Any, VALUE: Any, INDEX: int) -> Any:
    """A node of a symmetric type, which has no `index`."""
    return VALUE == [n for n in self.NODE][INDEX]  # noqa: C416, SIM300 - stored searches digest this tree


@template
def has_length(VALUE: Any, LENGTH: int) -> Any:
    """The size of a collection."""
    return len(VALUE) == LENGTH


@template
def has_entry(VALUE: Any, KEY_MATCHES: bool, VALUE_MATCHES: bool) -> Any:
    """An entry of a map. The conditions refer to `k` and `v`."""
    return all(not KEY_MATCHES or VALUE_MATCHES for k, v in VALUE.items())


@template
def has_element(VALUE: Any, MATCHES: bool) -> Any:
    """An element of a set or bag. The condition refers to `x`."""
    return any(MATCHES for x in VALUE)


@template
def has_elements(VALUE: Any, MATCHES: bool, COUNT: int) -> Any:
    """Several elements that match the same pattern."""
    return sum(1 for x in VALUE if MATCHES) >= COUNT
