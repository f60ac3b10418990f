"""Choice sequences: the delays and faults of one run, encoded as a list of integers, and its preemptions.

A run is a deterministic function of both. Zero always means "no perturbation", so a list with more zeros is a
simpler run and one shrinker works for every failure.
"""

import random
from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from quorate.extensions.conformance.simulation.preemption_pool import (
    MAX_PREEMPTION_DELAY,
    Preemption,
    PreemptionPool,
)
from quorate.extensions.conformance.simulation.switch_points import SwitchPoint

DELAYS = (0.0, 0.001, 0.01, 0.1, 1.0, 10.0, 100.0)
"""The extra delays that can be injected into an operation, in seconds."""
RATES = (0.02, 0.1, 0.3)
"""Probabilities of perturbing a choice point. Each run draws one, as in FoundationDB's simulation."""
MAX_RANDOM_CHOICES = 200
"""Random perturbations stop after this many choice points, or after ten times as many as an unperturbed run has if that
is more. A run that still does not terminate cannot blame them."""

SHRINK_VALUE_LIMIT = 10
"""The shrinker only tries replacement values below this limit."""
MAX_SINGLE_DELAYS = 20
"""The number of choice points at which the shrinker tries a delay in place of preemptions."""
MAX_SHRINK_DRAWS = 200
"""The number of random attempts to replace many preemptions with one or two."""
RESERVED_CHOICES = 2
"""The positions in which earlier releases stored preemptions. Skipping them keeps their other schedules valid."""


class Schedule(NamedTuple):
    """The perturbations that determine a run."""

    choices: Sequence[int] = ()
    preemptions: Sequence[Preemption] = ()


class ChoiceSequence:
    """The choices of one run: a fixed prefix, then random choices if there is a `seed`, then zeros."""

    def __init__(
        self,
        prefix: Sequence[int] = (),
        seed: str | None = None,
        *,
        max_delay: float = DELAYS[-1],
        choice_points: int = 0,
        preemptions: Sequence[Preemption] = (),
        pool: PreemptionPool | None = None,
        on_choice: Callable[[], None] | None = None,
    ) -> None:
        """Create a sequence whose delays are at most `max_delay` seconds.

        `choice_points` is an estimate from an earlier run. With few choice points, the rate is raised
        to one perturbation per run on average. `on_choice` is called at every choice point.
        """
        self.pool = pool or PreemptionPool()
        self._planned = {preemption[:3]: preemption for preemption in preemptions}
        self.preemptions: list[Preemption] = []
        """The planned preemptions that the run has reached."""
        self.has_obsolete_preemption = False
        self._random_limit = max(MAX_RANDOM_CHOICES, 10 * choice_points)
        self._on_choice = on_choice
        self._delays = [0.0, *(seconds for seconds in DELAYS[1:] if seconds <= max_delay)]
        self._prefix = list(prefix)
        self._rng = None if seed is None else random.Random(seed)
        self._rate = 0.0 if self._rng is None else max(self._rng.choice(RATES), 1 / max(2, choice_points or 100))
        self.values: list[int] = []
        self.descriptions: list[str] = []

    @property
    def schedule(self) -> Schedule:
        """The schedule that repeats the run so far."""
        return Schedule(strip_trailing_zeros(self.values), tuple(self.preemptions))

    def skip_reserved_choices(self) -> None:
        """Pass the reserved positions, which precede the start of the first thread."""
        if self._on_choice is not None:
            self._on_choice()
        index = len(self.values)
        self.has_obsolete_preemption = any(self._prefix[index : index + RESERVED_CHOICES])
        self.values += [0] * RESERVED_CHOICES

    def choose_preemption(self, thread: int, point: SwitchPoint, occurrence: int) -> float:
        """Return the seconds for which the schedule preempts a thread at this occurrence of `point`, or 0."""
        preemption = self._planned.get((thread, point.location, occurrence))
        if preemption is None:
            return 0.0
        if self._on_choice is not None:
            self._on_choice()
        self.preemptions.append(preemption)
        self.descriptions.append(f"{point.label} is preempted for {preemption.seconds:g} s")
        return preemption.seconds

    def choose_delay(self, operation: str, max_delay: float | None = None) -> float:
        """Choose an extra delay for `operation`, in seconds and at most `max_delay`."""
        delays = self._delays
        count = (len(delays) if max_delay is None else bisect_right(delays, max_delay)) - 1
        return delays[self.choose(count, lambda n: f"{operation} takes {delays[n]:g} s longer")]

    def choose(self, count: int, describe: Callable[[int], str]) -> int:
        """Choose one of `count` perturbations, numbered from 1, or 0 for none. `describe` labels it for the report."""
        if not count:
            return 0
        if self._on_choice is not None:
            self._on_choice()
        index = len(self.values)
        choice = 0
        if index < len(self._prefix):
            choice = min(self._prefix[index], count)
        elif self._rng is not None and index < self._random_limit:
            choice = self._rng.randrange(1, count + 1) if self._rng.random() < self._rate else 0
        self.values.append(choice)
        if choice and (description := describe(choice)):
            self.descriptions.append(description)
        return choice


def shrink(schedule: Schedule, fails: Callable[[Schedule], bool]) -> Schedule:
    """Minimize a failing schedule. Preemptions are dropped first, and again once the delays are minimal."""
    fewer = _drop_preemptions(schedule, fails)
    choices = _shrink_choices(fewer.choices, lambda candidate: fails(Schedule(candidate, fewer.preemptions)))
    return fewer if choices == fewer.choices else _drop_preemptions(Schedule(choices, fewer.preemptions), fails)


def simple_schedules(failing: ChoiceSequence) -> Iterator[Schedule]:
    """Yield simple alternatives to a run with preemptions, which often depend on each other and so resist shrinking.

    Single delays come first, because their replay commands survive most edits of the code.
    """
    for index in range(min(len(failing.values), MAX_SINGLE_DELAYS)):
        yield Schedule([*[0] * index, DELAYS.index(MAX_PREEMPTION_DELAY)])
    threads = sorted({preemption.thread for preemption in failing.preemptions})
    for preemption in failing.preemptions:
        for thread in threads:
            yield Schedule((), (Preemption(thread, preemption.location, preemption.occurrence),))
    for i in range(MAX_SHRINK_DRAWS if len(failing.preemptions) > 2 else 0):
        preemptions, _ = failing.pool.draw(f"shrink {i}")
        if 0 < len(preemptions) <= 2:
            yield Schedule((), preemptions)


def _drop_preemptions(schedule: Schedule, fails: Callable[[Schedule], bool]) -> Schedule:
    for dropped in reversed(schedule.preemptions):
        candidate = Schedule(schedule.choices, tuple(kept for kept in schedule.preemptions if kept != dropped))
        schedule = candidate if fails(candidate) else schedule
    return schedule


def _shrink_choices(choices: Sequence[int], fails: Callable[[list[int]], bool]) -> list[int]:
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
