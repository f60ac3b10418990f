"""Unreported steps that were inferred to explain a log."""

from dataclasses import dataclass

from quorate.language.state import Transition


@dataclass(frozen=True)
class UnreportedStep:
    """An inferred step, `after` one log line and `before` the next. `after` is 0 before the first line."""

    step: Transition
    after: int
    before: int


@dataclass(frozen=True)
class LogExplanation:
    """The fewest unreported `steps` that make `event_count` events of a log conform to the model. `unexplained_line` is
    the first line that no inferred steps can explain, or None."""

    steps: tuple[UnreportedStep, ...]
    event_count: int
    unexplained_line: int | None = None
