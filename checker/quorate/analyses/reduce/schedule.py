"""The schedule that interleaves the dead-cell analysis with a search, and limits its share of the work.

The search runs first, and pauses between levels to give the analysis a turn. All turns together take at most
`FREE_SECONDS`, plus `SHARE` of the search's time so far, plus a capped advance if the search is forecast to be long.

All times here are nominal: they are computed from counts of steps and of z3's resource units, and not measured. The
rules in use, and so the state counts, therefore do not depend on the machine's speed or load.
"""

import math
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import pairwise
from typing import TYPE_CHECKING

from quorate.host.deadline import Deadline, DeadlineExceeded
from quorate.search.bfs import BreadthFirstSearch
from quorate.search.symmetry.reduction import MIN_STATES_FOR_SMT

if TYPE_CHECKING:
    from quorate.analyses.reduce.dead_cells.sweep import DeadCellAnalysis

UNITS_PER_SECOND = 3_000_000
"""The resource units of the analysis in one nominal second."""
STEP_SECONDS = 40e-9
WORD_SECONDS = 15e-9
"""The nominal time of one step is `STEP_SECONDS`, plus this for each word of a state."""
CANONICALIZATION_FACTOR = 3
"""The factor by which symmetry reduction slows a step."""
SHARE = 0.15
"""The time that the analysis earns per second of search."""
FREE_SECONDS = 0.2
"""The time that the analysis starts with."""
ADVANCE_SHARE = 0.1
"""The time that the analysis may borrow per second that the search is forecast to need, up to its time so far."""
LONG_FORECAST_SECONDS = 300.0
"""The forecast that earns the whole advance at once. Early forecasts of short searches can be 50 times too long."""
MAX_ADVANCE_SECONDS = 5.0
"""The limit on that advance, which is lost if a violation ends the search early. It doubles once a rule is proved.

A candidate rule that needs more time is interrupted. It is tried again once twice the lost time is available.
"""
MIN_TURN_SECONDS = 0.5
"""The shortest turn in which the analysis can make progress."""
RESTART_SECONDS = 2.0
"""The time that a restart spends on compilation."""
RESTART_FACTOR = 3.0
"""The least ratio of the forecast time to the time that a restart discards. New rules may save nothing."""
MIN_SLOWDOWN = 0.97
"""The largest factor by which the forecast multiplies the growth rate from one level to the next."""
MAX_FORECAST_LEVELS = 100


class RestartWithRules(Exception):  # noqa: N818 - a control-flow signal, not an error
    """A signal to abandon a search for one that uses the rules proved since it started."""


class SweepSchedule:
    """The account of one analysis over the successive searches of a group.

    `create_analysis` is called at the first turn. No turn is taken before a search has `min_states` states.
    """

    def __init__(self, create_analysis: Callable[[], DeadCellAnalysis], min_states: int) -> None:
        self._create_analysis = create_analysis
        self._min_states = min_states
        self.analysis: DeadCellAnalysis | None = None
        self._search_seconds = 0.0
        self._spent = 0.0
        self._next_turn = MIN_TURN_SECONDS
        self._rules_in_use = 0
        self._search_start = 0.0
        self._expanded = 0

    def attach(self, search: BreadthFirstSearch) -> None:
        """Take turns with a search that uses all rules proved so far. Its `run` may raise RestartWithRules."""
        self._rules_in_use = self._rule_count
        self._search_start = self._search_seconds
        search.on_level = lambda: self._on_level(search)

    @property
    def _rule_count(self) -> int:
        return 0 if self.analysis is None else len(self.analysis.rules)

    def _on_level(self, search: BreadthFirstSearch) -> None:
        if search.stats.expanded == 0:
            self._expanded = 0
            if self.analysis is None:
                # Postpone the optimization of a kernel that the first turn may replace.
                search.start_cpu_time = time.process_time()
        self._search_seconds += (search.stats.expanded - self._expanded) * seconds_per_state(search)
        self._expanded = search.stats.expanded
        # A search that uses symmetry reduction has already been large once. It only needs enough levels to forecast.
        if search.store.count < (self._min_states if search.canonicalizer is None else self._min_states // 10):
            return
        forecast = self._forecast_seconds(search)
        # Rules are of no use to a search that ends before a restart would pay off.
        if forecast < RESTART_SECONDS + RESTART_FACTOR * (self._search_seconds - self._search_start):
            return
        self._offer_turn(search, forecast)
        if self._rule_count > self._rules_in_use:
            # The first rule raises the allowance. Using it now can save a second restart.
            self._offer_turn(search, forecast)
            raise RestartWithRules

    def _offer_turn(self, search: BreadthFirstSearch, forecast: float) -> None:
        max_advance = MAX_ADVANCE_SECONDS * (2 if self._rule_count else 1)
        is_long = forecast >= LONG_FORECAST_SECONDS
        advance = max_advance if is_long else min(ADVANCE_SHARE * forecast, self._search_seconds)
        allowance = FREE_SECONDS + SHARE * self._search_seconds + min(max_advance, advance)
        credit = allowance - self._spent
        if credit >= self._next_turn and not (self.analysis and self.analysis.is_finished):
            self._take_turn(search, credit)

    def _take_turn(self, search: BreadthFirstSearch, seconds: float) -> None:
        search.expander.pause()
        time_left = search.limits.time_left(time.perf_counter() - search.start_time)
        start = time.process_time()
        self.analysis = self.analysis or self._create_analysis()
        # At the user's time limit, the search stops too.
        with suppress(DeadlineExceeded):
            self.analysis.advance(Deadline(time_left, search.interrupted), seconds * UNITS_PER_SECOND)
        self._spent = self.analysis.spent_units / UNITS_PER_SECOND
        search.start_cpu_time += time.process_time() - start
        # An interrupted candidate starts over, so its next turn must be longer.
        self._next_turn = max(MIN_TURN_SECONDS, 2 * self.analysis.lost_units / UNITS_PER_SECOND)

    def _forecast_seconds(self, search: BreadthFirstSearch) -> float:
        """Estimate the time that the search still needs, unless it finds a violation."""
        finder = search.symmetry_finder
        if finder is not None and finder.is_pending and finder.threshold <= MIN_STATES_FOR_SMT:
            # Symmetry reduction may be about to remove most of the states.
            return 0.0
        sizes = [end - begin for begin, end in pairwise((0, *search.level_ends[-6:]))][-5:]
        return seconds_per_state(search) * forecast_states(sizes)


def seconds_per_state(search: BreadthFirstSearch) -> float:
    """Return the nominal time to expand one stored state. Call this between levels, where the counts are exact."""
    steps = search.generated / max(1, sum(search.level_sizes))
    seconds = steps * (STEP_SECONDS + WORD_SECONDS * search.store.words)
    return seconds if search.canonicalizer is None else CANONICALIZATION_FACTOR * seconds


def forecast_states(sizes: Sequence[int]) -> float:
    """Estimate the number of states in the last of these BFS levels and in all later ones.

    Level sizes usually follow a bell curve, so the growth rate is assumed to keep falling as it did recently. Rates are
    taken over two levels, because requests and replies make the sizes alternate.
    """
    size = total = float(sizes[-1])
    if len(sizes) < 5:
        return total
    growth = math.sqrt(sizes[-1] / sizes[-3])
    earlier_growth = math.sqrt(sizes[-3] / sizes[-5])
    slowdown = min(MIN_SLOWDOWN, math.sqrt(growth / earlier_growth))
    for _ in range(MAX_FORECAST_LEVELS):
        growth *= slowdown
        size *= growth
        total += size
    return total
