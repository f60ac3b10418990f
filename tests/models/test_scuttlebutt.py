"""Scuttlebutt: comparison with a reference implementation, and the proof of its safety."""

import itertools

import pytest

import quorate
from quorate_models.scuttlebutt import EventualDelivery, Scuttlebutt


def count_states(nodes, keys, max_version, restarts, in_flight):
    """Return the number of reachable states of an implementation that shares no code with the model.

    A replica is (generation, entries); its version is that of its newest entry. A message is (kind, sender, receiver,
    payload), and a delta is (generation, after, version, key), with version 0 if it has no entry.
    """
    blank = (0,) * keys

    def put(items, index, item):
        return (*items[:index], item, *items[index + 1 :])

    def digest(replica):
        return replica[0], max(replica[1])

    def delta(replica, theirs):
        generation, entries = replica
        after = theirs[1] if theirs[0] == generation else 0
        missing = [(version, key) for key, version in enumerate(entries) if version > after]
        return generation, after, *min(missing, default=(0, 0))

    def merge(replica, generation, after, version, key):
        if generation > replica[0] and after == 0:
            replica = generation, blank
        if generation == replica[0] and after <= max(replica[1]) < version:
            return generation, put(replica[1], key, version)
        return replica

    def deliver(replicas, kind, sender, receiver, payload):
        """Return the replicas after a delivery, and the replies."""
        replica = replicas[receiver]
        if kind in ("ack", "ack2"):
            return put(replicas, receiver, merge(replica, *payload)), []
        if digest(replica) > payload:
            return replicas, [("ack" if kind == "syn" else "ack2", receiver, sender, delta(replica, payload))]
        if digest(replica) < payload and kind == "syn":
            return replicas, [("request", receiver, sender, digest(replica))]
        return replicas, []

    def steps(owner, clock, replicas, network):
        generation, entries = replicas[owner]
        for key in range(keys) if max(entries) < max_version else ():
            yield clock, put(replicas, owner, (generation, put(entries, key, max(entries) + 1))), network
        for i in range(nodes) if clock < restarts else ():
            yield clock + 1, put(replicas, i, (clock + 1 if i == owner else 0, blank)), network
        if len(network) < in_flight:
            calls = [("syn", i, j, digest(replicas[i])) for i, j in itertools.permutations(range(nodes), 2)]
            yield from ((clock, replicas, [*network, message]) for message in (*calls, *network))
        for index, message in enumerate(network):
            rest = [*network[:index], *network[index + 1 :]]
            yield clock, replicas, rest
            updated, replies = deliver(replicas, *message)
            yield clock, updated, rest + replies

    seen = {(owner, 0, ((0, blank),) * nodes, ()) for owner in range(nodes)}
    pending = list(seen)
    while pending:
        state = pending.pop()
        for clock, replicas, network in steps(*state):
            if (successor := (state[0], clock, replicas, tuple(sorted(network)))) not in seen:
                seen.add(successor)
                pending.append(successor)
    return len(seen)


@pytest.mark.slow
def test_pinned_counts_match_reference(pinned):
    entries = [entry for entry in pinned if entry["model"] == "scuttlebutt"]
    assert entries
    for entry in entries:
        assert count_states(**Scuttlebutt(**entry["parameters"])._meta.parameter_values) == entry["distinct"]


@pytest.mark.full
@pytest.mark.parametrize("model", [Scuttlebutt, EventualDelivery])
def test_no_gap_is_proved_for_any_size(model):
    result = quorate.prove(model, properties=["no_gap"], unbounded=list(model()._meta.parameters()), generalize=False)
    assert result.properties["no_gap"].proof.scope.is_any_size
    assert result.verdict.name == "proved"
