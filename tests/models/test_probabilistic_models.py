"""Probabilities and expected times of shipped models, compared with published and hand-derived formulas."""

from fractions import Fraction
from itertools import islice, product
from math import comb, exp, factorial

import pytest

from quorate import check, how_likely
from quorate_models.double_spend import DoubleSpend
from quorate_models.election_timeouts import ElectionTimeouts
from quorate_models.gossip_rounds import GossipRounds
from quorate_models.heartbeats import Heartbeats


def answers(model, **options):
    return {answer.name: answer for answer in how_likely(model, **options).answers}


def holds(estimates, value, room=1e-8):
    return all(one.low <= value <= one.high <= one.low + room for one in estimates)


# -- round-based gossip


def rounds(nodes, step):
    """Yield the probability that all nodes are informed after 1, 2, ... rounds. `step(k)` is the distribution of the
    number of informed nodes one round after k were informed."""
    distribution = {1: Fraction(1)}
    while True:
        after = {}
        for informed, chance in distribution.items():
            for more, part in step(informed).items():
                after[more] = after.get(more, 0) + chance * part
        distribution = after
        yield distribution.get(nodes, Fraction(0))


def by_calls(nodes, mode):
    """Return the one-round distribution, by enumerating all partner choices. The first nodes are the informed ones."""

    def step(informed):
        distribution = {}
        for called in product(*([j for j in range(nodes) if j != i] for i in range(nodes))):
            reached = set(range(informed))
            for i, j in enumerate(called):
                if i < informed and mode != "pull":
                    reached.add(j)
                if j < informed and mode != "push":
                    reached.add(i)
            distribution[len(reached)] = distribution.get(len(reached), 0) + Fraction(1, (nodes - 1) ** nodes)
        return distribution

    return step


def by_balls(nodes):
    """Return the one-round distribution of push gossip, as a balls-into-bins process."""

    def step(informed):
        hit = {0: Fraction(1)}
        for _ in range(informed):
            after = {}
            for bins, chance in hit.items():
                fresh = Fraction(nodes - informed - bins, nodes - 1)
                after[bins + 1] = after.get(bins + 1, 0) + chance * fresh
                after[bins] = after.get(bins, 0) + chance * (1 - fresh)
            hit = after
        return {informed + bins: chance for bins, chance in hit.items() if chance}

    return step


def by_pulls(nodes):
    """Return the one-round distribution of pull gossip, which is binomial because the calls are independent."""

    def step(informed):
        left, luck = nodes - informed, Fraction(informed, nodes - 1)
        return {informed + n: comb(left, n) * luck**n * (1 - luck) ** (left - n) for n in range(left + 1)}

    return step


def is_curve(answer, wanted):
    assert len(answer.curve) > 4
    for ends, value in zip(answer.curve[1:], islice(wanted, len(answer.curve)), strict=False):
        assert holds(ends, value)


@pytest.mark.slow
@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
def test_gossip_round_distribution_matches_enumeration(mode):
    results = answers(GossipRounds(nodes=4, mode=mode))
    is_curve(results["all_know"], rounds(4, by_calls(4, mode)))
    # The mean is the sum of the tail probabilities.
    mean = 1 + sum(1 - float(chance) for chance in islice(rounds(4, by_calls(4, mode)), 150))
    assert results["all_know"].least.low == pytest.approx(mean, abs=1e-6)


@pytest.mark.full
def test_eight_node_pull_gossip_matches_binomial_formula():
    [answer] = answers(GossipRounds(nodes=8, mode="pull"), questions=["all_know"]).values()
    is_curve(answer, rounds(8, by_pulls(8)))


@pytest.mark.full
def test_eight_nodes_are_informed_within_nine_rounds():
    results = answers(GossipRounds(nodes=8))
    is_curve(results["all_know"], rounds(8, by_balls(8)))
    assert results["all_know"].by(0.99) == 9
    assert results["all_know_in_time"].least.low > 0.99


# -- double-spend race


def rosenfeld(share, confirmations):
    """Return the attacker's success probability according to Rosenfeld 2014, equation 1."""
    q, z = share, confirmations
    p = 1 - q
    return 1 - sum(comb(m + z - 1, m) * (p**z * q**m - p**m * q**z) for m in range(z + 1))


def nakamoto(q, z):
    """Return the estimate of Nakamoto 2008, section 11, which approximates the attacker's progress as Poisson."""
    mean = z * q / (1 - q)
    return 1 - sum(exp(-mean) * mean**k / factorial(k) * (1 - (q / (1 - q)) ** (z - k)) for k in range(z + 1))


@pytest.mark.parametrize(("percent", "confirmations"), [(10, 6), (30, 2)])
def test_double_spend_probability_matches_rosenfeld(percent, confirmations):
    [answer] = answers(DoubleSpend(percent=percent, confirmations=confirmations)).values()
    expected = rosenfeld(Fraction(percent, 100), confirmations)
    # The model's attacker gives up when 40 blocks behind, losing the probability of catching up from there.
    truncation_error = (percent / (100 - percent)) ** 40
    assert answer.least.low <= expected <= answer.greatest.high + truncation_error
    assert answer.greatest.high - answer.least.low < 1e-8


def test_nakamoto_underestimates_double_spend_probability():
    """Both values are well known: 0.0002428 in Nakamoto's paper, and 0.0005914 from the exact formula."""
    assert round(nakamoto(0.1, 6), 7) == 0.0002428
    assert round(float(rosenfeld(Fraction(1, 10), 6)), 7) == 0.0005914


# -- Raft


def ticks_without_leader(least, spread):
    """Return the expected number of ticks to elect a leader, when two of three servers remain and a request takes one.
    A server that times out one tick before the other wins with probability 1/2. After a split vote both restart their
    timers, together or one tick apart. This gives two linear equations for the mean time since the later restart."""
    draws = range(least, least + spread + 1)
    share = Fraction(1, len(draws) ** 2)
    rows = []
    for apart in (0, 1):
        constant, again = Fraction(0), [Fraction(0), Fraction(0)]
        for first, second in product(draws, repeat=2):
            left = (first - apart, second)
            gap, soonest = abs(left[0] - left[1]), min(left)
            constant += share * (soonest + (gap > 0))
            if gap < 2:
                again[gap] += share / (1 + gap)
        rows.append((constant, again))
    (c0, (a, b)), (c1, (c, d)) = rows
    return (c0 * (1 - d) + b * c1) / ((1 - a) * (1 - d) - b * c)


@pytest.mark.slow
@pytest.mark.parametrize("spread", [1, 3])
def test_raft_split_vote_probability_and_election_time(spread):
    results = answers(ElectionTimeouts(spread=spread), schedule="uniform")
    values = spread + 1
    # Votes split on equal timeouts, and in half of the cases where the timeouts are one tick apart.
    assert results["votes_are_split"].least.exact == Fraction(2 * values - 1, values**2)
    assert results["has_leader"].least.exact == ticks_without_leader(3, spread)


def test_election_timeout_spread_has_an_optimum():
    """With a wider spread, elections fail less often but start later."""
    times = [ticks_without_leader(3, spread) for spread in range(1, 17)]
    best = times.index(min(times)) + 1
    assert best == 5
    results = answers(ElectionTimeouts(spread=best), schedule="uniform", questions=["has_leader"])
    assert results["has_leader"].least.exact == min(times)


@pytest.mark.parametrize(("beat", "broadcast", "timeout"), [(2, 1, 3), (2, 1, 4), (1, 2, 3), (1, 2, 4)])
def test_leader_is_stable_iff_timeout_exceeds_heartbeat_delay(beat, broadcast, timeout):
    model = Heartbeats(beat=beat, broadcast=broadcast, timeout=timeout)
    verdicts = {item.name: item.verdict.name for item in check(model, keep_going=True, strategy="exact").properties}
    in_time = timeout > beat + broadcast
    assert verdicts == {"leader_stays": "holds" if in_time else "violated", "one_leader_a_term": "holds"}
