"""`covers`: tests generated from a model's state graph."""

import pytest

from quorate import Adapter, Int, Model, Param, action, covers, require
from quorate.data.errors import NothingCheckedError, UsageError
from quorate.extensions.conformance.adapter import NotAsTheModel
from quorate.extensions.conformance.transition_tours import TourGenerator
from quorate_models.lock_server import LockServer
from quorate_models.two_phase_commit import TwoPhaseCommit


class Stock(Model):
    """Things are added to a shelf and sold; some are stolen."""

    most = Param(2)
    things = Int(0, most, init=0)

    @action()
    def add(self):
        require(self.things < self.most)
        self.things += 1

    @action()
    def sell(self):
        require(self.things > 0)
        self.things -= 1

    @action()
    def steal(self):
        require(self.things > 0)
        self.things -= 1


class Shelf(Adapter):
    """An adapter that refuses in two ways: `add` ignores a full shelf, and `sell` raises on an empty one."""

    model = Stock
    hidden = ("steal",)

    def __init__(self):
        self.things = []

    def add(self):
        if len(self.things) < 2:
            self.things.append("thing")

    def sell(self):
        self.things.pop()

    def state(self):
        return {"things": len(self.things)}


def results_of(adapter):
    """Run the tests generated for an adapter and return their outcomes by test id."""
    test = covers(adapter)
    outcomes = {}
    for case in test.pytestmark[0].args[1]:
        if case.marks:
            outcomes[case.id] = "skipped"
            continue
        try:
            test(*case.values)
        except Exception as error:  # noqa: BLE001 - the exception type is the outcome
            outcomes[case.id] = type(error)
        except pytest.skip.Exception:
            outcomes[case.id] = "skipped"
        else:
            outcomes[case.id] = "passed"
    return outcomes


def test_generates_test_per_action_pair_and_forbidden_step():
    assert results_of(Shelf) == {
        "add() at the start": "passed",
        "sell() forbidden at the start": "passed",
        "add() after add()": "passed",
        "sell() after add()": "passed",
        "add() forbidden after add()": "passed",
        "add() after sell()": "passed",
        "sell() after sell()": "passed",
        "sell() forbidden after sell()": "passed",
    }


def test_taking_forbidden_step_fails():
    class Endless(Shelf):
        def add(self):
            self.things.append("thing")

    class Indebted(Shelf):
        debts = 0

        def sell(self):
            if self.things:
                self.things.pop()
            else:
                self.debts += 1

        def state(self):
            return {"things": len(self.things) - self.debts}

    for adapter, wrong in ((Endless, {"add() forbidden after add()"}), (Indebted, {"sell() forbidden at the start"})):
        failed = {name for name, result in results_of(adapter).items() if result is NotAsTheModel}
        assert wrong <= failed <= {name for name in results_of(Shelf) if "forbidden" in name}


def test_hidden_actions_explain_state_changes():
    class Thieves(Shelf):
        def state(self):
            # the second thing is stolen at once
            del self.things[1:]
            return super().state()

    results = results_of(Thieves)
    assert {*results.values()} == {"passed", "skipped"}
    # Two consecutive sales are impossible when the shelf never holds more than one item.
    assert results["sell() after sell()"] == "skipped"

    class Honest(Thieves):
        hidden = ()

    assert NotAsTheModel in results_of(Honest).values()


def test_exception_note_lists_preceding_steps():
    class Broken(Shelf):
        def sell(self):
            raise RuntimeError("the till is locked")

    test = covers(Broken)
    [tour] = [case.values[0] for case in test.pytestmark[0].args[1] if case.id == "sell() after add()"]
    with pytest.raises(RuntimeError) as caught:
        test(tour)
    assert "add()" in "".join(caught.value.__notes__)


def test_unimplemented_action_is_skipped_by_name():
    class Open(Shelf):
        hidden = ()

    assert results_of(Open)["steal"] == "skipped"


def test_mismatched_initial_state_is_detected():
    class Full(Shelf):
        def __init__(self):
            self.things = ["thing"]

    class Silent(Shelf):
        def state(self):
            return {}

    class Never(Adapter):
        model = Stock

        def sell(self):
            pass

        def state(self):
            return {"things": 0}

    # No sequence of hidden steps leads from the initial state to one item.
    assert {*results_of(Full).values()} == {NotAsTheModel}
    assert {*results_of(Silent).values()} == {UsageError}
    with pytest.raises(NothingCheckedError):
        covers(Never)


def shortest(model):
    """Return the length of the shortest execution ending in each action pair, by BFS over (state, last action)."""
    level = {(state, "") for state in model.initial_states()}
    seen, lengths, length = set(level), {}, 0
    while level:
        length += 1
        successors = set()
        for state, previous in level:
            for step in model.successors(state):
                lengths.setdefault((previous, step.action), length)
                successors.add((step.state, step.action))
        level = successors - seen
        seen |= level
    return lengths


@pytest.mark.parametrize("model", [LockServer(clients=2), TwoPhaseCommit(resource_managers=2), Stock(most=3)])
def test_tours_reach_each_action_pair_by_shortest_path(model):
    names = [action.name for action in model._meta.actions if action.kind != "init"]
    lengths = {}
    for tour in TourGenerator(model, names).tours():
        if tour.is_allowed:
            actions = ["", *(step.action for step in tour.steps)]
            lengths[tuple(actions[-2:])] = len(tour.steps)
    assert lengths == shortest(model)
