"""However a model is searched, the result is the same: in memory, in a folder and by an executor, each with every state
and with one for all that differ only in which node is which.

All of them take steps with the same machine code; `test_programs.py` and `test_naive.py` look at that.
"""

from concurrent.futures import ProcessPoolExecutor
from dataclasses import replace
from multiprocessing import get_context

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st

from quorate import check
from quorate.analyses.disk_search import explore as stored
from quorate.data.errors import LoadError, ParameterError
from quorate.data.results import Seconds
from quorate.language.loading.finder import shipped_models, variants

SETTINGS = {"deadline": None, "suppress_health_check": list(HealthCheck)}
MODELS = dict(shipped_models())
MODELS |= {f"{name}:{variant.__name__}": variant for name, model in MODELS.items() for variant in variants(model)}
# two types of nodes at once; nodes in messages, and a violation
FAST = ("eureka", "two-phase-commit:EagerCommit")
randoms = st.randoms(use_true_random=True)


@pytest.fixture(scope="module")
def worker():
    """A process that has only what a worker of a cluster has: it cannot import the model."""
    with ProcessPoolExecutor(1, get_context("spawn")) as executor:
        yield executor


@pytest.fixture(autouse=True)
def small_searches_are_like_large_ones(monkeypatch):
    """There are many tasks, and one state stands for its renamings from the first one on."""
    monkeypatch.setattr("quorate.analyses.disk_search.results.LEAST_BLOCKS", 1)
    monkeypatch.setattr("quorate.analyses.disk_search.results.TASKS", 3)
    monkeypatch.setattr("quorate.search.symmetry.reduction.LARGE", 1)
    monkeypatch.setattr("quorate.search.symmetry.reduction.HUGE", 1)
    monkeypatch.setattr("quorate.search.symmetry.reduction.ASKING_SHARE", float("inf"))
    monkeypatch.setattr("quorate.search.symmetry.reduction.LEAST_RENAMINGS", 2)
    # files that may be lost in a power cut take less time
    monkeypatch.setattr("quorate.analyses.disk_search.search_directory.sync", lambda path: None)


@pytest.fixture
def compare(worker, monkeypatch, tmp_path_factory):
    """A function that searches a model in all six ways; one with more than `most` states only as deep as so many reach.
    It returns which nodes are interchangeable."""

    def all_ways(model, *, keep_going, most):
        names = [prop.name for prop in model.model_properties() if not prop.is_temporal]
        options = {"properties": names, "deadlock": True, "keep_going": keep_going}
        states = check(model, symmetry=False, max_states=most, **options)
        depth = len(states.levels) - 1 if states.states.distinct >= most else None
        # a few hundred blocks in all, so that most levels have several
        monkeypatch.setattr(stored, "BLOCK", max(16, states.states.distinct // 256))
        results = []
        for symmetry in (False, True):
            options |= {"symmetry": symmetry, "max_depth": depth, "with_digest": True}
            in_memory = check(model, **options)
            in_folder = check(model, store=tmp_path_factory.mktemp("levels"), **options)
            assert untimed(in_folder) == untimed(in_memory)
            with monkeypatch.context() as patch:
                # so that traces are found by way of the files
                patch.setattr(stored, "memory_for", lambda words, count: float("inf"))
                folder = tmp_path_factory.mktemp("levels")
                results += [in_memory, check(model, store=folder, executor=worker, **options)]
        first, *others = (found(result, keep_going=keep_going) for result in results)
        for other in others:
            assert other == first
        return results[-1].symmetry.nodes

    return all_ways


def untimed(result):
    """A result without what it cost, and without what is estimated from a sample of the states."""
    return replace(result, seconds=Seconds(0.0, 0.0, 0.0, 0.0), memory_bytes=0, growth=())


def found(result, *, keep_going):
    """What does not depend on the order in which states are found."""
    traces = [getattr(prop.verdict, "trace", prop.witness) for prop in result.properties]
    ends = {
        # the step that fails has no state behind it
        len(trace) - (trace.kind == "step_invariant")
        for prop, trace in zip(result.properties, traces, strict=True)
        if prop.verdict.name == "violated" and not (keep_going and is_of_a_state(trace, result))
    }
    if ends:
        # how much else of its level was seen before that depends on the order
        return result.verdict.name, ends
    properties = sorted(
        (prop.name, prop.verdict.name, trace and len(trace))
        for prop, trace in zip(result.properties, traces, strict=True)
    )
    counts = result.states, result.levels, result.actions, result.cuts, result.digest
    return *counts, result.coverage, result.unchanged, result.verdict.name, properties


def is_of_a_state(trace, result):
    """Whether a trace ends with a wrong state, behind which a search can keep going. A wrong step ends it."""
    if trace.fault is None:
        return trace.kind != "step_invariant"
    return trace.fault.action in [prop.name for prop in result.properties if prop.kind in ("invariant", "reachable")]


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[] if name in FAST else [pytest.mark.full]) for name in MODELS]
)
def test_shipped_models(name, compare):
    nodes = compare(MODELS[name](), keep_going=True, most=100_000)
    assert nodes or name not in FAST


def look(text, compare, probe, folder, *, keep_going):
    note(text)
    try:
        compare(probe.load(text, folder)(), keep_going=keep_going, most=2_000)
    except (LoadError, ParameterError):
        # seldom: what a random helper returns has no type, a random loop no bound
        return


@pytest.mark.slow
@settings(max_examples=2, **SETTINGS)
@given(random=randoms, keep_going=st.booleans())
def test_random_protocols(random, keep_going, compare, probe, meetings, folder):
    look(meetings.Wanderer(random).model(), compare, probe, folder, keep_going=keep_going)


@pytest.mark.full
@settings(max_examples=200, **SETTINGS)
@given(random=randoms, keep_going=st.booleans())
def test_many_random_protocols(random, keep_going, compare, probe, meetings, folder):
    look(meetings.Wanderer(random).model(), compare, probe, folder, keep_going=keep_going)


@pytest.mark.full
@settings(max_examples=200, **SETTINGS)
@given(random=randoms, keep_going=st.booleans())
def test_many_random_programs(random, keep_going, compare, probe, programs, folder):
    """They have values of all types, and few states."""
    look(programs.Writer(random).model(), compare, probe, folder, keep_going=keep_going)
