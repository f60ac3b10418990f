"""Tests of the MDP solver on random MDPs, against brute-force enumeration of schedulers in exact arithmetic."""

import itertools
import math
from fractions import Fraction

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate.extensions.probabilistic.end_components import collapse_unfair_end_components
from quorate.extensions.probabilistic.mdp import MdpScheduler, SparseMdp
from quorate.extensions.probabilistic.reachability_and_rewards import bounded_reach, expected_reward, reach_probability

STATES = 4
ROWS = st.dictionaries(st.integers(0, STATES - 1), st.integers(1, 3), min_size=1, max_size=3)
CHOICES = st.lists(st.tuples(ROWS, st.integers(1, 3), st.booleans()), max_size=3)
"""The choices of one state, each as (successor weights, rate, whether the step earns a reward)."""
SOME = st.sets(st.integers(0, STATES - 1))


def solved(matrix, right):
    """Solve a linear system exactly by Gauss-Jordan elimination."""
    rows = [[*row, value] for row, value in zip(matrix, right, strict=True)]
    for i in range(len(rows)):
        pivot = next(j for j in range(i, len(rows)) if rows[j][i])
        rows[i], rows[pivot] = rows[pivot], rows[i]
        rows[i] = [x / rows[i][i] for x in rows[i]]
        for j, row in enumerate(rows):
            if j != i and row[i]:
                rows[j] = [x - row[i] * y for x, y in zip(row, rows[i], strict=True)]
    return [row[-1] for row in rows]


def of_chain(chain, goal):
    """Return, per state of a Markov chain, the probability of reaching `goal` and the expected reward until then. Each
    entry of `chain` is None or ({successor: probability}, reward)."""
    able = set(goal)
    for _ in chain:
        able |= {s for s, step in enumerate(chain) if step and able & step[0].keys()}

    def solution(inside, constant):
        matrix = [[Fraction(int(i == j)) for j in range(STATES)] for i in range(STATES)]
        for s in inside:
            for target, chance in chain[s][0].items():
                matrix[s][target] -= chance
        return solved(matrix, [constant(s) for s in range(STATES)])

    chances = solution(able - goal, lambda s: Fraction(s in goal))
    sure = {s for s in range(STATES) if chances[s] == 1}
    counts = solution(sure - goal, lambda s: Fraction(chain[s][1]) if s in sure - goal else Fraction(0))
    return chances, [counts[s] if s in sure else math.inf for s in range(STATES)]


def step_of(row, counts):
    total = sum(row.values())
    return {target: Fraction(weight, total) for target, weight in row.items()}, int(counts)


def mixed(choices):
    """Merge a state's choices into one Markov chain step, weighting each choice by its rate."""
    if not choices:
        return None
    total, row, counted = sum(rate for _, rate, _ in choices), {}, Fraction(0)
    for targets, rate, counts in choices:
        chances, one = step_of(targets, counts)
        counted += Fraction(rate, total) * one
        for target, chance in chances.items():
            row[target] = row.get(target, 0) + Fraction(rate, total) * chance
    return row, counted


def expectations(choices, goal):
    """Return the exact results per scheduler by brute force. Memoryless deterministic schedulers attain the
    extremes."""
    ways = itertools.product(*([step_of(row, counts) for row, _, counts in some] or [None] for some in choices))
    found = [of_chain(way, goal) for way in ways]
    return {
        MdpScheduler.MIN: [[min(values) for values in zip(*kind, strict=True)] for kind in zip(*found, strict=True)],
        MdpScheduler.MAX: [[max(values) for values in zip(*kind, strict=True)] for kind in zip(*found, strict=True)],
        MdpScheduler.UNIFORM: of_chain([mixed(some) for some in choices], goal),
    }


def process_of(choices, groups=None, strong=(False,)):
    flat = [(state, *choice) for state, some in enumerate(choices) for choice in some]
    ends = np.cumsum([0, *(len(row) for _, row, _, _ in flat)])
    pairs = [pair for _, row, _, _ in flat for pair in row.items()]
    owner, rates = (np.array([one[place] for one in flat], np.int64) for place in (0, 2))
    targets, weights = (np.array([pair[place] for pair in pairs], np.int64) for place in (0, 1))
    process = SparseMdp.from_csr(
        weights,
        targets,
        ends,
        STATES,
        owner=owner,
        rates=rates,
        groups=np.zeros_like(owner) if groups is None else np.array(groups, np.int64),
        strong=np.array(strong),
    )
    return process, np.array([counts for *_, counts in flat], bool)


def subset(states):
    return np.isin(np.arange(STATES), list(states))


def close(bounds, wanted):
    """Assert that the bounds are tight and contain the true values, and that any exact results equal them."""
    for state, value in enumerate(wanted):
        low, high = bounds.low[state], bounds.high[state]
        assert low <= value <= high
        assert low == high or high - low <= 1e-8 * max(1, value)
        assert bounds.exact.get(state, value) == value


@pytest.mark.slow
@given(st.lists(CHOICES, min_size=STATES, max_size=STATES), SOME)
def test_bounds_contain_exact_value_for_each_scheduler(choices, goal):
    process, rewarded = process_of(choices)
    for schedule, (probabilities, rewards) in expectations(choices, goal).items():
        close(reach_probability(process, subset(goal), subset(()), schedule), probabilities)
        close(expected_reward(process, subset(goal), subset(()), rewarded, schedule), rewards)


@pytest.mark.slow
@given(st.lists(CHOICES, min_size=STATES, max_size=STATES), SOME, SOME)
def test_bounds_cover_both_outcomes_of_unexplored_states(choices, goal, unknown):
    """The bounds hold whether the unexplored states turn out to be absorbing or to be goals."""
    choices = [[] if state in unknown - goal else state_choices for state, state_choices in enumerate(choices)]
    process, _ = process_of(choices)
    for schedule in MdpScheduler:
        bounds = reach_probability(process, subset(goal), subset(unknown - goal), schedule)
        for assumed in (goal, goal | unknown):
            exact = expectations(choices, assumed)[schedule][0]
            assert all(low <= value <= high for low, value, high in zip(bounds.low, exact, bounds.high, strict=True))


@pytest.mark.slow
@given(st.lists(CHOICES, min_size=STATES, max_size=STATES), SOME)
def test_step_bounded_reachability_matches_exact_recurrence(choices, goal):
    """The expected values come from a recurrence over the remaining steps, with every step counted."""
    process, counted = process_of(choices)
    optimizers = {MdpScheduler.MIN: min, MdpScheduler.MAX: max}
    all_choices = np.ones(len(counted), bool)
    for schedule, best in optimizers.items():
        exact = [Fraction(state in goal) for state in range(STATES)]
        for bounds in itertools.islice(bounded_reach(process, subset(goal), subset(()), all_choices, schedule), 3):
            close(bounds, exact)
            exact = [
                Fraction(1)
                if state in goal
                else best(sum(c * exact[t] for t, c in step_of(row, 1)[0].items()) for row, _, _ in state_choices)
                if state_choices
                else Fraction(0)
                for state, state_choices in enumerate(choices)
            ]


def kept_fairly(flat, strong, goal):
    """Return the states of all fair end components that avoid `goal`, by testing every subset of the choices."""
    found = set()
    for size in range(1, len(flat) + 1):
        for some in itertools.combinations(flat, size):
            states = {state for state, _, _ in some}
            after = {state: {t for s, row, _ in some for t in row if s == state} for state in states}
            reached = {state: {state} for state in states}
            for _ in states:
                reached = {s: seen.union(*(after.get(t, {t}) for t in seen)) for s, seen in reached.items()}
            if states & goal or any(seen != states for seen in reached.values()):
                continue
            taken = {group for _, _, group in some}
            possible = {group: {s for s, _, one in flat if one == group} & states for group in (1, 2)}
            if all(g in taken or not (possible[g] if strong[g] else possible[g] == states) for g in possible):
                found |= states
    return found


FAIR_CHOICES = st.lists(st.tuples(ROWS, st.integers(0, 2)), max_size=2)


@pytest.mark.never_demoted
@given(
    st.lists(FAIR_CHOICES, min_size=STATES, max_size=STATES),
    st.tuples(st.just(False), st.booleans(), st.booleans()),
    st.sets(st.integers(0, STATES - 1), max_size=2),
)
def test_minimum_probability_under_fairness_matches_brute_force(some, strong, goal):
    """A fair execution misses the goal only by reaching a fair end component or a terminal state outside it. The
    minimum probability of the goal is therefore 1 minus the maximum probability of reaching those."""
    flat = [(state, row, group) for state, choices in enumerate(some) for row, group in choices]
    missed = kept_fairly(flat, strong, goal) | {state for state, choices in enumerate(some) if not choices} - goal
    absorbing = [[] if state in goal else [(row, 1, False) for row, _ in choices] for state, choices in enumerate(some)]
    exact = [1 - probability for probability in expectations(absorbing, missed)[MdpScheduler.MAX][0]]
    process, _ = process_of(
        [[(row, 1, False) for row, _ in choices] for choices in some], [g for *_, g in flat], strong
    )
    quotient, index_of, _ = collapse_unfair_end_components(process, ~subset(goal), np.ones(len(flat), bool))
    is_goal = np.bincount(index_of, subset(goal), STATES) > 0
    bounds = reach_probability(quotient, is_goal, np.zeros(STATES, bool), MdpScheduler.MIN)
    for state, value in enumerate(exact):
        assert bounds.low[index_of[state]] <= value <= bounds.high[index_of[state]]
        assert bounds.exact.get(index_of[state], value) == value
        assert bounds.high[index_of[state]] - bounds.low[index_of[state]] < 1e-8


def test_gamblers_ruin_matches_closed_form():
    """A gambler who starts with i and wins each bet with probability p reaches n with probability (1-r^i)/(1-r^n),
    where r = (1-p)/p (Feller, An introduction to probability theory, volume 1, XIV.2)."""
    n, weights = 300, (49, 51)
    rows = [(i, i + 1 if up else i - 1, weights[not up]) for i in range(1, n) for up in (True, False)]
    _, targets, row_weights = (np.array(column, np.int64) for column in zip(*rows, strict=True))
    owner, ends = np.arange(1, n), np.arange(0, len(rows) + 1, 2)
    process = SparseMdp.from_csr(
        row_weights,
        targets,
        ends,
        n + 1,
        owner=owner,
        rates=np.ones(n - 1, np.int64),
        groups=np.zeros(n - 1, np.int64),
        strong=np.zeros(1, bool),
    )
    states = np.arange(n + 1)
    bounds = reach_probability(process, states == n, states < 0, MdpScheduler.UNIFORM)
    r = Fraction(51, 49)
    for i in (1, 150, 299):
        exact = (1 - r**i) / (1 - r**n)
        assert bounds.low[i] <= exact <= bounds.high[i]
        assert bounds.high[i] - bounds.low[i] < 1e-9
        assert bounds.exact[i] == exact


@pytest.mark.parametrize("schedule", MdpScheduler)
def test_mdp_without_transitions_reaches_goal_only_from_goal(schedule):
    process, counted = process_of([[]] * STATES)
    assert reach_probability(process, subset({1}), subset(()), schedule).low.tolist() == [0, 1, 0, 0]
    counts = expected_reward(process, subset({1}), subset(()), counted, schedule)
    assert counts.low.tolist() == counts.high.tolist() == [math.inf, 0, math.inf, math.inf]
