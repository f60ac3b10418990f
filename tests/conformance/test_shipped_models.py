"""The kernel matches native Python on the shipped models, in their first states and on random walks."""

import random

import pytest
from sample_sizes import scaled

from quorate.language.loading.finder import find_variants
from quorate_models.gossip import Gossip
from quorate_models.paxos import Paxos
from quorate_models.raft import Membership, PreVote, Raft, Reads
from quorate_models.raft_tla import RaftTla
from quorate_models.two_phase_commit import TwoPhaseCommit

SHIPPED = [TwoPhaseCommit, Paxos, RaftTla, Gossip]
MODELS = [*SHIPPED, *(variant for model in SHIPPED for variant in find_variants(model))]
# Raft and the models that extend it.
LAYERS = [Raft, Membership, Reads, PreVote]


def walk(probe, kernel, steps, seed):
    """Compare the engines along a random walk, restarting from an initial state at each dead end."""
    model, choose = kernel.model, random.Random(seed)
    state = choose.choice(model.initial_states())
    for _ in range(steps):
        differences = probe.differences(kernel, state)
        assert not differences, f"in the state\n{state}\n" + "\n".join(differences)
        successors = [step.state for step in model.successors(state) if step.state != state]
        state = choose.choice(successors or model.initial_states())


@pytest.mark.slow_after_first
@pytest.mark.parametrize("model", [TwoPhaseCommit, Gossip], ids=lambda model: model.__name__)
def test_kernel_matches_python_on_a_short_walk(model, probe):
    kernel = probe.Probe(model())
    assert probe.agree(kernel, most=40) > 1
    walk(probe, kernel, 30, seed=model.__name__)


@pytest.mark.full
@pytest.mark.parametrize("model", [*MODELS, *LAYERS], ids=lambda model: model.__name__)
def test_kernel_matches_python_on_long_walks(model, probe):
    kernel = probe.Probe(model())
    assert probe.agree(kernel, most=scaled(2_000)) > 1
    for seed in range(scaled(10)):
        walk(probe, kernel, 300, seed)
