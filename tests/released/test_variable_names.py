"""Every variable name that a model could use in the first release is still allowed."""

from __future__ import annotations

import pytest

from quorate import Int, Model, check
from quorate.language.loading.finder import find_model

TAKEN = {
    "actions",
    "arguments_data",
    "at",
    "choices",
    "constraints",
    "expected",
    "fault_actions",
    "initial_states",
    "initial_transitions",
    "lemmas",
    "lookup",
    "model_lemmas",
    "model_properties",
    "parameter_values",
    "parameters",
    "parameters_in_use",
    "properties",
    "state_from_data",
    "successors",
    "transitions",
    "types",
    "unfit_initial_values",
    "variables",
}
"""The public attributes of a model in the first release."""


class Simple(Model):
    """A model has more names than its class."""

    _n = Int(0, 1, init=0)


NAMES = sorted(name for name in {*dir(Simple()), *Model.__annotations__} - TAKEN if not name.startswith("_"))

COUNTER = """
from quorate import Int, Model, action, invariant


class Counter(Model):
    {name} = Int(0, 5, init=0)

    @action
    def count(self):
        self.{name} += 1

    @invariant
    def small(self):
        return self.{name} < 3
"""


@pytest.mark.parametrize("name", NAMES)
def test_newer_model_attribute_name_can_be_a_variable(tmp_path, name):
    (tmp_path / "counter.py").write_text(COUNTER.format(name=name))
    counter = find_model(str(tmp_path / "counter.py"))
    result = check(counter)
    assert [step.state[name] for step in result.verdict.trace.steps] == [0, 1, 2, 3]
    assert counter().variables.keys() == {name}
