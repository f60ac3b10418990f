"""Every pinned verdict, and every broken variant's claim of where it is found and where it is hidden."""

import pytest

from quorate import check
from quorate.data.trace import TEMPORAL
from quorate.data.verdict import Holds, HoldsWithinBounds, Violated
from quorate_reports.diagrams.sequence.diagram import sequence
from quorate_reports.diagrams.sequence.svg import sequence_svg

COUNTS = ("distinct", "generated", "depth", "cut")


def pinned_counts(expected):
    """The counts that an entry pins."""
    return {name: expected[name] for name in COUNTS if name in expected}


def test_each_pinned_verdict_says_where_it_comes_from(pinned):
    assert pinned
    assert [entry["model"] for entry in pinned if not entry["source"]] == []


@pytest.mark.slow_after_first
def test_plain_search_finds_what_is_pinned(expected_of_plain_search, model_of, brute_force, violated_by_runs):
    expected = expected_of_plain_search
    model = model_of(expected["model"])(**expected["parameters"])
    temporal = {prop.name for prop in model.model_properties() if prop.is_temporal}
    violated = expected["verdict"] == "violated"
    of_runs = violated and expected["property"] in temporal
    space = brute_force(model, to_the_end=not violated or of_runs)
    if temporal and (of_runs or not violated):
        assert (expected["property"] in violated_by_runs(model)) if of_runs else not violated_by_runs(model)
    if violated and not of_runs:
        assert space.violated == {expected["property"]: expected["steps"] + 1}
    else:
        counts = pinned_counts(expected)
        assert {name: getattr(space, name) for name in counts} == counts
        assert not space.violated


@pytest.mark.slow_after_first
def test_the_checker_finds_what_is_said(said, model_of, cache, repository):
    model = model_of(said.name)
    result = check(model(**said.parameters), cache_dir=cache)
    if said.pinned:
        agrees(result, said.pinned)
    if said.catches:
        assert isinstance(result.verdict, Violated)
        assert result.verdict.trace.property == model.expected.property
        # `make gallery` draws it anew
        picture = repository / "docs/gallery" / f"{said.name.replace(':', '-')}.svg"
        assert picture.read_text(encoding="utf-8") == sequence_svg(sequence(result.verdict.trace))
    if said.hides:
        # all properties hold, and nothing about that is vacuous
        assert isinstance(result.verdict, Holds | HoldsWithinBounds)


def agrees(result, expected):
    """Hold a result against a pinned verdict."""
    assert result.verdict.name == expected["verdict"]
    if isinstance(result.verdict, Violated):
        assert result.verdict.trace.property == expected["property"]
        if "steps" in expected:
            assert len(result.verdict.trace.steps) == expected["steps"] + 1
    if not isinstance(result.verdict, Violated) or result.verdict.trace.kind in TEMPORAL:
        counts = pinned_counts(expected)
        assert {name: getattr(result.states, name) for name in counts} == counts
        assert result.states.left_on_queue == 0


def test_the_gallery_shows_all_variants_and_no_others(repository, variant_names):
    folder = repository / "docs/gallery"
    shown = {path.stem for path in folder.glob("*.svg")}
    assert shown == {name.replace(":", "-") for name in variant_names}
    page = (folder / "README.md").read_text(encoding="utf-8")
    assert [name for name in variant_names if f"[`{name}`]" not in page] == []
