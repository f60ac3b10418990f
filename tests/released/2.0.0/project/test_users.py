"""The default strategy and `@after_step`, through the Python API."""

from terms import Election, VotesTwice

import quorate


def test_the_suite_is_verified():
    quorate.run_suite("quorate.toml").assert_verified()


def test_the_default_strategy_finishes_four_terms():
    quorate.check(Election(max_term=4)).assert_holds()


def test_the_record_shows_a_second_winner():
    trace = quorate.check(VotesTwice(), strategy="exact").trace
    assert trace.property == "one_winner"
