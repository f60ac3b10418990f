"""The covering search and its baseline, through the Python API."""

from votes import Election, Rumor, VotesTwice

import quorate


def test_the_suite_is_verified():
    quorate.run_suite("quorate.toml").assert_verified()


def test_a_lower_constant_is_a_lost_claim():
    assert quorate.run_suite("narrowed/quorate.toml").lost_claims


def test_covering_decides_safety():
    assert quorate.check(Election(), strategy="cover").assert_holds().covering
    assert quorate.check(VotesTwice(), strategy="cover").trace.property == "one_leader"


def test_convergence_holds_if_writes_stop():
    quorate.check(Rumor(), strategy="auto").assert_holds()
