"""Rumor mongering: the exact residue, computed as a Markov chain over the native Python successors."""

from collections import defaultdict
from fractions import Fraction
from functools import cache

import pytest

from quorate import how_likely
from quorate_models.rumour import RumourMongering, RumoursAlone


def left_out(model, order=None):
    """Return the probability that the rumor dies out before reaching every node.

    Partners are chosen uniformly, and the coin shows heads with probability 1/k. The next caller is also uniform,
    unless `order` is max or min, which selects the caller that maximizes or minimizes the result. Self-loops are
    dropped and the remaining probabilities renormalized.
    """
    coin = model._meta.parameter_values["stopping"] == "coin"
    heads = Fraction(1, model._meta.parameter_values["k"]) if coin else Fraction(1)

    @cache
    def probability(state):
        calls = defaultdict(list)
        for step in model._interpreter.transitions(state):
            toss = heads if step.arguments["heads"] else 1 - heads
            if toss and step.state != state:
                calls[str(step.arguments["i"]) if order else "anyone"].append((toss, step.state))
        if not calls:
            return Fraction(any(value.name == "SUSCEPTIBLE" for value in state.state.values()))
        return (order or max)(
            sum(weight * probability(new) for weight, new in moving) / sum(weight for weight, _ in moving)
            for moving in calls.values()
        )

    [answer] = {probability(state) for state in model.initial_states()}
    return answer


# Also derived by hand. With n nodes, I infective and U susceptible, the next call reaches a susceptible node with
# probability U/(n-1); otherwise I drops by one. Three nodes: (1, 2) leads to (2, 1), and both fail with 1/2 * 1/2. Four
# nodes: (1, 3) leads to (2, 2), then with 2/3 to (3, 1), where all three fail with (2/3)^3, or with 1/3 to (1, 2),
# which fails with 1/3 or leads with 2/3 to (2, 1), where both fail with (2/3)^2. The total is 16/81 + 17/81.
RESIDUE = {2: Fraction(0), 3: Fraction(1, 4), 4: Fraction(11, 27), 5: Fraction(133, 256)}


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("nodes", "residue"), RESIDUE.items())
def test_residue_is_independent_of_the_scheduler(nodes, residue):
    model = RumoursAlone(nodes=nodes, k=1)
    assert left_out(model, max) == left_out(model, min) == left_out(model) == residue


@pytest.mark.slow_after_first
@pytest.mark.parametrize("options", [{"k": 1}, {"k": 2}, {"k": 2, "stopping": "coin"}, {"k": 2, "contacts": "blind"}])
@pytest.mark.parametrize("schedule", ["free", "uniform"])
def test_how_likely_matches_reference_residue(options, schedule):
    model = RumoursAlone(nodes=4, **options)
    [answer] = how_likely(model, schedule=schedule).answers
    orders = (min, max) if schedule == "free" else (None, None)
    assert [answer.least.exact, answer.greatest.exact] == [left_out(model, order) for order in orders]


def test_most_likely_trace_that_leaves_a_node_uninformed():
    """One node is informed, and then the two call each other: three calls, each with probability 1/3."""
    [answer] = how_likely(RumoursAlone(nodes=4, k=1), runs=True).answers
    trace, probability = answer.run
    assert len(trace.steps) == 1 + 3
    assert probability == pytest.approx(1 / 27)


@pytest.mark.parametrize("k", [1, 2, 3, 4])
def test_three_node_residue_matches_closed_form(k):
    """With two of three nodes informed, a call is wasted with probability 1/2. Counters fail if the next 2k calls are
    wasted. With a coin, each of the two nodes fails with odds of 1/2k to 1/2, which is probability 1/(k+1)."""
    assert left_out(RumoursAlone(nodes=3, k=k)) == Fraction(1, 4**k)
    assert left_out(RumoursAlone(nodes=3, k=k, stopping="coin")) == Fraction(1, (k + 1) ** 2)


@pytest.mark.slow_after_first
@pytest.mark.parametrize("nodes", [3, 4])
def test_counters_and_feedback_reduce_the_residue(nodes):
    """Confirms the comparison of variants in Demers et al., section 1.4."""

    def residue(**how):
        return left_out(RumoursAlone(nodes=nodes, k=2, **how))

    assert residue() < residue(stopping="coin") < residue(stopping="coin", contacts="blind")
    assert residue() < residue(contacts="blind") < residue(stopping="coin", contacts="blind")


def test_sequential_pull_has_the_same_residue_as_push():
    """Pull's advantage in the paper depends on synchronous rounds, and this model makes one call at a time. Under an
    adversarial scheduler, the informed node may never be called."""
    model = RumoursAlone(nodes=4, k=1, direction="pull")
    assert left_out(model) == RESIDUE[4]
    assert (left_out(model, min), left_out(model, max)) == (0, 1)


@pytest.mark.parametrize(("nodes", "k"), [(2, 3), (3, 2), (4, 1)])
def test_state_count_matches_closed_form(nodes, k, brute_force):
    """A node is susceptible, removed, or infective with one of k counter values. The 1 + n(k - 1) + n unreachable
    states are those with no informed node, or with a single one that has already made a call."""
    space = brute_force(RumourMongering(nodes=nodes, k=k))
    assert space.distinct == (k + 2) ** nodes - (k * nodes + 1)
