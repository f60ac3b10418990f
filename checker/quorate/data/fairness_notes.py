"""The notes of a liveness counterexample about the steps that it starves, and the effect of more fairness."""

from dataclasses import dataclass
from typing import Literal

from quorate.data.fieldless import Fieldless


@dataclass(frozen=True)
class StarvedSteps:
    """Steps or actions that a counterexample never takes although they are enabled. `where` says when they are enabled:
    in the last state, throughout the loop, or in part of it."""

    names: tuple[str, ...]
    where: Literal["at the end", "always", "again and again"]


@dataclass(frozen=True)
class SuggestedFairness:
    """Additional fairness that would rule out every counterexample and lead to `verdict`. `changes` pairs each
    declaration with the actions that need it."""

    changes: tuple[tuple[str, tuple[str, ...]], ...]
    verdict: Literal["holds", "holds within bounds"]
    assumption: str = ""


class FailsUnderAnyFairness(Fieldless):
    """A property that fails under any fairness assumption on the actions."""


FairnessNote = StarvedSteps | SuggestedFairness | FailsUnderAnyFairness
