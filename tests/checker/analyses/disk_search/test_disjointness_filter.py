"""The disjointness filter, which lets disk search skip old levels and must never separate overlapping sets."""

import itertools
import random

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate import Bool, Int, Map, Model, Node, Set, Var, action, check
from quorate.analyses.disk_search.disjointness_filter import NO_PROFILES, SAMPLE_SIZE, StateProfiler, are_disjoint
from quorate.analyses.disk_search.disjointness_filter_codegen import MAX_PROFILES
from quorate.analyses.disk_search.sorted_arrays import ArrayOps
from quorate.analyses.disk_search.state_files import StateFileReader, write_states
from quorate.codegen.packing.layout import state_layout
from quorate.compiler.build import ModelBuild
from quorate.host.cache import default_cache_dir
from quorate_models.two_phase_commit import TwoPhaseCommit


class Wide(Model):
    Key = Node(40)
    known = Set(Int(0, 99), init=set())
    stage = Map(Key, Int(0, 3), init=0)
    is_done = Var(Bool(), init=False)

    @action
    def finish(self):
        self.is_done = True


def taker_of(variables):
    words = state_layout(variables).words
    return StateProfiler(variables, ArrayOps(words, default_cache_dir())), words


VARIABLES = ModelBuild(Wide).system().variables


@given(st.integers(0, 2**32), st.integers(1, 1500))
def test_overlapping_sets_are_never_reported_disjoint(seed, count):
    taker, words = taker_of(VARIABLES)
    states = np.random.default_rng(seed).integers(0, 2**64, (2 * count, words), np.uint64)
    assert not are_disjoint(taker.profile(states[:count]), taker.profile(states[count - 1 :]))


@pytest.mark.slow
def test_projection_depends_only_on_element_counts():
    taker, words = taker_of(VARIABLES)
    offsets, rng = state_layout(VARIABLES).offsets, random.Random(1)

    def census(elements, ones):
        known = (sum(1 << bit for bit in rng.sample(range(100), elements)) for _ in range(700))
        stages = (sum(1 << 2 * key for key in rng.sample(range(40), ones)) for _ in range(700))
        packed = (one << offsets["known"] | other << offsets["stage"] for one, other in zip(known, stages, strict=True))
        return taker.profile(np.array([np.frombuffer(one.to_bytes(8 * words, "little"), np.uint64) for one in packed]))

    counts = list(itertools.product(range(3), repeat=2))
    for one, other in itertools.product(counts, repeat=2):
        assert are_disjoint(census(*one), census(*other)) == (one != other)


def test_unknown_or_incompatible_filters_are_never_disjoint():
    flags = tuple((f"flag{number}", dict(VARIABLES)["is_done"]) for number in range(20))
    (taker, _), (other, _) = taker_of(flags), taker_of(flags[1:])
    states = np.arange(MAX_PROFILES + 2, dtype=np.uint64).reshape(-1, 1)
    assert are_disjoint(taker.profile(states[:1]), taker.profile(states[2:]))
    assert not are_disjoint(taker.profile(states[:1]), taker.profile(states[1:]))
    assert not are_disjoint(taker.profile(states[:1]), other.profile(states[2:]))


def test_filter_is_skipped_when_sample_overlaps_most_old_states():
    taker, _ = taker_of(tuple((f"flag{number}", dict(VARIABLES)["is_done"]) for number in range(20)))
    states = np.arange(3 * SAMPLE_SIZE + 1, dtype=np.uint64).reshape(-1, 1)
    new, alike, apart = states[:-1], taker.profile(states[:1]), taker.profile(states[-1:])
    assert taker.is_worthwhile(new, [(30, alike), (10, apart)])
    assert not taker.is_worthwhile(new, [(30, alike), (1, NO_PROFILES), (10, apart)])


@pytest.mark.parametrize("census", [NO_PROFILES, np.array([7, 1, 5], np.uint64)])
def test_state_file_stores_its_filter(census, tmp_path):
    arrays, states = ArrayOps(1, default_cache_dir()), np.array([[1], [2], [9]], np.uint64)
    with StateFileReader(tmp_path / write_states(tmp_path, "file", states, 2, arrays, census), arrays) as file:
        assert (file.profiles.tolist(), file.read_range(None, None).tolist()) == (census.tolist(), states.tolist())


def test_two_phase_commit_never_reads_old_levels(tmp_path, monkeypatch):
    """Every non-stuttering step increases a count. The number of states matches TLC's."""
    monkeypatch.delattr(StateFileReader, "subtract_from")
    result = check(TwoPhaseCommit(resource_managers=5), store=tmp_path / "levels", z3_time=None)
    assert result.states.distinct == 8832
