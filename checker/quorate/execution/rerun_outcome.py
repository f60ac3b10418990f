"""The possible outcomes of replaying a saved counterexample."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import assert_never

from quorate.data.errors import Exit, Span
from quorate.data.reasons.rerun import (
    BlockedReason,
    ResolvedReason,
    UndecidedReason,
    describe_blocked,
    describe_not_reproduced,
    describe_undecided,
)
from quorate.data.trace import Data, Trace
from quorate.data.verdict import Violated, exit_code


@dataclass(frozen=True)
class Still:
    """The outcome that a replayed counterexample still fails, or hits a runtime error. `trace` is the replay."""

    trace: Trace
    name = "still"


@dataclass(frozen=True)
class Blocked:
    """Step `number` can no longer be taken. `trace` is the replayed trace up to that step.

    `reason` describes the obstacle at `span`. `cut` is True if the obstacle is a bound or a state constraint.
    `label`, if set, is displayed instead of `action`.
    """

    trace: Trace
    number: int
    action: str
    arguments: Mapping[str, Data]
    why: BlockedReason
    span: Span | None = None
    cut: bool = False
    label: str = ""
    name = "blocked"

    @property
    def reason(self) -> str:
        """A human-readable description of what blocks the step."""
        return describe_blocked(self.why)


@dataclass(frozen=True)
class Gone:
    """The outcome that a counterexample replays to its end but no longer fails. `reason` describes what changed."""

    trace: Trace
    why: ResolvedReason
    name = "gone"
    __match_args__ = ("trace", "reason")

    @property
    def reason(self) -> str:
        """A human-readable description of why the trace no longer reproduces."""
        return describe_not_reproduced(self.why)


@dataclass(frozen=True)
class Undecided:
    """The replay is inconclusive, for example because an action or property was removed or a bound was reached."""

    why: UndecidedReason
    name = "undecided"
    __match_args__ = ("reason",)

    @property
    def reason(self) -> str:
        """A human-readable description of why the replay is inconclusive."""
        return describe_undecided(self.why)


type RerunOutcome = Still | Blocked | Gone | Undecided


@dataclass(frozen=True)
class Divergence:
    """The first step (`number`, 0 for the initial state) after which `variables` differ from their recorded values."""

    number: int
    variables: tuple[str, ...]


@dataclass(frozen=True)
class Rerun:
    """The result of replaying a recorded trace in the current model. `gained` lists the variables that only the model
    has, and `lost` those that only the trace has. `divergence` is the first difference in the shared ones."""

    recorded: Trace
    outcome: RerunOutcome
    gained: tuple[str, ...] = ()
    lost: tuple[str, ...] = ()
    divergence: Divergence | None = None
    earlier_text: str = ""
    """The earlier text of a shipped model in which the trace was replayed instead, if any."""

    @property
    def exit_code(self) -> Exit:
        """The exit code of the violation if it reproduces, 0 if it does not, and 20 if that is undecided.

        A reachability witness gives 0 if it is still valid, and 20 otherwise. A counterexample to induction that
        reproduces gives 20, as does a trace blocked by a bound. A `diff` trace that is still possible gives 10.
        """
        witness = self.recorded.kind == "reachable"
        match self.outcome:
            case Still(trace) if trace.fault is None and trace.kind in ("reachable", "induction"):
                return Exit.HOLDS if witness else Exit.INCONCLUSIVE
            case Still(trace) if trace.fault is None and trace.kind == "difference":
                return Exit.VACUOUS
            case Still(trace):
                return exit_code(Violated(trace))
            case Blocked(cut=True) | Undecided():
                return Exit.INCONCLUSIVE
            case Blocked() | Gone():
                return Exit.INCONCLUSIVE if witness else Exit.HOLDS
            case _:
                assert_never(self.outcome)
