"""Suites and proofs through the Python API."""

import pytest
from lock import Lock

import quorate


def test_the_suite_is_verified():
    quorate.run_suite("quorate.toml").assert_verified()


def test_a_removed_proof_is_a_lost_claim():
    result = quorate.run_suite("lost/quorate.toml")
    assert result.lost_claims
    with pytest.raises(AssertionError):
        result.assert_verified()


def test_a_proof_generalizes():
    assert quorate.prove(Lock(), properties=["mutual_exclusion"], generalize=True).verdict.name == "proved"
