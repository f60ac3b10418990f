"""The kernel matches native Python on random models: successor order, pruned steps, runtime errors and properties."""

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st
from sample_sizes import scaled

from quorate.data.errors import LoadError

# Each example compiles a model. Shrinking would not help, since a failure already prints the source.
SETTINGS = {"deadline": None, "suppress_health_check": list(HealthCheck)}


def check(text, probe, folder, most):
    model = probe.load(text, folder)()
    try:
        kernel = probe.Probe(model)
    except LoadError as refused:
        # Rarely, a random helper has no inferable return type, or a random loop has no bound.
        if refused.diagnostics:
            return
        raise
    note(text)
    probe.agree(kernel, most)


@pytest.mark.never_demoted
@settings(max_examples=2, **SETTINGS)
@given(data=st.data())
def test_kernel_matches_python_on_two_random_models(data, probe, programs, folder):
    check(data.draw(programs.models), probe, folder, most=15)


@pytest.mark.slow
@settings(max_examples=12, **SETTINGS)
@given(data=st.data())
def test_kernel_matches_python_on_random_models(data, probe, programs, folder):
    check(data.draw(programs.models), probe, folder, most=15)


@pytest.mark.full
@settings(max_examples=scaled(400), **SETTINGS)
@given(data=st.data())
def test_kernel_matches_python_on_many_random_models(data, probe, programs, folder):
    check(data.draw(programs.models), probe, folder, most=60)
