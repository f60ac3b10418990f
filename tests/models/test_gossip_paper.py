"""`gossip-paper` has the states of a second implementation, and each of its properties can fail at its defaults."""

import itertools

import pytest

from quorate import check, prove, require
from quorate.data.errors import Exit
from quorate_models.gossip_paper import (
    CopiesOnlyTimestamp,
    GossipPaper,
    KeepsFirstPartner,
    NeverRetries,
    TiedTimestamps,
    TrustsReplies,
)

pytestmark = pytest.mark.slow

NIL = (0, None)


def successors(state, values, max_time, mode, fair_loss, max_losses):
    """Yield the successors of a state. An entry is (timestamp, value), and the updates determine the newest one."""
    copies, updates, packets, losses = state

    def storing(site, entry):
        return (*copies[:site], entry, *copies[site + 1 :])

    free_times = set(range(1, max_time + 1)) - {time for time, _ in updates}
    for site, time, value in itertools.product(range(len(copies)), free_times, range(values)):
        if time > copies[site][0]:
            yield storing(site, (time, value)), updates | {(time, value)}, packets, losses
    for caller, partner in itertools.permutations(range(len(copies)), 2):
        yield copies, updates, packets | {("request", caller, partner, copies[caller])}, losses
    for packet in packets:
        kind, sender, receiver, entry = packet
        own = copies[receiver]
        if entry[0] > own[0] and (kind == "reply" or "push" in mode):
            yield storing(receiver, entry), updates, packets, losses
        if entry[0] < own[0] and kind == "request" and "pull" in mode:
            yield copies, updates, packets | {("reply", receiver, sender, own)}, losses
        if fair_loss:
            yield copies, updates, packets - {packet}, losses
        if losses < max_losses:
            yield copies, updates, packets - {packet}, losses + 1


def count_states(sites, values, max_time, mode, fair_loss=True, max_losses=0):
    """Count the reachable states of anti-entropy, by a search that shares no code with Quorate or the model."""
    start = ((NIL,) * sites, frozenset(), frozenset(), 0)
    seen, frontier = {start}, [start]
    while frontier:
        new_states = set(successors(frontier.pop(), values, max_time, mode, fair_loss, max_losses)) - seen
        seen |= new_states
        frontier += new_states
    return len(seen)


@pytest.mark.never_sampled
def test_pinned_counts_are_those_of_a_second_implementation(pinned):
    entries = [entry for entry in pinned if entry["model"] == "gossip-paper"]
    assert entries
    assert [count_states(**entry["parameters"]) for entry in entries] == [entry["distinct"] for entry in entries]


@pytest.mark.parametrize(
    ("variant", "name"),
    [
        (TiedTimestamps, "convergence"),
        (CopiesOnlyTimestamp, "no_invented_value"),
        (TrustsReplies, "timestamps_never_decrease"),
    ],
)
def test_each_property_can_fail_at_the_defaults(variant, name):
    check(variant(), properties=[name], strategy="cover").assert_violates(name)


def test_a_protocol_that_accepts_no_update_is_vacuous():
    """Sites that all keep the initial entry converge."""

    class NeverUpdates(GossipPaper):
        def update(self, s, v, now):
            require(now > self.max_time)
            super().update(s, v, now)

    assert check(NeverUpdates(), strategy="cover").verdict.name == "vacuous"


@pytest.mark.parametrize(("sites", "code"), [(3, Exit.HOLDS), (4, Exit.LIVENESS)])
def test_by_push_pull_a_fixed_partner_needs_four_sites_to_fail(sites, code):
    assert check(KeepsFirstPartner(sites=sites, values=1, max_time=1), strategy="cover").exit_code == code


def test_the_proof_covers_losses():
    """Without a loss, this variant converges."""
    model = NeverRetries(**NeverRetries.expected.hidden_at)
    assert prove(model, properties=["convergence"], for_any=["max_losses"], generalize=False).exit_code == Exit.LIVENESS
