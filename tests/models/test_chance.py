"""How likely, and how long, in the shipped models: against formulas of the literature and counts by hand."""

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


# -- gossip in rounds


def rounds(nodes, step):
    """How likely all know after 1, 2, ... rounds: `step(k)` has the chances of how many know after one if k did."""
    known = {1: Fraction(1)}
    while True:
        after = {}
        for informed, chance in known.items():
            for more, part in step(informed).items():
                after[more] = after.get(more, 0) + chance * part
        known = after
        yield known.get(nodes, Fraction(0))


def by_calls(nodes, mode):
    """The chances of a round by trying out whom each calls. The nodes that know are the first ones."""

    def step(informed):
        found = {}
        for called in product(*([j for j in range(nodes) if j != i] for i in range(nodes))):
            told = set(range(informed))
            for i, j in enumerate(called):
                if i < informed and mode != "pull":
                    told.add(j)
                if j < informed and mode != "push":
                    told.add(i)
            found[len(told)] = found.get(len(told), 0) + Fraction(1, (nodes - 1) ** nodes)
        return found

    return step


def by_balls(nodes):
    """The chances of a round in which nodes push: balls thrown into bins, one after the other."""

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
    """The chances of a round in which nodes pull: each that does not know calls one that does, or not, by itself."""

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
def test_gossip_reaches_all_round_by_round(mode):
    found = answers(GossipRounds(nodes=4, mode=mode))
    is_curve(found["all_know"], rounds(4, by_calls(4, mode)))
    # the mean is the sum of the chances that it takes longer
    mean = 1 + sum(1 - float(chance) for chance in islice(rounds(4, by_calls(4, mode)), 150))
    assert found["all_know"].least.low == pytest.approx(mean, abs=1e-6)


@pytest.mark.full
def test_eight_nodes_pull():
    [answer] = answers(GossipRounds(nodes=8, mode="pull"), questions=["all_know"]).values()
    is_curve(answer, rounds(8, by_pulls(8)))


@pytest.mark.full
def test_eight_nodes_know_within_nine_rounds():
    found = answers(GossipRounds(nodes=8))
    is_curve(found["all_know"], rounds(8, by_balls(8)))
    assert found["all_know"].by(0.99) == 9
    assert found["all_know_in_time"].least.low > 0.99


# -- the race of a double spend


def rosenfeld(share, confirmations):
    """Rosenfeld 2014, equation 1."""
    q, z = share, confirmations
    p = 1 - q
    return 1 - sum(comb(m + z - 1, m) * (p**z * q**m - p**m * q**z) for m in range(z + 1))


def nakamoto(q, z):
    """Nakamoto 2008, section 11. It takes the attacker's progress for a Poisson variable, which it is not."""
    mean = z * q / (1 - q)
    return 1 - sum(exp(-mean) * mean**k / factorial(k) * (1 - (q / (1 - q)) ** (z - k)) for k in range(z + 1))


@pytest.mark.parametrize(("percent", "confirmations"), [(10, 6), (30, 2)])
def test_an_attacker_catches_up_as_rosenfeld_says(percent, confirmations):
    [answer] = answers(DoubleSpend(percent=percent, confirmations=confirmations)).values()
    wanted = rosenfeld(Fraction(percent, 100), confirmations)
    # who gives up 40 blocks behind loses the chance to catch up from there
    lost = (percent / (100 - percent)) ** 40
    assert answer.least.low <= wanted <= answer.greatest.high + lost
    assert answer.greatest.high - answer.least.low < 1e-8


def test_nakamoto_thought_it_less_likely():
    """Both numbers are well known: 0.0002428 in the paper, 0.0005914 in truth."""
    assert round(nakamoto(0.1, 6), 7) == 0.0002428
    assert round(float(rosenfeld(Fraction(1, 10), 6)), 7) == 0.0005914


# -- Raft


def ticks_without_leader(least, spread):
    """Two servers are left of three, and a request takes one tick. Whoever waits a tick less than the other wins or not
    by chance, and otherwise both wait anew: at once, or one of them a tick later. So there are two equations, for the
    mean time from the later of both beginnings."""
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
def test_raft_without_a_leader(spread):
    found = answers(ElectionTimeouts(spread=spread), schedule="uniform")
    values = spread + 1
    # the same timeout, or half of those that are one tick apart
    assert found["votes_are_split"].least.exact == Fraction(2 * values - 1, values**2)
    assert found["has_leader"].least.exact == ticks_without_leader(3, spread)


def test_there_is_a_best_range_of_timeouts():
    """Wider than that, elections fail less often, but begin later."""
    times = [ticks_without_leader(3, spread) for spread in range(1, 17)]
    best = times.index(min(times)) + 1
    assert best == 5
    found = answers(ElectionTimeouts(spread=best), schedule="uniform", questions=["has_leader"])
    assert found["has_leader"].least.exact == min(times)


@pytest.mark.parametrize(("beat", "broadcast", "timeout"), [(2, 1, 3), (2, 1, 4), (1, 2, 3), (1, 2, 4)])
def test_a_leader_stays_if_followers_wait_for_longer_than_a_heartbeat_takes(beat, broadcast, timeout):
    model = Heartbeats(beat=beat, broadcast=broadcast, timeout=timeout)
    found = {item.name: item.verdict.name for item in check(model, keep_going=True).properties}
    in_time = timeout > beat + broadcast
    assert found == {"leader_stays": "holds" if in_time else "violated", "one_leader_a_term": "holds"}
