"""Sorted arrays of packed states, against Python's own lists and sets: in memory and in files."""

import random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate.analyses.disk_search.sorted_arrays import Arrays
from quorate.analyses.disk_search.state_files import StatesFile, write_states
from quorate.data.errors import QuorateError
from quorate.host.cache import default_cache_dir

np = pytest.importorskip("numpy")

# neighbours, words that differ in their upper bits only, and the extremes
WORD = st.one_of(st.integers(0, 9), st.integers(0, 2**64 - 1), st.sampled_from([0, 1 << 63, 2**64 - 1, 255 << 56, 256]))


@st.composite
def sets(draw, parts=1):
    """The number of words of a state, and some lists of states with repetitions."""
    words = draw(st.sampled_from([1, 2, 9]))
    states = st.lists(st.tuples(*[WORD] * words), max_size=40)
    return words, [draw(states) for _ in range(parts)]


def array(states, words):
    return np.array(states, np.uint64).reshape(-1, words)


def rows(states):
    return list(map(tuple, states.tolist()))


def arrays(words):
    return Arrays(words, default_cache_dir())


@pytest.mark.slow
@given(sets())
def test_sorted(drawn):
    words, [states] = drawn
    assert rows(arrays(words).sorted(array(states, words))) == sorted(set(states))


@pytest.mark.parametrize("words", [1, 2, 9])
@pytest.mark.parametrize("bits", [1, 0xFFF, 0xFF00_0000_0000_0401, 2**64 - 1])
def test_many_states_are_sorted_whichever_bits_differ(words, bits):
    """With few such bits they are sorted digit by digit, with many by merging."""
    chance = random.Random(bits)
    states = [tuple(chance.getrandbits(64) & bits | ~bits & 0xF0F0 for _ in range(words)) for _ in range(3000)]
    assert rows(arrays(words).sorted(array(states, words))) == sorted(set(states))


@given(sets(parts=5))
def test_merged(drawn):
    words, parts = drawn
    made = arrays(words).merged([array(sorted(set(part)), words) for part in parts])
    assert rows(made) == sorted(set().union(*parts))


@given(drawn=sets(parts=2), page=st.integers(1, 9), data=st.data())
def test_a_file_has_what_was_written(drawn, page, data, tmp_path_factory):
    words, [mine, old] = drawn
    mine, old = sorted(set(mine)), sorted({*old, *mine[::3], (7,) * words})
    folder = tmp_path_factory.mktemp("states")
    path = folder / write_states(folder, "file", array(old, words), page, arrays(words))
    assert list(folder.iterdir()) == [path]
    with StatesFile(path, arrays(words)) as file:
        assert rows(file.between(None, None)) == old
        blocks = data.draw(st.integers(1, len(old)))
        read = [rows(file.block(number, blocks)) for number in range(blocks)]
        assert [state for block in read for state in block] == old
        assert all(abs(len(block) - len(old) / blocks) < 1 for block in read)
        low, high = (data.draw(st.sampled_from([None, *mine, *old])) for _ in range(2))
        inside = [s for s in old if (low is None or s >= low) and (high is None or s < high)]
        assert rows(file.between(low, high)) == inside
        assert [state for state in mine if file.has(state)] == sorted({*mine} & {*old})
        assert rows(file.taken_out_of(array(mine, words))) == sorted({*mine} - {*old})


def test_a_damaged_file_is_refused(tmp_path):
    path = tmp_path / write_states(tmp_path, "file", array([(1,), (2,)], 1), 1, arrays(1))
    content = path.read_bytes()
    for damaged in (b"", content[:-1], content[:20], content + b"x"):
        path.write_bytes(damaged)
        with pytest.raises(QuorateError, match="damaged"):
            StatesFile(path, arrays(1))


@pytest.mark.parametrize("page", [3, 50, 1000])
@pytest.mark.parametrize(("news", "olds", "shared"), [(3000, 3000, 0), (3000, 3000, 40), (3000, 20, 5), (20, 3000, 5)])
def test_long_arrays_are_subtracted_many_states_at_once(tmp_path, page, news, olds, shared):
    drawn = random.Random(page).sample(range(10**5), news + olds + shared)
    new, old = ([(n << 47,) for n in sorted(some)] for some in (drawn[: news + shared], drawn[news:]))
    name = write_states(tmp_path, "old", array(old, 1), page, arrays(1))
    with StatesFile(tmp_path / name, arrays(1)) as file:
        assert rows(file.taken_out_of(array(new, 1))) == sorted(set(new) - set(old))


@pytest.mark.parametrize("words", [1, 3])
@pytest.mark.parametrize("seed", range(4))
def test_stretches_that_one_side_has_alone_are_passed(words, seed):
    chance, new, old = random.Random(seed), [], []
    for stretch in range(300):
        some = [(*[stretch] * (words - 1), 1000 * stretch + n) for n in range(chance.choice([1, 3, 4, 5, 31, 33, 100]))]
        for side in chance.choice([[new], [old], [new], [old], [new, old]]):
            side += some
    pieces = (array(old[at : at + 500], words) for at in range(0, len(old), 500))
    assert rows(arrays(words).without(array(new, words), pieces)) == sorted(set(new) - set(old))


@pytest.mark.slow
@pytest.mark.parametrize("words", [1, 3])
def test_a_file_that_is_written_and_read_in_several_goes(tmp_path, words):
    old = [(7 * n,) * words for n in range(150_000)]
    new = [(11 * n,) * words for n in range(100_000)]
    name = write_states(tmp_path, "old", array(old, words), 1025, arrays(words))
    with StatesFile(tmp_path / name, arrays(words)) as file:
        assert rows(file.between(None, None)) == old
        assert rows(file.taken_out_of(array(new, words))) == sorted(set(new) - set(old))
