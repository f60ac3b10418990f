# ruff: noqa: N802, N803, N806, F841
"""Templates for the code that restricts a model to a scenario (`--along`).

The scenario is simulated as an NFA: PROGRESS has one bit for each position that the run may have reached.
"""

from typing import Any

from quorate.language.actions import within
from quorate.language.declarations import Bool, Int
from quorate.language.transform.templates import template

GLOBALS = {"Bool": Bool, "Int": Int, "within": within}
"""The global namespace of the generated code."""


@template
def declare_progress(ALL_BITS: int) -> None:
    """Declare the progress bit set, and a single bound shared by all actions so that a verdict can name it."""
    PROGRESS = Int(0, ALL_BITS, init=1)

    def KEEP(self: Any, CONDITION: bool) -> None:
        within(CONDITION)


@template
def declare_witness_flag() -> None:
    """Declare the flag that records whether an earlier state violated, or reached, the watched property."""
    MET = Bool(init=False)


# -- around each action


@template
def keep_wildcard_positions(self: Any, GAPS: int) -> None:
    """Keep the positions that are at a `...`, which matches any step."""
    NEXT = self.PROGRESS & GAPS


@template
def is_at_position(self: Any, POSITION: int) -> Any:
    """Test whether the run may be at a position."""
    return (self.PROGRESS & POSITION) != 0


@template
def advance_position(MATCHES: bool, NEXT: int, FOLLOWING: int) -> None:
    """Move to the following position if the step matches the one that the scenario lists."""
    if MATCHES:
        NEXT |= FOLLOWING


@template
def drop_subsumed_positions(NEXT: int, GAP: int, FROM_GAP: int) -> None:
    """Drop the positions before a `...` that the run has reached, because the gap subsumes them."""
    if (NEXT & GAP) != 0:
        NEXT &= FROM_GAP


@template
def commit_progress(self: Any, NEXT: int) -> None:
    """Store the new positions, and prune the step if none remains."""
    self.KEEP(NEXT != 0)
    self.PROGRESS = NEXT


@template
def update_witness_flag(self: Any, VALUE: bool) -> None:
    """Record whether the watched property was violated, or reached, up to the state before the step."""
    self.MET = VALUE


# -- properties


@template
def reached_position(POSITION: int) -> None:
    """Define a predicate that holds once the run has reached a position."""

    def NAME(self: Any) -> Any:
        return self.PROGRESS >= POSITION


@template
def scenario_unfinished(END: int) -> None:
    """Define a predicate that holds until the run has completed the scenario."""

    def NAME(self: Any) -> Any:
        return self.PROGRESS < END


@template
def never_witnessed(END: int, WAS_MET: bool) -> None:
    """Define the invariant that no run completing the scenario has violated, or reached, the watched property."""

    def NAME(self: Any) -> Any:
        return self.PROGRESS < END or not WAS_MET


@template
def reached_at_end(END: int, PREDICATE: Any) -> None:
    """Restrict a reachability property to states in which the scenario is complete."""

    def NAME(new: Any) -> Any:
        return new.PROGRESS >= END and PREDICATE(new)


@template
def holds_at_end(END: int, PREDICATE: Any, new: Any) -> None:
    """Restrict a state or step invariant to states in which the scenario is complete."""

    def NAME(*STATES: Any) -> Any:
        return new.PROGRESS < END or PREDICATE(*STATES)


# -- patterns for arguments


@template
def equals(VALUE: Any, EXPECTED: Any) -> Any:
    return VALUE == EXPECTED


@template
def is_none(VALUE: Any) -> Any:
    return VALUE is None


@template
def is_not_none(VALUE: Any) -> Any:
    return VALUE is not None


@template
def is_false(VALUE: Any) -> Any:
    return not VALUE


@template
def is_node(self: Any, VALUE: Any, INDEX: int) -> Any:
    """Match a node of a symmetric type by position, since such nodes have no `index`."""
    return VALUE == [n for n in self.NODE][INDEX]  # noqa: C416, SIM300 - stored searches digest this tree


@template
def has_length(VALUE: Any, LENGTH: int) -> Any:
    return len(VALUE) == LENGTH


@template
def has_entry(VALUE: Any, KEY_MATCHES: bool, VALUE_MATCHES: bool) -> Any:
    """Match the value of every map entry whose key matches. The conditions refer to `k` and `v`."""
    return all(not KEY_MATCHES or VALUE_MATCHES for k, v in VALUE.items())


@template
def has_element(VALUE: Any, MATCHES: bool) -> Any:
    """Match a set or bag with at least one matching element. The condition refers to `x`."""
    return any(MATCHES for x in VALUE)


@template
def has_elements(VALUE: Any, MATCHES: bool, COUNT: int) -> Any:
    """Match a collection in which at least `COUNT` elements match the same pattern."""
    return sum(1 for x in VALUE if MATCHES) >= COUNT
