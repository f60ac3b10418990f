"""The accidents of a run, as a list of numbers: how much longer each thing takes than on a quiet machine, and what else
goes wrong.

A run is a function of this list. Nought always stands for "no accident", so that a list with more noughts is a simpler
run, and any failure is shrunk in the same way.
"""

from __future__ import annotations

import random
from bisect import bisect_right
from collections.abc import Callable, Sequence

PAUSES = (0.0, 0.001, 0.01, 0.1, 1.0, 10.0, 100.0)
"""How much longer something may take, in seconds."""
RATES = (0.02, 0.1, 0.3)
"""How often something takes longer. Each run has one of these, as in FoundationDB's simulation."""
MOST_CHANCES = 200
"""After so many things, or ten times as many as on a quiet day, nothing takes longer by chance: who then goes on for
ever does so in peace."""

SMALL = 10
"""Accidents up to this number are simpler than those behind them."""


class Accidents:
    """Those of one run: first the ones that are given, then random ones if there is a `seed`, then none."""

    def __init__(
        self,
        given: Sequence[int] = (),
        seed: str | None = None,
        *,
        longest: float = PAUSES[-1],
        chances: int = 0,
        moments: int = 0,
        heard: Callable[[], None] | None = None,
    ) -> None:
        """Nothing takes more than `longest` seconds longer. Where a run has but few `chances`, it has one accident on
        average. A thread can be interrupted at about so many `moments`. `heard` is called at each chance."""
        self.moments = moments
        self._last = max(MOST_CHANCES, 10 * chances)
        self._heard = heard
        self._pauses = [0.0, *(seconds for seconds in PAUSES[1:] if seconds <= longest)]
        self._given = list(given)
        self._dice = None if seed is None else random.Random(seed)
        self._rate = 0.0 if self._dice is None else max(self._dice.choice(RATES), 1 / max(2, chances or 100))
        self.taken: list[int] = []
        self.told: list[str] = []

    def longer(self, what: str, most: float | None = None) -> float:
        """How much longer this takes, in seconds; `most` of them."""
        pauses = self._pauses
        count = (len(pauses) if most is None else bisect_right(pauses, most)) - 1
        return pauses[self.one_of(count, lambda n: f"{what} takes {pauses[n]:g} s longer")]

    def one_of(self, count: int, told: Callable[[int], str], usual: int | None = None) -> int:
        """Which of `count` accidents happens, counted from 1; 0 if none does. `told` puts it into words. If only the
        first ones are `usual`, chance picks one of them every other time."""
        if not count:
            return 0
        if self._heard is not None:
            self._heard()
        number = len(self.taken)
        choice = 0
        if number < len(self._given):
            choice = min(self._given[number], count)
        elif self._dice is not None and number < self._last:
            usual, rate = (count, self._rate) if usual is None else (usual, 0.5)
            choice = self._dice.randrange(1, usual + 1) if usual and self._dice.random() < rate else 0
        self.taken.append(choice)
        if choice and (what := told(choice)):
            self.told.append(what)
        return choice


def shrink(accidents: Sequence[int], fails: Callable[[list[int]], bool]) -> list[int]:
    """The fewest and smallest accidents with which a run still `fails`."""
    found = trimmed(accidents)
    size = len(found)
    while size:
        start = 0
        while start < len(found):
            part = found[start : start + size]
            without = [*found[:start], *[0] * len(part), *found[start + size :]]
            shorter = [*found[:start], *found[start + size :]]
            simpler = next((one for one in (without, shorter) if any(part) and fails(one)), None)
            found = found if simpler is None else simpler
            start += size
        size //= 2
    for number, choice in enumerate(found):
        smaller = ([*found[:number], less, *found[number + 1 :]] for less in range(1, min(choice, SMALL)))
        found = next((one for one in smaller if fails(one)), found)
    return trimmed(found)


def trimmed(accidents: Sequence[int]) -> list[int]:
    """Without the noughts at the end, which say nothing."""
    found = list(accidents)
    while found and not found[-1]:
        found.pop()
    return found
