"""In-memory, on-disk and distributed searches give the same result, with and without symmetry reduction.

All modes generate successors with the same machine code, which `test_programs.py` and `test_reference_interpreter.py`
test.
"""

from concurrent.futures import ProcessPoolExecutor
from dataclasses import replace
from multiprocessing import get_context

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st
from sample_sizes import sample_variants, scaled

from quorate import check
from quorate.analyses.disk_search import explore as stored
from quorate.data.errors import LoadError, ParameterError
from quorate.data.search_statistics import Seconds
from quorate.language.loading.finder import find_variants, load_installed_models

SETTINGS = {"deadline": None, "suppress_health_check": list(HealthCheck)}
MODELS = dict(load_installed_models())
MODELS |= {
    f"{name}:{variant.__name__}": variant
    for name, model in MODELS.items()
    for variant in sample_variants(find_variants(model), always=["EagerCommit"])
}
# The first has two node types. The second has nodes in messages, and a violation.
FAST = ("eureka", "two-phase-commit:EagerCommit")
randoms = st.randoms(use_true_random=True)


@pytest.fixture(scope="module")
def worker():
    """A process that, like a cluster worker, cannot import the model."""
    with ProcessPoolExecutor(1, get_context("spawn")) as executor:
        yield executor


@pytest.fixture(autouse=True)
def small_searches_are_like_large_ones(every_optimization, monkeypatch):
    """Also skip fsync, to save time."""
    monkeypatch.setattr("quorate.analyses.disk_search.search_directory.sync_to_disk", lambda path: None)


@pytest.fixture
def compare(worker, monkeypatch, tmp_path_factory):
    """A function that searches a model in all six modes, compares the results, and returns the symmetric node types. It
    limits the depth to what `most` states reach."""

    # A search on disk stores the transient states of a `late=` bound, which changes the meaning of a depth.
    monkeypatch.setattr("quorate.analyses.check.pipeline._has_transient_states", lambda *_: False)

    def all_ways(model, *, keep_going, most):
        names = [prop.name for prop in model._meta.model_properties() if not prop.is_temporal]
        options = {"properties": names, "deadlock": True, "keep_going": keep_going}
        states = check(model, symmetry=False, max_states=most, **options)
        depth = len(states.levels) - 1 if states.states.distinct >= most else None
        # Use a few hundred blocks in total, so that most levels have several.
        monkeypatch.setattr(stored, "BLOCK_STATES", max(16, states.states.distinct // 256))
        results = []
        for symmetry in (False, True):
            options |= {"symmetry": symmetry, "max_depth": depth, "with_digest": True}
            in_memory = check(model, strategy="exact", **options)
            in_folder = check(model, store=tmp_path_factory.mktemp("levels"), **options)
            assert untimed(in_folder) == untimed(in_memory)
            with monkeypatch.context() as patch:
                # Force traces to be reconstructed from the files.
                patch.setattr(stored, "estimate_memory", lambda words, count: float("inf"))
                folder = tmp_path_factory.mktemp("levels")
                results += [in_memory, check(model, store=folder, executor=worker, **options)]
        first, *others = (found(result, keep_going=keep_going) for result in results)
        for other in others:
            assert other == first
        return results[-1].symmetry.nodes

    return all_ways


def untimed(result):
    """Return the result without time, memory use and sampled estimates."""
    return replace(result, seconds=Seconds(0.0, 0.0, 0.0, 0.0), memory_bytes=0, growth=())


def found(result, *, keep_going):
    """Return the parts of a result that do not depend on the order in which states are discovered."""
    traces = [getattr(prop.verdict, "trace", prop.witness) for prop in result.properties]
    ends = {
        # A step that raises has no target state.
        len(trace) - (trace.kind == "step_invariant")
        for prop, trace in zip(result.properties, traces, strict=True)
        if prop.verdict.name == "violated" and not (keep_going and is_of_a_state(trace, result))
    }
    if ends:
        # The counts depend on how much of the last level was explored before the violation.
        return result.verdict.name, ends
    properties = sorted(
        (prop.name, prop.verdict.name, trace and len(trace))
        for prop, trace in zip(result.properties, traces, strict=True)
    )
    counts = result.states, result.levels, result.actions, result.cuts, result.digest
    return *counts, result.coverage, result.unchanged, result.verdict.name, properties


def is_of_a_state(trace, result):
    """Return True if the trace ends in a bad state, which `keep_going` can pass. A bad step ends the search."""
    if trace.fault is None:
        return trace.kind != "step_invariant"
    return trace.fault.action in [prop.name for prop in result.properties if prop.kind in ("invariant", "reachable")]


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[] if name in FAST else [pytest.mark.full]) for name in MODELS]
)
def test_search_modes_agree_on_shipped_models(name, compare):
    nodes = compare(MODELS[name](), keep_going=True, most=100_000)
    assert nodes or name not in FAST


def look(text, compare, probe, folder, *, keep_going):
    note(text)
    try:
        compare(probe.load(text, folder)(), keep_going=keep_going, most=2_000)
    except LoadError, ParameterError:
        # Rarely, a random helper has no inferable return type, or a random loop has no bound.
        return


@pytest.mark.slow
@settings(max_examples=2, **SETTINGS)
@given(random=randoms, keep_going=st.booleans())
def test_search_modes_agree_on_random_protocols(random, keep_going, compare, probe, meetings, folder):
    look(meetings.Wanderer(random).model(), compare, probe, folder, keep_going=keep_going)


@pytest.mark.full
@settings(max_examples=scaled(200), **SETTINGS)
@given(random=randoms, keep_going=st.booleans())
def test_search_modes_agree_on_many_random_protocols(random, keep_going, compare, probe, meetings, folder):
    look(meetings.Wanderer(random).model(), compare, probe, folder, keep_going=keep_going)


@pytest.mark.full
@settings(max_examples=scaled(200), **SETTINGS)
@given(random=randoms, keep_going=st.booleans())
def test_search_modes_agree_on_many_random_programs(random, keep_going, compare, probe, programs, folder):
    """These models have values of all types, but few states."""
    look(programs.Writer(random).model(), compare, probe, folder, keep_going=keep_going)
