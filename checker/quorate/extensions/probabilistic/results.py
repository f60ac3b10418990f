"""The results of `how_likely`, as plain data for reports."""

from collections.abc import Mapping
from dataclasses import dataclass
from fractions import Fraction

from quorate.data.property_kinds import PropertyKind
from quorate.data.renderer_hook import Renderable
from quorate.data.trace import Trace
from quorate.data.verdict import Cut, Inconclusive


@dataclass(frozen=True)
class Estimate:
    """A number guaranteed to be between `low` and `high`. `exact` is its exact value, if known."""

    low: float
    high: float
    exact: Fraction | None = None


@dataclass(frozen=True)
class Answer:
    """The result for one `@chance` or `@expected` property.

    `kind` is "chance" or "expected". `counted` names the steps that are counted (empty for all steps), and `within` is
    the limit on their number, or None. `least` and `greatest` are the minimum and maximum over all schedulers.
    `curve[n]` is the minimum and maximum probability of reaching the goal within n counted steps. `never` is True if no
    explored state satisfies the goal. `run` is the most probable trace to the goal and its probability, if requested.
    """

    name: str
    kind: PropertyKind
    doc: str
    counted: str
    within: int | None
    least: Estimate
    greatest: Estimate
    never: bool
    curve: tuple[tuple[Estimate, Estimate], ...] = ()
    run: tuple[Trace, float] | None = None

    def by(self, chance: float) -> int | None:
        """Return the fewest counted steps that reach the goal with probability at least `chance` under every scheduler,
        or None if `curve` ends before that."""
        return next((number for number, (least, _) in enumerate(self.curve) if least.low >= chance), None)


@dataclass(frozen=True, repr=False)
class ChanceResult(Renderable):
    """The answers to a model's probabilistic properties, in source order. Index by name: `result["all_know"]`.

    `schedule` is "free" (the next action is nondeterministic) or "uniform" (it is random). `cuts` are the bounds that
    pruned the search, and `stopped` is the reason it ended early. Both make the answers less precise.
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
        """Return the answer for the named property. Raises KeyError if there is none."""
        for answer in self.answers:
            if answer.name == name:
                return answer
        raise KeyError(name)
