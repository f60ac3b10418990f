"""The shipped suites check the correct model at bounds large enough to expose each broken variant."""

import tomllib
from importlib.resources import files

import pytest

from quorate import check
from quorate.language.loading.finder import find_model
from quorate_models.raft import Figure2, Raft


def parameters_of(entry):
    """Return the numeric parameters of an entry, with the defaults of its model."""
    given = {name: value for name, value in entry["parameters"].items() if isinstance(value, int)}
    values = find_model(entry["model"])(**given)._meta.parameter_values
    return {name: value for name, value in values.items() if isinstance(value, int)}


@pytest.mark.slow_after_first
@pytest.mark.parametrize("name", ["raft", "paxos", "gossip", "scuttlebutt"])
def test_each_broken_variant_fails_within_the_bounds_of_a_correct_check(name):
    entries = tomllib.loads(files("quorate_models").joinpath(f"suites/{name}.toml").read_text())["check"]
    correct = [parameters_of(entry) for entry in entries if entry["verdict"].startswith("holds")]
    # A proof may fail beyond the bounds of every search.
    broken = [entry for entry in entries if entry["verdict"] == "violated" and entry.get("engine") != "prove"]
    assert broken
    for entry in broken:
        needed = parameters_of(entry)
        covered = any(all(needed.get(key, 0) <= bound for key, bound in bounds.items()) for bounds in correct)
        assert covered, entry["model"]


@pytest.mark.slow
def test_figure2_monitor_flags_add_no_states():
    parameters = {"servers": 2, "max_term": 2, "crashes": 1, "in_flight": 1}
    monitored, plain = (check(model(**parameters), strategy="exact") for model in (Figure2, Raft))
    assert monitored.verdict.name == "holds within bounds"
    assert monitored.states == plain.states
