"""What must have happened though nobody reported it."""

from __future__ import annotations

from dataclasses import dataclass

from quorate.language.state import Transition


@dataclass(frozen=True)
class UnreportedStep:
    """A step that nobody reported, taken between two lines of a log; `after` is 0 before the first one."""

    step: Transition
    after: int
    before: int


@dataclass(frozen=True)
class Story:
    """The fewest `steps` that have to be added to so many `events` of a log, to make them possible. `ends` is the line
    that no story explains; None if there is none."""

    steps: tuple[UnreportedStep, ...]
    events: int
    ends: int | None = None
