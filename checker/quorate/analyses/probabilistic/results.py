"""What `how_likely` answers: numbers with their bounds. Plain data, for reports."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from fractions import Fraction

from quorate.data.renderer_hook import Shown
from quorate.data.trace import Trace
from quorate.data.verdict import Cut, Inconclusive


@dataclass(frozen=True)
class Estimate:
    """A number that lies between `low` and `high`. `exact` is the number itself, where it is known."""

    low: float
    high: float
    exact: Fraction | None = None


@dataclass(frozen=True)
class Answer:
    """The answer to one question of a model.

    `kind` is "chance" or "expected"; `counted` names what counts, and is empty for steps of all kinds; `within` is how
    many of them there may be, or None. The number is between `least` and `greatest`, whoever acts next.
    `curve` has the same two numbers for how likely it has come true when 0, 1, 2, ... of what counts have happened.
    `never` says that the condition is true in none of the states found. `run` is the likeliest way to one in which it
    is, with its chance, if that was asked for.
    """

    name: str
    kind: str
    doc: str
    counted: str
    within: int | None
    least: Estimate
    greatest: Estimate
    never: bool
    curve: tuple[tuple[Estimate, Estimate], ...] = ()
    run: tuple[Trace, float] | None = None

    def by(self, chance: float) -> int | None:
        """How many have to happen until it has come true with at least this chance, whoever acts next; None if more
        than the curve has."""
        return next((number for number, (least, _) in enumerate(self.curve) if least.low >= chance), None)


@dataclass(frozen=True, repr=False)
class ChanceResult(Shown):
    """The answers to the questions of a model, in the order of its text. `result["all_know"]` is the one to `all_know`.

    `schedule` is "free" (somebody decides who acts next) or "uniform" (that is chance too). `cuts` are the bounds that
    limited the search and `stopped` is why it ended before its end: both make the answers less precise.
    """

    model: str
    parameters: Mapping[str, int | bool | str]
    schedule: str
    answers: tuple[Answer, ...]
    states: int
    steps: int
    cuts: tuple[Cut, ...]
    stopped: Inconclusive | None
    seconds: float

    def __getitem__(self, name: str) -> Answer:
        """The answer to the question with a name. Raises KeyError."""
        for answer in self.answers:
            if answer.name == name:
                return answer
        raise KeyError(name)
