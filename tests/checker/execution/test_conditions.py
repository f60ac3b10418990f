"""A condition that raises an error is neither true nor false, in every command that evaluates it in CPython.

`show` once drew such a constraint as a bound, and such an invariant as a violation.
"""

import pickle

import pytest

from quorate import Int, Model, action, constraint, invariant, require, step_invariant
from quorate.analyses.show.state_graph import state_graph
from quorate.data.errors import LoadError
from quorate.execution.conditions import ConditionError, condition_holds


class Counter(Model):
    n = Int(0, 2, init=0)

    @action(by=Int(1, 1))
    def grow(self, by):
        require(self.n < 2)
        self.n += by


class InConstraint(Counter):
    @constraint
    def ratio(self):
        return 6 // (2 - self.n) != 0


class InInvariant(Counter):
    @invariant
    def ratio(self):
        return 6 // (2 - self.n) != 0


class InStepInvariant(Counter):
    @step_invariant
    def ratio(self, new):
        return 6 // (2 - new.n) != 0


def test_an_error_names_the_condition_and_survives_pickling():
    model = InInvariant()
    assert condition_holds(InInvariant.ratio, model.at(model._interpreter.state_from_data({"n": 1}))) is True
    with pytest.raises(ConditionError) as raised:
        condition_holds(InInvariant.ratio, model.at(model._interpreter.state_from_data({"n": 2})))
    assert (raised.value.fault.kind, raised.value.fault.action) == ("division", "ratio")
    assert pickle.loads(pickle.dumps(raised.value)).message == raised.value.message


@pytest.mark.parametrize(
    ("model", "source", "label"),
    [
        (InConstraint, {"n": 1}, ("grow", {"by": 1})),
        (InStepInvariant, {"n": 1}, ("grow", {"by": 1})),
        (InInvariant, {"n": 2}, ("ratio", {})),
    ],
)
def test_show_marks_an_error_as_a_failure(model, source, label):
    graph = state_graph(model)
    nodes = {node.id: node for node in graph.nodes}
    [edge] = [edge for edge in graph.edges if "fault" in edge.flags]
    assert nodes[edge.source].state == source
    assert (edge.action, edge.arguments) == label
    assert nodes[edge.target].fault.kind == "division"
    assert not any({"cut", "violating"} & set(part.flags) for part in (*graph.nodes, *graph.edges))


def test_show_rejects_a_constraint_that_fails_in_an_initial_state():
    class AtOnce(InConstraint):
        n = Int(0, 2, init=2)

    with pytest.raises(LoadError, match="ratio"):
        state_graph(AtOnce)
