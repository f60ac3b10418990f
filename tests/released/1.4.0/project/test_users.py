"""Dataclasses, a module-level node type and code that runs in CPython, through the Python API."""

from leases import KeepsLease, Leases, Slots

import quorate


def test_the_suite_is_verified():
    quorate.run_suite("quorate.toml").assert_verified()


def test_a_weaker_invariant_is_a_lost_claim():
    result = quorate.run_suite("weakened/quorate.toml")
    assert result.lost_claims
    assert not result.accepted_losses


def test_a_module_level_count_is_a_parameter():
    assert quorate.check(Leases(servers=2)).assert_holds().parameters == {"servers": 2}


def test_a_counterexample_has_reasons():
    assert quorate.check(KeepsLease(), with_advice=False).trace.reasons


def test_an_interpreted_action_is_reported():
    assert quorate.check(Slots()).assert_holds().is_interpreted


def test_a_proof_has_its_warnings():
    proof = quorate.prove(Leases(), properties=["senders_have_passed"], unbounded=["servers"])
    assert proof.assert_proved().warnings == ()
