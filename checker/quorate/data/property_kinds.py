"""The kinds of properties, and the predicates on which the engines branch. The values appear in JSON output."""

from typing import Literal, Protocol, assert_never

TemporalKind = Literal[
    "eventually", "always_eventually", "eventually_always", "leads_to", "recoverable", "temporal", "refines"
]
"""The properties that depend on whole executions or on future reachability. "temporal" is any other LTL formula."""
type QueryKind = Literal["chance", "expected"]
"""The probabilistic queries, whose result is a number."""
type PropertyKind = Literal["invariant", "step_invariant", "reachable", "constraint", TemporalKind, QueryKind]
"""Everything that a model can declare as a `Property`."""
type ResultKind = Literal[PropertyKind, "deadlock", "fault", "assertions"]
"""The subjects of verdicts: the declared properties and the built-in checks."""
type ViolationKind = Literal["invariant", "step_invariant", "reachable", "deadlock", "fault"]
"""The findings of a search or a random walk in a single state or step."""
type TraceKind = Literal[PropertyKind, "deadlock", "fault", "induction", "difference", "run", "walk"]
"""The claims that a `Trace` can support."""


def state_count(kind: PropertyKind) -> Literal[1, 2]:
    """Return the number of states that a property's predicate takes."""
    match kind:
        case "step_invariant":
            return 2
        case "invariant" | "reachable" | "constraint" | "chance" | "expected":
            return 1
        case "eventually" | "always_eventually" | "eventually_always" | "leads_to" | "temporal":
            return 1
        case "recoverable" | "refines":
            return 1
        case _:
            assert_never(kind)


def is_ltl(kind: PropertyKind) -> bool:
    """Return True if a property is a formula of linear temporal logic, so that a lasso can refute it."""
    match kind:
        case "eventually" | "always_eventually" | "eventually_always" | "leads_to" | "temporal":
            return True
        case "recoverable" | "refines":
            # These are temporal, but they concern branching and a second model.
            return False
        case "invariant" | "step_invariant" | "reachable" | "constraint" | "chance" | "expected":
            return False
        case _:
            assert_never(kind)


class _HasKind(Protocol):
    @property
    def kind(self) -> PropertyKind | ViolationKind: ...


class KindPredicates:
    """A mixin that names the common tests of the `kind` of a property, of its IR, or of a violation."""

    @property
    def is_step_invariant(self: _HasKind) -> bool:
        """True for a step invariant, whose predicate takes the old and the new state."""
        return self.kind == "step_invariant"

    @property
    def is_any_invariant(self: _HasKind) -> bool:
        """True for a state invariant or a step invariant."""
        return self.kind in ("invariant", "step_invariant")
