"""The findings and counters of a search."""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from quorate.data.property_kinds import KindPredicates, ViolationKind


@dataclass(frozen=True)
class Violation(KindPredicates):
    """A failure found by the search, with the ID of its state and the index of the property involved, if any.

    `action` is the index of the failing action, `successor` the packed target of a violating step, and `site` the site
    of a runtime error.
    """

    kind: ViolationKind
    state: int
    property: int | None = None
    action: int | None = None
    successor: tuple[int, ...] | None = None
    site: int | None = None

    def with_state(self, state: int) -> Violation:
        return replace(self, state=state)


@dataclass
class SearchStats:
    """The counts and findings of a search. The per-action, per-site and per-constraint lists are filled at its end."""

    enabled: list[int]
    generated: list[int]
    cuts: list[int]
    dropped: list[int]
    initial: int = 0
    depth: int = 0
    expanded: int = 0
    terminal: int = 0
    violations: list[Violation] = field(default_factory=list)
    witnesses: dict[int, int] = field(default_factory=dict)
