"""The covering search agrees with the exact search on generated protocols."""

import pytest
from covering_oracle import QUICK, assert_matches_exact
from sample_sizes import scaled_range

from quorate import check
from quorate.data.verdict import Inconclusive
from quorate.language.loading.finder import find_model

MAX_STATES = 20_000
SEEDS = [
    *(pytest.param(seed, marks=[pytest.mark.slow, pytest.mark.sampled]) for seed in range(90)),
    *(pytest.param(seed, marks=pytest.mark.full) for seed in scaled_range(90, 2190)),
]


@pytest.mark.usefixtures("bounds_checks")
@pytest.mark.parametrize("seed", SEEDS)
def test_cover_matches_the_exact_search(seed, module, tmp_path):
    path = tmp_path / f"protocol_{seed}.py"
    path.write_text(module("protocols").source(seed), encoding="utf-8")
    model = find_model(f"{path}:Generated")
    exact = check(model, max_states=MAX_STATES, symmetry=False, **QUICK)
    if isinstance(exact.verdict, Inconclusive):
        pytest.skip("the exact search is too large")
    assert_matches_exact(model, exact, symmetry=seed % 5 != 0)
