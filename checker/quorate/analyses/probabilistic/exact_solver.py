"""The solution of small systems of equations as fractions: of the choices that seem best, then proved to be best."""

from __future__ import annotations

from collections.abc import Sequence
from fractions import Fraction
from typing import TypeAlias

import numpy as np

from quorate.analyses.probabilistic.mdp import DecisionProcess, Ints, Schedule, Subset

MOST_WORK = 200_000
"""The most additions of fractions for one solution."""

Row: TypeAlias = dict[int, Fraction]
"""How likely each other state comes next."""


class TooMuchError(Exception):
    """The fractions would take too long, or there is no single solution."""


class _ExactSolver:
    def __init__(self) -> None:
        self.work = 0

    def solve(self, rows: Sequence[Row], gains: Sequence[Fraction]) -> list[Fraction]:
        """The x with x[s] = gains[s] + the mean of x by rows[s]. Raises TooMuchError."""
        # each state is expressed by those that come later; those that it leads to come first, if there are no loops
        order = _postorder(rows)
        place = {state: number for number, state in enumerate(order)}
        made: dict[int, tuple[Row, Fraction]] = {}
        for state in order:
            row, gain = dict(rows[state]), gains[state]
            while earlier := [other for other in row if place[other] < place[state]]:
                other = min(earlier, key=place.__getitem__)
                factor = row.pop(other)
                known, constant = made[other]
                gain += factor * constant
                self.count(1 + len(known))
                for target, chance in known.items():
                    row[target] = row.get(target, Fraction(0)) + factor * chance
            stay = 1 - row.pop(state, Fraction(0))
            if not stay:
                raise TooMuchError
            made[state] = {target: chance / stay for target, chance in row.items()}, gain / stay
        found: dict[int, Fraction] = {}
        for state in reversed(order):
            row, gain = made[state]
            self.count(len(row))
            found[state] = gain + sum(chance * found[target] for target, chance in row.items())
        return [found[state] for state in range(len(rows))]

    def count(self, steps: int) -> None:
        self.work += steps
        if self.work > MOST_WORK:
            raise TooMuchError


def solution(
    process: DecisionProcess, inside: Subset, parts: Ints, schedule: Schedule, chosen: Ints
) -> list[Fraction] | None:
    """The solution of the equations for the states inside, one after the other; None if that takes too long.

    `parts` are the gains of all choices, in parts of their totals. `chosen` are choices to begin with, one a state, by
    their places among those inside. They are made better until none can be (Howard's policy iteration).
    """
    number = np.cumsum(inside) - 1
    places = np.flatnonzero(inside[process.owner])
    rows: list[Row] = []
    for place in places.tolist():
        begin, end, total = (int(x) for x in (*process.weights.indptr[place : place + 2], process.totals[place]))
        targets, weights = process.weights.indices[begin:end], process.weights.data[begin:end]
        pairs = zip(number[targets].tolist(), weights.tolist(), inside[targets].tolist(), strict=True)
        rows.append({target: Fraction(weight, total) for target, weight, kept in pairs if kept})
    gains = [Fraction(int(parts[place]), int(process.totals[place])) for place in places]
    owner = number[process.owner[places]].tolist()
    try:
        if schedule is Schedule.UNIFORM:
            return _ExactSolver().solve(*_mixed(rows, gains, owner, process.rates[places].tolist()))
        return _best(rows, gains, owner, chosen.tolist(), 1 if schedule is Schedule.GREATEST else -1)
    except TooMuchError:
        return None


def _mixed(
    rows: Sequence[Row], gains: Sequence[Fraction], owner: Sequence[int], rates: Sequence[int]
) -> tuple[list[Row], list[Fraction]]:
    """The rows and gains of states whose choices are as likely as their rates say."""
    count = owner[-1] + 1
    sums, mixed, gained = [0] * count, [Row() for _ in range(count)], [Fraction(0)] * count
    for state, rate in zip(owner, rates, strict=True):
        sums[state] += rate
    for row, gain, state, rate in zip(rows, gains, owner, rates, strict=True):
        share = Fraction(rate, sums[state])
        gained[state] += share * gain
        for target, chance in row.items():
            mixed[state][target] = mixed[state].get(target, Fraction(0)) + share * chance
    return mixed, gained


def _best(
    rows: Sequence[Row], gains: Sequence[Fraction], owner: Sequence[int], chosen: list[int], sign: int
) -> list[Fraction]:
    solver = _ExactSolver()
    while True:
        found = solver.solve([rows[choice] for choice in chosen], [gains[choice] for choice in chosen])
        before, values = list(chosen), [sign * value for value in found]
        for choice, state in enumerate(owner):
            solver.count(len(rows[choice]))
            value = sign * (gains[choice] + sum(chance * found[to] for to, chance in rows[choice].items()))
            if value > values[state]:
                values[state], chosen[state] = value, choice
        if chosen == before:
            return found


def _postorder(rows: Sequence[Row]) -> list[int]:
    """All states, each behind those that it leads to, as far as there are no loops."""
    order: list[int] = []
    seen: set[int] = set()
    for root in range(len(rows)):
        if root in seen:
            continue
        seen.add(root)
        path = [(root, iter(rows[root]))]
        while path:
            state, targets = path[-1]
            following = next((target for target in targets if target not in seen), None)
            if following is None:
                path.pop()
                order.append(state)
            else:
                seen.add(following)
                path.append((following, iter(rows[following])))
    return order
