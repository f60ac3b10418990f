"""Dataclasses, references and code that runs in CPython, through the Python API."""

from workers import Careless, Checksum, Workers

import quorate


def test_the_suite_is_verified():
    quorate.run_suite("quorate.toml").assert_verified()


def test_a_bypassed_assertion_is_a_lost_claim():
    assert quorate.run_suite("weakened/quorate.toml").lost_claims


def test_a_counterexample_has_reasons():
    assert quorate.check(Careless(), with_advice=False).trace.reasons


def test_an_interpreted_action_is_reported():
    result = quorate.check(Checksum()).assert_holds()
    assert "Q911" in [warning.code for warning in result.python_warnings]


def test_a_complete_proof_has_no_step_cut_short():
    assert quorate.prove(Workers(), generalize=True).assert_proved().cut_short == ()
