"""A census keeps sets of states apart only if they are, and spares a search in files its old levels."""

import itertools
import random

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate import Bool, Int, Map, Model, Node, Set, Var, action, check
from quorate.analyses.disk_search.disjointness_filter import SAMPLE, UNKNOWN, CensusTaker, are_apart
from quorate.analyses.disk_search.disjointness_filter_codegen import MOST_PROFILES
from quorate.analyses.disk_search.sorted_arrays import Arrays
from quorate.analyses.disk_search.state_files import StatesFile, write_states
from quorate.codegen.packing.layout import state_layout
from quorate.compiler.build import Build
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
    return CensusTaker(variables, Arrays(words, default_cache_dir())), words


VARIABLES = Build(Wide).system().variables


@given(st.integers(0, 2**32), st.integers(1, 1500))
def test_sets_with_a_state_in_common_are_not_apart(seed, count):
    taker, words = taker_of(VARIABLES)
    states = np.random.default_rng(seed).integers(0, 2**64, (2 * count, words), np.uint64)
    assert not are_apart(taker.of(states[:count]), taker.of(states[count - 1 :]))


@pytest.mark.slow
def test_states_have_one_profile_if_their_sets_and_maps_have_as_much_of_everything():
    taker, words = taker_of(VARIABLES)
    firsts, chance = state_layout(VARIABLES).firsts, random.Random(1)

    def census(elements, ones):
        known = (sum(1 << bit for bit in chance.sample(range(100), elements)) for _ in range(700))
        stages = (sum(1 << 2 * key for key in chance.sample(range(40), ones)) for _ in range(700))
        packed = (one << firsts["known"] | other << firsts["stage"] for one, other in zip(known, stages, strict=True))
        return taker.of(np.array([np.frombuffer(one.to_bytes(8 * words, "little"), np.uint64) for one in packed]))

    counts = list(itertools.product(range(3), repeat=2))
    for one, other in itertools.product(counts, repeat=2):
        assert are_apart(census(*one), census(*other)) == (one != other)


def test_nothing_is_apart_from_what_is_unknown_or_was_counted_another_way():
    flags = tuple((f"flag{number}", dict(VARIABLES)["is_done"]) for number in range(20))
    (taker, _), (other, _) = taker_of(flags), taker_of(flags[1:])
    states = np.arange(MOST_PROFILES + 2, dtype=np.uint64).reshape(-1, 1)
    assert are_apart(taker.of(states[:1]), taker.of(states[2:]))
    assert not are_apart(taker.of(states[:1]), taker.of(states[1:]))
    assert not are_apart(taker.of(states[:1]), other.of(states[2:]))


def test_no_census_is_taken_of_many_states_that_are_like_most_old_ones():
    taker, _ = taker_of(tuple((f"flag{number}", dict(VARIABLES)["is_done"]) for number in range(20)))
    states = np.arange(3 * SAMPLE + 1, dtype=np.uint64).reshape(-1, 1)
    new, alike, apart = states[:-1], taker.of(states[:1]), taker.of(states[-1:])
    assert taker.is_of_use(new, [(30, alike), (10, apart)])
    assert not taker.is_of_use(new, [(30, alike), (1, UNKNOWN), (10, apart)])


@pytest.mark.parametrize("census", [UNKNOWN, np.array([7, 1, 5], np.uint64)])
def test_a_file_has_its_census(census, tmp_path):
    arrays, states = Arrays(1, default_cache_dir()), np.array([[1], [2], [9]], np.uint64)
    with StatesFile(tmp_path / write_states(tmp_path, "file", states, 2, arrays, census), arrays) as file:
        assert (file.census.tolist(), file.between(None, None).tolist()) == (census.tolist(), states.tolist())


def test_two_phase_commit_never_looks_into_an_old_level(tmp_path, monkeypatch):
    """Each of its steps that changes something raises a count. TLC finds as many states."""
    monkeypatch.delattr(StatesFile, "taken_out_of")
    result = check(TwoPhaseCommit(resource_managers=5), store=tmp_path / "levels", z3_time=None)
    assert result.states.distinct == 8832
