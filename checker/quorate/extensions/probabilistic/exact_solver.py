"""Exact solution of small MDPs in rational arithmetic, by policy iteration and Gaussian elimination."""

from collections.abc import Sequence
from fractions import Fraction

import numpy as np

from quorate.extensions.probabilistic.mdp import Ints, Mask, MdpScheduler, SparseMdp

MAX_ADDITIONS = 200_000
"""The budget of rational additions for one solution."""

TransitionRow = dict[int, Fraction]
"""The probability of each successor state."""


class NoExactSolutionError(Exception):
    """The work budget is exhausted, or the equations have no unique solution."""


class _RationalSolver:
    def __init__(self) -> None:
        self.work = 0

    def solve(self, rows: Sequence[TransitionRow], rewards: Sequence[Fraction]) -> list[Fraction]:
        """Solve x[s] = rewards[s] + sum(rows[s][t] * x[t]) by Gaussian elimination. Raises NoExactSolutionError."""
        # Express each state in terms of later ones. Postorder puts successors first, except on cycles.
        order = _postorder(rows)
        position = {state: number for number, state in enumerate(order)}
        reduced: dict[int, tuple[TransitionRow, Fraction]] = {}
        for state in order:
            row, reward = dict(rows[state]), rewards[state]
            while earlier := [other for other in row if position[other] < position[state]]:
                other = min(earlier, key=position.__getitem__)
                factor = row.pop(other)
                other_row, constant = reduced[other]
                reward += factor * constant
                self.charge_work(1 + len(other_row))
                for target, weight in other_row.items():
                    row[target] = row.get(target, Fraction(0)) + factor * weight
            leave = 1 - row.pop(state, Fraction(0))
            if not leave:
                raise NoExactSolutionError
            reduced[state] = {target: weight / leave for target, weight in row.items()}, reward / leave
        values: dict[int, Fraction] = {}
        for state in reversed(order):
            row, reward = reduced[state]
            self.charge_work(len(row))
            values[state] = reward + sum(weight * values[target] for target, weight in row.items())
        return [values[state] for state in range(len(rows))]

    def charge_work(self, steps: int) -> None:
        self.work += steps
        if self.work > MAX_ADDITIONS:
            raise NoExactSolutionError


def solve_exactly(
    mdp: SparseMdp, inside: Mask, numerators: Ints, scheduler: MdpScheduler, policy: Ints
) -> list[Fraction] | None:
    """Return the exact values of the states in `inside`, in order, or None if that takes too much work. The reward of
    choice c is `numerators[c] / mdp.totals[c]`. `policy` gives each state's initial choice, as an index into the
    choices inside; Howard's policy iteration improves it until it is optimal."""
    index = np.cumsum(inside) - 1
    choices = np.flatnonzero(inside[mdp.owner])
    rows: list[TransitionRow] = []
    for choice in choices.tolist():
        begin, end, total = (int(x) for x in (*mdp.weights.indptr[choice : choice + 2], mdp.choice_weights[choice]))
        targets, weights = mdp.weights.indices[begin:end], mdp.weights.data[begin:end]
        pairs = zip(index[targets].tolist(), weights.tolist(), inside[targets].tolist(), strict=True)
        rows.append({target: Fraction(weight, total) for target, weight, is_inside in pairs if is_inside})
    rewards = [Fraction(int(numerators[choice]), int(mdp.choice_weights[choice])) for choice in choices]
    owner = index[mdp.owner[choices]].tolist()
    try:
        if scheduler is MdpScheduler.UNIFORM:
            return _RationalSolver().solve(*_induced_markov_chain(rows, rewards, owner, mdp.rates[choices].tolist()))
        return _policy_iteration(rows, rewards, owner, policy.tolist(), 1 if scheduler is MdpScheduler.MAX else -1)
    except NoExactSolutionError:
        return None


def _induced_markov_chain(
    rows: Sequence[TransitionRow], rewards: Sequence[Fraction], owner: Sequence[int], rates: Sequence[int]
) -> tuple[list[TransitionRow], list[Fraction]]:
    """Return the rows and rewards of the Markov chain that picks each choice in proportion to its rate."""
    count = owner[-1] + 1
    sums, mixed, mean_rewards = [0] * count, [TransitionRow() for _ in range(count)], [Fraction(0)] * count
    for state, rate in zip(owner, rates, strict=True):
        sums[state] += rate
    for row, reward, state, rate in zip(rows, rewards, owner, rates, strict=True):
        share = Fraction(rate, sums[state])
        mean_rewards[state] += share * reward
        for target, probability in row.items():
            mixed[state][target] = mixed[state].get(target, Fraction(0)) + share * probability
    return mixed, mean_rewards


def _policy_iteration(
    rows: Sequence[TransitionRow], rewards: Sequence[Fraction], owner: Sequence[int], policy: list[int], sign: int
) -> list[Fraction]:
    solver = _RationalSolver()
    while True:
        solution = solver.solve([rows[choice] for choice in policy], [rewards[choice] for choice in policy])
        previous, best = list(policy), [sign * value for value in solution]
        for choice, state in enumerate(owner):
            solver.charge_work(len(rows[choice]))
            value = sign * (rewards[choice] + sum(p * solution[to] for to, p in rows[choice].items()))
            if value > best[state]:
                best[state], policy[state] = value, choice
        if policy == previous:
            return solution


def _postorder(rows: Sequence[TransitionRow]) -> list[int]:
    order: list[int] = []
    seen: set[int] = set()
    for root in range(len(rows)):
        if root in seen:
            continue
        seen.add(root)
        path = [(root, iter(rows[root]))]
        while path:
            state, targets = path[-1]
            successor = next((target for target in targets if target not in seen), None)
            if successor is None:
                path.pop()
                order.append(state)
            else:
                seen.add(successor)
                path.append((successor, iter(rows[successor])))
    return order
