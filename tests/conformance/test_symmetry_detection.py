"""Soundness of symmetry detection: native steps commute with swapping two nodes of a type reported as symmetric."""

from collections import Counter
from itertools import pairwise

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st
from sample_sizes import scaled

from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError
from quorate.host.deadline import Deadline
from quorate.language.state import State
from quorate.search.symmetry.smt_check import prove_symmetric
from quorate.search.symmetry.static_check import find_asymmetries

SETTINGS = {"deadline": None, "suppress_health_check": list(HealthCheck)}


@pytest.fixture(scope="session")
def exchange(everything):
    """A function that applies a node permutation to a state of a model."""

    def exchanged(model, state, names):
        pairs = ((kind, state[name]) for name, kind in model._meta.variables.items())
        return State(
            model._meta.variables, tuple(everything.renamed(getattr(k, "contents", k), v, names) for k, v in pairs)
        )

    return exchanged


@pytest.fixture(scope="session")
def commute(probe, exchange):
    """A function that asserts that swapping symmetric nodes preserves a state's behavior, and counts the swaps."""

    def behaviour(model, state, names):
        steps = {}
        for name, answer in probe.native_steps(model, state).items():
            states = Counter(exchange(model, new, names) for new in answer.states)
            # After a runtime error, the action's other results are not compared.
            counts = (states, answer.generated, answer.cuts, +Counter(answer.dropped))
            steps[name] = "fault" if answer.fault else counts
        values = {name: value in (True, False) and value for name, value in probe.native_values(model, state).items()}
        return steps, values

    def commutes(model, state, kinds):
        for kind in kinds:
            nodes = list(kind.values())
            for one, other in pairwise(nodes):
                names = {one: other, other: one}
                renamed = exchange(model, state, names)
                assert behaviour(model, renamed, {}) == behaviour(model, state, names), f"{names}\n{state}\n{renamed}"
        return sum(kind.n - 1 for kind in kinds)

    return commutes


def interchangeable(model, *, with_z3):
    """Return the node types that the static check, or optionally z3, shows to be symmetric."""
    system = compile_model(model)
    patience = Deadline()
    return [
        kind
        for kind, parts in find_asymmetries(system).items()
        if kind.n > 1
        and (not parts or (with_z3 and all(prove_symmetric(system, part, kind, 5.0, patience) for part in parts)))
    ]


def look(text, probe, commute, folder, most, *, with_z3=False):
    """Check commutation on the first states of a model, and return the number of swaps tested."""
    model = probe.load(text, folder)()
    try:
        kinds = interchangeable(model, with_z3=with_z3)
    except LoadError:
        return 0
    note(text)
    todo = probe.starts(model) if kinds else []
    seen, swaps = set(todo), 0
    for state in todo:
        swaps += commute(model, state, kinds)
        for step in model.successors(state):
            if step.state not in seen and len(seen) < most:
                seen.add(step.state)
                todo.append(step.state)
    return swaps


@settings(max_examples=2, **SETTINGS)
@given(data=st.data())
def test_detected_symmetry_holds_in_two_random_models(data, probe, programs, commute, folder):
    look(data.draw(programs.models), probe, commute, folder, most=10)


@pytest.mark.slow
@settings(max_examples=25, **SETTINGS)
@given(data=st.data())
def test_detected_symmetry_holds_in_random_models(data, probe, programs, commute, folder):
    look(data.draw(programs.models), probe, commute, folder, most=10)


@pytest.mark.full
@settings(max_examples=scaled(400), **SETTINGS)
@given(data=st.data())
def test_symmetry_proved_by_z3_holds_in_many_random_models(data, probe, programs, commute, folder):
    look(data.draw(programs.models), probe, commute, folder, most=20, with_z3=True)
