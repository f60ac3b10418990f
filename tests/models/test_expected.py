"""Every pinned verdict, and the parameters at which each broken variant's bug is claimed to appear or stay hidden."""

import pytest

from quorate import check
from quorate.data.reasons.vacuous import NothingCanFail
from quorate.data.trace import TEMPORAL_KINDS, violation_name
from quorate.data.verdict import Holds, HoldsWithinBounds, Vacuous, Violated
from quorate_reports.diagrams.sequence.diagram import build_diagram
from quorate_reports.diagrams.sequence.svg import sequence_to_svg

COUNTS = ("distinct", "generated", "depth", "cut")


def pinned_counts(expected):
    return {name: expected[name] for name in COUNTS if name in expected}


def test_every_pinned_verdict_cites_a_source(pinned):
    assert pinned
    assert [entry["model"] for entry in pinned if not entry["source"]] == []


@pytest.mark.slow_after_first
def test_brute_force_matches_pinned_verdict(expected_of_plain_search, model_of, brute_force, violated_by_runs):
    expected = expected_of_plain_search
    model = model_of(expected["model"])(**expected["parameters"])
    temporal = {prop.name for prop in model._meta.model_properties() if prop.is_temporal}
    violated = expected["verdict"] == "violated"
    temporal_violation = violated and expected["property"] in temporal
    space = brute_force(model, to_the_end=not violated or temporal_violation)
    if temporal and (temporal_violation or not violated):
        assert (expected["property"] in violated_by_runs(model)) if temporal_violation else not violated_by_runs(model)
    if violated and not temporal_violation:
        assert space.violated == {expected["property"]: expected["steps"] + 1}
    else:
        counts = pinned_counts(expected)
        assert {name: getattr(space, name) for name in counts} == counts
        assert not space.violated


@pytest.mark.slow_after_first
def test_checker_confirms_pinned_verdicts_and_variant_claims(said, model_of, cache, repository):
    model = model_of(said.name)
    strategy = "cover" if said.name.startswith("raft-paper:") else "exact"
    result = check(model(**said.parameters), strategy=strategy, cache_dir=cache)
    if said.pinned:
        agrees(result, said.pinned)
    if said.catches:
        assert isinstance(result.verdict, Violated)
        assert violation_name(result.verdict.trace) == model.expected.property
        # `make gallery` regenerates this diagram.
        picture = repository / "docs/gallery" / f"{said.name.replace(':', '-')}.svg"
        assert picture.read_text(encoding="utf-8") == sequence_to_svg(build_diagram(result.verdict.trace))
    if said.hides:
        # Every property holds, unless the size is too small for any to fail.
        is_too_small = isinstance(result.verdict, Vacuous) and isinstance(result.verdict.why, NothingCanFail)
        assert isinstance(result.verdict, Holds | HoldsWithinBounds) or is_too_small


def agrees(result, expected):
    """Assert that a result matches a pinned verdict."""
    assert result.verdict.name == expected["verdict"]
    if isinstance(result.verdict, Violated):
        assert violation_name(result.verdict.trace) == expected["property"]
        if "steps" in expected:
            assert len(result.verdict.trace.steps) == expected["steps"] + 1
    if not isinstance(result.verdict, Violated) or result.verdict.trace.kind in TEMPORAL_KINDS:
        counts = pinned_counts(expected)
        assert {name: getattr(result.states, name) for name in counts} == counts
        assert result.states.left_on_queue == 0


def test_gallery_shows_exactly_the_shipped_variants(repository, variant_names):
    folder = repository / "docs/gallery"
    shown = {path.stem for path in folder.glob("*.svg")}
    assert shown == {name.replace(":", "-") for name in variant_names}
    page = (folder / "README.md").read_text(encoding="utf-8")
    assert [name for name in variant_names if f"[`{name}`]" not in page] == []
