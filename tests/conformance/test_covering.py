"""The covering search agrees with the exact search on generated protocols."""

import pytest
from covering_oracle import QUICK, assert_matches_exact
from sample_sizes import scaled_range

from quorate import check
from quorate.data.verdict import Inconclusive
from quorate.language.loading.finder import find_model

MAX_STATES = 20_000
REGRESSIONS = (24, 27)
"""Seeds whose counterexamples have a tally value that the search met only in a symmetric form."""
SEEDS = [
    *(pytest.param(seed, marks=[pytest.mark.slow, pytest.mark.never_sampled]) for seed in REGRESSIONS),
    *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(60) if seed not in REGRESSIONS),
    *(pytest.param(seed, marks=pytest.mark.full) for seed in scaled_range(60, 2460)),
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
