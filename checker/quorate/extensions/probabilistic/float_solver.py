"""Floating-point value iteration for the Bellman equations of an MDP, with sound error bounds.

Let F be the Bellman operator and w a vector with w >= 1 + Q w for the transition matrix Q of every policy. If F(x) and
x differ by at most d, the solution is between x - d w and x + d w, because F moves both bounds inward (Hartmanns and
Kaminski, Optimistic value iteration, 2020, give the argument for the upper bound). The bounds therefore hold however x
and w were found, and d includes a margin for rounding.
"""

import copy

import numpy as np

from quorate.extensions.probabilistic.mdp import Floats, Ints, Mask, MdpScheduler, SparseMdp, reduce_choices

PRECISION = 1e-10
"""The target width of the bounds: absolute, or relative where the solution exceeds 1."""
DIRECT_SOLVE_INTERVAL = 256
"""The number of iterations between direct solutions of the linear system for the current greedy policy."""
MAX_DIRECT_EQUATIONS = 20_000
"""The largest system that is solved directly. The factors of a larger one may not fit in memory."""
MAX_ITERATIONS = 20_000
EPSILON = float(np.finfo(float).eps)


class BellmanEquations:
    """The equations x[s] = min, max or mean over the choices c of s of (rewards[c] + expected x after c).

    They cover the states `inside`. Each of these must have a choice, and every policy must eventually leave them.
    `rewards` has an entry for every choice of the MDP. A choice that is not `followed` earns its reward and stops.
    """

    def __init__(self, mdp: SparseMdp, inside: Mask, rewards: Floats, followed: Mask, scheduler: MdpScheduler) -> None:
        from scipy.sparse import csr_array

        self.scheduler = scheduler
        rows = np.flatnonzero(inside[mdp.owner])
        self.starts = np.flatnonzero(np.diff(mdp.owner[rows], prepend=-1))
        self.rewards, self.shares = rewards[rows], mdp.choice_probabilities[rows]
        matrix = mdp.probabilities[rows][:, np.flatnonzero(inside)]
        if not followed.all():
            matrix = csr_array(matrix.multiply(followed[rows][:, None]))
            matrix.eliminate_zeros()
        self.matrix = csr_array(matrix)
        max_terms = int(np.diff(mdp.probabilities.indptr).max(initial=0)) + int(np.diff(self.starts).max(initial=1))
        self.rounding = 2 * EPSILON * (max_terms + 4)

    def solve_bounds(self) -> tuple[Floats, Floats]:
        """Return lower and upper bounds on the solution, infinite if the expected number of steps has no bound."""
        if not len(self.starts):
            return np.zeros(0), np.zeros(0)
        steps = self._bound_expected_steps()
        if steps is None:
            infinite = np.full(len(self.starts), np.inf)
            return -infinite, infinite
        values, error = self._value_iteration(self.rewards, PRECISION / float(steps.max()), self.scheduler)
        margin = error + self.rounding * (float(np.abs(values).max()) + float(np.abs(self.rewards).max()))
        return values - margin * steps, values + margin * steps

    def solve_from_below(self) -> tuple[Floats, Floats]:
        """Bound the minimum cost by value iteration from zero. This allows nonterminating policies of infinite cost."""
        low = np.zeros(len(self.starts))
        for _ in range(MAX_ITERATIONS):
            values = self.rewards + self.matrix @ low
            # Rounding down keeps every iterate below the solution.
            updated = reduce_choices(values, self.starts, self.shares, self.scheduler) * (1 - self.rounding)
            change, low = float((updated - low).max()), np.maximum(low, updated)
            if change <= PRECISION / DIRECT_SOLVE_INTERVAL:
                break
        policy = best_choices(values, self.starts, self.scheduler)
        # The cost of any fixed policy is an upper bound on the minimum.
        fixed = copy.copy(self)
        fixed.scheduler, fixed.starts, fixed.shares = MdpScheduler.UNIFORM, np.arange(len(policy)), np.ones(len(policy))
        fixed.matrix, fixed.rewards = self.matrix[policy], self.rewards[policy]
        return low, fixed.solve_bounds()[1]

    def greedy_policy(self, values: Floats) -> Ints:
        """Return each state's best choice given `values`, as an index into the choices of these equations."""
        if self.scheduler is MdpScheduler.UNIFORM or not len(values):
            return self.starts
        return best_choices(self.rewards + self.matrix @ values, self.starts, self.scheduler)

    def _bound_expected_steps(self) -> Floats | None:
        """Return the vector w, about twice the maximum expected steps until exit per state, or None if none is
        found."""
        scheduler = MdpScheduler.UNIFORM if self.scheduler is MdpScheduler.UNIFORM else MdpScheduler.MAX
        steps, error = self._value_iteration(np.ones(len(self.rewards)), 0.25, scheduler)
        return 2 * steps if error + self.rounding * (1 + float(steps.max())) <= 0.5 else None

    def _value_iteration(self, rewards: Floats, tolerance: float, scheduler: MdpScheduler) -> tuple[Floats, float]:
        """Return an approximate solution and its residual in the maximum norm."""
        guess = np.zeros(len(self.starts))
        for iteration in range(1, MAX_ITERATIONS + 1):
            values = rewards + self.matrix @ guess
            updated = reduce_choices(values, self.starts, self.shares, scheduler)
            residual = float(np.abs(updated - guess).max())
            if residual <= max(tolerance, self.rounding * float(np.abs(updated).max())):
                break
            is_slow = iteration % DIRECT_SOLVE_INTERVAL == 0 and len(guess) <= MAX_DIRECT_EQUATIONS
            guess = self._solve_greedy_policy(values, rewards, scheduler) if is_slow else updated
        return guess, residual

    def _solve_greedy_policy(self, values: Floats, rewards: Floats, scheduler: MdpScheduler) -> Floats:
        """Solve the linear system of the policy that picks the best-valued choice in each state."""
        from scipy.sparse import csr_array, eye_array
        from scipy.sparse.linalg import spsolve

        count = len(self.starts)
        if scheduler is MdpScheduler.UNIFORM:
            ends = np.append(self.starts, len(values))
            selector = csr_array((self.shares, np.arange(len(values)), ends), (count, len(values)))
        else:
            policy = best_choices(values, self.starts, scheduler)
            selector = csr_array((np.ones(count), policy, np.arange(count + 1)), (count, len(values)))
        matrix = (eye_array(count) - selector @ self.matrix).tocsc()
        solution: Floats = np.atleast_1d(spsolve(matrix, selector @ rewards))
        return solution


def best_choices(values: Floats, starts: Ints, scheduler: MdpScheduler) -> Ints:
    """Return, for each state, the first choice that attains its optimal value."""
    best = reduce_choices(values, starts, values, scheduler)
    counts = np.diff(starts, append=len(values))
    indices = np.where(values == np.repeat(best, counts), np.arange(len(values)), len(values))
    policy: Ints = np.minimum.reduceat(indices, starts)
    return policy
