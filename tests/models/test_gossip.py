"""Gossip: comparison with a reference implementation, mutants, faults and convergence."""

import itertools

import pytest

from quorate import with_faults
from quorate_models.anti_entropy import AntiEntropy
from quorate_models.gossip import Convergence, Gossip


def second_text(nodes, highest, mode):
    """Return (distinct, generated, depth) of anti-entropy, implemented from the paper independently of the model."""

    def steps(state):
        for i in range(nodes):
            if state[i][i] < highest:
                row = (*state[i][:i], state[i][i] + 1, *state[i][i + 1 :])
                yield (*state[:i], row, *state[i + 1 :])
        for s, t in itertools.permutations(range(nodes), 2):
            newest = tuple(map(max, state[s], state[t]))
            changed = {"push": {t: newest}, "pull": {s: newest}, "push-pull": {s: newest, t: newest}}[mode]
            yield tuple(changed.get(i, row) for i, row in enumerate(state))

    start = ((0,) * nodes,) * nodes
    seen, level, generated, depth = {start}, {start}, 1, 0
    while level:
        depth += 1
        following = [new for old in level for new in steps(old)]
        generated += len(following)
        level = set(following) - seen
        seen |= level
    return len(seen), generated, depth


@pytest.mark.slow_after_first
@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
@pytest.mark.parametrize(("nodes", "highest"), [(1, 2), (2, 1), (2, 3), (3, 1)])
def test_state_counts_match_reference(nodes, highest, mode, brute_force):
    space = brute_force(Gossip(nodes=nodes, max_version=highest, mode=mode))
    assert (space.distinct, space.generated, space.depth) == second_text(nodes, highest, mode)
    assert not space.violated
    assert space.reached == {"converged"}


@pytest.mark.parametrize("nodes", [3, pytest.param(4, marks=pytest.mark.full)])
def test_pinned_counts_match_reference(nodes, pinned):
    entries = [entry for entry in pinned if entry["model"] == "gossip" and entry["parameters"]["nodes"] == nodes]
    assert entries
    for entry in entries:
        parameters = {"mode": "push-pull", "max_version": 2} | entry["parameters"]
        counts = second_text(nodes, parameters["max_version"], parameters["mode"])
        assert counts == (entry["distinct"], entry["generated"], entry["depth"])


@pytest.mark.slow
def test_push_pull_converges_in_fewer_exchanges_than_push(brute_force):
    """Push-pull is never slower (Demers et al., section 1.3). The depth measures the slowest spread of an update."""
    depths = {mode: brute_force(Gossip(nodes=3, max_version=1, mode=mode)).depth for mode in ("push", "push-pull")}
    assert depths["push-pull"] < depths["push"]


class Inventive(Gossip):
    """A node makes the entries it is offered newer than they are."""

    def learn(self, i, offered):
        for k in self.N:
            self.known[i][k] = min(offered[k] + 1, self.max_version)


def test_invented_version_violates_owner_is_ahead(brute_force):
    assert "owner_is_ahead" in brute_force(Inventive(nodes=2)).violated


@pytest.mark.slow
@pytest.mark.parametrize("faults", [{"crash": 1}, {"partition": 1}])
def test_crashes_and_partitions_preserve_safety(faults, brute_force):
    space = brute_force(with_faults(Gossip, **faults)(nodes=3, max_version=1))
    assert space.reached == {"converged"}
    assert not space.violated


def test_liveness_survives_a_partition_but_not_a_crash(violated_by_runs):
    """A partition heals, but a crashed node may never restart. Informing every node still remains possible."""
    assert violated_by_runs(with_faults(AntiEntropy, partition=1)()) == set()
    assert violated_by_runs(with_faults(AntiEntropy, crash=1)()) == {"all_informed"}


@pytest.mark.slow
@pytest.mark.parametrize("mode", ["push", "pull", "push-pull"])
def test_every_fair_run_converges_despite_lost_exchanges(mode, violated_by_runs):
    assert violated_by_runs(Convergence(nodes=3, max_version=1, mode=mode)) == set()


@pytest.mark.slow
def test_push_pull_with_lost_replies_has_the_state_count_of_push(brute_force):
    assert brute_force(Convergence(max_version=1)).distinct == second_text(3, 1, "push")[0]
    assert brute_force(Convergence(max_version=1, lossy=False)).distinct == second_text(3, 1, "push-pull")[0]
