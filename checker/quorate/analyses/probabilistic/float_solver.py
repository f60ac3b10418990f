"""The equations whose solution is how likely, or how long: solved in floating point, with an error that is proved.

Let F(x) be what the equations make of a guess x, and w a vector with w >= 1 + Q w, where Q has the chances of whatever
choices are made. If F(x) and x differ by d at most, the solution lies between x - d w and x + d w: F makes both of them
better (Hartmanns and Kaminski, Optimistic value iteration, 2020, have the argument for the upper one). So it does not
matter how x and w were found, and d has room for the rounding of the sums.
"""

from __future__ import annotations

import copy

import numpy as np

from quorate.analyses.probabilistic.mdp import DecisionProcess, Floats, Ints, Schedule, Subset, decide

PRECISION = 1e-10
"""How far apart the two bounds should be at most; relative to the solution where that is above 1."""
PATIENCE = 256
"""The rounds of iteration after which the equations are solved directly, for the choices that seem best."""
MOST_DIRECT = 20_000
"""The most equations that are solved directly: with more, the factors may not fit into memory."""
MOST_ROUNDS = 20_000
EPSILON = float(np.finfo(float).eps)


class Equations:
    """x[s] = the least, greatest or mean value of a choice c of state s, which is gains[c] + the mean of x behind it.

    They are for the states `inside`, each of which has a choice, and every way to choose leads out of these in the end.
    `gains` are those of all choices; nothing comes behind a choice that is not `followed`.
    """

    def __init__(
        self, process: DecisionProcess, inside: Subset, gains: Floats, followed: Subset, schedule: Schedule
    ) -> None:
        from scipy.sparse import csr_array

        self.schedule = schedule
        rows = np.flatnonzero(inside[process.owner])
        self.starts = np.flatnonzero(np.diff(process.owner[rows], prepend=-1))
        self.gains, self.shares = gains[rows], process.shares[rows]
        chances = process.chances[rows][:, np.flatnonzero(inside)]
        if not followed.all():
            chances = csr_array(chances.multiply(followed[rows][:, None]))
            chances.eliminate_zeros()
        self.chances = csr_array(chances)
        longest = int(np.diff(process.chances.indptr).max(initial=0)) + int(np.diff(self.starts).max(initial=1))
        self.rounding = 2 * EPSILON * (longest + 4)

    def bounds(self) -> tuple[Floats, Floats]:
        """Two vectors between which the solution lies. Where no end is in sight, they are infinitely far apart."""
        if not len(self.starts):
            return np.zeros(0), np.zeros(0)
        lives = self._lives()
        if lives is None:
            unknown = np.full(len(self.starts), np.inf)
            return -unknown, unknown
        found, error = self._solved(self.gains, PRECISION / float(lives.max()), self.schedule)
        room = error + self.rounding * (float(np.abs(found).max()) + float(np.abs(self.gains).max()))
        return found - room * lives, found + room * lives

    def bounds_from_below(self) -> tuple[Floats, Floats]:
        """The same where a run can be kept inside for ever, though at a price that nobody pays who wants little."""
        low = np.zeros(len(self.starts))
        for _ in range(MOST_ROUNDS):
            values = self.gains + self.chances @ low
            # rounded down, each round is still below the solution
            better = decide(values, self.starts, self.shares, self.schedule) * (1 - self.rounding)
            step, low = float((better - low).max()), np.maximum(low, better)
            if step <= PRECISION / PATIENCE:
                break
        chosen = best_choices(values, self.starts, self.schedule)
        # to keep to the choices that seem best costs no less than the solution
        kept = copy.copy(self)
        kept.schedule, kept.starts, kept.shares = Schedule.UNIFORM, np.arange(len(chosen)), np.ones(len(chosen))
        kept.chances, kept.gains = self.chances[chosen], self.gains[chosen]
        return low, kept.bounds()[1]

    def choices(self, guess: Floats) -> Ints:
        """The choice of each state that is best if the solution is this, by its place among those inside."""
        if self.schedule is Schedule.UNIFORM or not len(guess):
            return self.starts
        return best_choices(self.gains + self.chances @ guess, self.starts, self.schedule)

    def _lives(self) -> Floats | None:
        """The vector w: about twice the steps that a run can stay inside on average; None if none is found."""
        longest = Schedule.UNIFORM if self.schedule is Schedule.UNIFORM else Schedule.GREATEST
        found, error = self._solved(np.ones(len(self.gains)), 0.25, longest)
        return 2 * found if error + self.rounding * (1 + float(found.max())) <= 0.5 else None

    def _solved(self, gains: Floats, wanted: float, schedule: Schedule) -> tuple[Floats, float]:
        """A guess, and by how much the equations differ from it."""
        guess = np.zeros(len(self.starts))
        for number in range(1, MOST_ROUNDS + 1):
            values = gains + self.chances @ guess
            better = decide(values, self.starts, self.shares, schedule)
            error = float(np.abs(better - guess).max())
            if error <= max(wanted, self.rounding * float(np.abs(better).max())):
                break
            is_stuck = number % PATIENCE == 0 and len(guess) <= MOST_DIRECT
            guess = self._direct(values, gains, schedule) if is_stuck else better
        return guess, error

    def _direct(self, values: Floats, gains: Floats, schedule: Schedule) -> Floats:
        """The solution if each state keeps to the choice with the best of these values."""
        from scipy.sparse import csr_array, eye_array
        from scipy.sparse.linalg import spsolve

        count = len(self.starts)
        if schedule is Schedule.UNIFORM:
            ends = np.append(self.starts, len(values))
            choose = csr_array((self.shares, np.arange(len(values)), ends), (count, len(values)))
        else:
            chosen = best_choices(values, self.starts, schedule)
            choose = csr_array((np.ones(count), chosen, np.arange(count + 1)), (count, len(values)))
        matrix = (eye_array(count) - choose @ self.chances).tocsc()
        solution: Floats = np.atleast_1d(spsolve(matrix, choose @ gains))
        return solution


def best_choices(values: Floats, starts: Ints, schedule: Schedule) -> Ints:
    """The first choice of each state that has its best value."""
    best = decide(values, starts, values, schedule)
    counts = np.diff(starts, append=len(values))
    places = np.where(values == np.repeat(best, counts), np.arange(len(values)), len(values))
    chosen: Ints = np.minimum.reduceat(places, starts)
    return chosen
