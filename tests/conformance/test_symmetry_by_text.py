"""Nodes that are said to be interchangeable are: native steps commute with exchanging two of them."""

from collections import Counter
from itertools import pairwise

import pytest
from hypothesis import HealthCheck, given, note, settings
from hypothesis import strategies as st

from quorate.compiler.compile import compile_model
from quorate.data.errors import LoadError
from quorate.host.deadline import Patience
from quorate.language.state import State
from quorate.search.symmetry.smt_check import is_blind
from quorate.search.symmetry.static_check import told_apart

SETTINGS = {"deadline": None, "suppress_health_check": list(HealthCheck)}


@pytest.fixture(scope="session")
def exchange(everything):
    """A function from a model, a state, and names for nodes to the state with those names."""

    def exchanged(model, state, names):
        pairs = ((kind, state[name]) for name, kind in model.variables.items())
        return State(model.variables, tuple(everything.renamed(getattr(k, "contents", k), v, names) for k, v in pairs))

    return exchanged


@pytest.fixture(scope="session")
def commute(probe, exchange):
    """A function from a model and a state: it must behave in the same way when two interchangeable nodes are exchanged.
    Returns how many exchanges there were."""

    def behaviour(model, state, names):
        steps = {}
        for name, answer in probe.native_steps(model, state).items():
            states = Counter(exchange(model, new, names) for new in answer.states)
            # behind a fault nothing is looked at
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
    """The types of nodes that nothing in a model tells apart, as its text shows, or else z3."""
    system = compile_model(model)
    patience = Patience()
    return [
        kind
        for kind, parts in told_apart(system).items()
        if kind.n > 1
        and (not parts or (with_z3 and all(is_blind(system, part, kind, 5.0, patience) for part in parts)))
    ]


def look(text, probe, commute, folder, most, *, with_z3=False):
    """How many exchanges there were in a random model."""
    model = probe.load(text, folder)()
    try:
        kinds = interchangeable(model, with_z3=with_z3)
    except LoadError:
        return 0
    note(text)
    todo = probe.starts(model) if kinds else []
    seen, found = set(todo), 0
    for state in todo:
        found += commute(model, state, kinds)
        for step in model.successors(state):
            if step.state not in seen and len(seen) < most:
                seen.add(step.state)
                todo.append(step.state)
    return found


@settings(max_examples=2, **SETTINGS)
@given(data=st.data())
def test_two_random_models(data, probe, programs, commute, folder):
    look(data.draw(programs.models), probe, commute, folder, most=10)


@pytest.mark.slow
@settings(max_examples=25, **SETTINGS)
@given(data=st.data())
def test_random_models(data, probe, programs, commute, folder):
    look(data.draw(programs.models), probe, commute, folder, most=10)


@pytest.mark.full
@settings(max_examples=400, **SETTINGS)
@given(data=st.data())
def test_many_random_models_with_z3(data, probe, programs, commute, folder):
    look(data.draw(programs.models), probe, commute, folder, most=20, with_z3=True)
