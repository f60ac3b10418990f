"""Smoke tests of every engine on the shipped models. `.ci/run` runs them from a wheel."""

from xml.etree import ElementTree

import pytest

from quorate import check, prove
from quorate.language.loading.finder import find_model, find_variants, load_installed_models
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.svg import sequence_to_svg

pytestmark = pytest.mark.full


def broken():
    """Yield each model's first variant that violates an invariant. Kafka's `Version` type has no SMT encoding."""
    for name, model in load_installed_models():
        if name == "kafka":
            continue
        for variant in find_variants(model):
            kinds = {prop.name: prop.kind for prop in variant._meta.model_properties()}
            if kinds.get(variant.expected.property) == "invariant":
                yield pytest.param(variant, id=f"{name}:{variant.__name__}")
                break


@pytest.mark.parametrize("variant", list(broken())[:20])
def test_violation_is_found_and_drawn_and_not_proved(variant):
    property_name, model = variant.expected.property, variant(**variant.expected.found_at)
    result = check(model, strategy="exact").assert_violates(property_name)
    assert f"{property_name} fails" in repr(result)
    assert ElementTree.fromstring(sequence_to_svg(build_diagram(result.trace))).tag.endswith("svg")
    assert not prove(model, properties=[property_name], query_time=2, max_time=3, explore_time=0.1, generalize=False)


@pytest.mark.parametrize("name", ["two-phase-commit", "paxos", "lock-server", "gossip", "raft-election"])
def test_shipped_model_is_proved(name):
    prove(find_model(name), generalize=False).assert_proved()
