"""The findings and counters of a search."""

from dataclasses import dataclass, field, replace

from quorate.codegen.kernel_abi import ExpansionStop, StepResult
from quorate.data.property_kinds import KindPredicates, ViolationKind

NO_STATE = -1


@dataclass(frozen=True)
class Violation(KindPredicates):
    """A failure found by the search, with the ID of its state and the index of the property involved, if any.

    `action` is the index of the failing action, `successor` the packed target of a violating step, and `site` the site
    of a runtime error. A state that a constraint drops has no ID. If an invariant is false or fails in one, it is the
    `successor`, and `state` is its predecessor, or `NO_STATE` for an initial state.
    """

    kind: ViolationKind
    state: int
    property: int | None = None
    action: int | None = None
    successor: tuple[int, ...] | None = None
    site: int | None = None

    def with_state(self, state: int) -> Violation:
        return replace(self, state=state)


def stop_violation(stop: ExpansionStop, detail: int, state: int, action: int, successor: tuple[int, ...]) -> Violation:
    """Return the runtime error or violation at which a kernel stopped. `detail` is `Job.DETAIL`."""
    if stop == ExpansionStop.FAULT:
        return Violation("fault", state, action=action, site=detail)
    if stop == ExpansionStop.STEP_VIOLATION:
        return Violation("step_invariant", state, detail, action, successor)
    index, result = divmod(detail, 1 << 32)
    if result == StepResult.VIOLATED:
        return Violation("invariant", state, index, action, successor)
    return Violation("fault", state, index, action, successor, site=result - StepResult.FAULT)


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
    lucky: list[int] = field(default_factory=list)
    """In a search for deadlocks, the first states whose every step a pick can disable."""
