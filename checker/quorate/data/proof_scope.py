"""The scope of a verdict: the parameter values that it covers, the limits that stayed fixed, and the atomic steps."""

from dataclasses import dataclass, field
from typing import Any, Literal

from quorate.data.errors import join_names


@dataclass(frozen=True)
class ParameterRange:
    """The values of a free parameter that a proof covers. A limit of None means that there is none.

    `is_restricted` means that a declaration excludes values that "any number" would include.
    """

    name: str
    minimum: int | None
    maximum: int | None
    is_node_count: bool = False
    is_restricted: bool = False

    def __contains__(self, value: int) -> bool:
        return (self.minimum is None or self.minimum <= value) and (self.maximum is None or value <= self.maximum)

    def __str__(self) -> str:
        if self.maximum is None:
            return f"any {self.name}" if self.minimum is None else f"{self.name} >= {self.minimum}"
        lower = "" if self.minimum is None else f"{self.minimum} <= "
        return f"{lower}{self.name} <= {self.maximum}"


@dataclass(frozen=True)
class ScopeLimit:
    """A named constant, the size of a node type, an integer range as (lo, hi), or the capacity of a collection.

    The value is computed from `parameters`. If it `is_implied`, their values tell a reader the limit.
    """

    kind: Literal["constant", "nodes", "range", "capacity"]
    name: str
    value: Any
    parameters: tuple[str, ...] = ()
    is_implied: bool = False


@dataclass(frozen=True)
class ProofScope:
    """The instances of a model that a proof or a search covers.

    Each `free` parameter has a range, and every other integer parameter has its `fixed` value. `conditions` are further
    inequalities on the free parameters, which the model's declarations need or which it states with `Assume`.
    """

    free: tuple[ParameterRange, ...] = ()
    fixed: tuple[tuple[str, int], ...] = ()
    conditions: tuple[str, ...] = ()
    capped: tuple[str, ...] = field(default=(), compare=False, repr=False)
    """The free parameters that are limited by more than lower bounds and relations to other free parameters."""
    limits: tuple[ScopeLimit, ...] = field(default=(), compare=False, repr=False)
    """The limits that do not depend on a free parameter."""

    @property
    def fixed_nodes(self) -> tuple[ScopeLimit, ...]:
        """The node types that have only one size."""
        return tuple(limit for limit in self.limits if limit.kind == "nodes")

    @property
    def names(self) -> tuple[str, ...]:
        """The names of the free parameters."""
        return tuple(entry.name for entry in self.free)

    @property
    def restrictions(self) -> tuple[str, ...]:
        """The conditions that keep the proof from covering all values of the free parameters."""
        return (*(str(entry) for entry in self.free if entry.is_restricted), *self.conditions)

    @property
    def is_restricted(self) -> bool:
        return bool(self.restrictions)

    @property
    def is_any_size(self) -> bool:
        """True if the proof covers all values of every integer parameter, and all sizes of every node type."""
        is_limited = self.fixed or self.fixed_nodes or self.is_restricted
        return any(entry.is_node_count for entry in self.free) and not is_limited


@dataclass(frozen=True)
class AtomicSteps:
    """The steps inside which a crash could matter, but was not explored. It is falsy if there are none.

    `names` are the actions that may write lasting state after a send, but stayed atomic. `is_all` is True on a reliable
    network, where a crash before a send differs from the loss of its message in any step.
    """

    names: tuple[str, ...] = ()
    is_all: bool = False

    def __bool__(self) -> bool:
        return self.is_all or bool(self.names)

    def describe(self) -> str:
        """Return a clause that follows "assumes that"."""
        if self.is_all:
            return "every step is atomic (the network is reliable)"
        return f"no crash interrupts {join_names(self.names)}"
