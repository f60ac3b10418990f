"""Last-writer-wins: a closed-form state count, and the effect of tied timestamps."""

import pytest

from quorate_models.last_writer_wins import LastWriterWins, TiedTimestamps


@pytest.mark.slow_after_first
@pytest.mark.parametrize(("replicas", "times"), [(1, 3), (2, 1), (2, 3), (3, 2)])
def test_state_count_matches_closed_form(replicas, times, brute_force):
    """Each replica has either not written, or written at some time and reached some subset of the other replicas."""
    space = brute_force(LastWriterWins(replicas=replicas, times=times))
    assert space.distinct == (1 + times * 2 ** (replicas - 1)) ** replicas
    assert not space.violated


def test_tied_timestamps_break_convergence_unless_clocks_are_shared(brute_force):
    assert brute_force(TiedTimestamps(replicas=2, times=1)).violated.keys() == {"converges"}
    shared = {"replicas": 2, "times": 2, "clocks": "shared"}
    assert brute_force(TiedTimestamps(**shared)).distinct == brute_force(LastWriterWins(**shared)).distinct
