"""Two-phase commit: reachable outcomes and state size."""

from quorate_models.two_phase_commit import TwoPhaseCommit


def test_both_outcomes_are_reached(brute_force):
    space = brute_force(TwoPhaseCommit(resource_managers=2))
    assert space.reached == {"all_committed", "all_aborted"}
    assert not space.violated


def test_state_of_nine_participants_fits_in_one_word():
    """Two bits per resource manager, two for the coordinator, one per participant known prepared, one per message."""
    model = TwoPhaseCommit(resource_managers=9)
    bits = sum((kind.cardinality - 1).bit_length() for kind in model._meta.variables.values())
    assert bits == 2 * 9 + 2 + 9 + 11
