"""Random decision processes, and all that can be decided in them: each way tried out, and solved in fractions."""

import itertools
import math
from fractions import Fraction

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate.analyses.probabilistic.end_components import without_unfair_traps
from quorate.analyses.probabilistic.mdp import DecisionProcess, Schedule
from quorate.analyses.probabilistic.reachability_and_rewards import ever, expected, within

STATES = 4
ROWS = st.dictionaries(st.integers(0, STATES - 1), st.integers(1, 3), min_size=1, max_size=3)
CHOICES = st.lists(st.tuples(ROWS, st.integers(1, 3), st.booleans()), max_size=3)
"""The choices of a state: where each leads, its rate, and whether it counts."""
SOME = st.sets(st.integers(0, STATES - 1))


def solved(matrix, right):
    """The solution of linear equations in fractions, by Gauss and Jordan."""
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
    """By state, the chance to reach the goal, and the mean count until then, in a chain: None or ({state: chance},
    count) for each state."""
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
    """The step of a state in which each choice is as likely as its rate says."""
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
    """What each schedule comes to, by brute force: whoever wants an extreme can keep to one choice for each state."""
    ways = itertools.product(*([step_of(row, counts) for row, _, counts in some] or [None] for some in choices))
    found = [of_chain(way, goal) for way in ways]
    return {
        Schedule.LEAST: [[min(values) for values in zip(*kind, strict=True)] for kind in zip(*found, strict=True)],
        Schedule.GREATEST: [[max(values) for values in zip(*kind, strict=True)] for kind in zip(*found, strict=True)],
        Schedule.UNIFORM: of_chain([mixed(some) for some in choices], goal),
    }


def process_of(choices, groups=None, strong=(False,)):
    flat = [(state, *choice) for state, some in enumerate(choices) for choice in some]
    ends = np.cumsum([0, *(len(row) for _, row, _, _ in flat)])
    pairs = [pair for _, row, _, _ in flat for pair in row.items()]
    owner, rates = (np.array([one[place] for one in flat], np.int64) for place in (0, 2))
    targets, weights = (np.array([pair[place] for pair in pairs], np.int64) for place in (0, 1))
    process = DecisionProcess.of(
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
    """The true values lie between the bounds, which are near each other, and are the exact ones where there are any."""
    for state, value in enumerate(wanted):
        low, high = bounds.low[state], bounds.high[state]
        assert low <= value <= high
        assert low == high or high - low <= 1e-8 * max(1, value)
        assert bounds.exact.get(state, value) == value


@pytest.mark.slow
@given(st.lists(CHOICES, min_size=STATES, max_size=STATES), SOME)
def test_bounds_hold_the_true_value_whoever_decides(choices, goal):
    process, counted = process_of(choices)
    for schedule, (chances, counts) in expectations(choices, goal).items():
        close(ever(process, subset(goal), subset(()), schedule), chances)
        close(expected(process, subset(goal), subset(()), counted, schedule), counts)


@given(st.lists(CHOICES, min_size=STATES, max_size=STATES), SOME, SOME)
def test_what_is_unknown_makes_the_bounds_wider(choices, goal, unknown):
    """They hold both if the unknown states are never left, and if they are goals."""
    choices = [[] if state in unknown - goal else some for state, some in enumerate(choices)]
    process, _ = process_of(choices)
    for schedule in Schedule:
        bounds = ever(process, subset(goal), subset(unknown - goal), schedule)
        for assumed in (goal, goal | unknown):
            wanted = expectations(choices, assumed)[schedule][0]
            assert all(low <= value <= high for low, value, high in zip(bounds.low, wanted, bounds.high, strict=True))


@pytest.mark.slow
@given(st.lists(CHOICES, min_size=STATES, max_size=STATES), SOME)
def test_within_a_number_of_steps(choices, goal):
    """By recursion over the steps that are left: those that do not count make a step of no length."""
    process, counted = process_of(choices)
    decide = {Schedule.LEAST: min, Schedule.GREATEST: max}
    every = np.ones(len(counted), bool)
    for schedule, best in decide.items():
        wanted = [Fraction(state in goal) for state in range(STATES)]
        for bounds in itertools.islice(within(process, subset(goal), subset(()), every, schedule), 3):
            close(bounds, wanted)
            wanted = [
                Fraction(1)
                if state in goal
                else best(sum(c * wanted[t] for t, c in step_of(row, 1)[0].items()) for row, _, _ in some)
                if some
                else Fraction(0)
                for state, some in enumerate(choices)
            ]


def kept_fairly(flat, strong, goal):
    """The states in which a fair run can be kept for ever, by the definition: each set of choices that holds together
    is looked at."""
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


@given(
    st.lists(FAIR_CHOICES, min_size=STATES, max_size=STATES),
    st.tuples(st.just(False), st.booleans(), st.booleans()),
    st.sets(st.integers(0, STATES - 1), max_size=2),
)
def test_nobody_can_put_off_for_ever_what_is_fair(some, strong, goal):
    """A fair run misses the goal if it is kept elsewhere for ever, or ends there. So the least chance of the goal is
    one less the greatest of that."""
    flat = [(state, row, group) for state, choices in enumerate(some) for row, group in choices]
    missed = kept_fairly(flat, strong, goal) | {state for state, choices in enumerate(some) if not choices} - goal
    ending = [[] if state in goal else [(row, 1, False) for row, _ in choices] for state, choices in enumerate(some)]
    wanted = [1 - chance for chance in expectations(ending, missed)[Schedule.GREATEST][0]]
    process, _ = process_of(
        [[(row, 1, False) for row, _ in choices] for choices in some], [g for *_, g in flat], strong
    )
    opened, places, _ = without_unfair_traps(process, ~subset(goal), np.ones(len(flat), bool))
    ends = np.bincount(places, subset(goal), STATES) > 0
    bounds = ever(opened, ends, np.zeros(STATES, bool), Schedule.LEAST)
    for state, value in enumerate(wanted):
        assert bounds.low[places[state]] <= value <= bounds.high[places[state]]
        assert bounds.exact.get(places[state], value) == value
        assert bounds.high[places[state]] - bounds.low[places[state]] < 1e-8


def test_a_gambler_is_ruined():
    """With a coin that shows heads with chance p, who has i of n is never ruined with chance (1-r^i)/(1-r^n), where
    r = (1-p)/p (Feller, An introduction to probability theory, volume 1, XIV.2)."""
    n, weights = 300, (49, 51)
    rows = [(i, i + 1 if up else i - 1, weights[not up]) for i in range(1, n) for up in (True, False)]
    _, targets, chances = (np.array(column, np.int64) for column in zip(*rows, strict=True))
    owner, ends = np.arange(1, n), np.arange(0, len(rows) + 1, 2)
    process = DecisionProcess.of(
        chances,
        targets,
        ends,
        n + 1,
        owner=owner,
        rates=np.ones(n - 1, np.int64),
        groups=np.zeros(n - 1, np.int64),
        strong=np.zeros(1, bool),
    )
    at = np.arange(n + 1)
    bounds = ever(process, at == n, at < 0, Schedule.UNIFORM)
    r = Fraction(51, 49)
    for i in (1, 150, 299):
        exact = (1 - r**i) / (1 - r**n)
        assert bounds.low[i] <= exact <= bounds.high[i]
        assert bounds.high[i] - bounds.low[i] < 1e-9
        assert bounds.exact[i] == exact


@pytest.mark.parametrize("schedule", Schedule)
def test_nothing_can_happen(schedule):
    process, counted = process_of([[]] * STATES)
    assert ever(process, subset({1}), subset(()), schedule).low.tolist() == [0, 1, 0, 0]
    counts = expected(process, subset({1}), subset(()), counted, schedule)
    assert counts.low.tolist() == counts.high.tolist() == [math.inf, 0, math.inf, math.inf]
