"""Choice sequences: the delays, faults and preemptions of one run, encoded as a list of integers.

A run is a deterministic function of this list. Zero always means "no perturbation", so a list with more zeros is a
simpler run and one shrinker works for every failure.
"""

from __future__ import annotations

import random
from bisect import bisect_right
from collections.abc import Callable, Sequence

DELAYS = (0.0, 0.001, 0.01, 0.1, 1.0, 10.0, 100.0)
"""The extra delays that can be injected into an operation, in seconds."""
RATES = (0.02, 0.1, 0.3)
"""Probabilities of perturbing a choice point. Each run draws one, as in FoundationDB's simulation."""
MAX_RANDOM_CHOICES = 200
"""Random perturbations stop after this many choice points, or after ten times as many as an unperturbed run has if that
is more. A run that still does not terminate cannot blame them."""

SHRINK_VALUE_LIMIT = 10
"""The shrinker only tries replacement values below this limit."""


class ChoiceSequence:
    """The choices of one run: a fixed prefix, then random choices if there is a `seed`, then zeros."""

    def __init__(
        self,
        prefix: Sequence[int] = (),
        seed: str | None = None,
        *,
        max_delay: float = DELAYS[-1],
        choice_points: int = 0,
        preemption_points: int = 0,
        on_choice: Callable[[], None] | None = None,
    ) -> None:
        """Create a sequence whose delays are at most `max_delay` seconds.

        `choice_points` and `preemption_points` are estimates from an earlier run. With few choice points, the rate is
        raised to one perturbation per run on average. `on_choice` is called at every choice point.
        """
        self.preemption_points = preemption_points
        self._random_limit = max(MAX_RANDOM_CHOICES, 10 * choice_points)
        self._on_choice = on_choice
        self._delays = [0.0, *(seconds for seconds in DELAYS[1:] if seconds <= max_delay)]
        self._prefix = list(prefix)
        self._rng = None if seed is None else random.Random(seed)
        self._rate = 0.0 if self._rng is None else max(self._rng.choice(RATES), 1 / max(2, choice_points or 100))
        self.values: list[int] = []
        self.descriptions: list[str] = []

    def choose_delay(self, operation: str, max_delay: float | None = None) -> float:
        """Choose an extra delay for `operation`, in seconds and at most `max_delay`."""
        delays = self._delays
        count = (len(delays) if max_delay is None else bisect_right(delays, max_delay)) - 1
        return delays[self.choose(count, lambda n: f"{operation} takes {delays[n]:g} s longer")]

    def choose(self, count: int, describe: Callable[[int], str], random_max: int | None = None) -> int:
        """Choose one of `count` perturbations, numbered from 1, or 0 for none. `describe` labels it for the report.

        With `random_max`, a random choice is 0 half of the time and otherwise at most `random_max`.
        """
        if not count:
            return 0
        if self._on_choice is not None:
            self._on_choice()
        index = len(self.values)
        choice = 0
        if index < len(self._prefix):
            choice = min(self._prefix[index], count)
        elif self._rng is not None and index < self._random_limit:
            random_max, rate = (count, self._rate) if random_max is None else (random_max, 0.5)
            choice = self._rng.randrange(1, random_max + 1) if random_max and self._rng.random() < rate else 0
        self.values.append(choice)
        if choice and (description := describe(choice)):
            self.descriptions.append(description)
        return choice


def shrink(choices: Sequence[int], fails: Callable[[list[int]], bool]) -> list[int]:
    """Minimize a failing choice sequence by zeroing or deleting ever smaller chunks, then lowering each value."""
    best = strip_trailing_zeros(choices)
    size = len(best)
    while size:
        start = 0
        while start < len(best):
            chunk = best[start : start + size]
            zeroed = [*best[:start], *[0] * len(chunk), *best[start + size :]]
            deleted = [*best[:start], *best[start + size :]]
            simpler = next((candidate for candidate in (zeroed, deleted) if any(chunk) and fails(candidate)), None)
            best = best if simpler is None else simpler
            start += size
        size //= 2
    for index, choice in enumerate(best):
        smaller = ([*best[:index], value, *best[index + 1 :]] for value in range(1, min(choice, SHRINK_VALUE_LIMIT)))
        best = next((candidate for candidate in smaller if fails(candidate)), best)
    return strip_trailing_zeros(best)


def strip_trailing_zeros(choices: Sequence[int]) -> list[int]:
    stripped = list(choices)
    while stripped and not stripped[-1]:
        stripped.pop()
    return stripped
