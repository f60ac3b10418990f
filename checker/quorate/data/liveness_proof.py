"""What `prove` reports about a liveness property: its verdict, and why the proof succeeded or failed."""

from dataclasses import dataclass
from typing import Literal

from quorate.data.reasons.liveness import LivenessObstacle
from quorate.data.results import PropertyResult
from quorate.data.trace import Trace
from quorate.data.verdict import Proof, Verdict

Trend = Literal["grows", "shrinks", "monotone", "follows"]


@dataclass(frozen=True)
class SettledVariable:
    """A variable that stops changing, wholly or in part (`is_partial`), in every run that violates a property.

    `trend` is "monotone" if the variable's parts move in different directions or never return to a value, and
    "follows" if it changes only together with the variables that settle before it.
    """

    name: str
    trend: Trend
    is_partial: bool = False


@dataclass(frozen=True)
class LivenessExplanation:
    """The steps of a liveness proof, as far as it got.

    `settled` lists the variables in the order in which they stop changing, and `progress` the fair actions that lead to
    the goal. After a failed proof, `obstacles` lists what the proof could not use, and `stuck` may hold one state,
    possibly unreachable, in which the goal is false and no fair step changes anything. After a successful proof,
    `vacuous` is a search result with `cannot_fail`, if the property checks nothing in any instance that was searched.
    """

    settled: tuple[SettledVariable, ...] = ()
    progress: tuple[str, ...] = ()
    obstacles: tuple[LivenessObstacle, ...] = ()
    stuck: Trace | None = None
    vacuous: PropertyResult | None = None


@dataclass(frozen=True)
class LivenessOutcome:
    """The result of an attempt to prove the liveness property `name`. `proof` has its scope, fairness and other
    assumptions. Only a property that was named or is violated (`is_goal`) counts toward the verdict."""

    name: str
    verdict: Verdict
    proof: Proof
    explanation: LivenessExplanation
    is_goal: bool
    assumes_delivery: bool = False
