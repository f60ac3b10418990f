"""The findings with which an incomplete proof tells the user what to do next."""

from collections.abc import Mapping
from dataclasses import dataclass

from quorate.data.results import FoundLemma
from quorate.data.trace import Data, Trace

ASSUMPTION_NAME = "valid_values"
"""The attribute name of a suggested `Assume`."""


@dataclass(frozen=True)
class MissingLemma:
    """A counterexample to induction that the inferred lemmas do not exclude: `action` breaks `property`.

    The `trace` starts as near to a reachable state as possible, which is its `nearest_state`. `is_unreachable` means
    that a complete search did not reach the start. `skeleton` is Python source for the lemma to write.
    """

    property: str
    action: str
    trace: Trace
    is_unreachable: bool
    skeleton: str
    useful: tuple[FoundLemma, ...] = ()
    """The inferred lemmas that are inductive if the model's own invariants are, and that these need."""
    candidate: FoundLemma | None = None
    """A lemma that excludes the counterexample and holds in all sampled states, but was not proved."""
    queue: str | None = None
    """The FIFO network from which the action receives, if any."""


@dataclass(frozen=True)
class FalseElsewhere:
    """A property that no search violates at the model's parameter values, but one does at these other `values`.

    `assumption` is the source of an `Assume` under which a proof for all values succeeded. Searches of `confirmations`
    other instances that satisfy it found no violation either.
    """

    property: str
    values: Mapping[str, Data]
    trace: Trace
    assumption: str | None = None
    confirmations: int = 0
