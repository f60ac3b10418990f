"""Every engine at work on the shipped models: `.ci/run` asks this of the newest Python that the machine has."""

from xml.etree import ElementTree

import pytest

from quorate import check, prove
from quorate.language.loading.finder import find_model, shipped_models, variants
from quorate_reports.diagrams.sequence.diagram import sequence
from quorate_reports.diagrams.sequence.svg import sequence_svg

pytestmark = pytest.mark.full


def broken():
    """Of each shipped model the first variant that breaks an invariant, if it has a formula: versions have none."""
    for name, model in shipped_models():
        if name == "kafka":
            continue
        for variant in variants(model):
            kinds = {prop.name: prop.kind for prop in variant.model_properties()}
            if kinds[variant.expected.property] == "invariant":
                yield pytest.param(variant, id=f"{name}:{variant.__name__}")
                break


@pytest.mark.parametrize("variant", list(broken())[:20])
def test_a_broken_invariant_is_found_and_drawn_and_not_proved(variant):
    wanted, model = variant.expected.property, variant(**variant.expected.found_at)
    result = check(model).assert_violates(wanted)
    assert f"{wanted} fails" in repr(result)
    assert ElementTree.fromstring(sequence_svg(sequence(result.trace))).tag.endswith("svg")
    assert not prove(model, properties=[wanted], query_time=2, max_time=3, explore_time=0.1)


@pytest.mark.parametrize("name", ["two-phase-commit", "paxos", "lock-server", "gossip", "raft-election"])
def test_an_invariant_is_proved(name):
    prove(find_model(name)).assert_proved()
