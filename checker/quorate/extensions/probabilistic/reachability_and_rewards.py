"""Unbounded reachability, reward-bounded reachability and expected rewards, as bounds for every state of an MDP.

The `unknown` states were not expanded because the search hit a limit. The bounds cover every possible behavior beyond
those states.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from fractions import Fraction

import numpy as np

from quorate.extensions.probabilistic.exact_solver import solve_exactly
from quorate.extensions.probabilistic.float_solver import BellmanEquations
from quorate.extensions.probabilistic.mdp import Floats, Ints, Mask, MdpScheduler, SparseMdp

MAX_EXACT_EQUATIONS = 5_000
"""The largest system that is also solved in rational arithmetic."""


@dataclass(frozen=True)
class ValueBounds:
    """Lower and upper bounds on the value of each state, and the exact value for the states in `exact`."""

    low: Floats
    high: Floats
    exact: Mapping[int, Fraction] = field(default_factory=dict)


def reach_probability(mdp: SparseMdp, goal: Mask, unknown: Mask, scheduler: MdpScheduler) -> ValueBounds:
    all_choices, zeros = np.ones(len(mdp.owner), bool), np.zeros(len(mdp.owner))
    bounds = _solve_reach(mdp, goal, zeros, all_choices, scheduler)
    if not unknown.any():
        return bounds
    return ValueBounds(bounds.low, _solve_reach(mdp, goal | unknown, zeros, all_choices, scheduler).high)


def bounded_reach(
    mdp: SparseMdp, goal: Mask, unknown: Mask, counted: Mask, scheduler: MdpScheduler
) -> Iterator[ValueBounds]:
    """Yield the probability of reaching the goal with at most 0, 1, 2, ... `counted` choices."""
    low = high = np.zeros(mdp.state_count)
    while True:
        # A counted choice continues with the values for a budget that is smaller by one.
        low = _solve_reach(mdp, goal, counted * (mdp.probabilities @ low), ~counted, scheduler).low
        high = _solve_reach(mdp, goal | unknown, counted * (mdp.probabilities @ high), ~counted, scheduler).high
        yield ValueBounds(low, high)


def expected_reward(mdp: SparseMdp, goal: Mask, unknown: Mask, counted: Mask, scheduler: MdpScheduler) -> ValueBounds:
    """Return the expected number of `counted` choices until the goal; infinite if it may never be reached."""
    value = _solve_reward(mdp, goal, counted, scheduler)
    if not unknown.any():
        return value
    return ValueBounds(_solve_reward(mdp, goal | unknown, counted, scheduler).low, value.high)


def _solve_reward(mdp: SparseMdp, goal: Mask, counted: Mask, scheduler: MdpScheduler) -> ValueBounds:
    sure, safe = mdp.almost_surely_reach(goal, scheduler)
    mdp, counted = mdp.restrict_to(safe), counted[safe]
    all_choices = np.ones(len(counted), bool)
    bounds = _solve_equations(
        mdp, sure & ~goal, counted.astype(float), all_choices, scheduler, counted * mdp.choice_weights
    )
    penalty = np.where(sure, 0.0, np.inf)
    return ValueBounds(np.maximum(bounds.low, 0.0) + penalty, bounds.high + penalty, bounds.exact)


def _solve_reach(mdp: SparseMdp, goal: Mask, rewards: Floats, followed: Mask, scheduler: MdpScheduler) -> ValueBounds:
    """Return the probability of reaching the goal. A choice not in `followed` ends the run with its reward."""
    inside = mdp.may_reach(goal, rewards > 0, followed, scheduler) & ~goal
    rewards = rewards + followed * (mdp.probabilities @ goal.astype(float))
    numerators = mdp.weights @ goal.astype(np.int64) if followed.all() else None
    bounds = _solve_equations(mdp, inside, rewards, followed, scheduler, numerators)
    return ValueBounds(np.clip(bounds.low, 0, 1) + goal, np.clip(bounds.high, 0, 1) + goal, bounds.exact)


def _solve_equations(
    mdp: SparseMdp, inside: Mask, rewards: Floats, followed: Mask, scheduler: MdpScheduler, scaled: Ints | None
) -> ValueBounds:
    """Solve the Bellman equations for the states `inside`; all other states get 0. `scaled`, if given, has the rewards
    times each choice's total weight, which enables an exact solution."""
    state_map = np.arange(mdp.state_count)
    if scheduler is not MdpScheduler.UNIFORM:
        # Collapse zero-reward end components: all their states have the value of the best exit.
        components, internal = mdp.maximal_end_components(inside, followed & (rewards == 0))
        if internal.any():
            state_map, order = components, np.flatnonzero(~internal)
            order = order[np.argsort(state_map[mdp.owner[order]], kind="stable")]
            mdp, rewards, followed = mdp.quotient(state_map, order), rewards[order], followed[order]
            scaled = None if scaled is None else scaled[order]
            inside = np.bincount(state_map, inside, mdp.state_count) > 0
    equations = BellmanEquations(mdp, inside, rewards, followed, scheduler)
    has_cycles = scheduler is MdpScheduler.MIN and mdp.maximal_end_components(inside, followed)[1].any()
    bounds = equations.solve_from_below() if has_cycles else equations.solve_bounds()
    low, high = np.zeros(mdp.state_count), np.zeros(mdp.state_count)
    low[inside], high[inside] = bounds
    exact: dict[int, Fraction] = {}
    if scaled is not None and 0 < inside.sum() <= MAX_EXACT_EQUATIONS:
        values = solve_exactly(mdp, inside, scaled, scheduler, equations.greedy_policy(bounds[0]))
        by_state = dict(zip(np.flatnonzero(inside).tolist(), values or (), strict=False))
        exact = {state: by_state[merged] for state, merged in enumerate(state_map.tolist()) if merged in by_state}
    return ValueBounds(low[state_map], high[state_map], exact)
