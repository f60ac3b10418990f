"""How likely a goal is reached, within how many steps, and how many that takes: for every state, between two bounds.

The `unknown` states are those of which nothing is known, because a limit of the search lies there. They make the lower
bound as low, and the upper one as high, as anything behind them could.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from fractions import Fraction

import numpy as np

from quorate.analyses.probabilistic.exact_solver import solution
from quorate.analyses.probabilistic.float_solver import Equations
from quorate.analyses.probabilistic.mdp import DecisionProcess, Floats, Ints, Schedule, Subset

MOST_EXACT = 5_000
"""The most equations that are solved in fractions too."""


@dataclass(frozen=True)
class Bounds:
    """For each state, the least and the greatest that the value can be; and the value itself for those in `exact`."""

    low: Floats
    high: Floats
    exact: Mapping[int, Fraction] = field(default_factory=dict)


def ever(process: DecisionProcess, goal: Subset, unknown: Subset, schedule: Schedule) -> Bounds:
    """How likely it is that a run ever reaches the goal."""
    every, none = np.ones(len(process.owner), bool), np.zeros(len(process.owner))
    found = _reached(process, goal, none, every, schedule)
    if not unknown.any():
        return found
    return Bounds(found.low, _reached(process, goal | unknown, none, every, schedule).high)


def within(
    process: DecisionProcess, goal: Subset, unknown: Subset, counted: Subset, schedule: Schedule
) -> Iterator[Bounds]:
    """How likely it is that a run reaches the goal before more than 0, 1, 2, ... of the `counted` choices are made."""
    low = high = np.zeros(process.states)
    while True:
        # behind a choice that counts, one less is left
        low = _reached(process, goal, counted * (process.chances @ low), ~counted, schedule).low
        high = _reached(process, goal | unknown, counted * (process.chances @ high), ~counted, schedule).high
        yield Bounds(low, high)


def expected(process: DecisionProcess, goal: Subset, unknown: Subset, counted: Subset, schedule: Schedule) -> Bounds:
    """How many of the `counted` choices are made on average until the goal is reached; infinite if it may never be."""
    found = _counted(process, goal, counted, schedule)
    return Bounds(_counted(process, goal | unknown, counted, schedule).low, found.high) if unknown.any() else found


def _counted(process: DecisionProcess, goal: Subset, counted: Subset, schedule: Schedule) -> Bounds:
    sure, safe = process.surely(goal, schedule)
    process, counted = process.only(safe), counted[safe]
    every = np.ones(len(counted), bool)
    found = _solved(process, sure & ~goal, counted.astype(float), every, schedule, counted * process.totals)
    lost = np.where(sure, 0.0, np.inf)
    return Bounds(np.maximum(found.low, 0.0) + lost, found.high + lost, found.exact)


def _reached(process: DecisionProcess, goal: Subset, gains: Floats, followed: Subset, schedule: Schedule) -> Bounds:
    """How likely a run reaches the goal by choices that are `followed`; the others end it, and have their gains."""
    inside = process.leading(goal, gains > 0, followed, schedule) & ~goal
    gains = gains + followed * (process.chances @ goal.astype(float))
    parts = process.weights @ goal.astype(np.int64) if followed.all() else None
    found = _solved(process, inside, gains, followed, schedule, parts)
    return Bounds(np.clip(found.low, 0, 1) + goal, np.clip(found.high, 0, 1) + goal, found.exact)


def _solved(
    process: DecisionProcess, inside: Subset, gains: Floats, followed: Subset, schedule: Schedule, parts: Ints | None
) -> Bounds:
    """The solution of the equations for the states inside; 0 for the others.

    `parts` are the gains in parts of each choice's total, if they can be had so: then it may be exact.
    """
    merged = np.arange(process.states)
    if schedule is not Schedule.UNIFORM:
        # where a run can be kept for ever at no gain, all states are worth the same: the best way out
        numbers, kept = process.traps(inside, followed & (gains == 0))
        if kept.any():
            merged, order = numbers, np.flatnonzero(~kept)
            order = order[np.argsort(merged[process.owner[order]], kind="stable")]
            process, gains, followed = process.merged(merged, order), gains[order], followed[order]
            parts = None if parts is None else parts[order]
            inside = np.bincount(merged, inside, process.states) > 0
    equations = Equations(process, inside, gains, followed, schedule)
    loops = schedule is Schedule.LEAST and process.traps(inside, followed)[1].any()
    bounds = equations.bounds_from_below() if loops else equations.bounds()
    low, high = np.zeros(process.states), np.zeros(process.states)
    low[inside], high[inside] = bounds
    exact: dict[int, Fraction] = {}
    if parts is not None and 0 < inside.sum() <= MOST_EXACT:
        found = solution(process, inside, parts, schedule, equations.choices(bounds[0]))
        known = dict(zip(np.flatnonzero(inside).tolist(), found or (), strict=False))
        exact = {state: known[part] for state, part in enumerate(merged.tolist()) if part in known}
    return Bounds(low[merged], high[merged], exact)
