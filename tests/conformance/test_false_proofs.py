"""Soundness of parameterized proofs: a claim that native Python refutes with 1 to 7 nodes is never proved."""

from collections import Counter
from functools import partial
from random import Random

import pytest
from sample_sizes import scaled_range
from validating import validate_fully

from quorate.analyses.prove.parameterized.houdini import ParameterizedProver
from quorate.analyses.prove.parameterized.query_solver import ParameterizedSolver
from quorate.analyses.prove.workers import InProcessPool
from quorate.compiler.build import ModelBuild

pytestmark = [pytest.mark.never_sampled, pytest.mark.usefixtures("ascending_sets")]


def reached(model, random, walks=3):
    """Return the states of some random walks. The actions of these models take the nodes i and j."""
    [start] = model.initial_states()
    states, nodes = {start: None}, list(model.N)
    for _ in range(walks):
        state = start
        for _ in range(5 * len(nodes)):
            arguments = {"i": random.choice(nodes), "j": random.choice(nodes)}
            step = model._interpreter.run_action(random.choice(model._meta.actions), arguments, state)
            state = state if step is None or step.state is None else step.state
            states[state] = None
    return list(states)


def try_model(seed, make_writer, probe, folder):
    """Validate a random model's encoding and check each proof natively. Return the claim counts by outcome."""
    random = Random(seed)
    writer = make_writer(random)
    bare, values = probe.load(writer.model(), folder), []
    for number in range(len(writer.quantities)):
        small = bare(nodes=random.randint(1, 3))
        values.append((small.nodes, [getattr(small.at(s), f"quantity{number}")() for s in reached(small, random)]))
    text = writer.model(writer.claims(values))
    model = probe.load(text, folder)
    claims = model._meta.model_properties()
    asker = ParameterizedSolver(ModelBuild(model()), claims, ["nodes"])
    if any(asker.step_errors()):
        return Counter(refused=len(claims))
    asker = asker.restricted_to([number for number in range(len(claims)) if asker.property_error(number) is None])
    false = set()
    for instance in (model(nodes=nodes) for nodes in range(1, 8)):
        for view in map(instance.at, reached(instance, random, walks=2)):
            false |= {claim for claim in asker.properties if claim not in false and not claim(view)}
    prover = ParameterizedProver(asker.build, asker, 0.3, lambda: False, lambda line: None, workers=1)
    prover.run(InProcessPool(asker), prover.indices, 1)
    proved = {asker.properties[number] for number in prover.proved_properties()}
    assert not proved & false, f"seed {seed} proves {[claim.name for claim in proved & false]} of\n{text}"
    # This also tests the axioms that the queries added.
    validate_fully(asker, model(), prover.indices, seed=seed)
    return Counter(proved=len(proved), false=len(false), refused=len(claims) - len(asker.properties))


# Seed 10 exposes an encoder that drops a factor in a sum, and seed 13 one that loses a write inside a sequence.
@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(9, 15), pytest.param(scaled_range(15, 150), marks=pytest.mark.full)])
def test_a_false_claim_is_never_proved(seeds, module, probe, folder):
    tallies = module("tallies")
    outcomes = sum((try_model(seed, tallies.Writer, probe, folder) for seed in seeds), Counter())
    assert outcomes["proved"] >= len(seeds) // 2
    assert outcomes["false"] >= len(seeds)


@pytest.mark.slow
@pytest.mark.parametrize("seeds", [range(2), pytest.param(scaled_range(2, 70), marks=pytest.mark.full)])
def test_a_false_claim_about_min_or_max_is_never_proved(seeds, module, probe, folder):
    module("tallies")
    selections = module("selections")
    sources = list(selections.SOURCES)
    outcomes = Counter()
    for seed in seeds:
        outcomes += try_model(seed, partial(selections.Writer, source=sources[seed % len(sources)]), probe, folder)
    assert not outcomes["refused"]
    assert outcomes["proved"] >= len(seeds)
