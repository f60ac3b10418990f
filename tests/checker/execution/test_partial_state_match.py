"""Matching of partial observations against sets and bags."""

from quorate.execution.partial_state_match import partially_matches


def test_bag_with_many_equal_items_is_rejected_without_trying_every_order():
    assert not partially_matches({"#bag": [1] * 30 + [2]}, [1] * 30 + [3])


def test_wildcard_gives_up_an_item_that_another_observation_needs():
    assert partially_matches({"#set": [1, 2]}, [..., 1])
    assert not partially_matches({"#set": [1, 2, 3]}, [..., 1, 1])
