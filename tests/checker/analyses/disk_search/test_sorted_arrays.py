"""Sorted arrays of packed states, in memory and in files, checked against Python lists and sets."""

import random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from quorate.analyses.disk_search.sorted_arrays import ArrayOps
from quorate.analyses.disk_search.state_files import StateFileReader, write_states
from quorate.data.errors import QuorateError
from quorate.host.cache import default_cache_dir

np = pytest.importorskip("numpy")

# Adjacent values, words that differ only in their high bits, and extremes.
WORD = st.one_of(st.integers(0, 9), st.integers(0, 2**64 - 1), st.sampled_from([0, 1 << 63, 2**64 - 1, 255 << 56, 256]))


@st.composite
def sets(draw, parts=1):
    """Draw a state width in words and `parts` lists of states, which may contain duplicates."""
    words = draw(st.sampled_from([1, 2, 9]))
    states = st.lists(st.tuples(*[WORD] * words), max_size=40)
    return words, [draw(states) for _ in range(parts)]


def array(states, words):
    return np.array(states, np.uint64).reshape(-1, words)


def rows(states):
    return list(map(tuple, states.tolist()))


def arrays(words):
    return ArrayOps(words, default_cache_dir())


@pytest.mark.slow
@given(sets())
def test_sort_orders_and_deduplicates(drawn):
    words, [states] = drawn
    assert rows(arrays(words).sort_unique(array(states, words))) == sorted(set(states))


@pytest.mark.parametrize("words", [1, 2, 9])
@pytest.mark.parametrize("bits", [1, 0xFFF, 0xFF00_0000_0000_0401, 2**64 - 1])
def test_sort_handles_any_pattern_of_varying_bits(words, bits):
    """Few varying bits select radix sort; many select merge sort."""
    rng = random.Random(bits)
    states = [tuple(rng.getrandbits(64) & bits | ~bits & 0xF0F0 for _ in range(words)) for _ in range(3000)]
    assert rows(arrays(words).sort_unique(array(states, words))) == sorted(set(states))


@given(sets(parts=5))
def test_merge_returns_sorted_union(drawn):
    words, parts = drawn
    merged = arrays(words).union([array(sorted(set(part)), words) for part in parts])
    assert rows(merged) == sorted(set().union(*parts))


@given(drawn=sets(parts=2), page=st.integers(1, 9), data=st.data())
def test_state_file_queries_match_written_states(drawn, page, data, tmp_path_factory):
    words, [new, old] = drawn
    new, old = sorted(set(new)), sorted({*old, *new[::3], (7,) * words})
    folder = tmp_path_factory.mktemp("states")
    path = folder / write_states(folder, "file", array(old, words), page, arrays(words))
    assert list(folder.iterdir()) == [path]
    with StateFileReader(path, arrays(words)) as file:
        assert rows(file.read_range(None, None)) == old
        blocks = data.draw(st.integers(1, len(old)))
        read = [rows(file.read_block(number, blocks)) for number in range(blocks)]
        assert [state for block in read for state in block] == old
        assert all(abs(len(block) - len(old) / blocks) < 1 for block in read)
        low, high = (data.draw(st.sampled_from([None, *new, *old])) for _ in range(2))
        inside = [s for s in old if (low is None or s >= low) and (high is None or s < high)]
        assert rows(file.read_range(low, high)) == inside
        assert [state for state in new if file.contains(state)] == sorted({*new} & {*old})
        assert rows(file.subtract_from(array(new, words))) == sorted({*new} - {*old})


def test_corrupt_state_file_is_rejected(tmp_path):
    path = tmp_path / write_states(tmp_path, "file", array([(1,), (2,)], 1), 1, arrays(1))
    content = path.read_bytes()
    for damaged in (b"", content[:-1], content[:20], content + b"x"):
        path.write_bytes(damaged)
        with pytest.raises(QuorateError, match="damaged"):
            StateFileReader(path, arrays(1))


@pytest.mark.parametrize("page", [3, 50, 1000])
@pytest.mark.parametrize(("news", "olds", "shared"), [(3000, 3000, 0), (3000, 3000, 40), (3000, 20, 5), (20, 3000, 5)])
def test_subtraction_of_long_arrays(tmp_path, page, news, olds, shared):
    drawn = random.Random(page).sample(range(10**5), news + olds + shared)
    new, old = ([(n << 47,) for n in sorted(values)] for values in (drawn[: news + shared], drawn[news:]))
    name = write_states(tmp_path, "old", array(old, 1), page, arrays(1))
    with StateFileReader(tmp_path / name, arrays(1)) as file:
        assert rows(file.subtract_from(array(new, 1))) == sorted(set(new) - set(old))


@pytest.mark.parametrize("words", [1, 3])
@pytest.mark.parametrize("seed", range(4))
def test_subtraction_skips_runs_present_on_one_side(words, seed):
    rng, new, old = random.Random(seed), [], []
    for stretch in range(300):
        states = [(*[stretch] * (words - 1), 1000 * stretch + n) for n in range(rng.choice([1, 3, 4, 5, 31, 33, 100]))]
        for side in rng.choice([[new], [old], [new], [old], [new, old]]):
            side += states
    pieces = (array(old[at : at + 500], words) for at in range(0, len(old), 500))
    assert rows(arrays(words).subtract(array(new, words), pieces)) == sorted(set(new) - set(old))


@pytest.mark.slow
@pytest.mark.parametrize("words", [1, 3])
def test_large_file_is_written_and_read_in_chunks(tmp_path, words):
    old = [(7 * n,) * words for n in range(150_000)]
    new = [(11 * n,) * words for n in range(100_000)]
    name = write_states(tmp_path, "old", array(old, words), 1025, arrays(words))
    with StateFileReader(tmp_path / name, arrays(words)) as file:
        assert rows(file.read_range(None, None)) == old
        assert rows(file.subtract_from(array(new, words))) == sorted(set(new) - set(old))
