"""The number of Byzantine generals needed for agreement (Lamport, Shostak, Pease 1982, section 3, theorem 1)."""

import pytest

from quorate import check
from quorate.data.verdict import Violated
from quorate_models.byzantine_generals import ByzantineGenerals


@pytest.mark.slow_after_first
@pytest.mark.parametrize("generals", [3, 4, 5, pytest.param(6, marks=pytest.mark.full)])
def test_one_traitor_requires_at_least_four_generals(generals, cache):
    verdict = check(ByzantineGenerals(generals=generals, traitors=1), cache_dir=cache, strategy="exact").verdict
    assert isinstance(verdict, Violated) == (generals <= 3)


@pytest.mark.full
@pytest.mark.parametrize("generals", [6, 7])
def test_one_relay_round_does_not_tolerate_two_traitors(generals, cache):
    """OM(2) tolerates two traitors among seven generals; OM(1) does not."""
    assert isinstance(
        check(ByzantineGenerals(generals=generals, traitors=2), cache_dir=cache, strategy="exact").verdict, Violated
    )
